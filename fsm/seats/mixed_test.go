package seats_test

import (
	"cmp"
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/monitoring"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
	"github.com/licet/licet/internal/testsupport/seatmix"
)

// mixedRun is a random history in which all settings of pools and contracts meet, and change while seats are
// out. After each step it checks the rules of mixedRules, that counts follow from the rows, and that a replica
// which starts from snapshots decides like one which has the whole log.
type mixedRun struct {
	// backup is an earlier state, for tryRestore.
	backup *fsm.View
	*Replica
	// twin starts from a snapshot after every few steps.
	twin *fsm.State
	docs map[string]*signed.Contract
	// asks holds the request behind each lease. It is nil if the history began under earlier rules, whose seats
	// don't keep today's.
	asks map[uint64]*fsmpb.Checkout
	// met holds the pairs of settings that a pool had while it was in use. A milestone is paired with "".
	met map[[2]string]bool
	// own is true if the pools have the company's own seats, and selects if requests select them by value.
	own, selects bool
	// plainFarm keeps reservations and lingering out of a farm's pools.
	plainFarm bool
	// lines holds what each server lists. It is nil unless the pools are watched.
	lines map[string][]*fsmpb.ObservedLine
	// laptops have the signed borrows that are still valid.
	laptops []*laptop
	// returned holds the seats of the borrows that have ended early.
	returned []returnedSeats
	// leaderless is how much of the time before the next entry has passed without a leader.
	leaderless time.Duration
	// apply applies a command. It is applyAndCheck, unless another test only borrows the history.
	apply func(*fsmpb.Command) *fsmpb.Outcome
}

func newMixedRun(t TB, met map[[2]string]bool, revision uint32) *mixedRun {
	m := &mixedRun{Replica: NewReplica(t), docs: map[string]*signed.Contract{}, met: met}
	m.SetRules(revision)
	m.twin, m.apply = m.State.View().Fork(), m.applyAndCheck
	if revision == rules.Newest {
		m.asks = map[uint64]*fsmpb.Checkout{}
	}
	return m
}

// randomContract draws a contract that the state's rules accept.
func (m *mixedRun) randomContract(t *rapid.T, id string, seat signed.Terms) *signed.Contract {
	doc := WorldOf(t, m.Now).Contract(id, seat)
	if !m.State.HasRule(rules.ContractsHaveTerms) {
		doc.Terms, doc.Updates = nil, nil
		doc.Products["solver"], doc.Products["modeller"] = doc.Products["units"], doc.Products["units"]
	}
	return doc
}

// drawContract draws the next revision of a contract. seat says what counts as one seat.
func (m *mixedRun) drawContract(t *rapid.T, id string, seat signed.Terms) {
	doc := m.randomContract(t, id, seat)
	doc.Expiry = m.Now.Add(Pick(t, "lasts", 9000*time.Hour, 9000*time.Hour, 9000*time.Hour, 90*time.Second,
		9000*time.Hour, 20*time.Second))
	if OneIn(t, 8, "begins later") {
		doc.Start = m.Now.Add(10 * time.Second)
	}
	if OneIn(t, 8, "a trial") && m.State.HasRule(rules.ContractsHaveTerms) {
		doc.TrialDays = 30
	}
	if old := m.docs[id]; old != nil {
		doc.Revision = old.Revision + 1
	}
	m.docs[id] = doc
	body := BoundContractBody(t, doc, VendorKey, ClusterKey)
	if id == "a" || !m.State.HasRule(rules.ContractsHaveTerms) {
		body = ContractBody(MustSign(t, doc, VendorKey))
	}
	if doc.Revision > 1 && OneIn(t, 4, "as an order") {
		order := &fsmpb.Order{Pool: Pick(t, "into", "", "p0", "p2"), Size: Pick[uint64](t, "size", 0, 0, 2)}
		if m.State.HasRule(rules.OrdersHaveReferences) {
			order.References = Pick(t, "reference", []string{"first"}, []string{"second"}, nil)
		}
		if m.State.HasRule(rules.OrdersAddUp) && OneIn(t, 2, "with its purchase") {
			order.Purchases = []*fsmpb.Purchase{{Reference: cmp.Or(order.References...), Seats: 1}}
			order.PreparedFrom = Pick(t, "prepared from", 0, 1, m.State.OrdersRevision(doc.Customer))
		}
		body.GetPutContract().Order = order
	}

	// M11: a contract keeps each reference once, through all revisions, unless the order was rejected.
	want := m.references(id)
	if m.step(body).Refusal == nil {
		want = lists.Distinct(slices.Concat(want, body.GetPutContract().Order.GetReferences()))
	}
	if got := m.references(id); !slices.Equal(got, want) {
		t.Fatalf("contract %s has the references %q, want %q", id, got, want)
	}
}

