package uses

import (
	"cmp"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/seats"
)

// decision is the one answer to whether a pool grants a request for uses (rule X2). Making it changes nothing.
type decision struct {
	ask  *fsmpb.Checkout
	pool *pools.Pool
	// refusal is that of the first condition that fails. Only an explanation lists the conditions.
	refusal    *fsmpb.Refusal
	conditions []seats.Condition
	explains   bool
	// contracts are those that suit the request. They are nil unless the user has access.
	contracts []*contracts.Contract
	supply    supply
	// charge says what the uses cost, and whom. Uses that are spent at once are a reservation that is never stored.
	charge *fsmpb.UseReservationRecord
}

// check notes a condition, and reports whether to go on with the next.
func (d *decision) check(x seats.Condition) bool {
	d.refusal = cmp.Or(d.refusal, x.Refusal)
	if d.explains {
		d.conditions = append(d.conditions, x)
	}
	return d.refusal == nil || d.explains
}

// admit begins a decision, with the conditions of access to a pool.
func (t *Tables) admit(pool string, ask *fsmpb.Checkout, explains bool) *decision {
	ask.Pool = pool
	d := &decision{ask: ask, pool: t.seats.PoolDefinition(pool), explains: explains}
	t.seats.CheckAccess(ask, d.check)
	if d.refusal != nil {
		return d
	}

	lead := t.seats.LeadContract(d.pool, ask)
	d.check(seats.Condition{Name: "model", Checked: true, Refusal: t.leadRefusal(lead, ask)})
	if d.refusal != nil {
		return d
	}

	d.contracts = slices.DeleteFunc(t.seats.ContractsOfPool(d.pool), func(c *contracts.Contract) bool {
		fitness := t.seats.Fitness(c, ask)
		return fitness != contracts.ServesRequest && fitness != contracts.HasNotBegun
	})
	return d
}

// complete decides an admitted request, which may also have the uses of some other contracts.
func (t *Tables) complete(d *decision, others []*contracts.Contract) *decision {
	if d.contracts == nil {
		return d
	}

	ask := d.ask
	ask.Pool = d.pool.Name
	for _, c := range others {
		lists.AddOnce(&d.contracts, c)
	}
	d.supply = t.supplyOf(d.contracts, ask.Product, t.seats.Now.WallMs)
	requester := t.seats.RequesterOf(d.pool, ask)
	d.charge = &fsmpb.UseReservationRecord{
		Pool: ask.Pool, Product: ask.Product, Spender: t.spenderOf(requester, ask), Draws: d.supply.draw(ask.Count),
	}
	d.check(seats.Condition{Name: "limit", Checked: true, Refusal: t.applyLimits(d, requester)})
	d.check(seats.Condition{Name: "uses", Checked: true, Refusal: t.shortageRefusal(d)})
	return d
}

// addsUp reports whether a pool's uses count for a request that another pool serves (rule X2). They don't if that
// would get round a limit.
func addsUp(p *pools.Pool, product string) bool {
	return !slices.ContainsFunc(p.Limits, func(x *fsmpb.Limit) bool { return x.Uses > 0 && x.Product == product })
}

// leadRefusal refuses a product with seats, and uses that the program would reject after they were spent (rule C6).
func (t *Tables) leadRefusal(lead *contracts.Contract, ask *fsmpb.Checkout) *fsmpb.Refusal {
	switch {
	case !lead.Doc.Counts(ask.Product):
		return refusals.New(refusals.ProductNotCounted, "product", ask.Product)
	case t.seats.Fitness(lead, ask) != contracts.ServesRequest:
		return refusals.New(refusals.ProofUnavailable, "contract", lead.Key())
	}
	return nil
}

func (t *Tables) shortageRefusal(d *decision) *fsmpb.Refusal {
	if d.charge.Draws != nil {
		return nil
	}

	b := t.balanceOf(d.supply)
	refusal := refusals.New(refusals.UsesExhausted, "pool", d.pool.Name, "product", d.ask.Product,
		"asked", d.ask.Count, "left", b.Left+b.OverdraftLeft, "overdraft", b.OverdraftLeft, "reserved", b.Reserved)
	if b.ReturnsMs != 0 {
		refusals.AddFacts(refusal, "returns", refusals.Time(b.ReturnsMs))
	}
	return refusal
}

// merit ranks the answers of pools. A denial is the more useful, the further its request has come.
func (d *decision) merit() int {
	switch code := refusals.Code(d.refusal.GetCode()); {
	case d.refusal == nil:
		return 4
	case d.contracts != nil:
		return 3
	case code.Is(refusals.NotAnyMore):
		return 0
	case code.Is(refusals.NotForYou):
		return 1
	}
	return 2
}

