package seats

import (
	"cmp"
	"math"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/rules"
)

// The tiers of a contract's seats, in the order in which a pool takes them. Each includes those before it, so a
// customer pays for no overdraft while bought seats are idle. If a line has 10 bought seats and an overdraft of 2, and
// promises 4 seats to this pool and 3 to another, and this pool uses 1:
const (
	promisedTier  = iota // 3 are free: the unused promise
	boughtTier           // 6, with those that are promised to nobody
	overdraftTier        // 8
	tierCount
)

type source struct {
	*contracts.Contract
	// unitLine is the line whose units a seat takes, and cost how many. Both are empty for plain seats.
	unitLine string
	cost     uint64
	// free is the amount available now, by tier. capacity is the amount if nothing were in use.
	free     [tierCount]uint64
	capacity uint64
	// These are free[overdraftTier] at earlier stages, and show what causes a shortage. leftByOtherPools allows only
	// for what pools use or were promised, and for the site's quota. freeInLine also allows for the line's total, but
	// not yet for a limit on the seats of a product that is priced in units.
	leftByOtherPools, freeInLine uint64
	unusedPromise                uint64
	// borrowUntilMs is the latest end of the requested borrow for which the contract has room (rule K10), or 0.
	borrowUntilMs int64
	startsGroup   bool
}

func (x source) usableUntilMs() int64 { return cmp.Or(x.borrowUntilMs, x.EndsMs()) }

// newSource works out what a contract can give a pool of a product. cost is the units per seat, or 0.
func (t *Tables) newSource(p *pools.Pool, c *contracts.Contract, product string, cost uint64) source {
	src := source{Contract: c, cost: cost}
	if p.Stock != nil {
		src.unitLine = c.Doc.Terms[product].Uses
	}
	key, lineName := c.Key(), cmp.Or(src.unitLine, product)
	line, _ := c.ProductLine(lineName)
	allPools := t.UseOfLine(key, lineName)
	promised := p.PromiseIn(key, lineName)
	used := t.UseOf(p).UsedOfLine(key, lineName)
	quota := uint64(math.MaxInt64)
	if t.HasSiteQuota(key, p.Site) {
		quota = p.Allotted(key, lineName) // rule P8
	}
	withOverdraft := line.Quantity + line.Overdraft
	src.capacity = min(promised+contracts.Excess(withOverdraft, allPools.Promised), withOverdraft, quota)
	src.unusedPromise = contracts.Excess(promised, used)

	// Beyond its promise, the pool can have whatever is neither promised nor in use, up to its quota.
	taken := allPools.Promised + t.UsedBeyondPromises(allPools)
	unusedQuota := contracts.Excess(quota, used)
	leftOfBought := min(src.unusedPromise+contracts.Excess(line.Quantity, taken), unusedQuota)
	src.leftByOtherPools = min(src.unusedPromise+contracts.Excess(withOverdraft, taken), unusedQuota)

	// Promises can exceed a line that has shrunk, so limit each tier to what the line really has.
	unusedBought := contracts.Excess(line.Quantity, allPools.Used)
	src.freeInLine = min(src.leftByOtherPools, contracts.Excess(withOverdraft, allPools.Used))
	src.free = [tierCount]uint64{min(src.unusedPromise, unusedBought), min(leftOfBought, unusedBought), src.freeInLine}
	if lineName == product {
		return src
	}

	// The contract may also limit the number of seats of a product that is priced in units.
	if own, _ := c.ProductLine(product); own.Quantity > 0 {
		inUnits := func(seats uint64) uint64 { return min(seats, math.MaxInt32) * cost } // it must not overflow
		seatsUsed := t.UseOfLine(key, product).Used
		for tier, quantity := range [tierCount]uint64{own.Quantity, own.Quantity, own.Quantity + own.Overdraft} {
			src.free[tier] = min(src.free[tier], inUnits(contracts.Excess(quantity, seatsUsed)))
		}
		src.capacity = min(src.capacity, inUnits(own.Quantity+own.Overdraft))
	}
	return src
}

// chargeAllows reports whether the contracts to which some seats are charged would grant a request, and one proof
// covers them all if it gets any. In a pool with one contract, the request's conditions have established that.
func (t *Tables) chargeAllows(p *pools.Pool, held pools.SeatCount, ask *fsmpb.Checkout) bool {
	if len(p.MoreContracts) == 0 {
		return true
	}
	lead := t.LeadContract(p, ask)
	list := t.ContractsOfCharge(p, held.Charge)
	denies := func(c *contracts.Contract) bool { return !t.WouldGrant(c, lead, ask) }
	return !slices.ContainsFunc(list, denies) && (!t.ProvesFor(lead, ask) || t.ProvingContractOf(list) != nil)
}

// leastCapableFirst returns a pool's contracts in the order in which a request takes their seats (rule U4). That is the
// pool's order, except that a purchase goes before those that allow more, whose seats other requests may need.
func (t *Tables) leastCapableFirst(p *pools.Pool, product string) []*contracts.Contract {
	list := t.ContractsOfPool(p)
	if len(list) == 1 || !t.HasRule(rules.LeasesMakeRoom) {
		return list
	}
	if t.HasRule(rules.CommandsReachFewTickets) && contracts.AllowTheSame(list) {
		return list
	}
	first := t.CapabilityOf(list[0], product)
	if !slices.ContainsFunc(list[1:], func(c *contracts.Contract) bool { return t.CapabilityOf(c, product) != first }) {
		return list
	}
	if t.HasRule(rules.CommandsReachFewTickets) {
		list = slices.DeleteFunc(list, func(c *contracts.Contract) bool { return c.Doc.Products[product].Model == "" })
	}

	capabilities := lists.Map(list, func(c *contracts.Contract) contracts.Capability {
		return t.CapabilityOf(c, product)
	})
	alike := true // so far
	for i, c := range list {
		own := capabilities[i]
		alike = alike && own == capabilities[0]
		if alike {
			continue
		}
		if at := slices.IndexFunc(capabilities[:i], own.IsBelow); at >= 0 && !t.YieldsToPurchases(c) {
			copy(list[at+1:], list[at:i])
			copy(capabilities[at+1:], capabilities[at:i])
			list[at], capabilities[at] = c, own
		}
	}
	return list
}

