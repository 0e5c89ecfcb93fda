package fsm

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// mixedRun is a random history in which all settings of pools and contracts meet, and change while
// seats are out. It has no model of the rules. It checks that counts follow from the rows, and that a
// replica which starts from snapshots decides like one which has the whole log.
type mixedRun struct {
	*replica
	// twin starts from a snapshot after every few steps.
	twin *State
	docs map[string]*signed.Contract
	// met holds the pairs of settings that a pool had while it was in use.
	met map[[2]string]bool
}

// poolSetting is one thing that an administrator can set. x is one of the pool's products.
type poolSetting struct {
	name string
	draw func(t *rapid.T, p *fsmpb.Pool, x *fsmpb.PoolProduct)
	has  func(p *Pool, x *fsmpb.PoolProduct) bool
}

func pick[T any](t *rapid.T, what string, values ...T) T {
	return rapid.SampledFrom(values).Draw(t, what)
}

var mixedSettings = []poolSetting{
	{"purchases", func(t *rapid.T, p *fsmpb.Pool, _ *fsmpb.PoolProduct) {
		list := rapid.Permutation([]string{"a", "b", "c"}).Draw(t, "order")[:pick(t, "contracts", 2, 1, 3)]
		p.Contract, p.MoreContracts = list[0], list[1:]
	}, func(p *Pool, _ *fsmpb.PoolProduct) bool { return len(p.MoreContracts) > 0 }},
	{"limits", func(t *rapid.T, p *fsmpb.Pool, _ *fsmpb.PoolProduct) {
		p.Limits = nil
		for _, x := range pick(t, "limits", someLimits...) {
			x = clone(x)
			x.Seats *= pick[uint64](t, "times", 4, 1, 8)
			p.Limits = append(p.Limits, x)
		}
	}, func(p *Pool, _ *fsmpb.PoolProduct) bool { return len(p.Limits) > 0 }},
	{"shared", func(t *rapid.T, p *fsmpb.Pool, _ *fsmpb.PoolProduct) {
		p.Shared = pick(t, "shared", true, false)
	}, func(p *Pool, _ *fsmpb.PoolProduct) bool { return p.Shared }},
	{"size", func(t *rapid.T, p *fsmpb.Pool, x *fsmpb.PoolProduct) {
		if p.Size = pick[uint64](t, "size", 4, 2, 3, 8); x.Name == "modeller" || x.Name == "solver" {
			p.Size *= 3
		}
	}, func(*Pool, *fsmpb.PoolProduct) bool { return true }},
	{"end", func(t *rapid.T, p *fsmpb.Pool, _ *fsmpb.PoolProduct) {
		p.ValidUntilMs = pick(t, "valid until", 0, 0, 0, testEpoch.Add(4*time.Minute).UnixMilli())
	}, func(p *Pool, _ *fsmpb.PoolProduct) bool { return p.ValidUntilMs != 0 }},
	{"cap", func(t *rapid.T, _ *fsmpb.Pool, x *fsmpb.PoolProduct) {
		x.Cap = pick[uint64](t, "cap", 0, 0, 4, 2, 8)
	}, func(_ *Pool, x *fsmpb.PoolProduct) bool { return x.Cap > 0 }},
	{"reservations", func(t *rapid.T, _ *fsmpb.Pool, x *fsmpb.PoolProduct) {
		x.Reservations = pick(t, "reservations", nil,
			[]*fsmpb.Reservation{{Name: "boss", Seats: 1, Users: []string{"ann@x.org"}}}, []*fsmpb.Reservation{{Name: "eng", Seats: 1, Groups: []string{"eng"}}})
	}, func(_ *Pool, x *fsmpb.PoolProduct) bool { return len(x.Reservations) > 0 }},
	{"restriction", func(t *rapid.T, _ *fsmpb.Pool, x *fsmpb.PoolProduct) {
		x.Restriction = pick(t, "restriction", someRestrictions...)
	}, func(_ *Pool, x *fsmpb.PoolProduct) bool { return x.Restriction != nil }},
	{"stricter seat", func(t *rapid.T, _ *fsmpb.Pool, x *fsmpb.PoolProduct) {
		x.Seat = pick(t, "seat", "", "", "session", "person_machine")
	}, func(_ *Pool, x *fsmpb.PoolProduct) bool { return x.Seat != "" }},
	{"linger", func(t *rapid.T, p *fsmpb.Pool, _ *fsmpb.PoolProduct) {
		p.Linger = pick[uint32](t, "linger", 0, 60)
	}, func(p *Pool, _ *fsmpb.PoolProduct) bool { return p.Linger > 0 }},
	{"passing", func(t *rapid.T, p *fsmpb.Pool, _ *fsmpb.PoolProduct) {
		p.PassFor = pick[uint32](t, "pass for", 0, 30)
	}, func(p *Pool, _ *fsmpb.PoolProduct) bool { return p.PassFor > 0 }},
	{"idle", func(t *rapid.T, p *fsmpb.Pool, _ *fsmpb.PoolProduct) {
		p.IdleAfter = pick[uint32](t, "idle after", 0, 10)
		p.IdleAlways = p.IdleAfter > 0 && oneIn(t, 2, "always")
	}, func(p *Pool, _ *fsmpb.PoolProduct) bool { return p.IdleAfter > 0 }},
	{"ride out", func(t *rapid.T, p *fsmpb.Pool, _ *fsmpb.PoolProduct) {
		p.RideOut = pick[uint32](t, "ride out", 0, 120)
	}, func(p *Pool, _ *fsmpb.PoolProduct) bool { return p.RideOut > 0 }},
	{"login domain", func(t *rapid.T, p *fsmpb.Pool, _ *fsmpb.PoolProduct) {
		p.LoginDomain = pick(t, "login domain", "", "x.org")
	}, func(p *Pool, _ *fsmpb.PoolProduct) bool { return p.LoginDomain != "" }},
	{"trust", func(t *rapid.T, p *fsmpb.Pool, _ *fsmpb.PoolProduct) {
		p.TrustCallerGroups = new(pick(t, "trust", false, true))
	}, func(p *Pool, _ *fsmpb.PoolProduct) bool { return p.TrustsCaller() }},
}

