package fsm

import (
	"encoding/binary"
	"fmt"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// A notification ("notice" in names) is about a subject, such as a contract, a pool or a node. The leader looks for
// subjects that need one, and lists them in a PostNotices command. Applying the command has two steps: it stores the
// notifications, and then posts them, which queues a delivery for each receiver.

// maxSubjects is the maximum number of subjects in one PostNotices command.
const maxSubjects = 1000

// postNotices rechecks the subjects that the leader found and creates their notifications. It then
// creates the deliveries for new notifications, in order.
func (s *State) postNotices(o *fsmpb.Outcome, cmd *fsmpb.PostNotices) {
	subjects := len(cmd.Contracts) + len(cmd.Pools) + len(cmd.Areas) + len(cmd.Requests) + len(cmd.Nodes) +
		len(cmd.Tickets) + len(cmd.Tokens) + len(cmd.Certificates) + len(cmd.Servers)
	if subjects > maxSubjects {
		o.Refusal = refusals.BadInput(fmt.Errorf("%d subjects exceed the limit of %d", subjects, maxSubjects))
		return
	}
	s.createDueNotices(cmd)
	s.queueNewDeliveries()
}

// queueNewDeliveries creates the deliveries for up to PostedAtOnce new notifications. A notification gets none if it is
// already older than RetryPeriodMs.
func (s *State) queueNewDeliveries() {
	for range notices.PostedAtOnce {
		notice := s.NextUnpostedNotice()
		if notice == nil {
			return
		}
		s.Counters.LastPostedNotice = notice.ID
		if s.Now.WallMs-notice.WallMs < notices.RetryPeriodMs {
			s.notices().PostNotice(notice)
		}
	}
}

// createDueNotices creates the notifications that are due for the subjects in cmd.
func (s *State) createDueNotices(cmd *fsmpb.PostNotices) {
	for _, id := range cmd.Contracts {
		s.applyNoticeCheck(s.checkContractExpiry(id))
		s.applyNoticeCheck(s.checkContractGrace(id, notices.GraceBegun))
		s.applyNoticeCheck(s.checkContractGrace(id, notices.ContractOver))
	}
	for _, name := range cmd.Pools {
		s.applyNoticeCheck(s.checkPoolExpiry(name))
		s.applyNoticeCheck(s.checkPoolUsage(name))
		s.applyNoticeCheck(s.checkPoolShrinking(name))
		s.seats().ReportShortages(name)
	}
	for _, x := range cmd.Areas {
		s.applyNoticeCheck(s.checkAreaExcess(x.Serial, x.Area))
		s.applyNoticeCheck(s.checkAreaUsage(x.Serial, x.Area))
	}
	for _, id := range cmd.Requests {
		s.notifyRequest(id)
	}
	for _, x := range cmd.Nodes {
		s.applyNoticeCheck(s.checkNodeLost(x.Node, x.LostMs))
	}
	for _, x := range cmd.Certificates {
		s.applyNoticeCheck(s.checkCertificateExpiry(x.Node, x.EndMs))
	}
	for _, id := range cmd.Tickets {
		s.applyNoticeCheck(s.checkOffer(id))
	}
	for _, id := range cmd.Tokens {
		s.applyNoticeCheck(s.checkTokenExpiry(id))
	}
	for _, server := range cmd.Servers {
		for _, check := range s.checkServer(server) {
			s.applyNoticeCheck(check)
		}
	}
}

// applyNoticeCheck deletes an obsolete record, and creates and records a notification that is due.
func (s *State) applyNoticeCheck(check noticeCheck) {
	if check.previousObsolete {
		s.sentNotices.Delete(&s.Checksum, check.previous.key())
	}
	if check.notice != nil {
		check.newRecord.SentMs = s.Now.WallMs
		s.sentNotices.Set(&s.Checksum, check.newRecord.key(), check.newRecord)
		if !s.IsNoticeIrrelevant(check.notice) {
			s.accounts().Notify(check.notice)
		}
	}
}

// notifyRequest creates the notification about the vendor's answer to a license request (rule A7). It
// skips answers older than RetryPeriodMs.
func (s *State) notifyRequest(id uint64) {
	old, ok := s.RequestTable.Get(id)
	if !ok || !old.NeedsNotice() {
		return
	}
	request := store.Edit(old)
	request.Notified = true
	s.accounts().SetLicenseRequest(request)
	if s.Now.WallMs-request.ClosedMs < notices.RetryPeriodMs {
		notice := &notices.Notice{
			Kind:     notices.RequestDone,
			Contract: request.Contract,
			Address:  s.ContractContact(request.Contract),
			Area:     request.Area,
			Request:  request.ID,
			State:    request.State,
			Answer:   request.Answer,
		}
		if s.HasRule(rules.NoticesSayMore) {
			notice.Product = request.Product
		}
		s.notices().AddNotice(notice)
	}
}

// sentNotice records that a notification went out, so that it is sent only once. It is immutable.
type sentNotice struct {
	Kind notices.NoticeKind
	// Name, Serial and Area identify the subject. Kind determines which of them are set:
	//   - a contract, pool, node or monitored server: Name
	//   - a ticket or token: its id in Serial
	//   - an area (a class of named users) of an instance: the instance's Serial, and Area
	//   - the licenses of a monitored server that expire together: the server's Name, and the date in Serial
	Name   string
	Serial uint64
	Area   string
	// SentMs is when the notification was created. EndMs is the expiry that it announced.
	SentMs, EndMs int64
	// Step is the threshold that was reached: days before the end, percent in use, or the exceeded
	// allocation. For a monitored server that is down, it is the time at which the server was last seen.
	Step uint64
	store.Hashed
}

// Message returns the row's snapshot record, whose protobuf name is ToldRecord.
func (x *sentNotice) Message(*store.Encoder) (store.RecordKind, store.Message) {
	return store.KindSentNotice, &fsmpb.ToldRecord{
		Kind:   string(x.Kind),
		Name:   x.Name,
		Serial: x.Serial,
		Area:   x.Area,
		ToldMs: x.SentMs,
		EndMs:  x.EndMs,
		Step:   x.Step,
	}
}

// key identifies the kind and the subject of the notification.
func (x *sentNotice) key() string {
	prefix := []byte(string(x.Kind) + "\x00" + x.Name + "\x00")
	return string(binary.BigEndian.AppendUint64(prefix, x.Serial)) + x.Area
}

func (s *State) loadSentNotice(r *fsmpb.ToldRecord) {
	x := &sentNotice{
		Kind:   notices.NoticeKind(r.Kind),
		Name:   r.Name,
		Serial: r.Serial,
		Area:   r.Area,
		SentMs: r.ToldMs,
		EndMs:  r.EndMs,
		Step:   r.Step,
	}
	s.sentNotices.Set(&s.Checksum, x.key(), x)
}

// previousNotice returns the record of the previous notification about a subject. The argument needs only the fields
// that make up its key. If there is no record, previousNotice returns the argument as a blank record, and false.
func (t *tables) previousNotice(subject *sentNotice) (x *sentNotice, known bool) {
	if x, ok := t.sentNotices.Get(subject.key()); ok {
		return x, true
	}
	return subject, false
}
