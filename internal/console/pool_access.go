package console

import (
	"cmp"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

const accessRule = "An exclusion overrides an allow rule, but a rule for an address overrides a rule for its domain. " +
	"As soon as you allow anybody, everybody else is excluded. *.acme.example matches the subdomains of acme.example."

func (v *visit) poolAccess(p *page, x *apiv1.Pool) error {
	d := x.Definition
	here := address("pools", x.Definition.Name)
	if noun.TrustsClientGroups(d) && len(noun.GroupsOf(d)) > 0 {
		p.note("warn", nil, "This pool trusts the groups sent by clients, so anybody can claim to be in a group.")
	}
	v.tryCheckout(p, d)
	s := p.table("Allow and exclude lists", "", "Applies to", "Allowed", "Excluded", "")
	s.Lead = accessRule
	s.Actions = slices.Concat(
		v.offer(roles.MayManagePools, link{Text: "Logins and groups", To: here + "/trust"}),
		v.offer(roles.MayReadGroups, link{Text: "Groups", To: "/groups"}))
	add := func(name, product, of string, r *apiv1.Restriction) {
		r = cmp.Or(r, new(apiv1.Restriction))
		fallback := "same as the pool"
		if product == "" {
			fallback = "everybody"
		}
		s.add(name, cmp.Or(humanize.JoinNonEmpty(", ", noun.Included(r)...),
			fallback),
			humanize.JoinNonEmpty(", ", noun.Excluded(r)...),
			v.offer(roles.MayManagePools, link{Text: "Edit", To: here + "/access/change" + asking(of, product), Of: name}))
	}
	add("the whole pool", "", "product", d.Restriction)
	reserved := p.table("Reserved seats", "No seats are reserved.", noun.ReservationColumns.Titles("")...)
	reserved.Actions = v.offer(roles.MayManagePools, link{Text: "Reserve seats", To: here + "/reserve"})
	for _, name := range sorted(d.Products) {
		product := d.Products[name]
		add(name, name, "product", product.Restriction)
		if product.MaxCheckoutDays > 0 || product.BorrowRestriction != nil {
			add("borrowing "+name, name, "borrow", product.BorrowRestriction)
		}
	}
	for _, r := range noun.ReservationsOf(*x) {
		v.add(reserved, noun.ReservationColumns.Values(r, v.offer(roles.MayManagePools,
			link{Text: "Edit", To: here + "/reserve" + asking("product", r.Product, "name", r.Name), Of: r.Name})))
	}
	v.limitTable(p, *x)
	return nil
}

// tryCheckout asks whether somebody would get a seat, and takes none.
func (v *visit) tryCheckout(p *page, d apiv1.PoolDefinition) {
	ask := apiv1.Checkout{Pool: d.Name}
	group := ""
	ip := ""
	f := &form{Title: "Test a checkout", Verb: "Would they get a seat?"}
	f.line("user", "User", &ask.User)
	f.choice("product", "Product", &ask.Product, sorted(d.Products)...)
	f.line("project", "Project, if any", &ask.Project)
	f.line("client", "Host, if it matters", &ask.Client)
	f.line("address", "IP address, if not yours", &ip)
	number(f, "borrow_days", "Days to borrow, if any", &ask.BorrowDays)
	if noun.TrustsClientGroups(d) {
		f.line("groups", "Group, if any", &group)
	}
	p.Filter = f
	if !f.choose(v.query) || ask.User == "" {
		return
	}
	ask.Groups = groupsIn(group)
	ask.Client = cmp.Or(ask.Client, "any-machine")
	options := []client.ReadOption{local}
	if ip != "" {
		options = append(options, client.FromAddress(ip))
	}
	a, err := v.api.Explain(v.ctx, ask, options...)
	switch {
	case err != nil:
		f.blame(err)
	case a.Value.Granted:
		p.note("ok", nil, "Yes, %s would get a seat of %s.", ask.User, ask.Product)
	default:
		for _, c := range a.Value.Conditions {
			if c.Outcome == apiv1.ConditionOutcomeFails {
				p.note("fail", nil, "No, %s wouldn't get a seat of %s. %s",
					ask.User, ask.Product, v.retold(refusal{c.Code, c.Detail, c.Facts}))
			}
		}
	}
}

func changeAccess(v *visit) (*form, error) {
	x, err := v.pool()
	if err != nil {
		return nil, err
	}
	d := &x.Definition
	name := cmp.Or(v.query.Get("borrow"), v.query.Get("product"))
	product, has := d.Products[name]
	lists := &d.Restriction
	borrow := v.query.Get("borrow") != ""
	if has {
		lists = &product.Restriction
		if borrow {
			lists = &product.BorrowRestriction
		}
	} else if name != "" {
		return nil, errNoPage
	}
	r := cmp.Or(*lists, new(apiv1.Restriction))
	titlePrefix := "Who may use "
	if borrow {
		titlePrefix = "Who may borrow "
	}
	f := &form{
		Title: titlePrefix + humanize.JoinNonEmpty(" of ", name, "pool "+d.Name),
		Lead:  accessRule + " Enter one entry per line.",
		Back:  address("pools", d.Name, "access"),
	}
	v.inputs(f, noun.RestrictionFields, r)
	return v.replacing(f, x, func() error {
		*lists = r
		if has {
			d.Products[name] = product
		}
		return nil
	}), nil
}

func reserve(v *visit) (*form, error) {
	x, err := v.pool()
	if err != nil {
		return nil, err
	}
	d := &x.Definition
	name := v.query.Get("product")
	r := apiv1.Reservation{}
	f := &form{
		Title: "Reserve seats in pool " + d.Name,
		Lead:  "Nobody else gets these seats, even while they are free.",
		Back:  address("pools", d.Name, "access"),
	}
	old := d.Products[name]
	i := slices.IndexFunc(old.Reservations, func(r apiv1.Reservation) bool { return r.Name == v.query.Get("name") })
	if i >= 0 {
		r = old.Reservations[i]
	} else {
		f.choice("product", "Product", &name, sorted(d.Products)...)
	}
	f.name("name", "Reservation name", &r.Name)
	label := "Units"
	if x.Units == "" {
		label = "Seats"
	}
	hint := ""
	if i >= 0 {
		hint = "Enter 0 to remove the reservation."
	}
	number(f, "seats", label, &r.Seats).required().
		hint(hint)
	v.inputs(f, noun.ReservationFields, &r)
	return v.replacing(f, x, func() error {
		product := d.Products[name]
		switch {
		case i < 0:
			product.Reservations = append(product.Reservations, r)
		case r.Seats == 0:
			product.Reservations = slices.Delete(product.Reservations, i, i+1)
		default:
			product.Reservations[i] = r
		}
		d.Products[name] = product
		return nil
	}), nil
}
