package pools

import (
	"errors"
	"fmt"
	"iter"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/store"
)

// A monitored pool mirrors a feature of a FlexNet or RLM server (rules O1 to O10). It has a built-in contract of the
// feature's size, so that counts, queues and reports work as in any pool. An observer regularly sends an observation:
// the server's status, which has a status line for each checkout, the new events in its log, and a cursor that says how
// far it has read. Package monitoring applies them. In protobuf, an observation is a Sighting, and monitoring is Watch.

// UnnamedUser has the seats that a monitored server counts without a status line, and the unreported standby seats.
const UnnamedUser = "(unnamed)"

// SeatsOfLines returns the total number of seats of some status lines.
func SeatsOfLines(lines []*fsmpb.LineSeats) uint64 {
	return lists.Sum(lines, (*fsmpb.LineSeats).GetSeats)
}

// FindLogCursor returns how far a server's log has been read, or nil, and the pool that stores this, or nil.
func (t *Tables) FindLogCursor(server string) (*fsmpb.LogCursor, *Pool) {
	for p := range t.PoolsOfServer(server) {
		if cursor := t.LastObservation(p).GetCursor(); cursor != nil {
			return cursor, p
		}
	}
	return nil, lists.First(t.PoolsOfServer(server))
}

// LogCursor returns the observer's cursor in a server's log, or "" if the log has never been read.
func (t *Tables) LogCursor(server string) string {
	cursor, _ := t.FindLogCursor(server)
	return cursor.GetText()
}

// SetLogCursor stores in a pool how far its server's log has been read.
func (s *State) SetLogCursor(p *Pool, cursor *fsmpb.LogCursor) {
	next := store.Clone(s.LastObservation(p))
	next.Cursor = cursor
	s.SetObservation(p, next)
}

// ClearLogCursors deletes the log cursors of a restored backup, so that recording starts afresh. If Monday's backup is
// restored on Friday, its cursors would ask for four days of events that the audit trail may already have.
func (s *State) ClearLogCursors() {
	for _, last := range s.ObservationTable.Values() {
		if last.Cursor != nil {
			s.SetLogCursor(s.PoolByID(last.Pool), nil)
		}
	}
}

// SetStoredStatus replaces a pool's part of its server's last status (rule O11).
func (s *State) SetStoredStatus(p *Pool, status []byte) {
	next := store.Clone(s.LastObservation(p))
	next.Status = status
	s.SetObservation(p, next)
}

// ClearStoredStatuses deletes the last status of every server. A status can name people who have no lease (rule R4).
func (s *State) ClearStoredStatuses() {
	for _, last := range s.ObservationTable.Values() {
		if len(last.Status) > 0 {
			s.SetStoredStatus(s.PoolByID(last.Pool), nil)
		}
	}
}

// PoolsOfServer yields the monitored pools of a server, by name.
func (t *Tables) PoolsOfServer(server string) iter.Seq[*Pool] {
	withPrefix := store.RowsWithPrefix(t.poolTable, MonitoredPoolName(server, ""))
	return lists.Where(withPrefix, func(p *Pool) bool { return p.Monitoring.GetServer() == server })
}

func checkMonitoredChange(old *Pool, next *fsmpb.Pool) error {
	product := next.Products[0] // a monitored pool has one product: the feature
	switch {
	case hasStandby(product):
		return errors.New("standby: a monitored pool can't have standby seats, because another server grants its seats")
	case old.Product(product.Name) == nil || len(next.Seats) > 0:
		return fmt.Errorf("products, seats: the pool mirrors server %s, so you can't change its product "+
			"or name its seats", old.Monitoring.Server)
	case next.Size != old.Size:
		return fmt.Errorf("size: the pool mirrors server %s, which has %d seats; set a cap to use fewer",
			old.Monitoring.Server, old.Size)
	case product.MaxCheckoutDays != 0:
		return errors.New("the seats of a monitored pool can only be borrowed from the monitored server")
	case product.Seat != "" || next.IdleAfter+product.IdleAfter != 0:
		return errors.New("in a monitored pool, the monitored server decides which sessions share a seat, " +
			"and when an idle seat is reclaimed")
	}
	return nil
}

// MonitoredPoolName returns the name of the pool for a server's feature.
func MonitoredPoolName(server, feature string) string { return server + "." + feature }

// observation is the last observation of a monitored pool. It is immutable. The pool grants seats only until UntilMs on
// the lease clock, and is stale afterwards. MarkPoolStale sets UntilMs to 0.
type observation struct {
	*fsmpb.SightingRecord
	store.Hashed
}

func (x *observation) Message(*store.Encoder) store.Message { return x.SightingRecord }

// LastObservation returns the last observation of a pool, or nil if the pool is not monitored.
func (t *Tables) LastObservation(p *Pool) *fsmpb.SightingRecord {
	if x, ok := t.ObservationTable.Get(p.ID); ok {
		return x.SightingRecord
	}
	return nil
}

// SetObservation replaces a pool's observation, or removes it if next is nil.
func (s *State) SetObservation(p *Pool, next *fsmpb.SightingRecord) {
	s.RemoveKey(&s.staleDue, base.LeaseDeadline{Ms: s.LastObservation(p).GetUntilMs(), TaggedID: p.ID})
	if next == nil {
		s.DeleteRow(&s.ObservationTable, p.ID)
		return
	}
	s.SetRow(&s.ObservationTable, p.ID, &observation{SightingRecord: next})
	if next.UntilMs != 0 {
		s.AddKey(&s.staleDue, base.LeaseDeadline{Ms: next.UntilMs, TaggedID: p.ID})
	}
}

// loadObservation stores an observation from a snapshot. It fails unless the pool is loaded already, and is monitored.
func (s *State) loadObservation(r *fsmpb.SightingRecord) error {
	u, ok := s.FindUse(r.Pool)
	if !ok || u.Pool.Monitoring == nil {
		return store.Damaged(fmt.Errorf("an observation of pool %d, which is not monitored", r.Pool))
	}
	s.SetObservation(u.Pool, r)
	return nil
}

// MonitoredPools yields the monitored pools, and when each was last observed.
func (t *Tables) MonitoredPools(yield func(*Pool, time.Time) bool) {
	t.ObservationTable.Scan(func(id uint64, x *observation) bool {
		return yield(t.PoolByID(id), time.UnixMilli(x.SeenMs).UTC())
	})
}

// PoolIsStale reports whether a monitored pool's last observation has expired, even before Expire marks it (rule O5).
func (t *Tables) PoolIsStale(p *Pool) bool {
	return p.Monitoring != nil && t.Now.LeaseMs() >= t.LastObservation(p).GetUntilMs()
}

// NextStale returns the observation that expires first, with its pool's id.
func (t *Tables) NextStale() (_ base.LeaseDeadline, found bool) { return t.staleDue.Keys.Min() }
