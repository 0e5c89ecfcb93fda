// Package peoplepages has the console's pages about people: the search, a person's seats and history, groups,
// blocking and erasure.
package peoplepages

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/admin/remote"
	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/admin/wording"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/console/internal/pages/poolpages"
	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// personView builds the page about one person, for the help desk or for that person.
type personView struct {
	*web.Request
	wording.Person
	page *ui.Page
	// customer is the hosted customer to which the user has limited the page, or "".
	customer string
}

// PersonPage shows a person's seats, queued requests and history.
func PersonPage(req *web.Request) (*ui.Page, error) {
	return buildPersonPage(req, req.HTTP.PathValue("name"))
}

// buildPersonPage builds the page about a person. With the parameter "before", it shows only older history.
func buildPersonPage(req *web.Request, name string) (*ui.Page, error) {
	view := &personView{Request: req, Narrator: wording.NewNarrator(req), ViewingSelf: req.IsSelf(name)}
	view.customer = selectCustomer(req)
	query := client.PersonQuery{Name: name, Before: req.QueryNumber("before")}
	form := &ui.Form{Button: view.Address("Would I get a seat?", "Would they get a seat?")}
	product := form.AddText("product", "Product", &query.Product)
	form.ParseQuery(req.Query)
	summary, err := req.Read(req.Client.PersonSummary, query)
	if err != nil && query.Product != "" {
		// Assume that the product caused the error, and show the page without it.
		product.Error = "This isn't a valid product name."
		query.Product = ""
		summary, err = req.Read(req.Client.PersonSummary, query)
	}
	if err != nil {
		return nil, err
	}
	if len(summary.Customers) > 1 && isUndecided(req, name) {
		return customerChoice(req, summary.Name, summary.Customers), nil
	}
	view.PersonSummary = summary
	for _, choice := range []string{"customer", "everywhere"} {
		if req.Query.Has(choice) {
			form.AddField("hidden", choice, "", req.Query.Get(choice), nil)
		}
	}
	product.Options = view.Products

	showsPresent := query.Before == 0
	view.page = &ui.Page{Title: view.Name, Live: showsPresent}
	if view.DisplayName != "" {
		view.page.Title = view.DisplayName + " (" + view.Name + ")"
	}
	if showsPresent {
		view.page.Filter = form
		view.page.Callout = view.calloutFor(view.Diagnose(query.Product != ""))
		view.addSeatTables()
		view.addPredictionTable()
	}
	view.addHistoryTable()
	if showsPresent {
		view.addAccountsAndGroups()
	}
	if view.BlockedFrom != nil && view.BlockedAs == "" {
		view.page.AddNote("warn", nil, "The access of %s ends on %s.", view.Name, req.FormatTime(*view.BlockedFrom))
	}
	view.noteCustomers()
	rename := view.LinkIf(roles.MayBlockPeople, "Rename",
		ui.PersonPath(view.Name)+"/rename"+customerQuery(view.customer))
	view.page.Actions = append(view.blockButtons(), rename...)
	last := view.page.Sections[len(view.page.Sections)-1]
	last.Actions = append(last.Actions, view.adminLinks()...)
	return view.page, nil
}

func (v *personView) adminLinks() []ui.Link {
	base, query := ui.PersonPath(v.Name), customerQuery(v.customer)
	audit := v.LinkIf(roles.MayRead, "View in the audit trail", "/audit"+ui.QueryString("user", v.Name))
	role := v.LinkIf(roles.MayAdminister, "Assign a role", "/new/role"+ui.QueryString("person", v.Name))
	if v.customer != "" {
		audit, role = v.auditLinksAtCustomer(), nil // the form's roles are for colleagues, and cover all customers
	}
	return slices.Concat(audit,
		v.LinkIf(roles.MayReadPeople, "Download personal data", base+"/stored"+query), role,
		v.LinkIf(roles.MayForget, "Erase personal data", base+"/forget"+query))
}

