package queue

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/groups"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

var (
	users    = []string{"ann", "bob", "cem"}
	hosts    = []string{"h1", "h2", "h3"}
	products = []string{"cad", "sim"}
	projects = []string{"bridge", "tower"}
)

const nowMs = 1_000_000

// history changes tickets, leases and holdings at random, without deciding anything.
type history struct {
	*State
	pools  []*pools.Pool
	lastID uint64
}

// A recount fills the indexes with the same code as a command does, so only a plain scan can show that code to be
// wrong.
func TestIndexesAgreeWithScans(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		h := newHistory(t)
		steps := []func(*rapid.T){
			h.addTicket, h.addTicket, h.addTicket, h.changeTicket, h.changeTicket,
			h.addLease, h.endLease, h.toggleProject,
		}
		for range 60 {
			rapid.SampledFrom(steps).Draw(t, "step")(t)
			h.checkTotals(t)
			for _, p := range h.pools {
				h.checkOrder(t, p)
				h.checkPeople(t, p)
				h.checkProjects(t, p)
				h.checkLanes(t, p)
			}
		}
	})
}

func newHistory(t *rapid.T) *history {
	h := &history{State: NewState(new(Tables), &base.Current{Writer: store.NewWriter(new(store.Lanes))})}
	base.NewState(h.BaseTables(), h.Current).Declare(store.Named.Clear)
	contracts.NewState(h.ContractTables(), h.Current).Declare(store.Named.Clear)
	groups.NewState(h.GroupTables(), h.Current).Declare(store.Named.Clear)
	h.State.pools().Declare(store.Named.Clear, nil)
	h.leases().Declare(store.Named.Clear, nil, nil)
	h.Declare(store.Named.Clear, nil)
	h.Meta = &base.Meta{Rules: rules.Newest}
	h.Now.WallMs = nowMs

	for id := range uint64(2) {
		p := &pools.Pool{ID: id + 1, Active: true, Pool: &fsmpb.Pool{
			Name: fmt.Sprint("p", id), Size: 1000, Products: []*fsmpb.PoolProduct{{Name: "cad"}, {Name: "sim"}},
			PassFor: rapid.SampledFrom([]uint32{0, 30}).Draw(t, "pass_for"),
		}}
		for _, limit := range []*fsmpb.Limit{ // from the narrowest to the widest
			{Name: "user", Each: pools.EachPerson},
			{Name: "host", Each: pools.EachMachine, Product: "cad"},
			{Name: "team", Users: users[:2]},
			{Name: "crew", Users: users[1:]},
		} {
			limit.Seats = pick[uint64](t, 0, 4, 4, 7)
			if limit.Seats > 0 {
				p.Limits = append(p.Limits, limit)
			}
		}
		p.Monitoring = new(fsmpb.Watch) // its seats are interchangeable, unlike shared resources
		contract := pools.BuiltInContractOf(p.Pool)
		p.Contract = contract.Key()
		h.State.pools().SwapContract(nil, contract)
		h.leases().StorePool(nil, p)
		h.pools = append(h.pools, p)
	}
	return h
}

func pick[T any](t *rapid.T, list ...T) T {
	return list[rapid.IntRange(0, len(list)-1).Draw(t, "pick")]
}

func (h *history) addTicket(t *rapid.T) {
	h.lastID++
	p := pick(t, h.pools...)
	x := &Ticket{
		ID: h.lastID, PoolID: p.ID, SinceMs: nowMs - pick[int64](t, 0, 10_000, 20_000, 40_000),
		EndsMs: nowMs + rapid.Int64Range(1, 50).Draw(t, "end"), APIToken: pick[uint64](t, 0, 1),
		Ask: &fsmpb.Checkout{
			Pool: p.Name, Product: pick(t, products...), User: pick(t, users...), Client: pick(t, hosts...),
			Count: pick[uint64](t, 1, 2, 3), HeadStart: pick[uint32](t, 0, 0, 15),
			Project: pick(t, "", "", "", "bridge", "tower"),
		},
	}
	x.TurnMs = x.SinceMs - int64(x.Ask.HeadStart)*1000 - pick[int64](t, 0, 0, 25_000) // the lease clock has paused
	h.StoreTicket(nil, x)
	h.State.pools().AddUse(p, x.Ask.Product, x.UseDelta())
}