func (m *mixedRun) references(contract string) []string {
	if c, ok := m.State.ContractTable.Get(contract); ok {
		return c.Order.GetReferences()
	}
	return nil
}

func (m *mixedRun) revise(t *rapid.T) {
	id := Pick(t, "contract", "a", "b", "c")
	seat := m.docs[id].Terms["cad"]
	if OneIn(t, 5, "another seat") {
		seat = Pick(t, "one seat", seatmix.Seats...)
	}
	m.drawContract(t, id, seat)
}

// CreatePool tries a few definitions, because many are rightly refused.
func (m *mixedRun) createPool(t *rapid.T, name string) {
	if m.own {
		m.step(PoolBody(WorldOf(t, m.Now).ResourcePool(name), true))
		return
	}
	for range 4 {
		if m.step(PoolBody(WorldOf(t, m.Now).Pool(name, seatmix.Settings), true)).Refusal == nil {
			m.step(ActivatePoolBody(name, true))
			return
		}
	}
}

// drawPool returns one of the pools, and creates it first if it is missing. It may still return nil.
func (m *mixedRun) drawPool(t *rapid.T) *pools.Pool {
	name := Pick(t, "pool", "p0", "p0", "p1", "p0", "p1", "p2")
	server := name
	if m.lines != nil {
		name = pools.MonitoredPoolName(server, "rig")
	}
	if _, ok := m.State.PoolTable().Get(name); !ok && m.lines != nil {
		m.observe(t, server)
	} else if !ok {
		m.createPool(t, name)
	}
	p := m.State.PoolDefinition(name)
	return p
}

func (m *mixedRun) changePool(t *rapid.T) {
	old := m.drawPool(t)
	if old == nil {
		return
	}
	p := store.Clone(old.Pool)
	switch Pick(t, "change", "setting", "purchases", "setting", "products", "purchases", "activate", "setting",
		"delete", "setting", "setting") {
	case "activate":
		m.step(ActivatePoolBody(p.Name, !old.Active))
		m.step(ActivatePoolBody(p.Name, true))
	case "delete":
		m.step(&fsmpb.Body{Kind: &fsmpb.Body_DeletePool{DeletePool: &fsmpb.DeletePool{Pool: p.Name, Force: true}}})
	case "products":
		WorldOf(t, m.Now).Products(p)
		m.step(PoolBody(p, false))
	case "purchases":
		WorldOf(t, m.Now).Change(p, seatmix.Settings[:1])
		m.step(PoolBody(p, false))
	default:
		WorldOf(t, m.Now).Change(p, seatmix.Settings)
		c := MustCommand(t, "", PoolBody(p, false))
		if m.State.HasRule(rules.CustomersAreApart) && OneIn(t, 4, "by the customer") {
			c.Customer = "ACME"
		}
		m.command(c)
	}
}

