// Package peoplepages has the console's pages about people: the search, a person's seats and history, groups,
// blocking and erasure.
package peoplepages

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/pages/poolpages"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/console/wording"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// personView builds the page about one person, for the help desk or for that person.
type personView struct {
	// Narrator puts events into words. It embeds the web.Request, whose methods build links and rows.
	*wording.Narrator
	apiv1.PersonSummary
	page        *ui.Page
	viewingSelf bool
}

// PersonPage shows a person's seats, queued requests and history.
func PersonPage(req *web.Request) (*ui.Page, error) {
	return buildPersonPage(req, req.HTTP.PathValue("name"))
}

// buildPersonPage builds the page about a person. With the parameter "before", it shows only older history.
func buildPersonPage(req *web.Request, name string) (*ui.Page, error) {
	isSelf := req.IsSelf(name)
	query := client.PersonQuery{Name: name, Before: req.QueryNumber("before")}
	showsPresent := query.Before == 0
	form, summary, err := readSummaryWithProductForm(req, &query, isSelf)
	if err != nil {
		return nil, err
	}
	view := &personView{
		Narrator:      wording.NewNarrator(req),
		PersonSummary: summary,
		page:          &ui.Page{Title: summary.Name, Live: showsPresent},
		viewingSelf:   isSelf,
	}
	if view.DisplayName != "" {
		view.page.Title = view.DisplayName + " (" + view.Name + ")"
	}
	if showsPresent {
		view.page.Filter = form
		askedAboutProduct := query.Product != ""
		view.page.Callout = view.diagnose(askedAboutProduct)
		view.addSeatTables()
		view.addPredictionTable()
	}
	view.addHistoryTable()
	if showsPresent {
		view.addAccountsAndGroups()
	}
	view.page.Actions = view.blockButton()
	last := view.page.Sections[len(view.page.Sections)-1]
	last.Actions = append(last.Actions, view.adminLinks()...)
	return view.page, nil
}

// readSummaryWithProductForm builds the form that asks whether the person would get a seat of a product. It copies the
// entered product into query, and fetches the person's summary, which includes the answer.
func readSummaryWithProductForm(
	req *web.Request, query *client.PersonQuery, isSelf bool,
) (*ui.Form, apiv1.PersonSummary, error) {
	question := "Would they get a seat?"
	if isSelf {
		question = "Would I get a seat?"
	}

	form := &ui.Form{Button: question}
	product := form.AddText("product", "Product", &query.Product)
	form.ParseQuery(req.Query)
	resp, err := req.Client.PersonSummary(req.Ctx, *query, web.LocalRead)
	if err != nil && query.Product != "" {
		// Assume that the product caused the error, and show the page without it.
		product.Error = "This isn't a valid product name."
		query.Product = ""
		resp, err = req.Client.PersonSummary(req.Ctx, *query, web.LocalRead)
	}
	if err != nil {
		return nil, apiv1.PersonSummary{}, err
	}
	product.Options = resp.Value.Products
	return form, resp.Value, nil
}

func (v *personView) adminLinks() (list []ui.Link) {
	base := ui.PersonPath(v.Name)
	viewLink := ui.Link{Text: "View in the audit trail", URL: "/audit" + ui.QueryString("user", v.Name)}
	list = v.LinksIf(roles.MayRead, viewLink)
	downloadLink := ui.Link{Text: "Download personal data", URL: base + "/stored"}
	list = append(list, v.LinksIf(roles.MayReadPeople, downloadLink)...)
	if v.CanOpen("/new/role") {
		list = append(list, ui.Link{Text: "Assign a role", URL: "/new/role" + ui.QueryString("person", v.Name)})
	}
	if v.CanOpen("/people/{name}/forget") {
		list = append(list, ui.Link{Text: "Erase personal data", URL: base + "/forget"})
	}
	return list
}

// seatsTitle says how many seats the person has. If sessions may share seats, it counts sessions, because a lease
// doesn't say which others share its seat.
func (v *personView) seatsTitle() string {
	var seats uint64
	for _, lease := range v.Leases {
		seats += max(lease.Count, 1)
	}
	amount := humanize.Plural(seats, "seat")
	if seats == 0 {
		amount = "no seats"
	}
	mayShareSeat := func(l apiv1.Lease) bool { return l.Seat != "" }
	if len(v.Leases) > 1 && slices.ContainsFunc(v.Leases, mayShareSeat) {
		amount = humanize.Plural(len(v.Leases), "session")
	}
	prefix := "Holds "
	if v.viewingSelf {
		prefix = "You have "
	}
	return prefix + amount
}

func (v *personView) addSeatTables() {
	if v.More {
		v.page.AddNote("warn", nil, "This page doesn't list all seats and requests.")
	}
	table := v.page.AddTable(v.seatsTitle(), "No program has a seat under the name "+v.Name+".",
		noun.MyLeaseColumns.Titles("")...)
	if v.viewingSelf && len(v.Leases) > 0 {
		table.Lead = "Did you leave a program open on another machine? " +
			"Release its seat here so that somebody else can use it."
	}
	for _, lease := range v.Leases {
		v.AddRow(table, noun.MyLeaseColumns.Values(v.RedactLease(lease), v.seatActions(lease)))
		v.LinkProduct(table, lease.Product)
	}
	v.Paginate(table)
	v.addQueuedRequestTable()
}