func (v *personView) addSeatTables() {
	if v.More {
		v.page.AddNote("warn", nil, "This page doesn't list all seats and requests.")
	}
	title := v.Address("You have ", "Holds ") + wording.CountSeats(v.Leases)
	table := v.page.AddTable(title, "No program has a seat under the name "+v.Name+".",
		noun.MyLeaseColumns.Titles("")...)
	if v.ViewingSelf && len(v.Leases) > 0 {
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
	if !v.ViewingSelf && len(v.Tickets) == 0 {
		return
	}
	title := v.Address("Your queued requests", "Queued requests")
	table := v.page.AddTable(title, "You aren't waiting for a seat.", noun.MyTicketColumns.Titles("")...)
	if !v.ViewingSelf {
		table.Head = []string{"Program", "Position", "Estimated wait", ""}
	}
	for _, ticket := range v.Tickets {
		actions := poolpages.TicketLinks(v.Request, ticket)
		if v.ViewingSelf {
			target := ui.Path("mine", "tickets", ticket.ID)
			actions = []ui.Link{{Text: "Stop waiting", URL: target, Subject: ticket.Product}}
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
	if v.ViewingSelf && releasable {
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
	table := v.page.AddTable("History", "Nothing since "+since+".", "When", "What")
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
		table.AddRow(when, v.DescribeSeatEvent(event, actor, v.ViewingSelf).Cell())
	}
	if v.Query.Has("before") {
		table.Empty = "Nothing else since " + since + "."
		table.Actions = ui.LinkTo("Back to today", v.URLWith("before", ""))
	}
	if v.Previous != 0 {
		table.Actions = append(table.Actions, ui.LinkTo("Earlier", v.URLWith("before", fmt.Sprint(v.Previous)))...)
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
			state := cmp.Or(wording.BlockReasons[user.Reason], string(user.State))
			if user.Dormant {
				state = "blocked as dormant until the next login"
			}
			firstCell := v.AddRow(table, []any{account.Instance, user.Area, state, noun.LastLogin(user)})
			if target := v.ObjectLink("instance", humanize.FormatUint(user.Serial)).URL; target != "" {
				firstCell.URL = target + ui.QueryString("find", user.Name)
			}
		}
		summary = append(summary, "Named user on "+humanize.AbbreviateList(instances))
	}
	v.page.Lead = strings.Join(summary, " · ")
}

// DownloadPerson streams the same data as `licet person show --out`.
func DownloadPerson(req *web.Request) (*ui.Page, error) {
	req.ExtendDeadline(web.ReportTimeout)
	selectCustomer(req)
	return req.StreamFile("person.json", func(w io.Writer) (*client.Answer[struct{}], error) {
		return req.Client.Person(req.Ctx, req.HTTP.PathValue("name"), w, remote.LocalRead)
	})
}

// addPredictionTable shows for each product whether a checkout would succeed now.
func (v *personView) addPredictionTable() {
	title := "Would " + v.Address("you", "they") + " get a seat now?"
	table := v.page.AddTable(title, "Enter a product above to find out.", "Product", "Answer", "Why", "Last request")
	for _, chance := range v.Chances {
		product := ui.Cell{Text: chance.Product}
		if chance.Pool != "" && chance.Code != apiv1.CodeProductNotInPool && chance.Code != apiv1.CodePoolNotFound {
			product.URL = v.ProductLink(chance.Product).URL
		}
		answer := ui.BadgeCell("No", "fail")
		if chance.Granted {
			answer = ui.BadgeCell("Yes", "ok")
		} else if slices.ContainsFunc(v.Leases, func(l apiv1.Lease) bool { return l.Product == chance.Product }) {
			answer = ui.BadgeCell("No additional seat", "")
		}
		table.AddRow(product, answer, v.LinkPoolIn(v.ExplainPrediction(chance), chance.Pool).Cell(),
			describeLastRequest(chance))
	}
}

// describeLastRequest lists the details of the person's last request for a product.
func describeLastRequest(chance apiv1.PersonChance) string {
	var details []string
	if chance.Count > 1 {
		details = append(details, humanize.Plural(chance.Count, "seat"))
	}
	if chance.Project != "" {
		details = append(details, "project "+chance.Project)
	}
	if chance.BorrowDays != 0 {
		details = append(details, "to borrow for "+humanize.Plural(chance.BorrowDays, "day"))
	}
	if chance.Client != "" {
		details = append(details, "on "+chance.Client)
	}
	return strings.Join(details, ", ")
}

// BlockForm blocks somebody who leaves (rule R7).
func BlockForm(req *web.Request) (*ui.Form, error) {
	name := req.HTTP.PathValue("name")
	form := ui.NewConfirmation("Block "+name+"?", "Block this person", ui.PersonPath(name))
	form.Lead = "Do this when somebody leaves. Only an administrator can lift the block, and a directory sync can't."
	form.PreviewAndApply("Blocked "+name+".", func(ctx context.Context) ([]string, error) {
		return blockPerson(ctx, req, name, nil)
	})
	offerChoices(req, form, name)
	return form, nil
}

// blockPerson blocks a person from a time, or at once if starts is nil, and returns the lines for a preview.
func blockPerson(ctx context.Context, req *web.Request, name string, starts *time.Time) (lines []string, err error) {
	resp, err := req.Client.BlockPersonFrom(ctx, name, starts)
	if err != nil {
		return nil, err
	}
	noun.BlockEffects(resp.Value, req.FormatTime, func(verb, what string) {
		lines = append(lines, "licet will "+verb+" "+what+".")
	})
	return append(lines, noun.DescribeRisks(resp.Value.AtRisk, req.FormatTime)...), nil
}

// EndAccessForm sets or moves the date on which a person's access ends (rule R8).
func EndAccessForm(req *web.Request) (*ui.Form, error) {
	name := req.HTTP.PathValue("name")
	summary, err := req.Read(req.Client.PersonSummary, client.PersonQuery{Name: name})
	if err != nil {
		return nil, err
	}
	form := ui.NewForm("When does the access of "+name+" end?", "Set the last day", ui.PersonPath(name))
	form.Lead = "After their last day, licet blocks them in all pools and instances."
	starts := summary.BlockedFrom
	lastDay := form.AddLastDay("last_day", "Last day", time.UTC, &starts).Require()
	lastDay.SetHint("The day ends at midnight UTC, as a contract's last day does.")
	form.Validate = func() error {
		if starts != nil && !starts.After(req.Now) {
			lastDay.Error = "This day is over. Choose today or a later day, or block the person on their page."
			return ui.ErrInvalidFields
		}
		return nil
	}
	form.PreviewAndApply("Set the last day of "+name+".", func(ctx context.Context) ([]string, error) {
		return blockPerson(ctx, req, name, starts)
	})
	offerChoices(req, form, name)
	return form, nil
}

// UnblockForm lifts a person's block.
func UnblockForm(req *web.Request) (*ui.Form, error) {
	name := req.HTTP.PathValue("name")
	form := ui.NewConfirmation("Unblock "+name+"?", "Unblock this person", ui.PersonPath(name))
	form.PreviewAndApply("Lifted the block of "+name+".", func(ctx context.Context) ([]string, error) {
		resp, err := req.Client.UnblockPerson(ctx, name)
		if err != nil || resp.Value.FormerStart == nil {
			return nil, err
		}
		return []string{"Their access will no longer end on " + req.FormatTime(*resp.Value.FormerStart) + "."}, nil
	})
	return form, nil
}

// RenameForm gives a person a new name (rule R9).
func RenameForm(req *web.Request) (*ui.Form, error) {
	rename := apiv1.PersonRename{Name: req.HTTP.PathValue("name")}
	form := ui.NewForm("Rename "+rename.Name, "Rename this person", ui.PersonPath(rename.Name))
	form.Lead = "Their access rules, groups, tokens and named-user licenses move to the new name. " +
		"Blocks and exclusions apply to both names."
	field := form.AddText("new_name", "New login or address", &rename.NewName).Require()
	field.ShowErrors(apiv1.CodePersonExists)
	form.AddCheckbox("same_person", "This person already uses the new name", &rename.SamePerson)
	form.PreviewAndApply("Renamed "+rename.Name+".", func(ctx context.Context) (lines []string, err error) {
		resp, err := req.Client.RenamePerson(ctx, rename)
		if err != nil {
			return nil, err
		}
		form.SuccessURL = ui.PersonPath(resp.Value.NewName) + customerQuery(req.Query.Get("customer"))
		noun.RenameEffects(resp.Value, func(verb, what string) {
			lines = append(lines, "licet will "+verb+" "+what+".")
		})
		if lines == nil {
			field.Error = strings.Join(ui.DropCommandAdvice(resp.Value.Warnings), " ")
			return nil, ui.ErrInvalidFields
		}
		return lines, nil
	})
	return form, nil
}

// blockButtons offers to block or unblock the person. A block may be under their login or their address.
// Nobody gets the buttons on their own page.
func (v *personView) blockButtons() []ui.Link {
	link := func(text, name, action string) []ui.Link {
		query := customerQuery(v.customer)
		changesBlock := action != "/block" && (v.BlockedAs != "" || v.BlockedFrom != nil)
		if changesBlock && v.HostsCustomers() {
			query = cmp.Or(customerQuery(v.BlockCustomer), everywhere)
		}
		return v.LinkIf(roles.MayBlockPeople, text, ui.PersonPath(name)+action+query)
	}
	switch {
	case v.ViewingSelf:
		return nil
	case v.BlockedAs != "":
		return link("Unblock this person", v.BlockedAs, "/unblock")
	case v.BlockedFrom != nil:
		return slices.Concat(link("Change the last day", v.ScheduledAs, "/end"),
			link("Keep their access", v.ScheduledAs, "/unblock"), link("Block this person", v.ScheduledAs, "/block"))
	}
	return slices.Concat(link("End access on a date", v.Name, "/end"), link("Block this person", v.Name, "/block"))
}

// addBlockedTable lists the people whom an administrator has blocked.
func addBlockedTable(req *web.Request, page *ui.Page) {
	if !req.HasRight(roles.MayBlockPeople) {
		return
	}
	table := page.AddTable("Blocked people", "Nobody has been blocked. To block somebody who leaves, open their page.",
		noun.BlockColumns.Titles()...)
	req.FillTable(table, "blocked", func(after string, _ int) (string, error) {
		list, err := req.Read(req.Client.Blocks, after)
		for _, block := range list.Blocks {
			*req.AddRow(table, noun.BlockColumns.Values(block)) = req.PersonCellAt(block.Name, block.Customer)
		}
		return list.Next, err
	})
}

// EraseForm erases a person's name everywhere, or, for a hosted customer, from that customer's data (rule R4).
func EraseForm(req *web.Request) (*ui.Form, error) {
	name := req.HTTP.PathValue("name")
	// The node searches its whole history for the person's machines and former names.
	req.ExtendDeadline(ui.UploadTimeout)

	form := ui.NewConfirmation("Erase the personal data of "+name+"?", "Erase personal data", ui.Path("people", name))
	form.Lead = "Do this when somebody has left and asks for their data to be erased. This can't be undone."

	form.DryRun = func(ctx context.Context) ([]string, error) {
		resp, err := req.Client.ForgetPerson(ctx, name)
		if client.CodeOf(err) == apiv1.CodePersonHasSeats {
			return nil, ui.Errorf(http.StatusConflict, "%s still holds a seat or is waiting for one, so nothing "+
				"can be erased yet. Block them on their page, and revoke any borrowed seats there.", name)
		}
		if err != nil {
			return nil, err
		}
		return describeErasure(name, resp.Value), nil
	}

	form.Apply = func(ctx context.Context) (string, error) {
		resp, err := req.Client.ForgetPerson(ctx, name)
		if err == nil {
			form.ResultPage = erasedPage(req, resp.Value)
		}
		return "", err
	}
	offerChoices(req, form, name)
	return form, nil
}

// describeErasure says what a dry run would erase.
func describeErasure(name string, erasure apiv1.PersonForgotten) []string {
	records := "The name will also be erased from " + humanize.Plural(erasure.Records, "other place") +
		". The person will be deleted from all instances, lose their role, and be removed from groups and lists."
	if erasure.Records == 0 {
		records = "No named user, list, role or token has this name. If you expected one, check the spelling."
	}
	lines := []string{"The name " + name + " will be erased from the audit trail and the reports.", records}
	if len(erasure.Customers) > 0 {
		lines = append(lines, noun.SameNameWarning(erasure.Customers)+
			" To erase the data at only one customer, open this form from that customer's user.")
	}
	if len(erasure.Tokens) > 0 {
		lines = append(lines, "Their tokens will be revoked: "+strings.Join(erasure.Tokens, ", ")+".")
	}
	if len(erasure.AlsoErased) > 0 {
		lines = append(lines, "Their former names, hosts and tokens will also be erased: "+
			strings.Join(erasure.AlsoErased, ", ")+".")
	}
	if len(erasure.OtherNames) > 0 {
		lines = append(lines, "Their user records contain other names, which are kept until you erase them too: "+
			strings.Join(erasure.OtherNames, ", ")+".")
	}
	lines = append(lines, ui.Map(erasure.KeptMachines, noun.KeptHostNote)...)
	if erasure.BackupsWithheld {
		return append(lines, noun.HostedBackupsNote)
	}
	return append(lines, noun.ScheduledBackupsNote)
}

// erasedPage says what is left to do.
func erasedPage(req *web.Request, erasure apiv1.PersonForgotten) *ui.Page {
	page := &ui.Page{
		Title: "The personal data was erased",
		Lead:  "Each node erases the name from its disk as soon as it is running. " + noun.OtherCopiesNote,
	}
	eraseLink := func(name string) []ui.Link {
		target := ui.Path("people", name, "forget") + customerQuery(req.Query.Get("customer"))
		return []ui.Link{{Text: "Erase this name too", URL: target, Subject: name}}
	}
	for _, name := range erasure.OtherNames {
		page.AddNote("warn", eraseLink(name), "Their user records also contained the name %s. "+
			"It was kept because it may belong to somebody else.", name)
	}
	for _, kept := range erasure.KeptMachines {
		target := ui.Path("pools", kept.Name, "access")
		if kept.Kind == "group" {
			target = ui.Path("groups", kept.Name)
		}
		page.AddNote("warn", []ui.Link{{Text: "View the " + kept.Kind, URL: target, Subject: kept.Name, NewTab: true}},
			"%s", noun.KeptHostNote(kept))
	}
	if erasure.UnsearchedFrom > 0 {
		page.AddNote("warn", nil, "The search timed out before it covered the whole history. "+
			"The name was erased, but recent hosts and former names may remain.")
	}
	if erasure.BackupsWithheld {
		page.Lead = noun.HostedBackupsNote
		return page
	}
	page.AddNotes("warn", noun.ScheduledBackupsNote)

	table := page.AddTable("Backups that may still contain the name",
		"The cluster knows of no other backup.", "Taken", "By", "Node")
	for _, backup := range erasure.Backups {
		table.AddRow(req.FormatTime(backup.Time), backup.Actor, backup.Node)
	}
	if len(erasure.Backups) > 0 {
		table.Lead = "Take a new backup, and delete these."
		table.Actions = ui.LinkTo("Download a backup", "/cluster/backup")
	}
	return page
}
