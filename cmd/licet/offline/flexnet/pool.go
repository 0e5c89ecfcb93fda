package flexnet

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/humanize"
)

// definition is the pool that the options come to. As in FlexNet, each feature has its own count:
// that is its cap, and the pool's size is their sum.
func (f *flexnet) definition(base *apiv1.PoolDefinition) *apiv1.PoolDefinition {
	d := &apiv1.PoolDefinition{Name: base.Name, Contract: base.Contract, LoginDomain: f.domain, Products: map[string]apiv1.PoolProduct{}}
	for name := range base.Products {
		if f.features[name] == nil {
			f.features[name] = new(flexnetFeature)
		}
	}
	f.shareIncludes()
	if f.room < 0 {
		return d
	}
	var open bool
	d.Restriction, open = f.restriction(&f.all.use, "the pool")
	if !open {
		return d
	}
	d.IdleAfter = f.timeout(&f.all, "TIMEOUTALL")
	for _, name := range slices.Sorted(maps.Keys(f.features)) {
		x := f.features[name]
		restriction, open := f.restriction(&x.use, name)
		if !open {
			continue
		}
		product := apiv1.PoolProduct{
			Cap:         cmp.Or(base.Products[name].Cap, base.Size),
			Restriction: restriction,
			IdleAfter:   f.timeout(x, "TIMEOUT"),
		}
		f.reserve(x, &product)
		f.limit(x, d, name)
		f.borrow(x, &product, name)
		d.Products[name], d.Size = product, d.Size+product.Cap
		d.IdleAlways = d.IdleAlways || d.IdleAfter+product.IdleAfter > 0
	}
	d.Linger = f.linger(d)
	return d
}

// shareIncludes has each feature be for those whom INCLUDE and INCLUDEALL name together, as in FlexNet. Where INCLUDE
// names nobody, the pool's restriction says the same for all.
func (f *flexnet) shareIncludes() {
	all := f.all.use.include
	own := func(x *flexnetFeature) bool { return len(x.use.include.lines) > 0 }
	if len(all.lines) == 0 || !slices.ContainsFunc(slices.Collect(maps.Values(f.features)), own) {
		return
	}
	for _, x := range f.features {
		if !f.fits(all.entries, all.lines...) {
			return
		}
		both := flexnetWho{lines: slices.Concat(all.lines, x.use.include.lines)}
		slices.Sort(both.lines)
		both.add(all.entries)
		both.add(x.use.include.entries)
		x.use.include = both
	}
	f.all.use.include = flexnetWho{}
}

// restriction converts INCLUDE and EXCLUDE options. open is false if everybody whom INCLUDE names is excluded or can't
// be expressed in a pool, because an empty list would allow everybody.
func (f *flexnet) restriction(x *flexnetAccess, what string) (r *apiv1.Restriction, open bool) {
	// EXCLUDE goes before INCLUDE.
	in, out := &x.include, &x.exclude
	in.entries = slices.DeleteFunc(in.entries, func(e entry) bool { return out.has[e] || f.all.use.exclude.has[e] })
	if len(in.lines) > 0 && len(in.entries) == 0 {
		f.fault(in.lines[0],
			"%s is left out: everybody on its INCLUDE lines is excluded or can't be converted, "+
				"and without a restriction it would be open to everybody", what)
		return nil, false
	}
	if len(in.entries)+len(out.entries) == 0 {
		return nil, true
	}
	r = &apiv1.Restriction{
		IncludeGroups: in.list(aGroup), IncludeMachines: in.list(aMachine), IncludeNetworks: in.list(aNetwork),
		ExcludeGroups: out.list(aGroup), ExcludeMachines: out.list(aMachine), ExcludeNetworks: out.list(aNetwork),
	}
	r.IncludeEmails, r.IncludeUsers = in.people()
	r.ExcludeEmails, r.ExcludeUsers = out.people()
	return r, true
}

// reserve dedicates seats, as far as there are any.
func (f *flexnet) reserve(x *flexnetFeature, product *apiv1.PoolProduct) {
	var made []flexnetShare
	left := product.Cap
	for _, r := range x.reserve {
		switch {
		case left == 0 || len(product.Reservations) == seats.MaxReservations:
			f.fault(r.lines[0],
				"the reservation is left out: earlier reservations already take all seats, "+
					"or reach the limit of %d per product", seats.MaxReservations)
			continue
		case r.seats > left:
			f.fault(r.lines[0], "only %d seats are left to reserve, so the reservation is reduced to that number", left)
		}
		// A request has seats of its first reservation alone.
		for _, earlier := range made {
			if name := f.common(&r.flexnetWho, &earlier.flexnetWho); name != "" {
				f.fault(r.lines[0], "%s already belongs to the reservation %s; "+
					"licet uses only the first reservation of a user", name, earlier.name)
				break
			}
		}
		made = append(made, r)
		seats := min(r.seats, left)
		left -= seats
		product.Reservations = append(product.Reservations, apiv1.Reservation{
			Name:     r.name,
			Seats:    seats,
			Users:    r.list(aUser),
			Groups:   r.list(aGroup),
			Machines: r.list(aMachine),
			Networks: r.list(aNetwork),
		})
	}
	x.reserve = made
	if at := slices.IndexFunc(made, func(r flexnetShare) bool { return r.located }); at >= 0 && len(made) > 1 {
		f.note("RESERVE (line %d): a user on a host can match several reservations, "+
			"and licet uses only the first of them", made[at].lines[0])
	}
}

