package contracts

import (
	"cmp"
	"maps"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
)

// A vendor can host licet for its customers. This file tells where such a hosted customer stands: whether the vendor
// has suspended or removed them, and whether they have gone from a trial to a purchase.

// InactiveCustomer returns a contract's customer if it is suspended or removed, and otherwise nil.
func (t *Tables) InactiveCustomer(contract string) *Customer {
	if t.stoppedCustomers == 0 {
		return nil // the usual case, which needs no lookup
	}
	customer, hosted := t.CustomerTable.Get(t.CustomerOf(contract))
	if !hosted || customer.State == Active {
		return nil
	}
	return customer
}

// CustomerRefusal denies the seats of a contract whose customer is suspended or removed.
func (t *Tables) CustomerRefusal(contract string) *fsmpb.Refusal {
	customer := t.InactiveCustomer(contract)
	switch {
	case customer == nil:
		return nil
	case customer.State == Removed:
		return refusals.New(refusals.CustomerRemoved)
	case t.VendorContact(customer) == "":
		return refusals.New(refusals.CustomerSuspended)
	default:
		return refusals.New(refusals.CustomerSuspended, "contact", t.VendorContact(customer))
	}
}

// VendorContact returns whom the users of a suspended customer should contact. It may be empty.
func (t *Tables) VendorContact(x *Customer) string {
	return cmp.Or(x.Contact, t.Meta.Settings.OperatorAddress)
}

// isPurchased reports whether the contract was bought, as opposed to being a trial.
func (c *Contract) isPurchased() bool { return c.Doc.TrialDays == 0 }

// IsSupersededTrial reports whether a contract is a trial that a purchase takes over from without a gap (rule U3). The
// purchase starts no later than the trial's end, and lasts beyond it.
func (t *Tables) IsSupersededTrial(c *Contract) bool {
	if c.isPurchased() || !t.IsHosted(c.Customer()) {
		return false
	}
	return slices.ContainsFunc(t.CustomerContracts(c.Customer()), func(other *Contract) bool {
		followsWithoutGap := other.StartMs() <= c.EndsMs() && other.EndsMs() > c.EndsMs()
		return other.isPurchased() && followsWithoutGap && grantsOverlap(other, c)
	})
}

// IsConvertedTrial reports whether a contract is a trial that has led to a purchase, with or without a gap. Either the
// trial is superseded, or it has ended and a matching purchase is in force now.
func (t *Tables) IsConvertedTrial(c *Contract) bool {
	if c.isPurchased() || !t.IsHosted(c.Customer()) {
		return false
	}
	if t.IsSupersededTrial(c) {
		return true
	}
	replacesTrial := func(x *Contract) bool { return x.isPurchased() && x.InForce(t.Now) && grantsOverlap(x, c) }
	return c.HasEnded(t.Now) && slices.ContainsFunc(t.CustomerContracts(c.Customer()), replacesTrial)
}

// grantsOverlap reports whether two contracts are from the same vendor, and either have a product in common
// or both have named users for the same instances.
func grantsOverlap(a, b *Contract) bool {
	inB := func(product string) bool {
		_, granted := b.Doc.Products[product]
		return granted
	}
	sameProduct := slices.ContainsFunc(slices.Sorted(maps.Keys(a.Doc.Products)), inB)
	sameUsers := len(a.Users) > 0 && len(b.Users) > 0 && a.UserGrant.GetGroup() == b.UserGrant.GetGroup()
	return a.Vendor == b.Vendor && (sameProduct || sameUsers)
}
