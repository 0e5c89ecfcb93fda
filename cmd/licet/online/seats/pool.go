// Package seats has the commands for pools, and for checking seats out and in, borrowing and queueing.
// It is not a stable API.
package seats

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/offline/poolfile"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// Pool is `licet pool`. showHistory uses the console's sentences, which licet-seat must not get through this package.
func Pool(showHistory func(s *command.Session, pool string) error) *cli.Command {
	show := func(s *command.Session, pool string) error {
		if s.Bool("history") {
			return showHistory(s, pool)
		}
		return poolShow(s, pool)
	}

	return command.Group("pool", "create pools of seats or shared resources, reserve seats, and set access rules",
		createVerb(),
		command.Verb{
			Name: "list", Usage: "list the pools", Run: poolList,
			Empty: command.Empty{
				Items: "pools",
				Next:  "Create one with `licet pool create NAME --contract CONTRACT`.",
			},
			Flags: command.ViewFlags(command.StringFlag("contract", "list only the pools of `CONTRACT`")),
		}.Command(),
		command.Verb{
			Name: "show", Usage: "show a pool and its seat usage, or its pool file with -o yaml",
			Args:  []string{"POOL"},
			Flags: command.ViewFlags(command.BoolFlag("history", "show who has changed what, the newest first")),
			Run:   command.WithArg(poolName, show),
		}.Command(),
		updateVerb(), editVerb(), applyVerb(),
		command.Verb{
			Name: "delete", Usage: "delete a pool", Args: []string{"POOL"}, Run: command.WithArg(poolName, poolDelete),
			Flags: command.WriteFlags(command.BoolFlag("force", "also end the pool's leases, offers and tickets")),
		}.Command(),
		activateVerb(), deactivateVerb(),
		seatGroup(), addContractVerb(), removeContractVerb(), moveSeatsVerb(),
		command.Verb{
			Name: "example", Usage: "print a pool file that explains every field",
			Run: func(s *command.Session) error { return s.Write([]byte(poolfile.Example)) },
		}.Command(),
	)
}

func poolName(s *command.Session) (string, error) {
	return s.Args[0], s.CheckArgs(signed.CheckName("POOL", s.Args[0]))
}

func poolDelete(s *command.Session, pool string) error {
	return changePool(s, "delete", s.Change2((*client.Client).DeletePool, pool, s.Bool("force")))
}

func poolShow(s *command.Session, pool string) error {
	answer, err := s.Query1((*client.Client).Pool, pool).Send()
	if err != nil {
		return err
	}
	if s.OutputFormat() == command.OutputYAML {
		return s.Write(poolfile.PrintWithState(answer.Value.Definition, answer.Value.State == apiv1.PoolStateInactive))
	}

	var uses apiv1.PoolLimitUse
	return s.PrintAnswer(answer, func(p *command.Page, x apiv1.Pool) {
		if len(x.Definition.Limits) > 0 && (p.Short || p.Wide) {
			// After an error, the column stays empty.
			if answer, err := s.Query1((*client.Client).PoolLimitUse, pool).Send(); err == nil {
				uses = answer.Value
			}
		}
		showPool(p, x, uses)
	})
}

func poolList(s *command.Session) error {
	if err := s.CheckFlag("contract", signed.CheckContractName); err != nil {
		return err
	}
	read := func(c *client.Client, after string, o []client.ReadOption) (*client.Answer[apiv1.PoolList], error) {
		return c.Pools(s.Ctx(), client.PoolPage{Contract: s.String("contract"), After: after}, o...)
	}
	return s.QueryPages(read).Print(func(p *command.Page, list apiv1.PoolList) {
		p.PrintList(noun.PoolColumns, list.Pools)
		for _, note := range noun.StandbyNotes(list.Pools) {
			s.Note("%s", note)
		}
	})
}

