package seats

import (
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/store"
)

// When users are denied because a pool is full, the contract's contact address gets a notification. A ShortageRecord
// keeps these notifications rare. It goes through this cycle, which is called an episode:
//
//  1. The first denial sets SinceMs, and People begins to count the denied users.
//  2. A notification reports them. People returns to 0, and while Reported is set, further denials are not counted.
//  3. A seat becomes free. That clears Reported, so the next denial begins a new episode.
//
// After an hour without a denial, the shortage is over and its record is deleted.

const (
	// notificationDelayMs is how long a notification waits for further denials, and for people to join the queue
	// instead.
	notificationDelayMs = 30_000
	// shortageQuietMs is the time without a denial after which a shortage is over.
	shortageQuietMs = base.HourMs
)

// shortagePausesMs has the minimum pause before a shortage's first notification, before its second, and so on. The last
// value repeats. Without pauses, a busy pool would send a notification each time that a seat changes hands.
var shortagePausesMs = []int64{0, 60_000, 15 * 60_000, 4 * base.HourMs}

// ProductShortage tracks the episodes in which a pool has no free seat of a product (rule K17). It is immutable.
type ProductShortage struct {
	*fsmpb.ShortageRecord
	store.Hashed
}

// Message implements store.Row.
func (x *ProductShortage) Message(*store.Encoder) (store.RecordKind, store.Message) {
	return store.KindShortage, x.ShortageRecord
}

// IsDue reports whether the shortage needs a notification at wall time nowMs.
func (x *ProductShortage) IsDue(nowMs int64) bool {
	if x.People == 0 {
		return false
	}
	alreadySent := int(x.Notices)
	pauseMs := shortagePausesMs[min(alreadySent, len(shortagePausesMs)-1)]
	dueMs := max(x.SinceMs+notificationDelayMs, x.NotifiedMs+pauseMs)
	// A shortage that is over is about to be deleted, so its last notification can't wait.
	return nowMs >= dueMs || x.IsOver(nowMs)
}

// IsOver reports whether the denials have stopped at wall time nowMs.
func (x *ProductShortage) IsOver(nowMs int64) bool { return nowMs-x.LastMs >= shortageQuietMs }

// SetShortage stores a shortage.
func (s *State) SetShortage(r *fsmpb.ShortageRecord) {
	s.ShortageTable.Set(&s.Checksum, store.NameKey(r.Pool, r.Product), &ProductShortage{ShortageRecord: r})
}

// countInShortage counts a denied person for the next notification. denial is the record of that person's repeated
// denials. To count them only once, it sets denial.EpisodeMs to the start of the episode.
func (s *State) countInShortage(denial *fsmpb.DenialRecord) {
	if s.Now.WallMs-denial.LastMs >= shortageQuietMs {
		return // the denial happened long ago, and was only now read from another license server's log
	}
	shortage := &fsmpb.ShortageRecord{Pool: denial.Pool, Product: denial.Product}
	if old, ok := s.ShortageTable.Get(store.NameKey(denial.Pool, denial.Product)); ok {
		shortage = store.Clone(old.ShortageRecord)
	}
	shortage.Code = denial.Refusal.Code
	shortage.LastMs = s.Now.WallMs
	if shortage.People == 0 {
		shortage.SinceMs = s.Now.WallMs
	}
	alreadyCounted := denial.EpisodeMs == shortage.SinceMs
	if !shortage.Reported && !alreadyCounted {
		denial.EpisodeMs = shortage.SinceMs
		shortage.People++
	}
	s.SetShortage(shortage)
}

// uncountFromShortage takes a person out of the count again, for example because they have joined the queue. It does
// nothing if the notification has gone out.
func (s *State) uncountFromShortage(denial *fsmpb.DenialRecord) {
	old, ok := s.ShortageTable.Get(store.NameKey(denial.Pool, denial.Product))
	if ok && old.People > 0 && old.SinceMs == denial.EpisodeMs {
		shortage := store.Clone(old.ShortageRecord)
		shortage.People--
		denial.EpisodeMs = 0
		s.SetShortage(shortage)
	}
}

// endShortageEpisode lets the next denial begin a new episode. It is called when seats of the product are checked in or
// out, since both show that a seat has become free.
func (s *State) endShortageEpisode(p *Pool, product string) {
	if s.ShortageTable.Len() == 0 {
		return // the usual case, which needs no lookup
	}
	if old, ok := s.ShortageTable.Get(store.NameKey(p.Name, product)); ok && old.Reported {
		shortage := store.Clone(old.ShortageRecord)
		shortage.Reported = false
		s.SetShortage(shortage)
	}
}

// ReportShortages creates the notifications that are due for a pool's shortages, and deletes those that are over.
func (s *State) ReportShortages(pool string) {
	p, exists := s.PoolTable.Get(pool)
	for _, shortage := range slices.Collect(store.RowsWithPrefix(s.ShortageTable, store.NameKey(pool, ""))) {
		if exists && shortage.IsDue(s.Now.WallMs) {
			s.reportShortage(p, store.Clone(shortage.ShortageRecord))
		}
		if !exists || shortage.IsOver(s.Now.WallMs) {
			s.ShortageTable.Delete(&s.Checksum, store.NameKey(pool, shortage.Product))
		}
	}
}

// reportShortage creates the notification for the current episode, and stores the shortage as reported.
func (s *State) reportShortage(p *Pool, shortage *fsmpb.ShortageRecord) {
	n := &notices.Notice{
		Kind: notices.SeatsDenied, Contract: p.Contract, Address: s.ContractContact(p.Contract),
		Pool: p.Name, Product: shortage.Product, Code: shortage.Code,
		People: shortage.People, SinceMs: shortage.SinceMs,
	}
	if customer := s.CustomerOf(p.Contract); s.IsHosted(customer) {
		n.Customer = customer
	}
	if !s.IsNoticeIrrelevant(n) {
		s.NoticeState(s.Current).AddNotice(n)
	}
	shortage.People = 0
	shortage.Reported = true
	shortage.NotifiedMs = s.Now.WallMs
	shortage.Notices++
	s.SetShortage(shortage)
}
