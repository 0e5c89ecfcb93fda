package seats

import (
	"cmp"

	"github.com/licet/licet/fsm/fsmpb"
)

// LocalStart is a request to start a program during a network partition. An isolated node can't grant new seats, but it
// can serve the checkout (Ask) by extending a lease that the cluster has already granted (rule S7).
type LocalStart struct {
	Ask *fsmpb.Checkout
	// Origin has what the node observed of the caller (rule W1). It may be nil.
	Origin *fsmpb.Command
	// Lease is the lease to use, and Holder is the hash of its handle.
	Lease  uint64
	Holder []byte
	// Extend extends the lease at the node, or returns nil (rule S2). It is called only if all checks have passed.
	Extend func(*fsmpb.Renew) *fsmpb.Outcome
}

// StartLocally serves a checkout by extending an existing lease. The outcome has that lease, or a denial if the pool's
// rules exclude the request. It is nil if the lease can't serve the request. StartLocally changes the state, so call it
// only on a private copy (see View.Fork).
func (s *State) StartLocally(start LocalStart) *fsmpb.Outcome {
	ask, err := normaliseCheckout(start.Ask)
	l, ended := s.leaseOfHolder(start.Lease, start.Holder)
	if err != nil || ended != nil {
		return nil
	}
	s.Command = start.Origin
	s.AddObservedOrigin(ask)
	p := s.PoolByID(l.PoolID)
	if ask.Choice != nil && s.choiceIncludes(ask.Choice, p) {
		// The request leaves the choice of a pool to licet, so choose the lease's pool.
		ask.Pool = p.Name
		ask.Choice = nil
	}
	r := &Request{Tables: s.Tables, Ask: ask}
	if !p.hasSeatsFor(l, ask) || r.isForeign(l) {
		return nil // the lease has other seats, or belongs to another person or host
	}
	// The seats are counted already, so the request has to meet only the conditions of a waiting ticket.
	if refusal := cmp.Or(r.checkOpen(), r.Decide(phaseQueue)); refusal != nil {
		return &fsmpb.Outcome{Refusal: refusal}
	}
	if !s.chargeCovers(p, s.occupantOf(l).held, ask) {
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
	return ask.Pool == p.Name && ask.Product == l.Product && ask.Count == l.Count() && p.stillOffers(l, ask)
}

// localResult describes an extended lease as if it had just been granted for the request.
func (r *Request) localResult(l *Lease, extended *fsmpb.LeaseStatus) *fsmpb.Outcome {
	o := &fsmpb.Outcome{Result: r.grantResult(l)}
	status := o.GetLease()
	status.EndsMs = extended.EndsMs
	status.Anchor = extended.Anchor
	record := status.Lease
	record.Ttl = extended.Lease.Ttl
	record.User = r.Ask.User
	record.Client = r.Ask.Client
	record.Job = r.Ask.Job
	record.Idle = 0
	record.Warned = false
	return o
}
