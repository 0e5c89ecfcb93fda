package flexnet

import (
	"maps"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
)

// definition is the pool that the options come to.
func (f *flexnet) definition(base *apiv1.PoolDefinition) *apiv1.PoolDefinition {
	d := &apiv1.PoolDefinition{Name: base.Name, Contract: base.Contract, Size: base.Size, Products: map[string]apiv1.PoolProduct{}}
	for name := range base.Products {
		if f.features[name] == nil {
			f.features[name] = new(flexnetFeature)
		}
	}
	features := slices.Sorted(maps.Keys(f.features))
	f.shareIncludes()
	restriction, open := f.restriction(&f.all, "the pool")
	if !open {
		return d
	}
	d.Restriction = restriction
	reserved := uint64(0)
	for _, name := range features {
		x := f.features[name]
		restriction, open := f.restriction(x, name)
		if !open {
			continue
		}
		product := apiv1.PoolProduct{Restriction: restriction}
		f.reserve(x, &product, base.Size-reserved)
		for _, r := range product.Reservations {
			reserved += r.Seats
		}
		f.limit(x, &product)
		f.borrow(x, &product, name)
		d.Products[name] = product
	}
	d.Linger = f.linger(d)
	return d
}

// shareIncludes has each feature be for those whom INCLUDE and INCLUDEALL name together, as in FlexNet. Where INCLUDE
// names nobody, the pool's restriction says the same for all.
func (f *flexnet) shareIncludes() {
	all := f.all.include
	own := func(x *flexnetFeature) bool { return len(x.include.lines) > 0 }
	if len(all.lines) == 0 || !slices.ContainsFunc(slices.Collect(maps.Values(f.features)), own) {
		return
	}
	for _, x := range f.features {
		both := flexnetUsers{lines: slices.Concat(all.lines, x.include.lines)}
		slices.Sort(both.lines)
		both.add(all.emails)
		both.add(x.include.emails)
		x.include = both
	}
	f.all.include = flexnetUsers{}
}

// restriction says who may use a feature. It is not open to anybody if all whom INCLUDE names are excluded, or can't be
// named here: without them everybody could use it.
func (f *flexnet) restriction(x *flexnetFeature, name string) (r *apiv1.Restriction, open bool) {
	// EXCLUDE goes before INCLUDE.
	x.include.emails = slices.DeleteFunc(x.include.emails, func(email string) bool { return x.exclude.has[email] || f.all.exclude.has[email] })
	if len(x.include.lines) > 0 && len(x.include.emails) == 0 {
		f.fault(x.include.lines[0], "%s is left out: no user of its INCLUDE lines remains, and without a restriction everybody could use it", name)
		return nil, false
	}
	if len(x.include.emails)+len(x.exclude.emails) == 0 {
		return nil, true
	}
	return &apiv1.Restriction{IncludeEmails: x.include.emails, ExcludeEmails: x.exclude.emails}, true
}

// reserve dedicates seats, as far as there are any.
func (f *flexnet) reserve(x *flexnetFeature, product *apiv1.PoolProduct, left uint64) {
	// A user has seats of his first reservation alone.
	first := make(map[string]string)
	x.reserve = slices.DeleteFunc(x.reserve, func(r flexnetShare) bool {
		if r.seats > left || len(product.Reservations) == fsm.MaxReservations {
			f.fault(r.lines[0], "the pool has %d seats left to reserve, and room for %d more reservations of this product", left, fsm.MaxReservations-len(product.Reservations))
			return true
		}
		if at := slices.IndexFunc(r.emails, func(email string) bool { return first[email] != "" }); at >= 0 {
			f.fault(r.lines[0], "%s already belongs to the reservation %s; licet uses only the first reservation of a user", r.emails[at], first[r.emails[at]])
		}
		for _, email := range r.emails {
			if first[email] == "" {
				first[email] = r.name
			}
		}
		left -= r.seats
		product.Reservations = append(product.Reservations, apiv1.Reservation{Name: r.name, Seats: r.seats, Users: r.emails})
		return false
	})
}

// limit makes a cap of MAX where it is for all who may use the product.
func (f *flexnet) limit(x *flexnetFeature, product *apiv1.PoolProduct) {
	reserved := uint64(0)
	for _, r := range product.Reservations {
		reserved += r.Seats
	}
	users := x.include.emails
	if len(x.include.lines) == 0 {
		users = f.all.include.emails
	}
	x.most = slices.DeleteFunc(x.most, func(m flexnetShare) bool {
		others := slices.ContainsFunc(users, func(email string) bool { return !m.has[email] && !x.exclude.has[email] })
		switch {
		case others || len(users) == 0:
			f.fault(m.lines[0], "this limit is for %s only, but a cap counts for everybody; create a separate pool (shared: true, size: %d) with a restriction", m.name, m.seats)
		case m.seats < reserved:
			f.fault(m.lines[0], "reservations need %d seats, more than this limit of %d", reserved, m.seats)
		default:
			if product.Cap == 0 || m.seats < product.Cap {
				product.Cap = m.seats
			}
			return false
		}
		return true
	})
}

// borrow has whole days, and what can't be borrowed.
func (f *flexnet) borrow(x *flexnetFeature, product *apiv1.PoolProduct, name string) {
	if h := x.borrowHours; h.line != 0 {
		if h.n%24 != 0 || h.n/24 > fsm.MaxCheckoutDays {
			f.fault(h.line, "licet counts whole days, up to %[2]d; the pool turns %[1]d hours into %[3]d", h.n, fsm.MaxCheckoutDays, min(h.n/24, fsm.MaxCheckoutDays))
		}
		product.MaxCheckoutDays = uint32(min(h.n/24, fsm.MaxCheckoutDays))
	}
	product.LowWater = x.lowWater.n
	if x.lowWater.line != 0 && x.borrowHours.line == 0 {
		f.fault(x.lowWater.line, "users cannot borrow %s until you set max_checkout_days; FlexNet keeps that value in the license file", name)
	}
}

// linger is one for a pool: 0 unless the file says the same of all its products.
func (f *flexnet) linger(d *apiv1.PoolDefinition) uint32 {
	said, most := map[uint64]bool{}, uint64(0)
	for name := range d.Products {
		n := f.features[name].linger.n
		said[n], most = true, max(most, n)
	}
	if len(said) == 1 && most <= fsm.MaxLinger {
		return uint32(most)
	}
	for name := range d.Products {
		x := &f.features[name].linger
		switch {
		case x.line == 0:
			continue
		case len(said) == 1:
			f.fault(x.line, "%d seconds are too long; a pool allows a linger time of %d seconds", x.n, fsm.MaxLinger)
		default:
			f.fault(x.line, "the file sets different linger times, but a pool has one for all products; create a separate pool for products that differ")
		}
		x.line = 0
	}
	return 0
}
