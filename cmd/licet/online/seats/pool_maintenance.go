package seats

import (
	"cmp"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/selection"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// With --until, the commands that stop a pool or a resource plan a maintenance window instead (rule V14).

func activateVerb() *cli.Command {
	return command.Verb{
		Name: "activate", Usage: "let an inactive pool grant seats, or cancel its maintenance", Args: []string{"POOL"},
		Run: command.WithArg(poolName, poolActivate),
		Flags: command.WriteFlags(command.StringFlag("cancel",
			"only cancel or end maintenance window `N`, which `licet pool show` lists")),
	}.Command()
}

func deactivateVerb() *cli.Command {
	return command.Verb{
		Name: "deactivate", Usage: "stop new checkouts in a pool, or plan its maintenance; existing leases continue",
		Args: []string{"POOL"}, Run: command.WithArg(poolName, poolDeactivate),
		Flags: command.WriteFlags(append(windowFlags(),
			command.StringFlag("reason", "with --until: `TEXT` that tells users why (required)"),
			command.RepeatedFlag("where",
				"with --until: only the shared resources that meet `CONDITION`; you can repeat the flag"))...),
		About: "An inactive pool denies all requests until you run `licet pool activate`.\n" +
			"With --until, the pool stays active, and is out of service only during that maintenance window.\n" +
			"Requests that may queue wait for its end, and users who have seats are warned 24 hours beforehand.",
	}.Command()
}

func windowFlags() []cli.Flag {
	return []cli.Flag{
		command.StringFlag("until", "plan maintenance that ends at `TIME`, such as 4h or 2026-12-31T18:00:00Z"),
		command.StringFlag("from", "with --until: the `TIME` when the maintenance begins (default: now)"),
	}
}

func poolActivate(s *command.Session, pool string) error {
	if !s.IsSet("cancel") {
		return changePool(s, "activate", s.Change1((*client.Client).ActivatePool, pool))
	}

	window, err := s.ParseID("--cancel", s.String("cancel"))
	if err != nil {
		return err
	}
	confirm := func(p *command.Page, change apiv1.PoolChange) {
		p.Confirm("remove", "maintenance window %d from pool %s", window, pool)
		if change.Pool.State == apiv1.PoolStateInactive {
			showInactive(p, pool)
		}
		noteMaintenance(s, change.Pool, "")
	}
	request := s.Change2((*client.Client).CancelMaintenance, pool, window)
	return request.Print(command.BriefOrDetailed(confirm, showPoolChange))
}

func poolDeactivate(s *command.Session, pool string) error {
	if s.IsSet("until") {
		return planMaintenance(s, pool, "")
	}
	for _, flag := range []string{"from", "where", "reason"} {
		if s.IsSet(flag) {
			return s.Usagef("--%s is for planned maintenance, which needs --until", flag)
		}
	}
	return changePool(s, "deactivate", s.Change1((*client.Client).DeactivatePool, pool))
}

func readReason(s *command.Session) (string, error) {
	reason := strings.TrimSpace(s.String("reason"))
	if reason == "" {
		return "", s.Usagef("--reason is missing")
	}
	return reason, s.CheckArgs(plain.CheckLine("--reason", reason))
}

// planMaintenance plans the window that the flags describe. seat is the only resource that it covers, or "".
func planMaintenance(s *command.Session, pool, seat string) error {
	reason, reasonErr := readReason(s)
	from, fromErr := s.TimeFlag("from", humanize.Reading{Ahead: true})
	until, untilErr := s.Expiry("until")
	where, whereErr := selection.FromFlags(s.StringSlice("where")...)
	if err := cmp.Or(reasonErr, fromErr, untilErr, s.CheckArgs(whereErr)); err != nil {
		return err
	}

	plan := apiv1.MaintenancePlan{Until: until, Reason: reason, Seat: seat, Where: where.Values()}
	if s.IsSet("from") {
		plan.From = &from
	}
	confirm := func(p *command.Page, change apiv1.PoolChange) {
		byID := func(a, b apiv1.Maintenance) int { return cmp.Compare(a.ID, b.ID) }
		window := slices.MaxFunc(append(change.Pool.Maintenance, apiv1.Maintenance{}), byID)
		p.Confirm("schedule", "maintenance window %d for %s, from %s until %s", window.ID,
			noun.DescribeCovered(change.Pool, window), humanize.FormatTime(window.From), humanize.FormatTime(until))
		showEffects(p, change)
	}
	request := s.Change2((*client.Client).PlanMaintenance, pool, plan)
	return request.Print(command.BriefOrDetailed(confirm, showPoolChange))
}

// noteMaintenance names the windows that keep a pool's seats out of service now, or only the given resource.
func noteMaintenance(s *command.Session, pool apiv1.Pool, seat string) {
	list := noun.DefinedResources(pool.Definition)
	i := noun.FindResource(list, seat)
	for _, window := range pool.Maintenance {
		if window.InProgress && (i < 0 || noun.Covers(window, list[i].Number)) {
			s.Note("maintenance keeps %s out of service until %s. "+
				"To end it now, run `licet pool activate %s --cancel %d`",
				noun.DescribeCovered(pool, window), humanize.FormatTime(window.Until), pool.Definition.Name, window.ID)
		}
	}
}

func showMaintenance(p *command.Page, pool apiv1.Pool) {
	var rows [][]any
	for _, x := range pool.Maintenance {
		state := "planned"
		if x.InProgress {
			state = "in progress"
		}
		rows = append(rows, []any{x.ID, state, x.From, x.Until, noun.DescribeCovered(pool, x), x.Reason})
	}
	if rows != nil {
		p.Line("")
		p.Table([]string{"MAINTENANCE!", "STATE?", "FROM!", "UNTIL!", "COVERS", "REASON"}, rows)
	}
}
