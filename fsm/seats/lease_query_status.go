package seats

import (
	"github.com/licet/licet/fsm/fsmpb"
)

// This file describes a lease for API responses. Leases run on the lease clock, which pauses while there is no leader,
// but a status shows wall times. A withdrawn lease has been ended, but keeps its seats because its program may still be
// running.

// StatusOfLease describes a stored lease, even if it has ended.
func (t *Tables) StatusOfLease(l *Lease) *fsmpb.LeaseStatus {
	return t.leaseStatus(t.PoolByID(l.PoolID), l)
}

// leaseStatus describes a lease of pool p to a caller, without the fields that only the state machine needs.
func (t *Tables) leaseStatus(p *Pool, l *Lease) *fsmpb.LeaseStatus {
	// The status and its record have the same lifetime, so allocate them together.
	var both struct {
		status fsmpb.LeaseStatus
		record fsmpb.LeaseRecord
	}
	status := &both.status
	status.Lease = l.Record(&both.record)
	status.EndsMs = t.leaseEndsMs(p, l)
	status.Watched = p.Monitoring != nil
	if !l.Borrow {
		status.IdleAfter = t.idleAfter(p, l.Product)
	}
	if l.HomeNodes != nil {
		t.summariseHomeNodes(status, p, l)
	}
	if hasNamedSeats := len(p.Seats) > 0; hasNamedSeats {
		for _, n := range l.ResourceNumbers() {
			status.SeatNames = append(status.SeatNames, p.resourceNumbered(n).GetName())
		}
	}
	status.Lease.Charge = t.chargeOf(p, l)
	// Only the state machine needs these fields.
	status.Lease.Holder = nil
	status.Lease.Lines = nil
	status.Lease.OtherLogins = nil
	return status
}

// summariseHomeNodes replaces the details of a lease's home nodes (Anchorage) with a summary (Anchor). A home node can
// extend the lease during a network partition. Only the details about a withdrawal stay in the status.
func (t *Tables) summariseHomeNodes(status *fsmpb.LeaseStatus, p *Pool, l *Lease) {
	status.Anchor = t.homeNodeStatus(p, l)
	if !l.Withdrawn() {
		status.Lease.Anchorage = nil
		return
	}
	status.Lease.Anchorage = &fsmpb.Anchorage{Withdrawn: l.HomeNodes.Withdrawn, AwaitsHolder: l.HomeNodes.AwaitsHolder}
	// If the withdrawn lease waits for its program, show when that wait ends.
	if untilMs := t.awaitedUntilMs(l); untilMs != 0 {
		status.EndsMs = untilMs
	}
}

// leaseEndsMs returns the wall time at which a lease ends unless it is renewed. The end of its pool or contracts can
// cut it short.
func (t *Tables) leaseEndsMs(p *Pool, l *Lease) int64 {
	return min(t.wallEndMs(l), t.heldUntilMs(p, t.chargeOf(p, l)))
}

// wallEndMs returns a lease's own end on the wall clock.
func (t *Tables) wallEndMs(l *Lease) int64 {
	if l.Borrow {
		return l.EndsMs
	}
	// Except for a borrow, EndsMs is on the lease clock, which is PauseMs behind the wall clock.
	return l.EndsMs + t.Now.PauseMs
}
