package seats_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
	"github.com/licet/licet/internal/testsupport/seatmix"
)

// A law compares the state machine's answers with each other, so it needs no model that could share a mistake with the
// code. The laws are tried on small companies with queues, units and projects.

// lawSettings leaves out what depends on time, on nodes or on orders.
var lawSettings = seatmix.Without(timedSettings...)

var timedSettings = []string{"end", "standby", "follow", "fixed", "idle", "ride out"}

// undoableSettings also leaves out what moves or regroups leases, and what a definition keeps if it omits it.
var undoableSettings = seatmix.Without(append(timedSettings, "purchases", "stricter seat", "trust")...)

// lawPlan describes a company and its history. It is plain data, so that a law can build a twin with one difference.
type lawPlan struct {
	contracts []*signed.Contract
	pools     []*fsmpb.Pool
	history   []lawStep
	// termsAlike is true if all contracts have the same costs in units, and the same terms for borrowing.
	termsAlike bool
	// probes are the requests whose answers the laws compare.
	probes []*fsmpb.Checkout
}

// lawStep is a request. If it has none, the first offer is claimed, or else a lease is checked in.
type lawStep struct {
	request *fsmpb.Checkout
	lease   int
}

func drawLawPlan(t *rapid.T) lawPlan {
	w := WorldOf(t, Epoch)
	var plan lawPlan
	seat := Pick(t, "one seat", seatmix.Seats...)
	for _, id := range w.Contracts {
		plan.contracts = append(plan.contracts, w.Contract(id, seat))
	}
	amended := w.Contract("a", seat)
	amended.Revision = 2
	plan.contracts = append(plan.contracts, amended)
	plan.termsAlike = !w.OneIn(3, "unlike terms")
	if plan.termsAlike {
		for _, doc := range plan.contracts {
			doc.Terms = amended.Terms
		}
	}

	// Many random pools are rightly rejected, so the plan keeps those that fit.
	c := buildLawCompany(t, plan)
	for try := 0; try < 12 && len(plan.pools) < 2; try++ {
		p := drawLawPool(w, fmt.Sprint("p", len(plan.pools)), plan.pools)
		if c.Do(PoolBody(store.Clone(p), true)).Refusal == nil {
			plan.pools = append(plan.pools, p)
		}
	}
	if len(plan.pools) == 0 {
		t.Skip("no pool fits the contracts")
	}

	for range rapid.IntRange(4, 16).Draw(t, "steps") {
		step := lawStep{lease: w.Dice("lease", 8)}
		if !w.OneIn(4, "no request") {
			step.request = drawLawRequest(w, plan.pools)
		}
		plan.history = append(plan.history, step)
	}
	for range 16 {
		probe := drawLawRequest(w, plan.pools)
		probe.Queue, probe.HeadStart = false, 0
		plan.probes = append(plan.probes, probe)
	}
	return plan
}

// drawLawPool draws a pool that often has the products of the first one, and reservations that overlap.
func drawLawPool(w seatmix.World, name string, earlier []*fsmpb.Pool) *fsmpb.Pool {
	p := w.Pool(name, nil)
	if len(earlier) > 0 && !w.OneIn(4, "other products") {
		p.Products = nil
		for _, x := range earlier[0].Products {
			p.Products = append(p.Products, &fsmpb.PoolProduct{Name: x.Name})
		}
	}
	for _, setting := range lawSettings {
		setting.Draw(w, p, p.Products[0])
	}
	if w.OneIn(2, "overlapping reservations") {
		p.Products[0].Reservations = []*fsmpb.Reservation{
			{Name: "one", Seats: 1, Users: []string{"ann", "dan"}},
			{Name: "two", Seats: 1, Users: []string{"ann", "bob@x.org"}},
		}
	}
	return p
}

func drawLawRequest(w seatmix.World, pools []*fsmpb.Pool) *fsmpb.Checkout {
	request := w.Checkout(seatmix.Pick(w.Dice, "pool", pools...))
	request.Holder = Holder(1)
	if w.OneIn(4, "any pool") {
		request.Pool, request.Choice = "", new(fsmpb.Choice)
	}
	return request
}