func (h *history) changeTicket(t *rapid.T) {
	if h.ticketTable.Len() == 0 {
		return
	}
	old := pick(t, h.ticketTable.Values()...)
	p, next := h.PoolByID(old.PoolID), store.Edit(old)

	switch action := pick(t, "remove", "keep", "offer", "choose", "front"); {
	case action == "remove":
		h.StoreTicket(old, nil)
		h.State.pools().AddUse(p, old.Ask.Product, old.UseDelta().Negative())
		return
	case action == "keep":
		next.EndsMs += 7
	case old.Offered:
		next.Offered, next.Held = false, pools.SeatCount{}
	case action == "front":
		next.TurnMs = -int64(old.ID)
		h.StoreTicket(old, next)
		return
	case action == "choose", len(old.PoolIDs()) > 1:
		next.Choice = &Choice{Scope: new(fsmpb.Choice)}
		if len(old.PoolIDs()) == 1 {
			next.Choice.OtherPoolIDs = []uint64{3 - p.ID}
		}
		h.StoreTicket(old, next)
		return
	default:
		next.Offered = true
		if old.Ask.Project == "" { // or else it is an invitation
			next.Held.Count = old.Ask.Count
		}
	}
	h.StoreTicket(old, next)
	h.State.pools().AddUse(p, old.Ask.Product, next.UseDelta().Plus(old.UseDelta().Negative()))
}

func (h *history) addLease(t *rapid.T) {
	h.lastID++
	p := pick(t, h.pools...)
	l := &leases.Lease{
		ID: h.lastID, Pool: p.Name, PoolID: p.ID, Product: pick(t, products...), User: pick(t, users...),
		Client: pick(t, hosts...), Held: pools.SeatCount{Count: pick[uint64](t, 1, 2)}, Lingering: pick(t, false, true),
		EndsMs: nowMs + rapid.Int64Range(1, 50).Draw(t, "end"),
	}
	h.StoreLease(nil, l)
}

func (h *history) endLease(t *rapid.T) {
	if h.LeaseTable().Len() > 0 {
		l := pick(t, h.LeaseTable().Values()...)
		h.StoreLease(l, nil)
	}
}

func (h *history) toggleProject(t *rapid.T) {
	x := &leases.Holding{Pool: pick(t, h.pools...).Name, Project: pick(t, projects...), Product: "cad"}
	if open := h.Holding(x.Key()); open != nil {
		h.StoreHolding(open, nil)
		return
	}
	h.StoreHolding(nil, x)
}

func same(t *rapid.T, what string, got, want any) {
	t.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) || reflect.TypeOf(got) != reflect.TypeOf(want) {
		t.Fatalf("%s: the index gives %v, and a scan %v", what, got, want)
	}
}

func ids(list []*Ticket) (numbers []uint64) {
	for _, x := range list {
		numbers = append(numbers, x.ID)
	}
	return numbers
}

func where(list []*Ticket, passes func(*Ticket) bool) []*Ticket {
	return slices.DeleteFunc(slices.Clone(list), func(x *Ticket) bool { return !passes(x) })
}

// scan returns a pool's tickets in queue order, and those of them that wait.
func (h *history) scan(p *pools.Pool) (all, waiting []*Ticket) {
	all = where(h.ticketTable.Values(), func(x *Ticket) bool {
		return x.PoolID == p.ID || x.Choice != nil && slices.Contains(x.Choice.OtherPoolIDs, p.ID)
	})
	slices.SortStableFunc(all, func(a, b *Ticket) int { return cmp.Compare(a.TurnMs, b.TurnMs) })
	return all, where(all, func(x *Ticket) bool { return !x.Offered })
}

