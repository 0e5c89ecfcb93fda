package contracts

import (
	"cmp"
	"maps"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
)

// StoppedCustomer returns a contract's customer if it is suspended or removed, and otherwise nil.
func (t *Tables) StoppedCustomer(contract string) *Customer {
	if t.stoppedCustomers == 0 {
		return nil
	}
	x, hosted := t.CustomerTable.Get(t.CustomerOf(contract))
	if !hosted || x.State == Active {
		return nil
	}
	return x
}

// CustomerRefusal denies the seats of a contract whose customer is suspended or removed.
func (t *Tables) CustomerRefusal(contract string) *fsmpb.Refusal {
	x := t.StoppedCustomer(contract)
	switch {
	case x == nil:
		return nil
	case x.State == Removed:
		return refusals.New(refusals.CustomerRemoved)
	case t.VendorContact(x) == "":
		return refusals.New(refusals.CustomerSuspended)
	default:
		return refusals.New(refusals.CustomerSuspended, "contact", t.VendorContact(x))
	}
}

// VendorContact returns whom the users of a suspended customer should contact. It may be empty.
func (t *Tables) VendorContact(x *Customer) string {
	return cmp.Or(x.Contact, t.Meta.Settings.OperatorAddress)
}

// IsSuperseded reports whether a contract is a trial that a purchase has replaced (rule U3).
func (t *Tables) IsSuperseded(c *Contract) bool {
	if c.Doc.TrialDays == 0 || !t.IsHosted(c.Customer()) {
		return false
	}
	return slices.ContainsFunc(t.CustomerContracts(c.Customer()), func(x *Contract) bool {
		continues := x.StartMs() <= c.EndsMs() && x.EndsMs() > c.EndsMs()
		return x.Doc.TrialDays == 0 && continues && grantsOverlap(x, c)
	})
}

// IsConverted is like IsSuperseded, and also counts a current purchase that started after the trial had ended.
func (t *Tables) IsConverted(c *Contract) bool {
	if c.Doc.TrialDays == 0 || !t.IsHosted(c.Customer()) {
		return false
	}
	bought := func(x *Contract) bool { return x.Doc.TrialDays == 0 && x.InForce(t.Now) && grantsOverlap(x, c) }
	return t.IsSuperseded(c) || c.HasEnded(t.Now) && slices.ContainsFunc(t.CustomerContracts(c.Customer()), bought)
}

// grantsOverlap reports whether two contracts are from the same vendor, and either have a product in common
// or both have named users for the same instances.
func grantsOverlap(a, b *Contract) bool {
	inB := func(product string) bool {
		_, granted := b.Doc.Products[product]
		return granted
	}
	common := slices.ContainsFunc(slices.Sorted(maps.Keys(a.Doc.Products)), inB)
	sameUsers := len(a.Users) > 0 && len(b.Users) > 0 && a.UserGrant.GetGroup() == b.UserGrant.GetGroup()
	return a.Vendor == b.Vendor && (common || sameUsers)
}
