package fsm_test

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/tokens"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
	"github.com/licet/licet/internal/testsupport/seatmix"
)

// seatWorkload exercises pools, checkouts, borrows, projects and the queue, with all settings that the naive model
// knows. TestMixedSettings adds the others.
var seatWorkload = workload{
	name:   "seats",
	rounds: 6,
	begin: func(m *modelRun) {
		m.limitTokens()
		m.first(seatBeginning()...)
	},
	vary: (*modelRun).varySeats,
	draw: (*modelRun).drawSeatOp,
	// Tokens 1 to 3 have limits. token-4 has none, so its leases are not counted.
	actors:     []string{"ann", "ann", "ann", "ann", "token-1", "token-2", "token-3", "token-4"},
	steps:      []time.Duration{time.Second, 0, 3 * time.Second, 5 * time.Second, 11 * time.Second, time.Second, 25 * time.Second},
	jumps:      []time.Duration{61 * time.Second, -time.Minute, 61 * time.Minute, 26 * time.Hour, 96 * time.Hour, -48 * time.Hour},
	compare:    (*modelRun).compareSeats,
	milestones: seatMilestones,
}

// naiveSettings are those that the naive model knows. Its pools have one contract, and its leases no anchors.
var naiveSettings = seatmix.Without("standby", "fixed", "follow", "purchases", "ride out")

// varySeats draws terms for the contracts and settings for the pools, before any seat is out.
func (m *modelRun) varySeats(t *rapid.T) {
	ops := []op{{body: ChangeGroupBody(&fsmpb.ChangeGroup{Group: "eng", Replace: true, Add: seatmix.Members[0]})}}
	for _, c := range m.n.contracts {
		doc := *c.doc
		doc.Revision++
		drawTerms(t, &doc, "f", "g")
		ops = append(ops, op{doc: &doc})
	}
	for _, old := range m.n.pools {
		p := store.Clone(old.Pool)
		p.TtlDefault, p.TicketTtl = Pick[uint32](t, "ttl", 90, 30), Pick[uint32](t, "ttl of tickets", 120, 40)
		settings := seatmix.Without("standby", "fixed", "follow", "purchases",
			"ride out", "size", "cap", "shared", "end")
		for _, setting := range settings {
			if OneIn(t, 3, setting.Name) {
				setting.Draw(WorldOf(t, m.now), p, Pick(t, "product", p.Products...))
			}
		}
		ops = append(ops, poolOp(p))
	}
	for i := range ops {
		ops[i].actor, ops[i].id = "ann", fmt.Sprint("vary", i)
	}
	m.entryOf(ops, 0)
}

// drawTerms draws anew what a contract says about some of its products.
func drawTerms(t *rapid.T, doc *signed.Contract, products ...string) {
	terms := map[string]signed.Terms{}
	maps.Copy(terms, doc.Terms)
	for _, name := range products {
		x := Pick(t, "one seat", seatmix.Seats...)
		x.Borrow = Pick(t, "terms of borrows", seatmix.Borrows...)
		terms[name] = x
	}
	maps.DeleteFunc(terms, func(name string, x signed.Terms) bool { return x.IsZero() || doc.Products[name].Model == "" })
	doc.Terms = nil
	if len(terms) > 0 {
		doc.Terms = terms
	}
}

var seatMilestones = slices.Concat(
	bothWays(
		"checkout", "renew", "check_in", "return_borrow", "revoke", "convert_project", "keep_ticket", "claim_offer", "leave_queue",
		"put_pool", "activate_pool", "delete_pool", "put_contract", "change_group", "move_to_front", "revoke_ticket",
	),
	[]string{
		"expire accepted", "bulk accepted", "offer timed out", "ticket timed out", "lease timed out", "borrow",
		"borrow timed out", "ticket for many seats",
		"offer of many seats", "offer passed on", "team shared", "lingering seat taken again", "reserved seat taken",
		"more out than the pool has",
		"promises above the quantity", "overdraft used", "pool ended", "contract ended", "offer withdrawn", "repeated",
		"idempotency_mismatch",
		"no_pool", "pool_full", "cap_reached", "seats_reserved", "quantity_reached", "queue_ahead", "queue_full",
		"borrow_low_water", "borrow_too_long", "project_busy",
		"project_open_as_team", "project_open_as_mono", "count_above_limit", "user_barred", "not_holder", "lease_ended", "ticket_gone",
		"not_ticket_holder", "not_offered", "contract_exhausted", "client_limit_reached", "pool_in_use", "pool_changed",
		"user_queue_full", "pool moved", "line began or ended", "pool replaced at its revision", "contract_not_started",
		"seat shared", "second seat for more sessions", "ticket invited", "shared seat lingers", "idle seat spared",
		"warned for a ticket", "idle seat taken",
		"terms_exceeded", "borrow_forbidden", "borrow_beyond_terms", "borrow_not_returnable", "limit_reached",
		"limit_too_small", "borrow_barred", "group_in_use",
		"contract_in_use", "lingering seat offered",
	},
)

