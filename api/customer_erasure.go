package api

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/input/names"
)

// If the person to forget is a removed customer, the same command erases that customer as a whole (rule M17).

// addBuyer adds the customer whom the name means to an erasure, or else warns that their contracts keep the name.
func (s *service) addBuyer(
	c *call, v *fsm.View, name string, cmd *fsmpb.ForgetPerson, out *apiv1.PersonForgotten,
) (err error) {
	id := c.customer
	if id == "" && person.IsAddress(name) { // a login may equal the name of an unrelated company
		if id, err = s.customerIn(c, v, name); err != nil {
			return err
		}
	}
	x := v.HostedCustomer(id)
	if x == nil {
		return nil
	}

	isName := func(text string) bool { return names.Customer(text) == names.Customer(name) }
	hasAddress := func(contract *contracts.Contract) bool { return isName(contract.Doc.Email) }
	isCustomer := slices.ContainsFunc(x.Names(), isName)
	if !isCustomer || x.State != contracts.Removed || c.principal.Scope.Customer != "" {
		if isCustomer || slices.ContainsFunc(v.CustomerContracts(id), hasAddress) {
			out.Warnings = append(out.Warnings, fmt.Sprintf("The name remains in the contracts of customer %s. "+
				"To erase those, an operator removes the customer, and then runs `licet person forget %[1]q "+
				"--customer %[1]q`.", x.Name))
		}
		return nil
	}
	if !v.HasRule(rules.BuyersAreOneCustomer) {
		return notFinalised("erasing a removed customer", "erase only the names of their users")
	}
	if left := v.CustomerPools(id); len(left) > 0 {
		return problems.Newf(apiv1.CodePersonHasSeats,
			"Nothing was erased, because the customer still has pool %s, as for a borrowed seat.", left[0].Name).
			WithNext("Free the seats that `licet customer show` lists with `licet lease revoke`, or wait until they " +
				"have expired. Then remove the customer again, and repeat this command.")
	}

	return s.describeBuyer(c, v, x, cmd)
}

// describeBuyer tells an erasure what a customer has had, without naming them.
func (s *service) describeBuyer(c *call, v *fsm.View, x *contracts.Customer, cmd *fsmpb.ForgetPerson) error {
	owners := &ownerHistory{Owners: fsm.NewOwners()}
	if err := s.readOwnerHistory(c, v, owners, s.Node.Pacer().Job(c.ctx)); err != nil {
		return err
	}
	cmd.Buyer = owners.Belongings(x.Customer)
	cmd.Buyer.Customer = trail.CustomerPlaceholder(x.Customer)
	cmd.Buyer.Placeholders = convert.List(x.Names(), trail.CustomerPlaceholder)
	return nil
}

// isErasedOrder reports whether a contract with its order repeats or refunds one from before its customer was erased.
// Only a sale may begin a contract's revisions again. Otherwise an erasure would restart trials and undo reductions.
func isErasedOrder(v *fsm.View, contract *contracts.Contract, order *fsmpb.Order) bool {
	id := v.CustomerFor(contract)
	return slices.ContainsFunc([]string{id, names.Customer(id)}, func(name string) bool {
		return v.IsErasedOrder(name, contract, order) ||
			contract.Doc.Sale == nil && v.IsErasedOrder(name, contract, new(fsmpb.Order))
	})
}

// erasedCustomer returns the placeholder of a customer who was erased and has not returned, or "".
func erasedCustomer(v *fsm.View, name string) string {
	if v.IsHosted(name) || len(v.CustomerContracts(name)) > 0 {
		return ""
	}
	return cmp.Or(v.ErasedCustomer(name), v.ErasedCustomer(names.Customer(name))).GetCustomer()
}
