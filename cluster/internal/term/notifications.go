package term

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/licet/licet/cluster/internal/leadertask"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/rules"
)

// lostAfter is how long a member must be silent before a notification reports it.
const lostAfter = 5 * time.Minute

// deliverNotifications delivers notifications until ctx ends. It returns at once if Options.Deliver is nil.
func (ld *Leader) deliverNotifications(ctx context.Context, term uint64) {
	if ld.core.Options.DeliverNotification == nil {
		return
	}
	leadertask.DeliverNotifications(ctx, ld.taskLeader(term), leadertask.Notifier{
		MemberChanges:        ld.memberChanges,
		ExpiringCertificates: ld.expiringCertificates,
		Deliver: func(ctx context.Context, v *fsm.View, l *notices.Letter) notices.Attempt {
			return ld.core.Options.DeliverNotification(ctx, l, ld.keys.SigningKeyOrNil(v))
		},
	})
}

// memberChanges lists the members that have newly gone silent, and the lost ones that are back or were
// removed. It probes a silent member once more first, because all members look silent to a leader
// whose machine was suspended.
func (ld *Leader) memberChanges(view *fsm.View) (list []*fsmpb.NodeSubject) {
	// Begin with all nodes that were reported as lost. The loop over the members takes out those that are still lost.
	noLongerLost := make(map[string]bool)
	for _, id := range view.NotifiedNodes(notices.NodeLost) {
		noLongerLost[id] = true
	}
	for _, m := range ld.core.Members() {
		id := string(m.ID)
		if id == ld.core.Options.ID {
			continue
		}
		reply, silence := ld.members.Pilot.LastReply(m.ID)
		if wasReported := noLongerLost[id]; wasReported {
			if stillLost := silence >= lostAfter || reply == nil; stillLost {
				delete(noLongerLost, id)
			}
			continue
		}
		if silence >= lostAfter && !ld.core.IsNodeAt(string(m.Address), id) {
			lostMs := ld.timekeeper.NowMs(view) - silence.Milliseconds()
			list = append(list, &fsmpb.NodeSubject{Node: id, LostMs: lostMs})
		}
	}
	// A subject without LostMs announces that the node is back or was removed.
	for _, id := range slices.Sorted(maps.Keys(noLongerLost)) {
		list = append(list, &fsmpb.NodeSubject{Node: id})
	}
	return list
}

// expiringCertificates lists the members whose certificates need a reminder, or no longer do.
func (ld *Leader) expiringCertificates(view *fsm.View) (list []*fsmpb.CertificateSubject) {
	if !view.HasRule(rules.NoticesSayMore) {
		// Older versions can't read the reminder. It would hold up all other notifications during an upgrade, and
		// prevent a rollback after it.
		return nil
	}
	expiries := map[string]int64{}
	for _, id := range view.NotifiedNodes(notices.CertificateExpires) {
		expiries[id] = 0 // stays 0 for a former member
	}
	for _, m := range ld.core.Members() {
		reply, _ := ld.members.Pilot.LastReply(m.ID)
		switch id := string(m.ID); {
		case id == ld.core.Options.ID:
			expiries[id] = ld.core.CertificateExpiryMs()
		case reply != nil && ld.core.Clock.Wall().Sub(time.UnixMilli(reply.WallMs)) < lostAfter:
			// Use only a recent reply, because a node may renew its certificate when it starts.
			expiries[id] = reply.CertificateEndsMs
		default:
			delete(expiries, id) // the expiry is unknown, so neither send nor withdraw a reminder
		}
	}
	for _, id := range slices.Sorted(maps.Keys(expiries)) {
		if view.CertificateNeedsNotice(id, expiries[id], ld.timekeeper.NowMs(view)) {
			list = append(list, &fsmpb.CertificateSubject{Node: id, EndMs: expiries[id]})
		}
	}
	return list
}