// limitTokens adds API tokens with limits to both states and to the naive model.
func (m *modelRun) limitTokens() {
	m.n.limits = map[string]naiveLimit{"token-1": {1, 1, 1}, "token-2": {2, 3, 0}, "token-3": {3, 0, 2}}
	for _, s := range []*fsm.State{m.s, m.twin} {
		s.Counters.LastToken = 4
		for _, x := range m.n.limits {
			tokens.NewState(s.TokenTables(), &s.Current).SetToken(&tokens.Token{
				ID: x.token, Name: fmt.Sprint("limited", x.token), Role: roles.Client,
				Scope: roles.Scope{Pools: []string{"p0"}}, MaxLeases: x.leases, MaxTickets: x.tickets,
			})
		}
		tokens.NewState(s.TokenTables(), &s.Current).SetToken(&tokens.Token{
			ID: 4, Name: "free", Role: roles.Client, Scope: roles.Scope{Pools: []string{"p0"}},
		})
	}
}

// seatBeginning creates two contracts and four active pools. The pools are small, so that they soon
// fill up.
func seatBeginning() []op {
	acme := SeatContract("c0", map[string]signed.Product{
		"f": {Model: signed.Floating, Quantity: 4, Overdraft: 1}, "g": {Model: signed.Floating, Quantity: 3},
		"m": {Model: signed.Mono, Quantity: 2}, "t": {Model: signed.Team, Quantity: 2},
	})
	other := SeatContract("c1", map[string]signed.Product{"f": {Model: signed.Floating, Quantity: 2}})
	pools := []*fsmpb.Pool{
		SeatPool("p0", 3, &fsmpb.PoolProduct{Name: "f", Cap: 2, MaxCheckoutDays: 3},
			&fsmpb.PoolProduct{Name: "g", MaxCheckoutDays: 3, LowWater: 1}),
		SeatPool("p1", 2, &fsmpb.PoolProduct{Name: "m", Cap: 1}, &fsmpb.PoolProduct{Name: "t", Cap: 1}),
		SeatPool("p2", 3, &fsmpb.PoolProduct{Name: "f"}, &fsmpb.PoolProduct{Name: "t"}),
		SeatPool("p3", 2, &fsmpb.PoolProduct{Name: "f"}),
	}
	pools[2].Shared, pools[0].Linger, pools[3].Linger = true, 20, 60
	pools[0].PassFor, pools[3].Order = 15, 1
	pools[0].QueueLimitEach, pools[3].QueueLimitEach = 1, 1
	pools[3].IdleAfter = 10 // drawn definitions seldom meet both an idle holder and a ticket
	pools[2].Products[0].Reservations = []*fsmpb.Reservation{{Name: "boss", Seats: 1, Users: []string{"ann@x.org"}}}
	ops := []op{{doc: acme}, {doc: other}}
	for _, p := range pools {
		ops = append(ops, op{body: PoolBody(p, true)}, op{body: ActivatePoolBody(p.Name, true)})
	}
	return ops
}

// seatDraws lists the kinds of command to draw. Repeating a kind makes it more likely.
var seatDraws = []string{
	"checkout", "checkout", "checkout", "checkout", "checkout", "checkout", "checkout", "check_in", "check_in", "check_in", "renew",
	"claim", "claim", "claim", "claim", "keep", "keep", "leave", "expire", "expire", "revoke", "return", "convert", "pool", "pool", "pool",
	"activate", "delete", "contract", "contract", "bulk", "window", "window", "window", "renew", "renew", "renew", "group",
}

// mend draws a command that repairs earlier damage or expires what has ended. Without it, a history
// would soon have nothing left to do.
func (m *modelRun) mend(t *rapid.T) (op, bool) {
	var list []op
	for _, c := range m.n.contracts {
		if m.n.ended(c.doc) || m.n.wall < c.doc.Start.UnixMilli() {
			doc := *c.doc
			doc.Revision++
			doc.Start, doc.Expiry = Epoch, m.now.Add(5000*time.Hour)
			list = append(list, op{doc: &doc})
		}
	}
	for _, o := range seatBeginning()[2:] {
		if p, activate := m.n.pool(o.body.GetPutPool().GetPool().GetName()), o.body.GetActivatePool(); activate == nil && p == nil {
			list = append(list, o)
		} else if target := m.n.pool(activate.GetPool()); target != nil && !target.active {
			list = append(list, o)
		}
	}
	if due := m.n.due(); due != 0 && due <= m.n.wall {
		list = append(list, op{body: ExpireBody()})
	}
	if len(list) == 0 || !OneIn(t, 3, "mend") {
		return op{}, false
	}
	return rapid.SampledFrom(list).Draw(t, "what is mended"), true
}

