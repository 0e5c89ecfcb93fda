package seats

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
)

// A pool can take its seats from several contracts. This file decides which of them can serve a request, how many
// seats each has free, and how the request's seats are divided among them. It uses these terms:
//
//   - A line is what a contract grants of one product: a bought quantity, and an overdraft on top of it.
//   - A product may be priced in units. Each of its seats then costs some units of another line. If a seat of
//     "solver" costs 5 "credits", a request for 2 seats takes 10 from the line "credits".
//   - A pool's promise is the part of a line that is set aside for it, so that no other pool can have it.
//   - A pool has a Stock only if it has several contracts or counts units.
//   - A proof shows a program that its seat comes from the cluster for which the vendor signed the contract (rule C6).

// fitness says how well a contract suits a request. A higher value is better.
type fitness int

const (
	lacksProduct fitness = iota
	hasEnded
	hasNotBegun
	lacksRelease // the program was released after the contract's updates ended
	lacksBorrowing
	// A contract with lacksProof serves only if no contract of the pool does better.
	lacksProof
	servesRequest
)

func (t *Tables) fitness(c *contracts.Contract, ask *fsmpb.Checkout) fitness {
	_, granted := c.Doc.Products[ask.Product]
	updatesEnd, hasUpdatesEnd := c.Doc.Updates[ask.Product]
	switch {
	case !granted:
		return lacksProduct
	case c.HasEnded(t.Now):
		return hasEnded
	case t.Now.WallMs < c.StartMs():
		return hasNotBegun
	case hasUpdatesEnd && ask.ReleasedMs >= updatesEnd.UnixMilli():
		return lacksRelease
	case c.BorrowRefusal(ask) != nil:
		return lacksBorrowing
	case ask.Proof && !t.provesFor(c, ask):
		return lacksProof
	}
	return servesRequest
}

// isCloser breaks a tie between two contracts that both have fitness f. It reports whether a misses the request by
// less than b: it ended later, has updates for longer, or allows longer borrows.
func (f fitness) isCloser(a, b *contracts.Contract, product string) bool {
	switch f {
	case hasEnded:
		return a.EndsMs() > b.EndsMs()
	case lacksRelease:
		return b.Doc.Updates[product].Before(a.Doc.Updates[product])
	case lacksBorrowing:
		return a.Doc.Terms[product].Borrow.Days > b.Doc.Terms[product].Borrow.Days
	default:
		return false
	}
}

// leadContract returns the first of a pool's contracts that serves a request. If none does, it
// returns the one that comes closest, so that the denial names what is missing (rule U1).
func (t *Tables) leadContract(p *Pool, ask *fsmpb.Checkout) *contracts.Contract {
	lead := t.LastContract(p)
	if len(p.MoreContracts) == 0 {
		return lead
	}
	// Contracts can define a seat differently, for example per person or per host. The pool uses the definition of the
	// contract that leads for a plain request. Special requirements must not select a contract with another definition.
	var seatDefiner *contracts.Contract
	hasRequirements := ask.ReleasedMs != 0 || ask.BorrowDays != 0 || ask.Proof
	if hasRequirements && t.Follows(rules.SessionsFitTheirSeats) {
		seatDefiner = t.definingContract(p, ask.Product)
	}
	best := lacksProduct
	for _, c := range t.ContractsOfPool(p) {
		if seatDefiner != nil && !SameSeatDefinition(c, seatDefiner, ask.Product) {
			continue
		}
		f := t.fitness(c, ask)
		winsTie := f == best && f.isCloser(c, lead, ask.Product)
		if f > best || winsTie {
			lead = c
			best = f
		}
	}
	return lead
}

// definingContract returns the contract that defines a product's seats in a pool: the lead contract of a request
// without special requirements. For such a request, leadContract doesn't call definingContract again.
func (t *Tables) definingContract(p *Pool, product string) *contracts.Contract {
	if len(p.MoreContracts) == 0 {
		return t.LastContract(p)
	}
	return t.leadContract(p, &fsmpb.Checkout{Product: product})
}

