package seats

import (
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
)

// This file divides the seats of a checkout request (ask) among a pool's contracts. A source is what one contract can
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
