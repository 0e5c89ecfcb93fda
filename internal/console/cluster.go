package console

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/health"
)

func clusterPage(v *visit) (*page, error) {
	a, err := v.api.Status(v.ctx)
	if err != nil {
		return nil, err
	}
	p := &page{Title: "Cluster", Live: true}
	p.Lead = "The leader is " + a.Value.Leader + "."
	if a.Value.Leader == "" {
		p.Lead = "This node knows of no leader, so changes aren't possible."
	}
	p.Lead += " The cluster ID is " + a.Value.Cluster + "."
	restore := v.offer(roles.MayAdminister, link{Text: "Restore a backup", To: "/cluster/restore"})
	p.Actions = append([]link{{Text: "Download a backup", To: "/cluster/backup"}}, restore...)
	v.noteRides(p, a.Value)
	v.showSites(p)
	s := p.table("Nodes", "", noun.MemberColumns.Titles()...)
	members, err := v.members()
	s.failed(err)
	for _, m := range members {
		v.add(s, noun.MemberColumns.Values(m)).To = m.HTTP
	}
	if h := a.Value.History; h != nil && h.Since != nil {
		what, _ := noun.AuditCoverage(a.Value.ID, h)
		s = p.table("History", "")
		s.fact("Oldest audit entry", v.moment(*h.Since))
		s.fact("Outlook", what)
	}
	s = p.table("Settings", "")
	if f, err := changeSettings(v); !s.failed(err) {
		for _, x := range f.Fields {
			if x.Kind != "fold" {
				value := x.Value
				if x.Kind == "number" {
					value = withCommas(cmp.Or(x.Value, "0"))
				}
				s.fact(x.Label, cmp.Or(value, "none"))
			}
		}
	}
	s.Actions = v.offer(roles.MayAdminister, link{Text: "Edit the settings", To: "/cluster/settings"})
	return p, nil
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

func checksPage(v *visit) (*page, error) {
	ctx, cancel := context.WithTimeout(v.ctx, 5*catchUpTime)
	defer cancel()
	if v.cutOff {
		ctx, cancel = context.WithTimeout(ctx, catchUpTime)
		defer cancel()
	}
	p := &page{
		Title: "The cluster is healthy",
		Lead: "These are the results of licet doctor on node " +
			v.seen.Node + ". To check another node's disk and certificates, open this page on that node.",
	}
	p.Level = "ok"
	s := p.table("Checks", "", stateHead, "Finding", "What to do")
	var report health.Report
	report.CheckCluster(ctx, v.api, health.TakeSnapshot(ctx, v.api, v.api.Endpoints()))
	checks := report.Findings
	labels := map[health.Result]string{health.Passed: "OK", health.Warning: "Warning", health.Failed: "Failed"}
	urgency := map[health.Result]int{health.Failed: 2, health.Warning: 1}
	slices.SortStableFunc(checks, func(a, b health.Finding) int { return urgency[b.Result] - urgency[a.Result] })
	for _, x := range checks {
		state := badged(labels[x.Result], string(x.Result))
		finding := sentence(v.retold(refusal{detail: x.Title() + ": " + x.Detail}))
		var cure []link
		if x.Next != "" {
			cure = withCommands(sentence(x.Next))
		}
		s.add(state, cell{Parts: withCommands(finding)}, cell{Parts: cure})
		if x.Result != health.Passed {
			p.Title = "The cluster needs attention"
			p.Level = string(checks[0].Result)
		}
	}
	return p, nil
}

// withCommands sets apart what a text has between backticks.
func withCommands(text string) (parts []link) {
	for i, part := range strings.Split(text, "`") {
		parts = append(parts, link{Text: part, Command: i%2 == 1})
	}
	return parts
}

func changeSettings(v *visit) (*form, error) {
	a, err := v.api.Settings(v.ctx, local)
	if err != nil {
		return nil, err
	}
	was := a.Value
	x := &a.Value
	f := &form{Title: "Edit the settings", Verb: "Save", Back: "/cluster", revision: a.Revision}
	for _, of := range noun.SettingsChangeFields {
		if of.Name == "usage_limit" {
			f.fold("Memory limits")
		}
		if input := v.input(f, &of, x); input != nil {
			input.Required = of.Min > 0
		}
	}
	f.do = func(ctx context.Context) (_ string, err error) {
		// Send only the changed settings. Sending one that older nodes lack would make an upgrade irreversible.
		var change apiv1.SettingsChange
		for _, of := range noun.SettingsChangeFields {
			if of.Get(x) != of.Get(&was) {
				of.Set(&change, of.Get(x))
			}
		}
		if *x != was {
			_, err = v.api.UpdateSettings(ctx, change)
		}
		return "The settings were saved.", err
	}
	return f, nil
}

func deliveriesPage(v *visit) (*page, error) {
	p := &page{
		Title: "Notifications",
		Lead:  "licet sends notifications by e-mail and to webhooks. If a delivery fails, licet retries it for a while.",
		Live:  true,
	}
	for _, part := range []struct{ state, title string }{{"dead", "Failed"}, {"waiting", "Pending"}, {"delivered", "Delivered"}} {
		s := p.table(part.title, "None.", noun.DeliveryColumns.Titles("")...)
		list(v, s, part.state, pageRows, func(after uint64, limit int) (uint64, error) {
			wanted := client.DeliveryPage{State: part.state, NumberPage: client.NumberPage{After: after, Limit: limit}}
			a, err := v.api.Deliveries(v.ctx, wanted, local)
			if err != nil {
				return 0, err
			}
			for _, x := range a.Value.Deliveries {
				v.add(s, noun.DeliveryColumns.Values(x,
					v.offer(roles.MayAdminister, link{
						Text: "Send again",
						To:   address("cluster", "deliveries", x.ID, "resend"),
						Of:   fmt.Sprint("notification ", x.ID),
					})))
				if row := s.Rows[len(s.Rows)-1]; x.Reason != "" {
					row[len(row)-2] = cell{Parts: withCommands(x.Reason)}
				}
			}
			return a.Value.Next, nil
		})
	}
	return p, nil
}

func resend(v *visit) (*form, error) {
	return &form{
		Title: fmt.Sprintf("Send notification %d again?", v.id()), Verb: "Send again", Back: "/cluster/deliveries",
		do: func(ctx context.Context) (string, error) {
			_, err := v.api.ResendDelivery(ctx, v.id())
			return "The notification is queued for delivery.", err
		},
	}, nil
}
