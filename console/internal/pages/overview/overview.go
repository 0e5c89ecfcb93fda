// Package overview builds the console's home page, which says whether anybody is blocked and what needs attention. It
// collects its notes from the other groups of pages.
package overview

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/licet/licet/admin/remote"
	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/console/internal/pages/poolpages"
	"github.com/licet/licet/console/internal/pages/reportpages"
	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/connection"
	"github.com/licet/licet/internal/display/chart"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/stats"
)

// builder collects the content of the overview. Each check adds notes and tables to one of several scratch pages,
// which are then combined in the order of their urgency.
type builder struct {
	*web.Request
	clusterAlarms ui.Page
	// blockedUsers has the problems that deny users now.
	blockedUsers ui.Page
	// dueSoon has the problems that can wait.
	dueSoon ui.Page
	// unusableSeats has the purchased seats that no pool can grant.
	unusableSeats ui.Page
	// hostedCustomers has the sections about hosted customers, whose licenses a vendor serves from its own cluster.
	hostedCustomers ui.Page
	// pools and routinePools together are the pools that the user may list. ownPools has none of hosted customers.
	pools, ownPools []apiv1.Pool
	routinePools    apiv1.RoutinePools
	// isHostingVendor is true if the user is a vendor who hosts customers. ownContracts are then the contracts
	// that belong to no hosted customer.
	isHostingVendor bool
	ownContracts    map[string]bool
	// nodeTiles is the tile of the cluster's health.
	nodeTiles []ui.Tile
	// denials has the people who were denied and still need a seat (PeopleUnserved). PeopleLockedOut counts the
	// urgent ones, who were denied in the last hour through no mistake of their own.
	denials apiv1.DenialList
}

// Page shows the console's home page.
func Page(req *web.Request) (*ui.Page, error) {
	if !req.HasRight(roles.MayList) {
		return fallbackHomePage(req)
	}
	overview := &builder{Request: req, ownContracts: map[string]bool{}}
	checks := []func() error{
		overview.collectContracts,
		overview.collectDenials,
		overview.collectPools,
		overview.collectInstances,
		overview.collectClusterHealth,
	}
	for _, check := range checks {
		if err := check(); err != nil {
			return nil, err
		}
	}
	return overview.assemblePage(), nil
}

// assemblePage combines the results of the checks, the most urgent first.
func (b *builder) assemblePage() *ui.Page {
	page := &ui.Page{Live: true, Notes: b.clusterAlarms.Notes}
	page.Title, page.Level = b.headline()
	page.Notes = append(page.Notes, b.hostedCustomers.Notes...)
	if b.isHostingVendor {
		// A vendor sees its customers first, and its own problems under a separate heading.
		page.Sections = b.hostedCustomers.Sections
		page.AppendUnderHeading("Your own seats", &b.blockedUsers)
	} else {
		page.Notes = append(page.Notes, b.blockedUsers.Notes...)
		page.Sections = b.blockedUsers.Sections
	}
	if addFirstSeatGuide(b.Request, page) {
		// The cluster is still being set up, so the guide takes the place of the usage statistics.
		page.AppendUnderHeading("Before you go into production", &b.dueSoon)
		return page
	}
	b.addTiles(page)
	page.AppendUnderHeading("Purchased seats that nobody can use", &b.unusableSeats)
	if len(b.ownPools) > 0 {
		addUsageCharts(b.Request, page, b.isHostingVendor)
	}
	page.AppendUnderHeading("Due soon", &b.dueSoon)
	if !b.isHostingVendor {
		var recommendations ui.Page
		reportpages.SummariseRecommendations(b.Request, &recommendations)
		page.AppendUnderHeading("Recommendations", &recommendations)
	}
	return page
}

func (b *builder) poolCount() uint64 { return uint64(len(b.pools)) + b.routinePools.Pools }