// SameSeatDefinition reports whether a seat of a product means the same in two contracts. Only such seats
// add up.
func SameSeatDefinition(a, b *contracts.Contract, product string) bool {
	x, y := a.Doc.Terms[product], b.Doc.Terms[product]
	return a.Doc.Products[product].Model == b.Doc.Products[product].Model &&
		x.Seat == y.Seat && x.Sessions == y.Sessions && x.Uses == y.Uses
}

// wouldGrant reports whether contract c would grant a request, given the request's lead contract in the pool. This
// is the one rule for charging: it holds at a checkout, when seats move, and when a session joins them.
func (t *Tables) wouldGrant(c, lead *contracts.Contract, ask *fsmpb.Checkout) bool {
	// The contract must be able to serve, and may lack a proof only if the lead contract does no better.
	required := max(t.fitness(lead, ask), lacksProof)
	return t.fitness(c, ask) >= required && SameSeatDefinition(c, lead, ask.Product)
}

// describeGrantingContracts names the contracts of a pool that would grant a request, or returns "" if all would.
func (t *Tables) describeGrantingContracts(p *Pool, ask *fsmpb.Checkout) string {
	if len(p.MoreContracts) == 0 {
		return ""
	}
	lead := t.leadContract(p, ask)
	denies := func(key string) bool { return !t.wouldGrant(t.ContractNamed(key), lead, ask) }
	keys := slices.DeleteFunc(p.Contracts(), denies)
	contractCount := 1 + len(p.MoreContracts)
	if len(keys) == contractCount {
		return ""
	}
	return strings.Join(keys, " and ")
}

// chargeAllows reports whether the contracts to which some seats are charged would grant a request. In a pool with
// one contract, the checkout's other checks have already established that.
func (t *Tables) chargeAllows(p *Pool, held SeatCount, ask *fsmpb.Checkout) bool {
	if len(p.MoreContracts) == 0 {
		return true
	}
	lead := t.leadContract(p, ask)
	list := t.contractsOfCharge(p, held.Charge)
	denies := func(c *contracts.Contract) bool { return !t.wouldGrant(c, lead, ask) }
	if slices.ContainsFunc(list, denies) {
		return false
	}
	if !t.provesFor(lead, ask) {
		return true
	}
	// The request gets a single proof, which must cover all of these contracts.
	return t.provingContractOf(list) != nil
}

// The tiers of a contract's seats, in the order in which a pool takes them. Each includes those
// before it. A customer thus pays for no overdraft while bought seats are idle.
const (
	promisedTier = iota
	boughtTier
	overdraftTier
	tierCount
)

// source counts the seats or units of a product that one contract can give a pool.
type source struct {
	*contracts.Contract
	// unitLine is the product whose units a seat takes, and cost how many. Both are empty for plain seats.
	unitLine string
	cost     uint64
	// free is the amount available now, by tier. capacity is the amount if nothing were in use.
	free     [tierCount]uint64
	capacity uint64
	// leftByOtherPools is the pool's unused promise plus the amount that is neither promised nor in use, within the
	// site's quota.
	leftByOtherPools uint64
	// freeInLine is the free amount, including overdraft, before capSourceAtProductSeats lowers it.
	freeInLine uint64
	// unusedPromise is the amount that the pool has promised and doesn't use.
	unusedPromise uint64
	// borrowUntilMs is the latest end of a borrow for which the contract has room (rule K10). It is 0 unless the
	// request is for a borrow.
	borrowUntilMs int64
	// startsGroup marks the first source of a group; see the type sources.
	startsGroup bool
}

// usableUntilMs returns until when the request can be charged to the source.
func (x source) usableUntilMs() int64 { return cmp.Or(x.borrowUntilMs, x.EndsMs()) }