// applyPools changes or creates all pools of a random history in one command.
func (m *mixedRun) applyPools(t *rapid.T) {
	if m.own || m.lines != nil || !m.State.HasRule(rules.PoolsChangeTogether) {
		return
	}
	var puts []*fsmpb.PutPool
	for _, name := range []string{"p0", "p1", "p2"} {
		old, exists := m.State.PoolTable().Get(name)
		put := &fsmpb.PutPool{Create: !exists}
		if exists {
			put.Pool = store.Clone(old.Pool)
			WorldOf(t, m.Now).Change(put.Pool, seatmix.Settings)
		} else {
			put.Pool = WorldOf(t, m.Now).Pool(name, seatmix.Settings)
		}
		puts = append(puts, put)
	}
	if !m.State.HasRule(rules.ConfigurationsApplyAtOnce) || OneIn(t, 2, "only pools") {
		m.step(PoolsBody(puts...))
		return
	}

	cmd := &fsmpb.Configure{Groups: []*fsmpb.ChangeGroup{WorldOf(t, m.Now).GroupChange()}}
	for _, put := range puts {
		cmd.Pools = append(cmd.Pools, &fsmpb.PoolConfiguration{Pool: put.Pool, Inactive: OneIn(t, 8, "inactive")})
	}
	m.step(fsm.BodyOf(cmd))
}

func (m *mixedRun) checkout(t *rapid.T) {
	p := m.drawPool(t)
	if p == nil {
		return
	}
	ask := m.requestsOf(WorldOf(t, m.Now))(p.Pool)
	ask.Holder = Holder(1)
	if OneIn(t, 5, "any pool") {
		ask.Pool, ask.Choice = "", new(fsmpb.Choice)
	}
	m.stepFrom(t, CheckoutBody(ask))
}

func (m *mixedRun) requestsOf(w seatmix.World) func(*fsmpb.Pool) *fsmpb.Checkout {
	switch {
	case m.selects:
		return w.SelectingCheckout
	case m.own:
		return w.ResourceCheckout
	}
	return w.Checkout
}

// rush has people start the newest release until one has to wait, and then somebody start an old one. That seldom
// comes about by chance.
func (m *mixedRun) rush(t *rapid.T) {
	p := m.drawPool(t)
	if p == nil || len(p.MoreContracts) == 0 {
		return
	}
	ask := func(i int, released time.Time) *fsmpb.Outcome {
		return m.step(CheckoutBody(&fsmpb.Checkout{
			Pool: p.Name, Product: p.Products[0].Name, User: fmt.Sprintf("u%d@x.org", i), Client: fmt.Sprint("h", i),
			Holder:     Holder(1),
			ReleasedMs: released.UnixMilli(), Queue: true,
		}))
	}
	i := 1
	for i < 5 && ask(i, seatmix.Releases[2]).GetLease() != nil {
		i++
	}
	ask(0, seatmix.Releases[0])
}

// rushOnUnlikePurchases has an old release pass a ticket for a new one, which chance alone hardly ever brings about.
func (m *mixedRun) rushOnUnlikePurchases(t *rapid.T) {
	for _, id := range []string{"a", "b"} {
		doc := WorldOf(t, m.Now).Contract(id, signed.Terms{})
		doc.Products, doc.Terms, doc.Updates, doc.Extra = map[string]signed.Product{
			"cad": {Model: signed.Floating, Quantity: 1},
		}, nil, nil, nil
		m.docs[id] = doc
		if id == "a" {
			doc.Updates = map[string]time.Time{"cad": seatmix.Releases[1]}
		}
		m.step(ContractBody(MustSign(t, doc, VendorKey)))
	}
	m.step(PoolBody(&fsmpb.Pool{
		Name: "p0", Contract: "a", MoreContracts: []string{"b"}, Size: 2, QueueLimit: 5,
		Products: []*fsmpb.PoolProduct{{Name: "cad"}},
	}, true))
	m.step(ActivatePoolBody("p0", true))
	m.rush(t)
}

