package console

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/noun"
)

const nameHint = "Letters from A to Z, digits, dots and dashes; no spaces."

func createPool(v *visit) (*form, error) {
	c, err := v.chosenContract()
	if c == nil {
		return nil, err
	}
	d := &apiv1.PoolDefinition{Contract: c.ID, Site: v.who.Site}
	f := &form{Title: "Create a pool", Lead: "It gets its seats from contract " + c.ID + ", and gives none out until you start it.", Verb: "Create the pool", Back: "/pools"}
	f.line("name", "Name", &d.Name).required().about(apiv1.CodePoolExists).hint(nameHint)
	collect := v.poolFields(f, c, d)
	f.do = func(ctx context.Context) (string, error) {
		if err := collect(); err != nil {
			return "", err
		}
		_, err := v.api.CreatePool(ctx, *d)
		f.next = address("pools", d.Name)
		return "Pool " + d.Name + " is created.", err
	}
	return f, nil
}

func changePool(v *visit) (*form, error) {
	x, err := v.pool()
	if err != nil {
		return nil, err
	}
	c, err := v.contractNamed(x.Definition.Contract)
	if err != nil {
		return nil, err
	}
	f := &form{Title: "Change pool " + x.Definition.Name, Back: address("pools", x.Definition.Name)}
	return v.replacing(f, x, v.poolFields(f, c, &x.Definition)), nil
}

// replacing has a form save a pool's definition, into which collect puts what was typed. It overwrites no change that a colleague made meanwhile.
func (v *visit) replacing(f *form, x *apiv1.Pool, collect func() error) *form {
	f.Verb = "Save"
	number(f, "revision", "", &x.Revision).required().Kind = "hidden"
	collect = sync.OnceValue(collect)
	f.try = func(ctx context.Context) ([]string, error) {
		if err := collect(); err != nil {
			return nil, err
		}
		a, err := v.api.ReplacePool(ctx, x.Definition, client.IfRevision(x.Revision))
		if err != nil {
			return nil, err
		}
		return affected(a.Value, "The pool would not give out again"), nil
	}
	f.do = func(ctx context.Context) (string, error) {
		_, err := f.try(ctx)
		return "Pool " + x.Definition.Name + " is changed.", err
	}
	return f
}

func (v *visit) poolFields(f *form, c *apiv1.Contract, d *apiv1.PoolDefinition) (collect func() error) {
	for _, of := range noun.PoolDefinitionFields {
		if v.input(f, &of, d); of.Name == "products" {
			collect = v.products(f, c, d)
		}
	}
	return collect
}

func (v *visit) products(f *form, c *apiv1.Contract, d *apiv1.PoolDefinition) (collect func() error) {
	type product struct {
		apiv1.PoolProduct
		lent bool
	}
	all, first := map[string]*product{}, ""
	for _, name := range slices.Concat(sorted(d.Products), sorted(c.Products)) {
		if all[name] != nil {
			continue
		}
		old, has := d.Products[name]
		x, key := &product{old, has || len(c.Products) == 1 && len(d.Products) == 0}, "products."+name
		all[name], first = x, cmp.Or(first, key)
		f.heading("Product " + name)
		lend := f.tick(key, "Lend "+name, &x.lent)
		if y, known := c.Products[name]; known {
			lend.Hint = fmt.Sprintf("The contract has %d. Promised to pools: %d.", y.Quantity, y.Promised)
		}
		for _, of := range noun.PoolProductFields {
			if input := v.input(f, &of, &x.PoolProduct); input != nil {
				input.Name, input.Label = key+"."+of.Name, strings.ReplaceAll(of.Label, "PRODUCT", name)
			}
		}
	}
	// Who may not read the contract types the names.
	var others []string
	if c.Revision == 0 {
		f.list("others", "Products to add", &others).about(apiv1.CodeProductNotGranted).hint("One on each line, as the contract names them.")
	}
	return func() error {
		d.Products = map[string]apiv1.PoolProduct{}
		for _, name := range others {
			d.Products[name] = apiv1.PoolProduct{}
		}
		for name, x := range all {
			if x.lent {
				d.Products[name] = x.PoolProduct
			}
		}
		if len(d.Products) == 0 {
			return wrong(cmp.Or(first, "others"), "A pool needs at least one product of the contract.")
		}
		return nil
	}
}
