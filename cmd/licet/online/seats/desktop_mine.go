package seats

import (
	"context"
	"slices"
	"strconv"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/online/seatrequest"
	"github.com/licet/licet/internal/desktop"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// This file defines the commands mine and free of licet-seat, the program for end users. Desktops often share one API
// token, with which the cluster won't say who has which seats. mine then uses the leases that are stored on this host,
// each of which is a desktop.Entry.

// DesktopMine is `licet-seat mine`.
func DesktopMine() *cli.Command {
	c := Mine()
	return command.Verb{
		Name: c.Name, Usage: c.Usage, Flags: append(c.Flags, connectionFileFlag()), Run: desktopMine,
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
// Otherwise the command uses the leases stored on this host.
func desktopMine(s *command.Session) error {
	s.Vendor = s.String("vendor")
	if s.Bool("free") && !s.IsSet("return") && !s.IsSet("leave") {
		return desktopFree(s)
	}
	ctx, cancel := context.WithTimeout(s.Ctx(), seatrequest.OfflineTimeout)
	defer cancel()
	c, err := s.Connect(nil)
	if err != nil {
		return desktopMineOffline(ctx, s, err)
	}
	defer c.Close()
	principal, err := c.Principal(ctx)
	if err != nil {
		return desktopMineOffline(ctx, s, err)
	}
	entries := desktop.Open(s.Getenv).All()
	confirmBorrows(ctx, s, c, entries)
	switch {
	case seatrequest.IsPerson(principal.Value) || s.IsSet("leave"): // only the cluster can cancel a queued request
		return seatrequest.ForEndUser(runMine(s))
	case s.IsSet("return"):
		return returnLocalSeat(s, c, entries)
	}
	return listLocalSeats(ctx, s, c, entries)
}

// desktopMineOffline lists the seats stored on this host when the cluster can't be asked. It fails with connectErr if
// there is nothing to list, or if the user wants to check a seat in.
func desktopMineOffline(ctx context.Context, s *command.Session, connectErr error) error {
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
	return listLocalSeats(ctx, s, nil, entries)
}

// confirmBorrows presents this host's borrowed seats to the cluster, which counts them again if it has lost their
// records. It warns of seats that have ended or remain uncounted.
func confirmBorrows(ctx context.Context, s *command.Session, c *client.Client, entries []desktop.Entry) {
	for _, entry := range entries {
		lease := entry.Lease
		if !lease.Borrow || !entry.IsFromCluster(c.Endpoints()) || time.Now().After(lease.Ends) {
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

// hasEndedInCluster asks the cluster whether a stored lease has ended. It doesn't ask about the leases of other
// clusters, or about borrowed seats, which confirmBorrows checks.
func hasEndedInCluster(ctx context.Context, c *client.Client, entry desktop.Entry) bool {
	if !entry.IsFromCluster(c.Endpoints()) || entry.Lease.Borrow {
		return false
	}
	_, err := c.Lease(ctx, entry.Lease.ID, client.WithHandle(entry.Lease.Handle))
	return client.CodeOf(err) == apiv1.CodeLeaseEnded
}

// listLocalSeats shows the seats stored on this host, and removes those that the cluster says have ended. c is nil if
// the host is offline.
func listLocalSeats(ctx context.Context, s *command.Session, c *client.Client, entries []desktop.Entry) error {
	mySeats := apiv1.MySeats{User: desktop.Login(), Leases: []apiv1.Lease{}, Tickets: []apiv1.Ticket{}}
	var rows [][]string
	for _, entry := range entries {
		lease := withoutSecrets(entry.Lease)
		if lease.Borrow && time.Now().After(lease.Ends) {
			continue
		}
		if c != nil && hasEndedInCluster(ctx, c, entry) {
			entry.Remove()
			continue
		}
		mySeats.Leases = append(mySeats.Leases, lease)
		borrowedUntil := ""
		if lease.Borrow {
			borrowedUntil = humanize.FormatTime(lease.Ends)
		}
		rows = append(rows, []string{
			humanize.FormatUint(lease.ID), lease.Pool, lease.Product, humanize.FormatUint(lease.Count),
			humanize.FormatTime(lease.Since), borrowedUntil, noun.SeatNames(lease), lease.Job,
		})
	}
	return s.PrintValue(mySeats, func(p *command.Page) {
		// withSeatAndJob adds the last two headings, or drops those columns if they are empty.
		p.Table(withSeatAndJob([]string{"LEASE", "POOL", "PRODUCT", "SEATS", "SINCE", "BORROWED UNTIL"}, rows))
	})
}

// returnLocalSeat checks in the lease of --return, with the secret that is stored on this host.
func returnLocalSeat(s *command.Session, c *client.Client, entries []desktop.Entry) error {
	i := slices.IndexFunc(entries, func(e desktop.Entry) bool {
		return e.IsFromCluster(c.Endpoints()) && strconv.FormatUint(e.Lease.ID, 10) == s.String("return")
	})
	if i < 0 {
		return s.Usagef("--return: %.40q is not one of the numbers that `licet lease mine` lists", s.String("return"))
	}
	answer, err := checkInStoredLease(s, c, entries[i])
	return printLeaseEnded(s, answer, seatrequest.ForEndUser(err))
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
	}
	return answer, err
}