// isBetterThan prefers the pool whose uses expire first, and one with overage last. Of two denials for lack of uses,
// the one with more left says what the caller can still have.
func (d *decision) isBetterThan(other *decision) bool {
	switch {
	case d.merit() != other.merit():
		return d.merit() > other.merit()
	case d.refusal != nil:
		return d.supply.available() > other.supply.available()
	}
	return d.supply.firstExpiryMs(d.ask.Count) < other.supply.firstExpiryMs(d.ask.Count)
}

// decide answers a request in the pool that it names, or else in the best of its choice (rule K8). As with seats, licet
// never chooses between two vendors or two customers. tried has the answers of all pools.
func (t *Tables) decide(ask *fsmpb.Checkout, explains bool) (best *decision, tried []*decision) {
	if ask.Choice == nil {
		best = t.complete(t.admit(ask.Pool, ask, explains), nil)
		return best, []*decision{best}
	}

	var vendors, customers []string
	var shared []*contracts.Contract
	for _, p := range t.seats.CandidatePools(ask.Choice, ask) {
		d := t.admit(p.Name, ask, explains)
		tried = append(tried, d)
		if addsUp(p, ask.Product) {
			shared = append(shared, d.contracts...)
		}
		if d.merit() > 1 {
			lists.AddOnce(&vendors, t.seats.VendorName(contracts.VendorOf(p.Contract)))
		}
		if d.merit() != 1 {
			lists.AddOnce(&customers, t.customerOf(p))
		}
	}

	switch {
	case len(vendors) > 1:
		names := strings.Join(lists.SortedSet(vendors), ", ")
		refusal := refusals.New(refusals.ProductAmbiguous, "product", ask.Product, "vendors", names)
		return &decision{refusal: refusal}, nil
	case len(customers) > 1:
		n := uint64(len(customers))
		return &decision{refusal: refusals.New(refusals.ProductAmbiguous, "product", ask.Product, "customers", n)}, nil
	case tried == nil:
		return &decision{refusal: refusals.New(refusals.NoPool, "product", ask.Product)}, nil
	}

	for _, d := range tried {
		t.complete(d, shared)
		if best == nil || d.isBetterThan(best) {
			best = d
		}
	}
	return best, tried
}

func (t *Tables) customerOf(p *pools.Pool) string {
	return t.seats.CompanyOf(t.seats.CustomerOf(p.Contract))
}

// spenderOf says under whose name and department a request's uses are counted.
func (t *Tables) spenderOf(requester *pools.Requester, ask *fsmpb.Checkout) *fsmpb.UseDaysRecord {
	p := requester.Pool
	spender := &fsmpb.UseDaysRecord{
		Customer: t.customerOf(p),
		Product:  base.ProductKey(contracts.VendorOf(p.Contract), ask.Product),
		User:     p.Domain().Address(ask.User),
	}
	if spender.Customer == "" { // the setting has the departments of the cluster's owner
		spender.Department = t.departmentOf(requester, ask)
	}
	return spender
}

// IsCounted reports whether a checkout asks for a product that its pool, or the first of its choice, sells by uses.
func (t *Tables) IsCounted(ask *fsmpb.Checkout) bool {
	p := t.seats.PoolDefinition(ask.Pool)
	if ask.Choice != nil {
		p = cmp.Or(t.seats.CandidatePools(ask.Choice, ask)...)
	}
	return p != nil && t.seats.CountsUses(p, ask.Product)
}

// Explain returns each pool's answer to a request for uses at wall time nowMs (rule K7), and the balance of the chosen
// pool if the user has access to it. It changes the state, so call it on a copy.
func (s *State) Explain(cmd *fsmpb.Checkout, nowMs int64) ([]seats.PoolAnswer, *fsmpb.UseBalance, *fsmpb.Refusal) {
	ask, err := s.seatState.ReceiveForExplaining(cmd, nowMs)
	if err != nil {
		return nil, nil, refusals.BadInput(err)
	}
	best, tried := s.decide(ask, true)
	if tried == nil {
		return nil, nil, best.refusal
	}

	answers := lists.Map(tried, func(d *decision) seats.PoolAnswer {
		return seats.PoolAnswer{Pool: d.pool.Name, Conditions: d.conditions, Chosen: d == best}
	})
	if best.contracts == nil {
		return answers, nil, nil
	}
	return answers, s.balanceOf(best.supply), nil
}