// lawCompany is a plan that has been carried out.
type lawCompany struct {
	*Replica
	t    *rapid.T
	plan lawPlan
}

func buildLawCompany(t *rapid.T, plan lawPlan) *lawCompany {
	c := &lawCompany{Replica: NewReplica(t), t: t, plan: plan}
	for _, doc := range plan.contracts {
		c.Do(ContractBody(MustSign(t, doc, VendorKey))) // an overtaken revision may be rejected
	}
	for i, name := range []string{"eng", "ops"} {
		group := &fsmpb.ChangeGroup{Group: name, Add: seatmix.Members[i], Replace: true}
		c.Must(&fsmpb.Body{Kind: &fsmpb.Body_ChangeGroup{ChangeGroup: group}})
	}

	var puts []*fsmpb.PutPool
	for _, p := range plan.pools {
		puts = append(puts, &fsmpb.PutPool{Pool: p, Create: true})
	}
	if len(puts) > 0 {
		c.Must(PoolsBody(puts...))
	}

	for _, step := range plan.history {
		c.play(step)
	}
	return c
}

func (c *lawCompany) play(step lawStep) {
	if step.request != nil {
		c.Do(CheckoutBody(step.request))
		return
	}
	for _, ticket := range c.State.TicketTable().Values() {
		if ticket.Offered {
			c.Do(ClaimBody(ticket.ID, Holder(1)))
			return
		}
	}
	if leases := c.State.LeaseTable().Values(); len(leases) > 0 {
		c.Do(CheckInBody(leases[step.lease%len(leases)].ID, Holder(1)))
	}
}

// holders lists who has seats, who has an offer and who waits.
func (c *lawCompany) holders() (list []string) {
	for _, l := range c.State.LeaseTable().Values() {
		list = append(list, fmt.Sprintf("%s has %d of %s in %s", l.User, l.Count(), l.Product, l.Pool))
	}
	for _, x := range c.State.TicketTable().Values() {
		list = append(list, fmt.Sprintf("%s waits for %s, offered: %t", x.Ask.User, x.Ask.Product, x.Offered))
	}
	return list
}

func (c *lawCompany) dryRun(body *fsmpb.Body) *fsmpb.Outcome {
	o, err := c.State.View().DryRun(MustCommand(c.t, "dry", body), c.Now.UnixMilli())
	if err != nil {
		c.t.Fatal(err)
	}
	return o
}

// lawAnswers is what users would notice.
type lawAnswers struct {
	holders []string
	// granted says for each probe whether it would get its seats.
	granted []bool
}

func (c *lawCompany) answers() lawAnswers {
	a := lawAnswers{holders: c.holders()}
	for _, probe := range c.plan.probes {
		a.granted = append(a.granted, c.dryRun(CheckoutBody(probe)).Refusal == nil)
	}
	return a
}

// wantAnswers checks that the company gives the same answers as in want.
func (c *lawCompany) wantAnswers(law string, want lawAnswers) {
	got := c.answers()
	if !slices.Equal(got.holders, want.holders) {
		c.fail(law, fmt.Sprintf("the holders are %q, want %q", got.holders, want.holders))
	}
	for i, probe := range c.plan.probes {
		if got.granted[i] != want.granted[i] {
			c.fail(law, fmt.Sprintf("{%v} is granted: %t, want %t", probe, got.granted[i], want.granted[i]))
		}
	}
}

// wantNoLosses checks that the probes that were granted still are. It considers those for which applies is true. A
// ticket that has got an offer rightly comes first, so the law holds only while the holders stay the same.
func (c *lawCompany) wantNoLosses(law string, before lawAnswers, applies func(*fsmpb.Checkout) bool) {
	after := c.answers()
	if !slices.Equal(after.holders, before.holders) {
		return
	}
	for i, probe := range c.plan.probes {
		if before.granted[i] && !after.granted[i] && applies(probe) {
			c.fail(law, fmt.Sprintf("{%v} is now denied: %v", probe, c.dryRun(CheckoutBody(probe)).Refusal))
		}
	}
}

