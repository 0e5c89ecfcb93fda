package console

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// portrait is the page of a person, for the help desk or for that person.
type portrait struct {
	*narrator
	apiv1.PersonSummary
	page *page
	own  bool
}

func personPage(v *visit) (*page, error) { return v.portray(v.r.PathValue("name")) }

func (v *visit) portray(name string) (*page, error) {
	own := v.isSelf(name)
	q := client.PersonQuery{Name: name, Before: v.after("before")}
	question := "Would they get a seat?"
	if own {
		question = "Would I get a seat?"
	}
	f := &form{Verb: question}
	product := f.line("product", "Product", &q.Product)
	f.choose(v.query)
	a, err := v.api.PersonSummary(v.ctx, q, local)
	if err != nil && q.Product != "" {
		product.Error = "This isn't a valid product name."
		q.Product = ""
		a, err = v.api.PersonSummary(v.ctx, q, local)
	}
	if err != nil {
		return nil, err
	}
	x := &portrait{v.narrator(), a.Value, &page{Title: a.Value.Name, Live: q.Before == 0}, own}
	if x.DisplayName != "" {
		x.page.Title = x.DisplayName + " (" + x.Name + ")"
	}
	if q.Before == 0 {
		product.Options = x.Products
		x.page.Filter = f
		x.page.Verdict = x.verdict(q.Product != "")
		x.seatTables()
		x.chanceTable()
	}
	x.storyTable()
	if q.Before == 0 {
		x.accountTables()
	}
	x.page.Actions = x.blockButton()
	last := x.page.Sections[len(x.page.Sections)-1]
	last.Actions = append(last.Actions, x.tools()...)
	return x.page, nil
}

func (x *portrait) tools() (list []link) {
	here := personPath(x.Name)
	list = x.offer(roles.MayRead, link{Text: "View in the audit trail", To: "/audit" + asking("user", x.Name)})
	list = append(list, x.offer(roles.MayReadPeople, link{Text: "Download personal data", To: here + "/stored"})...)
	if x.opens("/new/role") {
		list = append(list, link{Text: "Assign a role", To: "/new/role" + asking("person", x.Name)})
	}
	if x.opens("/people/{name}/forget") {
		list = append(list, link{Text: "Erase personal data", To: here + "/forget"})
	}
	return list
}

// holds says how much a person has. Sessions may share seats, and a lease doesn't say with which
// others.
func (x *portrait) holds() string {
	var seats uint64
	for _, l := range x.Leases {
		seats += max(l.Count, 1)
	}
	amount := humanize.Plural(seats, "seat")
	if seats == 0 {
		amount = "no seats"
	}
	if len(x.Leases) > 1 && slices.ContainsFunc(x.Leases, func(l apiv1.Lease) bool { return l.Seat != "" }) {
		amount = humanize.Plural(len(x.Leases), "session")
	}
	prefix := "Holds "
	if x.own {
		prefix = "You have "
	}
	return prefix + amount
}

func (x *portrait) seatTables() {
	if x.More {
		x.page.note("warn", nil, "This page doesn't list all seats and requests.")
	}
	s := x.page.table(x.holds(), "No program has a seat under the name "+x.Name+".", noun.MyLeaseColumns.Titles("")...)
	if x.own && len(x.Leases) > 0 {
		s.Lead = "Did you leave a program open on another machine? " +
			"Release its seat here so that somebody else can use it."
	}
	for _, l := range x.Leases {
		x.add(s, noun.MyLeaseColumns.Values(x.lease(l), x.seatActions(l)))
		x.linkProduct(s, l.Product)
	}
	x.cut(s)
	if !x.own && len(x.Tickets) == 0 {
		return
	}
	title := "Queued requests"
	if x.own {
		title = "Your queued requests"
	}
	s = x.page.table(title,
		"You aren't waiting for a seat.", noun.MyTicketColumns.Titles("")...)
	if !x.own {
		s.Head = []string{"Program", "Position", "Estimated wait", ""}
	}
	for _, t := range x.Tickets {
		leave := link{Text: "Stop waiting", To: address("mine", "tickets", t.ID), Of: t.Product}
		var actions []link
		if x.own {
			actions = []link{leave}
		}
		x.add(s, noun.MyTicketColumns.Values(t, actions))
		x.linkProduct(s, t.Product)
	}
	x.cut(s)
}

func (x *portrait) seatActions(l apiv1.Lease) []link {
	of := l.Product + " on " + l.Client
	if x.own && !l.Borrow && !l.Revoked && !l.Outside {
		return []link{{Text: "Release", To: address("mine", "seats", l.ID), Of: of}}
	}
	if !x.may(roles.MayListSeats) {
		return nil
	}
	ends := x.endLink(l)
	for i := range ends {
		ends[i].To += asking("back", "person")
		ends[i].Of = of
	}
	return ends
}

