package seats

import (
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/store"
)

// When users are denied because a pool is full, the contract's contact address gets a notification. One notification
// covers an episode, which lasts from the first denial until a seat is free again.
//
// A shortage is a series of episodes, and is over after an hour without a denial.

const (
	// gatherMs is how long a notification waits for further denials, and for people to join the queue instead.
	gatherMs = 30_000
	// shortageQuietMs is the time without a denial after which a shortage is over.
	shortageQuietMs = base.HourMs
)

// shortagePausesMs has the least pause before each notification about a shortage; the last value repeats. Without
// pauses, a busy pool would send a notification each time that a seat changes hands.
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
	pauseMs := shortagePausesMs[min(int(x.Notices), len(shortagePausesMs)-1)]
	dueMs := max(x.SinceMs+gatherMs, x.NotifiedMs+pauseMs)
	return x.People > 0 && (nowMs >= dueMs || x.IsOver(nowMs))
}

// IsOver reports whether the denials have stopped at wall time nowMs.
func (x *ProductShortage) IsOver(nowMs int64) bool { return nowMs-x.LastMs >= shortageQuietMs }

// SetShortage stores a shortage.
func (s *State) SetShortage(r *fsmpb.ShortageRecord) {
	s.ShortageTable.Set(&s.Checksum, store.NameKey(r.Pool, r.Product), &ProductShortage{ShortageRecord: r})
}

// joinShortage counts a denied person once for the next notification, and notes that in d.
func (s *State) joinShortage(d *fsmpb.DenialRecord) {
	if s.Now.WallMs-d.LastMs >= shortageQuietMs {
		return // an old line of a monitored server's log
	}
	shortage := &fsmpb.ShortageRecord{Pool: d.Pool, Product: d.Product}
	if old, ok := s.ShortageTable.Get(store.NameKey(d.Pool, d.Product)); ok {
		shortage = store.Clone(old.ShortageRecord)
	}
	shortage.Code = d.Refusal.Code
	shortage.LastMs = s.Now.WallMs
	if shortage.People == 0 {
		shortage.SinceMs = s.Now.WallMs
	}
	// An episode is identified by its start. If the denial has that time, the person is counted already.
	if !shortage.Reported && d.EpisodeMs != shortage.SinceMs {
		d.EpisodeMs = shortage.SinceMs
		shortage.People++
	}
	s.SetShortage(shortage)
}

// leaveShortage undoes joinShortage, unless the notification has gone out.
func (s *State) leaveShortage(d *fsmpb.DenialRecord) {
	old, ok := s.ShortageTable.Get(store.NameKey(d.Pool, d.Product))
	if ok && old.People > 0 && old.SinceMs == d.EpisodeMs {
		shortage := store.Clone(old.ShortageRecord)
		shortage.People--
		d.EpisodeMs = 0
		s.SetShortage(shortage)
	}
}

// endEpisode lets the next denial begin a new episode, because a seat is or was free.
func (s *State) endEpisode(p *Pool, product string) {
	if s.ShortageTable.Len() == 0 {
		return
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
	for _, shortage := range slices.Collect(store.RowsUnder(s.ShortageTable, store.NameKey(pool, ""))) {
		if exists && shortage.IsDue(s.Now.WallMs) {
			s.reportShortage(p, store.Clone(shortage.ShortageRecord))
		}
		if !exists || shortage.IsOver(s.Now.WallMs) {
			s.ShortageTable.Delete(&s.Checksum, store.NameKey(pool, shortage.Product))
		}
	}
}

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
