package console

import (
	"cmp"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/display/noun"
)

func (v *visit) limitTable(p *page, pool apiv1.Pool) {
	here := address("pools", pool.Definition.Name, "limit")
	s := p.table("Limits", "There are no limits, so one user can check out all seats.", noun.SeatLimitColumns.Titles("")...)
	s.Actions = v.offer(roles.MayManagePools, link{Text: "Add a limit", To: here})
	for _, x := range noun.LimitsOf(pool) {
		v.add(s, noun.SeatLimitColumns.Values(x,
			v.offer(roles.MayManagePools, link{Text: "Edit", To: here + asking("name", x.Name), Of: x.Name})))
	}
}

func changeLimit(v *visit) (*form, error) {
	x, err := v.pool()
	if err != nil {
		return nil, err
	}
	// No product's name has a space.
	const allProducts, together = "all products", "all together"
	d := &x.Definition
	limit := apiv1.SeatLimit{Each: seats.EachPerson}
	i := slices.IndexFunc(d.Limits, func(l apiv1.SeatLimit) bool { return l.Name == v.query.Get("name") })
	if i >= 0 {
		limit = d.Limits[i]
	}
	product := cmp.Or(limit.Product, allProducts)
	each := cmp.Or(limit.Each, together)
	f := &form{
		Title: "Limit seats in pool " + d.Name,
		Lead:  "If you don't list anybody, the limit applies to everybody.",
		Back:  address("pools", d.Name, "access"),
	}
	f.name("name", "Limit name", &limit.Name)
	hint := ""
	if i >= 0 {
		hint = "Enter 0 to remove the limit."
	}
	number(f, "seats", "Maximum "+noun.UnitName(*x)+"s", &limit.Seats).required().
		hint(hint)
	f.choice("product", "Product", &product, append([]string{allProducts}, sorted(d.Products)...)...)
	f.choice("each", "Counted per", &each, seats.EachPerson, seats.EachMachine, seats.EachGroup, together)
	v.inputs(f, noun.SeatLimitFields, &limit)
	return v.replacing(f, x, func() error {
		limit.Product = ""
		if product != allProducts {
			limit.Product = product
		}
		limit.Each = ""
		if each != together {
			limit.Each = each
		}
		switch {
		case i < 0:
			// The first limit that matches applies, so one for some people goes before those for all.
			everybody := func(l apiv1.SeatLimit) bool {
				return len(l.Users)+len(l.Domains)+len(l.Groups)+len(l.Machines)+len(l.Networks) == 0
			}
			at := slices.IndexFunc(d.Limits, everybody)
			if at < 0 {
				at = len(d.Limits)
			}
			d.Limits = slices.Insert(d.Limits, at, limit)
		case limit.Seats == 0:
			d.Limits = slices.Delete(d.Limits, i, i+1)
		default:
			d.Limits[i] = limit
		}
		return nil
	}), nil
}

// changeTrust says how a pool learns who asks (rules W1, W2).
func changeTrust(v *visit) (*form, error) {
	x, err := v.pool()
	if err != nil {
		return nil, err
	}
	d := &x.Definition
	trusts := noun.TrustsClientGroups(x.Definition)
	f := &form{Title: "Logins and groups in pool " + d.Name, Back: address("pools", d.Name, "access")}
	f.line("login_domain", "Login domain", &d.LoginDomain).
		hint("With acme.example, the login ann counts as ann@acme.example. " +
			"If you leave this empty, ann matches any address that starts with ann@.")
	f.tick("trust_caller_groups", "Trust the groups sent by clients", &trusts).
		hint("Anybody can then claim to be in any group.")
	return v.replacing(f, x, func() error {
		d.TrustCallerGroups = &trusts
		return nil
	}), nil
}
