package overview

import (
	"cmp"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/pages/contractpages"
	"github.com/licet/licet/internal/console/pages/instancepages"
	"github.com/licet/licet/internal/console/pages/peoplepages"
	"github.com/licet/licet/internal/console/pages/poolpages"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// Each collect method checks one subject, such as the pools, and adds notes to parts of the overview page:
//
//   - b.blockedUsers: people can't get a seat or a license now.
//   - b.dueSoon: something needs attention soon.
//   - b.hostedCustomers: the hosted customers, for whom a vendor runs this cluster.
//
// A check that may find many notes collects them on a scratch page, from which web.AddFirstNotes copies the first few.
// AddFirstNotes can also warn that the check has read only the beginning of a long list.

// noTruncationWarning turns that warning off, so that a check that calls AddFirstNotes twice warns only once.
const noTruncationWarning = false

// collectContracts notes contracts that need attention, and records which ones belong to hosted customers.
func (b *builder) collectContracts() error {
	if !b.HasRight(roles.MayReadContracts) {
		return nil
	}
	resp, err := b.Client.Contracts(b.Ctx, client.ContractPage{Limit: web.MaxListLimit}, web.LocalRead)
	if err != nil {
		return err
	}
	var current []apiv1.Contract
	var currentNotes, endedNotes ui.Page
	for _, contract := range resp.Value.Contracts {
		// A contract counts as hosted only for the vendor's staff, who may read everything. To the customer, it is
		// their own contract.
		hosted := contract.CustomerID != "" && b.HasRight(roles.MayRead)
		b.ownContracts[contract.ID] = !hosted
		b.isHostingVendor = b.isHostingVendor || hosted
		superseded := contract.Ended && contract.Replaced
		endedLongAgo := b.Now.Sub(contract.Ends) >= web.RecentExpiryPeriod
		switch {
		case hosted || superseded || endedLongAgo:
			// These contracts need no note.
		case contract.Ended:
			// This is only a warning, because the contract may have been left to expire on purpose.
			contractpages.NoteExpired(b.Request, &endedNotes, "warn", contract)
		default:
			current = append(current, contract)
		}
	}
	b.noteShortfalls(resp.Value)
	web.AddFirstNotes(&b.blockedUsers, &endedNotes, noTruncationWarning, "contracts", "/contracts")
	contractpages.NoteContracts(b.Request, &currentNotes, current...)
	truncated := resp.Value.Next != ""
	web.AddFirstNotes(&b.dueSoon, &currentNotes, truncated && !b.isHostingVendor, "contracts", "/contracts")
	if b.isHostingVendor {
		return contractpages.AddDueCustomers(b.Request, &b.hostedCustomers)
	}
	return nil
}

// collectPools loads the pools, and notes those that are stale, expired, full or about to expire.
func (b *builder) collectPools() (err error) {
	if b.pools, err = b.AllPools(); err != nil {
		return err
	}
	b.ownPools = slices.DeleteFunc(slices.Clone(b.pools), func(pool apiv1.Pool) bool {
		return b.isCustomerContract(pool.Definition.Contract)
	})
	for _, warning := range noun.StaleServerWarnings(b.ownPools) {
		b.blockedUsers.AddNote("fail", []ui.Link{{Text: "View pools", URL: "/pools"}},
			"%s %s", ui.Sentence(warning.What), warning.Next)
	}
	b.noteRecentlyExpiredPools()
	b.addFullPoolTable()
	poolpages.NoteExpiringPools(b.Request, &b.dueSoon, b.ownPools)
	return nil
}

func (b *builder) noteRecentlyExpiredPools() {
	var ended []string
	for _, pool := range b.ownPools {
		end := pool.Definition.ValidUntil
		if pool.State == apiv1.PoolStateEnded && end != nil && b.Now.Sub(*end).Abs() < web.RecentExpiryPeriod {
			ended = append(ended, pool.Definition.Name)
		}
	}
	if ended != nil {
		b.blockedUsers.AddNote("warn", []ui.Link{{Text: "View pools", URL: "/pools"}},
			humanize.PluralWord(len(ended), "Pool %s has expired.", "Pools %s have expired."),
			humanize.AbbreviateList(ended))
	}
}

// fullPools returns the pools that deny checkouts, the worst first (rule P9). It leaves out monitored pools (those
// with a Watch) whose data is stale, because collectPools adds one note for each of their servers.
func fullPools(pools []apiv1.Pool) []apiv1.Pool {
	byLevel := map[string][]apiv1.Pool{}
	for _, pool := range pools {
		level := poolpages.AlertLevel(pool)
		isStale := pool.Watch != nil && pool.Watch.Stale
		if level != "" && !isStale {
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
		// Watch is set for a pool of another license server. IsMonitored is false if that pool is inactive or ignored.
		noLongerMonitored := pool.Watch != nil && !noun.IsMonitored(pool)
		if !noLongerMonitored {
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
		name := ui.Cell{Text: pool.Definition.Name, URL: ui.Path("pools", pool.Definition.Name)}
		table.AddRow(name, poolpages.StateCell(pool), noun.Usage{Used: pool.Use.Used, Size: noun.PoolCapacity(pool)},
			pool.Use.Waiting, firstInQueueCell(b.Request, pool))
	}
	if len(full) > web.MaxNotes {
		table.Actions = []ui.Link{{Text: "View all " + humanize.Plural(len(full), "pool"), URL: "/pools?full=true"}}
	}
}

// firstInQueueCell says who is first in a pool's queue, and for how long they have waited. The cell is empty if the
// queue can't be read.
func firstInQueueCell(req *web.Request, pool apiv1.Pool) ui.Cell {
	if pool.Use.Waiting == 0 {
		return ui.Cell{}
	}
	resp, err := req.Client.Tickets(req.Ctx, pool.Definition.Name, 0, web.MaxNotes, web.LocalRead)
	if err != nil {
		return ui.Cell{}
	}
	for _, ticket := range resp.Value.Tickets {
		if ticket.State == apiv1.TicketStateWaiting {
			return ui.Phrase{req.PersonLink(ticket.User)}.Append(", for " +
				humanize.FormatElapsed(req.Now.Sub(ticket.Since))).Cell()
		}
	}
	return ui.Cell{}
}

// collectInstances notes the instances that are short of named-user licenses, or have more users than allowed.
func (b *builder) collectInstances() error {
	resp, err := b.Client.Instances(b.Ctx, client.InstancePage{Limit: web.MaxListLimit}, web.LocalRead)
	if err != nil {
		return err
	}
	var shortageNotes, excessNotes ui.Page
	contractCache := map[string]*apiv1.Contract{}
	for _, instance := range resp.Value.Instances {
		if b.isCustomerContract(instance.Contract) {
			continue
		}
		for _, text := range instancepages.DescribeExcessUsers(instance) {
			excessNotes.AddNote(
				"fail",
				[]ui.Link{{Text: "View users", URL: ui.Path("instances", instance.Serial), Subject: instance.Name}},
				"%s",
				text,
			)
		}
		instancepages.NoteShortages(b.Request, &shortageNotes, instance, contractCache)
	}
	web.AddFirstNotes(&b.blockedUsers, &shortageNotes, noTruncationWarning, "instances", "/instances")
	truncated := resp.Value.Next != 0
	web.AddFirstNotes(&b.dueSoon, &excessNotes, truncated && !b.isHostingVendor, "instances", "/instances")
	return nil
}

// collectDenials lists the last few people who were denied and still have no seat.
func (b *builder) collectDenials() error {
	if !b.HasRight(roles.MayListSeats) {
		return nil
	}
	resp, err := b.Client.Denials(b.Ctx, client.DenialQuery{Unserved: true, Limit: web.MaxNotes}, web.LocalRead)
	if err != nil {
		return err
	}
	b.denials = resp.Value
	if resp.Value.Total > 0 || resp.Value.Unavailable {
		target := &b.blockedUsers
		if b.isHostingVendor {
			target = &b.hostedCustomers
		}
		table := peoplepages.AddDenialTable(b.Request, target, "Denied, and still without a seat", resp.Value)
		table.FixedOrder = true
		table.Actions = []ui.Link{{Text: "View all denials", URL: "/people"}}
	}
	return nil
}
