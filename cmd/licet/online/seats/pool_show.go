package seats

import (
	"maps"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// printPoolChange prints the answer to a verb such as create, activate or delete. Brief output confirms the change in a
// sentence, and other output shows the whole pool. If the request failed, it only returns err.
func printPoolChange(s *command.Session, verb string, answer *client.Answer[apiv1.PoolChange], err error) error {
	if err != nil {
		return err
	}
	defer noteMissingClientToken(s, answer.Value) // the note follows the answer
	return command.PrintAnswer(s, answer, func(p *command.Page, change apiv1.PoolChange) {
		switch {
		case !p.Brief:
			showPoolChange(p, change)
		case verb == "create":
			showCreated(p, change)
		default:
			p.Confirm(verb, "pool %s", change.Pool.Definition.Name)
			showEffects(p, change)
		}
	})
}

func noteMissingClientToken(s *command.Session, change apiv1.PoolChange) {
	if change.NoClient && s.Brief() {
		s.Note("desktops and jobs need a token for this pool; see `licet help token create`")
	}
}

func showCreated(p *command.Page, change apiv1.PoolChange) {
	definition := change.Pool.Definition
	names := slices.Sorted(maps.Keys(definition.Products))
	for i, name := range names {
		if limit := definition.Products[name].Cap; limit != 0 {
			names[i] += " (cap " + humanize.FormatUint(limit) + ")"
		}
	}
	products := humanize.AbbreviateList(names)
	contracts := humanize.AbbreviateList(noun.ContractsOf(definition))
	size := humanize.Plural(definition.Size, noun.UnitName(change.Pool))
	contents := size + " of " + products + " from contract " + contracts
	if noun.HasResources(change.Pool) {
		contents = humanize.Plural(definition.Size, "shared resource")
	}
	var reserved uint64
	for _, r := range noun.ReservationsOf(change.Pool) {
		reserved += r.Seats
	}
	if reserved > 0 {
		contents += ", " + humanize.FormatUint(reserved) + " of them reserved"
	}
	p.Confirm("create", "pool %s with %s", definition.Name, contents)
	showInactive(p, change.Pool)
	showEffects(p, change)
}

func showInactive(p *command.Page, pool apiv1.Pool) {
	if pool.State == apiv1.PoolStateInactive {
		p.Line("The pool is inactive, and grants no seats until you run `licet pool activate %s`.",
			pool.Definition.Name)
	}
}

// showPoolChange prints the whole pool, and the effects of its change.
func showPoolChange(p *command.Page, change apiv1.PoolChange) {
	if change.Deleted {
		change.Pool.State = "deleted"
	}
	showPool(p, change.Pool)
	showEffects(p, change)
}

// showEffects says what a change does to tickets, leases and other pools.
func showEffects(p *command.Page, change apiv1.PoolChange) {
	showWarnings(p, change.Warnings)
	showDroppedTickets(p, change)
	showAffectedLeases(p, change)
	used := change.Pool.Use.Used
	overfull := used > change.Pool.Definition.Size && !change.Deleted
	if lines := noun.DescribeLosses(change.Losses); len(lines) > 0 {
		p.Paragraph("%s", strings.Join(lines, "\n"))
	} else if overfull {
		p.Paragraph("Warning: %s are in use. The pool grants no seat until fewer than %d are.",
			noun.FormatAmount(change.Pool, used), change.Pool.Definition.Size)
	}
	if change.NoClient && !p.Brief { // brief output has noteMissingClientToken instead
		p.Paragraph("No client token can use this pool yet. To change a token's pools, run " +
			"`licet token update TOKEN --pools LIST`.\n" +
			"To create a token for all pools, run " +
			"`licet token create desktops --role client --pools '*' --connection default.licet`.")
	}
	if change.Deleted && !p.Brief {
		p.Paragraph("The pool is deleted.")
	}
	if change.Deleted && change.LeasesTotal > 0 && noun.HasResources(change.Pool) {
		p.Line("You can reuse the pool's name once its jobs have stopped; "+
			"`licet lease list --pool %s` shows the jobs that are still running.", change.Pool.Definition.Name)
	}
}

// showAffectedLeases lists the leases that a change ends or no longer allows, and their users.
func showAffectedLeases(p *command.Page, change apiv1.PoolChange) {
	leaseEffect := "ended"
	if p.DryRun && !change.Deleted {
		leaseEffect = "would not be granted again"
	}
	if change.LeasesTotal > 0 {
		p.Paragraph("%s %s: %s", humanize.Plural(change.LeasesTotal, "lease"), leaseEffect,
			joinNumbers(change.Leases))
	}
	if change.UsersTotal > 0 {
		p.Line("Held by %s: %s", humanize.Plural(change.UsersTotal, "user"),
			command.Sanitise(strings.Join(change.Users, ", ")))
	}
}

func showWarnings(p *command.Page, warnings []string) {
	for _, text := range warnings {
		p.Paragraph("Warning: %s", command.Sanitise(text))
	}
}

func showDroppedTickets(p *command.Page, change apiv1.PoolChange) {
	if change.TicketsTotal > 0 {
		p.Paragraph("Dropping %s from the queue: %s", humanize.Plural(change.TicketsTotal, "ticket"),
			joinNumbers(change.Tickets))
	}
}

func joinNumbers(list []uint64) string {
	texts := make([]string, len(list))
	for i, n := range list {
		texts[i] = humanize.FormatUint(n)
	}
	return strings.Join(texts, ", ")
}

func showPool(p *command.Page, pool apiv1.Pool) {
	p.Fields(noun.PoolColumns.Details(pool)...)
	p.Line("")
	command.PrintList(p, noun.PoolProductColumns, noun.ProductsOf(pool))
	if len(pool.Definition.Seats) > 0 {
		p.Line("")
		command.PrintList(p, noun.ResourceDefinitionColumns, noun.ResourcesOf(pool.Definition, nil))
	}
	if reserved := noun.ReservationsOf(pool); len(reserved) > 0 {
		p.Line("")
		command.PrintList(p, noun.ReservationColumns, reserved)
	}
	if limits := noun.LimitsOf(pool); len(limits) > 0 {
		p.Line("")
		command.PrintList(p, noun.SeatLimitColumns, limits)
	}
	showSupply(p, pool)
}