// newSource works out what a contract can give a pool of a product. cost is the units per seat, or 0.
func (t *Tables) newSource(p *Pool, c *contracts.Contract, product string, cost uint64) source {
	src := source{Contract: c, cost: cost}
	if p.Stock != nil {
		src.unitLine = c.Doc.Terms[product].Uses
	}
	lineName := cmp.Or(src.unitLine, product)
	t.countSourceLine(&src, p, lineName)
	src.freeInLine = src.free[overdraftTier]
	if pricedInUnits := lineName != product; pricedInUnits {
		t.capSourceAtProductSeats(&src, product)
	}
	return src
}

// countSourceLine sets the amounts that a pool can get from one line of the source's contract.
// contracts.Excess(a, b) is a - b, but never less than 0.
func (t *Tables) countSourceLine(src *source, p *Pool, lineName string) {
	key := src.Key()
	line, _ := src.ProductLine(lineName)
	allPools := t.UseOfLine(key, lineName)
	promised := p.PromiseIn(key, lineName)
	used := t.UseOf(p).usedOfLine(key, lineName)
	// At a site with a quota, the pool has no more than it was allotted (rule P8).
	quota := uint64(math.MaxInt64)
	if t.HasSiteQuota(key, p.Site) {
		quota = p.allotted(key, lineName)
	}
	withOverdraft := line.Quantity + line.Overdraft
	promisedToNoPool := contracts.Excess(withOverdraft, allPools.promised)
	src.capacity = min(promised+promisedToNoPool, withOverdraft, quota)
	src.unusedPromise = contracts.Excess(promised, used)

	// Beyond its promise, the pool can have whatever is neither promised nor in use, up to its quota.
	usedBeyondPromises := t.usedBeyondPromises(allPools)
	claimed := allPools.promised + usedBeyondPromises
	unusedQuota := contracts.Excess(quota, used)
	leftOfBought := min(src.unusedPromise+contracts.Excess(line.Quantity, claimed), unusedQuota)
	src.leftByOtherPools = min(src.unusedPromise+contracts.Excess(withOverdraft, claimed), unusedQuota)

	// Whatever was promised, all pools together must stay within the line.
	unusedBought := contracts.Excess(line.Quantity, allPools.Used)
	src.free[promisedTier] = min(src.unusedPromise, unusedBought)
	src.free[boughtTier] = min(leftOfBought, unusedBought)
	src.free[overdraftTier] = min(src.leftByOtherPools, contracts.Excess(withOverdraft, allPools.Used))
}

// capSourceAtProductSeats lowers a source's units if the contract also limits the product's number of seats.
func (t *Tables) capSourceAtProductSeats(src *source, product string) {
	line, _ := src.ProductLine(product)
	if line.Quantity == 0 {
		return
	}
	const maxSeats = math.MaxInt32 // keeps the multiplication from overflowing
	inUnits := func(seats uint64) uint64 { return min(seats, maxSeats) * src.cost }
	used := t.UseOfLine(src.Key(), product).Used
	withOverdraft := line.Quantity + line.Overdraft
	byTier := [tierCount]uint64{promisedTier: line.Quantity, boughtTier: line.Quantity, overdraftTier: withOverdraft}
	for tier, quantity := range byTier {
		src.free[tier] = min(src.free[tier], inUnits(contracts.Excess(quantity, used)))
	}
	src.capacity = min(src.capacity, inUnits(withOverdraft))
}

// sources holds the contracts that serve a request, arranged in groups. A request takes all its seats from one group.
// If a seat costs 5 units in contracts A and C, and 8 in B, the list is A, C, B, and A and B each start a group. The
// same type holds the whole list or a single group.
type sources []source