func (c *lawCompany) fail(law, fault string) {
	var b strings.Builder
	for _, doc := range c.plan.contracts {
		fmt.Fprintf(&b, "contract %s.%d: %v, terms %+v, updates %v\n", doc.ID, doc.Revision, doc.Products, doc.Terms,
			doc.Updates["cad"])
	}
	for _, p := range c.plan.pools {
		fmt.Fprintf(&b, "pool %v\n", p)
	}
	for _, step := range c.plan.history {
		fmt.Fprintf(&b, "step %v\n", step.request)
	}
	for _, p := range c.State.PoolTable().Values() {
		fmt.Fprintf(&b, "stock of %s: %v\n", p.Name, p.Stock)
	}
	c.t.Fatalf("broken law %q: %s\n%sholders: %q", law, fault, &b, c.holders())
}

// do applies a command, with the laws that hold for all commands, and reports whether it was accepted.
func (c *lawCompany) do(body *fsmpb.Body) (accepted bool) {
	before := c.answers()
	predicted := c.dryRun(body)
	o := c.Do(body)
	if predicted.Refusal.GetCode() != o.Refusal.GetCode() {
		c.fail("a dry run predicts", fmt.Sprintf("%v, and then %v", predicted.Refusal, o.Refusal))
	}
	if o.Refusal != nil {
		c.wantAnswers("a rejected command changes nothing", before)
	}
	return o.Refusal == nil
}

// change is do for a command that can be repeated.
func (c *lawCompany) change(body *fsmpb.Body) (accepted bool) {
	if !c.do(body) {
		return false
	}
	once := c.answers()
	c.Do(body)
	c.wantAnswers("twice equals once", once)
	return true
}

// checkLaw tries a law on random companies.
func checkLaw(t *testing.T, law func(c *lawCompany)) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) { law(buildLawCompany(t, drawLawPlan(t))) })
}

// C3, P7, P12, U1
func TestLawOrderChangesNothing(t *testing.T) {
	inPools := func(change func(*fsmpb.Pool)) func(*lawPlan) {
		return func(plan *lawPlan) {
			for i, p := range plan.pools {
				plan.pools[i] = store.Clone(p)
				change(plan.pools[i])
			}
		}
	}
	reversals := map[string]func(*lawPlan){
		"documents": func(plan *lawPlan) { slices.Reverse(plan.contracts) },
		"pools":     func(plan *lawPlan) { slices.Reverse(plan.pools) },
		"products":  inPools(func(p *fsmpb.Pool) { slices.Reverse(p.Products) }),
		"reservations": inPools(func(p *fsmpb.Pool) {
			slices.Reverse(p.Products[0].Reservations)
		}),
		"a pool's contracts": inPools(func(p *fsmpb.Pool) {
			all := append([]string{p.Contract}, p.MoreContracts...)
			slices.Reverse(all)
			p.Contract, p.MoreContracts = all[0], all[1:]
		}),
	}
	checkLaw(t, func(c *lawCompany) {
		want := c.answers()
		for _, what := range slices.Sorted(maps.Keys(reversals)) {
			if what == "a pool's contracts" && !c.plan.termsAlike {
				continue // the order then says on which terms a seat is charged (rule U1)
			}
			twin := c.plan
			twin.contracts, twin.pools = slices.Clone(twin.contracts), slices.Clone(twin.pools)
			reversals[what](&twin)
			buildLawCompany(c.t, twin).wantAnswers("the order of "+what+" changes nothing", want)
		}
	})
}

