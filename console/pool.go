package console

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/noun"
)

func poolsPage(v *visit) (*page, error) {
	p := &page{Title: "Pools", Lead: "A pool lends a contract's seats to people while they use a program.", Filter: v.finder("Find a pool"), Live: true}
	p.Actions = v.offer(fsm.MayManagePools, link{Text: "Create a pool", To: "/new/pool" + asking("contract", v.query.Get("contract"))})
	v.poolTable(p, pageRows).Title = noun.Joined(" of ", either(v.query.Has("full"), "Full pools", "All pools"), v.query.Get("contract"))
	return p, nil
}

func (v *visit) poolTable(p *page, rows int) *section {
	s := p.table("Pools", "No pool is found.", noun.Pools.Titles()...)
	options := []client.ReadOption{v.search(), local}
	if v.query.Has("full") {
		options = append(options, client.OnlyFull())
	}
	a, err := v.api.Pools(v.ctx, client.PoolPage{Contract: v.query.Get("contract"), After: v.query.Get("after"), Limit: rows}, options...)
	if s.failed(err) {
		return s
	}
	for _, x := range a.Value.Pools {
		v.add(s, noun.Pools.Values(x)).To = address("pools", x.Definition.Name)
	}
	s.Actions = paging(v, "after", a.Value.Next)
	return s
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
	p.Lead = fmt.Sprintf("%d of %s in use, from contract %s, until %s. %s", x.Use.Used, noun.Count(d.Size, "seat"), d.Contract, v.momentOr(x.Ends, "it ends"), d.Note)
	p.Actions = slices.Concat(v.offer(fsm.MayManagePools, link{Text: "Change", To: here + "/change"}), []link{{Text: "Who may use it", To: here + "/access"}},
		v.offer(fsm.MayRead, link{Text: "Its use over time", To: "/reports/usage" + asking("pool", d.Name)}, link{Text: "Who was refused", To: "/audit" + asking("pool", d.Name, "show", refusals)}))
	switch x.State {
	case apiv1.PoolStateActive:
		p.Actions = append(p.Actions, v.offer(fsm.MayManagePools, link{Text: "Stop giving out seats", To: here + "/stop"})...)
	case apiv1.PoolStateInactive:
		p.note("warn", v.offer(fsm.MayManagePools, link{Text: "Start giving out seats", To: here + "/start"}), "This pool gives out no seats.")
	default:
		p.note("fail", nil, "This pool %s.", noun.PoolState(*x).Words)
	}
	p.Actions = append(p.Actions, v.offer(fsm.MayManagePools, link{Text: "Delete", To: here + "/delete"})...)
	if v.may(fsm.MayReadUse) {
		p.Filter = v.finder("Find a person or machine")
		v.holderTable(p, d.Name)
		v.queueTable(p, d)
		v.projectTable(p, d.Name)
	}
	s := p.table("Products", "", noun.PoolProducts.Titles()...)
	for _, product := range noun.ProductsOf(*x) {
		v.add(s, noun.PoolProducts.Values(product))
	}
	return p, nil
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
	return v.switchPool("Start giving out seats", "Everybody whom the pool allows can take its seats.", "gives out seats", v.api.ActivatePool), nil
}

func stopPool(v *visit) (*form, error) {
	return v.switchPool("Stop giving out seats", "Nobody gets a new seat from this pool.", "gives out no seats", v.api.DeactivatePool), nil
}

func deletePool(v *visit) (*form, error) {
	f := v.switchPool("Delete", "The pool is gone for good, and all its seats end.", "is deleted", func(ctx context.Context, name string) (*client.Answer[apiv1.PoolChange], error) {
		return v.api.DeletePool(ctx, name, true)
	})
	f.next = "/pools"
	return f, nil
}
