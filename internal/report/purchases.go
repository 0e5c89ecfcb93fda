package report

import (
	"maps"
	"slices"
	"sort"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/stats"
)

// purchases says what the contracts granted at any time, and to which pools (rule C12). Both sizes and costs come from
// here. Only a node has it.
type purchases struct {
	view *fsm.View
	now  time.Time
	// histories has the steps of each contract, by its key and then by product.
	histories map[string]map[string][]*fsmpb.SeatStep
	// formerContracts has the wall times at which each pool has given up contracts. unplaced has each customer's ended
	// contracts that left their pools before licet recorded which those were. Any of their pools may have had them.
	formerContracts map[string]map[string]int64
	unplaced        map[string][]string
	supplies        map[supplyKey]*supply
	// latest spares most hours of a series a lookup in supplies.
	latest *supply
}

// drawings has the keys of some contracts, each with the periods in which it counts, in order.
type drawings map[string]periods

type period struct{ fromMs, untilMs int64 }

type periods []period

var always = periods{{0, core.EndOfTimeMs}}

func (p periods) overlap(fromMs, untilMs int64) bool {
	return slices.ContainsFunc(p, func(x period) bool { return x.fromMs < untilMs && fromMs < x.untilMs })
}

// periodsOf returns when a pool has drawn on a contract, which it did until a time.
func periodsOf(c *contracts.Contract, pool string, untilMs int64) periods {
	list := periods{{0, untilMs}}
	for _, absence := range c.Absences {
		if absence.Pool == pool {
			list[len(list)-1].untilMs = absence.FromMs
			list = append(list, period{absence.UntilMs, untilMs})
		}
	}
	return slices.DeleteFunc(list, func(x period) bool { return x.fromMs >= x.untilMs })
}

// supplyKey names a product of a pool. contract is the pool's first one, the only one that the statistics record.
type supplyKey struct{ pool, contract, product string }

// supply is what a pool's contracts granted of a product.
type supply struct {
	supplyKey
	contracts drawings
	steps     steps
	// certainFromMs is when the steps begin to be complete.
	certainFromMs int64
}

// step is what some contracts grant from a time on. Its numbers are those of fsmpb.SeatStep.
type step struct{ fromMs, bought, limit int64 }

type steps []step

// upTo returns the steps that have begun by a time.
func (s steps) upTo(ms int64) steps {
	return s[:sort.Search(len(s), func(i int) bool { return s[i].fromMs > ms })]
}

// eachBought visits the parts of a period in which the same number of seats was paid for.
func (s steps) eachBought(fromMs, untilMs int64, visit func(fromMs, untilMs, bought int64)) {
	for _, x := range slices.Backward(s.upTo(untilMs)) {
		if untilMs <= fromMs {
			return
		}
		visit(max(x.fromMs, fromMs), untilMs, x.bought)
		untilMs = x.fromMs
	}
}

// contractOf returns a contract, or nil. Those of a removed vendor count too, because they keep their past.
func contractOf(view *fsm.View, key string) *contracts.Contract {
	c, _ := view.ContractOrShelved(key)
	return c
}

// customerOf returns a contract's customer, or "".
func customerOf(view *fsm.View, key string) string {
	if c := contractOf(view, key); c != nil {
		return c.Customer()
	}
	return ""
}

// allContracts returns the contracts that a report may use. Only a report on the whole cluster has removed vendors.
func allContracts(view *fsm.View) []*contracts.Contract {
	if view.Customer() != "" {
		return view.CustomerContracts(view.Customer())
	}
	return view.ContractsIncludingShelved()
}

func (p *purchases) historyOf(key string) map[string][]*fsmpb.SeatStep {
	history, known := p.histories[key]
	if known {
		return history
	}
	history = map[string][]*fsmpb.SeatStep{}
	if c := contractOf(p.view, key); c != nil && c.SharedResources == nil {
		for _, x := range c.SeatHistory() {
			history[x.Product] = append(history[x.Product], x)
		}
	}
	p.histories[key] = history
	return history
}