// mixedProducts holds what a pool can lend. The products of one list can share a pool.
var mixedProducts = [][]string{{"cad"}, {"modeller", "solver"}, {"solver"}, {"cad", "m", "t"}}

// drawContract draws the next revision of a contract. seat says what counts as one seat.
func (m *mixedRun) drawContract(t *rapid.T, id string, seat signed.Terms) {
	doc := purchase(id, pick[uint64](t, "quantity", 4, 2, 8), pick[uint64](t, "cost", 1, 2))
	doc.Products["m"], doc.Products["t"] = signed.Product{Model: signed.Mono, Quantity: 4}, signed.Product{Model: signed.Team, Quantity: 4}
	for _, name := range []string{"cad", "units"} {
		line := doc.Products[name]
		line.Overdraft = pick[uint64](t, "overdraft", 0, 2)
		doc.Products[name] = line
	}
	for _, name := range []string{"cad", "modeller", "solver"} {
		terms := doc.Terms[name]
		if terms.Seat, terms.Sessions = seat.Seat, seat.Sessions; !terms.IsZero() {
			doc.Terms[name] = terms
		}
	}
	if oneIn(t, 3, "old releases only") {
		doc.Updates = map[string]time.Time{"cad": testEpoch, "solver": testEpoch}
	}
	doc.Expiry = m.now.Add(pick(t, "lasts", 9000*time.Hour, 9000*time.Hour, 9000*time.Hour, 90*time.Second, 20*time.Second))
	if oneIn(t, 8, "begins later") {
		doc.Start = m.now.Add(10 * time.Second)
	}
	if old := m.docs[id]; old != nil {
		doc.Revision = old.Revision + 1
	}
	m.docs[id] = doc
	m.step(contractBody(mustSign(t, doc, vendorKey)))
}

func drawSeatTerms(t *rapid.T) signed.Terms {
	return pick(t, "one seat", signed.Terms{}, signed.Terms{Seat: signed.SeatPerson, Sessions: 2}, signed.Terms{Seat: signed.SeatMachine}, signed.Terms{Seat: signed.SeatPerson})
}

