package api

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/humanize"
)

// A refund of an order that its customer doesn't have has either overtaken that order, or names the wrong customer. If
// the reference is a payment's id, and another customer has it, the name is wrong. But a shop may also number each
// buyer's orders from 1, and must not lose an early refund because of that (rule M14).

const (
	// minUniqueReference is the length from which a reference counts as a payment's id, unless several buyers have it.
	minUniqueReference = 5
	// maxOrderOwners limits the contracts that are examined for one reference.
	maxOrderOwners = 20
)

// checkRefundedCustomer rejects a refund that is meant for another customer, or prepares a warning if it may be.
func (o *order) checkRefundedCustomer() error {
	refund := cmp.Or(o.poolOptions.References...)
	payment, isReduction := strings.CutSuffix(refund, signed.RefundSuffix)
	isOwn := func(c *contracts.Contract) bool {
		return o.sharesProductWith(c) && (hasReference(c, payment) || hasReference(c, refund))
	}
	if !o.refundsPart || !isReduction || slices.ContainsFunc(o.initialState.CustomerContracts(o.customer), isOwn) {
		return nil
	}

	found := o.customerLookup.WithOrder(o.Node.View, payment, maxOrderOwners)
	found = slices.DeleteFunc(found, func(c *contracts.Contract) bool {
		return c.Customer() == o.customer || !o.sharesProductWith(c) || !o.mayKnowOf(c)
	})
	owners := convert.SortedSet(convert.List(found, func(c *contracts.Contract) string {
		if x := o.initialState.HostedCustomer(c.Customer()); x != nil {
			return x.Name
		}
		return c.Customer()
	}))

	switch {
	case len(owners) == 1 && len(payment) >= minUniqueReference:
		return problems.Newf(apiv1.CodeCustomerDiffers, "Order %s belongs to customer %q, and not to %q.",
			payment, owners[0], o.customer).
			WithFact("customer", apiv1.Text(owners[0])).
			WithNext("Send the refund for that customer. If this is another order with the same reference, " +
				"send its refund again when it has arrived.")
	case len(owners) > 0:
		o.refundWarnings = []string{fmt.Sprintf("%s has no order %s yet. If you mean that of %s, refund it there.",
			o.customer, payment, humanize.AbbreviateList(owners))}
	}
	return nil
}

func hasReference(c *contracts.Contract, reference string) bool {
	return slices.Contains(c.Order.GetReferences(), reference)
}

func (o *order) sharesProductWith(c *contracts.Contract) bool {
	return c.Vendor == o.contract.Vendor && slices.ContainsFunc(o.contract.ProductNames(), c.Grants)
}

// mayKnowOf reports whether the caller may learn who has a contract. A shop knows only its own sales (rule M10).
func (o *order) mayKnowOf(c *contracts.Contract) bool {
	v := o.initialState
	if o.call.shop(v) == nil {
		return v.MayRead(o.call.principal, fsm.ReadTarget{Right: roles.MayReadContracts, Contract: c.Key()})
	}
	return o.call.mayRevise(v, c) && o.checkSellsTo(o.call, v, c.Customer()) == nil
}