// sources holds the contracts that serve a request, in groups, or else a single group. A request takes all its seats
// from one group. If a seat costs 5 units in contracts A and C, and 8 in B, the list is A, C, B, and A and B each start
// a group.
type sources []source

func (t *Tables) sourcesFor(p *pools.Pool, ask *fsmpb.Checkout) sources {
	return t.sourcesUnder(p, t.LeadContract(p, ask), ask)
}

func (t *Tables) sourcesUnder(p *pools.Pool, lead *contracts.Contract, ask *fsmpb.Checkout) sources {
	return t.sourcesUpTo(p, lead, ask, func(source) bool { return false })
}

// sourcesUpTo stops at a source that is enough, unless it has already found several groups.
func (t *Tables) sourcesUpTo(
	p *pools.Pool, lead *contracts.Contract, ask *fsmpb.Checkout, enough func(source) bool,
) sources {
	if p.Stock == nil {
		return sources{t.newSource(p, lead, ask.Product, 0)}
	}
	requirement, needsProof := t.RequirementOf(lead, ask), t.ProvesFor(lead, ask)

	var list sources
	isOneGroup := true
	for _, c := range t.leastCapableFirst(p, ask.Product) {
		if !t.Meets(c, requirement) {
			continue
		}
		src := t.newSource(p, c, ask.Product, c.Doc.Terms[ask.Product].Cost)
		if ask.BorrowDays > 0 {
			alone := sources{src}
			needed := contractLinesOf(ask.Product, alone.charge(nil), alone.amountNeeded(ask))
			src.borrowUntilMs = t.roomUntilMs(c, needed, c.EndsMs())
		}

		list = t.addToGroup(list, src, needsProof)
		isOneGroup = isOneGroup && (len(list) == 1 || !list[len(list)-1].startsGroup)
		if isOneGroup && enough(src) {
			break
		}
	}
	return list
}

func (t *Tables) addToGroup(g sources, src source, needsProof bool) sources {
	// Purchases are mostly alike, and a contract belongs to the same group as its like.
	if n := len(g); n > 0 && g[n-1].cost == src.cost && (!needsProof || g[n-1].Signer == src.Signer) {
		return append(g, src)
	}

	// A response has only one proof, which must cover all contracts of the group.
	conflicts := func(other source) bool {
		return needsProof && t.ProvingContractOf([]*contracts.Contract{src.Contract, other.Contract}) == nil
	}
	src.startsGroup = true
	position := 0
	for group := range g.groups {
		position += len(group)
		if group[0].cost == src.cost && !slices.ContainsFunc(group, conflicts) {
			src.startsGroup = false
			break
		}
	}
	return slices.Insert(g, position, src)
}

func (g sources) groups(yield func(sources) bool) {
	start := 0
	for end := 1; end <= len(g); end++ {
		if end == len(g) || g[end].startsGroup {
			if !yield(g[start:end]) {
				return
			}
			start = end
		}
	}
}

func (g sources) groupsWhere(passes func(sources) bool) (list sources) {
	for group := range g.groups {
		if passes(group) {
			list = append(list, group...)
		}
	}
	return list
}

func (g sources) amountNeeded(ask *fsmpb.Checkout) uint64 { return ask.Count * max(g[0].cost, 1) }

func (g sources) charge(parts base.Quantities) *fsmpb.Charge {
	return &fsmpb.Charge{Contracts: parts.Proto(), Units: g[0].unitLine, Cost: g[0].cost}
}

func (g sources) capacity() uint64 { return lists.Sum(g, func(x source) uint64 { return x.capacity }) }

func (g sources) free(tier int) uint64 {
	return lists.Sum(g, func(x source) uint64 { return x.free[tier] })
}

func (g sources) tierFor(weight uint64) (tier int) {
	for tier < tierCount && g.free(tier) < weight {
		tier++
	}
	return tier
}

// split divides a weight among the sources, using no tier beyond lastTier. It returns nil if they have too little.
func (g sources) split(weight uint64, lastTier int) (parts base.Quantities) {
	if g.free(lastTier) < weight {
		return nil
	}
	// Prefer a single contract, but never use its overdraft for that.
	singleTier := min(g.tierFor(weight), boughtTier)
	if i := slices.IndexFunc(g, func(src source) bool { return src.free[singleTier] >= weight }); i >= 0 {
		return base.Quantities{{Name: g[i].Key(), N: weight}}
	}
	// Use up each tier of all contracts before the next.
	parts = lists.Map(g, func(src source) base.Quantity { return base.Quantity{Name: src.Key()} })
	missing := weight
	for tier := range tierCount {
		for i, src := range g {
			more := min(missing, src.free[tier]-parts[i].N)
			parts[i].N += more
			missing -= more
		}
	}
	parts = slices.DeleteFunc(parts, func(x base.Quantity) bool { return x.N == 0 })
	slices.SortFunc(parts, func(a, b base.Quantity) int { return cmp.Compare(a.Name, b.Name) })
	return parts
}

func (g sources) lastingUntil(untilMs int64) sources {
	endsEarlier := func(x source) bool { return x.usableUntilMs() < untilMs }
	if !slices.ContainsFunc(g, endsEarlier) {
		return g
	}
	return slices.DeleteFunc(slices.Clone(g), endsEarlier)
}
