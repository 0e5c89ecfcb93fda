package fsm_test

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// invariants lists licet's basic promises. They don't use the naive model, so they catch a rule
// that is wrong in both implementations. They don't cover who may take a seat, so a new rule of
// that kind needs no entry here.
var invariants = []struct {
	promise string
	// fault describes a violation, or returns "" if the promise is kept.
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
	{"Q1: nobody waits for a product that the pool lacks", (*transition).products},
	{"R2: outcomes tell all that happened to seats", (*transition).seatChanges},
}

// transition is one entry, with the state before and after it.
type transition struct {
	was, now *fsm.View
	outcomes []*fsmpb.Outcome
	// kinds holds the kinds of the entry's commands. named holds the leases that they ask to end.
	kinds map[string]bool
	named map[uint64]bool
	// ended holds every lease that has ever been reported as ended.
	ended map[uint64]bool
}

func (m *modelRun) checkInvariants(was, now *fsm.View, ops []op, outcomes []*fsmpb.Outcome) {
	if fsm.ScanBatch >= MaxFollowed { // in `make bounds`, a new scan sees only its first few subjects
		m.followers.Check(m.tb, now, now.Now.WallMs)
	}
	x := &transition{
		was:      was,
		now:      now,
		outcomes: outcomes,
		kinds:    map[string]bool{},
		named:    map[uint64]bool{},
		ended:    m.ended,
	}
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
			m.tb.Fatalf("the invariant %q doesn't hold: %s", each.promise, fault)
		}
	}
}

func (x *transition) clocks() string {
	wall, lease := x.now.Now.WallMs-x.was.Now.WallMs, x.now.Now.LeaseMs()-x.was.Now.LeaseMs()
	if lease < 0 || lease > wall {
		return fmt.Sprintf("they moved by %d and %d ms", wall, lease)
	}
	return ""
}

func (x *transition) refusals() string {
	if slices.ContainsFunc(x.outcomes, func(o *fsmpb.Outcome) bool { return o.Refusal == nil }) {
		return ""
	}
	if x.kinds["stage_accounts"] && x.now.StageTable.Len() < x.was.StageTable.Len() {
		return "" // Staging first drops the lists that have expired.
	}
	was, now := x.was.Counters, x.now.Counters
	was.LastAuditRow = now.LastAuditRow
	was.ChainHead = now.ChainHead
	was.ChainBase = now.ChainBase
	was.LastNotice = now.LastNotice
	was.KeepOutcomesUntilMs = now.KeepOutcomesUntilMs // This counter follows the clock, so a refusal may change it.
	was.UsageFromHour = now.UsageFromHour             // Counting a refusal can push the oldest hour out.
	if was != now || LicensingDigest(x.was.Fork()) != LicensingDigest(x.now.Fork()) {
		return fmt.Sprint(x.outcomes)
	}
	return ""
}

func (x *transition) allocations() string {
	for _, now := range x.now.Contracts("", 100) {
		if was, ok := x.was.Contract(
			now.Doc.ID,
		); ok && was.Doc.Revision == now.Doc.Revision &&
			len(now.Overallocated.ExcessOver(was.Overallocated)) > 0 {
			return "contract " + now.Doc.ID
		}
	}
	return ""
}

func (x *transition) accounts() string {
	for _, now := range x.now.Instances("", 0, 1000) {
		was, _ := x.was.Instance(now.Serial)
		for _, over := range now.Excess() {
			if !now.KeepsOwnAccounts && !x.kinds["resize_instance"] &&
				now.Active.Get(over.Name) > was.Active.Get(over.Name) {
				return "area " + over.Name + " of " + now.Name
			}
		}
	}
	return ""
}

// redefines reports whether the entry may have lowered a limit below the current use.
func (x *transition) redefines() bool {
	return x.kinds["put_pool"] || x.kinds["put_contract"] || x.kinds["delete_pool"]
}

