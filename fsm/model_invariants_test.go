package fsm

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
)

// invariants are what licet promises whatever the rules say in detail. They know nothing of the naive model, so they
// find a rule that is wrong in both. They don't say who may take a seat: a new rule of that kind needs no line here.
var invariants = []struct {
	promise string
	// fault is empty if the promise is kept.
	fault func(*transition) string
}{
	{"D2: no clock goes back, and the lease clock is not faster than the wall clock", (*transition).clocks},
	{"K1: refusals leave nothing but their traces", (*transition).refusals},
	{"I1, C4: only a revision makes a contract more over-allocated", (*transition).allocations},
	{"A2, I6: active accounts don't grow beyond their allocation", (*transition).accounts},
	{"P1, P2: seats out don't grow beyond quantity, size or cap", (*transition).seats},
	{"D2, K2: nobody loses a seat before the time that was told", (*transition).told},
	{"K2: what has ended does not come back", (*transition).revivals},
	{"C5, D4: an expiry leaves nothing that is over", (*transition).expiry},
}

// transition is one entry, with the state before and after it.
type transition struct {
	was, now *View
	outcomes []*fsmpb.Outcome
	// kinds are those of its commands, named the leases that it means to end.
	kinds map[string]bool
	named map[uint64]bool
	// ended are all leases that were ever told to have ended.
	ended map[uint64]bool
}

func (m *modelRun) checkInvariants(was, now *View, ops []op, outcomes []*fsmpb.Outcome) {
	x := &transition{was: was, now: now, outcomes: outcomes, kinds: map[string]bool{}, named: map[uint64]bool{}, ended: m.ended}
	for _, o := range ops {
		for _, body := range append([]*fsmpb.Body{o.body}, o.body.GetBulk().GetItems()...) {
			x.kinds[kindOf(body)] = true
			x.named[body.GetCheckIn().GetLease()], x.named[body.GetRevoke().GetLease()] = true, true
		}
		if o.token != nil {
			x.named[o.token.Lease] = true
		}
	}
	for _, each := range invariants {
		if fault := each.fault(x); fault != "" {
			m.tb.Fatalf("%s: %s", each.promise, fault)
		}
	}
}

func (x *transition) clocks() string {
	wall, lease := x.now.clock.WallMs-x.was.clock.WallMs, x.now.clock.LeaseMs()-x.was.clock.LeaseMs()
	if lease < 0 || lease > wall {
		return fmt.Sprintf("they moved by %d and %d ms", wall, lease)
	}
	return ""
}

func (x *transition) refusals() string {
	if slices.ContainsFunc(x.outcomes, func(o *fsmpb.Outcome) bool { return o.Refusal == nil }) {
		return ""
	}
	was, now := x.was.counters, x.now.counters
	was.lastWrite, was.chain, was.chainBase, was.lastNotice = now.lastWrite, now.chain, now.chainBase, now.lastNotice
	if was != now || licensingOf(&x.was.tables) != licensingOf(&x.now.tables) {
		return fmt.Sprint(x.outcomes)
	}
	return ""
}

func (x *transition) allocations() string {
	for _, now := range x.now.Contracts("", 100) {
		if was, ok := x.was.Contract(now.Doc.ID); ok && was.Doc.Revision == now.Doc.Revision && len(now.Over.above(was.Over)) > 0 {
			return "contract " + now.Doc.ID
		}
	}
	return ""
}

func (x *transition) accounts() string {
	for _, now := range x.now.Instances("", 0, 1000) {
		was, _ := x.was.Instance(now.Serial)
		for _, over := range now.Excess() {
			if !now.Reports && !x.kinds["resize_instance"] && now.Active.Get(over.Name) > was.Active.Get(over.Name) {
				return "area " + over.Name + " of " + now.Name
			}
		}
	}
	return ""
}

// redefines reports commands after which a limit may be below what is out.
func (x *transition) redefines() bool {
	return x.kinds["put_pool"] || x.kinds["put_contract"] || x.kinds["delete_pool"]
}

// seatsOut counts the seats of leases, projects and offers from their rows: by pool, by product of a pool, and by
// product of a contract.
func seatsOut(v *View) map[string]uint64 {
	out := map[string]uint64{}
	add := func(pool, product string, seats uint64) {
		p, _ := v.pools.get(pool)
		for _, key := range []string{pool, pool + "/" + product, p.Contract + "/" + product} {
			out[key] += seats
		}
	}
	for _, l := range v.leases.rows.Values() {
		add(l.Pool, l.Product, l.held.count)
	}
	for _, project := range v.projects.rows.Values() {
		add(project.Pool, project.Product, 1)
	}
	for _, t := range v.tickets.rows.Values() {
		if t.Offered {
			add(t.Ask.Pool, t.Ask.Product, t.Ask.Count)
		}
	}
	return out
}

func (x *transition) seats() string {
	if x.redefines() {
		return ""
	}
	was, now := seatsOut(x.was), seatsOut(x.now)
	for _, p := range x.now.pools.rows.Values() {
		c, _ := x.now.contracts.get(p.Contract)
		limits := map[string]uint64{p.Name: p.Size}
		for _, product := range p.Products {
			line, _ := c.line(product.Name)
			limits[p.Name+"/"+product.Name], limits[p.Contract+"/"+product.Name] = cmp.Or(product.Cap, p.Size), line.Quantity+line.Overdraft
		}
		for key, limit := range limits {
			if now[key] > max(limit, was[key]) {
				return fmt.Sprintf("%s has %d out of %d", key, now[key], limit)
			}
		}
	}
	return ""
}

// told sees that a lease lasts as long as was told, or longer, unless somebody ended it or its pool.
func (x *transition) told() string {
	for _, l := range x.was.leases.rows.Values() {
		was, refusal := x.was.Lease(l.ID)
		p, gone := x.now.Pool(l.Pool)
		if refusal != nil || gone != nil || p.Over || x.named[l.ID] || x.redefines() {
			continue
		}
		until := was.EndsMs
		if !l.Borrow {
			// The lease clock stood still while there was no leader.
			until = min(until+x.now.clock.PauseMs-x.was.clock.PauseMs, p.Ends.UnixMilli())
		}
		if now, _ := x.now.Lease(l.ID); max(now.GetEndsMs(), x.now.clock.WallMs) < until {
			return "lease of " + l.User + " in pool " + l.Pool
		}
	}
	return ""
}

func (x *transition) revivals() string {
	for _, id := range slices.Concat(x.was.leases.rows.Keys(), x.now.leases.rows.Keys()) {
		_, refusal := x.now.Lease(id)
		if refusal == nil && x.ended[id] {
			return fmt.Sprint("lease ", id)
		}
		x.ended[id] = refusal != nil
	}
	return ""
}

func (x *transition) expiry() string {
	if len(x.kinds) > 1 || !x.kinds["expire"] {
		return ""
	}
	for _, l := range x.now.leases.rows.Values() {
		if x.ended[l.ID] && (!l.Lingering || l.EndsMs <= x.now.clock.LeaseMs()) {
			return "lease of " + l.User
		}
	}
	for _, t := range x.now.tickets.rows.Values() {
		if p, _ := x.now.Pool(t.Ask.Pool); p.Over || t.EndsMs <= x.now.clock.LeaseMs() {
			return "ticket of " + t.Ask.User
		}
	}
	return ""
}
