package seats

import (
	"cmp"
	"math"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// Some products are licensed per open project instead of per user. An open project takes one seat, its project token,
// which is stored as a Holding. Each program that has the project open has a lease, called a connection. A product of
// the mono model allows one connection to a project, and a product of the team model allows several.
//
// Suppose that Ann works alone on a project, and Bob wants to join. She converts the project without closing it: it
// gives up its mono token and takes a team token. She must not overtake queued requests (tickets) for a team token.
//
// HasRule(rules.X) is true today. It is false only to replay old log entries, which lacked that step.

// ConvertProject switches an open project to a product of the other model (rule T5).
func (s *State) ConvertProject(cmd *fsmpb.ConvertProject) (fsmpb.Result, *fsmpb.Refusal) {
	l, refusal := s.leaseOfHolder(cmd.Lease, cmd.Holder)
	if refusal != nil {
		return nil, refusal
	}
	if l.Pool != cmd.Pool || l.Project == "" || l.Project != cmd.Project {
		return nil, refusals.New(refusals.NotHolder, "lease", cmd.Lease)
	}
	project := s.Holding(l.HoldingKey())
	// A conversion is checked like a checkout of the new product.
	r := &Request{Tables: s.Tables, Ask: &fsmpb.Checkout{
		Pool: cmd.Pool, Product: cmd.Product, Project: cmd.Project, Count: 1,
		User: l.User, Client: l.Client, Holder: cmd.Holder,
	}}
	if s.HasRule(rules.PoolsKnowWhoAsks) {
		s.copyLeaseOriginTo(r.Ask, l)
	}
	if cmd.Product != project.Product {
		if refusal := s.conversionRefusal(r, project); refusal != nil {
			return nil, refusal
		}
		project = s.convertToken(r, project)
		// If Ann was denied this product earlier, the list of denials now shows that she has got it.
		s.markDenialsServed(r.pool, cmd.Product, l.User, s.Now.WallMs)
	}
	return &fsmpb.Outcome_Project{Project: &fsmpb.ProjectStatus{Project: project.Proto()}}, nil
}

// copyLeaseOriginTo adds to a request what a lease knows of its holder and their program, so that the request is
// checked in the same way as the lease's checkout.
func (s *State) copyLeaseOriginTo(ask *fsmpb.Checkout, l *Lease) {
	holder := s.HolderOf(s.PoolByID(l.PoolID), l)
	ask.Groups = holder.claimedGroups
	ask.Ip = holder.ip
	ask.VouchedGroups = holder.vouchedGroups
	ask.SignIn = l.SignIn()
	ask.Logins = true // a login can match the e-mail addresses in the pool's rules
	if details := l.Details; details != nil {
		ask.ReleasedMs = details.releasedMs
		ask.Proof = details.needsProof
		ask.TrustedKeys = details.trustedKeys
	}
}

// conversionRefusal checks the conditions for a conversion, as if the current token had been checked in first.
func (s *State) conversionRefusal(r *Request, project *Holding) *fsmpb.Refusal {
	refusal := r.firstRefusal((*Request).resolveOpenPool, (*Request).checkRestriction, (*Request).checkModel)
	if refusal != nil {
		return refusal
	}
	if refusal := r.checkRelease(); refusal != nil && s.HasRule(rules.ContractsHaveTerms) {
		return refusal
	}
	if current := s.projectModel(r.pool, project.Product); r.model == current {
		// A conversion must change the model.
		return refusals.New(projectOpenCodes[current], "project", project.Project, "pool", project.Pool,
			"product", project.Product, "connections", project.Connections)
	}
	if r.model == signed.Mono && project.Connections > 1 {
		return refusals.New(refusals.ProjectShared, "project", project.Project, "connections", project.Connections)
	}
	return s.conversionCapacityRefusal(r, project)
}

// conversionCapacityRefusal checks that a token of the new product is free, and that nobody is waiting for it. It takes
// the current token out of the seat counts (addUse), and its connection out of the counts for limits (tallyLease). It
// puts both back before it returns.
func (s *State) conversionCapacityRefusal(r *Request, project *Holding) *fsmpb.Refusal {
	s.addUse(r.pool, project.Product, project.Held.freedDelta())
	defer s.addUse(r.pool, project.Product, project.Held.takenDelta())
	connection := s.soleConnection(project)
	s.tallyLease(store.Remove, connection)
	defer s.tallyLease(store.Add, connection)

	if refusal := cmp.Or(r.checkCount(), r.checkLimits()); refusal != nil {
		return refusal
	}
	if refusal := r.chooseSeats(); refusal != nil {
		return refusal
	}
	return s.conversionQueueRefusal(r)
}

// soleConnection returns the lease of a project that is being converted. There is only one, because either the old or
// the new product is mono.
func (t *Tables) soleConnection(project *Holding) *Lease {
	const limit = 1
	return t.sessionsOf(project.Key(), limit)[0]
}

// conversionQueueRefusal refuses a conversion that would overtake requests in the queue.
func (s *State) conversionQueueRefusal(r *Request) *fsmpb.Refusal {
	// The project keeps its seat in the pool, so only tickets for the new product have priority.
	counts := s.UseOf(r.pool).ofProduct(r.product.Name)
	ahead := counts.Waiting - s.countJoiningTickets(r)
	if ahead > 0 {
		return refusals.New(refusals.QueueAhead, "pool", r.pool.Name, "product", r.product.Name, "asked", uint64(1),
			"used", counts.Used, "limit", r.pool.Size, "offered", counts.Offered, "ahead", ahead)
	}
	return nil
}

// countJoiningTickets counts the tickets that wait to connect to the same project. They would share its new team token,
// so they don't compete with the conversion (rule H3).
func (t *Tables) countJoiningTickets(r *Request) (n uint64) {
	if !t.HasRule(rules.TicketsJoinSharedSeats) || r.model != signed.Team {
		return 0
	}
	for ticket := range t.holdingTickets(r.pool, t.holdingRefOf(r.pool, r.Ask), r.Ask.Project) {
		if ticket.IsWaiting() && ticket.Ask.Product == r.product.Name {
			n++
		}
	}
	return n
}

// convertToken replaces a project's token with one of the requested product, and returns the updated project.
func (s *State) convertToken(r *Request, project *Holding) *Holding {
	// Unlike addUse, changeUse also records the change in the usage statistics.
	s.changeUse(r.pool, project.Product, project.Held.freedDelta())
	s.changeUse(r.pool, r.product.Name, r.seats.takenDelta())
	s.recordConversion(r, project)

	// Change the product of the token and of its sole connection, so the loop runs once. tallyLease moves the
	// connection from the old product's limits to the new product's.
	s.tallyLease(store.Remove, s.soleConnection(project))
	next := store.Edit(project)
	next.Product = r.product.Name
	next.Held = r.seats
	s.setHolding(next)
	for _, old := range s.sessionsOf(project.Key(), math.MaxInt) {
		moved := store.Edit(old)
		moved.Product = r.product.Name
		s.LeaseTable.Set(&s.Checksum, old.ID, moved)
		s.tallyLease(store.Add, moved)
	}

	// Have the tickets checked again: Bob's may now join the project (an invitation), and another may get the old
	// token.
	s.markInvitationsStale(r.pool, r.Ask)
	s.WakePool(r.pool)
	return next
}

// Projects returns up to limit open projects of a pool whose names come after the given one.
func (t *Tables) Projects(pool, after string, limit int) []*Holding {
	ofPool := func(x *Holding) bool { return x.Pool == pool && x.Project != "" }
	from := projectKey(pool, after) + "\x00" // the smallest key after that project's
	return lists.UpTo(limit, store.RowsWhile(t.HoldingTable, from, ofPool))
}