// seatsOut counts the seats of leases, projects and offers from their rows. It has totals by pool,
// by pool and product, and by contract and product.
func seatsOut(v *fsm.View) map[string]uint64 {
	out := map[string]uint64{}
	add := func(pool, product string, seats uint64) {
		p := v.PoolDefinition(pool)
		for _, key := range []string{pool, pool + "/" + product, p.Contract + "/" + product} {
			out[key] += seats
		}
	}
	for _, l := range v.LeaseTable().Values() {
		add(l.Pool, l.Product, l.Held.Count)
	}
	for _, x := range v.HoldingTable().Values() {
		add(x.Pool, x.Product, x.Held.Count)
	}
	for _, t := range v.TicketTable().Values() {
		if t.Offered && !t.IsInvited() {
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
	for _, p := range x.now.PoolTable().Values() {
		c := x.now.ContractNamed(p.Contract)
		limits := map[string]uint64{p.Name: p.Size}
		for _, product := range p.Products {
			line, _ := c.ProductLine(product.Name)
			limits[p.Name+"/"+product.Name], limits[p.Contract+"/"+product.Name] = cmp.Or(
				product.Cap,
				p.Size,
			), line.Quantity+line.Overdraft
		}
		for key, limit := range limits {
			if now[key] > max(limit, was[key]) {
				return fmt.Sprintf("%s has %d out of %d", key, now[key], limit)
			}
		}
	}
	return ""
}

// told checks that a lease lasts at least as long as promised, unless somebody ended it or its
// pool.
func (x *transition) told() string {
	for _, l := range x.was.LeaseTable().Values() {
		was, refusal := x.was.Lease(l.ID)
		p, gone := x.now.Pool(l.Pool)
		if refusal != nil || gone != nil || p.HasEnded || x.named[l.ID] || x.redefines() {
			continue
		}
		until := was.EndsMs
		if !l.Borrow {
			// The lease clock stood still while there was no leader.
			until = min(until+x.now.Now.PauseMs-x.was.Now.PauseMs, p.Ends.UnixMilli())
		}
		if now, _ := x.now.Lease(l.ID); max(now.GetEndsMs(), x.now.Now.WallMs) < until {
			return "lease of " + l.User + " in pool " + l.Pool
		}
	}
	return ""
}

func (x *transition) revivals() string {
	for _, id := range slices.Concat(x.was.LeaseTable().Rows.Keys(), x.now.LeaseTable().Rows.Keys()) {
		_, refusal := x.now.Lease(id)
		if refusal == nil && x.ended[id] {
			return fmt.Sprint("lease ", id)
		}
		x.ended[id] = refusal != nil
	}
	return ""
}

func (x *transition) expiry() string {
	if len(x.kinds) > 1 || !x.kinds["expire"] || x.outcomes[len(x.outcomes)-1].GetExpired().GetMore() {
		return ""
	}
	for _, l := range x.now.LeaseTable().Values() {
		if l.Withdrawn() && x.now.Now.WallMs < l.EndsMs {
			continue // K10
		}
		if x.ended[l.ID] && (!l.Lingering || l.EndsMs <= x.now.Now.LeaseMs()) {
			return "lease of " + l.User
		}
	}
	for _, t := range x.now.TicketTable().Values() {
		if p, _ := x.now.Pool(t.Ask.Pool); p.HasEnded || t.EndsMs <= x.now.Now.LeaseMs() {
			return "ticket of " + t.Ask.User
		}
	}
	return ""
}

func (x *transition) products() string {
	for _, t := range x.now.TicketTable().Values() {
		if x.now.PoolByID(t.PoolID).Product(t.Ask.Product) == nil {
			return "ticket of " + t.Ask.User
		}
	}
	return ""
}

// seatChanges checks that the changes lead from the state before an entry to the state after it.
func (x *transition) seatChanges() string { return SeatChangesFault(x.was, x.now, x.outcomes) }
