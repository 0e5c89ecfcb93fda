package fsm

import (
	"cmp"
	"math"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// convertProject switches an open project to a product of the other model (rule T5).
func (s *State) convertProject(cmd *fsmpb.ConvertProject) (fsmpb.Result, *fsmpb.Refusal) {
	l, refusal := s.heldLease(cmd.Lease, cmd.Holder)
	if refusal == nil && (l.Pool != cmd.Pool || l.Project == "" || l.Project != cmd.Project) {
		refusal = refuse(NotHolder, "lease", cmd.Lease)
	}
	if refusal != nil {
		return nil, refusal
	}
	x := s.holding(l.holdingKey())
	r := &request{t: &s.tables, ask: &fsmpb.Checkout{
		Pool: cmd.Pool, Product: cmd.Product, User: l.User, Client: l.Client, Project: cmd.Project, Count: 1, Holder: cmd.Holder,
	}}
	if s.follows(PoolsKnowWhoAsks) {
		a := s.holderOf(s.poolNumbered(l.pool), l)
		r.ask.Groups, r.ask.Ip, r.ask.VouchedGroups, r.ask.Logins = a.said, a.ip, a.vouched, true
		if l.payer != nil {
			r.ask.ReleasedMs, r.ask.Proof, r.ask.TrustedKeys = l.payer.releasedMs, l.payer.proof, l.payer.trusted
		}
	}
	if cmd.Product != x.Product {
		if refusal := s.convertible(r, x); refusal != nil {
			return nil, refusal
		}
		x = s.convert(r, x)
	}
	return &fsmpb.Outcome_Project{Project: &fsmpb.ProjectStatus{Project: x.Proto()}}, nil
}

// convertible checks the conditions for a conversion, as if the current token had been returned
// first.
func (s *State) convertible(r *request, x *Holding) *fsmpb.Refusal {
	if refusal := r.firstRefusal((*request).checkOpen, (*request).checkRestriction, (*request).checkModel); refusal != nil {
		return refusal
	}
	if refusal := r.checkRelease(); refusal != nil && s.follows(contractsHaveTerms) {
		return refusal
	}
	if now := s.model(r.pool, x.Product); r.model == now {
		return refuse(openAs[now], "project", x.Project, "pool", x.Pool, "product", x.Product, "connections", x.Connections)
	}
	if r.model == signed.Mono && x.Connections > 1 {
		return refuse(ProjectShared, "project", x.Project, "connections", x.Connections)
	}
	s.shiftUse(r.pool, x.Product, x.held.freed())
	defer s.shiftUse(r.pool, x.Product, x.held.taken())
	// Either token is mono, so there is only one connection.
	only := s.sessions(x.key(), 1)[0]
	s.tallyLease(goes, only)
	defer s.tallyLease(comes, only)
	refusal := cmp.Or(r.checkCount(), r.checkLimits())
	if refusal == nil {
		refusal = r.checkSeats()
	}
	// The project keeps its seat in the pool, so only tickets for the new product have priority.
	u := s.use(r.pool).of(r.product.Name)
	if ahead := u.waiting - s.wouldJoin(r); refusal == nil && ahead > 0 {
		refusal = refuse(QueueAhead, "pool", r.pool.Name, "product", r.product.Name, "asked", uint64(1),
			"used", u.used, "limit", r.pool.Size, "offered", u.offered, "ahead", ahead)
	}
	return refusal
}

// wouldJoin counts the waiting tickets that a conversion would serve (rule H3).
func (t *tables) wouldJoin(r *request) (n uint64) {
	if !t.follows(ticketsJoinHoldings) || r.model != signed.Team {
		return 0
	}
	for x := range t.ticketsFor(r.pool, t.shareOf(r.pool, r.ask), r.ask.Project) {
		if x.waits() && x.Ask.Product == r.product.Name {
			n++
		}
	}
	return n
}

// convert swaps a project's token. Either the old or the new token is mono, so there is only one
// connection.
func (s *State) convert(r *request, x *Holding) *Holding {
	s.take(r.pool, x.Product, x.held.freed())
	s.take(r.pool, r.product.Name, r.seats.taken())
	s.tellConversion(r, x)
	s.tallyLease(goes, s.sessions(x.key(), 1)[0])
	next := edit(x)
	next.Product, next.held = r.product.Name, r.seats
	s.setHolding(next)
	for _, old := range s.sessions(x.key(), math.MaxInt) {
		moved := edit(old)
		moved.Product = r.product.Name
		s.leases.set(&s.digest, old.ID, moved)
		s.tallyLease(comes, moved)
	}
	s.holdingChanged(r.pool, r.ask)
	s.wake(r.pool)
	return next
}

// Projects returns up to limit open projects of a pool whose names come after the given one.
func (v *View) Projects(pool, after string, limit int) []*Holding {
	ofPool := func(x *Holding) bool { return x.Pool == pool && x.Project != "" }
	return upTo(limit, rowsWhile(v.holdings, projectKey(pool, after)+"\x00", ofPool))
}
