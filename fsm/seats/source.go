package seats

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// This part counts how many seats one contract can give a pool.
//
// A line is what a contract grants of one product: a bought quantity, and an overdraft on top of it. Each pool is
// allotted a part of the line. That part is set aside for it as its promise, unless it is a shared pool, whose promise
// is 0.
//
// For example, a line has 10 bought seats and an overdraft of 2, and promises 4 seats to pool A and 3 to pool B. That
// leaves 3 bought seats for anybody. If A uses 1 seat, its source has:
//
//	free[promisedTier]   3  its unused promise
//	free[boughtTier]     6  plus the 3 that are promised to nobody
//	free[overdraftTier]  8  plus the overdraft
//	capacity             9  plus the seat in use
//
// A product may be priced in units of another line. If a seat of "solver" costs 5 "credits", a request for 2 seats
// takes 10 from the line "credits".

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
	// leftByOtherPools and freeInLine are free[overdraftTier] at earlier stages, and show what causes a shortage.
	// leftByOtherPools allows only for what the pools use or were promised, and for the site's quota.
	leftByOtherPools uint64
	// freeInLine also allows for the line's total, but not yet for capSourceAtProductSeats.
	freeInLine uint64
	// unusedPromise is the amount that is promised to the pool, but not in use.
	unusedPromise uint64
	// borrowUntilMs is the latest end of a borrow for which the contract has room (rule K10). It is 0 unless the
	// request is for a borrow.
	borrowUntilMs int64
	// startsGroup marks the first source of a group.
	startsGroup bool
}

// usableUntilMs returns until when the request can be charged to the source.
func (x source) usableUntilMs() int64 { return cmp.Or(x.borrowUntilMs, x.EndsMs()) }

