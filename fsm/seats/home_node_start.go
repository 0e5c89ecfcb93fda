package seats

import (
	"cmp"

	"github.com/licet/licet/fsm/fsmpb"
)

// LocalStart is a request to start a program during a network partition. An isolated node can't grant new seats, but it
// can serve the checkout (Ask) by extending a lease that the cluster has already granted (rule S7).
type LocalStart struct {
	Ask *fsmpb.Checkout
	// Origin is a command that only carries what the node has observed about the caller, such as their network
	// address. A pool's access rules can depend on that (rule W1). It may be nil.
	Origin *fsmpb.Command
	// Lease is the lease to use, and Holder is the hash of the secret handle that proves its ownership.
	Lease  uint64
	Holder []byte
	// Extend renews the lease at this node alone, and returns nil if it can't (rule S2). It is called only if all
	// checks have passed.
	Extend func(*fsmpb.Renew) *fsmpb.Outcome
}

// StartLocally serves a checkout by extending an existing lease. The outcome has that lease, or a denial if the pool's
// rules exclude the request. It is nil if the lease can't serve the request. StartLocally changes the state, so call it
// only on a private copy (see View.Fork).
func (s *State) StartLocally(start LocalStart) *fsmpb.Outcome {
	ask, err := normaliseCheckout(start.Ask)
	if err != nil {
		return nil
	}
	l, refusal := s.leaseOfHolder(start.Lease, start.Holder)
	if refusal != nil {
		return nil // the lease has ended, or the handle is wrong
	}
	s.Command = start.Origin // AddObservedOrigin copies the observations from s.Command into the request
	s.AddObservedOrigin(ask)
	p := s.PoolByID(l.PoolID)
	if ask.Choice != nil && s.choiceIncludes(ask.Choice, p) {
		// The request leaves the choice of a pool to licet, so choose the lease's pool.
		ask.Pool = p.Name
		ask.Choice = nil
	}
	r := &Request{Tables: s.Tables, Ask: ask}
	if !p.hasSeatsFor(l, ask) || r.isForOtherHolder(l) {
		return nil // the lease has other seats, or belongs to another person or host
	}
	// The lease already has its seats, so none need to be free. Check only that the pool is open, and that the request
	// would be allowed to wait in its queue.
	if refusal := cmp.Or(r.resolveOpenPool(), r.Decide(phaseQueue)); refusal != nil {
		return &fsmpb.Outcome{Refusal: refusal}
	}
	if !s.chargeAllows(p, s.occupantOf(l).held, ask) {
		return nil // the seats are charged to a contract that would not grant this request
	}
	extended := start.Extend(&fsmpb.Renew{Lease: l.ID, Holder: start.Holder, Ttl: ask.Ttl}).GetLease()
	if extended == nil {
		return nil
	}
	return r.localResult(l, extended)
}

// hasSeatsFor reports whether a lease of the pool has exactly the seats of a request that can start without a quorum.
func (p *Pool) hasSeatsFor(l *Lease, ask *fsmpb.Checkout) bool {
	// Borrows, project tokens and monitored pools never start locally.
	if ask.BorrowDays > 0 || ask.Project != "" || l.Project != "" || p.Monitoring != nil {
		return false
	}
	sameSeats := ask.Pool == p.Name && ask.Product == l.Product && ask.Count == l.Count()
	// If the seats are shared resources, such as test rigs, they must also be the requested ones, and still in service.
	return sameSeats && p.resourcesStillSuit(l, ask)
}

// localResult describes an extended lease as if it had just been granted for the request.
func (r *Request) localResult(l *Lease, extended *fsmpb.LeaseStatus) *fsmpb.Outcome {
	o := &fsmpb.Outcome{Result: r.grantResult(l)}
	status := o.GetLease()
	// The times and the status of the lease's home node (Anchor) come from the extension.
	status.EndsMs = extended.EndsMs
	status.Anchor = extended.Anchor
	record := status.Lease
	record.Ttl = extended.Lease.Ttl
	// The lease now serves a program that has just started, and so has neither been idle nor been warned about that.
	record.User = r.Ask.User
	record.Client = r.Ask.Client
	record.Job = r.Ask.Job
	record.Idle = 0
	record.Warned = false
	return o
}
