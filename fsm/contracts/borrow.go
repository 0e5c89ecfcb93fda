package contracts

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
)

// BorrowRefusal denies a checkout that borrows a seat against the vendor's terms (rule C8).
func (c *Contract) BorrowRefusal(request *fsmpb.Checkout) *fsmpb.Refusal {
	product := request.Product
	days := request.BorrowDays
	if days == 0 {
		return nil // the checkout is not a borrow
	}
	terms := c.Doc.Terms[product].Borrow
	switch {
	case request.Fingerprint == "" && c.RequiresMachineLock(product):
		return refusals.New(refusals.BorrowNeedsLock, "contract", c.Key(), "product", product)
	case terms == nil || days <= terms.Days:
		return nil
	case terms.Days == 0:
		return refusals.New(refusals.BorrowForbidden, "contract", c.Key(), "product", product)
	default:
		return refusals.New(refusals.BorrowBeyondTerms, "contract", c.Key(), "product", product,
			"days", uint64(days), "max", uint64(terms.Days))
	}
}

// RequiresMachineLock reports whether borrowing a product needs the fingerprint of a machine. It does if the vendor
// limits how often a borrowed seat may move to another machine (rule C8).
func (c *Contract) RequiresMachineLock(product string) bool {
	terms := c.Doc.Terms[product].Borrow
	return terms != nil && terms.Moves != nil
}

// ReturnPolicy says how strictly a contract limits early returns of borrowed seats. A higher value is
// stricter.
type ReturnPolicy int

const (
	// ReturnsFree allows any number of early returns.
	ReturnsFree ReturnPolicy = iota
	// ReturnsCounted allows a limited number of early returns in twelve months. The contract's term "moves" sets it.
	ReturnsCounted
	// ReturnsNever allows none.
	ReturnsNever
)

// ReturnPolicy returns how the contract limits early returns of a product's borrowed seats (rule C8).
func (c *Contract) ReturnPolicy(product string) ReturnPolicy {
	terms := c.Doc.Terms[product].Borrow
	switch {
	case terms == nil:
		return ReturnsFree
	case terms.Moves != nil:
		// Moves limits early returns as well as moves to another machine, and overrides EarlyReturn.
		if *terms.Moves > 0 {
			return ReturnsCounted
		}
		return ReturnsNever
	case terms.EarlyReturn:
		return ReturnsFree
	}
	return ReturnsNever
}
