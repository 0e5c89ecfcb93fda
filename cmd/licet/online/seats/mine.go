package seats

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/client/desktop"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/online/seatrequest"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/names"
)

// Mine is `licet lease mine`.
func Mine() *cli.Command {
	return command.Verb{
		Name: "mine", Usage: "list your own seats, or check one in", Run: runMine,
		Empty: command.Empty{
			Items: "seats of yours",
			Next:  "`licet run PRODUCT -- PROGRAM` runs a program with a seat.",
		},
		Flags: []cli.Flag{
			command.BoolFlag("free", "show which products have a free seat for you"),
			command.StringFlag("return", "check in your `LEASE`"),
			command.StringFlag("leave", "remove your `TICKET` from the queue"),
		},
		About: "You don't need a handle, but your token must identify you: either sign in through OpenID\n" +
			"Connect, or use a client token that is limited to one user.",
	}.Command()
}

func runMine(s *command.Session) error {
	setFlags := slices.DeleteFunc([]string{"free", "return", "leave"}, func(name string) bool { return !s.IsSet(name) })
	switch {
	case len(setFlags) > 1:
		return s.Usagef("use only one of --free, --return and --leave")
	case s.Spreadsheet() && (s.IsSet("return") || s.IsSet("leave")):
		return s.Usagef("--output: only lists can be printed as csv")
	case s.Bool("free"):
		return mineFree(s)
	case s.IsSet("return"):
		return changeOwn(s, "return", (*client.Client).ReturnMine, showLeaseEnded)
	case s.IsSet("leave"):
		return changeOwn(s, "leave", (*client.Client).LeaveMine, showTicketLeft)
	}
	return mineList(s)
}

// changeOwn calls send with the lease or the ticket that a flag names, and prints the response.
func changeOwn[T any](
	s *command.Session, flag string,
	send func(*client.Client, context.Context, uint64) (*client.Answer[T], error), render func(*command.Page, T),
) error {
	const idBits = 53 // JSON must represent the numbers exactly
	id, err := strconv.ParseUint(s.String(flag), 10, idBits)
	if err != nil || id == 0 {
		return s.Usagef("--%s: %.40q is not one of the numbers that `licet lease mine` lists", flag, s.String(flag))
	}
	return s.Change1(send, id).Print(render)
}

func mineList(s *command.Session) error {
	return s.Query((*client.Client).MySeats).Print(func(p *command.Page, own apiv1.MySeats) {
		if own.More {
			s.PrintCaveats(p, "the list is truncated; you have more leases or tickets than are shown")
		}
		var rows [][]any
		for _, x := range own.Leases {
			rows = append(rows, []any{
				x.ID, "", x.Pool, x.Product, x.Client,
				noun.Prose(noun.LeaseState(x)), "", x.Since, noun.SeatNames(x), x.Job,
			})
		}
		for _, x := range own.Tickets {
			rows = append(rows, []any{
				"", x.ID, x.Pool, x.Product, x.Client,
				x.State, noun.FormatPosition(x, p.Short || p.Wide),
				x.Since, x.Seat, x.Job,
			})
		}
		header := []string{"LEASE", "TICKET", "POOL", "PRODUCT", "CLIENT|HOST", "STATE", "POSITION", "SINCE"}
		p.Table(withSeatAndJob(header, rows), rows)
	})
}

// withSeatAndJob adds the headings of the two cells that follow in each row, a seat and a job. It leaves the headings
// empty, which hides the columns, if no row has either.
func withSeatAndJob(header []string, rows [][]any) []string {
	hasSeatOrJob := func(row []any) bool { return row[len(header)] != "" || row[len(header)+1] != "" }
	if slices.ContainsFunc(rows, hasSeatOrJob) {
		return append(header, "SEAT", "JOB")
	}
	return append(header, "", "")
}

func mineFree(s *command.Session) error {
	read := func(c *client.Client, after string, o []client.ReadOption) (*client.Answer[apiv1.MyPoolList], error) {
		return c.MyPools(s.Ctx(), after, 0, o...)
	}
	return s.QueryPages(read).Print(func(p *command.Page, list apiv1.MyPoolList) {
		var rows [][]any
		for _, pool := range list.Pools {
			for _, product := range pool.Products {
				rows = append(rows, []any{pool.Name, product.Name, product.Free, product.Used, product.Waiting})
			}
		}
		p.Table([]string{"POOL", "PRODUCT", "FREE", "IN USE", "WAITING"}, rows)
	})
}

