package cluster

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/licet/licet/cluster/internal/duty"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
)

// lostAfter is how long a member must be silent before a notice reports it.
const lostAfter = 5 * time.Minute

// deliverNotices delivers notices until ctx ends. It returns at once if Options.Deliver is nil.
func (n *Node) deliverNotices(ctx context.Context, term uint64) {
	if n.core.Options.Deliver == nil {
		return
	}
	duty.DeliverNotices(ctx, n.asLeader(term), duty.Post{
		LostOrBack: n.lostOrBack, Certificates: n.endingCertificates,
		Deliver: func(ctx context.Context, v *fsm.View, l *fsm.Letter) fsm.Attempt {
			return n.core.Options.Deliver(ctx, l, n.keys.HeldSigningKey(v))
		},
	})
}

// lostOrBack lists the members that have newly gone silent, and the lost ones that are back or were
// removed. It probes a silent member once more first, because all members look silent to a leader
// whose machine was suspended.
func (n *Node) lostOrBack(view *fsm.View) (list []*fsmpb.NodeSubject) {
	told := make(map[string]bool)
	for _, id := range view.ToldNodes(fsm.NodeLost) {
		told[id] = true
	}
	for _, m := range n.core.Members() {
		id := string(m.ID)
		if id == n.core.Options.ID {
			continue
		}
		heard, silent := n.members.Pilot.Said(m.ID)
		switch known := told[id]; {
		case silent >= lostAfter && !known && !n.core.AnswersAs(string(m.Address), id):
			list = append(list, &fsmpb.NodeSubject{Node: id, LostMs: n.timekeeper.NowMs(view) - silent.Milliseconds()})
		case silent < lostAfter && known && heard != nil:
			continue
		}
		delete(told, id)
	}
	for _, id := range slices.Sorted(maps.Keys(told)) {
		list = append(list, &fsmpb.NodeSubject{Node: id})
	}
	return list
}

// endingCertificates lists the members whose certificates need a reminder, or no longer do.
func (n *Node) endingCertificates(view *fsm.View) (list []*fsmpb.CertificateSubject) {
	if view.Rules() < fsm.RulesOfYears {
		// Older versions can't read the reminder. It would hold up all other notices during an
		// upgrade, and prevent a rollback after it.
		return nil
	}
	ends := map[string]int64{}
	for _, id := range view.ToldNodes(fsm.CertificateExpires) {
		ends[id] = 0 // stays 0 for a former member
	}
	for _, m := range n.core.Members() {
		heard, _ := n.members.Pilot.Said(m.ID)
		switch id := string(m.ID); {
		case id == n.core.Options.ID:
			ends[id] = n.core.CertificateEndsMs()
		case heard != nil && n.core.Clock.Wall().Sub(time.UnixMilli(heard.WallMs)) < lostAfter:
			// An older answer says nothing: a node may renew its certificate when it starts.
			ends[id] = heard.CertificateEndsMs
		default:
			delete(ends, id)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(ends)) {
		if view.CertificateNews(id, ends[id], n.timekeeper.NowMs(view)) {
			list = append(list, &fsmpb.CertificateSubject{Node: id, EndMs: ends[id]})
		}
	}
	return list
}
