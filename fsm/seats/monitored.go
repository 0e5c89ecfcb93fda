package seats

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
)

// A monitored pool mirrors a feature of a FlexNet or RLM server (rules O1 to O10). It has a built-in contract of the
// feature's size, so that counts, queues and reports work as in any pool. An observer regularly sends an observation:
// the server's status, which has a status line for each checkout, the new events in its log, and a cursor that says how
// far it has read. Package monitoring applies them. In protobuf, an observation is a Sighting, and monitoring is Watch.

// UnnamedUser has the seats that a monitored server counts without a status line, and the unreported standby seats.
const UnnamedUser = "(unnamed)"

// IsExternal reports whether the lease stands for a checkout at a monitored server.
func (l *Lease) IsExternal() bool { return l.details().external }

// StatusLines returns the monitored server's status lines that were matched with the lease (rule O3).
func (l *Lease) StatusLines() []*fsmpb.LineSeats { return l.details().statusLines }

// EndExternalLease removes an external lease that was checked in at the given wall time.
func (s *State) EndExternalLease(l *Lease, atMs int64) {
	s.Recorder.checkedInMs = max(atMs, l.SinceMs)
	s.EndLease(l, CauseReturned, ByHolder)
	s.Recorder.checkedInMs = 0
}

// AddExternalLease stores a lease for seats that the monitored server has granted, whether they fit or not. The
// caller sets the user and client of l, and may set its HandleHash and SinceMs. The rest is filled in here.
func (s *State) AddExternalLease(p *Pool, l *Lease, lines ...*fsmpb.LineSeats) {
	s.Counters.LastLease++
	product := p.Products[0] // a monitored pool has only one
	l.ID = s.Counters.LastLease
	l.Pool = p.Name
	l.PoolID = p.ID
	l.Product = product.Name
	l.SinceMs = cmp.Or(l.SinceMs, s.Now.WallMs)
	l.EndsMs = base.MaxDateMs
	l.Details = &LeaseDetails{external: true, statusLines: lines}
	reservation := s.HolderOf(p, l).reservationFor(product)
	l.Held = s.seatsFromPool(p, l.Product, reservation, SeatsOfLines(lines))
	s.storeLease(p, l)
	s.recordLease(LeaseSeen, NoCause, l, l.useDelta().used)
}

// maxEndedJobs is how many users of jobs a pool remembers from one observation to the next.
const maxEndedJobs = 1000

// keepLinesAsExternal is called when a lease of a monitored pool ends. If a job has lost its lease without checking in,
// it may still have its seats at the server, so its status lines become external leases (rule O4).
func (s *State) keepLinesAsExternal(p *Pool, l *Lease, cause fsmpb.SeatCause) {
	if l.IsExternal() {
		return
	}
	// If Ann's job starts and ends between two observations, the next one brings its checkout from the log. It finds
	// a hash of her login in Jobs, and doesn't count the job a second time.
	if p.Monitoring.Logged {
		last, login := s.LastObservation(p), loginHash(l.User)
		if len(last.Jobs) < maxEndedJobs && !slices.Contains(last.Jobs, login) {
			next := store.Clone(last)
			next.Jobs = append(slices.Clip(last.Jobs), login)
			s.SetObservation(p, next)
		}
	}
	if len(l.StatusLines()) == 0 || s.PoolHasEnded(p) {
		return
	}
	switch cause {
	case CauseReturned, CauseReplaced: // the job itself has given up the lease
	case CauseRanOut:
		// The lease has only expired, so its handle stays with the lines. A suspended job can then take them back
		// when it wakes, instead of waiting for seats that it occupies itself.
		s.AddExternalLease(p, &Lease{User: l.User, Client: l.Client, HandleHash: l.HandleHash}, l.StatusLines()...)
	default:
		// The lease was taken from the job, so each line becomes an external lease without a handle.
		for _, line := range l.StatusLines() {
			s.AddExternalLease(p, &Lease{User: l.User, Client: l.Client}, line)
		}
	}
}

// leaseWithExpiredLines serves a job that checks out again after its lease has expired. It returns the lease that has
// the job's status lines, or nil. That is either the expired lease itself, or the one from keepLinesAsExternal.
func (c *Claim) leaseWithExpiredLines() *Lease {
	expired := c.Ask.Replaces
	if c.pool.Monitoring == nil || expired.Lease == 0 {
		return nil
	}
	hasItsLines := func(l *Lease) bool {
		return l.PoolID == c.pool.ID && len(l.StatusLines()) > 0 && !l.Withdrawn() &&
			bytes.Equal(l.HandleHash[:], expired.Holder)
	}
	return lists.First(lists.Where(c.tables.leasesByName(c.Ask.User, expired.Lease-1), hasItsLines)) // from its own id
}