// sum adds up what some contracts granted of a product.
func (p *purchases) sum(product string, list drawings) (total steps) {
	var changes map[int64]*step
	for key, drawn := range list {
		for _, period := range drawn {
			var last *fsmpb.SeatStep
			for _, x := range append(slices.Clip(p.historyOf(key)[product]), &fsmpb.SeatStep{FromMs: period.untilMs}) {
				change := core.Entry(&changes, min(max(x.FromMs, period.fromMs), period.untilMs))
				change.bought += core.SignedDiff(x.Bought, last.GetBought())
				change.limit += core.SignedDiff(x.Limit, last.GetLimit())
				last = x
			}
		}
	}

	var running step
	for _, ms := range slices.Sorted(maps.Keys(changes)) {
		running = step{ms, running.bought + changes[ms].bought, running.limit + changes[ms].limit}
		total = append(total, running)
	}
	return total
}

func (p *purchases) findFormerContracts() {
	p.formerContracts, p.unplaced = map[string]map[string]int64{}, map[string][]string{}
	for _, c := range allContracts(p.view) {
		for _, pool := range c.FormerPools {
			if p.formerContracts[pool.Name] == nil {
				p.formerContracts[pool.Name] = map[string]int64{}
			}
			p.formerContracts[pool.Name][c.Key()] = int64(pool.N & core.Mask48)
		}
		if c.Ended && c.UsedByPool && c.FormerPools == nil && len(p.view.ContractPools(c.Key())) == 0 {
			p.unplaced[c.Customer()] = append(p.unplaced[c.Customer()], c.Key())
		}
	}
}

func (p *purchases) supplyOf(key supplyKey) *supply {
	if p.latest == nil || p.latest.supplyKey != key {
		if p.supplies[key] == nil {
			p.supplies[key] = p.newSupply(key)
		}
		p.latest = p.supplies[key]
	}
	return p.latest
}

func (p *purchases) newSupply(key supplyKey) *supply {
	if p.formerContracts == nil {
		p.findFormerContracts()
	}
	ends := map[string]int64{}
	maps.Copy(ends, p.formerContracts[key.pool])
	keys := slices.Concat([]string{key.contract}, p.unplaced[customerOf(p.view, key.contract)])
	if pool := p.view.PoolDefinition(key.pool); pool != nil {
		keys = append(keys, pool.Contracts()...)
	}
	for _, contract := range keys {
		ends[contract] = core.EndOfTimeMs
	}

	x := &supply{supplyKey: key, contracts: drawings{}}
	for contract, untilMs := range ends {
		switch sameVendor := contracts.VendorOf(contract) == contracts.VendorOf(key.contract); {
		case !sameVendor || p.historyOf(contract)[key.product] == nil:
		case contract == key.contract: // the statistics say when the pool had it
			x.contracts[contract] = always
		default:
			x.contracts[contract] = periodsOf(contractOf(p.view, contract), key.pool, untilMs)
		}
	}

	x.steps = p.sum(key.product, x.contracts)
	for contract := range x.contracts {
		switch c := contractOf(p.view, contract); {
		case c.Past != nil:
		case c.ReducedAfterLease.Get(key.product) > 0: // earlier rules didn't record when
			x.certainFromMs = max(x.certainFromMs, p.now.Add(-core.Day).UnixMilli())
		case c.Former != nil:
			x.certainFromMs = max(x.certainFromMs, p.historyOf(contract)[key.product][0].FromMs)
		}
	}
	return x
}

func (x *supply) isKnownAt(ms int64) bool {
	return len(x.steps) > 0 && ms >= max(x.certainFromMs, x.steps[0].fromMs)
}

// usableSeats limits a product's size in a pool to what the pool's contracts granted at a time. A pool of 20 that has 2
// solvers and 18 viewers can't use 20 of either. After an expiry, only the usage report shows 0. The others look ahead
// to a renewal, and keep the last seats.
func (r *reportRun) usableSeats(key supplyKey, size uint64, at time.Time) uint64 {
	size = r.allottedSeats(key.pool, key.product, size)
	if r.source.purchases == nil {
		return size
	}
	x := r.source.purchases.supplyOf(key)
	if !x.isKnownAt(at.UnixMilli()) {
		return size
	}
	for _, granted := range slices.Backward(x.steps.upTo(at.UnixMilli())) {
		if granted.limit > 0 || r.question.Kind == "usage" {
			return min(size, uint64(max(granted.limit, 0)))
		}
	}
	return size
}

// allottedSeats returns a product's part of a size, by the latest definition of a pool.
func (r *reportRun) allottedSeats(pool, product string, size uint64) uint64 {
	record := r.source.pools[pool]
	if r.allotments[record] == nil {
		*core.Entry(&r.allotments, record) = stats.AllotmentsOf(record)
	}
	return r.allotments[record].Seats(product, size)
}
