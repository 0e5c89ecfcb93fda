package overview

import (
	"cmp"
	"slices"

	"github.com/licet/licet/admin/health"
	"github.com/licet/licet/admin/health/topology"
	"github.com/licet/licet/admin/remote"
	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/console/internal/pages/clusterpages"
	"github.com/licet/licet/console/internal/pages/contractpages"
	"github.com/licet/licet/console/internal/pages/instancepages"
	"github.com/licet/licet/console/internal/pages/peoplepages"
	"github.com/licet/licet/console/internal/pages/poolpages"
	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// noteDueSoon adds the first notes about the list of contracts or instances (kind). truncated is true if the check has
// read only the beginning of the list.
func (b *builder) noteDueSoon(notes *ui.Page, kind string, truncated bool) {
	web.AddFirstNotes(&b.dueSoon, notes, kind, "/"+kind)
	if truncated && !b.isHostingVendor && len(notes.Notes) <= web.MaxNotes {
		b.dueSoon.AddNote("warn", ui.LinkTo("View all "+kind, "/"+kind),
			"This page checks only the first %d %s.", remote.MaxListLimit, kind)
	}
}

// collectContracts notes contracts that need attention, and records which ones belong to hosted customers.
func (b *builder) collectContracts() error {
	if !b.HasRight(roles.MayReadContracts) {
		return nil
	}
	query := client.ContractPage{Limit: remote.MaxListLimit}
	list, err := remote.Value(b.Client.Contracts(b.Ctx, query, client.NeedingAttention(), remote.LocalRead))
	if err != nil {
		return err
	}
	b.isHostingVendor = b.HostsCustomers()
	var current []apiv1.Contract
	var currentNotes, endedNotes ui.Page
	for _, contract := range list.Contracts {
		hosted := contract.SoldTo != ""
		b.ownContracts[contract.ID] = !hosted
		switch {
		case hosted, contract.Ended && contract.Replaced, b.Now.Sub(contract.Ends) >= web.RecentExpiryPeriod:
			// These contracts need no note.
		case contract.Ended:
			// This is only a warning, because the contract may have been left to expire on purpose.
			contractpages.NoteExpired(b.Request, &endedNotes, "warn", contract)
		default:
			current = append(current, contract)
		}
	}
	b.noteShortfalls(list)
	web.AddFirstNotes(&b.blockedUsers, &endedNotes, "contracts", "/contracts")
	contractpages.NoteContracts(b.Request, &currentNotes, current...)
	b.noteDueSoon(&currentNotes, "contracts", list.Next != "")
	if b.isHostingVendor {
		return contractpages.AddDueCustomers(b.Request, &b.hostedCustomers)
	}
	return nil
}

// collectPools loads the pools, and notes those that are stale, expired, full or about to expire.
func (b *builder) collectPools() (err error) {
	b.pools, err = remote.ReadAll(func(after string, limit int) ([]apiv1.Pool, string, error) {
		query := client.PoolPage{After: after, Limit: limit}
		list, err := remote.Value(b.Client.Pools(b.Ctx, query, client.NeedingAttention(), remote.LocalRead))
		b.routinePools = *cmp.Or(list.Routine, &b.routinePools)
		return list.Pools, list.Next, err
	})
	if err != nil {
		return err
	}
	b.ownPools = ui.Filter(b.pools, func(x apiv1.Pool) bool { return x.SoldTo == "" })
	b.blockedUsers.AddWarnings("fail", ui.LinkTo("View pools", "/pools"), noun.StaleServerWarnings(b.ownPools))
	var ended []string
	for _, pool := range b.ownPools {
		end := pool.Definition.ValidUntil
		if pool.State == apiv1.PoolStateEnded && end != nil && b.Now.Sub(*end).Abs() < web.RecentExpiryPeriod {
			ended = append(ended, pool.Definition.Name)
		}
	}
	if ended != nil {
		b.blockedUsers.AddNote("warn", ui.LinkTo("View pools", "/pools"),
			humanize.PluralWord(len(ended), "Pool %s has expired.", "Pools %s have expired."),
			humanize.AbbreviateList(ended))
	}
	b.addFullPoolTable()
	poolpages.NoteExpiringPools(b.Request, &b.dueSoon, b.ownPools)
	return nil
}

// fullPools returns the pools that deny checkouts, the worst first (rule P9). It leaves out monitored pools (those
// with a Watch) whose data is stale, because collectPools adds one note for each of their servers.
func fullPools(pools []apiv1.Pool) []apiv1.Pool {
	byLevel := map[string][]apiv1.Pool{}
	for _, pool := range pools {
		level := poolpages.AlertLevel(pool)
		if level != "" && (pool.Watch == nil || !pool.Watch.Stale) {
			byLevel[level] = append(byLevel[level], pool)
		}
	}
	slices.SortStableFunc(byLevel["warn"], func(a, b apiv1.Pool) int {
		return cmp.Compare(b.Use.Waiting, a.Use.Waiting)
	})
	return append(byLevel["fail"], byLevel["warn"]...)
}

// countWaiting counts queued requests. One person may have several (rule Q5).
func countWaiting(pools []apiv1.Pool) (n uint64) {
	for _, pool := range pools {
		if pool.Watch == nil || noun.IsMonitored(pool) { // skip a pool that is no longer monitored
			n += pool.Use.Waiting
		}
	}
	return n
}

func (b *builder) addFullPoolTable() {
	full := fullPools(b.ownPools)
	if len(full) == 0 {
		return
	}
	table := b.blockedUsers.AddTable("Pools that deny checkouts", "", "Pool", ui.StateHeading,
		"In use", "Waiting", "First in the queue")
	table.FixedOrder = true
	for _, pool := range full[:min(len(full), web.MaxNotes)] {
		name := ui.NameCell("pools", pool.Definition.Name)
		table.AddRow(name, poolpages.StateCell(pool), noun.Usage{Used: pool.Use.Used, Size: noun.PoolCapacity(pool)},
			pool.Use.Waiting, firstInQueueCell(b.Request, pool))
	}
	if len(full) > web.MaxNotes {
		table.Actions = ui.LinkTo("View all "+humanize.Plural(len(full), "pool"), "/pools?full=true")
	}
}

// firstInQueueCell says who is first in a pool's queue, and for how long they have waited. The cell is empty if the
// queue can't be read.
func firstInQueueCell(req *web.Request, pool apiv1.Pool) ui.Cell {
	if pool.Use.Waiting == 0 {
		return ui.Cell{}
	}
	list, _ := remote.Value(
		req.Client.Tickets(req.Ctx, pool.Definition.Name, 0, 1, client.FrontOfQueue(), remote.LocalRead))
	if len(list.Tickets) == 0 {
		return ui.Cell{}
	}
	first := list.Tickets[0]
	waited := humanize.FormatElapsed(req.Now.Sub(first.Since))
	return ui.Phrase{req.PersonLink(first.User)}.Append(", for " + waited).Cell()
}

// collectInstances notes the instances that are short of named-user licenses, or have more users than allowed.
func (b *builder) collectInstances() error {
	list, err := b.Read(b.Client.Instances, client.InstancePage{Limit: remote.MaxListLimit})
	if err != nil {
		return err
	}
	var shortageNotes, excessNotes ui.Page
	contractCache := map[string]*apiv1.Contract{}
	for _, instance := range list.Instances {
		if b.isCustomerContract(instance.Contract) {
			continue
		}
		for _, text := range noun.ExcessUsers(instance) {
			link := ui.Link{Text: "View users", URL: ui.Path("instances", instance.Serial), Subject: instance.Name}
			excessNotes.AddNote("fail", []ui.Link{link}, "%s", text)
		}
		instancepages.NoteShortages(b.Request, &shortageNotes, instance, contractCache)
	}
	web.AddFirstNotes(&b.blockedUsers, &shortageNotes, "instances", "/instances")
	b.noteDueSoon(&excessNotes, "instances", list.Next != 0)
	return nil
}

// collectDenials lists the last few people who were denied and still have no seat.
func (b *builder) collectDenials() (err error) {
	if !b.HasRight(roles.MayListSeats) {
		return nil
	}
	query := client.DenialQuery{Unserved: true, Limit: web.MaxNotes}
	b.denials, err = b.Read(b.Client.Denials, query)
	if b.denials.Total > 0 {
		target := &b.blockedUsers
		if b.isHostingVendor {
			target = &b.hostedCustomers
		}
		table := peoplepages.AddDenialTable(b.Request, target, "Denied, and still without a seat", b.denials)
		table.FixedOrder = true
		table.Actions = ui.LinkTo("View all denials", "/people")
	}
	return err
}

// collectClusterHealth reports a network partition, the essential health checks, and failed notifications. A hosted
// customer sees none of these, because their vendor runs the cluster.
func (b *builder) collectClusterHealth() error {
	if b.IsHostedCustomer() {
		return nil
	}
	resp, err := b.Client.Status(b.Ctx)
	if err != nil {
		return err
	}
	clusterpages.NoteIsolatedSites(b.Request, &b.clusterAlarms, resp.Value)
	snapshot := &health.Snapshot{Nodes: []health.Node{{Status: &resp.Value}}}
	if !b.HasRight(roles.MayRead) {
		// This visitor sees only the health of this node, and no findings about its audit trail.
		snapshot.Nodes[0].Status.History = nil
		b.noteHealth(snapshot)
		return nil
	}
	if snapshot.Members, err = clusterpages.ListMembers(b.Request); err != nil {
		b.clusterAlarms.AddNotes("fail", ui.ErrorMessage(err))
	} else {
		b.nodeTiles = []ui.Tile{countHealthyNodes(snapshot.Members)}
	}
	b.noteHealth(snapshot)
	return b.noteFailedDelivery()
}

func countHealthyNodes(members topology.Cluster) ui.Tile {
	healthy := len(members.Healthy())
	value := noun.FormatValue(healthy) + " of " + noun.FormatValue(len(members))
	count := ui.Tile{Value: value, Label: "nodes healthy", URL: "/cluster"}
	if healthy < len(members) {
		count.Level = "fail"
	}
	return count
}

// healthHeadings introduce the findings of each health check on the overview.
var healthHeadings = map[string]string{
	"time":     "The time is wrong: ",
	"links":    "A link is broken: ",
	"history":  "Old audit entries will be deleted too soon: ",
	"backups":  "Check the backups: ",
	"recovery": "Check the recovery file: ",
}

// noteHealth adds one note for each thing to do, however many nodes need it.
func (b *builder) noteHealth(snapshot *health.Snapshot) {
	var report health.Report
	report.CheckEssentials(snapshot, b.HasRight(roles.MayAdminister))
	problems := slices.DeleteFunc(report.Findings, func(f health.Finding) bool { return f.Result == health.Passed })
	for _, group := range ui.GroupBy(problems, func(f health.Finding) string { return f.Next }) {
		details := ui.Map(group, func(finding health.Finding) string { return finding.Detail })
		first := group[0]
		level := string(first.Result)
		text := healthHeadings[first.Check] + humanize.JoinNonEmpty("; ", details...)
		switch first.Check {
		case "members":
			b.clusterAlarms.AddNote(level, ui.LinkTo("View health checks", "/cluster/checks"),
				"%s The other sites keep working.", ui.Sentence(text))
		case "time", "links":
			b.clusterAlarms.AddProblem(level, text, first.Next)
		default:
			b.dueSoon.AddProblem(level, text, first.Next)
		}
	}
}

// noteFailedDelivery adds a note if a notification couldn't be delivered.
func (b *builder) noteFailedDelivery() error {
	// licet has given up on a dead delivery, and will retry a waiting one. Reason is set once an attempt has failed.
	for _, state := range []string{"dead", "waiting"} {
		query := client.DeliveryPage{State: state, Limit: web.RowsPerPage}
		list, err := b.Read(b.Client.Deliveries, query)
		if err != nil {
			return err
		}
		// Ignore test notifications, because their sender has already seen the failure.
		failed := func(x apiv1.Delivery) bool { return x.Reason != "" && x.Kind != "test" }
		if delivery, found := ui.Find(list.Deliveries, failed); found {
			b.dueSoon.AddNote("warn", ui.LinkTo("View notifications", "/cluster/deliveries"),
				"A notification to %s couldn't be delivered.", cmp.Or(delivery.Address, delivery.Webhook))
			break
		}
	}
	return nil
}

// noteShortfalls notes the purchased seats that no pool can grant. A vendor also sees those of hosted customers.
func (b *builder) noteShortfalls(list apiv1.ContractList) {
	var notes ui.Page
	for _, contract := range list.Contracts {
		for _, warning := range noun.UserWarnings(contract.UserWarnings, b.Now, contract.SoldTo != "") {
			link := ui.Link{Text: "View instances", URL: "/instances", Subject: contract.ID}
			notes.AddNote("warn", []ui.Link{link}, "Contract %s: %s.",
				noun.WithCustomer(contract.ID, contract.SoldTo), warning.What)
		}
		for _, shortfall := range contract.Shortfalls {
			if noun.IsDeliberateShortfall(shortfall) {
				continue
			}
			notes.AddNote("warn", shortfallLinks(b.Request, contract, shortfall), "%s",
				ui.Sentence(noun.ShortfallWarning(contract, shortfall).About(contract.SoldTo).What))
		}
	}
	// Show the first few notes. For the rest, link to the health checks if the user may read them.
	if b.HasRight(roles.MayRead) {
		web.AddFirstNotes(&b.unusableSeats, &notes, "health checks", "/cluster/checks")
	} else {
		web.AddFirstNotes(&b.unusableSeats, &notes, "pools", "/pools")
	}
}

func shortfallLinks(req *web.Request, contract apiv1.Contract, shortfall apiv1.Shortfall) []ui.Link {
	if noun.IsUnallocated(shortfall) {
		url := ui.Path("products", shortfall.Product)
		return req.LinksIf(roles.MayReport, ui.Link{Text: "View the product", URL: url, Subject: shortfall.Product})
	}

	remedy := ui.Link{Text: "Edit the pool", URL: ui.Path("pools", shortfall.Pool, "change"), Subject: shortfall.Pool}
	switch shortfall.Cause {
	case "no_pool":
		query := ui.QueryString("contract", contract.ID, "product", shortfall.Product)
		remedy = ui.Link{Text: "Create a pool", URL: "/new/pool" + query, Subject: shortfall.Product}
	case "inactive":
		remedy.Text = "Activate the pool"
		remedy.URL = ui.Path("pools", shortfall.Pool, "start")
	case "supply":
		return []ui.Link{{Text: "View the contract", URL: ui.Path("contracts", contract.ID), Subject: contract.ID}}
	}
	return req.LinksIf(roles.MayManagePools, remedy)
}