func (m *mixedRun) revise(t *rapid.T) {
	id := pick(t, "contract", "a", "b", "c")
	seat := m.docs[id].Terms["cad"]
	if oneIn(t, 5, "another seat") {
		seat = drawSeatTerms(t)
	}
	m.drawContract(t, id, seat)
}

func drawProducts(t *rapid.T, p *fsmpb.Pool) {
	p.Products = nil
	for _, name := range pick(t, "products", mixedProducts...) {
		p.Products = append(p.Products, &fsmpb.PoolProduct{Name: name, MaxCheckoutDays: 3})
	}
}

func (m *mixedRun) createPool(t *rapid.T, name string) {
	p := &fsmpb.Pool{Name: name, QueueLimit: 6, TtlMin: 10, TtlDefault: 600, OfferTtl: 60, TicketTtl: 600}
	drawProducts(t, p)
	for _, setting := range mixedSettings {
		setting.draw(t, p, p.Products[0])
	}
	m.step(poolBody(p, true))
	m.step(activatePoolBody(name, true))
}

// drawPool returns one of the pools, and creates it first if it is missing. It may still return nil.
func (m *mixedRun) drawPool(t *rapid.T) *Pool {
	name := pick(t, "pool", "p0", "p0", "p1")
	if _, ok := m.s.pools.get(name); !ok {
		m.createPool(t, name)
	}
	p, _ := m.s.pools.get(name)
	return p
}

func (m *mixedRun) changePool(t *rapid.T) {
	old := m.drawPool(t)
	if old == nil {
		return
	}
	p := clone(old.Pool)
	switch pick(t, "change", "setting", "setting", "setting", "products", "setting", "activate", "setting", "delete", "setting", "setting") {
	case "activate":
		m.step(activatePoolBody(p.Name, !old.Active))
		m.step(activatePoolBody(p.Name, true))
	case "delete":
		m.step(&fsmpb.Body{Kind: &fsmpb.Body_DeletePool{DeletePool: &fsmpb.DeletePool{Pool: p.Name, Force: true}}})
	case "products":
		drawProducts(t, p)
		m.step(poolBody(p, false))
	default:
		pick(t, "setting", mixedSettings...).draw(t, p, pick(t, "product", p.Products...))
		m.step(poolBody(p, false))
	}
}

func (m *mixedRun) checkout(t *rapid.T) {
	p := m.drawPool(t)
	if p == nil {
		return
	}
	ask := &fsmpb.Checkout{
		Pool: p.Name, Product: pick(t, "product", p.Products...).Name, User: pick(t, "user", "ann@x.org", "ann", "bob@x.org", "dan"),
		Client: pick(t, "client", "h1", "h2"), Holder: holder(1), Count: pick[uint64](t, "count", 1, 1, 1, 2), Queue: !oneIn(t, 4, "no queue"),
		Groups: pick(t, "groups", nil, []string{"eng"}), ReleasedMs: pick(t, "released", 0, 0, testEpoch.AddDate(0, 1, 0).UnixMilli()),
	}
	if ask.Product == "m" || ask.Product == "t" {
		ask.Project, ask.Count = pick(t, "project", "j1", "j2"), 1
	} else if oneIn(t, 8, "borrow") {
		ask.BorrowDays = 1
	}
	if oneIn(t, 5, "any pool") {
		ask.Pool, ask.Choice = "", new(fsmpb.Choice)
	}
	m.stepFrom(t, checkoutBody(ask))
}