func (m *modelRun) drawSeatOp(t *rapid.T) op {
	o := m.drawSeatCommand(t)
	o.ip, o.groups = Pick(t, "address", "10.1.2.3", "192.0.2.1", "2001:db8::1", ""),
		Pick(t, "groups of the token", nil, nil, []string{"ops"})
	return o
}

func (m *modelRun) drawSeatCommand(t *rapid.T) op {
	if o, ok := m.mend(t); ok {
		return o
	}
	kind := rapid.SampledFrom(seatDraws).Draw(t, "kind")
	if m.idle(kind) && !OneIn(t, 6, "for nothing") {
		kind = "checkout"
	}
	switch kind {
	case "checkout":
		return m.drawCheckout(t)
	case "window":
		if len(m.n.leases) == 0 {
			return m.drawCheckout(t)
		}
		return op{body: CheckoutBody(m.drawAnotherWindow(t))}
	case "group":
		return op{body: ChangeGroupBody(WorldOf(t, m.now).GroupChange())}
	case "check_in":
		return op{body: m.drawCheckIn(t)}
	case "renew":
		return op{body: m.drawRenew(t)}
	case "claim", "keep", "leave":
		return op{body: m.drawTicket(t)}
	case "revoke":
		return op{
			body: &fsmpb.Body{
				Kind: &fsmpb.Body_Revoke{
					Revoke: &fsmpb.Revoke{Lease: m.drawLease(t, anyLease).Id, Reason: Pick(t, "reason", "", "needed")},
				},
			},
		}
	case "return":
		return m.drawReturn(t)
	case "convert":
		return op{body: m.drawConvert(t)}
	case "pool":
		return m.drawPool(t)
	case "activate":
		pool := m.drawPoolName(t)
		for _, x := range m.n.tickets {
			if x.Offered {
				pool = x.Ask.Pool
			}
		}
		return op{body: ActivatePoolBody(pool, OneIn(t, 2, "activate"))}
	case "delete":
		del := &fsmpb.DeletePool{Pool: m.drawPoolName(t), Force: OneIn(t, 4, "force")}
		return op{body: &fsmpb.Body{Kind: &fsmpb.Body_DeletePool{DeletePool: del}}}
	case "contract":
		return m.drawContract(t)
	case "bulk":
		return op{body: m.drawBulk(t)}
	}
	return op{body: ExpireBody()}
}

// idle reports whether a kind of command has no lease or ticket to act on.
func (m *modelRun) idle(kind string) bool {
	switch kind {
	case "claim", "keep", "leave":
		return len(m.n.tickets) == 0
	case "check_in", "renew", "revoke":
		return len(m.n.leases) == 0
	case "return":
		return !slices.ContainsFunc(m.n.leases, func(l *fsmpb.LeaseRecord) bool { return l.Borrow })
	case "convert":
		return len(m.n.projects) == 0
	}
	return false
}

func (m *modelRun) drawPoolName(t *rapid.T) string {
	return rapid.SampledFrom([]string{"p0", "p0", "p3", "p0", "p2", "p1", "p1", "p2", "p3", "p0", "p2", "p4"}).Draw(t, "pool")
}

var seatUsers = []string{"ann@x.org", "bob@x.org", "ann", "cy@lab.y.org", "dan"}

