package console

import (
	"context"
	"fmt"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/noun"
)

// person leads to what happened to somebody.
func (v *visit) person(name string) cell {
	return v.linked(fsm.MayRead, name, "/audit"+asking("user", name))
}

// seatsPage is where a help desk finds a seat that hangs.
func seatsPage(v *visit) (*page, error) {
	p := &page{Title: "Seats", Lead: "Find a seat that hangs, and end it.", Filter: &form{Verb: "Find"}}
	p.Filter.line("find", "Person or machine", new(string))
	if p.Filter.choose(v.query) {
		v.holderTable(p, "")
	}
	return p, nil
}

func (v *visit) holderTable(p *page, pool string) {
	s := p.table("Who has seats", "Nobody is found.", noun.Leases.Titles("")...)
	a, err := v.api.Leases(v.ctx, client.LeasePage{Pool: pool, After: v.after("seats"), Limit: pageRows}, v.search(), local)
	if s.failed(err) {
		return
	}
	for _, x := range a.Value.Leases {
		v.add(s, noun.Leases.Values(x, v.endLink(x)))
	}
	s.Actions = paging(v, "seats", a.Value.Next)
}

// endLink is not for a seat that was given back, and ends by itself.
func (v *visit) endLink(x apiv1.Lease) []link {
	if x.Lingering {
		return nil
	}
	return v.offer(fsm.MayEndSeats, link{Text: "End", To: address("seats", x.ID, "end"), Of: x.User + " on " + x.Client})
}

func (v *visit) queueTable(p *page, d apiv1.PoolDefinition) {
	s := p.table("Who waits", either(d.QueueLimit == 0, "This pool has no queue.", "Nobody waits."), noun.Tickets.Titles()...)
	a, err := v.api.Tickets(v.ctx, d.Name, v.after("queue"), pageRows, local)
	if s.failed(err) {
		return
	}
	for _, x := range a.Value.Tickets {
		v.add(s, noun.Tickets.Values(x))
	}
	s.Actions = paging(v, "queue", a.Value.Next)
}

func (v *visit) projectTable(p *page, pool string) {
	a, err := v.api.Projects(v.ctx, pool, v.query.Get("projects"), pageRows, local)
	if err == nil && len(a.Value.Projects) == 0 {
		return
	}
	s := p.table("Open projects", "", noun.Projects.Titles("")...)
	if s.failed(err) {
		return
	}
	for _, x := range a.Value.Projects {
		v.add(s, noun.Projects.Values(x,
			v.offer(fsm.MayManagePools, link{Text: "Convert", To: address("pools", pool, "convert") + asking("project", x.Project, "from", x.Product), Of: x.Project})))
	}
	s.Actions = paging(v, "projects", a.Value.Next)
}

func endSeat(v *visit) (*form, error) {
	a, err := v.api.Lease(v.ctx, v.id(), local)
	if err != nil {
		return nil, err
	}
	x, reason := a.Value, ""
	f := &form{Title: "End the seat of " + x.User + "?", Verb: "End the seat", Back: either(v.may(fsm.MayReadPool), address("pools", x.Pool), "/seats"), atOnce: true}
	f.line("reason", "Reason", &reason).hint("Optional. It goes into the audit trail.")
	f.try = func(dry context.Context) ([]string, error) {
		_, err := v.api.Revoke(dry, x.ID, reason)
		return []string{
			fmt.Sprintf("%s loses %s on %s.", x.User, noun.Held(x.Product, x.Project, x.Count), x.Client),
			either(x.Borrow, "The seat is borrowed: the program on that machine may still run until "+v.moment(x.Ends)+".", "The program may close, and unsaved work may be lost."),
		}, err
	}
	f.do = func(ctx context.Context) (string, error) {
		_, err := v.api.Revoke(ctx, x.ID, reason)
		return "The seat of " + x.User + " has ended.", err
	}
	return f, nil
}

func convertProject(v *visit) (*form, error) {
	x, err := v.pool()
	if err != nil {
		return nil, err
	}
	d, to := x.Definition, apiv1.Conversion{Project: v.query.Get("project")}
	delete(d.Products, v.query.Get("from"))
	f := &form{Title: "Convert project " + to.Project, Lead: "It swaps its token for one of another kind. Nobody is disconnected.", Verb: "Convert", Back: address("pools", d.Name)}
	f.choice("product", "New token", &to.Product, sorted(d.Products)...).required().about(apiv1.CodeCapReached, apiv1.CodeProjectShared, apiv1.CodeQuantityReached)
	f.do = func(ctx context.Context) (string, error) {
		_, err := v.api.ConvertProject(ctx, d.Name, to)
		return "Project " + to.Project + " has a token of " + to.Product + ".", err
	}
	return f, nil
}
