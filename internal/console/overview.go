package console

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/internal/noun"
)

const (
	// fewNotes is how many things of one kind the overview names, fewPools how many pools it lists.
	fewNotes, fewPools = 5, 15
	// mostListed is the longest page of the API.
	mostListed = 1000
	// endsSoon is how long before its end a contract needs attention, and endedLately how long after.
	endsSoon, endedLately = 90 * day, 30 * day
)

func overview(v *visit) (*page, error) {
	if !v.may(fsm.MayList) {
		return v.elsewhere()
	}
	p := &page{Live: true}
	checks := []func(*page) error{v.noteStatus, v.noteAdvice, v.noteFullPools, v.noteSupplies, v.noteInstances}
	if v.may(fsm.MayReadContracts) {
		checks = slices.Insert(checks, 1, v.noteContracts)
	}
	if v.may(fsm.MayRead) {
		checks = append(checks, v.noteDeliveries, v.dueCustomers)
	}
	for _, check := range checks {
		if err := check(p); err != nil {
			return nil, err
		}
	}
	if pools := v.poolTable(p, fewPools); len(pools.Actions) > 0 {
		pools.Ordered = true
		pools.Actions = []link{{Text: "All pools", To: "/pools"}}
	}
	if v.may(fsm.MayRead) {
		v.sites(p)
	}
	switch n := len(p.Notes); {
	case n > 0:
		p.Title = noun.Count(n, "item") + either(n == 1, " needs attention", " need attention")
	case v.cutOff:
		p.Title = "This node is isolated by a network outage"
	default:
		p.Title, p.Lead = "Nothing needs attention", "No pool is denying checkouts, and nobody is waiting for a seat."
	}
	v.firstSeat(p)
	return p, nil
}

// elsewhere is the first page of those who have no overview.
func (v *visit) elsewhere() (*page, error) {
	if menu, _ := v.menu(); len(menu) > 0 {
		return v.redirect(menu[0].To)
	}
	p := &page{
		Title: "This token is for a program",
		Lead:  "It isn't tied to a person, so there are no personal seats to show.",
	}
	p.Lead += either(len(v.who.Pools) > 0, " It can check out seats from these pools.", "")
	for _, name := range v.who.Pools {
		p.Actions = append(p.Actions, link{Text: name, To: address("pools", name)})
	}
	return p, nil
}

// few adds the first notes of another page, and says if there are more, or if not all could be looked at.
func (p *page) few(of *page, unread bool, kind, to string) {
	p.Notes = append(p.Notes, of.Notes[:min(len(of.Notes), fewNotes)]...)
	switch all := []link{{Text: "View all " + kind, To: to}}; {
	case len(of.Notes) > fewNotes:
		p.note(of.Notes[fewNotes].Level, all,
			"And %d more like this. See the list of %s.", len(of.Notes)-fewNotes, kind)
	case unread:
		p.note("warn", all, "This page checks only the first %d %s.", mostListed, kind)
	}
}

// noteStatus reports a network partition, a wrong time, and a history that is too short.
func (v *visit) noteStatus(p *page) error {
	a, err := v.api.Status(v.ctx)
	if err != nil {
		return err
	}
	v.noteRides(p, a.Value)
	if a.Value.TimeAheadMs != 0 {
		what, next := noun.WrongTime(a.Value.TimeAheadMs)
		p.note("fail", nil, "The time is wrong: %s. %s", what, next)
	}
	if a.Value.History != nil && v.may(fsm.MayRead) {
		if what, next := noun.Reach(a.Value.ID, a.Value.History); next != "" {
			p.note("warn", nil, "Old audit entries will be deleted too soon: %s. %s", what, next)
		}
	}
	return nil
}

// noteFullPools names the pools that deny checkouts, the worst first (rule P9).
func (v *visit) noteFullPools(p *page) error {
	a, err := v.api.Pools(v.ctx, client.PoolPage{Limit: mostListed}, client.OnlyFull(), local)
	if err != nil {
		return err
	}
	var found page
	for _, level := range []string{"fail", "warn"} {
		for _, x := range a.Value.Pools {
			// noteSupplies reports stale pools, one server at a time.
			if trouble(x) != level || x.Watch != nil && x.Watch.Stale {
				continue
			}
			name, waits, refusals := x.Definition.Name, "Nobody is waiting.", noun.Refusals(x)
			if x.Use.Waiting > 0 && len(found.Notes) < fewNotes {
				// One person may wait several times (rule Q5).
				waits = noun.Count(x.Use.Waiting, "request") +
					either(x.Use.Waiting == 1, " is waiting", " are waiting") + v.firstWaiting(x) + "."
			}
			found.note(level, []link{{Text: "View seats in use", To: address("pools", name), Of: name}},
				"Pool %s %s. %s", name, either(len(refusals) > 0, noun.PoolState(x).Words,
					"isn't full, but has a queue"+either(len(x.Definition.Limits) > 0, ": check its limits", "")),
				waits)
		}
	}
	p.few(&found, a.Value.Next != "", "pools", "/pools?full=true")
	return nil
}

func (v *visit) firstWaiting(x apiv1.Pool) string {
	a, err := v.api.Tickets(v.ctx, x.Definition.Name, 0, fewNotes, local)
	if err != nil {
		return ""
	}
	for _, t := range a.Value.Tickets {
		if t.State == apiv1.TicketStateWaiting {
			return fmt.Sprintf("; %s is first in the queue, since %s", t.User, v.moment(t.Since))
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
	contracts := map[string]*apiv1.Contract{}
	for _, x := range a.Value.Instances {
		for _, words := range excess(x) {
			found.note("fail", []link{{Text: "View users", To: address("instances", x.Serial), Of: x.Name}},
				"%s", words)
		}
		v.noteShortages(&found, x, contracts)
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
	for _, x := range a.Value.Contracts {
		if v.now.Sub(x.Ends) < endedLately {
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
			p.note("warn", []link{{Text: "View notifications", To: "/cluster/deliveries"}},
				"A notification to %s couldn't be delivered.", cmp.Or(x.Address, x.Webhook))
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
	return nil, refuse(http.StatusServiceUnavailable,
		"Node %s is responding, but it can't get the status of the other sites.", v.seen.Node)
}

func (v *visit) sites(p *page) {
	s := p.table("Sites", "", "Site", "Node", "State")
	members, err := v.members()
	s.failed(err)
	for _, m := range members {
		s.add(cmp.Or(m.Site, m.ID), m.ID, either(m.Healthy, "healthy", "unreachable"))
		if !m.Healthy {
			p.note("fail", []link{{Text: "View health checks", To: "/cluster/checks", Of: m.ID}},
				"Node %s is unreachable. The other sites keep working.", m.ID)
		}
		if ends := m.CertificateEnds; ends != nil && time.Until(*ends) < noun.CertificateSoon {
			p.note("warn", []link{{Text: "View health checks", To: "/cluster/checks", Of: m.ID}},
				"A certificate of node %s expires on %s.", m.ID, ends.In(v.zone).Format("2 Jan 2006"))
		}
	}
	for _, line := range noun.Safeguards(members, time.Now()) {
		if line.Next != "" {
			p.note("warn", nil, "Check the %s: %s. %s", either(line.Check == "backups", "backups", "recovery file"), line.What, line.Next)
		}
	}
}