// headline answers whether anybody is blocked right now.
func (b *builder) headline() (title, level string) {
	poolBlocksUsers := slices.ContainsFunc(fullPools(b.ownPools), func(x apiv1.Pool) bool {
		return poolpages.AlertLevel(x) == "fail"
	})
	switch {
	case b.NodeIsolated && b.IsHostedCustomer():
		return "The license server is unavailable", "fail"
	case b.NodeSlow:
		return "This node is too slow", "fail"
	case b.NodeIsolated:
		return "This node is isolated by a network outage", "fail"
	case b.isHostingVendor && b.clusterAlarms.HasFailure():
		return "The cluster needs attention", "fail"
	case b.isHostingVendor:
		return "Your customers", ""
	case b.denials.PeopleLockedOut > 0:
		return b.denialHeadline(), "fail"
	case poolBlocksUsers || b.blockedUsers.HasFailure():
		return "Some users are blocked right now", "fail"
	case b.clusterAlarms.HasFailure():
		return "The cluster needs attention", "fail"
	}
	return b.routineHeadline()
}

// routineHeadline is the headline when nothing is urgent.
func (b *builder) routineHeadline() (title, level string) {
	waiting := countWaiting(b.ownPools)
	full := fullPools(b.ownPools)
	switch {
	case waiting > 0:
		return countAre(waiting, "request") + " waiting for a seat", "warn"
	case b.denials.PeopleUnserved > 0:
		return b.denialHeadline(), "warn"
	case len(full) > 0:
		return "Nobody is waiting, but " + countAre(uint64(len(full)), "pool") + " full", "warn"
	case len(b.blockedUsers.Notes) > 0:
		return "Some users may be blocked", "warn"
	}
	return "Nobody is blocked right now", "ok"
}

func (b *builder) denialHeadline() string {
	return noun.PeopleWere(b.denials.PeopleUnserved) + " denied, and got no seat"
}

// countAre returns a phrase such as "1 pool is" or "3 pools are".
func countAre(n uint64, thing string) string {
	return humanize.Plural(n, thing) + humanize.PluralWord(n, " is", " are")
}

// isCustomerContract reports whether a contract belongs to a customer whom the user hosts.
func (b *builder) isCustomerContract(contract string) bool {
	return b.isHostingVendor && !contracts.IsResourceContract(contract) && !b.ownContracts[contract]
}

// fallbackHomePage is the home page for users who may not see the overview. It redirects to the first page of their
// menu. Only a program's token has no menu at all.
func fallbackHomePage(req *web.Request) (*ui.Page, error) {
	if menu, _ := req.Menu(); len(menu) > 0 {
		return req.Redirect(menu[0].URL)
	}
	page := &ui.Page{
		Title: "This token is for a program",
		Lead:  "It isn't tied to a person, so there are no personal seats to show.",
	}
	if len(req.User.Pools) > 0 {
		page.Lead += " It can check out seats from these pools."
	}
	for _, name := range req.User.Pools {
		page.Actions = append(page.Actions, ui.Link{Text: name, URL: ui.Path("pools", name)})
	}
	return page, nil
}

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
	first, err := req.Read(req.Client.Lease, 1)
	justCheckedOut := err == nil && !first.Outside && req.Now.Sub(first.Since) < announceFirstSeatFor
	if !justCheckedOut && client.CodeOf(err) != apiv1.CodeLeaseNotFound {
		return false
	}
	if list, err := req.ContractsAfter("", 1); err != nil || len(list.Contracts) > 0 {
		return false
	}
	if !justCheckedOut {
		return addFirstSteps(req, page)
	}
	lease := first
	page.Callout = &ui.Callout{
		Level: "ok", Title: "Your first seat is in use.",
		Text: fmt.Sprintf("%s checked it out on %s. The seat is released when the job ends.",
			lease.User, lease.Client),
		Actions: ui.LinkTo("View the pool", ui.Path("pools", lease.Pool)),
	}
	return false
}