func (m *mixedRun) touchLease(t *rapid.T) {
	if m.State.LeaseTable().Len() == 0 {
		m.checkout(t)
		return
	}
	l := Pick(t, "lease", m.State.LeaseTable().Values()...)
	switch what := Pick(t, "what", "renew", "return", "again", "revoke", "again", "replace"); {
	case what == "replace":
		ask := &fsmpb.Checkout{
			Pool: l.Pool, Product: l.Product, User: l.User, Client: l.Client, Count: l.Count(), Holder: Holder(1),
			BorrowDays: Pick[uint32](t, "days", 1, 3, 0), Queue: true,
			Replaces: &fsmpb.Replaced{Lease: l.ID, Holder: Holder(1)},
		}
		ask.ReleasedMs = WorldOf(t, m.Now).Release()
		if OneIn(t, 4, "any pool") {
			ask.Pool, ask.Choice = "", new(fsmpb.Choice)
		}
		m.stepFrom(t, CheckoutBody(ask))
	case what == "again" && l.Project() != "":
		to := map[string]string{"m": "t", "t": "m"}[l.Product]
		m.step(&fsmpb.Body{
			Kind: &fsmpb.Body_ConvertProject{
				ConvertProject: &fsmpb.ConvertProject{
					Pool: l.Pool, Project: l.Project(), Product: to, Lease: l.ID, Holder: Holder(1),
				},
			},
		})
	case what == "again":
		m.stepFrom(t, CheckoutBody(&fsmpb.Checkout{
			Pool: l.Pool, Product: l.Product, User: l.User, Client: l.Client, Count: l.Count(), Holder: Holder(1),
			Queue:      true,
			ReleasedMs: WorldOf(t, m.Now).Release(),
		}))
	case what == "renew":
		m.stepFrom(t, &fsmpb.Body{
			Kind: &fsmpb.Body_Renew{
				Renew: &fsmpb.Renew{Lease: l.ID, Holder: Holder(1), Idle: Pick[uint32](t, "idle", 0, 100)},
			},
		})
	case what == "return":
		m.step(&fsmpb.Body{Kind: &fsmpb.Body_CheckIn{CheckIn: &fsmpb.CheckIn{Lease: l.ID, Holder: Holder(1)}}})
	default:
		m.step(&fsmpb.Body{Kind: &fsmpb.Body_Revoke{Revoke: &fsmpb.Revoke{Lease: l.ID}}})
	}
}

func (m *mixedRun) touchTicket(t *rapid.T) {
	if m.State.TicketTable().Len() == 0 {
		m.checkout(t)
		return
	}
	switch x := Pick(t, "ticket", m.State.TicketTable().Values()...); {
	case OneIn(t, 5, "leave"):
		m.step(&fsmpb.Body{Kind: &fsmpb.Body_LeaveQueue{LeaveQueue: &fsmpb.LeaveQueue{
			Ticket: x.ID, Holder: Holder(1),
		}}})
	case x.Offered:
		m.stepFrom(t, ClaimBody(x.ID, Holder(1)))
	case OneIn(t, 3, "front"):
		m.step(FrontBody(x.ID))
	default:
		m.step(&fsmpb.Body{Kind: &fsmpb.Body_KeepTicket{KeepTicket: &fsmpb.KeepTicket{
			Ticket: x.ID, Holder: Holder(1),
		}}})
	}
}

func (m *mixedRun) wait(t *rapid.T) {
	m.tryRestore(t)
	if OneIn(t, 4, "the cluster is down") {
		m.stayDown(Pick(t, "outage", 3*time.Second, 40*time.Second))
	}
	m.Now = m.Now.Add(Pick(t, "wait", 5*time.Second, 25*time.Second, 70*time.Second))
	if !OneIn(t, 4, "the leader is late") {
		body := ExpireBody()
		if OneIn(t, 2, "anchors confirm") {
			body.GetExpire().Confirmed = &fsmpb.Confirmation{
				Node:  Pick(t, "node", DefaultHomeNode, DefaultHomeNode, AtParis),
				Index: m.State.LastIndex, EndedMs: m.LeaseMs(m.Now),
			}
			if m.State.Meta.Rules >= rules.Revision5 && OneIn(t, 4, "the anchor leaves") {
				body.GetExpire().Confirmed.EndedMs, body.GetExpire().Confirmed.Left = m.Now.AddDate(1, 0,
					0).UnixMilli(), true
			}
		}
		m.step(body)
	}
}

