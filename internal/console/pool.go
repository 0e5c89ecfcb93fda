package console

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

func poolsPage(v *visit) (*page, error) {
	p := &page{
		Title:  "Pools",
		Lead:   "A pool grants a contract's seats to people for as long as they use a program.",
		Filter: v.finder("Find a pool"),
		Live:   true,
	}
	p.Actions = v.offer(roles.MayManagePools, link{Text: "Create a pool", To: "/new/pool" + asking("contract", v.query.Get("contract"))})
	if v.who.Customer == "" {
		p.Actions = append(p.Actions,
			v.offer(roles.MayManagePools, link{Text: "Create a resource pool", To: "/new/own-pool"})...)
	}
	p.Actions = append(p.Actions, v.offer(roles.MayReadSeats, link{Text: "Which pool serves a product?", To: "/choice"})...)
	title := "All pools"
	if v.query.Has("full") {
		title = "Pools that are full or have a queue"
	}
	v.poolTable(p).Title = humanize.JoinNonEmpty(" of ",
		title, v.query.Get("contract"))
	return p, nil
}

func (v *visit) poolTable(p *page) *section {
	s := p.table("Pools", "No pools found.", noun.PoolColumns.Titles()...)
	options := []client.ReadOption{v.search(), local}
	if v.query.Has("full") {
		options = append(options, client.OnlyFull())
	}
	list(v, s, "after", pageRows, func(after string, limit int) (string, error) {
		a, err := v.api.Pools(v.ctx, client.PoolPage{Contract: v.query.Get("contract"), After: after, Limit: limit}, options...)
		if err != nil {
			return "", err
		}
		for _, x := range a.Value.Pools {
			v.add(s, noun.PoolColumns.Values(x)).To = address("pools", x.Definition.Name)
			row := s.Rows[len(s.Rows)-1]
			row[slices.Index(s.Head, stateHead)] = poolState(x)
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
		separator := ""
		if i > 0 {
			separator = ", "
		}
		c.Parts = append(c.Parts, link{Text: separator}, link{Text: product.Title(), To: address("products", product.Name)})
	}
	if len(all) > few {
		c.Parts = append(c.Parts, link{Text: fmt.Sprintf(" and %d more", len(all)-few)})
	}
	return c
}

// poolTerm says until when a pool grants seats: to its own last day, or else to its contract's.
func (v *visit) poolTerm(x *apiv1.Pool) string {
	own := x.Definition.ValidUntil
	switch {
	case x.Ends == nil:
		return "it expires"
	case own == nil || own.After(*x.Ends):
		return humanize.LastDayWithGrace(*cmp.Or(x.Expiry, x.Ends), *x.Ends)
	case humanize.IsMidnight(own.UTC()):
		return humanize.LastDay(*own)
	case humanize.IsMidnight(own.In(v.zone)):
		return own.In(v.zone).AddDate(0, 0, -1).Format("2 Jan 2006")
	}
	return v.moment(*own)
}

// noteMonitoring adds the warnings about a monitored pool.
func (v *visit) noteMonitoring(p *page, x *apiv1.Pool) {
	for _, w := range noun.StaleServerWarnings([]apiv1.Pool{*x}) {
		p.note("fail",
			nil, "This pool's data is stale: the page shows the last known state, and jobs can't get seats. %s", w.Next)
	}
	for _, w := range noun.LicenseExpiryWarnings([]apiv1.Pool{*x}, v.now) {
		p.note("warn", nil, "%s %s", sentence(w.What), w.Next)
	}
	if x.Watch != nil && x.Watch.Ignored {
		p.note("warn", nil, "licet no longer monitors this feature, because --features of licet observe leaves it out.")
	}
}

// noteLimits says why a pool denies checkouts, or has less than its definition says (rule P9).
func (v *visit) noteLimits(p *page, x *apiv1.Pool) {
	v.noteMonitoring(p, x)
	if x.Watch != nil && x.Watch.Stale {
		return
	}
	var why []link
	if x.Use.LimitedBy != "" && x.Use.LimitedBy != "caps" || trouble(*x) == "fail" && x.Use.Waiting == 0 {
		why = v.offer(roles.MayList,
			link{Text: "View the contract's pools", To: "/pools" + asking("contract", x.Definition.Contract)})
	}
	// The note about the pool's capacity below gives this reason with numbers, so don't repeat it here.
	suffix := ""
	if noun.PoolCapacity(*x) > 0 && len(x.Definition.Products) == 1 {
		suffix = ": " + noun.CapacityReason(x.Use.LimitedBy)
	}
	for _, words := range noun.DenialReasons(*x) {
		p.note(cmp.Or(trouble(*x), "warn"), why, "This pool %s.", strings.TrimSuffix(words, suffix))
		why = nil
	}
	noteReducedCapacity(p, x, why)
}

// noteReducedCapacity adds a note for each product of which a pool can grant fewer seats than it defines.
// Only the first note gets the actions.
func noteReducedCapacity(p *page, x *apiv1.Pool, why []link) {
	for _, product := range noun.ProductsOf(*x) {
		most := min(product.PoolSize, cmp.Or(product.Cap, product.PoolSize))
		if product.LimitedBy != "" && product.CurrentCapacity() > 0 {
			p.note("warn", why, "This pool can grant only %d of its %s for %s: %s.",
				product.CurrentCapacity(), humanize.Plural(most, noun.UnitName(*x)), product.Name, noun.CapacityReason(product.LimitedBy))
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

// watched says which server a monitored pool belongs to, and how old its data is.
func (v *visit) watched(x *apiv1.Watch) string {
	words := "monitored on server " + x.Server + " and last seen " + v.momentOr(x.Seen, "just now")
	return humanize.JoinNonEmpty(". Its licenses are valid: ", words, strings.Join(noun.LicenseExpiries(x), "; "))
}

// switchPool is a form that does something to a whole pool.
func (v *visit) switchPool(
	verb, effect, done string, change func(context.Context, string) (*client.Answer[apiv1.PoolChange], error),
) *form {
	name := v.r.PathValue("pool")
	return &form{
		Title: verb + " pool " + name + "?", Verb: verb, atOnce: true,
		Back: address("pools", name, "settings"), next: address("pools", name),
		try: func(dry context.Context) ([]string, error) {
			a, err := change(dry, name)
			if err != nil {
				return nil, err
			}
			return append([]string{effect}, affected(a.Value, "This affects")...), nil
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
		summary := how + " " + humanize.Plural(x.LeasesTotal, "seat") + " in use"
		words = append(words, humanize.JoinNonEmpty(": ", summary, humanize.AbbreviateList(x.Users))+".")
	}
	if x.TicketsTotal > 0 {
		words = append(words, humanize.Plural(x.TicketsTotal, "waiting request")+" will be removed from the queue.")
	}
	return words
}

func startPool(v *visit) (*form, error) {
	x, err := v.pool()
	if err != nil {
		return nil, err
	}
	effect := "Everybody who has access to the pool will be able to check out seats."
	done := "is active"
	if noun.PoolCapacity(*x) == 0 {
		why := noun.NoCapacityReason(x.Use.LimitedBy)
		effect = "The pool has no seats to grant yet: " + why + "."
		done = "is active, but has no seats to grant: " + why
	}
	return v.switchPool("Activate", effect, done, v.api.ActivatePool), nil
}

func stopPool(v *visit) (*form, error) {
	return v.switchPool("Deactivate", "The pool will deny all new checkouts.", "is inactive", v.api.DeactivatePool), nil
}

func deletePool(v *visit) (*form, error) {
	effect := "The pool will be permanently deleted, and all its leases will end."
	// If the pool can't be read, the form says why.
	if x, err := v.pool(); err == nil && x.Watch != nil {
		effect = "The pool's settings will be lost, and its jobs will end. " +
			"The pool is recreated if the monitored server reports its feature again."
	}
	f := v.switchPool("Delete", effect, "was deleted",
		func(ctx context.Context, name string) (*client.Answer[apiv1.PoolChange], error) {
			return v.api.DeletePool(ctx, name, true)
		})
	f.next = "/pools"
	return f, nil
}
