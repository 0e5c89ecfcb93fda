package console

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/internal/noun"
)

func poolsPage(v *visit) (*page, error) {
	p := &page{Title: "Pools", Lead: "A pool lends a contract's seats to people while they use a program.", Filter: v.finder("Find a pool"), Live: true}
	p.Actions = v.offer(fsm.MayManagePools, link{Text: "Create a pool", To: "/new/pool" + asking("contract", v.query.Get("contract"))})
	if v.who.Customer == "" {
		p.Actions = append(p.Actions, v.offer(fsm.MayManagePools, link{Text: "Share your own seats", To: "/new/own-pool"})...)
	}
	p.Actions = append(p.Actions, v.offer(fsm.MayReadSeats, link{Text: "Which pool serves a product?", To: "/choice"})...)
	v.poolTable(p, pageRows).Title = noun.Joined(" of ", either(v.query.Has("full"), "Pools without a free seat, or with a queue", "All pools"), v.query.Get("contract"))
	return p, nil
}

func (v *visit) poolTable(p *page, rows int) *section {
	s := p.table("Pools", "No pool is found.", noun.Pools.Titles()...)
	options := []client.ReadOption{v.search(), local}
	if v.query.Has("full") {
		options = append(options, client.OnlyFull())
	}
	list(v, s, "after", rows, func(after string, limit int) (string, error) {
		a, err := v.api.Pools(v.ctx, client.PoolPage{Contract: v.query.Get("contract"), After: after, Limit: limit}, options...)
		if err != nil {
			return "", err
		}
		for _, x := range a.Value.Pools {
			v.add(s, noun.Pools.Values(x)).To = address("pools", x.Definition.Name)
			row := s.Rows[len(s.Rows)-1]
			row[slices.Index(s.Head, "State")].Level = trouble(x)
			row[slices.Index(s.Head, "Products")] = productLinks(x)
		}
		return a.Value.Next, nil
	})
	return s
}

// productLinks names the first products of a pool.
func productLinks(x apiv1.Pool) (c cell) {
	const few = 8
	all := noun.ProductsOf(x)
	for i, product := range all[:min(len(all), few)] {
		c.Parts = append(c.Parts, link{Text: either(i > 0, ", ", "")}, link{Text: product.Title(), To: address("products", product.Name)})
	}
	if len(all) > few {
		c.Parts = append(c.Parts, link{Text: fmt.Sprintf(" and %d more", len(all)-few)})
	}
	return c
}

// trouble is "fail" for an active pool in which people wait, or that refuses them although its own
// seats are not all taken. It is "warn" for one that is just full.
func trouble(x apiv1.Pool) (level string) {
	if x.State != apiv1.PoolStateActive {
		return ""
	}
	for _, p := range noun.ProductsOf(x) {
		switch {
		case p.NoneFree == "", p.NoneFree == "not_started", p.NoneFree == "reserved" && allReserved(x, p):
		case noun.Taken(p.ProductUse), p.NoneFree == "reserved", p.NoneFree == "queue":
			level = "warn"
		default:
			return "fail"
		}
	}
	return either(x.Use.Waiting > 0, "fail", level)
}

// allReserved reports whether a product is meant only for those who have a reservation.
func allReserved(x apiv1.Pool, p noun.PoolProduct) bool {
	var all, own uint64
	for _, r := range noun.ReservationsOf(x) {
		all, own = all+r.Seats, own+either(r.Product == p.Name, r.Seats, 0)
	}
	return all >= x.Definition.Size || p.Cap != 0 && own >= p.Cap
}

// poolTerm says until when a pool lends seats: to its own last day, or else to its contract's.
func (v *visit) poolTerm(x *apiv1.Pool) string {
	own := x.Definition.ValidUntil
	switch {
	case x.Ends == nil:
		return "it ends"
	case own == nil || own.After(*x.Ends):
		return noun.WithGrace(*cmp.Or(x.Expiry, x.Ends), *x.Ends)
	case noun.Midnight(own.UTC()):
		return noun.LastDay(*own)
	case noun.Midnight(own.In(v.zone)):
		return own.In(v.zone).AddDate(0, 0, -1).Format("2 Jan 2006")
	}
	return v.moment(*own)
}

// noteLimits says why a pool refuses people, or has less than its definition says (rule P9).
func (v *visit) noteLimits(p *page, x *apiv1.Pool) {
	for _, w := range noun.StaleServers([]apiv1.Pool{*x}) {
		p.note("fail", nil, "This pool is stale: the page shows what was last seen, and jobs get no seats. %s", w.Next)
	}
	if x.Watch != nil && x.Watch.Stale {
		return
	}
	var why []link
	if x.Use.LimitedBy != "" && x.Use.LimitedBy != "caps" || trouble(*x) == "fail" && x.Use.Waiting == 0 {
		why = v.offer(fsm.MayList, link{Text: "See the contract's pools", To: "/pools" + asking("contract", x.Definition.Contract)})
	}
	// The note on its capacity gives this reason, with the numbers.
	said := either(noun.Has(*x) > 0 && len(x.Definition.Products) == 1, ": "+noun.LimitedBy(x.Use.LimitedBy), "")
	for _, words := range noun.Refusals(*x) {
		p.note(cmp.Or(trouble(*x), "warn"), why, "This pool %s.", strings.TrimSuffix(words, said))
		why = nil
	}
	for _, product := range noun.ProductsOf(*x) {
		if most := min(product.PoolSize, cmp.Or(product.Cap, product.PoolSize)); product.LimitedBy != "" && product.Has() > 0 {
			p.note("warn", why, "It can give out only %d of its %s for %s: %s.", product.Has(), noun.Count(most, noun.Measure(*x)), product.Name, noun.LimitedBy(product.LimitedBy))
			why = nil
		}
	}
}

