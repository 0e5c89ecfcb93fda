package console

import (
	"cmp"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

func addContract(v *visit) (*form, error) {
	x, err := v.pool()
	if err != nil {
		return nil, err
	}
	name := x.Definition.Name
	id := ""
	size := uint64(0)
	f := &form{
		Title: "Add a contract to pool " + name,
		Lead: "The pool will also use the seats of this contract, such as an additional purchase. " +
			"Load the contract first.",
		Back: address("pools", name, "settings"),
	}
	f.line("contract", "Contract", &id).required().
		about(apiv1.CodeContractNotFound, apiv1.CodeContractEnded, apiv1.CodeProductNotGranted).
		hint("The contract's ID, as shown in the list of contracts.")
	sizeInput(f, x, &size).hint("Leave empty to add all of the contract's unallocated seats.")
	f.compare = supplyEdits(x)
	return v.replacing(f, x, func() error {
		c, err := v.contractNamed(noun.QualifyContract(x.Definition.Contract, id))
		if err != nil {
			return err
		}
		if size != 0 {
			x.Definition.Size = size
			c.Products = nil
		}
		x.Definition = noun.WithContract(*x, *c)
		x.Definition.Size = cmp.Or(size, x.Definition.Size)
		return nil
	}), nil
}

func removeContract(v *visit) (*form, error) {
	x, err := v.pool()
	if err != nil {
		return nil, err
	}
	name := x.Definition.Name
	id := ""
	size := uint64(0)
	f := &form{
		Title: "Remove a contract from pool " + name,
		Lead:  "Seats in use move to the pool's other contracts.",
		Back:  address("pools", name, "settings"),
	}
	f.line("contract", "Contract", &id).required().about(apiv1.CodeContractInUse).
		hint("The pool uses " + strings.Join(noun.ContractsOf(x.Definition), ", ") + ".")
	sizeInput(f, x, &size).hint("Leave empty to keep the current size.")
	f.compare = supplyEdits(x)
	return v.replacing(f, x, func() error {
		d, err := noun.WithoutContract(*x, id, time.Now())
		if err != nil {
			return wrong("contract", "The contract can't be removed: %v.", err)
		}
		d.Size = cmp.Or(size, d.Size)
		x.Definition = d
		return nil
	}), nil
}

// supplyEdits compares a pool's contracts and size with those that it has now, which the form's fields don't show.
func supplyEdits(x *apiv1.Pool) func() []edit {
	contracts := func() string { return strings.Join(noun.ContractsOf(x.Definition), ", ") }
	size := func() string {
		if x.Definition.Size == 0 {
			return "follows the contracts"
		}
		return humanize.Plural(x.Definition.Size, noun.UnitName(*x))
	}
	oldContracts, oldSize := contracts(), size()
	return func() []edit {
		return []edit{{"Contracts", oldContracts, contracts()}, {"Size", oldSize, size()}}
	}
}

func sizeInput(f *form, x *apiv1.Pool, size *uint64) *field {
	unit := "units"
	if x.Units == "" {
		unit = "seats"
	}
	return number(f, "size", "New pool size in "+unit, size).
		about(apiv1.CodeContractExhausted, apiv1.CodeShareExceeded)
}

// supply adds to a pool's settings what it has of each contract.
func (v *visit) supply(p *page, x *apiv1.Pool) {
	here := address("pools", x.Definition.Name)
	if contracts.IsOwn(x.Definition.Contract) {
		return
	}
	s := p.table("Contracts", "All seats are charged to contract "+x.Definition.Contract+".",
		noun.PoolContractColumns.Titles()...)
	right := roles.MayManagePools
	if noun.IsFixed(x.Definition) {
		right = roles.MayAdminister
	}
	s.Actions = v.offer(right,
		link{Text: "Add a contract", To: here + "/add-contract"})
	if x.Supply == nil {
		s.Half = true
		return
	}
	for _, c := range x.Supply.Contracts {
		nameCell := v.add(s, noun.PoolContractColumns.Values(c))
		*nameCell = v.linked(roles.MayReadContracts, c.Contract, address("contracts", c.Contract))
	}
	s.Actions = append(s.Actions,
		v.offer(roles.MayManagePools, link{Text: "Remove a contract", To: here + "/remove-contract"})...)
}

// noteSupplies warns of pools that will soon shrink or end.
func (v *visit) noteSupplies(p *page, pools []apiv1.Pool) {
	var found page
	for _, w := range noun.LicenseExpiryWarnings(pools, v.now) {
		found.note("warn", []link{{Text: "View pools", To: "/pools"}}, "%s %s", sentence(w.What), w.Next)
	}
	for _, x := range pools {
		d := x.Definition
		nearExpiry := d.ValidUntil != nil && d.ValidUntil.Sub(v.now).Abs() < endedLately
		if v.who.Customer != "" && noun.IsFixed(d) && nearExpiry {
			found.note("warn", nil, "The last day of pool %s is %s. Ask the vendor to extend it.",
				d.Name, humanize.LastDay(*d.ValidUntil))
		}
		for _, w := range noun.PoolWarnings(x, time.Now()) {
			found.note("warn",
				[]link{{Text: "View the pool", To: address("pools", x.Definition.Name), Of: x.Definition.Name}},
				"%s %s", sentence(w.What), w.Next)
		}
	}
	p.few(&found, false, "pools", "/pools")
}

// contractsOf returns a pool's first contract, with the products of its further contracts added.
func (v *visit) contractsOf(pool *apiv1.Pool) (*apiv1.Contract, error) {
	c, err := v.contractNamed(pool.Definition.Contract)
	if err != nil {
		return nil, err
	}
	for _, id := range pool.Definition.MoreContracts {
		other, err := v.contractNamed(id)
		if err != nil {
			return nil, err
		}
		for name, x := range other.Products {
			if c.Products == nil {
				c.Products = map[string]apiv1.Product{}
			}
			sum := c.Products[name]
			sum.Terms = cmp.Or(sum.Terms, x.Terms)
			sum.Quantity += x.Quantity
			sum.Promised += x.Promised
			c.Products[name] = sum
		}
	}
	return c, nil
}
