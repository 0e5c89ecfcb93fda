package seats

import (
	"math"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

var projectOpenCodes = map[signed.Model]refusals.Code{
	signed.Mono: refusals.ProjectOpenAsMono,
	signed.Team: refusals.ProjectOpenAsTeam,
}

// joinProjectRefusal says why a claim can't join its open project, which has only one token (rules T2, T3, T4).
func (c *Claim) joinProjectRefusal(open *leases.Holding) *fsmpb.Refusal {
	switch {
	case open.Product != c.product.Name:
		return open.ProjectRefusal(projectOpenCodes[c.tables.ProjectModel(c.pool, open.Product)])
	case c.model == signed.Mono:
		return open.ProjectRefusal(refusals.ProjectBusy)
	case len(c.pool.MoreContracts) > 0:
		return c.tables.holdingReleaseRefusal(c.pool, open, c.Ask)
	}
	return nil
}

// tokensInOtherPools returns the tokens that a claim's project has in other pools of the same vendor and company.
func (c *Claim) tokensInOtherPools() (list []*leases.Holding) {
	t := c.tables
	if c.Ask.Project == "" || !t.HasRule(rules.MonoProjectsSpanPools) {
		return nil
	}

	companyOf := func(p *pools.Pool) string { return t.CompanyOf(t.CustomerOf(p.Contract)) }
	company := companyOf(c.pool)
	var poolList []*pools.Pool
	if company == "" {
		poolList = t.PoolsWithProject(c.Ask.Project)
	} else {
		poolList = t.CustomerPools(company) // thousands of other customers may use the same name
	}
	for _, p := range poolList {
		x, open := t.HoldingTable().Get(leases.ProjectKey(p.Name, c.Ask.Project))
		sameVendor := contracts.VendorOf(p.Contract) == contracts.VendorOf(c.pool.Contract)
		if open && p.ID != c.pool.ID && sameVendor && companyOf(p) == company {
			list = append(list, x)
		}
	}
	return list
}

// otherPoolsRefusal keeps licet's choice of a pool from giving a mono project a second user (rule K8). A team project
// may have a token in each pool, because its users need not have a pool in common.
func (c *Claim) otherPoolsRefusal() *fsmpb.Refusal {
	if !c.chosen && (c.Ticket == nil || c.Ticket.Choice == nil) {
		return nil
	}
	for _, x := range c.tokensInOtherPools() {
		switch model := c.tables.ProjectModel(c.tables.PoolDefinition(x.Pool), x.Product); {
		case model != c.model:
			return x.ProjectRefusal(projectOpenCodes[model])
		case model == signed.Mono:
			return x.ProjectRefusal(refusals.ProjectBusy)
		}
	}
	return nil
}

// ConvertProject switches an open project to a product of the other model, without closing it (rule T5). It is decided
// like a checkout of the new product by the project's connection, which gives back the present token.
func (s *State) ConvertProject(cmd *fsmpb.ConvertProject) (fsmpb.Result, *fsmpb.Refusal) {
	l, refusal := s.LeaseOfHolder(cmd.Lease, cmd.Holder)
	if refusal != nil {
		return nil, refusal
	}
	if l.Pool != cmd.Pool || l.Project() == "" || l.Project() != cmd.Project {
		return nil, refusals.New(refusals.NotHolder, "lease", cmd.Lease)
	}
	project := s.Holding(l.HoldingKey())
	if cmd.Product != project.Product {
		// Either the old or the new product is mono, so a project that can be converted has one connection.
		connection := s.SessionsOf(project.Key(), 1)[0]
		ask := &fsmpb.Checkout{
			Pool: cmd.Pool, Product: cmd.Product, Project: cmd.Project, Count: 1,
			User: l.User, Client: l.Client, Holder: cmd.Holder,
		}
		if s.HasRule(rules.PoolsKnowWhoAsks) {
			ask.Logins = true
			l.CopyOriginTo(ask)
		}
		d := s.Decide(Request{Ask: ask, purpose: forConversion, converts: connection})
		if refusal := d.Refusal(); refusal != nil {
			return nil, refusal
		}
		project = s.convertToken(d, project)
		s.usage().MarkDenialsServed(d.pool, cmd.Product, l.User, l.HostName(), s.Now.WallMs)
	}
	return &fsmpb.Outcome_Project{Project: &fsmpb.ProjectStatus{Project: s.ShownProject(project)}}, nil
}

func (c *Claim) conversionRefusal() *fsmpb.Refusal {
	if refusal := c.checkRelease(); refusal != nil && c.tables.HasRule(rules.ContractsHaveTerms) {
		return refusal
	}
	project := c.tables.Holding(c.converts.HoldingKey())
	if current := c.tables.ProjectModel(c.pool, project.Product); c.model == current {
		return project.ProjectRefusal(projectOpenCodes[current])
	}
	connections := lists.Sum(append(c.tokensInOtherPools(), project),
		func(x *leases.Holding) uint64 { return x.Connections })
	if c.model == signed.Mono && connections > 1 {
		return refusals.New(refusals.ProjectShared, "project", project.Project, "connections", connections)
	}
	return nil
}

// conversionQueueRefusal refuses a conversion that would overtake tickets. The project keeps its seat in the pool, so
// only tickets for the new product count, and not those that would share its new team token (rule H3).
func (c *Claim) conversionQueueRefusal() *fsmpb.Refusal {
	t := c.tables
	counts := t.UseOf(c.pool).CountsOf(c.product.Name)
	ahead := counts.Waiting
	if c.model == signed.Team && t.HasRule(rules.TicketsJoinSharedSeats) {
		for ticket := range t.WaitingFor(c.pool, t.HoldingRefOf(c.pool, c.Ask)) {
			if ticket.Ask.Product == c.product.Name {
				ahead--
			}
		}
	}
	if ahead == 0 {
		return nil
	}
	return c.queueAheadRefusal(counts, ahead)
}

func (s *State) convertToken(d *Decision, project *leases.Holding) *leases.Holding {
	emptied := store.Edit(project)
	emptied.Held = pools.SeatCount{}
	s.PutHolding(project, emptied)
	s.makeMoves(d.moves)
	next := store.Edit(emptied)
	next.Product, next.Held = d.product.Name, d.seats
	s.PutHolding(emptied, next)
	for _, old := range s.SessionsOf(project.Key(), math.MaxInt) {
		moved := store.Edit(old)
		moved.Product = d.product.Name
		s.PutLease(old, moved)
	}

	record := func(product string, taken int64) {
		*s.Recorder.add() = fsmpb.SeatChange{
			Event: leases.ProjectConverted, Seats: taken,
			Pool: d.pool.Name, Product: product, User: d.Ask.User, Client: d.Ask.Client, Project: d.Ask.Project,
		}
	}
	if s.Recorder.Outcome != nil {
		record(project.Product, -s.recordedWeight(project.Held))
		record(d.product.Name, s.recordedWeight(d.seats))
	}

	s.MarkPoolChanged(d.pool) // the token counts towards other limits now
	s.markInvitationsStale(d.pool, d.Ask)
	s.WakePool(d.pool)
	return next
}
