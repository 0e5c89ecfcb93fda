package seats

import (
	"cmp"
	"context"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/online/seatrequest"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// Use is `licet use`.
func Use() *cli.Command {
	return command.Verb{
		Name: "use", Usage: "spend uses of a counted product", Args: []string{"[POOL]", "PRODUCT"}, Run: use,
		Flags: command.WriteFlags(
			command.StringFlag("count", "spend `N` uses, all or none (default 1)"),
			command.BoolFlag("reserve", "only set the uses aside, and print the reservation for --settle"),
			command.StringFlag("ttl", "with --reserve: keep the reservation for `DURATION` (default 1h)"),
			command.StringFlag("settle", "end `RESERVATION`: spend --count of its uses, which may be 0"),
			command.StringFlag("user", "`USER` who spends the uses (default: your login)"),
			command.StringFlag("client", "`NAME` of the host or device (default: this host)"),
			command.StringFlag("groups", "comma-separated `GROUPS` of the user, for a pool that trusts them"),
			command.StringFlag("vendor", "`VENDOR` of the product, if you name no pool and several vendors have it"),
			command.StringFlag("released", "release `DATE` of the program, if the contract limits releases")),
		About: "Prints what is left, or exits with status 3 if too few uses are left.\n" +
			"After exit status 5, run it again with the --request-id from the message. That never counts twice.\n" +
			"An id of your own must be a ULID or a version 7 UUID.\n" +
			"In a script, --reserve prints only the reservation.\n" +
			"To see the balance without spending anything, run `licet explain PRODUCT`.",
	}.Command()
}

func use(s *command.Session) error {
	if s.IsSet("settle") {
		return settle(s)
	}
	if s.IsSet("ttl") && !s.Bool("reserve") {
		return s.Usagef("--ttl needs --reserve")
	}
	if err := seatrequest.SetDefaultUserAndHost(s); err != nil {
		return err
	}
	x, err := seatrequest.FromFlags(s)
	if err != nil {
		return err
	}

	request := apiv1.Use{
		Pool: x.Pool, Product: x.Product, Vendor: x.Vendor, User: x.User, Client: x.Client, Groups: x.Groups,
		Released: x.Released, Count: max(x.Count, 1), Reserve: s.Bool("reserve"), TTL: x.TTL,
	}
	return s.Change1((*client.Client).Use, request).Print(func(p *command.Page, done apiv1.UsesDone) {
		switch {
		case done.Reservation == "":
			showUses(p, done)
		case p.AtTerminal():
			showUses(p, done)
			p.Line("Settle them by %s with:\n  licet use %s --settle=%s --count N",
				humanize.FormatTime(*done.ReservedUntil), done.Product, done.Reservation)
		default:
			p.Line("%s", done.Reservation)
		}
	})
}

func settle(s *command.Session) error {
	if s.Bool("reserve") || s.IsSet("ttl") {
		return s.Usagef("--settle can't be combined with --reserve or --ttl")
	}
	if !s.IsSet("count") {
		return s.Usagef("--settle needs --count, with the uses that the work took, or 0 if it has failed")
	}
	count, err := s.Number("count", 0, signed.MaxQuantity)
	if err := cmp.Or(err, s.CheckNotEmpty("settle")); err != nil {
		return err
	}

	return s.ChangeFunc(func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.UsesDone], error) {
		return c.SettleUses(ctx, s.String("settle"), count)
	}).Print(func(p *command.Page, done apiv1.UsesDone) {
		showUses(p, done)
		if pool := s.Args[0]; done.Product != s.Args[1] || pool != command.OmittedArg && pool != done.Pool {
			s.Note("the reservation was for %s in pool %s", done.Product, done.Pool)
		}
	})
}

func showUses(p *command.Page, done apiv1.UsesDone) {
	verb := "count"
	if done.ReservedUntil != nil {
		verb = "reserve"
	}
	p.Confirm(verb, "%s", humanize.Plural(done.Count, "use"))
	p.SafeLine("%s", noun.DescribeBalance(done.Product, done.Balance))
}