// addFirstSteps lists the steps, unless the cluster has pools and none of them can grant a seat or be activated.
func addFirstSteps(req *web.Request, page *ui.Page) (listed bool) {
	list, err := req.Read(req.Client.Pools, client.PoolPage{Limit: maxFirstSeatPools})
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
	grantsSeats := func(pool apiv1.Pool) bool {
		return pool.Watch == nil && pool.State == apiv1.PoolStateActive && len(pool.Definition.Products) > 0
	}
	isInactive := func(pool apiv1.Pool) bool { return pool.Watch == nil && pool.State == apiv1.PoolStateInactive }
	if pool, found := ui.Find(list.Pools, grantsSeats); found {
		steps.continueWithPool(req, pool)
	} else if pool, found := ui.Find(list.Pools, isInactive); found {
		name := pool.Definition.Name
		steps.pool.Text = "Pool " + name + " grants no seats until you activate it."
		steps.poolActions = req.LinksIf(roles.MayManagePools,
			ui.Link{Text: "Activate the pool", URL: ui.Path("pools", name, "start") + "?guide=1", Primary: true})
	} else if len(list.Pools) > 0 {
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
	steps.pool = ui.Cell{Text: "Done: ", Parts: ui.LinkTo("pool "+definition.Name, ui.Path("pools", definition.Name))}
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

// hasClientToken reports whether there is a token with which anybody's job can use a pool.
func hasClientToken(req *web.Request, pool string) bool {
	list, err := req.Read(req.Client.Tokens, client.NumberPage{Limit: remote.MaxListLimit})
	return err == nil && slices.ContainsFunc(list.Tokens, func(token apiv1.Token) bool {
		coversPool := func(entry string) bool { return entry == pool || entry == "*" || entry == "own:*" }
		return token.Role == "client" && token.User == "" && slices.ContainsFunc(token.Pools, coversPool)
	})
}

// maxFirstSeatPools is how many pools the steps to a first seat look at.
const maxFirstSeatPools = 15

// The overview charts the "tightest" pools, which have recently come closest to running out of seats.

const (
	// minChartCacheTime is the shortest time that the overview's charts are cached.
	minChartCacheTime = time.Minute
	// chartWait is how long a page waits for new charts.
	chartWait = 100 * time.Millisecond
	// maxCharts is how many pools get a chart on the overview.
	maxCharts = 2
)

// addTiles adds the current numbers of seats in use, waiting requests, full pools and healthy nodes. They come directly
// below the headline, because a few denials fill the screen of a phone.
func (b *builder) addTiles(page *ui.Page) {
	used := map[string]uint64{}
	if b.routinePools.Pools > 0 {
		used["seat"] = b.routinePools.Used
	}
	for _, pool := range b.pools {
		used[noun.UnitName(pool)] += pool.Use.Used
	}
	for _, unit := range ui.SortedKeys(used) {
		page.Tiles = append(page.Tiles, ui.CountTile(used[unit], unit, "in use", "/seats"))
	}
	if b.poolCount() > 0 {
		page.Tiles = append(page.Tiles, ui.CountTile(countWaiting(b.pools), "request", "waiting", "/pools?full=true"))
	}
	if len(b.ownPools) > 0 {
		full := fmt.Sprint(len(fullPools(b.ownPools)), " of ", len(b.ownPools))
		page.Tiles = append(page.Tiles, ui.Tile{Value: full, Label: "pools full", URL: "/pools"})
	}
	page.Tiles = append(page.Tiles, b.nodeTiles...)
}

// addUsageCharts adds the charts of the pools that are closest to their limits. onlyOwn leaves out the pools of
// hosted customers, who are meant to fill them.
func addUsageCharts(req *web.Request, page *ui.Page, onlyOwn bool) {
	if !req.HasRight(roles.MayReport) {
		return
	}
	cached, ready := cachedCharts(req, onlyOwn)
	if len(cached.Charts) == 0 {
		placeholder := "licet is drawing the charts."
		if ready {
			placeholder = "No usage has been recorded yet."
		}
		page.AddTable("Tightest pools", placeholder).ShowError(cached.Err)
		return
	}
	// Users in all time zones share the cached charts, so cut off the hours before this user's first day.
	start := reportpages.ChartStart(req)
	for i, usage := range cached.Charts {
		name := humanize.JoinNonEmpty(", product ", usage.Total.Pool, usage.Total.Product)
		prefix := "Next tightest: "
		if i == 0 {
			prefix = "Tightest pool: "
		}
		table := page.AddTable(prefix+name, "No usage has been recorded yet.")
		table.HalfWidth = true
		shown := slices.DeleteFunc(slices.Clone(usage.Hours), func(h stats.Point) bool { return h.From.Before(start) })
		table.Figure = chart.Timeline(shown, req.Zone, usage.Unit)
		table.Actions = []ui.Link{
			{Text: "Usage and denials", URL: ui.Path("pools", usage.Total.Pool, "usage"), Subject: name},
		}
	}
}

// cachedCharts returns the charts for users with this user's rights, and recomputes them when they have expired. A
// slow computation continues in the background, and the previous charts are returned meanwhile. ready is false if
// there are none yet.
func cachedCharts(req *web.Request, onlyOwn bool) (cached web.PoolCharts, ready bool) {
	key := fmt.Sprintf("%q", []string{req.User.Role, req.User.Site, req.User.Customer, req.User.Only})
	cached, ready = req.ChartCache.Get(key)
	if ready && req.Now.Before(cached.Expires) {
		return cached, true
	}
	// Concurrent requests with the same key share one computation.
	result := req.ChartSingleflight.DoChan(key, func() (any, error) {
		if entry, ok := req.ChartCache.Get(key); ok && req.Now.Before(entry.Expires) {
			return entry, nil // another computation has just finished
		}
		ctx, cancel := req.WithTimeoutOrStop(context.WithoutCancel(req.Ctx), web.ReportTimeout)
		defer cancel()
		charts, err := tightestPools(ctx, req, onlyOwn)
		cacheTime := minChartCacheTime
		if err == nil { // the longer the charts took to compute, the longer they are cached
			cacheTime = max(cacheTime, web.CacheTimeFactor*time.Since(req.Now))
		}
		entry := web.PoolCharts{Charts: charts, Err: err, Expires: time.Now().Add(cacheTime)}
		req.ChartCache.Add(key, entry)
		return entry, nil
	})
	select {
	case done := <-result:
		return done.Val.(web.PoolCharts), true
	case <-time.After(chartWait):
		return cached, ready
	}
}

// tightestPools returns the hourly usage of the maxCharts pools that came closest to their limits.
func tightestPools(ctx context.Context, req *web.Request, onlyOwn bool) (charts []web.PoolChart, err error) {
	// Include each product of a pool, because one can reach its cap in a pool that is half empty.
	var totals []stats.Point
	for _, split := range []string{stats.ByPool, stats.ByPoolProduct} {
		points, err := recentPoints(ctx, req, report.Question{GroupBy: "all", SplitBy: split, Own: onlyOwn})
		if err != nil {
			return nil, err
		}
		totals = append(totals, points...)
	}
	slices.SortStableFunc(totals, func(a, b stats.Point) int { return slices.Compare(tightness(b), tightness(a)) })
	seen := map[string]bool{}
	for _, total := range totals {
		if len(charts) == maxCharts {
			break
		}
		if seen[total.Pool] {
			continue
		}
		seen[total.Pool] = true
		pool, err := remote.Value(req.Client.Pool(ctx, total.Pool, remote.LocalRead))
		if err != nil {
			continue // the pool has been deleted, or is no longer the user's
		}
		span := core.Span{Pool: total.Pool, Product: total.Product}
		hours, err := recentPoints(ctx, req, report.Question{GroupBy: "hour", SplitBy: stats.Total, Span: span})
		if err != nil {
			return nil, err
		}
		charts = append(charts, web.PoolChart{Total: total, Hours: hours, Unit: noun.UnitName(pool)})
	}
	return charts, nil
}

// tightness returns a sort key whose most important criterion comes first: a pool that was full and denied requests is
// tighter than one that was only full.
func tightness(point stats.Point) []float64 {
	deniedWhileFull := 0.0
	if point.FullDays > 0 && point.Denials > 0 {
		deniedWhileFull = 1
	}
	load := min(1, float64(point.Peak)/float64(max(point.Size, 1)))
	return []float64{deniedWhileFull, float64(point.FullDays), load, float64(point.Denials)}
}

// recentPoints returns a usage report for the charts' period.
func recentPoints(ctx context.Context, req *web.Request, question report.Question) ([]stats.Point, error) {
	question.Kind = "usage"
	question.From = req.Now.Add(-reportpages.ChartDays * web.Day).Truncate(time.Hour)
	result, err := req.Report(ctx, question)
	if fault, ok := errors.AsType[*core.Fault](err); ok && fault.Code == core.NoEntries {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return result.Points, nil
}
