package history

import (
	"encoding/json"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/humanize"
)

// Events is `licet audit events`.
func Events() *cli.Command {
	return command.Verb{
		Name:  "events",
		Usage: "show audit entries as they happen",
		Run:   showEvents,
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "pool", Usage: "only events of `POOL`"},
			&cli.StringFlag{Name: "user", Usage: "only events about the seats of `USER`"},
			&cli.StringFlag{Name: "ticket", Usage: "only ticket `N`"},
			&cli.StringFlag{Name: "actor", Usage: "only changes made by `ACTOR`"},
			&cli.StringFlag{Name: "kind", Usage: "only changes of `KIND`, such as create_instance"},
			&cli.StringFlag{Name: "outcome", Usage: "only changes with `OUTCOME`: ok, or a code such as pool_full"},
			&cli.StringFlag{Name: "since", Usage: "begin after event `N`, 0 for the first (default: now)"},
		},
		About: "Each event is an entry of `licet audit list`. You get every event once and in order, even if nodes fail.\n" +
			"Press Ctrl-C to stop.\n" +
			"With -o json, each line is one event; docs/reference/events.md explains the fields.",
	}.Command()
}

func showEvents(s *command.Session) error {
	filter := client.EventFilter{
		Pool:    s.String("pool"),
		User:    s.String("user"),
		Actor:   s.String("actor"),
		Kind:    s.String("kind"),
		Outcome: s.String("outcome"),
	}
	for _, flag := range []string{"pool", "user", "actor", "kind", "outcome"} {
		if s.IsSet(flag) && s.String(flag) == "" {
			return s.Usagef("--%s is empty", flag)
		}
	}
	if s.IsSet("ticket") {
		ticket, err := humanize.ParseUint(s.String("ticket"), 1, humanize.MaxSafeInteger)
		if err != nil {
			return s.Usagef("--ticket: %v", err)
		}
		filter.Ticket = ticket
	}
	if s.IsSet("since") {
		since, err := humanize.ParseUint(s.String("since"), 0, humanize.MaxSafeInteger)
		if err != nil {
			return s.Usagef("--since: %v", err)
		}
		filter.After = &since
	}
	c, err := s.Client()
	if err != nil {
		return err
	}
	defer c.Close()
	for row, err := range c.Events(s.Ctx(), filter) {
		if err != nil {
			return err
		}
		if err := writeEvent(s, row); err != nil {
			return err
		}
	}
	return nil
}

// writeEvent prints an event at once. The columns have fixed widths, because later events are not known yet.
func writeEvent(s *command.Session, entry apiv1.AuditRow) error {
	return s.PrintValue(entry, func(p *command.Page) {
		p.Line("%-8d %s  %-18s %-12s %s",
			entry.Seq, humanize.FormatTime(entry.Time), command.Sanitise(entry.Event), command.Sanitise(entry.Actor),
			command.Sanitise(summariseEvent(entry)))
	})
}

// summariseEvent returns the reason for a denial, or else the request and the number of what was granted.
// If there was no request, or the audit trail doesn't keep it, the summary is the result.
func summariseEvent(entry apiv1.AuditRow) string {
	var result struct {
		Lease  struct{ ID string } `json:"lease"`
		Ticket struct{ ID string } `json:"ticket"`
	}
	if entry.Event == "checkout_granted" || entry.Event == "checkout_queued" {
		// If a later version's result can't be decoded, the summary has only the request.
		_ = json.Unmarshal(entry.Result, &result)
	}
	// Detail is the reason for a denial, and Subject is the request as JSON.
	switch {
	case entry.Detail != "":
		return entry.Detail
	case result.Lease.ID != "":
		return "lease " + result.Lease.ID + " " + string(entry.Subject)
	case result.Ticket.ID != "":
		return "ticket " + result.Ticket.ID + " " + string(entry.Subject)
	case len(entry.Subject) <= len("{}"):
		return string(entry.Result)
	}
	return string(entry.Subject)
}
