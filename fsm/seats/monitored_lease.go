package seats

import (
	"bytes"
	"cmp"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
)

// A monitored pool mirrors a feature of a FlexNet or RLM server. An observer regularly reports the server's status,
// which has a status line for each checkout.
//
// The pool has two kinds of lease (rules O2, O4):
//
//   - A job is a program that checks out from licet first, and then from the server. It has an ordinary lease, to which
//     licet attaches the matching status lines.
//   - An external lease stands for status lines that belong to no job.

// UnnamedUser is the user of the seats that a server counts as in use, but lists no status line for.
// It also stands for the unknown user of a standby seat.
const UnnamedUser = "(unnamed)"

// IsExternal reports whether the lease stands for a checkout at a monitored server.
func (l *Lease) IsExternal() bool { return l.Details != nil && l.Details.external }

// StatusLines returns the monitored server's status lines that were matched with the lease (rule O3).
func (l *Lease) StatusLines() []*fsmpb.LineSeats {
	if l.Details == nil {
		return nil
	}
	return l.Details.statusLines
}

// EndExternalLease removes an external lease that was checked in at the given wall time.
func (s *State) EndExternalLease(p *Pool, l *Lease, atMs int64) {
	// While checkedInMs is set, RemoveLease records that time in the audit trail instead of the current one.
	s.Recorder.checkedInMs = max(atMs, l.SinceMs)
	s.RemoveLease(p, l, CauseReturned)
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
	claimant := Claimant{product: l.Product, count: SeatsOfLines(lines), reservation: reservation}
	// Ignore a shortage. The call only finds out how many seats come from the holder's reservation.
	l.Held, _ = s.fitPool(p, claimant)
	s.storeLease(p, l)
	s.recordLease(LeaseSeen, NoCause, l, l.useDelta().used)
}

// keepLinesAsExternal is called when a lease of a monitored pool ends. If a job has lost its lease without checking in,
// it may still have its seats at the server, so its status lines become external leases (rule O4). The job's user is
// remembered in any case.
func (s *State) keepLinesAsExternal(p *Pool, l *Lease, cause fsmpb.SeatCause) {
	s.rememberEndedJob(p, l)
	if len(l.StatusLines()) == 0 || l.IsExternal() || s.PoolHasEnded(p) {
		return
	}
	switch cause {
	case CauseReturned, CauseReplaced:
		// The job itself has given up the lease.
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
func (r *Request) leaseWithExpiredLines() *Lease {
	expired := r.Ask.Replaces
	if r.pool.Monitoring == nil || expired.Lease == 0 {
		return nil
	}
	hasItsLines := func(l *Lease) bool {
		return l.PoolID == r.pool.ID && len(l.StatusLines()) > 0 && !l.Withdrawn() &&
			bytes.Equal(l.HandleHash[:], expired.Holder)
	}
	// Search the user's leases from the expired one on. leasesByName starts after the id that it is given.
	afterID := expired.Lease - 1
	return lists.First(lists.Where(r.Tables.leasesByName(r.Ask.User, afterID), hasItsLines))
}

// SetStatusLines replaces a lease's status lines. The lease must be new, or a copy.
func (l *Lease) SetStatusLines(lines []*fsmpb.LineSeats) {
	var details LeaseDetails
	if l.Details != nil {
		details = *l.Details
	}
	details.statusLines = lines
	l.Details = NewLeaseDetails(details)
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