// sourcesFor appends the sources of a request to an empty list, grouped by what a seat costs, and by what one
// proof can cover. The group of the lead contract comes first.
func (t *Tables) sourcesFor(p *Pool, ask *fsmpb.Checkout, list sources) sources {
	lead := t.leadContract(p, ask)
	if p.Stock == nil {
		return append(list, t.newSource(p, lead, ask.Product, 0))
	}
	for _, c := range t.ContractsOfPool(p) {
		if !t.wouldGrant(c, lead, ask) {
			continue
		}
		src := t.newSource(p, c, ask.Product, c.Doc.Terms[ask.Product].Cost)
		if ask.BorrowDays > 0 {
			src.borrowUntilMs = t.latestBorrowEndAtSource(src, ask)
		}
		needsOtherProof := func(other source) bool {
			return t.provesFor(lead, ask) && t.provingContractOf([]*contracts.Contract{c, other.Contract}) == nil
		}
		list = list.insertInGroup(src, needsOtherProof)
	}
	return list
}

// latestBorrowEndAtSource returns until when a source alone has room for all the seats that a request wants to borrow.
// That is the end of its contract, or an earlier time at which the contract shrinks too far.
func (t *Tables) latestBorrowEndAtSource(src source, ask *fsmpb.Checkout) int64 {
	group := sources{src}
	pricing := group.charge(nil) // only the units and the cost, without amounts
	neededByLine := contractLinesOf(ask.Product, pricing, group.amountNeeded(ask))
	return t.roomUntilMs(src.Contract, neededByLine, src.EndsMs())
}

// insertInGroup inserts src at the end of the first group that has the same cost and no conflicting source. If there
// is no such group, src starts a new one at the end.
func (g sources) insertInGroup(src source, conflicts func(source) bool) sources {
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

// groups yields each group.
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

// amountNeeded returns what a request takes of a group, in seats or units.
func (g sources) amountNeeded(ask *fsmpb.Checkout) uint64 { return ask.Count * max(g[0].cost, 1) }

// charge returns the record of seats that are charged to a group. parts has each contract's amount.
func (g sources) charge(parts base.Quantities) *fsmpb.Charge {
	return &fsmpb.Charge{Contracts: parts.Proto(), Units: g[0].unitLine, Cost: g[0].cost}
}

func (g sources) capacity() uint64 { return lists.Sum(g, func(x source) uint64 { return x.capacity }) }

func (g sources) free(tier int) uint64 {
	return lists.Sum(g, func(x source) uint64 { return x.free[tier] })
}

// tierFor returns the first tier in which n seats or units are free. If there is none, it returns the number of tiers.
func (g sources) tierFor(n uint64) (tier int) {
	for tier < tierCount && g.free(tier) < n {
		tier++
	}
	return tier
}

// split divides n among the sources, using no tier beyond lastTier. It prefers a single contract that has all n.
// It returns nil if the sources have too little.
func (g sources) split(n uint64, lastTier int) (parts base.Quantities) {
	if g.free(lastTier) < n {
		return nil
	}
	// Never use a contract's overdraft just to keep the seats in one contract.
	singleTier := min(g.tierFor(n), boughtTier)
	hasAll := func(src source) bool { return src.free[singleTier] >= n }
	if i := slices.IndexFunc(g, hasAll); i >= 0 {
		return base.Quantities{{Name: g[i].Key(), N: n}}
	}
	// Use up each tier of all contracts before the next tier.
	missing := n
	for tier := range tierCount {
		for _, src := range g {
			alreadyTaken := parts.Get(src.Key())
			more := min(missing, src.free[tier]-alreadyTaken)
			parts = parts.Plus(base.Quantities{{Name: src.Key(), N: more}})
			missing -= more
		}
	}
	return parts
}

// lastingUntil returns the sources whose contracts last until the given time.
func (g sources) lastingUntil(untilMs int64) sources {
	return slices.DeleteFunc(slices.Clone(g), func(x source) bool { return x.usableUntilMs() < untilMs })
}

// splitUntil is like split, but prefers the contracts that last until the given time.
func (g sources) splitUntil(n uint64, untilMs int64) base.Quantities {
	if parts := g.lastingUntil(untilMs).split(n, boughtTier); parts != nil {
		return parts
	}
	return g.split(n, overdraftTier)
}
