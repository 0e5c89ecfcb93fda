package console

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/noun"
)

const everything, refusals = "everything", "refusals"

func auditPage(v *visit) (*page, error) {
	ask, show := client.AuditPage{Before: v.after("before"), Limit: pageRows, WithoutRenewals: true}, everything
	f := &form{Verb: "Find"}
	f.line("user", "Person", &ask.User)
	f.line("pool", "Pool", &ask.Pool)
	number(f, "lease", "Number of a seat", &ask.Lease)
	f.choice("show", "Show", &show, everything, refusals)
	p := &page{Title: "What happened", Lead: "Every decision is written down. A seat's number leads to its whole story, with its end.", Filter: f}
	if !f.choose(v.query) {
		return p, nil
	}
	ask.Outcome = either(show == refusals, "refused", "")
	v.allow(reportTime)
	a, err := v.api.SearchAudit(v.ctx, ask, local)
	if err != nil {
		f.blame(err)
		return p, nil
	}
	s := p.table("Newest first", "Nothing is found.", "When", "What", "About", "Seat", "By", "")
	for _, x := range slices.Backward(a.Value.Rows) {
		asked, got := flat(x.Subject), flat(x.Result)
		seat := cell{Text: cmp.Or(got["lease id"], asked["lease"])}
		if seat.Text != "" {
			seat.To = "/audit" + asking("lease", seat.Text)
		}
		about := noun.Joined(", ", cmp.Or(asked["user"], got["lease user"]), asked["name"], cmp.Or(asked["pool"], asked["pool name"], got["lease pool"]), asked["product"], asked["contract"])
		s.add(v.moment(x.Time), happened(x), about, seat, noun.Joined(", ", cmp.Or(x.Actor, "licet"), x.ActorName), []link{{Text: either(x.Outcome == "ok", "Details", "Why?"), To: address("audit", x.Seq), Of: fmt.Sprint("decision ", x.Seq)}})
	}
	if len(a.Value.Missing) > 0 {
		p.note("warn", nil, "This server does not have all older decisions, so the list may lack some.")
	}
	if a.Value.Previous > 0 {
		s.Actions = []link{{Text: "Search further back", To: v.with("before", fmt.Sprint(a.Value.Previous))}}
	}
	return p, nil
}

// deeds have words for kinds of decisions whose names do not speak for themselves.
var deeds = map[string]string{
	"checkout": "take a seat", "claim_offer": "take an offered seat", "check_in": "give a seat back", "return_borrow": "give a borrowed seat back", "revoke": "end a seat",
	"expire": "end what has run out", "put_pool": "set up a pool", "activate_pool": "start or stop a pool", "put_contract": "load a contract", "put_settings": "change settings",
	"stage_accounts": "send a list of accounts", "drop_staged": "discard a list of accounts", "bulk": "take, keep or give back many seats",
}

func happened(x apiv1.AuditRow) string {
	deed := cmp.Or(deeds[x.Kind], noun.Spoken(x.Kind))
	switch {
	case x.Outcome != "ok":
		return deed + ": refused (" + noun.Spoken(x.Outcome) + ")"
	case x.Event == "checkout_queued":
		return "wait for a seat"
	}
	return deed
}

// flat has the values of a JSON object by their paths in words.
func flat(object json.RawMessage) map[string]string {
	out := map[string]string{}
	var walk func(path string, value any)
	walk = func(path string, value any) {
		switch x := value.(type) {
		case map[string]any:
			for name, inner := range x {
				walk(noun.Joined(" ", path, noun.Spoken(name)), inner)
			}
		case []any:
			for i, inner := range x[:min(len(x), pageRows)] {
				walk(fmt.Sprint(path, " ", i+1), inner)
			}
			if len(x) > pageRows {
				out[path] = fmt.Sprintf("the first %d of %d", pageRows, len(x))
			}
		default:
			out[path] = fmt.Sprint(x)
		}
	}
	var value any
	d := json.NewDecoder(bytes.NewReader(object))
	if d.UseNumber(); d.Decode(&value) == nil {
		walk("", value)
	}
	return out
}

func rowPage(v *visit) (*page, error) {
	a, err := v.api.AuditRow(v.ctx, v.id(), local)
	if err != nil {
		return nil, err
	}
	x, asked := a.Value, flat(a.Value.Subject)
	p := &page{Title: fmt.Sprint("Decision ", x.Seq), Lead: fmt.Sprintf("On %s, %s asked to %s.", v.moment(x.Time), cmp.Or(x.Actor, "licet"), happened(x))}
	if x.Outcome != "ok" {
		var again []link
		if x.Kind == "checkout" {
			again = []link{{Text: "Would it work now?", To: address("pools", asked["pool"], "access") + asking("user", asked["user"], "product", asked["product"], "project", asked["project"])}}
		}
		p.Title = "Why " + cmp.Or(asked["user"], "this") + " was refused"
		p.note("fail", again, "%s", advised(x.Detail, x.Next))
	}
	s := p.table("What was asked", "The trail keeps no details of this.")
	for _, name := range sorted(asked) {
		s.fact(name, asked[name])
	}
	return p, nil
}