// newSource works out what a contract can give a pool of a product. cost is the units per seat, or 0.
func (t *Tables) newSource(p *Pool, c *contracts.Contract, product string, cost uint64) source {
	src := source{Contract: c, cost: cost}
	if p.Stock != nil { // simple pools have no Stock (a plan of their allotments), and never count units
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

	// Promises can exceed a line that has shrunk. If it falls to 2 bought seats, A's unused promise is 3, but only 1
	// bought seat is left. So limit each tier to what the line really has.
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

// A pool can take its seats from several contracts: its first one, and MoreContracts. This file decides which of them
// may serve a checkout request (ask). Suppose that Ann starts release 2025, and the pool lists these contracts:
//
//	   a seat is   covers      role
//	A  per person  up to 2024  defining contract: the first that suits a plain request, so seats are per person
//	B  per host    up to 2025  can't serve, because it defines a seat differently
//	C  per person  up to 2025  lead contract: the first that suits Ann's request best
//	D  per person  up to 2025  may serve too, because it is as good as the lead
//
// A plain request names only a product: it has no release date, and asks for neither a borrow nor a proof.
//
// A program can ask for a proof that its seat comes from the cluster for which the vendor signed the contract (rule
// C6). Not every contract can give such a proof.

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

// fitness rates a contract by the first requirement of a request that it fails.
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
	// The default is the contract that ends last. It stays the lead if it is the only one, or none has the product.
	lead := t.LastContract(p)
	if len(p.MoreContracts) == 0 {
		return lead
	}
	// Find A first, in order to skip B. A plain request omits this step, and so do old log entries, for which HasRule
	// is false.
	var seatDefiner *contracts.Contract
	hasRequirements := ask.ReleasedMs != 0 || ask.BorrowDays != 0 || ask.Proof
	if hasRequirements && t.HasRule(rules.SessionsFitTheirSeats) {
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

// definingContract returns the contract that defines a product's seats in a pool: the lead contract of a plain request.
// For such a request, leadContract doesn't call definingContract again.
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
		return true // the request gets no proof
	}
	// The request gets a single proof, which must cover all of these contracts.
	return t.provingContractOf(list) != nil
}

// This part divides the seats of a checkout request (ask) among a pool's contracts. A source is what one contract can
// give. Its amounts are in seats or, if each seat costs some units such as credits, in those units.
//
// A source's free amount has three tiers, each of which includes the ones before it. With two contracts:
//
//	                     A  C
//	free[promisedTier]   1  2  the seats that are set aside for this pool
//	free[boughtTier]     3  2  plus the other bought seats
//	free[overdraftTier]  6  2  plus what the vendor allows beyond the purchase
//
// A request for 2 seats takes both from C. A request for 5 takes 3 from A and 2 from C, which avoids the overdraft.

// sources holds the contracts that serve a request, arranged in groups. A request takes all its seats from one group.
// If a seat costs 5 units in contracts A and C, and 8 in B, the list is A, C, B, and A and B each start a group. The
// same type holds the whole list or a single group.
type sources []source

// sourcesFor returns the sources of a request, in groups. list is an empty buffer for the result. The lead contract is
// the pool's first one that suits the request best. Other contracts take part only if they suit it equally well.
func (t *Tables) sourcesFor(p *Pool, ask *fsmpb.Checkout, list sources) sources {
	lead := t.leadContract(p, ask)
	if p.Stock == nil { // a simple pool, with one contract and no units
		return append(list, t.newSource(p, lead, ask.Product, 0)) // a seat costs 0 units
	}
	for _, c := range t.ContractsOfPool(p) {
		if !t.wouldGrant(c, lead, ask) {
			continue
		}
		src := t.newSource(p, c, ask.Product, c.Doc.Terms[ask.Product].Cost)
		if ask.BorrowDays > 0 {
			src.borrowUntilMs = t.latestBorrowEndAtSource(src, ask)
		}
		// A program can ask for a signed proof of its license, and a response has only one. So if this request gets a
		// proof (provesFor), two contracts can be in one group only if the proof of one covers both.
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
	// A contract has a quantity, or line, for each product. Two seats of cad at 5 credits each need room in two lines:
	// 2 in cad and 10 in credits.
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
	// Use up each tier of all contracts before the next tier. The first check ensures that nothing is missing after
	// lastTier.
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

// A charge says which contracts the seats of a lease or an offer come from. Seats without a charge belong to their
// pool's first contract, Pool.Contract.
//
// A product may be priced in units, and its charge then counts units instead of seats. For example, 2 seats at a cost
// of 5 are 10 units, of which 7 may be charged to one contract and 3 to another.
//
// A line is one product of a contract.

// Weight returns what the seats of a lease take from their pool: their units, or else their number.
func Weight(l *fsmpb.LeaseRecord) uint64 { return l.GetCount() * max(l.GetCharge().GetCost(), 1) }

// ChargedTo returns how much of a charge falls on each contract. Without a charge, all n seats fall on the pool's
// first contract.
func (p *Pool) ChargedTo(charge *fsmpb.Charge, n uint64) []*fsmpb.Quantity {
	if charge == nil {
		return []*fsmpb.Quantity{{Name: p.Contract, N: n}}
	}
	return charge.Contracts
}

// contractsOfCharge returns the contracts of a charge in a pool. There is at least one. Where their
// terms differ, the strictest apply (rule U1).
func (t *Tables) contractsOfCharge(p *Pool, charge *fsmpb.Charge) []*contracts.Contract {
	contractOf := func(x *fsmpb.Quantity) *contracts.Contract { return t.ContractNamed(x.Name) }
	const anyCount = 0 // only the names of the contracts matter
	return lists.Map(p.ChargedTo(charge, anyCount), contractOf)
}

// heldUntilMs returns when seats with this charge must end, unless they move to another contract: at the end of the
// pool or of one of the charged contracts, whichever comes first (rules C5, P3).
func (t *Tables) heldUntilMs(p *Pool, charge *fsmpb.Charge) int64 {
	if charge == nil {
		return p.endsMs(t.ContractNamed(p.Contract))
	}
	ends := int64(math.MaxInt64)
	for _, c := range t.contractsOfCharge(p, charge) {
		ends = min(ends, p.endsMs(c))
	}
	return ends
}

// findContractsOfCharge is like contractsOfCharge, for a charge from the outcome of an earlier command. It returns nil
// if the pool or one of the contracts no longer exists.
func (t *Tables) findContractsOfCharge(pool string, charge *fsmpb.Charge) []*contracts.Contract {
	p, refusal := t.findPool(pool)
	if refusal != nil || slices.Contains(t.contractsOfCharge(p, charge), nil) {
		return nil
	}
	return t.contractsOfCharge(p, charge)
}

// lineKey names a line of a contract in PoolUse.chargedByLine.
func lineKey(contract, line string) string { return contract + " " + line }

// usedOfLine returns how much of a contract's line is in use in a pool. u.chargedByLine counts only the seats that have
// a charge, so the seats without one are added for the pool's first contract.
func (u *PoolUse) usedOfLine(contract, line string) (n uint64) {
	if len(u.chargedByLine) > 0 {
		n = u.chargedByLine.Get(lineKey(contract, line))
	}
	counts := u.ofProduct(line)
	if contract == u.Pool.Contract {
		withoutCharge := counts.Used - counts.usedWithCharge
		n += withoutCharge
	}
	return n
}

// usedByLine returns usedOfLine for every line that is in use, by lineKey.
func (u *PoolUse) usedByLine() base.Quantities {
	all := u.chargedByLine
	for _, counts := range u.Products {
		key := lineKey(u.Pool.Contract, counts.Product)
		withoutCharge := counts.Used - counts.usedWithCharge
		all = all.Plus(base.Quantities{{Name: key, N: withoutCharge}})
	}
	return all
}

// eachUsedLine visits the lines that are in use in a pool, in order.
func (u *PoolUse) eachUsedLine(visit func(contract, line string, used uint64)) {
	for _, x := range u.usedByLine() {
		contract, line, _ := strings.Cut(x.Name, " ")
		visit(contract, line, x.N)
	}
}

// CheckCharges refuses a snapshot in which a pool has seats of a contract that is not its own.
func (u *PoolUse) CheckCharges() (err error) {
	u.eachUsedLine(func(contract, _ string, _ uint64) {
		if !u.Pool.DrawsOn(contract) {
			err = store.Damaged(
				fmt.Errorf("pool %s has seats of contract %q, which is not one of its own", u.Pool.Name, contract))
		}
	})
	return err
}

// seatsIn converts n, one contract's part of a charge, to seats. It rounds up, so a seat whose units come from two
// contracts counts as a seat in both.
func seatsIn(charge *fsmpb.Charge, n uint64) uint64 {
	cost := max(charge.GetCost(), 1)
	return (n + cost - 1) / cost
}

// mayCountUnits reports whether a pool can have products that are priced in units. Such a pool always has a Stock,
// the record of what each contract gives it.
func (p *Pool) mayCountUnits() bool { return p.Stock != nil }

// restateInUnits adapts a denial for lack of seats to a product that is priced in units (rule U2). It adds the cost of
// a seat to the denial's facts, and converts the requested amount to units. Other refusals stay as they are.
func (r *Request) restateInUnits(refusal *fsmpb.Refusal) *fsmpb.Refusal {
	if refusal == nil || r.pool == nil || !r.pool.mayCountUnits() {
		return refusal
	}
	cost := cmp.Or(r.unitsPerSeat, r.contract.Doc.Terms[r.Ask.Product].Cost)
	if cost == 0 {
		return refusal // the product is not priced in units
	}
	code := refusals.Code(refusal.Code)
	switch {
	case code == refusals.CountAboveLimit:
		// This denial stays in seats, and only gains the cost.
	case code.Is(refusals.CountsUnits):
		units := int64(r.Ask.Count * cost) //nolint:gosec // G115: at most 10^18
		refusals.Fact(refusal, "asked").Value = &fsmpb.Fact_Number{Number: units}
	default:
		return refusal
	}
	costFacts := refusals.New("", "cost", cost).Facts // New serves only to encode the fact
	refusal.Facts = append(refusal.Facts, costFacts...)
	return refusal
}

// unitsOf returns the units that a queued request waits for or is offered, or 0 if its product isn't priced in units.
func (t *Tables) unitsOf(p *Pool, ticket *Ticket) uint64 {
	switch {
	case !p.mayCountUnits():
		return 0
	case ticket.Offered:
		return ticket.Held.seats() * ticket.Held.Charge.GetCost()
	}
	terms := t.leadContract(p, ticket.Ask).Doc.Terms[ticket.Ask.Product]
	return ticket.Ask.Count * terms.Cost
}

// UnitsOf returns the product whose units a meter (a monthly usage record) counts. ok is false if the meter counts
// seats.
func (m *Meter) UnitsOf() (product string, ok bool) {
	return strings.CutSuffix(m.Product, contracts.UnitsSuffix)
}
