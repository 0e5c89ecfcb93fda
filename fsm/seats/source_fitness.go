package seats

import (
	"slices"
	"strings"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
)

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
