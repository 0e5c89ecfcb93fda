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

// seatsPage is where a help desk finds a stuck seat.
func seatsPage(v *visit) (*page, error) {
	p := &page{Title: "Seats", Lead: "Find a stuck seat and revoke it.", Filter: &form{Verb: "Find"}}
	p.Filter.line("find", "User or host", new(string))
	pool := v.query.Get("pool")
	if pool != "" {
		p.Title = "Seats of pool " + pool
		p.Filter.line("pool", "", &pool).Kind = "hidden"
	}
	if p.Filter.choose(v.query) {
		v.holderTable(p, pool)
	}
	return p, nil
}

func (v *visit) holderTable(p *page, pool string) {
	empty := "Nobody with a seat matches your search."
	if v.query.Get("find") == "" {
		empty = "No seats are in use."
	}
	s := p.table("Seats in use", empty, noun.LeaseColumns.Titles("")...)
	list(v, s, "seats", pageRows, func(after uint64, limit int) (uint64, error) {
		a, err := v.api.Leases(v.ctx, client.LeasePage{Pool: pool, After: after, Limit: limit}, v.search(), local)
		if err != nil {
			return 0, err
		}
		for _, x := range a.Value.Leases {
			v.add(s, noun.LeaseColumns.Values(v.lease(x), v.endLink(x)))
			v.linkProduct(s, x.Product)
		}
		return a.Value.Next, nil
	})
	if part := v.query.Get("find"); len(s.Rows) == 0 && part != "" {
		s.Actions = []link{{Text: "Search all people", To: "/people" + asking("find", part)}}
	}
}

// linkProduct links the product in a table's newest row to the product's page.
func (v *visit) linkProduct(s *section, product string) {
	namesProduct := func(head string) bool { return head == "Product" || head == "Program" || head == "Token" }
	if i := slices.IndexFunc(s.Head, namesProduct); i >= 0 {
		s.Rows[len(s.Rows)-1][i].To = v.productLink(product).To
	}
}

// endLink is not for a seat that was checked in or revoked, and ends by itself, nor for one of another server.
func (v *visit) endLink(x apiv1.Lease) []link {
	if x.Lingering || x.Revoked || x.Outside {
		return nil
	}
	return v.offer(roles.MayEndSeats,
		link{Text: "Revoke", To: address("seats", x.ID, "end"), Of: x.User + " on " + x.Client})
}

func (v *visit) queueTable(p *page, pool apiv1.Pool) {
	d := pool.Definition
	empty := "Nobody is waiting."
	if d.QueueLimit == 0 {
		empty = "This pool has no queue."
	}
	s := p.table("Queue", empty,
		noun.TicketColumns.Titles()...)
	there := queuedAtServer(pool)
	if n, err := v.peopleWaiting("", pool); err == nil && n > 0 {
		s.Lead = fmt.Sprint(n, humanize.PluralWord(n, " person is waiting", " people are waiting"),
			", with ", humanize.Plural(pool.Use.Waiting-there, "request"), ".")
	}
	if there > 0 {
		s.Lead = humanize.JoinNonEmpty(" ", s.Lead, "The monitored server has "+humanize.Plural(there, "request")+" in its own queue.")
		s.Empty = "No job is waiting in licet's queue."
	}
	list(v, s, "queue", pageRows, func(after uint64, limit int) (uint64, error) {
		a, err := v.api.Tickets(v.ctx, d.Name, after, limit, local)
		if err != nil {
			return 0, err
		}
		for _, x := range a.Value.Tickets {
			v.add(s, noun.TicketColumns.Values(x))
			v.linkProduct(s, x.Product)
		}
		return a.Value.Next, nil
	})
}

// queuedAtServer counts the requests in the queues of the monitored servers of some pools.
func queuedAtServer(pools ...apiv1.Pool) (n uint64) {
	for _, x := range pools {
		if x.Watch != nil {
			n += x.Watch.Queued
		}
	}
	return n
}

// peopleWaiting counts those who wait in some pools for a product, or for any if it is empty. One person may have
// several tickets (rule Q5).
func (v *visit) peopleWaiting(product string, pools ...apiv1.Pool) (int, error) {
	people := map[string]bool{}
	for _, pool := range pools {
		for after, more := uint64(0), pool.Use.Waiting > 0; more; more = after != 0 {
			a, err := v.api.Tickets(v.ctx, pool.Definition.Name, after, mostListed, local)
			if err != nil {
				return 0, err
			}
			for _, t := range a.Value.Tickets {
				if t.State == apiv1.TicketStateWaiting && (product == "" || t.Product == product) {
					people[strings.TrimSuffix(strings.ToLower(t.User), "@"+pool.Definition.LoginDomain)] = true
				}
			}
			after = a.Value.Next
		}
	}
	return len(people), nil
}