// DesktopMine is `licet-seat mine`.
func DesktopMine() *cli.Command {
	c := Mine()
	host := command.StringFlag("client", "with --return: confirm that the seat is on the other host `NAME`")
	return command.Verb{
		Name: c.Name, Usage: c.Usage, Flags: append(c.Flags, host, connectionFileFlag()), Run: desktopMine,
		About: "If your token identifies you as a user, the command lists your seats on all machines.\n" +
			"Otherwise, or when you are offline, it lists the seats that you have checked out or borrowed on\n" +
			"this machine.",
	}.Command()
}

// DesktopFree is `licet-seat free`.
func DesktopFree() *cli.Command {
	return command.Verb{
		Name:  "free",
		Usage: "show how many seats are free",
		Flags: []cli.Flag{connectionFileFlag()},
		Run:   desktopFree,
	}.Command()
}

// desktopMine lists the user's seats. With --return it checks one in, with --leave it cancels a queued request, and
// with --free it shows the free seats. If the token identifies a person, runMine does the work by asking the cluster.
// With a shared token, the cluster won't say who has which seats, so the command uses the leases stored on this host.
func desktopMine(s *command.Session) error {
	s.Vendor = s.String("vendor")
	if s.Bool("free") && !s.IsSet("return") && !s.IsSet("leave") {
		return desktopFree(s)
	}
	ctx, cancel := context.WithTimeout(s.Ctx(), seatrequest.OfflineTimeout)
	defer cancel()
	c, err := s.Connect(nil)
	if err != nil {
		return desktopMineOffline(s, err)
	}
	principal, err := c.Principal(ctx)
	if err != nil {
		return desktopMineOffline(s, err)
	}
	store := desktop.Open(s.Getenv)
	cluster, entries := store.Cluster(c).Current(), store.All()
	confirmBorrows(ctx, s, c, slices.DeleteFunc(slices.Clone(entries), func(e desktop.Entry) bool {
		return !e.Lease.Borrow || time.Now().After(e.Lease.Ends) || !cluster.Granted(e)
	}))
	switch {
	case seatrequest.IsPerson(principal.Value) || s.IsSet("leave"): // only the cluster can cancel a queued request
		return seatrequest.ForEndUser(runMine(s))
	case s.IsSet("return") && s.Spreadsheet():
		return runMine(s) // which rejects the form
	case s.IsSet("return"):
		return returnLocalSeat(s, c, cluster, entries)
	}
	return listLocalSeats(s, cluster, slices.DeleteFunc(entries, func(e desktop.Entry) bool {
		return !e.Lease.Borrow && cluster.Granted(e) && removeIfEnded(ctx, c, e)
	}))
}

// desktopMineOffline lists the seats stored on this host when the cluster can't be asked. It fails with connectErr if
// there is nothing to list, or if the user wants to check a seat in.
func desktopMineOffline(s *command.Session, connectErr error) error {
	entries := desktop.Open(s.Getenv).All()
	if s.IsSet("leave") {
		// Only the cluster can cancel a queued request, so try to reach it once more.
		return seatrequest.ForEndUser(runMine(s))
	}
	if len(entries) == 0 || s.IsSet("return") {
		return seatrequest.ForEndUser(connectErr)
	}
	s.Note("couldn't check with the license server, so some of these seats may have expired. " +
		"Run `licet-seat check` to find out why")
	return listLocalSeats(s, nil, entries)
}

// confirmBorrows presents this host's borrowed seats to the cluster, which counts them again if it has lost their
// records. It warns of seats that have ended or remain uncounted.
func confirmBorrows(ctx context.Context, s *command.Session, c *client.Client, entries []desktop.Entry) {
	for _, entry := range entries {
		lease := entry.Lease
		if entry.IsUnpaid() {
			s.Note("your borrowed seat of %s (lease %d) is no longer paid for. After a payment, borrow it again",
				lease.Product, lease.ID)
			continue
		}
		switch entry.ConfirmWithCluster(ctx, c) {
		case apiv1.BorrowStateEnded:
			s.Note("your borrowed seat of %s (lease %d) was moved or ended. Borrow it again", lease.Product, lease.ID)
		case apiv1.BorrowStateUncounted:
			s.Note("the license server has no record of your borrowed seat of %s (lease %d), which works until %s",
				lease.Product, lease.ID, humanize.FormatTime(lease.Ends))
		default:
		}
	}
}

