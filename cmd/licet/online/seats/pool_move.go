package seats

import (
	"cmp"
	"context"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

func moveSeatsVerb() *cli.Command {
	return command.Verb{
		Name: "move-seats", Usage: "move seats of a product to another pool of the same contract",
		Args: []string{"N", "PRODUCT", "POOL"}, Run: moveSeats,
		Flags: command.WriteFlags(&cli.StringFlag{
			Name:  "from",
			Usage: "take the seats from `POOL` (default: the contract's unallocated seats)",
		}),
		About: "Either both pools change or neither does, and nobody loses a seat that is in use. In a pool\n" +
			"with several products, licet sets caps so that the other products keep their number of seats.\n" +
			"For pools that count units, PRODUCT is the product that grants the units.",
	}.Command()
}

func moveSeats(s *command.Session) error {
	count, err := humanize.ParseUint(s.Args[0], 1, signed.MaxQuantity)
	if err != nil {
		return s.Usagef("N: %v", err)
	}
	product := s.Args[1]
	move := apiv1.SeatMove{From: s.String("from"), To: s.Args[2], Seats: count}
	err = cmp.Or(signed.CheckName("PRODUCT", product), signed.CheckName("POOL", move.To))
	if err == nil && s.IsSet("from") {
		err = signed.CheckName("--from", move.From)
	}
	if err != nil {
		return s.Usagef("%v", err)
	}
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.PoolList], error) {
		return c.MoveSeats(ctx, product, move)
	}
	return command.ChangeAndPrint(s, send, func(p *command.Page, changed apiv1.PoolList) {
		var rows [][]string
		for _, pool := range changed.Pools {
			used, size := noun.ProductUsage(pool, product)
			rows = append(rows, []string{
				pool.Definition.Name, product, noun.FormatAmount(pool, size), humanize.FormatUint(used),
				humanize.FormatUint(pool.Use.Waiting),
			})
		}
		p.Table([]string{"POOL", "PRODUCT", "HAS|CAPACITY", "USED", "WAITING"}, rows)
		showWarnings(p, changed.Warnings)
	})
}
