package admin

import (
	"context"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

func tokenUpdateVerb() command.Verb {
	return command.Verb{
		Name: "update", BriefInPipes: true,
		Usage: "change the pools or limits of a client token, without changing its secret", Args: []string{"TOKEN"},
		Run: tokenUpdate,
		Flags: command.ReplaceFlags(
			&cli.StringFlag{
				Name: "pools",
				Usage: "comma-separated `LIST` that replaces the token's pools; " +
					"'*' means all pools, and 'VENDOR:*' all pools of a vendor",
			},
			&cli.StringFlag{Name: "max-leases", Usage: "at most `N` leases at a time; 0 means no limit"},
			&cli.StringFlag{Name: "max-tickets", Usage: "at most `N` tickets at a time; 0 means no limit"},
			&cli.StringFlag{
				Name:  "max-head-start",
				Usage: "let urgent requests claim a priority of up to `DURATION`; with 0, each pool decides",
			}),
		About: "The token keeps its current leases and tickets. Those that it got while it had no limit at all\n" +
			"don't count towards a new limit.\n" +
			"If you remove a pool from the token, programs can't renew their seats in that pool and lose them\n" +
			"within one TTL. Borrowed seats last until they expire; only an operator can end them sooner,\n" +
			"with `licet lease revoke`.",
	}
}

// tokenUpdate runs `licet token update`.
func tokenUpdate(s *command.Session) error {
	id, err := readTokenID(s)
	if err != nil {
		return err
	}
	limits, err := readTokenChanges(s)
	if err != nil {
		return err
	}
	before, err := command.ReadBeforeUpdate(s, func(c *client.Client) (*client.Answer[apiv1.Token], error) {
		return c.Token(s.Ctx(), id)
	})
	if err != nil {
		return err
	}
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.Token], error) {
		return c.LimitToken(ctx, id, limits)
	}
	answer, err := command.SendChange(s, send)
	if err != nil {
		return err
	}
	limitsOf := func(token apiv1.Token) any {
		return apiv1.TokenLimits{
			Pools:        &token.Pools,
			MaxLeases:    &token.MaxLeases,
			MaxTickets:   &token.MaxTickets,
			MaxHeadStart: &token.MaxHeadStart,
		}
	}
	return command.PrintAnswer(s, answer, command.BriefOrDetailed(func(p *command.Page, token apiv1.Token) {
		p.ConfirmUpdate("token "+token.Name, noun.Changes(limitsOf(before), limitsOf(token)))
	}, showToken))
}

// readTokenChanges reads the flags of `licet token update`. A field is nil if its flag is not set.
func readTokenChanges(s *command.Session) (limits apiv1.TokenLimits, err error) {
	if limits.MaxLeases, err = readNewLimit(s, "max-leases"); err != nil {
		return limits, err
	}
	if limits.MaxTickets, err = readNewLimit(s, "max-tickets"); err != nil {
		return limits, err
	}
	if limits.MaxHeadStart, err = readMaxPriority(s); err != nil {
		return limits, err
	}
	pools, err := s.ListFlag("pools")
	if err != nil {
		return limits, err
	}
	if s.IsSet("pools") {
		limits.Pools = &pools
	}
	if limits == (apiv1.TokenLimits{}) {
		return limits, s.Usagef("--pools, --max-leases, --max-tickets or --max-head-start is missing")
	}
	return limits, nil
}

// readNewLimit reads a limit of `licet token update`. It returns nil if the flag is not set.
func readNewLimit(s *command.Session, flag string) (*uint64, error) {
	if !s.IsSet(flag) {
		return nil, nil
	}
	limit, err := humanize.ParseUint(s.String(flag), 0, tokens.MaxTokenLimit)
	if err != nil {
		return nil, s.Usagef("--%s: %v", flag, err)
	}
	return &limit, nil
}