// stayDown lets time pass in which leases don't age, so that the lease clock falls behind the wall clock.
func (m *mixedRun) stayDown(d time.Duration) {
	m.Now, m.leaderless = m.Now.Add(d), d
	m.step(ExpireBody())
	m.leaderless = 0
}

// stepFrom is like step, for a request of which the node notes where it came from.
func (m *mixedRun) stepFrom(t *rapid.T, body *fsmpb.Body) {
	c := MustCommand(t, "", body)
	c.Ip = Pick(t, "address", "10.1.2.3", "192.0.2.1")
	c.Anchor = Pick(t, "anchor", DefaultHomeNode, "", DefaultHomeNode, AtParis)
	c.MayRecall = m.State.StandbyCount() > 0 && fsm.MayNeedStandby(body) && OneIn(t, 2, "may recall")
	if m.State.HasRule(rules.BlocksHoldAtRenewals) {
		c.ActorName = Pick(t, "sign-in", "", "", "", "Ann@x.org", "bob@x.org")
	}
	c.Proof = m.State.Meta.Rules >= rules.Revision5 && OneIn(t, 5, "proof")
	m.command(c)
}

func (m *mixedRun) step(body *fsmpb.Body) *fsmpb.Outcome {
	return m.command(MustCommand(m.T, "", body))
}

func (m *mixedRun) command(c *fsmpb.Command) *fsmpb.Outcome {
	c.RequestId = fmt.Sprint("q", m.State.LastIndex)
	return m.apply(c)
}

func (m *mixedRun) entry(c *fsmpb.Command) []byte {
	data, err := fsm.EncodeEntry(&fsmpb.Entry{
		Term: 1, WallMs: m.Now.UnixMilli(), PauseMs: m.leaderless.Milliseconds(), Commands: []*fsmpb.Command{c},
	})
	if err != nil {
		m.T.Fatal(err)
	}
	return data
}

// applyAndCheck applies a command to both replicas, and compares them.
func (m *mixedRun) applyAndCheck(c *fsmpb.Command) *fsmpb.Outcome {
	was := m.State.View()
	commands := []*fsmpb.Command{c, c}
	if body, _ := fsm.DecodeBody(c.Body); body.GetObserve() != nil && was.HasRule(rules.StatusesAreStored) {
		commands[1] = store.Clone(c) // O11: the twin gets only the difference
		commands[1].Body = MustCommand(m.T, "", monitoring.Shorten(&was.Tables, body.GetObserve(), c.Body)).Body
	}
	var outcomes []*fsmpb.Outcome
	for i, s := range []*fsm.State{m.State, m.twin} {
		list, err := s.Apply(s.LastIndex+1, 1, m.entry(commands[i]))
		if err != nil {
			m.T.Fatal(err)
		}
		outcomes = append(outcomes, list[0])
	}
	CheckRefusalText(m.T, outcomes[0].Refusal)
	SameMessage(m.T, "D1: the outcome after a snapshot", outcomes[1], outcomes[0])
	Equal(m.T, "D1: the digest after a snapshot", m.twin.Digest(), m.State.Digest())
	m.checkRules(was, c, outcomes[0])
	if !m.State.HasRule(rules.StockRecountsLimits) && len(Miscounted(m.T, m.State)) > 0 {
		// A leader does this, too. It brings the newer rules.
		m.step(RecountBody())
	}
	CheckDerived(m.T, m.State)
	if m.State.LastIndex%8 == 0 {
		m.twin = MustRestore(m.T, SnapshotBytes(m.T, m.State.View()))
		SameDerived(m.T, m.State, m.twin)
	}
	for _, p := range m.State.PoolTable().Values() {
		if m.State.UseOf(p).Used > 0 {
			m.meet(p)
		}
	}
	return outcomes[0]
}