// SetStatusLines replaces a lease's status lines. The lease must be new, or a copy.
func (l *Lease) SetStatusLines(lines []*fsmpb.LineSeats) {
	l.EditDetails(func(x *LeaseDetails) { x.statusLines = lines })
}

// externalLeaseRefusal refuses to end a lease that only the monitored server can end. l may be nil.
func (t *Tables) externalLeaseRefusal(l *Lease) *fsmpb.Refusal {
	if l == nil || !l.IsExternal() {
		return nil
	}
	return refusals.New(refusals.LeaseOutside, "lease", l.ID, "server", t.PoolByID(l.PoolID).Monitoring.GetServer())
}

// SeatsOfLines returns the total number of seats of some status lines.
func SeatsOfLines(lines []*fsmpb.LineSeats) uint64 {
	return lists.Sum(lines, (*fsmpb.LineSeats).GetSeats)
}

// Substituted is the reason for a monitored server's denial after which the program got another feature.
const Substituted refusals.Code = "got_another_feature"

// RecordLoggedRequest adds a denial or a queue event to the command's outcome. A denial also counts in the pool's
// usage. The kinds that end in SEEN come from a monitored server's log. An OUTAGE_DENIAL comes from one of licet's own
// nodes, which reports afterwards what it denied during a network partition.
func (s *State) RecordLoggedRequest(p *Pool, logged *fsmpb.LogEvent, kind fsmpb.SeatEvent, code refusals.Code) {
	ask := &fsmpb.Checkout{Product: logged.Feature, User: plain.Lower(logged.User), Client: logged.Client}
	switch kind {
	case fsmpb.SeatEvent_SEAT_EVENT_DENIAL_SEEN, fsmpb.SeatEvent_SEAT_EVENT_OUTAGE_DENIAL:
		s.noteDenial(p, ask, refusals.New(code), min(logged.AtMs, s.Now.WallMs))
	case fsmpb.SeatEvent_SEAT_EVENT_QUEUEING_SEEN:
		s.markDenialsQueued(p, ask)
	}
	if s.Recorder.Outcome == nil {
		return
	}
	change := s.Recorder.add()
	*change = fsmpb.SeatChange{
		Event: kind, Lacks: string(code), Asked: logged.Seats,
		Pool: p.Name, Product: logged.Feature, User: logged.User, Client: logged.Client, SinceMs: logged.AtMs,
	}
	s.Recorder.addSize(change)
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
	for _, last := range s.ObservationTable.Rows.Values() {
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
	for _, last := range s.ObservationTable.Rows.Values() {
		if len(last.Status) > 0 {
			s.SetStoredStatus(s.PoolByID(last.Pool), nil)
		}
	}
}

// PoolsOfServer yields the monitored pools of a server, by name.
func (t *Tables) PoolsOfServer(server string) iter.Seq[*Pool] {
	withPrefix := store.RowsWithPrefix(t.PoolTable, MonitoredPoolName(server, ""))
	return lists.Where(withPrefix, func(p *Pool) bool { return p.Monitoring.GetServer() == server })
}

// AddMonitoredPool creates and stores the pool for a server's feature. The caller must have validated f.
func (s *State) AddMonitoredPool(server string, f *fsmpb.ObservedFeature, watch *fsmpb.Watch) *Pool {
	name := MonitoredPoolName(server, f.Name)
	spec, _ := NormalisePool(&fsmpb.Pool{
		Name: name, Contract: contracts.ResourceContractKey(name), Size: f.Issued, QueueLimit: MaxQueue,
		TrustCallerGroups: new(false), Products: []*fsmpb.PoolProduct{{Name: strings.Clone(f.Name)}},
	})
	s.Counters.LastPool++
	p := &Pool{
		Pool: spec, ID: s.Counters.LastPool, Active: true, CreatedMs: s.Now.WallMs, Monitoring: watch,
		Revision: s.Counters.LastAuditRow + 1, // the number of this command's audit entry
	}
	s.swapContract(nil, builtInContractOf(spec))
	s.ReplacePool(nil, p)
	s.recordMonitoredPool(p.Proto())
	return p
}

// UpdateMonitoredPool returns a pool with the size and data of an observation. An operator's settings stay as they are.
func (s *State) UpdateMonitoredPool(old *Pool, size uint64, watch *fsmpb.Watch) *Pool {
	p := store.Edit(old)
	p.Monitoring = watch
	if size != old.Size {
		p.Pool = store.Clone(old.Pool)
		p.Revision = s.Counters.LastAuditRow + 1
		p.Size = size
		s.swapContract(s.LastContract(old), builtInContractOf(p.Pool))
	}
	s.ReplacePool(old, p)
	if old.Monitoring.Ignored {
		// Monitoring resumes after the feature was ignored. Reports are built from the commands' outcomes, and have
		// dropped the pool, so they need its whole definition again.
		s.recordMonitoredPool(p.Proto())
	} else {
		s.recordMonitoredPool(&fsmpb.PoolRecord{Pool: &fsmpb.Pool{Name: p.Name, Size: size}, Watch: watch})
	}
	return p
}

func (s *State) recordMonitoredPool(x *fsmpb.PoolRecord) {
	if o := s.Recorder.Outcome; o != nil {
		o.Watched = append(o.Watched, x)
	}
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

func (x *observation) Message(*store.Encoder) (store.RecordKind, store.Message) {
	return store.KindSighting, x.SightingRecord
}

// LastObservation returns the last observation of a pool, or nil if the pool is not monitored.
func (t *Tables) LastObservation(p *Pool) *fsmpb.SightingRecord {
	if x, ok := t.ObservationTable.Get(p.ID); ok {
		return x.SightingRecord
	}
	return nil
}

// SetObservation replaces a pool's observation, or removes it if next is nil.
func (s *State) SetObservation(p *Pool, next *fsmpb.SightingRecord) {
	s.StaleDue.Keys.Delete(base.LeaseDeadline{Ms: s.LastObservation(p).GetUntilMs(), TaggedID: p.ID})
	if next == nil {
		s.ObservationTable.Delete(&s.Checksum, p.ID)
		return
	}
	s.ObservationTable.Set(&s.Checksum, p.ID, &observation{SightingRecord: next})
	if next.UntilMs != 0 {
		s.StaleDue.Keys.Set(base.LeaseDeadline{Ms: next.UntilMs, TaggedID: p.ID})
	}
}

// LoadObservation stores an observation from a snapshot. It fails unless the pool is loaded already, and is monitored.
func (s *State) LoadObservation(r *fsmpb.SightingRecord) error {
	u, ok := s.PoolUses.Get(r.Pool)
	if !ok || u.Pool.Monitoring == nil {
		return store.Damaged(fmt.Errorf("an observation of pool %d, which is not monitored", r.Pool))
	}
	s.SetObservation(u.Pool, r)
	return nil
}

// MonitoredPools yields the monitored pools, and when each was last observed.
func (t *Tables) MonitoredPools(yield func(*Pool, time.Time) bool) {
	t.ObservationTable.Rows.Scan(func(id uint64, x *observation) bool {
		return yield(t.PoolByID(id), time.UnixMilli(x.SeenMs).UTC())
	})
}

// PoolIsStale reports whether a monitored pool's last observation has expired, even before Expire marks it (rule O5).
func (t *Tables) PoolIsStale(p *Pool) bool {
	return p.Monitoring != nil && t.Now.LeaseMs() >= t.LastObservation(p).GetUntilMs()
}

// MarkPoolStale stops a monitored pool's grants and offers until its next observation (rule O5).
func (s *State) MarkPoolStale(p *Pool) {
	last := s.LastObservation(p)
	if last.GetUntilMs() == 0 {
		return
	}
	next := store.Clone(last)
	next.UntilMs, next.Status = 0, nil
	s.SetObservation(p, next)
	p = s.UpdateMonitoredPool(p, p.Size, &fsmpb.Watch{
		Server: p.Monitoring.Server, Reserved: p.Monitoring.Reserved,
		Expiries: p.Monitoring.Expiries, Logged: p.Monitoring.Logged, Stale: true,
	})
	s.withdrawOffers(p, new(fsmpb.PoolChanged))
}

// ExpireObservations marks as stale the pools whose last observation has expired by a time on the lease clock.
func (s *State) ExpireObservations(ms int64) {
	for next, ok := s.StaleDue.Keys.Min(); ok && next.Ms <= ms; next, ok = s.StaleDue.Keys.Min() {
		s.MarkPoolStale(s.PoolByID(next.TaggedID)) // also removes the key from StaleDue
	}
}
