package console

import (
	"context"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

func requestsPage(v *visit) (*page, error) {
	p := &page{
		Title: "Requests to the vendor",
		Lead: "Give your vendor the request's number. " +
			"The request is marked as answered when you load a contract that refers to that number.",
		Live: true,
	}
	if v.sells() {
		p.Title = "Requests from customers"
		p.Lead = "To grant a request, sign a revision of its contract that lists the request's number under answers."
	}
	p.Actions = v.offer(roles.MayOpenRequests, link{Text: "Request more", To: "/new/request"})
	own, err := v.ownContract()
	if err != nil {
		return nil, err
	}
	v.requestTable(p, own.ID)
	return p, nil
}

// ownContract is what the role instance knows of its contract; empty for other roles.
func (v *visit) ownContract() (*apiv1.Contract, error) {
	own := &apiv1.Contract{Areas: map[string]apiv1.ContractArea{}}
	if v.who.Instance == 0 {
		return own, nil
	}
	a, err := v.api.Instance(v.ctx, v.who.Instance, local)
	if err != nil {
		return nil, err
	}
	own.ID = a.Value.Contract
	for name := range a.Value.Areas {
		own.Areas[name] = apiv1.ContractArea{}
	}
	return own, nil
}

func (v *visit) requestTable(p *page, contract string) {
	s := p.table("Requests", "There are no requests.", noun.RequestColumns.Titles("")...)
	closing := v.closing()
	list(v, s, "requests", pageRows, func(after uint64, limit int) (uint64, error) {
		a, err := v.api.LicenseRequests(v.ctx, contract, client.NumberPage{After: after, Limit: limit}, local)
		if err != nil {
			return 0, err
		}
		for _, x := range a.Value.Requests {
			var actions []link
			if x.State == "open" {
				actions = v.closeLink(x, closing)
			}
			v.add(s, noun.RequestColumns.Values(x, actions))
		}
		return a.Value.Next, nil
	})
}

func (v *visit) closeLink(x apiv1.LicenseRequest, text string) []link {
	return v.offer(roles.MayCloseRequests, link{Text: text, To: address("requests", x.ID, "close"), Of: noun.DescribeRequest(x)})
}

// sells reports whether the visitor is whom the requests go to.
func (v *visit) sells() bool { return v.who.Role == string(roles.Vendor) || v.hostsCustomers() }

func (v *visit) closing() string {
	if v.sells() {
		return "Reject"
	}
	return "Withdraw"
}

func openRequest(v *visit) (*form, error) {
	c, err := v.ownContract()
	if err == nil && c.ID == "" {
		c, err = v.chosenContract()
	}
	if c == nil {
		return nil, err
	}
	const users, seats, buy = "users in ", "seats of ", "no, buy more"
	var options []string
	for _, name := range sorted(c.Areas) {
		options = append(options, users+name)
	}
	for _, name := range sorted(c.Products) {
		options = append(options, seats+name)
	}
	x := apiv1.LicenseRequestOpening{Contract: c.ID}
	what := users + v.query.Get("area")
	if v.query.Has("product") {
		what = seats + v.query.Get("product")
		x.Seats = v.after("seats")
	}
	delivery := "licet doesn't send it anywhere, so order from your vendor as usual, and give them the request's number."
	if v.hosted() {
		delivery = "It goes to your vendor, whose answer will appear under Requests."
	}
	verb := "Record the request"
	if v.hosted() {
		verb = "Send the request"
	}
	f := &form{
		Title: "Request more from the vendor",
		Lead:  "The request is for contract " + c.ID + ". " + delivery,
		Verb:  verb,
		Back:  "/requests",
	}
	f.choice("area", "What do you need?", &what, options...).required()
	number(f, "seats", "How many?", &x.Seats).required().about(apiv1.CodeRequestTooSmall, apiv1.CodeRequestTooLarge).
		hint("At least 5 users, unless you move them from another area.")
	if len(c.Areas) > 1 {
		f.choice("from", "Move them from another area?", &x.From, append([]string{buy}, sorted(c.Areas)...)...)
	}
	f.line("note", "Note for the vendor", &x.Note)
	f.do = func(ctx context.Context) (string, error) {
		if area, is := strings.CutPrefix(what, users); is {
			x.Area = area
		} else {
			x.Product = strings.TrimPrefix(what, seats)
		}
		x.From = strings.TrimPrefix(x.From, buy)
		a, err := v.api.OpenRequest(ctx, x)
		if err != nil {
			return "", err
		}
		return "Request " + humanize.FormatUint(a.Value.ID) + " is recorded. " + delivery, nil
	}
	return f, nil
}

func closeRequest(v *visit) (*form, error) {
	a, err := v.api.LicenseRequest(v.ctx, v.id(), local)
	if err != nil {
		return nil, err
	}
	outcome := "withdrawn"
	if v.sells() {
		outcome = "rejected"
	}
	x := apiv1.LicenseRequestClosing{As: outcome}
	f := &form{Title: v.closing() + " the request for " + noun.DescribeRequest(a.Value) + "?", Verb: v.closing(), Back: "/requests"}
	f.line("note", "Reason", &x.Note)
	f.do = func(ctx context.Context) (string, error) {
		_, err := v.api.CloseRequest(ctx, v.id(), x)
		return "The request was " + x.As + ".", err
	}
	return f, nil
}
