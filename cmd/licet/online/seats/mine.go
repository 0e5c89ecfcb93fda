package seats

import (
	"context"
	"slices"
	"strconv"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// idBits is the size of lease and ticket numbers, which JSON must represent exactly.
const idBits = 53

// Mine is `licet lease mine`.
func Mine() *cli.Command {
	return command.Verb{
		Name: "mine", Usage: "show your own seats, or check one in", Run: runMine,
		Flags: []cli.Flag{
			&cli.BoolFlag{Name: "free", Usage: "show which products have a free seat for you"},
			&cli.StringFlag{Name: "return", Usage: "check in your `LEASE`"},
			&cli.StringFlag{Name: "leave", Usage: "remove your `TICKET` from the queue"},
		},
		About: "You don't need a handle, but your token must identify you: either sign in through OpenID\n" +
			"Connect, or use a client token that is limited to one user.",
	}.Command()
}

// runMine lists the caller's own seats, or carries out --free, --return or --leave.
func runMine(s *command.Session) error {
	setFlags := slices.DeleteFunc([]string{"free", "return", "leave"}, func(name string) bool { return !s.IsSet(name) })
	switch {
	case len(setFlags) > 1:
		return s.Usagef("use only one of --free, --return and --leave")
	case s.Bool("free"):
		return mineFree(s)
	case s.IsSet("return"):
		return mineReturn(s)
	case s.IsSet("leave"):
		return mineLeave(s)
	}
	return mineList(s)
}

// readOwnID reads the number of a lease or ticket from a flag.
func readOwnID(s *command.Session, flag string) (uint64, error) {
	id, err := strconv.ParseUint(s.String(flag), 10, idBits)
	if err != nil || id == 0 {
		return 0, s.Usagef("--%s: %.40q is not one of the numbers that `licet lease mine` lists", flag, s.String(flag))
	}
	return id, nil
}

func mineReturn(s *command.Session) error {
	id, err := readOwnID(s, "return")
	if err != nil {
		return err
	}
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.LeaseEnded], error) {
		return c.ReturnMine(ctx, id)
	}
	answer, err := command.SendChange(s, send)
	return printLeaseEnded(s, answer, err)
}

func mineLeave(s *command.Session) error {
	id, err := readOwnID(s, "leave")
	if err != nil {
		return err
	}
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.TicketLeft], error) {
		return c.LeaveMine(ctx, id)
	}
	answer, err := command.SendChange(s, send)
	return printTicketLeft(s, answer, err)
}

func mineList(s *command.Session) error {
	fetch := func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.MySeats], error) {
		return c.MySeats(s.Ctx(), o...)
	}
	answer, err := command.Read(s, fetch)
	if err != nil {
		return err
	}
	if answer.Value.More {
		s.Note("the list is truncated; you have more leases or tickets than are shown")
	}
	return command.PrintAnswer(s, answer, func(p *command.Page, own apiv1.MySeats) {
		var rows [][]string
		for _, x := range own.Leases {
			rows = append(rows, []string{
				humanize.FormatUint(x.ID), "", x.Pool, x.Product, x.Client,
				noun.LeaseState(x), "", humanize.FormatTime(x.Since), noun.SeatNames(x), x.Job,
			})
		}
		for _, x := range own.Tickets {
			rows = append(rows, []string{
				"", humanize.FormatUint(x.ID), x.Pool, x.Product, x.Client,
				string(x.State), noun.QueuePosition(x).Code, humanize.FormatTime(x.Since), x.Seat, x.Job,
			})
		}
		// "CLIENT|HOST" has the released heading, which scripts may parse, and the current one for people.
		header := []string{"LEASE", "TICKET", "POOL", "PRODUCT", "CLIENT|HOST", "STATE", "POSITION", "SINCE"}
		p.Table(withSeatAndJob(header, rows))
	})
}

// withSeatAndJob takes rows that have two more cells than the header: a seat and a job. It adds their headings, or
// removes the two cells if they are empty in every row.
func withSeatAndJob(header []string, rows [][]string) ([]string, [][]string) {
	seatColumn := len(header)
	jobColumn := seatColumn + 1
	hasSeatOrJob := func(row []string) bool { return row[seatColumn] != "" || row[jobColumn] != "" }
	if slices.ContainsFunc(rows, hasSeatOrJob) {
		return append(header, "SEAT", "JOB"), rows
	}
	for i := range rows {
		rows[i] = rows[i][:seatColumn]
	}
	return header, rows
}

func mineFree(s *command.Session) error {
	read := func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.MyPoolList], error) {
		return command.FetchAllPages(func(after string) (*client.Answer[apiv1.MyPoolList], error) {
			return c.MyPools(s.Ctx(), after, 0, o...)
		}, func(l *apiv1.MyPoolList) string { return l.Next })
	}
	return command.ReadAndPrint(s, read, func(p *command.Page, list apiv1.MyPoolList) {
		var rows [][]string
		for _, pool := range list.Pools {
			for _, product := range pool.Products {
				rows = append(rows, []string{
					pool.Name, product.Name, humanize.YesNo(product.Free), humanize.FormatUint(product.Used),
					humanize.FormatUint(product.Waiting),
				})
			}
		}
		p.Table([]string{"POOL", "PRODUCT", "FREE", "IN USE", "WAITING"}, rows)
	})
}