// changePool sends the request of a verb such as create, activate or delete. Brief output confirms the change in a
// sentence, and other output shows the whole pool.
func changePool(s *command.Session, verb string, request command.Request[apiv1.PoolChange]) error {
	answer, err := request.Send()
	if err != nil {
		return err
	}
	if answer.Value.NoClient && s.Brief() {
		defer s.Note("desktops and jobs need a token for this pool; see `licet help token create`")
	}
	defer s.PrintWarnings(answer.Value.Warnings)
	return s.PrintAnswer(answer, func(p *command.Page, change apiv1.PoolChange) {
		s.NoteRisks(change.AtRisk)
		if verb == "activate" {
			noteMaintenance(s, change.Pool, "")
		}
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

func showCreated(p *command.Page, change apiv1.PoolChange) {
	showNewPool(p, change.Pool)
	if change.Pool.State == apiv1.PoolStateInactive {
		showInactive(p, change.Pool.Definition.Name)
	}
	showEffects(p, change)
}

func showNewPool(p *command.Page, pool apiv1.Pool) {
	definition := pool.Definition
	names := slices.Sorted(maps.Keys(definition.Products))
	for i, name := range names {
		if limit := definition.Products[name].Cap; limit != 0 {
			names[i] += " (cap " + humanize.FormatUint(limit) + ")"
		}
	}
	products := humanize.AbbreviateList(names)
	contracts := humanize.AbbreviateList(noun.ContractsOf(definition))
	size := humanize.Plural(definition.Size, noun.UnitName(pool))
	contents := size + " of " + products + " from contract " + contracts
	if noun.HasResources(pool) {
		contents = humanize.Plural(definition.Size, "shared resource")
	}
	var reserved uint64
	for _, r := range noun.ReservationsOf(pool) {
		reserved += r.Seats
	}
	if reserved > 0 {
		contents += ", " + humanize.FormatUint(reserved) + " of them reserved"
	}
	p.Confirm("create", "pool %s with %s", definition.Name, contents)
}

func showInactive(p *command.Page, pool string) {
	p.Line("The pool is inactive, and grants no seats until you run `licet pool activate %s`.", pool)
}

func showPoolChange(p *command.Page, change apiv1.PoolChange) {
	if change.Deleted {
		change.Pool.State = "deleted"
	}
	showPool(p, change.Pool, apiv1.PoolLimitUse{})
	showEffects(p, change)
}

// showEffects says what a change does to tickets, leases and other pools.
func showEffects(p *command.Page, change apiv1.PoolChange) {
	showDroppedTickets(p, change)
	leaseEffect := "ended"
	if p.DryRun && !change.Deleted {
		leaseEffect = "would not be granted again"
	} else if p.DryRun && p.AtTerminal() {
		leaseEffect = "would end"
	}
	if change.LeasesTotal > 0 {
		p.Paragraph("%s %s: %s", humanize.Plural(change.LeasesTotal, "lease"), leaseEffect, joinNumbers(change.Leases))
	}
	if change.UsersTotal > 0 {
		p.SafeLine("Held by %s: %s", humanize.Plural(change.UsersTotal, "user"), strings.Join(change.Users, ", "))
	}
	showLosses(p, change.Losses)
	if change.NoClient && !p.Brief { // brief output gets a note from changePool instead
		p.Paragraph("No client token can use this pool yet. To change a token's pools, run " +
			"`licet token update TOKEN --pools LIST`.\n" +
			"To create a token for all pools, run " +
			"`licet token create desktops --role client --pools '*' --connection default.licet`.")
	}
	if change.Deleted && !p.Brief {
		p.Paragraph("The pool is deleted.")
	}
	if change.Deleted && change.LeasesTotal > 0 && noun.HasResources(change.Pool) {
		p.Line("You can reuse the pool's name once its jobs have stopped and its borrowed resources are back; "+
			"`licet lease list --pool %s` shows what is still in use.", change.Pool.Definition.Name)
	}
}

func showLosses(p *command.Page, losses []apiv1.PoolLoss) {
	if lines := noun.DescribeLosses(losses); len(lines) > 0 {
		p.Paragraph("%s", strings.Join(lines, "\n"))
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

func showPool(p *command.Page, pool apiv1.Pool, uses apiv1.PoolLimitUse) {
	p.Fields(noun.PoolColumns.Details(pool)...)
	p.Line("")
	p.PrintList(noun.PoolProductColumns, noun.ProductsOf(pool))
	if len(pool.Definition.Seats) > 0 {
		p.Line("")
		p.PrintList(noun.ResourceDefinitionColumns, noun.ResourcesOf(pool, nil))
	}
	showMaintenance(p, pool)
	if reserved := noun.ReservationsOf(pool); len(reserved) > 0 {
		p.Line("")
		p.PrintList(noun.ReservationColumns, reserved)
	}
	if limits := noun.LimitsOf(pool, uses); len(limits) > 0 {
		p.Line("")
		p.PrintList(noun.SeatLimitColumns, limits)
	}
	if pool.Supply != nil {
		p.Line("")
		p.PrintList(noun.PoolContractColumns, pool.Supply.Contracts)
	}
	for _, w := range noun.PoolWarnings(pool, time.Now()) {
		p.Line("\nWarning: %s. %s", w.What, w.Next)
	}
}