// limit adds a feature's limits to the pool.
func (f *flexnet) limit(x *flexnetFeature, d *apiv1.PoolDefinition, product string) {
	for _, m := range x.most {
		name := product + "-" + m.name
		if signed.CheckName("limit", name) != nil || f.limitLines[name] != 0 {
			name = fmt.Sprint("limit-", len(d.Limits)+1)
		}
		f.limitLines[name] = m.lines[0]
		d.Limits = append(d.Limits, apiv1.SeatLimit{
			Name: name, Seats: m.seats, Product: product, Each: m.each,
			Users: m.list(aUser), Groups: m.list(aGroup), Machines: m.list(aMachine), Networks: m.list(aNetwork),
		})
	}
}

// usualLeastTimeout is the lowest of the minimums that vendors usually set for TIMEOUT, in seconds.
const usualLeastTimeout = 900

// timeout returns after how many seconds an idle seat goes back, or 0.
func (f *flexnet) timeout(x *flexnetFeature, keyword string) uint32 {
	t := x.timeout
	if t.line == 0 {
		return 0
	}
	seconds := max(t.n, usualLeastTimeout)
	seconds = min(seconds, seats.MaxIdle)
	switch {
	case t.n == 0:
		f.fault(t.line, "%s: a time of 0 is left out", keyword)
		return 0
	case seconds > t.n:
		f.fault(t.line,
			"%s: FlexNet raises %d seconds to the vendor's minimum, which is usually %d or more, "+
				"so the pool uses %[3]d; lower idle_after for a shorter time", keyword, t.n, seconds)
	case seconds < t.n:
		f.fault(t.line, "%s: the pool turns %d seconds into %d, the nearest value that licet allows", keyword, t.n,
			seconds)
	}
	f.note("%s (line %d): licet releases a seat only if its program, or `licet run`, reports that it is idle; "+
		"FlexNet waited longer if the vendor's minimum is higher", keyword, t.line)
	return uint32(seconds)
}

// usualBorrowDays is how long FlexNet lets a feature be borrowed if neither of its files sets a limit.
const usualBorrowDays = 7

// borrow converts the options for borrowing: how many whole days, who may borrow, and how many seats must stay.
func (f *flexnet) borrow(x *flexnetFeature, product *apiv1.PoolProduct, name string) {
	var open bool
	product.BorrowRestriction, open = f.restriction(&x.borrow, "borrowing "+name)
	if !open {
		return
	}
	product.LowWater = x.lowWater.n
	switch h := x.borrowHours; {
	case h.line != 0:
		days := min(h.n/24, seats.MaxCheckoutDays)
		if h.n%24 != 0 || h.n/24 > seats.MaxCheckoutDays {
			f.fault(h.line, "licet counts whole days, up to %[2]d; the pool turns %[1]d hours into %[3]s",
				h.n, seats.MaxCheckoutDays, humanize.Plural(days, "day"))
		}
		product.MaxCheckoutDays = uint32(days)
	case product.BorrowRestriction != nil || x.lowWater.line != 0:
		product.MaxCheckoutDays = usualBorrowDays
		f.note("%s can be borrowed for %d days, as is usual in FlexNet; compare that with BORROW in the license file",
			name, usualBorrowDays)
	}
}

// linger returns the pool's one linger time. It is 0 unless the file sets the same time for all products.
func (f *flexnet) linger(d *apiv1.PoolDefinition) uint32 {
	distinct := map[uint64]bool{}
	var most uint64
	for name := range d.Products {
		n := f.features[name].linger.n
		distinct[n] = true
		most = max(most, n)
	}
	if len(distinct) == 1 && most <= seats.MaxLinger {
		return uint32(most)
	}
	for name := range d.Products {
		x := &f.features[name].linger
		switch {
		case x.line == 0:
			continue
		case len(distinct) == 1:
			f.fault(x.line, "%d seconds is too long; a pool's linger time can be at most %d seconds", x.n,
				seats.MaxLinger)
		default:
			f.fault(x.line, "the file sets different linger times, but a pool has one for all products; "+
				"create a separate pool for products that differ")
		}
		x.line = 0
	}
	return 0
}