func (h *history) checkTotals(t *rapid.T) {
	all := h.ticketTable.Values()
	same(t, "waiting tickets", h.WaitingTicketCount(), len(where(all, func(x *Ticket) bool { return !x.Offered })))
	same(t, "the token's", int(h.TicketsOfToken(1)), len(where(all, func(x *Ticket) bool { return x.APIToken == 1 })))
	same(t, "choices", ids(h.TicketsWithChoice("", "cad")),
		ids(where(all, func(x *Ticket) bool { return x.Choice != nil && x.Ask.Product == "cad" })))

	var firstEndMs int64
	for _, x := range all {
		firstEndMs = min(cmp.Or(firstEndMs, x.EndsMs), x.EndsMs)
	}
	for _, l := range h.LeaseTable().Scan {
		firstEndMs = min(cmp.Or(firstEndMs, l.EndsMs), l.EndsMs)
	}
	next, _ := h.NextEnd()
	same(t, "the next end", next.Ms, firstEndMs)
}

func (h *history) checkOrder(t *rapid.T, p *pools.Pool) {
	all, waiting := h.scan(p)
	same(t, "the pool's tickets", ids(h.PoolTickets(p, math.MaxInt)), slices.Sorted(slices.Values(ids(all))))
	same(t, "the offers", ids(h.Offers(p)),
		slices.Sorted(slices.Values(ids(where(all, func(x *Ticket) bool { return x.Offered })))))

	var largest uint64
	ofProduct := map[string]uint64{}
	for i, x := range waiting {
		same(t, "tickets ahead", int(h.AheadIn(p, x)), i)
		ofProduct[x.Ask.Product]++
		same(t, "the position", h.TicketStatusAt(p, x, 0).ProductPosition, ofProduct[x.Ask.Product])
		largest = max(largest, x.Ask.Count)
	}
	same(t, "the largest ticket", h.largestTicket(p), largest)
	same(t, "the products", h.WaitingProducts(p), slices.Sorted(maps.Keys(ofProduct)))

	inOrder := append(ids(h.Offers(p)), ids(waiting)...)
	var page []uint64
	for _, status := range h.InQueueOrder(p, 1, 3) {
		page = append(page, status.Ticket.Id)
	}
	same(t, "a page in order", page, inOrder[min(1, len(inOrder)):min(4, len(inOrder))])

	waitsForNoCAD := func(user string) bool {
		isTheirs := func(x *Ticket) bool { return x.Ask.User == user && x.Ask.Product == "cad" }
		return !slices.ContainsFunc(waiting, isTheirs)
	}
	same(t, "the waiting users", h.WaitingUsers(p, "cad"), slices.DeleteFunc(slices.Clone(users), waitsForNoCAD))
}

func (h *history) checkPeople(t *rapid.T, p *pools.Pool) {
	all, waiting := h.scan(p)
	var beside, wantBeside []uint64
	for _, user := range users {
		own := where(all, func(x *Ticket) bool { return x.Ask.User == user })
		same(t, "a user's tickets", ids(slices.Collect(h.TicketsOfUser(p, user))), ids(own))
		same(t, "a login's waiting tickets", ids(slices.Collect(h.WaitingOfLogin(p, "cad", user))),
			ids(where(waiting, func(x *Ticket) bool { return x.Ask.User == user && x.Ask.Product == "cad" })))

		lingers := func(l *leases.Lease) bool { return l.Lingering && l.PoolID == p.ID && l.User == user }
		if len(own) > 0 && slices.ContainsFunc(h.LeaseTable().Values(), lingers) {
			wantBeside = append(wantBeside, pools.LoginHash(user))
		}
	}

	for key := range h.LoginsBesideLingering(p) {
		beside = append(beside, key.Group)
	}
	same(t, "logins beside lingering leases", beside, slices.Sorted(slices.Values(wantBeside)))
}

