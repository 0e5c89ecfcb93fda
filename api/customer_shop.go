package api

import (
	"cmp"
	"crypto/ed25519"
	"encoding/base64"
	"slices"
	"strings"

	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/names"
)

// A shop can sell to anybody, but has power only over what it has sold (rule M10). It can revise those contracts.
// Tokens, suspensions and pools reach a customer's other contracts too, so they need a customer who has no others.

// shop returns the caller as a shop, or nil for anybody else.
func (c *call) shop(v *fsm.View) *tokens.Shop {
	if c.principal.Scope.Only != roles.OnlyShop {
		return nil
	}
	shop := &tokens.Shop{Principal: c.principal, Name: c.actor}
	if token := cmp.Or(v.TokenEvenIfRevoked(c.roleTokenID), v.TokenOfActor(c.actor)); token != nil {
		shop.Name = token.Name
	}
	return shop
}

// mayRevise reports whether the caller may send orders for a contract that the cluster has.
func (c *call) mayRevise(v *fsm.View, contract *contracts.Contract) bool {
	shop := c.shop(v)
	return shop == nil || v.HasSold(shop, contract)
}

// managesCustomer reports whether the caller has power over a whole customer.
func (c *call) managesCustomer(v *fsm.View, customer string) bool {
	shop := c.shop(v)
	return shop == nil || v.HasSoldAll(shop, customer)
}

// notSoldProblem refuses what a shop could do only if it had sold everything that a customer has.
func (c *call) notSoldProblem(reason, alternative string) error {
	return problems.Forbidden(c.principal, reason).WithNext(alternative +
		" An operator can also hand the customer over to this shop, with `licet customer update --shop`.")
}

// checkChangeOfState keeps a shop from suspending or resuming a customer who isn't wholly its own, and from ending an
// operator's suspension (rule M8). It marks such a suspension in the command.
func (c *call) checkChangeOfState(v *fsm.View, command *fsmpb.ChangeCustomer) error {
	state, record := contracts.RequestedState(command), v.HostedCustomer(c.customer)
	switch {
	case c.shop(v) == nil:
		command.ByOperator = state == contracts.Suspended && v.HasRule(rules.ContractsKnowTheirShop)
	case !c.managesCustomer(v, c.customer):
		return c.notSoldProblem("the customer has contracts that this shop hasn't sold",
			"Have an operator suspend or resume the customer.")
	case record == nil || !record.SuspendedByOperator:
	case state == contracts.Active:
		return problems.Forbidden(c.principal, "an operator has suspended this customer").
			WithNext("Have an operator run `licet customer resume`.")
	default:
		command.Contact = "" // the operator's stays
	}
	return nil
}

// checkSellsTo keeps a shop to the customers that its token names, if it names any.
func (s *service) checkSellsTo(c *call, v *fsm.View, id string) error {
	allowed := c.principal.Scope.SellsTo
	meansCustomer := func(name string) bool {
		return name == id || slices.Equal(s.customersCalled(v, name), []string{id}) ||
			names.Customer(name) == names.Customer(id) && len(s.customersCalled(v, id)) == 0
	}
	if len(allowed) == 0 || slices.ContainsFunc(allowed, meansCustomer) {
		return nil
	}
	return problems.Forbidden(c.principal, "the token sells only to "+humanize.AbbreviateList(allowed))
}

// withoutSignature returns a document that can be read, but not sent back as an order. Whoever repeats an order gets
// its secrets again, so the signature is what tells a shop from the thief of its token.
func withoutSignature(document string) string {
	unsigned, _, _ := strings.CutLast(document, ".")
	return unsigned + "." + base64.RawURLEncoding.EncodeToString(make([]byte, ed25519.SignatureSize))
}

// checkSeller keeps a shop from changing what it hasn't sold.
func (o *order) checkSeller() error {
	const byOperator = "Have an operator place this order."
	returns := o.customerRecord().GetState() == contracts.Removed && !o.isRefund()
	switch v := o.initialState; {
	case o.previousRevision != nil && !o.call.mayRevise(v, o.previousRevision):
		return o.call.notSoldProblem("this shop hasn't sold contract "+o.contract.Key(),
			"Sell a further contract with a new id, or have an operator place this order.")
	case returns && o.loadCommand.Shop != "" && o.customerRecord().SuspendedByOperator:
		return problems.Forbidden(o.call.principal, "an operator has suspended and removed this customer").
			WithNext(byOperator)
	case o.managesCustomer:
		return nil
	case len(v.CustomerContracts(o.customer)) == 0:
		return problems.Forbidden(o.call.principal, "somebody else has begun to set up this customer").
			WithNext(byOperator)
	case returns:
		return o.call.notSoldProblem(
			"the customer was removed, and has contracts that this shop hasn't sold", byOperator)
	}
	return nil
}

// checkSellersPools keeps a shop from setting the size or expiry of a pool that has seats from other sellers.
func (o *order) checkSellersPools() error {
	if o.managesCustomer || o.poolOptions.Size == 0 && o.poolOptions.ValidUntilMs == 0 && !o.poolOptions.Fixed {
		return nil
	}
	isOthers := func(c *contracts.Contract) bool { return !o.call.mayRevise(o.plannedState, c) }
	for _, p := range o.pools() {
		if slices.ContainsFunc(o.plannedState.ContractsOfPool(p), isOthers) {
			return o.call.notSoldProblem("pool "+p.Name+" has seats that this shop hasn't sold",
				"Leave out the pool's size, its expiry and `fixed`, or name a new pool.")
		}
	}
	return nil
}