func (v *personView) addQueuedRequestTable() {
	if !v.viewingSelf && len(v.Tickets) == 0 {
		return
	}
	title := "Queued requests"
	if v.viewingSelf {
		title = "Your queued requests"
	}
	table := v.page.AddTable(title, "You aren't waiting for a seat.", noun.MyTicketColumns.Titles("")...)
	if !v.viewingSelf {
		table.Head = []string{"Program", "Position", "Estimated wait", ""}
	}
	for _, ticket := range v.Tickets {
		leave := ui.Link{Text: "Stop waiting", URL: ui.Path("mine", "tickets", ticket.ID), Subject: ticket.Product}
		var actions []ui.Link
		if v.viewingSelf {
			actions = []ui.Link{leave}
		}
		v.AddRow(table, noun.MyTicketColumns.Values(ticket, actions))
		v.LinkProduct(table, ticket.Product)
	}
	v.Paginate(table)
}

func (v *personView) seatActions(lease apiv1.Lease) []ui.Link {
	subject := lease.Product + " on " + lease.Client
	// Outside marks a checkout on another license server, which licet only monitors.
	releasable := !lease.Borrow && !lease.Revoked && !lease.Outside
	if v.viewingSelf && releasable {
		return []ui.Link{{Text: "Release", URL: ui.Path("mine", "seats", lease.ID), Subject: subject}}
	}
	if !v.HasRight(roles.MayListSeats) {
		return nil
	}
	revokeLinks := poolpages.RevokeLink(v.Request, lease)
	for i := range revokeLinks {
		revokeLinks[i].URL += ui.QueryString("back", "person")
		revokeLinks[i].Subject = subject
	}
	return revokeLinks
}

func (v *personView) addHistoryTable() {
	since := v.Since.In(v.Zone).Format("2 Jan 2006")
	prefix := "Nothing since "
	if v.Query.Has("before") {
		prefix = "Nothing else since "
	}
	table := v.page.AddTable("History", prefix+since+".", "When", "What")
	table.FixedOrder = true
	if v.Incomplete {
		table.Lead = "Some audit entries for this period are missing on this server, so the list may be incomplete."
	}
	for _, event := range v.Events {
		when := v.LinkCellIf(roles.MayRead, v.FormatTime(event.Time), ui.Path("audit", event.Row))
		actor := ui.PlainPhrase(event.By)
		// Only people have an @ in their name. Tokens get no link.
		if strings.Contains(event.By, "@") {
			actor = ui.Phrase{v.PersonLink(event.By)}
		}
		const includeName = false
		table.AddRow(when, v.DescribeSeatEvent(event, actor, includeName).Cell())
	}
	if v.Query.Has("before") {
		table.Actions = []ui.Link{{Text: "Back to today", URL: v.URLWith("before", "")}}
	}
	if v.Previous != 0 {
		earlierLink := ui.Link{Text: "Earlier", URL: v.URLWith("before", fmt.Sprint(v.Previous))}
		table.Actions = append(table.Actions, earlierLink)
	}
}

// addAccountsAndGroups adds a table of the person's named-user licenses (accounts), and summarises these and the
// person's groups below the page's title.
func (v *personView) addAccountsAndGroups() {
	var summary []string
	if len(v.Groups) > 0 {
		summary = append(summary,
			humanize.PluralWord(len(v.Groups), "Group: ", "Groups: ")+humanize.AbbreviateList(v.Groups))
	}
	if len(v.Accounts) > 0 {
		table := v.page.AddTable("Named-user licenses", "", "Instance", "Area", "State", "Last login")
		var instances []string
		for _, account := range v.Accounts {
			instances = append(instances, account.Instance)
			user := account.Account
			instanceURL := v.ObjectLink("instance", humanize.FormatUint(user.Serial)).URL
			row := []any{account.Instance, user.Area, describeAccountState(user), noun.LastLogin(user)}
			firstCell := v.AddRow(table, row)
			if instanceURL != "" {
				firstCell.URL = instanceURL + ui.QueryString("find", user.Name)
			}
		}
		summary = append(summary, "Named user on "+humanize.AbbreviateList(instances))
	}
	v.page.Lead = strings.Join(summary, " · ")
}

func describeAccountState(account apiv1.Account) string {
	if account.Dormant {
		return "blocked as dormant until the next login"
	}
	return cmp.Or(wording.BlockReasons[account.Reason], string(account.State))
}

// DownloadPerson streams the same data as `licet person show`.
func DownloadPerson(req *web.Request) (*ui.Page, error) {
	req.ExtendDeadline(web.ReportTimeout)
	out := &web.Attachment{Request: req, Name: "person.json"}
	_, err := req.Client.Person(req.Ctx, req.HTTP.PathValue("name"), out, web.LocalRead)
	if err != nil && out.HeadersSent {
		// Abort the connection, so that the browser doesn't save a truncated file as complete.
		panic(http.ErrAbortHandler)
	}
	return nil, err
}