func (h *history) checkProjects(t *rapid.T, p *pools.Pool) {
	all, waiting := h.scan(p)
	var firsts []uint64
	for _, project := range projects {
		ref := h.HoldingRefOf(p, &fsmpb.Checkout{Project: project})
		joiners := ids(where(waiting, func(x *Ticket) bool { return x.Ask.Project == project }))
		same(t, "waiting for a project", ids(slices.Collect(h.WaitingFor(p, ref))), joiners)
		same(t, "invited", ids(slices.Collect(h.InvitedTo(p, ref))),
			ids(where(all, func(x *Ticket) bool { return x.Offered && x.Ask.Project == project })))
		if len(joiners) > 0 && h.Holding(ref.Key) != nil {
			firsts = append(firsts, joiners[0])
		}
	}
	same(t, "tickets at holdings", ids(h.TicketsAtHoldings(p, true)), slices.Sorted(slices.Values(firsts)))
}

// counter is a limit, with the user or host that it counts.
type counter struct {
	*fsmpb.Limit
	subject string
}

func countersOf(p *pools.Pool, user, host, product string) (list []counter) {
	for _, limit := range p.Limits {
		if (limit.Product == "" || limit.Product == product) &&
			(limit.Users == nil || slices.Contains(limit.Users, user)) {
			list = append(list, counter{limit, map[string]string{"user": user, "host": host}[limit.Name]})
		}
	}
	return list
}

// withinLimits returns the waiting tickets that neither exceed a limit nor take room that an earlier one keeps (W3).
func (h *history) withinLimits(p *pools.Pool) (list []*Ticket) {
	all, waiting := h.scan(p)
	used, kept := map[counter]uint64{}, map[counter]uint64{}
	for _, l := range h.LeaseTable().Scan {
		for _, c := range countersOf(h.PoolByID(l.PoolID), l.User, l.Client, l.Product) {
			used[c] += l.Held.Count
		}
	}
	for _, x := range all {
		for _, c := range countersOf(p, x.Ask.User, x.Ask.Client, x.Ask.Product) {
			used[c] += x.Held.Count
		}
	}

	for _, x := range waiting {
		counters := countersOf(p, x.Ask.User, x.Ask.Client, x.Ask.Product)
		if !slices.ContainsFunc(counters, func(c counter) bool { return used[c]+kept[c]+x.Ask.Count > c.Seats }) {
			list = append(list, x)
		}
		for _, c := range counters {
			if !mayBePassed(p, x) {
				kept[c] = max(kept[c], x.Ask.Count)
			}
			if used[c]+x.Ask.Count > c.Seats {
				break // it keeps nothing in wider counters
			}
		}
	}
	return list
}

func mayBePassed(p *pools.Pool, x *Ticket) bool {
	return x.TurnMs > 0 && x.SinceMs-int64(x.Ask.HeadStart)*1000 > nowMs-int64(p.PassFor)*1000
}

func (h *history) checkLanes(t *rapid.T, p *pools.Pool) {
	allowed := h.withinLimits(p)
	for _, product := range products {
		var got, want []uint64
		limits := h.NewLimitQueue(p, nil) // plain seats need no scale
		for first := range h.FirstOfEachLane(p, product) {
			for _, key := range limits.FrontOfLane(first) {
				got = append(got, key.ID)
			}
		}

		if lane := where(allowed, func(x *Ticket) bool { return x.Ask.Product == product }); len(lane) > 0 {
			for size := uint64(1); size < lane[0].Ask.Count && mayBePassed(p, lane[0]); size++ {
				if i := slices.IndexFunc(lane, func(x *Ticket) bool { return x.Ask.Count == size }); i >= 0 {
					want = append(want, lane[i].ID)
				}
			}
			want = append(want, lane[0].ID)
		}
		same(t, "the front of the lane", got, want)
	}
}