// removeIfEnded removes an ordinary lease from the store if the cluster says that it has ended.
func removeIfEnded(ctx context.Context, c *client.Client, entry desktop.Entry) (removed bool) {
	_, err := c.Lease(ctx, entry.Lease.ID, client.WithHandle(entry.Lease.Handle))
	if client.CodeOf(err) != apiv1.CodeLeaseEnded {
		return false
	}
	entry.Remove()
	return true
}

// listLocalSeats shows the seats stored on this host. cluster is nil if the host is offline.
func listLocalSeats(s *command.Session, cluster *desktop.Cluster, entries []desktop.Entry) error {
	mySeats := apiv1.MySeats{User: desktop.Login(), Leases: []apiv1.Lease{}, Tickets: []apiv1.Ticket{}}
	var rows [][]any
	noteHeading := "" // hides the column unless a seat has a note
	for _, entry := range entries {
		lease := withoutSecrets(entry.Lease)
		if lease.Borrow && time.Now().After(lease.Ends) {
			continue
		}
		note := describeOrigin(cluster, entry)
		if note != "" {
			noteHeading = "NOTE!"
		}
		mySeats.Leases = append(mySeats.Leases, lease)
		var borrowedUntil any
		if lease.Borrow {
			borrowedUntil = lease.Ends
		}
		rows = append(rows, []any{
			lease.ID, lease.Pool, lease.Product, lease.Count,
			lease.Since, borrowedUntil, noun.SeatNames(lease), lease.Job, note,
		})
	}
	return s.PrintValue(mySeats, func(p *command.Page) {
		header := withSeatAndJob([]string{"LEASE", "POOL", "PRODUCT", "SEATS", "SINCE", "BORROWED UNTIL!"}, rows)
		p.Table(append(header, noteHeading), rows)
	})
}

// describeOrigin is empty for a seat of this machine and this cluster.
func describeOrigin(cluster *desktop.Cluster, entry desktop.Entry) string {
	var parts []string
	if entry.IsOfOtherMachine() {
		parts = append(parts, "on another computer, "+entry.Lease.Client)
	}
	if cluster.IsOtherThan(entry) {
		parts = append(parts, "from another license server")
	}
	return strings.Join(parts, "; ")
}

// returnLocalSeat checks in the lease of --return, with the secret that is stored on this host.
func returnLocalSeat(s *command.Session, c *client.Client, cluster *desktop.Cluster, entries []desktop.Entry) error {
	id := s.String("return")
	entries = slices.DeleteFunc(entries, func(e desktop.Entry) bool { return strconv.FormatUint(e.Lease.ID, 10) != id })
	i := slices.IndexFunc(entries, cluster.Granted)
	switch {
	case len(entries) == 0:
		return s.Usagef("--return: %.40q is not one of the numbers that `licet lease mine` lists", id)
	case i < 0:
		return command.Usagef("Use the connection file of that license server, or let the seat expire.",
			"Lease %s is from another license server", id)
	}
	host := entries[i].Lease.Client
	if entries[i].IsOfOtherMachine() && names.Machine(s.String("client")) != names.Machine(host) {
		return command.Failf(command.ExitRefused,
			"Close the program on that computer. To end the lease from here, add --client with that computer's name.",
			"Lease %s is on another computer, %s, where a program may be using it. Nothing was changed.", id, host)
	}
	answer, err := checkInStoredLease(s, c, entries[i])
	if err != nil {
		return seatrequest.ForEndUser(err)
	}
	return s.PrintAnswer(answer, showLeaseEnded)
}

// checkInStoredLease checks a lease in, and then removes it from this host.
func checkInStoredLease(
	s *command.Session, c *client.Client, entry desktop.Entry,
) (answer *client.Answer[apiv1.LeaseEnded], err error) {
	if entry.Lease.Borrow {
		// If the borrow was extended meanwhile, for example by another login, only its newest token frees the seats.
		entry, err = desktop.Open(s.Getenv).FetchNewestBorrow(s.Ctx(), c, entry)
		if err != nil {
			return nil, err
		}
		answer, err = entry.ReturnBorrow(s.Ctx(), c)
	} else {
		answer, err = c.Return(s.Ctx(), entry.Lease.ID, entry.Lease.Handle)
	}
	if err == nil {
		entry.Remove()
		entry.RemoveEarlierTokens()
	}
	return answer, err
}
