package fsm_test

import (
	"cmp"
	"math"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/store"
)

// before is the order of K8: by place, unshared before shared, by name.
func (p *naivePool) before(q *naivePool) int {
	shared := map[bool]int{true: 1}
	return cmp.Or(
		cmp.Compare(cmp.Or(p.Order, math.MaxUint32), cmp.Or(q.Order, math.MaxUint32)),
		shared[p.Shared]-shared[q.Shared], cmp.Compare(p.Name, q.Name))
}

// among returns the pools of a choice that have a product, in the order of trying.
func (n *naive) among(c *fsmpb.Choice, product string) []*naivePool {
	list := slices.DeleteFunc(slices.Clone(n.pools), func(p *naivePool) bool {
		return p.product(product) == nil || len(c.Pools) > 0 && !slices.Contains(c.Pools, p.Name)
	})
	slices.SortFunc(list, (*naivePool).before)
	return list
}

func naming(ask *fsmpb.Checkout, p *naivePool) *fsmpb.Checkout {
	ask = store.Clone(ask)
	ask.Pool, ask.Choice = p.Name, nil
	return ask
}

// helps returns how near a pool comes to serving a request, and the limit that it names or the end of its borrow.
func (n *naive) helps(ask *fsmpb.Checkout) (near int, most int64) {
	r := n.newRequest(ask)
	refusal := r.decide(false)
	is := func(codes ...refusals.Code) bool { return slices.Contains(codes, refusals.Code(refusal.GetCode())) }
	_, granted := n.contract(r.pool.Contract).doc.Products[ask.Product]
	barred := n.barred(r.pool, r.pool.product(ask.Product), ask) != nil
	waits := seats.LacksSeats(refusal) && ask.Queue && ask.BorrowDays == 0 && r.pool.QueueLimit > 0
	for i, holds := range []bool{
		refusal == nil && (r.open != nil || r.own != nil),
		is(refusals.ProjectBusy, refusals.ProjectOpenAsMono, refusals.ProjectOpenAsTeam),
		refusal == nil,
		waits && r.mayWait() == nil,
		waits,
		seats.LacksSeats(refusal) || is(refusals.BorrowLowWater),
		!is(refusals.PoolInactive, refusals.ContractPending, refusals.UserBarred, refusals.ContractEnded,
			refusals.PoolEnded, refusals.ProductNotGranted),
		is(refusals.PoolInactive, refusals.ContractPending) && granted && !barred,
		is(refusals.PoolInactive, refusals.ContractPending, refusals.UserBarred),
	} {
		if holds && seats.LacksSeats(refusal) {
			// Pools that only lack seats are tried in their order, whatever their limits.
			return -i, 0
		}
		if days := int64(ask.BorrowDays); holds && refusal == nil && days > 0 {
			return -i, min(n.wall+days*24*3_600_000, n.ends(r.pool))
		}
		if holds {
			return -i, refusals.Fact(refusal, "max").GetNumber()
		}
	}
	return math.MinInt32, 0
}

// checkoutAnywhere implements K8 and the start of Q7.
func (n *naive) checkoutAnywhere(out *fsmpb.Outcome, ask *fsmpb.Checkout) {
	pools := n.among(ask.Choice, ask.Product)
	if len(pools) == 0 {
		out.Refusal = refusals.New(refusals.NoPool, "product", ask.Product)
		return
	}
	n.choosing = true
	defer func() { n.choosing = false }()
	best := slices.MaxFunc(pools, func(p, q *naivePool) int {
		a, aMost := n.helps(naming(ask, p))
		b, bMost := n.helps(naming(ask, q))
		return cmp.Or(cmp.Compare(a, b), cmp.Compare(aMost, bMost))
	})
	n.checkout(out, naming(ask, best))
	if out.Refusal != nil && len(pools) > 1 {
		out.Refusal.Facts = append(out.Refusal.Facts, refusals.New("", "pools", uint64(len(pools))).Facts...)
	}
	if told := out.GetTicket(); told != nil {
		t := n.ticketWith(told.Ticket.Id)
		t.Choice = &fsmpb.Choice{Pools: ask.Choice.Pools, Vendor: new(string)}
		n.spread(t, nil)
		out.Result = n.ticketResult(t)
	}
}

// stands reports whether a ticket is in a pool's queue, or has its offer.
func (n *naive) stands(t *fsmpb.TicketRecord, pool string) bool {
	p := n.pool(pool)
	return t.Ask.Pool == pool || p != nil && slices.Contains(t.OtherPools, p.id)
}

// hopeless returns why a pool could never serve a waiting ticket.
func (n *naive) hopeless(t *fsmpb.TicketRecord, p *naivePool) *fsmpb.Refusal {
	r := n.newRequest(naming(t.Ask, p))
	if refusal := r.standing(true); refusal != nil {
		return refusal
	}
	if refusal := r.checkLimits(); refusal.GetCode() == string(refusals.LimitTooSmall) {
		return refusal
	}
	if t.Ask.HeadStart > p.MaxHeadStart && !n.stands(t, p.Name) {
		return refusals.New(refusals.HeadStartTooLong)
	}
	return r.checkCount()
}