func (m *mixedRun) touchLease(t *rapid.T) {
	if m.s.leases.len() == 0 {
		m.checkout(t)
		return
	}
	l := pick(t, "lease", m.s.leases.rows.Values()...)
	switch what := pick(t, "what", "renew", "return", "again", "revoke", "again"); {
	case what == "again" && l.Project != "":
		to := map[string]string{"m": "t", "t": "m"}[l.Product]
		m.step(&fsmpb.Body{Kind: &fsmpb.Body_ConvertProject{ConvertProject: &fsmpb.ConvertProject{Pool: l.Pool, Project: l.Project, Product: to, Lease: l.ID, Holder: holder(1)}}})
	case what == "again":
		m.stepFrom(t, checkoutBody(&fsmpb.Checkout{Pool: l.Pool, Product: l.Product, User: l.User, Client: l.Client, Count: l.count(), Holder: holder(1), Queue: true}))
	case what == "renew":
		m.stepFrom(t, &fsmpb.Body{Kind: &fsmpb.Body_Renew{Renew: &fsmpb.Renew{Lease: l.ID, Holder: holder(1), Idle: pick[uint32](t, "idle", 0, 100)}}})
	case what == "return":
		m.step(&fsmpb.Body{Kind: &fsmpb.Body_CheckIn{CheckIn: &fsmpb.CheckIn{Lease: l.ID, Holder: holder(1)}}})
	default:
		m.step(&fsmpb.Body{Kind: &fsmpb.Body_Revoke{Revoke: &fsmpb.Revoke{Lease: l.ID}}})
	}
}

func (m *mixedRun) touchTicket(t *rapid.T) {
	if m.s.tickets.len() == 0 {
		m.checkout(t)
		return
	}
	switch x := pick(t, "ticket", m.s.tickets.rows.Values()...); {
	case oneIn(t, 5, "leave"):
		m.step(&fsmpb.Body{Kind: &fsmpb.Body_LeaveQueue{LeaveQueue: &fsmpb.LeaveQueue{Ticket: x.ID, Holder: holder(1)}}})
	case x.Offered:
		m.stepFrom(t, claimBody(x.ID, holder(1)))
	default:
		m.step(&fsmpb.Body{Kind: &fsmpb.Body_KeepTicket{KeepTicket: &fsmpb.KeepTicket{Ticket: x.ID, Holder: holder(1)}}})
	}
}

// administer draws one of the rarer commands that touch many rows at once.
func (m *mixedRun) administer(t *rapid.T) {
	switch pick(t, "what", "group", "move", "group", "forget", "dark", "clock", "restore", "group") {
	case "move":
		pools := rapid.Permutation([]string{"p0", "p1"}).Draw(t, "from and to")
		move := &fsmpb.MoveSeats{Product: pick(t, "product", "cad", "solver"), Moves: []*fsmpb.SeatMove{{From: pools[0], To: pools[1], Seats: 1}}}
		m.step(&fsmpb.Body{Kind: &fsmpb.Body_MoveSeats{MoveSeats: move}})
	case "forget":
		m.step(forgetBody(pick(t, "person", "ann@x.org", "bob", "ann", "dan@x.org")))
	case "dark":
		m.step(&fsmpb.Body{Kind: &fsmpb.Body_DeclareDark{DeclareDark: &fsmpb.DeclareDark{Site: "lyon"}}})
	case "clock":
		m.now = testEpoch
		m.step(setClockBody(false))
	case "restore":
		for _, body := range restorationOf(t, m.s) {
			m.step(body)
		}
	default:
		m.step(groupBody(drawGroupChange(t)))
	}
}

func (m *mixedRun) wait(t *rapid.T) {
	m.now = m.now.Add(pick(t, "wait", 5*time.Second, 25*time.Second, 70*time.Second))
	if !oneIn(t, 4, "the leader is late") {
		body := expireBody()
		if oneIn(t, 2, "anchors confirm") {
			body.GetExpire().Confirmed = &fsmpb.Confirmation{Node: mixedAnchor, Index: m.s.index, EndedMs: m.now.UnixMilli()}
		}
		m.step(body)
	}
}

var mixedAnchor = AnchorName("lyon", "lyon", 0)

// stepFrom is like step, for a request of which the node notes where it came from.
func (m *mixedRun) stepFrom(t *rapid.T, body *fsmpb.Body) {
	c := mustCommand(t, "", body)
	c.Ip, c.Anchor = pick(t, "address", "10.1.2.3", "192.0.2.1"), pick(t, "anchor", mixedAnchor, "")
	m.command(c)
}