// pool is the one in the path.
func (v *visit) pool() (*apiv1.Pool, error) {
	a, err := v.api.Pool(v.ctx, v.r.PathValue("pool"), local)
	if err != nil {
		return nil, err
	}
	return &a.Value, nil
}

func poolPage(v *visit) (*page, error) {
	x, err := v.pool()
	if err != nil {
		return nil, err
	}
	d, here := x.Definition, address("pools", x.Definition.Name)
	p := &page{Title: "Pool " + d.Name, Live: true}
	from := either(fsm.IsOwn(d.Contract), "of your own", "from contract "+strings.Join(noun.ContractsOf(d), " and ")+", until "+v.poolTerm(x))
	if x.Watch != nil {
		from = v.watched(x.Watch)
	}
	p.Lead = fmt.Sprintf("%d of %s in use, %s. %s", x.Use.Used, noun.Count(noun.Has(*x), noun.Measure(*x)), from, d.Note)
	p.Actions = slices.Concat(v.offer(fsm.MayManagePools, link{Text: "Change", To: here + "/change"}), []link{{Text: "Who may use it", To: here + "/access"}},
		v.offer(fsm.MayReport, link{Text: "Its use over time", To: "/reports/usage" + asking("pool", d.Name)}),
		v.offer(fsm.MayRead, link{Text: "Who was refused", To: "/audit" + asking("pool", d.Name, "show", refusals)}))
	switch x.State {
	case apiv1.PoolStateActive:
		p.Actions = append(p.Actions, v.offer(fsm.MayManagePools, link{Text: "Stop giving out seats", To: here + "/stop"})...)
	case apiv1.PoolStateInactive:
		p.note("warn", v.offer(fsm.MayManagePools, link{Text: "Start giving out seats", To: here + "/start"}), "This pool gives out no seats.")
	default:
		p.note("fail", nil, "This pool %s.", noun.PoolState(*x).Words)
	}
	v.noteLimits(p, x)
	if d.RideOut > 0 {
		p.Lead = noun.Joined(" ", strings.TrimSpace(p.Lead), "Its seats ride out a cut for "+inTime(d.RideOut)+".")
	}
	p.Actions = append(p.Actions, v.offer(either(noun.Fixed(d), fsm.MayAdminister, fsm.MayManagePools), link{Text: "Delete", To: here + "/delete"})...)
	if v.may(fsm.MayReadUse) {
		p.Filter = v.finder("Find a person or machine")
		v.holderTable(p, d.Name)
		v.queueTable(p, *x)
		v.projectTable(p, d.Name)
		v.ownSeatTable(p, *x)
	}
	s := p.table("Products", "", noun.PoolProducts.Titles()...)
	for _, product := range noun.ProductsOf(*x) {
		v.add(s, noun.PoolProducts.Values(product)).To = address("products", product.Name)
	}
	v.supply(p, x)
	return p, nil
}

// watched says whose seats a watched pool has, and how old its figures are.
func (v *visit) watched(x *apiv1.Watch) string {
	return "watched on server " + x.Server + " and last seen " + v.momentOr(x.Seen, "just now")
}

// switchPool is a form that does something to a whole pool.
func (v *visit) switchPool(verb, effect, done string, change func(context.Context, string) (*client.Answer[apiv1.PoolChange], error)) *form {
	name := v.r.PathValue("pool")
	return &form{
		Title: "Pool " + name + ": " + strings.ToLower(verb) + "?", Verb: verb, Back: address("pools", name), atOnce: true,
		try: func(dry context.Context) ([]string, error) {
			a, err := change(dry, name)
			if err != nil {
				return nil, err
			}
			return append([]string{effect}, affected(a.Value, "This concerns")...), nil
		},
		do: func(ctx context.Context) (string, error) {
			_, err := change(ctx, name)
			return "Pool " + name + " " + done + ".", err
		},
	}
}

// affected says whom the change of a pool hits.
func affected(x apiv1.PoolChange, how string) (words []string) {
	if x.LeasesTotal > 0 {
		words = append(words, noun.Joined(": ", how+" "+noun.Count(x.LeasesTotal, "seat")+" in use", noun.Some(x.Users))+".")
	}
	if x.TicketsTotal > 0 {
		words = append(words, "The queue loses "+noun.Count(x.TicketsTotal, "waiting request")+".")
	}
	return words
}

func startPool(v *visit) (*form, error) {
	x, err := v.pool()
	if err != nil {
		return nil, err
	}
	effect, done := "Everybody whom the pool allows can take its seats.", "gives out seats"
	if noun.Has(*x) == 0 {
		why := noun.WhyNone(x.Use.LimitedBy)
		effect, done = "It has no seat to give yet: "+why+".", "is started, but has no seat to give: "+why
	}
	return v.switchPool("Start giving out seats", effect, done, v.api.ActivatePool), nil
}

func stopPool(v *visit) (*form, error) {
	return v.switchPool("Stop giving out seats", "Nobody gets a new seat from this pool.", "gives out no seats", v.api.DeactivatePool), nil
}

func deletePool(v *visit) (*form, error) {
	effect := "The pool is gone for good, and all its seats end."
	// If the pool can't be read, the form says why.
	if x, err := v.pool(); err == nil && x.Watch != nil {
		effect = "The pool's settings are lost, and its jobs end. It comes back if its feature is observed again."
	}
	f := v.switchPool("Delete", effect, "is deleted", func(ctx context.Context, name string) (*client.Answer[apiv1.PoolChange], error) {
		return v.api.DeletePool(ctx, name, true)
	})
	f.next = "/pools"
	return f, nil
}