func (m *modelRun) drawCheckout(t *rapid.T) op {
	ask := &fsmpb.Checkout{Pool: m.drawPoolName(t), Product: rapid.SampledFrom([]string{"f", "g", "m", "t"}).Draw(t, "product")}
	p := m.n.pool(ask.Pool)
	if p != nil && !OneIn(t, 12, "any product") {
		ask.Product = rapid.SampledFrom(p.Products).Draw(t, "product of the pool").Name
	}
	user := rapid.IntRange(0, len(seatUsers)-1).Draw(t, "user")
	ask.User, ask.Client = seatUsers[user], rapid.SampledFrom([]string{"h1", "h1", "h2"}).Draw(t, "client")
	ask.Holder = Holder(byte(10 + user))
	ask.Count = rapid.SampledFrom([]uint64{1, 2, 1, 2, 1, 0, 3, 1, 2, 9}).Draw(t, "count")
	ask.Ttl = rapid.SampledFrom([]uint32{0, 0, 0, 0, 0, 60, 60, 10, 10, 20, 15, 601}).Draw(t, "ttl")
	ask.Queue = !OneIn(t, 4, "no queue")
	ask.HeadStart = Pick[uint32](t, "head start", 0, 0, 0, 0, 0, 15, 0, 600)
	if OneIn(t, 4, "group") {
		ask.Groups, ask.CostCentre = []string{"eng"}, "R&D"
	}
	token := ask.Product == "m" || ask.Product == "t"
	if token != OneIn(t, 20, "wrong model") {
		ask.Project, ask.Count = rapid.SampledFrom([]string{"j1", "j2"}).Draw(t, "project"), 1
	} else if OneIn(t, 5, "borrow") {
		ask.BorrowDays = rapid.SampledFrom([]uint32{1, 1, 3, 31}).Draw(t, "days")
	}
	if OneIn(t, 3, "any pool") {
		ask.Pool, ask.Choice = "", &fsmpb.Choice{
			Pools: rapid.SampledFrom([][]string{nil, nil, {"p0", "p3"}, {"p1", "p2"}}).Draw(t, "scope"),
		}
	}
	o := op{body: CheckoutBody(ask), malformed: OneIn(t, 40, "malformed")}
	if o.malformed {
		ask.Holder = ask.Holder[1:]
	}
	return o
}

func anyLease(*fsmpb.LeaseRecord) bool { return true }

// drawLease usually draws an existing lease, and sometimes one that has ended or never existed.
func (m *modelRun) drawLease(t *rapid.T, fit func(*fsmpb.LeaseRecord) bool) *fsmpb.LeaseRecord {
	list := []*fsmpb.LeaseRecord{}
	for _, l := range m.n.leases {
		if fit(l) {
			list = append(list, l)
		}
	}
	if len(list) > 0 && !OneIn(t, 6, "any lease") {
		return rapid.SampledFrom(list).Draw(t, "lease")
	}
	id := rapid.Uint64Range(0, m.n.leasesEver+1).Draw(t, "lease id")
	if l := m.n.leaseWith(id); l != nil {
		return l
	}
	return &fsmpb.LeaseRecord{
		Id: id, Holder: Holder(10), Pool: "p1", Project: "j1", Product: "m", User: "dan", Client: "h1", Count: 1,
	}
}

func (m *modelRun) drawHolder(t *rapid.T, right []byte) []byte {
	if OneIn(t, 8, "wrong handle") {
		return Holder(99)
	}
	return right
}

func (m *modelRun) drawCheckIn(t *rapid.T) *fsmpb.Body {
	l := m.drawLease(t, anyLease)
	return &fsmpb.Body{Kind: &fsmpb.Body_CheckIn{CheckIn: &fsmpb.CheckIn{Lease: l.Id, Holder: m.drawHolder(t, l.Holder)}}}
}

func (m *modelRun) drawRenew(t *rapid.T) *fsmpb.Body {
	l := m.drawLease(t, anyLease)
	ttl := rapid.SampledFrom([]uint32{0, 0, 0, 10, 60, 601, 9}).Draw(t, "ttl")
	return &fsmpb.Body{
		Kind: &fsmpb.Body_Renew{
			Renew: &fsmpb.Renew{
				Lease: l.Id, Holder: m.drawHolder(t, l.Holder), Ttl: ttl,
				Idle: Pick[uint32](t, "idle", 100, 0, 100, 15, 9),
			},
		},
	}
}

func (m *modelRun) drawReturn(t *rapid.T) op {
	l := m.drawLease(t, func(l *fsmpb.LeaseRecord) bool { return l.Borrow })
	token := &signed.Borrow{
		Cluster: ClusterID, Lease: max(l.Id, 1), Pool: l.Pool, Product: l.Product, User: l.User, Client: l.Client,
		Count:  max(l.Count, 1),
		Issued: Epoch, Expiry: Epoch.AddDate(1, 0, 0),
	}
	return op{token: token, bad: OneIn(t, 8, "stranger's token")}
}

func (m *modelRun) drawConvert(t *rapid.T) *fsmpb.Body {
	l := m.drawLease(t, func(l *fsmpb.LeaseRecord) bool { return l.Project != "" })
	for _, other := range m.n.leases {
		if other.Project != "" && m.n.connections(other.Pool, other.Project) > 1 && OneIn(t, 3, "a shared project") {
			l = other
		}
	}
	to := map[string]string{"m": "t", "t": "m"}[l.Product]
	if to == "" || OneIn(t, 8, "any product") {
		to = rapid.SampledFrom([]string{"f", "m", "t"}).Draw(t, "to")
	}
	project := l.Project
	if project == "" || OneIn(t, 10, "another project") {
		project = "j2"
	}
	return &fsmpb.Body{Kind: &fsmpb.Body_ConvertProject{ConvertProject: &fsmpb.ConvertProject{
		Pool: l.Pool, Project: project, Product: to, Lease: l.Id, Holder: m.drawHolder(t, l.Holder),
	}}}
}