// hopeful returns the pools that could serve a ticket, except one, and when a further one starts.
func (n *naive) hopeful(t *fsmpb.TicketRecord, except *naivePool) (pools []*naivePool, wake int64) {
	for _, p := range n.among(t.Choice, t.Ask.Product) {
		switch refusal, start := n.hopeless(t, p), n.contract(p.Contract).doc.Start.UnixMilli(); {
		case refusal == nil && p != except:
			pools = append(pools, p)
		case refusal.GetCode() == string(refusals.ContractPending) && (wake == 0 || start < wake):
			wake = start
		}
	}
	return pools, wake
}

// spread lets a waiting ticket stand in the pools that could serve it, if there are any.
func (n *naive) spread(t *fsmpb.TicketRecord, except *naivePool) {
	pools, wake := n.hopeful(t, except)
	t.WakeMs = wake
	if len(pools) == 0 {
		return
	}
	home, others := pools[0], []uint64(nil)
	if slices.Contains(pools, n.pool(t.Ask.Pool)) {
		home = n.pool(t.Ask.Pool)
	}
	for _, p := range pools {
		if !n.stands(t, p.Name) {
			n.begins(p)
		}
		if p != home {
			others = append(others, p.id)
		}
	}
	slices.Sort(others)
	t.Ask.Pool, t.OtherPools = home.Name, others
}

// turnAway takes a ticket out of a pool, and reports whether that ended it.
func (n *naive) turnAway(t *fsmpb.TicketRecord, p *naivePool) bool {
	if t.Choice != nil && (!t.Offered || t.EndsMs > n.now()) {
		if pools, _ := n.hopeful(t, p); len(pools) > 0 {
			if t.Offered {
				n.withdraw(t, p)
			}
			n.spread(t, p)
			return false
		}
	}
	n.endTicket(t)
	return true
}

// widen lets tickets without a pool into the pools of a contract that could serve them now.
func (n *naive) widen(contract string) {
	for _, t := range n.tickets {
		if t.Choice == nil || t.Offered {
			continue
		}
		for _, p := range n.among(t.Choice, t.Ask.Product) {
			code := n.hopeless(t, p).GetCode()
			if p.Contract == contract && !n.stands(t, p.Name) && (code == "" || code == string(refusals.ContractPending)) {
				n.spread(t, nil)
			}
		}
	}
}

// passable implements Q6.
func (n *naive) passable(t *fsmpb.TicketRecord, p *naivePool) bool {
	return n.wall < t.SinceMs-int64(t.Ask.HeadStart)*1000+int64(p.PassFor)*1000 && p.PassFor > 0 && t.TurnMs >= 0
}

// free implements P9, by trying each count.
func (n *naive) free(p *naivePool, product string) (count uint64) {
	doc := n.contract(p.Contract).doc
	if _, granted := doc.Products[product]; !granted || !p.active || n.over(p) || n.wall < doc.Start.UnixMilli() {
		return 0
	}
	for _, line := n.queue(p.Contract, nil); ; count++ {
		short := n.room(p, product, count+1, "")
		if short != nil || line.holds(p, product, "", count+1) || count+1 > n.ever(p, product, "") {
			return count
		}
	}
}

// followHolding moves an offer to the pool in which its holding has opened meanwhile (Q7).
func (n *naive) followHolding(t *fsmpb.TicketRecord) {
	joins := func(p *naivePool) bool {
		r := n.newRequest(naming(t.Ask, p))
		r.own, r.claims = nil, t.Id
		return r.decide(true) == nil && r.open != nil
	}
	if t.Choice == nil || t.Joins || joins(n.pool(t.Ask.Pool)) {
		return
	}
	pools := n.among(t.Choice, t.Ask.Product)
	if i := slices.IndexFunc(pools, joins); i >= 0 {
		n.withdraw(t, n.pool(t.Ask.Pool))
		n.begins(pools[i])
		t.Ask.Pool, t.Offered, t.Joins, t.EndsMs = pools[i].Name, true, true, n.now()+int64(pools[i].OfferTtl)*1000
	}
}

// invitedTo returns the first pool in which a ticket can join a holding, or nil.
func (n *naive) invitedTo(t *fsmpb.TicketRecord) *naivePool {
	for _, p := range slices.SortedFunc(slices.Values(n.pools), (*naivePool).before) {
		if n.stands(t, p.Name) && p.active && !n.over(p) && n.hasRoom(naming(t.Ask, p), t.Id) &&
			n.limitRefusal(p, naming(t.Ask, p), true, n.makesWay(naming(t.Ask, p)), 0) == nil {
			return p
		}
	}
	return nil
}