func (v *visit) projectTable(p *page, pool string) {
	s := p.table("Open projects", "", noun.ProjectColumns.Titles("")...)
	list(v, s, "projects", pageRows, func(after string, limit int) (string, error) {
		a, err := v.api.Projects(v.ctx, pool, after, limit, local)
		if err != nil {
			return "", err
		}
		for _, x := range a.Value.Projects {
			convert := address("pools", pool, "convert") + asking("project", x.Project, "from", x.Product)
			actions := v.offer(roles.MayManagePools, link{Text: "Convert", To: convert, Of: x.Project})
			v.add(s, noun.ProjectColumns.Values(x, actions))
			v.linkProduct(s, x.Product)
		}
		return a.Value.Next, nil
	})
	if len(s.Rows) == 0 && s.Empty == "" {
		p.Sections = p.Sections[:len(p.Sections)-1]
	}
}

func endSeat(v *visit) (*form, error) {
	a, err := v.api.Lease(v.ctx, v.id(), local)
	if err != nil {
		return nil, err
	}
	x := a.Value
	reason := ""
	back := "/seats"
	if v.may(roles.MayReadPool) {
		back = address("pools", x.Pool)
	}
	f := &form{
		Title:  "Revoke the seat of " + x.User + "?",
		Verb:   "Revoke the seat",
		Back:   back,
		atOnce: true,
	}
	if v.query.Get("back") == "person" {
		f.Back = personPath(x.User)
	}
	f.line("reason", "Reason", &reason).
		hint("Optional. The reason is sent to the program and recorded in the audit trail.")
	f.try = func(dry context.Context) ([]string, error) {
		done, err := v.api.Revoke(dry, x.ID, reason)
		if err == nil && done.Value.Kept {
			return []string{
				"This program may close, and unsaved work may be lost.",
				"Other programs share the seat, so it stays in use.",
			}, nil
		}
		effect := "The program may close, and unsaved work may be lost."
		if x.Borrow {
			effect = "The seat is borrowed: the program on that host may still run until " +
				v.moment(x.Ends) + ". Another host can borrow the seat immediately."
		}
		lines := []string{
			fmt.Sprintf("%s will lose %s on %s.", x.User, noun.DescribeSeats(x.Product, x.Project, x.Count), x.Client),
			effect,
		}
		if err == nil {
			lines = append(lines, v.staysTaken(x, done.Value)...)
		}
		return lines, err
	}
	f.do = func(ctx context.Context) (string, error) {
		a, err := v.api.Revoke(ctx, x.ID, reason)
		if err != nil {
			return "", err
		}
		return "The seat of " + x.User + " " + cmp.Or(v.endsWhenBack(a.Value), "was revoked") + ".", nil
	}
	return f, nil
}

// staysTaken says until when a revoked seat stays taken, and how to free a shared resource earlier.
func (v *visit) staysTaken(l apiv1.Lease, x apiv1.LeaseEnded) []string {
	until := v.endsWhenBack(x)
	if until == "" {
		return nil
	}
	lines := []string{"The seat stays taken for now, and " + until + "."}
	if l.SeatNumbers != nil {
		lines = append(lines, fmt.Sprintf("To free it at once, run “licet lease revoke %d --force”. "+
			"A job that is still running then shares the resource with the next one.", l.ID))
	}
	return lines
}

func convertProject(v *visit) (*form, error) {
	x, err := v.pool()
	if err != nil {
		return nil, err
	}
	d := x.Definition
	to := apiv1.Conversion{Project: v.query.Get("project")}
	delete(d.Products, v.query.Get("from"))
	f := &form{
		Title: "Convert project " + to.Project,
		Lead:  "The project exchanges its token for a token of another type. Nobody is disconnected.",
		Verb:  "Convert",
		Back:  address("pools", d.Name),
	}
	f.choice("product", "New token", &to.Product, sorted(d.Products)...).required().
		about(apiv1.CodeCapReached, apiv1.CodeProjectShared, apiv1.CodeQuantityReached)
	f.do = func(ctx context.Context) (string, error) {
		_, err := v.api.ConvertProject(ctx, d.Name, to)
		return "Project " + to.Project + " now has a token of type " + to.Product + ".", err
	}
	return f, nil
}
