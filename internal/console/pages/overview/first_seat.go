package overview

import (
	"fmt"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/connection"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
)

// announceFirstSeatFor is how long the overview announces the first seat, if the seat is held that long.
const announceFirstSeatFor = 5 * time.Minute

// addFirstSeatGuide guides the user of a new cluster that has no contracts. It lists the steps towards the first
// checkout, or announces that checkout if it has just happened. It reports whether it listed the steps.
func addFirstSeatGuide(req *web.Request, page *ui.Page) (listed bool) {
	if req.NodeIsolated || !req.HasRight(roles.MayRead) {
		return false
	}
	// Leases are numbered from 1, and an ended lease has its own error code. So "not found" for lease 1 means
	// that nobody has ever checked out a seat.
	first, err := req.Client.Lease(req.Ctx, 1, web.LocalRead)
	justCheckedOut := err == nil && !first.Value.Outside && req.Now.Sub(first.Value.Since) < announceFirstSeatFor
	if !justCheckedOut && client.CodeOf(err) != apiv1.CodeLeaseNotFound {
		return false
	}
	query := client.ContractPage{Limit: 1}
	if resp, err := req.Client.Contracts(req.Ctx, query, web.LocalRead); err != nil || len(resp.Value.Contracts) > 0 {
		return false
	}
	if !justCheckedOut {
		return addFirstSteps(req, page)
	}
	lease := first.Value
	page.Callout = &ui.Callout{
		Level: "ok", Title: "Your first seat is in use.",
		Text: fmt.Sprintf("%s checked it out on %s. The seat is released when the job ends.",
			lease.User, lease.Client),
		Actions: []ui.Link{{Text: "View the pool", URL: ui.Path("pools", lease.Pool)}},
	}
	return false
}

// addFirstSteps lists the steps, unless the cluster has pools and none of them can grant a seat.
func addFirstSteps(req *web.Request, page *ui.Page) (listed bool) {
	resp, err := req.Client.Pools(req.Ctx, client.PoolPage{Limit: maxFirstSeatPools}, web.LocalRead)
	if err != nil {
		return false
	}
	steps := firstSeatSteps{
		pool: ui.Cell{Text: "For test rigs, or anything else that jobs share."},
		file: ui.Cell{Text: "The file gives a machine the cluster's address and an access token."},
		job:  ui.Cell{Text: "One command checks out a seat, runs a program and releases the seat."},
		poolActions: req.LinksIf(roles.MayManagePools,
			ui.Link{Text: "Create a resource pool", URL: "/new/own-pool?guide=1", Primary: true}),
	}
	if i := slices.IndexFunc(resp.Value.Pools, grantsSeats); i >= 0 {
		steps.continueWithPool(req, resp.Value.Pools[i])
	} else if len(resp.Value.Pools) > 0 {
		return false
	}
	var guide ui.Page
	table := guide.AddTable("With a shared resource", "", "Step", "How", "")
	table.FixedOrder = true
	table.AddRow("1. Create a pool", steps.pool, steps.poolActions)
	table.AddRow("2. Get the connection file", steps.file, steps.fileActions)
	table.AddRow("3. Run a job", steps.job, []ui.Link(nil))
	table.AddRow("4. See the seat in use", "This page shows the seat as soon as the job checks it out.", []ui.Link(nil))
	vendorTable := guide.AddTable("Or with a vendor's licenses",
		"No contract is loaded yet. Start with the file that your vendor sent.")
	vendorTable.Actions = req.LoadContractLink()
	page.Level = ""
	page.Title = "Check out your first seat"
	page.Lead = "It takes four steps, and you don't need a vendor or a contract."
	page.Sections = slices.Concat(guide.Sections, page.Sections)
	return true
}

// firstSeatSteps has the texts and buttons of the steps that change as the user makes progress.
type firstSeatSteps struct {
	pool, file, job          ui.Cell
	poolActions, fileActions []ui.Link
}

// continueWithPool marks the pool as created, and offers its connection file. If the user already has such a file,
// it also shows the command that runs a job.
func (steps *firstSeatSteps) continueWithPool(req *web.Request, pool apiv1.Pool) {
	definition := pool.Definition
	steps.pool = ui.Cell{
		Text:  "Done: ",
		Parts: []ui.Link{{Text: "pool " + definition.Name, URL: ui.Path("pools", definition.Name)}},
	}
	steps.poolActions = nil
	fileLink := ui.Link{
		Text:    "Get the connection file",
		URL:     "/new/token" + ui.QueryString("guide", "1", "pool", definition.Name),
		Primary: true,
	}
	if hasClientToken(req, definition.Name) {
		steps.file.Text = "Done. On a Linux or macOS machine with licet installed, " +
			"open a terminal in the directory that contains the file."
		fileLink.Text = "Get another file"
		fileLink.Primary = false
		command := fmt.Sprintf("%s=%s licet run %s %s -- sleep 60",
			connection.Variable, connection.DefaultName, definition.Name, ui.SortedKeys(definition.Products)[0])
		steps.job = ui.Cell{Parts: []ui.Link{{Text: command, Command: true}}}
	}
	steps.fileActions = req.LinksIf(roles.MayManageTokens, fileLink)
}

func grantsSeats(pool apiv1.Pool) bool {
	monitored := pool.Watch != nil
	return !monitored && pool.State == apiv1.PoolStateActive && len(pool.Definition.Products) > 0
}

// hasClientToken reports whether there is a token with which anybody's job can use a pool.
func hasClientToken(req *web.Request, pool string) bool {
	resp, err := req.Client.Tokens(req.Ctx, client.NumberPage{Limit: web.MaxListLimit}, web.LocalRead)
	return err == nil && slices.ContainsFunc(resp.Value.Tokens, func(token apiv1.Token) bool {
		coversPool := func(entry string) bool { return entry == pool || entry == "*" || entry == "own:*" }
		return token.Role == "client" && token.User == "" && slices.ContainsFunc(token.Pools, coversPool)
	})
}

// maxFirstSeatPools is how many pools the steps to a first seat look at.
const maxFirstSeatPools = 15
