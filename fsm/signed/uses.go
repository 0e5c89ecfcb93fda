package signed

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
)

// CountedContractKind is the prefix of a contract with a counted product.
const CountedContractKind = "licet-contract-v7"

// Counted is the model of a product that is sold by the number of uses (rule X1). Such a product has no seats, so its
// Product has no quantity. Contract.Uses has its Allowance, and each Order can add further uses.
const Counted Model = "counted"

// The values of an Allowance's texts, apart from "".
const (
	EveryMonth     = "month"
	UnsettledSpent = "spent"
)

// Allowance is what a contract grants of a counted product.
type Allowance struct {
	Quantity uint64 `json:"quantity"`
	// Overdraft is the number of uses beyond Quantity, which the vendor bills later.
	Overdraft uint64 `json:"overdraft,omitempty"`
	// Every is EveryMonth if both return each month. Otherwise they are totals, for all revisions of the contract.
	Every string `json:"every,omitempty"`
	// Unsettled is UnsettledSpent if a reservation that is never settled costs all its uses. Otherwise it costs none.
	Unsettled string `json:"unsettled,omitempty"`
}

// Counts reports whether the contract sells a product by the number of uses.
func (c *Contract) Counts(product string) bool {
	_, counted := c.Uses[product]
	return counted
}

// CountedProducts returns the names of the counted products, sorted.
func (c *Contract) CountedProducts() []string { return slices.Sorted(maps.Keys(c.Uses)) }

// countedContract is the JSON payload of the format CountedContractKind.
type countedContract struct {
	applicationContract
	Sale *Sale                `json:"sale,omitempty"`
	Uses map[string]Allowance `json:"uses"`
}

// Validate copies the decoded fields into the embedded Contract, and checks its format and content.
func (x *countedContract) Validate() error {
	x.unpack()
	x.Contract.Uses = x.Uses
	switch {
	case len(x.Uses) == 0:
		return errors.New("uses: none is set, so use an earlier format")
	case x.Sale != nil:
		return (&saleContract{x.applicationContract, x.Sale}).Validate()
	}
	return x.Contract.Validate()
}

// validateUses checks that exactly the counted products have allowances, and that they have nothing of seats.
func (c *Contract) validateUses() error {
	hasAllowance := func(name string, p Product) error {
		return errorIf(p.Model == Counted && !c.Counts(name),
			"products.%s.model: a counted product needs an entry in uses, and the format %s", name, CountedContractKind)
	}
	return errors.Join(checkEach(c.Products, hasAllowance), checkEach(c.Uses, c.validateAllowance))
}

func (c *Contract) validateAllowance(name string, a Allowance) error {
	if c.Products[name] != (Product{Model: Counted}) {
		return fmt.Errorf("uses: %.80q is not listed under products as counted and without seats", name)
	}

	field := "products." + name
	hasExtra := slices.ContainsFunc(c.Extra, func(x Extra) bool { return x.Product == name })
	return errors.Join(
		checkMax(field+".quantity", a.Quantity, MaxQuantity),
		checkMax(field+".overdraft", a.Overdraft, MaxQuantity),
		errorIf(cmp.Or(a.Every, EveryMonth) != EveryMonth,
			"%s.every: %.40q is not month; leave it out for uses that never return", field, a.Every),
		errorIf(cmp.Or(a.Unsettled, UnsettledSpent) != UnsettledSpent,
			"%s.unsettled: %.40q is not spent or free", field, a.Unsettled),
		errorIf(!c.Terms[name].IsZero(), "%s: a counted product has no seats, so it can't have their terms", field),
		errorIf(hasExtra, "extra: %s is a counted product, which has no seats; add uses with another contract", name),
	)
}

// validatePacks checks the uses of a sale's orders. The cluster counts each pack under its reference.
func (c *Contract) validatePacks() error {
	seen := map[string]bool{}
	for _, o := range c.Sale.Orders {
		if o.AddedUses == 0 {
			continue
		}
		err := cmp.Or(
			checkMax("order.added_uses", o.AddedUses, MaxQuantity),
			errorIf(!c.Counts(c.Sale.Product), "order.added_uses: %s is not a counted product", c.Sale.Product),
			errorIf(!o.Start.Before(o.End), "order.end: an order with uses must end after its start"),
			errorIf(seen[o.Pack()], "order.reference: two orders with uses have the reference %.80q", o.Reference),
		)
		if err != nil {
			return err
		}
		seen[o.Pack()] = true
	}
	return nil
}

// Pack identifies an order's uses within its contract. A contract has only one trial, however often it is extended.
func (o Order) Pack() string {
	if o.Trial {
		return "trial"
	}
	return "order " + o.Reference
}

// CountedUsage is the use of a counted product in the period of a signed usage report.
type CountedUsage struct {
	// Used includes Overage, the uses that were spent from the overdraft.
	Used    uint64 `json:"used"`
	Overage uint64 `json:"overage,omitempty"`
	// Left is the balance at the end of a running month's report, or after the last use of a past month. It is nil for
	// a past month without a use.
	Left *uint64 `json:"left,omitempty"`
}
