package seats

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
)

// A user can ask to borrow a seat for offline use for as long as possible. This file turns that into a number of days.

// chooseBorrowDays handles a request for MaxCheckoutDays, which means "as long as possible". It replaces ask.BorrowDays
// by the number that gets the best answer in the pool (rule K4), and reports whether it has done so. It tries each
// contract's limit, because the most generous contract may have no free seat.
func (s *State) chooseBorrowDays(ask *fsmpb.Checkout, actor string) bool {
	if ask.BorrowDays != MaxCheckoutDays || !s.HasRule(rules.BorrowsLastAsAllowed) {
		return false
	}
	p, refusal := s.findPool(ask.Pool)
	if refusal != nil {
		return false
	}
	ask.BorrowDays = s.bestBorrowDays(ask, actor, s.borrowDayLimits(p, ask.Product))
	return true
}

// borrowDayLimits returns for how many days each of a pool's contracts lets a product be borrowed from the pool. The
// list is sorted, and has no duplicates.
func (s *State) borrowDayLimits(p *Pool, product string) []uint32 {
	var limits []uint32
	for _, c := range s.ContractsOfPool(p) {
		days := p.Product(product).GetMaxCheckoutDays()
		if terms := c.Doc.Terms[product].Borrow; terms != nil {
			days = min(days, terms.Days)
		}
		// If borrowing is forbidden, ask for one day to get the denial that says so.
		limits = append(limits, max(days, 1))
	}
	return lists.SortedSet(limits)
}

// bestBorrowDays tries the checkout with each of the sorted limits, and returns the one with the best result. It
// overwrites ask.BorrowDays for each try.
func (s *State) bestBorrowDays(ask *fsmpb.Checkout, actor string, limits []uint32) uint32 {
	chosen := limits[0]
	if len(limits) == 1 {
		return chosen
	}
	best := poolRating{merit: unrated}
	for _, days := range limits {
		ask.BorrowDays = days
		r := &Request{Tables: s.Tables, Ask: ask, apiToken: s.TokenWithLimits(actor)}
		if rating := r.ratePool(); rating.isBetterThan(best) {
			best = rating
			chosen = ask.BorrowDays
		}
	}
	return chosen
}
