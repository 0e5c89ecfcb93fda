package peoplepages

import (
	"cmp"
	"context"
	"math"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/console/wording"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// Diagnose returns the problem at the top of the page about a person, or nil, so that a terminal can show it too.
func Diagnose(narrator *wording.Narrator, person apiv1.PersonSummary) *ui.Callout {
	return (&personView{Narrator: narrator, PersonSummary: person}).diagnose(false)
}

// diagnose returns the problem that the person is most likely calling the help desk about, or nil if there is none. If
// the user asked about a product, it describes the person's chance instead: the API's prediction of whether a checkout
// would succeed now.
func (v *personView) diagnose(askedAboutProduct bool) *ui.Callout {
	if askedAboutProduct && len(v.Chances) > 0 {
		return v.describePrediction(v.Chances[0])
	}
	if v.BlockedAs != "" {
		return &ui.Callout{
			Level: "fail",
			Title: "An administrator has blocked " + v.BlockedAs + ".",
			Text:  "They can't check out seats, log in as a named user, or sign in to licet.",
		}
	}
	if len(v.Tickets) > 0 {
		return v.describeWaiting(v.Tickets[0])
	}
	if event, found := ui.Find(v.Events, v.isUnresolved); found {
		return v.describeDenialOrLoss(event)
	}
	waitsForLicense := func(a apiv1.PersonAccount) bool { return a.Account.Reason == "limit" }
	if account, found := ui.Find(v.Accounts, waitsForLicense); found {
		return v.describeFullArea(account)
	}
	if len(v.SimilarNames) > 0 {
		return &ui.Callout{
			Title: "No program has asked for a seat as " + v.Name + ", but some have as " +
				humanize.AbbreviateList(v.SimilarNames) + ".",
			Text: "Look that name up. Without a login domain, licet can't tell whether it is the same person's.",
		}
	}
	if len(v.Leases)+len(v.Events)+len(v.Accounts)+len(v.Groups) == 0 && v.BlockedFrom == nil && !v.viewingSelf {
		return &ui.Callout{
			Title: "Nothing that you have access to has this name.",
			Text:  "Programs may use a login instead of an e-mail address, so try that too.",
		}
	}
	return nil
}

// describePrediction says whether a checkout would succeed now, and why.
func (v *personView) describePrediction(chance apiv1.PersonChance) *ui.Callout {
	who := v.address("you", v.Name)
	callout := &ui.Callout{Level: "ok", Text: v.explainPrediction(chance)}
	callout.Title = "Yes, " + who + " would get a seat of " + chance.Product + "."
	if !chance.Granted {
		callout.Level = "fail"
		callout.Title = "No, " + who + " wouldn't get a seat of " + chance.Product + "."
		callout.Actions = v.remedyLinks(chance.Pool, chance.Code)
	}
	return callout
}

// isUnresolved reports whether an event of the last week left the person without a seat, and they
// have not had one of that product since.
func (v *personView) isUnresolved(event apiv1.PersonEvent) bool {
	cause := event.Seat.Cause
	takenAway := cause == "revoked" || cause == "idle" || cause == "pool_ended"
	lost := strings.HasPrefix(event.Seat.Event, "lease_") && takenAway
	leftWithoutSeat := lost || event.Seat.Event == "refused"
	if !leftWithoutSeat || v.Now.Sub(event.Time) >= 7*web.Day {
		return false
	}
	return !slices.ContainsFunc(v.Events, func(later apiv1.PersonEvent) bool {
		return later.Row > event.Row && later.Seat.Product == event.Seat.Product && later.Seat.Event == "lease_began"
	})
}

func (v *personView) predictionFor(product string) (chance apiv1.PersonChance, known bool) {
	return ui.Find(v.Chances, func(c apiv1.PersonChance) bool { return c.Product == product })
}

func (v *personView) describeWaiting(ticket apiv1.Ticket) *ui.Callout {
	if ticket.State == apiv1.TicketStateOffered {
		return &ui.Callout{
			Level: "ok",
			Title: "A seat of " + ticket.Product + " is on offer.",
			Text:  "The program on " + ticket.Client + " can claim it until " + v.FormatTime(ticket.Ends) + ".",
		}
	}
	place := cmp.Or(ticket.ProductPosition, ticket.Position)
	position := "number " + humanize.FormatUint(place)
	if words := []string{"next", "first", "second", "third"}; place < uint64(len(words)) {
		position = words[place]
	}
	title := v.address("You are", v.Name+" is") + " waiting for " + ticket.Product + ", " + position + " in the queue."
	callout := &ui.Callout{Level: "warn", Title: title}
	chance, known := v.predictionFor(ticket.Product)
	if known && !chance.Granted {
		callout.Text = v.explainPrediction(chance)
	}
	if ticket.EstimatedWait > 0 {
		wait := time.Duration(min(ticket.EstimatedWait, math.MaxInt32)) * time.Second
		estimate := "The estimated wait is " + humanize.FormatElapsed(wait) + "."
		callout.Text = humanize.JoinNonEmpty(" ", callout.Text, estimate)
	}
	callout.Actions = v.remedyLinks(ticket.Pool, apiv1.CodePoolFull)
	return callout
}

// describeDenialOrLoss reports a denial or a lost seat, and whether it would work now.
func (v *personView) describeDenialOrLoss(event apiv1.PersonEvent) *ui.Callout {
	callout := &ui.Callout{Level: "fail"}
	when := " on " + v.FormatTime(event.Time) + "."
	if event.Seat.Event == "refused" {
		if event.Times > 1 {
			when = " " + humanize.Plural(event.Times, "time") + ", most recently" + when
		}
		callout.Title = v.address("You were", v.Name+" was") + " denied " + event.Seat.Product + when
		denial := wording.Denial{Code: apiv1.Code(event.Seat.Cause), Detail: event.Detail, Facts: event.Facts}
		callout.Text = wording.ExplainDenial(v.Request, denial)
	} else {
		callout.Title = v.address("You", v.Name) + " lost a seat of " + event.Seat.Product + when
		callout.Text = v.DescribeSeatEvent(event, ui.PlainPhrase(event.By), v.viewingSelf).String()
	}
	switch chance, known := v.predictionFor(event.Seat.Product); {
	case known && chance.Granted:
		callout.Level = "ok"
		callout.Text += " A checkout would succeed now."
	case known:
		callout.Text += " A checkout would still be denied now."
		callout.Actions = v.remedyLinks(chance.Pool, chance.Code)
	}
	return callout
}

// describeFullArea reports that a named user is waiting, because their area (class of users) has no free license.
func (v *personView) describeFullArea(account apiv1.PersonAccount) *ui.Callout {
	callout := &ui.Callout{
		Level: "warn",
		Title: v.address("You", v.Name) + " can't log in to " + account.Instance + ".",
		Text:  "All named-user licenses in area " + account.Account.Area + " are in use.",
	}
	if !v.ForTerminal && v.CanOpen("/instances/{id}/admit") {
		target := ui.Path("instances", account.Account.Serial, "admit") + ui.QueryString("area", account.Account.Area)
		callout.Actions = ui.LinkTo("Activate waiting users", target)
	}
	return callout
}

// remedyLinks returns links to the pages where the cause of a denial can be seen or changed.
func (v *personView) remedyLinks(pool string, code apiv1.Code) []ui.Link {
	if pool == "" || code == apiv1.CodePoolNotFound || code == apiv1.CodePersonBlocked ||
		!v.HasRight(roles.MayListSeats) {
		return nil
	}
	poolURL := v.ObjectLink("pool", pool).URL // empty if the viewer may not open the pool's page
	seeAccess := refusals.Code(code).Is(refusals.SeeAccess)
	switch {
	case !seeAccess && refusals.Code(code).Is(refusals.SeeHolders):
		return ui.LinkTo("View seats in use", cmp.Or(poolURL, "/seats"+ui.QueryString("pool", pool)))
	case poolURL == "":
		return nil
	case seeAccess:
		return ui.LinkTo("View access rules", poolURL+"/access")
	}
	return ui.LinkTo("View the pool", poolURL)
}

// AddRecentDenials adds the list of recent denials to a page, if the user may see it. An empty pool means all.
func AddRecentDenials(req *web.Request, page *ui.Page, pool string) error {
	if !req.HasRight(roles.MayListSeats) {
		return nil
	}
	list, err := web.Read(req, req.Client.Denials, client.DenialQuery{Pool: pool, Limit: web.MaxListLimit})
	if err != nil {
		return err
	}
	table := AddDenialTable(req, page, "Denied in the last 24 hours", list)
	table.Actions = req.LinkIf(roles.MayAdminister, "Get notified of denials", "/new/webhook?kind=seats_denied")
	req.Paginate(table)
	return nil
}

// AddDenialTable lists denied requests with their reasons.
func AddDenialTable(req *web.Request, page *ui.Page, title string, list apiv1.DenialList) *ui.Section {
	table := page.AddTable(title, "Nobody was denied a seat.", noun.DenialColumns.Titles()...)
	table.Lead = noun.MissingDenialsNote(list)
	for _, denial := range list.Denials {
		const userColumn, poolColumn, reasonColumn = 0, 2, 3
		row := noun.DenialColumns.Values(denial)
		if denial.Customer != "" {
			row[userColumn] = ui.Cell{Parts: []ui.Link{
				{Text: denial.User, URL: req.PersonCellAt(denial.User, denial.Customer).URL},
				{Text: " at "},
				{Text: denial.Customer, URL: ui.Path("customers", denial.Customer)},
			}}
		} else if denial.User != "" {
			row[userColumn] = req.PersonCell(denial.User)
		}
		if denial.Pool != "" {
			row[poolColumn] = ui.Cell{Text: denial.Pool, URL: req.PoolPath(denial.Pool)}
		}
		row[reasonColumn] = wording.ExplainDenial(req,
			wording.Denial{Code: apiv1.Code(denial.Code), Detail: denial.Detail, Facts: denial.Facts})
		req.AddRow(table, row)
	}
	return table
}

var errNoPerson = ui.Errorf(http.StatusForbidden,
	"Your token isn't tied to a person, so there are no personal seats to show.")

// MySeatsPage shows the signed-in user's own seats and queued requests.
func MySeatsPage(req *web.Request) (*ui.Page, error) {
	if req.User.Person == "" {
		return nil, errNoPerson
	}
	return buildPersonPage(req, req.User.Person)
}

// AvailableSeatsPage lists the products that the signed-in user may check out.
func AvailableSeatsPage(req *web.Request) (*ui.Page, error) {
	if req.User.Person == "" {
		return nil, errNoPerson
	}
	page := &ui.Page{Title: "Available seats", Lead: "To check out a seat, start the program.", Live: true}
	table := page.AddTable("Programs that you may use",
		"You don't have access to any pool.", "Program", "Pool", "For you", "In use", "Requests waiting")
	web.FillTable(req, table, "after", func(after string, limit int) (string, error) {
		list, err := web.Value(req.Client.MyPools(req.Ctx, after, limit, web.LocalRead))
		for _, pool := range list.Pools {
			for _, product := range pool.Products {
				availability := ui.BadgeCell("No seat free", "warn")
				if product.Free {
					availability = ui.BadgeCell("Seat free", "ok")
				}
				table.AddRow(ui.Cell{Text: product.Name, URL: req.ProductLink(product.Name).URL}, pool.Name,
					availability, product.Used, product.Waiting)
			}
		}
		return list.Next, err
	})
	return page, nil
}

// ReleaseSeatForm releases one of the user's own seats.
func ReleaseSeatForm(req *web.Request) (*ui.Form, error) {
	resp, err := req.Client.MySeats(req.Ctx, web.LocalRead)
	if err != nil {
		return nil, err
	}
	lease, found := ui.Find(resp.Value.Leases, func(x apiv1.Lease) bool { return x.ID == req.PathID() })
	if !found {
		return nil, ui.Errorf(http.StatusNotFound, "You don't hold this seat. It may already have been released.")
	}
	form := ui.NewConfirmation("Release your seat of "+lease.Product+"?", "Release", "/mine")
	form.DryRun = func(ctx context.Context) ([]string, error) {
		_, err := req.Client.ReturnMine(ctx, lease.ID)
		loss := lease.Product + " on " + lease.Client + " will lose its seat."
		return []string{loss + " The program may close, and unsaved work may be lost."}, err
	}
	form.Apply = func(ctx context.Context) (string, error) {
		resp, err := req.Client.ReturnMine(ctx, lease.ID)
		if err == nil && resp.Value.WaitsFor != "" {
			return "You have given up the seat. It " + req.DescribeDelayedRelease(resp.Value) + ".", nil
		}
		return "You have released the seat.", err
	}
	return form, nil
}

// LeaveQueueForm cancels one of the user's own queued requests.
func LeaveQueueForm(req *web.Request) (*ui.Form, error) {
	form := ui.NewForm("Stop waiting?", "Stop waiting", "/mine")
	form.Lead = "You will lose your place in the queue, and the program will stop waiting."
	form.Apply = func(ctx context.Context) (string, error) {
		_, err := req.Client.LeaveMine(ctx, req.PathID())
		return "You have left the queue.", err
	}
	return form, nil
}