// P7, U4
func TestLawMoreDeniesNobody(t *testing.T) {
	checkLaw(t, func(c *lawCompany) {
		p := store.Clone(Pick(c.t, "pool", c.plan.pools...))
		before := c.answers()
		applies := func(*fsmpb.Checkout) bool { return true }
		body := PoolBody(p, false)

		what := Pick(c.t, "more", "reservation", "purchase", "contract", "size")
		switch what {
		case "reservation":
			x := p.Products[0]
			x.Reservations = append(x.Reservations, &fsmpb.Reservation{Name: "own", Seats: 1, Users: []string{"dan"}})
			applies = func(r *fsmpb.Checkout) bool { return r.User == "dan" && r.Pool == p.Name && r.Product == x.Name }
		case "purchase":
			doc := *Pick(c.t, "contract", c.plan.contracts[1:]...)
			doc.Revision++
			doc.Products = maps.Clone(doc.Products)
			for _, name := range []string{"cad", "units", "m", "t"} {
				product := doc.Products[name]
				product.Quantity += 2
				doc.Products[name] = product
			}
			body = ContractBody(MustSign(c.t, &doc, VendorKey))
		case "contract":
			doc := *Pick(c.t, "contract", c.plan.contracts[1:]...)
			doc.ID, doc.Revision = "d", 1
			c.Must(ContractBody(MustSign(c.t, &doc, VendorKey)))
			p.MoreContracts = append(p.MoreContracts, "d")
		case "size":
			p.Size++
			applies = func(r *fsmpb.Checkout) bool { return r.Pool == p.Name } // it may take seats from a shared pool
		}

		if c.change(body) {
			c.wantNoLosses("more denies nobody: "+what, before, applies)
		}
	})
}

// K7, Q1
func TestLawUndoingRestoresAnswers(t *testing.T) {
	checkLaw(t, func(c *lawCompany) {
		w := WorldOf(c.t, Epoch)
		p := Pick(c.t, "pool", c.plan.pools...)

		// A change may rightly end leases and serve or drop tickets, and undoing it doesn't bring those back.
		before := c.answers()
		c.Must(PoolBody(p, false))
		c.wantAnswers("repeating the definition of "+p.Name, before)

		changed := store.Clone(p)
		w.Change(changed, undoableSettings)
		if c.change(PoolBody(changed, false)) && slices.Equal(c.holders(), before.holders) {
			original := store.Clone(p)
			original.Guests = append(original.Guests, new(fsmpb.Guests)) // an empty list would keep the new guests
			c.Must(PoolBody(original, false))
			c.wantAnswers(fmt.Sprintf("undoing the change to {%v}", changed), before)
		}

		before = c.answers()
		request := drawLawRequest(w, c.plan.pools)
		request.BorrowDays, request.HeadStart = 0, 0
		o := c.Do(CheckoutBody(request))
		isNew := len(c.holders()) == len(before.holders)+1
		switch lease, ticket := o.GetLease().GetLease(), o.GetTicket().GetTicket(); {
		case ticket != nil && isNew:
			leave := &fsmpb.LeaveQueue{Ticket: ticket.Id, Holder: Holder(1)}
			c.change(&fsmpb.Body{Kind: &fsmpb.Body_LeaveQueue{LeaveQueue: leave}})
			c.wantAnswers("leaving the queue", before)
		case lease != nil && isNew && c.State.PoolDefinition(lease.Pool).Linger == 0:
			c.change(CheckInBody(lease.Id, Holder(1)))
			c.wantAnswers("checking in", before)
		}
	})
}

// D1, K14
func TestLawAnswersOutlastRestarts(t *testing.T) {
	checkLaw(t, func(c *lawCompany) {
		before := c.answers()
		c.Restart()
		c.wantAnswers("a restart", before)

		c.RestoreBackup(SnapshotBytes(c.t, c.State.View()))
		c.wantAnswers("a restore", before)
	})
}

// K8, T2
func TestLawChoiceFindsASeat(t *testing.T) {
	checkLaw(t, func(c *lawCompany) {
		for _, probe := range c.plan.probes {
			if probe.Pool == "" || probe.Project != "" || c.dryRun(CheckoutBody(probe)).Refusal != nil {
				continue
			}
			unnamed := store.Clone(probe)
			unnamed.Pool, unnamed.Choice = "", new(fsmpb.Choice)
			if refusal := c.dryRun(CheckoutBody(unnamed)).Refusal; refusal != nil {
				c.fail("licet finds the pool", fmt.Sprintf("{%v} is denied without its pool: %v", probe, refusal))
			}
		}

		users := map[string]int{}
		for _, l := range c.State.LeaseTable().Values() {
			if l.Product == "m" && !l.Lingering {
				users[l.Project()]++
			}
			if users[l.Project()] > 1 {
				c.fail("a mono project has one user", l.Project())
			}
		}
	})
}