// meet notes which settings a pool has together.
func (m *mixedRun) meet(p *pools.Pool) {
	var has []string
	settings := seatmix.Settings
	if m.own {
		settings = seatmix.ResourceSettings
	}
	for _, x := range p.Products {
		for _, setting := range settings {
			if setting.Has(p.Pool, x) {
				has = append(has, setting.Name)
			}
		}
		for name, sets := range seatmix.Terms {
			hasTerm := func(c *contracts.Contract) bool { return sets(c.Doc, x.Name) }
			if slices.ContainsFunc(m.State.ContractsOfPool(p), hasTerm) {
				has = append(has, name)
			}
		}
	}
	for _, a := range has {
		for _, b := range has {
			m.met[[2]string{a, b}] = true
		}
	}
}

func playMixed(t *rapid.T, met map[[2]string]bool) {
	revision := Pick[uint32](t, "rules", rules.Newest, rules.Newest, rules.Newest, rules.Newest, rules.Revision4)
	newMixedRun(t, met, revision).playMixed(t)
}

func (m *mixedRun) playMixed(t *rapid.T) {
	m.stayDown(Pick(t, "earlier outages", 0, 20*time.Minute))
	m.step(ChangeGroupBody(&fsmpb.ChangeGroup{Group: "eng", Replace: true, Add: seatmix.Members[0]}))
	if OneIn(t, 10, "begins with a rush") {
		m.rushOnUnlikePurchases(t)
	}
	seat := Pick(t, "one seat", seatmix.Seats...)
	for _, id := range []string{"a", "b", "c"} {
		m.drawContract(t, id, seat)
	}
	actions := map[string]func(*rapid.T){"revise": m.revise, "administer": m.administer, "wait": m.wait, "rush": m.rush}
	for i := range 3 {
		actions[fmt.Sprint("checkout ", i)], actions[fmt.Sprint("lease ", i)] = m.checkout, m.touchLease
		actions[fmt.Sprint("pool ", i%2)], actions[fmt.Sprint("ticket ", i%2)] = m.changePool, m.touchTicket
	}
	if m.State.HasRule(rules.SitesKeepStandbySeats) {
		actions["activate"] = m.activate
		actions["standby"], actions["isolated"] = m.tendStandby, m.useStandby
	}
	for range 3 {
		t.Repeat(actions)
	}
	if m.asks != nil {
		m.checkProgress(t)
	}
}

// D1, D6, Q1, U1, U2: whichever settings meet in a pool, the rules hold, the counts are those of the rows, and
// replicas decide alike.
func TestMixedSettings(t *testing.T) {
	t.Parallel()
	met := map[[2]string]bool{}
	rapid.Check(t, func(t *rapid.T) { playMixed(t, met) })
	if testing.Short() {
		return // a few histories don't reach the rare events
	}

	var names []string
	for name := range seatmix.Terms {
		names = append(names, name)
	}
	for _, setting := range seatmix.Settings {
		names = append(names, setting.Name)
	}
	missing := func() (list [][2]string) {
		for _, name := range mixedMilestones {
			if !met[[2]string{name, ""}] {
				list = append(list, [2]string{name, ""})
			}
		}
		for i, a := range names {
			for _, b := range names[:i] {
				if !met[[2]string{a, b}] {
					list = append(list, [2]string{a, b})
				}
			}
		}
		return list
	}
	// Fixed seeds make up for what chance has left out.
	for seed := 0; seed < 300 && len(missing()) > 0; seed++ {
		rapid.Custom(func(t *rapid.T) int { playMixed(t, met); return 0 }).Example(seed)
	}
	if list := missing(); len(list) > 0 {
		t.Errorf("these events never happened, or these settings never met in a pool that was in use: %v", list)
	}
}
