package console

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/noun"
)

const (
	// fewNotes is how many things of one kind the overview names, fewPools how many pools it lists.
	fewNotes, fewPools = 5, 15
	// mostListed is the longest page of the API.
	mostListed = 1000
	// endsSoon is how long before its end a contract needs attention.
	endsSoon = 30 * day
)

func overview(v *visit) (*page, error) {
	if !v.may(fsm.MayList) {
		return v.elsewhere()
	}
	p := &page{Live: true}
	checks := []func(*page) error{v.noteFullPools, v.noteInstances}
	if v.may(fsm.MayRead) {
		checks = append(checks, v.noteContracts, v.noteDeliveries)
	}
	for _, check := range checks {
		if err := check(p); err != nil {
			return nil, err
		}
	}
	if pools := v.poolTable(p, fewPools); len(pools.Actions) > 0 {
		pools.Actions = []link{{Text: "All pools", To: "/pools"}}
	}
	if v.may(fsm.MayRead) {
		v.sites(p)
	}
	switch n := len(p.Notes); {
	case n > 0:
		p.Title = noun.Count(n, "thing") + either(n == 1, " needs you", " need you")
	case v.cutOff:
		p.Title = "This server is cut off"
	default:
		p.Title, p.Lead = "Nothing needs you", "No pool is full, and nobody waits for a seat."
	}
	return p, nil
}

// elsewhere is the first page of those who have no overview.
func (v *visit) elsewhere() (*page, error) {
	if menu := v.menu(); len(menu) > 0 {
		return v.redirect(menu[0].To)
	}
	p := &page{Title: "This token is for a program", Lead: "It names no person, so it has no seats of its own. It takes seats from these pools."}
	for _, name := range v.who.Pools {
		p.Actions = append(p.Actions, link{Text: name, To: address("pools", name)})
	}
	return p, nil
}

// few adds the first notes of another page, and says if there are more, or if not all could be looked at.
func (p *page) few(of *page, unread bool, kind, to string) {
	p.Notes = append(p.Notes, of.Notes[:min(len(of.Notes), fewNotes)]...)
	switch all := []link{{Text: "See the " + kind, To: to}}; {
	case len(of.Notes) > fewNotes:
		p.note("warn", all, "More %s need attention.", kind)
	case unread:
		p.note("warn", all, "This page looks only at the first %d %s.", mostListed, kind)
	}
}

func (v *visit) noteFullPools(p *page) error {
	a, err := v.api.Pools(v.ctx, client.PoolPage{Limit: fewNotes + 1}, client.OnlyFull(), local)
	if err != nil {
		return err
	}
	var found page
	for _, x := range a.Value.Pools {
		name, waits := x.Definition.Name, "Nobody waits."
		if x.Use.Waiting > 0 {
			waits = fmt.Sprint(x.Use.Waiting, either(x.Use.Waiting == 1, " person waits", " people wait"), v.firstWaiting(x), ".")
		}
		found.note(either(x.Use.Waiting > 0, "fail", "warn"), []link{{Text: "See who has seats", To: address("pools", name), Of: name}},
			"Pool %s %s. %s", name, either(x.Use.Used >= x.Definition.Size, "is full", "has a queue"), waits)
	}
	p.few(&found, false, "pools", "/pools?full=true")
	return nil
}

func (v *visit) firstWaiting(x apiv1.Pool) string {
	a, err := v.api.Tickets(v.ctx, x.Definition.Name, 0, fewNotes, local)
	if err != nil {
		return ""
	}
	for _, t := range a.Value.Tickets {
		if t.State == apiv1.TicketStateWaiting {
			return fmt.Sprintf(", first %s, since %s", t.User, v.moment(t.Since))
		}
	}
	return ""
}

func (v *visit) noteInstances(p *page) error {
	a, err := v.api.Instances(v.ctx, client.InstancePage{Limit: mostListed}, local)
	if err != nil {
		return err
	}
	var found page
	for _, x := range a.Value.Instances {
		for _, words := range excess(x) {
			found.note("fail", []link{{Text: "See its accounts", To: address("instances", x.Serial), Of: x.Name}}, "%s", words)
		}
	}
	p.few(&found, a.Value.Next != 0, "instances", "/instances")
	return nil
}

func (v *visit) noteContracts(p *page) error {
	a, err := v.api.Contracts(v.ctx, client.ContractPage{Limit: mostListed}, local)
	if err != nil {
		return err
	}
	var found page
	if len(a.Value.Contracts) == 0 {
		found.note("warn", v.loadLink(), "No contract is loaded yet. Begin with the file that your vendor sent.")
	}
	for _, x := range a.Value.Contracts {
		if v.now.Sub(x.Ends) < endsSoon {
			v.noteContract(&found, x)
		}
	}
	p.few(&found, a.Value.Next != "", "contracts", "/contracts")
	return nil
}

func (v *visit) noteDeliveries(p *page) error {
	for _, state := range []string{"dead", "waiting"} {
		a, err := v.api.Deliveries(v.ctx, client.DeliveryPage{State: state, NumberPage: client.NumberPage{Limit: fewNotes}}, local)
		if err != nil {
			return err
		}
		if i := slices.IndexFunc(a.Value.Deliveries, func(x apiv1.Delivery) bool { return x.Reason != "" }); i >= 0 {
			x := a.Value.Deliveries[i]
			p.note("warn", []link{{Text: "See the messages", To: "/cluster/deliveries"}}, "A message to %s could not be delivered.", cmp.Or(x.Address, x.Webhook))
			break
		}
	}
	return nil
}

// members asks for the list that only a node in touch with the others has.
func (v *visit) members() ([]apiv1.Member, error) {
	if !v.cutOff {
		ctx, cancel := context.WithTimeout(v.ctx, 2*catchUpTime)
		defer cancel()
		if a, err := v.api.Members(ctx); err == nil {
			return a.Value.Members, nil
		}
	}
	return nil, refuse(http.StatusServiceUnavailable, "Server %s answers. It can't find out how the other sites are.", v.seen.Node)
}

func (v *visit) sites(p *page) {
	s := p.table("Sites", "", "Site", "Server", "State")
	members, err := v.members()
	s.failed(err)
	for _, m := range members {
		s.add(cmp.Or(m.Site, m.ID), m.ID, either(m.Healthy, "answers", "is away"))
		if !m.Healthy {
			p.note("fail", []link{{Text: "See what to do", To: "/cluster/checks", Of: m.ID}}, "Server %s is away. The other sites go on.", m.ID)
		}
	}
}