// answer says why a request would get no seat, or where it would get one.
func (x *portrait) answer(c apiv1.PersonChance) string {
	switch {
	case c.Granted:
		return "Pool " + c.Pool + " has a free seat."
	case c.Pool == "":
		scope := "that you manage"
		if x.own {
			scope = "that you may use"
		}
		return "No pool " + scope + " has this product."
	}
	otherPool := ""
	if c.OtherPool != "" {
		otherPool = " Pool " + c.OtherPool + " has a free seat, but the program doesn't use that pool."
	}
	return x.reason(refusal{c.Code, c.Detail, c.Facts}, false) + otherPool
}

func (x *portrait) chanceTable() {
	title := "Would they get a seat now?"
	if x.own {
		title = "Would you get a seat now?"
	}
	s := x.page.table(title, "Enter a product above to find out.", "Product", "Answer", "Why", "Last request")
	for _, c := range x.Chances {
		unlinked := c.Pool == "" || c.Code == apiv1.CodeProductNotInPool || c.Code == apiv1.CodePoolNotFound
		target := ""
		if !unlinked {
			target = x.productLink(c.Product).To
		}
		product := cell{Text: c.Product, To: target}
		answer := badged("No", "fail")
		if c.Granted {
			answer = badged("Yes", "ok")
		}
		if !c.Granted && slices.ContainsFunc(x.Leases, func(l apiv1.Lease) bool { return l.Product == c.Product }) {
			answer = badged("No additional seat", "")
		}
		s.add(product, answer, x.withPool(x.answer(c), c.Pool).cell(), describeLastRequest(c))
	}
}

// describeLastRequest lists the details of the person's last request for a product.
func describeLastRequest(c apiv1.PersonChance) string {
	var details []string
	if c.Count > 1 {
		details = append(details, humanize.Plural(c.Count, "seat"))
	}
	if c.Project != "" {
		details = append(details, "project "+c.Project)
	}
	if c.BorrowDays != 0 {
		details = append(details, "to borrow for "+humanize.Plural(c.BorrowDays, "day"))
	}
	if c.Client != "" {
		details = append(details, "on "+c.Client)
	}
	return strings.Join(details, ", ")
}

func (x *portrait) storyTable() {
	since := x.Since.In(x.zone).Format("2 Jan 2006")
	prefix := "Nothing since "
	if x.query.Has("before") {
		prefix = "Nothing else since "
	}
	s := x.page.table("History", prefix+since+".",
		"When", "What")
	s.Ordered = true
	if x.Incomplete {
		s.Lead = "Some audit entries for this period are missing on this server, so the list may be incomplete."
	}
	for _, e := range x.Events {
		when := x.linked(roles.MayRead, x.moment(e.Time), address("audit", e.Row))
		by := plainly(e.By)
		// The name of a token has no @.
		if strings.Contains(e.By, "@") {
			by = phrase{x.personLink(e.By)}
		}
		s.add(when, x.seatEvent(e, by, false).cell())
	}
	if x.query.Has("before") {
		s.Actions = []link{{Text: "Back to today", To: x.with("before", "")}}
	}
	if x.Previous != 0 {
		s.Actions = append(s.Actions, link{Text: "Earlier", To: x.with("before", fmt.Sprint(x.Previous))})
	}
}

func (x *portrait) accountTables() {
	var about []string
	if len(x.Groups) > 0 {
		about = append(about, humanize.PluralWord(len(x.Groups), "Group: ", "Groups: ")+humanize.AbbreviateList(x.Groups))
	}
	if len(x.Accounts) > 0 {
		s := x.page.table("Named-user licenses", "", "Instance", "Area", "State", "Last login")
		var instances []string
		for _, a := range x.Accounts {
			instances = append(instances, a.Instance)
			to := x.thing("instance", humanize.FormatUint(a.Account.Serial)).To
			first := x.add(s, []any{a.Instance, a.Account.Area, accountWords(a.Account), noun.LastLogin(a.Account)})
			if to != "" {
				first.To = to + asking("find", a.Account.Name)
			}
		}
		about = append(about, "Named user on "+humanize.AbbreviateList(instances))
	}
	x.page.Lead = strings.Join(about, " · ")
}

func accountWords(a apiv1.Account) string {
	if a.Dormant {
		return "blocked as dormant until the next login"
	}
	return cmp.Or(blockReasons[a.Reason], string(a.State))
}

// blockReasons say why a user is blocked.
var blockReasons = map[string]string{
	"admin":     "blocked by an administrator",
	"limit":     "blocked because the area is full",
	"directory": "blocked because the directory doesn't list the user",
	"dormant":   "blocked as dormant",
	"no":        "active",
}

// downloadPerson gives what `licet person show` writes.
func downloadPerson(v *visit) (*page, error) {
	v.allow(reportTime)
	out := &attachment{visit: v, name: "person.json"}
	_, err := v.api.Person(v.ctx, v.r.PathValue("name"), out, local)
	if err != nil && out.begun {
		// Abort the connection, so that the browser doesn't save a truncated file as complete.
		panic(http.ErrAbortHandler)
	}
	return nil, err
}