func (m *mixedRun) step(body *fsmpb.Body) { m.command(mustCommand(m.t, "", body)) }

// command applies a command to both replicas, and compares them.
func (m *mixedRun) command(c *fsmpb.Command) {
	c.RequestId = fmt.Sprint("q", m.s.index)
	data := mustEntry(m.t, 1, m.now, c)
	var outcomes []*fsmpb.Outcome
	for _, s := range []*State{m.s, m.twin} {
		list, err := s.Apply(s.index+1, 1, data)
		if err != nil {
			m.t.Fatal(err)
		}
		outcomes = append(outcomes, list[0])
	}
	checkRefusalText(m.t, outcomes[0].Refusal)
	sameMessage(m.t, "D1: the outcome after a snapshot", outcomes[1], outcomes[0])
	equal(m.t, "D1: the digest after a snapshot", m.twin.Digest(), m.s.Digest())
	if !m.s.follows(stockRecountsLimits) && len(miscounted(m.t, m.s)) > 0 {
		// A leader does this, too. It brings the newer rules.
		m.step(recountBody())
	}
	checkDerived(m.t, m.s)
	if m.s.index%8 == 0 {
		m.twin = mustRestore(m.t, snapshotBytes(m.t, m.s.View()))
		sameDerived(m.t, m.s, m.twin)
	}
	for _, p := range m.s.pools.rows.Values() {
		if m.s.use(p).used > 0 {
			m.meet(p)
		}
	}
}

// contractSettings are the settings that a pool has from its contracts.
var contractSettings = map[string]func(doc *signed.Contract, product string) bool{
	"units":    func(doc *signed.Contract, product string) bool { return doc.Terms[product].Uses != "" },
	"one seat": func(doc *signed.Contract, product string) bool { return doc.Terms[product].Seat != "" },
	"releases": func(doc *signed.Contract, product string) bool { return !doc.Updates[product].IsZero() },
	"overdraft": func(doc *signed.Contract, _ string) bool {
		return doc.Products["cad"].Overdraft+doc.Products["units"].Overdraft > 0
	},
}

// meet notes which settings a pool has together.
func (m *mixedRun) meet(p *Pool) {
	var has []string
	for _, x := range p.Products {
		for _, setting := range mixedSettings {
			if setting.has(p, x) {
				has = append(has, setting.name)
			}
		}
		for name, sets := range contractSettings {
			if slices.ContainsFunc(m.s.contractsIn(p), func(c *Contract) bool { return sets(c.Doc, x.Name) }) {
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
	m := &mixedRun{replica: newReplica(t), docs: map[string]*signed.Contract{}, met: met}
	m.follow(pick[uint32](t, "rules", Rules, Rules, RulesOfYears))
	m.twin = m.s.View().Fork()
	m.step(groupBody(&fsmpb.ChangeGroup{Group: "eng", Replace: true, Add: someMembers[0]}))
	seat := drawSeatTerms(t)
	for _, id := range []string{"a", "b", "c"} {
		m.drawContract(t, id, seat)
	}
	actions := map[string]func(*rapid.T){"revise": m.revise, "administer": m.administer, "wait": m.wait}
	for i := range 3 {
		actions[fmt.Sprint("checkout ", i)], actions[fmt.Sprint("lease ", i)] = m.checkout, m.touchLease
		actions[fmt.Sprint("pool ", i%2)], actions[fmt.Sprint("ticket ", i%2)] = m.changePool, m.touchTicket
	}
	t.Repeat(actions)
	t.Repeat(actions)
}

// D1, D6: whichever settings meet in a pool, the counts are those of the rows, and replicas decide alike.
func TestMixedSettings(t *testing.T) {
	t.Parallel()
	met := map[[2]string]bool{}
	rapid.Check(t, func(t *rapid.T) { playMixed(t, met) })
	var names []string
	for name := range contractSettings {
		names = append(names, name)
	}
	for _, setting := range mixedSettings {
		names = append(names, setting.name)
	}
	missing := func() (list [][2]string) {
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
		t.Errorf("these settings never met in a pool that was in use: %v", list)
	}
}
