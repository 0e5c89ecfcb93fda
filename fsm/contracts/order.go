package contracts

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// A contract keeps the references of its orders, for whoever signs the next revision (rules M11, M14).

// MaxOrderReferences is how many orders a contract remembers: twenty years of monthly payments.
const MaxOrderReferences = 250

// OrdersRevision returns a number that changes with each revision and each order of a customer's contracts.
func (t *Tables) OrdersRevision(customer string) uint64 {
	var all []byte
	for _, c := range t.CustomerContracts(customer) {
		all = fmt.Appendf(all, "%s %d %q\n", c.Key(), t.HighestRevisionNumber(c), c.lastReference())
	}
	return store.AsRevision(store.Hash64(string(all)))
}

func (c *Contract) lastReference() string {
	known := c.Order.GetReferences()
	return cmp.Or(known[max(len(known)-1, 0):]...)
}

// HasOrder reports whether the contract already has an order's revision, next, and its reference. c may be nil.
func (c *Contract) HasOrder(next *Contract, order *fsmpb.Order) bool {
	reference := cmp.Or(order.References...)
	for x := c; x != nil; x = x.Next {
		if signed.Payload(x.Document) == signed.Payload(next.Document) {
			return reference == "" || slices.Contains(c.Order.GetReferences(), reference)
		}
	}
	return false
}

// OvertakenOrderRefusal refuses an order if the customer's contracts have changed since the seller read them. The
// revision's number can't show that: two payments for one seat each would be signed as the same document.
func (t *Tables) OvertakenOrderRefusal(next *Contract, order *fsmpb.Order) *fsmpb.Refusal {
	present := t.ContractNamed(next.Key())
	if order.PreparedFrom == 0 || order.PreparedFrom == t.OrdersRevision(t.CustomerFor(next)) ||
		present.HasOrder(next, order) {
		return nil
	}
	return refusals.New(refusals.OrderOvertaken, "contract", next.Key())
}

// RecordOrder stores a new order's reference and purchase with its contract.
func (s *State) RecordOrder(key string, order *fsmpb.Order) {
	c := store.Edit(s.ContractNamed(key))
	references := order.References
	if slices.Contains(c.Order.GetReferences(), cmp.Or(references...)) {
		references = nil
	}
	if len(references)+len(order.Purchases) == 0 {
		return
	}

	c.Order = store.Clone(cmp.Or(c.Order, new(fsmpb.Order)))
	c.Order.References = latestOrders(c.Order.References, references)
	c.Order.Purchases = latestOrders(c.Order.Purchases, order.Purchases)
	if c.Doc.Sale != nil {
		c.Order.Purchases = nil // the signed orders have taken their place
	}
	s.SetContract(c)
}

// RecordShop notes who has brought the revision next: the named shop, or with "" anybody else. old is the contract from
// before, or nil. A shop's contract stays the shop's when an operator revises it, so that a subscription goes on,
// unless the revision adds a product or an area, which the shop hasn't sold (rule M10).
func (s *State) RecordShop(old, next *Contract, shop string) {
	if !s.HasRule(rules.ContractsKnowTheirShop) || old.HasRevisionFrom(next.Doc.Revision) {
		return
	}
	if shop != "" || old == nil || len(lists.Difference(next.productNames, old.productNames)) > 0 ||
		slices.ContainsFunc(next.Users, func(area base.Quantity) bool { return !old.Users.Has(area.Name) }) {
		s.SetShop(next.Key(), shop)
	}
}

// SetShop gives a contract to the named shop, or with "" to none.
func (s *State) SetShop(key, shop string) {
	c := store.Edit(s.ContractNamed(key))
	c.Shop = &shop
	s.SetContract(c)
}

func latestOrders[T any](known, added []T) []T {
	all := slices.Concat(known, added)
	return all[max(len(all)-MaxOrderReferences, 0):]
}

// HasLaterOrderThan reports whether c has an order that an earlier copy of it lacks. Such an order needn't have brought
// a revision, as when a refund arrives before its payment.
func (c *Contract) HasLaterOrderThan(earlier *Contract) bool {
	return c.lastReference() != "" && !slices.Contains(earlier.Order.GetReferences(), c.lastReference())
}

// IsNewProduct reports whether no contract in the cluster lists a product.
func (t *Tables) IsNewProduct(product string) bool {
	return len(store.KeysAfter(t.seatDefinitions, store.NameKey(product, ""))) == 0
}
