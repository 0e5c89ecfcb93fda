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

// printPoolChange prints the answer to a verb such as create, activate or delete.
func printPoolChange(s *command.Session, verb string, a *client.Answer[apiv1.PoolChange], err error) error {
	if err != nil {
		return err
	}
	defer noteNoClient(s, a.Value)
	return command.PrintAnswer(s, a, func(p *command.Page, x apiv1.PoolChange) {
		switch {
		case !p.Brief:
			showPoolChange(p, x)
		case verb == "create":
			showCreated(p, x)
		default:
			p.Done(verb, "pool %s", x.Pool.Definition.Name)
			showEffects(p, x)
		}
	})
}

func noteNoClient(s *command.Session, x apiv1.PoolChange) {
	if x.NoClient && s.Brief() {
		s.Note("desktops and jobs need a token for this pool; see `licet help token create`")
	}
}

func showCreated(p *command.Page, x apiv1.PoolChange) {
	d := x.Pool.Definition
	names := slices.Sorted(maps.Keys(d.Products))
	for i, name := range names {
		if limit := d.Products[name].Cap; limit != 0 {
			names[i] += " (cap " + humanize.FormatUint(limit) + ")"
		}
	}
	products := humanize.AbbreviateList(names)
	contracts := humanize.AbbreviateList(noun.ContractsOf(d))
	what := humanize.Plural(d.Size, noun.UnitName(x.Pool)) + " of " + products + " from contract " + contracts
	if noun.HasResources(x.Pool) {
		what = humanize.Plural(d.Size, "shared resource")
	}
	var reserved uint64
	for _, r := range noun.ReservationsOf(x.Pool) {
		reserved += r.Seats
	}
	if reserved > 0 {
		what += ", " + humanize.FormatUint(reserved) + " of them reserved"
	}
	p.Done("create", "pool %s with %s", d.Name, what)
	showInactive(p, x.Pool)
	showEffects(p, x)
}

func showInactive(p *command.Page, x apiv1.Pool) {
	if x.State == apiv1.PoolStateInactive {
		p.Line("The pool is inactive, and grants no seats until you run `licet pool activate %s`.", x.Definition.Name)
	}
}

// showPoolChange prints the whole pool, and the effects of its change.
func showPoolChange(p *command.Page, x apiv1.PoolChange) {
	if x.Deleted {
		x.Pool.State = "deleted"
	}
	showPool(p, x.Pool)
	showEffects(p, x)
}

// showEffects says what a change does to tickets, leases and other pools.
func showEffects(p *command.Page, x apiv1.PoolChange) {
	verb := "ended"
	if p.DryRun && !x.Deleted {
		verb = "would not be granted again"
	}
	showWarnings(p, x.Warnings)
	showDropped(p, x)
	if x.LeasesTotal > 0 {
		p.Paragraph("%s %s: %s", humanize.Plural(x.LeasesTotal, "lease"), verb, numbers(x.Leases))
	}
	if x.UsersTotal > 0 {
		p.Line("Held by %s: %s", humanize.Plural(x.UsersTotal, "user"), command.Clean(strings.Join(x.Users, ", ")))
	}
	if lines := noun.DescribeLosses(x.Losses); len(lines) > 0 {
		p.Paragraph("%s", strings.Join(lines, "\n"))
	} else if u := x.Pool.Use.Used; u > x.Pool.Definition.Size && !x.Deleted {
		p.Paragraph("Warning: %s are in use. The pool grants no seat until fewer than %d are.",
			noun.FormatAmount(x.Pool, u), x.Pool.Definition.Size)
	}
	if x.NoClient && !p.Brief {
		p.Paragraph("No client token can use this pool yet. To change a token's pools, run " +
			"`licet token update TOKEN --pools LIST`.\n" +
			"To create a token for all pools, run " +
			"`licet token create desktops --role client --pools '*' --connection default.licet`.")
	}
	if x.Deleted && !p.Brief {
		p.Paragraph("The pool is deleted.")
	}
	if x.Deleted && x.LeasesTotal > 0 && noun.HasResources(x.Pool) {
		p.Line("You can reuse the pool's name once its jobs have stopped; "+
			"`licet lease list --pool %s` shows the jobs that are still running.", x.Pool.Definition.Name)
	}
}

func showWarnings(p *command.Page, warnings []string) {
	for _, text := range warnings {
		p.Paragraph("Warning: %s", command.Clean(text))
	}
}

func showDropped(p *command.Page, x apiv1.PoolChange) {
	if x.TicketsTotal > 0 {
		p.Paragraph("Dropping %s from the queue: %s", humanize.Plural(x.TicketsTotal, "ticket"), numbers(x.Tickets))
	}
}

func numbers(list []uint64) string {
	texts := make([]string, len(list))
	for i, n := range list {
		texts[i] = humanize.FormatUint(n)
	}
	return strings.Join(texts, ", ")
}

func showPool(p *command.Page, x apiv1.Pool) {
	p.Fields(noun.PoolColumns.Details(x)...)
	p.Line("")
	command.List(p, noun.PoolProductColumns, noun.ProductsOf(x))
	if len(x.Definition.Seats) > 0 {
		p.Line("")
		command.List(p, noun.ResourceDefinitionColumns, noun.ResourcesOf(x.Definition, nil))
	}
	if reserved := noun.ReservationsOf(x); len(reserved) > 0 {
		p.Line("")
		command.List(p, noun.ReservationColumns, reserved)
	}
	if limits := noun.LimitsOf(x); len(limits) > 0 {
		p.Line("")
		command.List(p, noun.SeatLimitColumns, limits)
	}
	showSupply(p, x)
}