// drawTicket draws a command that keeps, claims or leaves a ticket. It usually claims an offer.
func (m *modelRun) drawTicket(t *rapid.T) *fsmpb.Body {
	x := &fsmpb.TicketRecord{
		Id: rapid.Uint64Range(0, m.n.ticketsEver+1).Draw(t, "ticket id"), Ask: &fsmpb.Checkout{Holder: Holder(10)},
	}
	if y := m.n.ticketWith(x.Id); y != nil {
		x = y
	}
	if len(m.n.tickets) > 0 && !OneIn(t, 8, "any ticket") {
		x = rapid.SampledFrom(m.n.tickets).Draw(t, "ticket")
	}
	for _, y := range m.n.tickets {
		if y.Offered && OneIn(t, 3, "an offer") {
			x = y
		}
	}
	kinds := []string{"keep", "keep", "keep", "claim", "leave", "front", "revoke"}
	if x.Offered {
		kinds = []string{"claim", "keep", "claim", "keep", "leave", "claim", "front", "claim", "revoke"}
	}
	h := m.drawHolder(t, x.Ask.Holder)
	switch rapid.SampledFrom(kinds).Draw(t, "what to do") {
	case "revoke":
		return &fsmpb.Body{Kind: &fsmpb.Body_RevokeTicket{RevokeTicket: &fsmpb.RevokeTicket{Ticket: x.Id}}}
	case "front":
		return FrontBody(x.Id)
	case "keep":
		return &fsmpb.Body{Kind: &fsmpb.Body_KeepTicket{KeepTicket: &fsmpb.KeepTicket{Ticket: x.Id, Holder: h}}}
	case "claim":
		return &fsmpb.Body{Kind: &fsmpb.Body_ClaimOffer{ClaimOffer: &fsmpb.ClaimOffer{Ticket: x.Id, Holder: h}}}
	}
	return &fsmpb.Body{Kind: &fsmpb.Body_LeaveQueue{LeaveQueue: &fsmpb.LeaveQueue{Ticket: x.Id, Holder: h}}}
}

func (m *modelRun) drawBulk(t *rapid.T) *fsmpb.Body {
	bulk := new(fsmpb.Bulk)
	for range rapid.IntRange(1, 4).Draw(t, "items") {
		switch rapid.IntRange(0, 2).Draw(t, "item") {
		case 0:
			if o := m.drawCheckout(t); !o.malformed {
				bulk.Items = append(bulk.Items, o.body)
			}
		case 1:
			bulk.Items = append(bulk.Items, m.drawRenew(t))
		default:
			bulk.Items = append(bulk.Items, m.drawCheckIn(t))
		}
	}
	if len(bulk.Items) == 0 {
		bulk.Items = append(bulk.Items, m.drawRenew(t))
	}
	return &fsmpb.Body{Kind: &fsmpb.Body_Bulk{Bulk: bulk}}
}

var seatModels = map[string]signed.Model{"f": signed.Floating, "g": signed.Floating, "m": signed.Mono, "t": signed.Team}

// drawAnotherWindow asks for what somebody has or waits for.
func (m *modelRun) drawAnotherWindow(t *rapid.T) *fsmpb.Checkout {
	if len(m.n.tickets) > 0 && OneIn(t, 2, "of a ticket") {
		return store.Clone(rapid.SampledFrom(m.n.tickets).Draw(t, "ticket").Ask)
	}
	l := rapid.SampledFrom(m.n.leases).Draw(t, "lease")
	ask := &fsmpb.Checkout{
		Pool: l.Pool, Product: l.Product, User: l.User, Client: l.Client, Project: l.Project, Count: l.Count,
		Queue: true, Holder: Holder(10),
	}
	switch rapid.IntRange(0, 7).Draw(t, "spelling") {
	case 6:
		ask.Client, ask.Machine = "H1.local", "h1"
	case 7:
		ask.Client = "Localhost"
	}
	return ask
}

// replaceBody returns a command that replaces a pool if it is at the expected revision.
func replaceBody(p *fsmpb.Pool, expected uint64) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_PutPool{PutPool: &fsmpb.PutPool{Pool: p, Expected: expected}}}
}
