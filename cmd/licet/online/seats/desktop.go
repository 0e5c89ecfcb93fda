package seats

import (
	"context"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/desktop"
	"github.com/licet/licet/internal/noun"
)

// The commands in this file are those of licet-seat. They work with a token that all desktops
// share, and the cluster tells such a token nothing about people.

// glance is how long a command that also works offline waits for the cluster.
const glance = 3 * time.Second

func fileFlag() cli.Flag {
	return &cli.StringFlag{Name: "vendor", Usage: "prefer the connection file `NAME`.licet to default.licet"}
}

func borrowFlags(more ...cli.Flag) []cli.Flag {
	return append(more, fileFlag(),
		&cli.StringFlag{Name: "pool", Usage: "`POOL` of the seats (default: any that has the product)"},
		&cli.StringFlag{Name: "user", Usage: "`USER` of the seats (default: your login, or the name that your program uses)"},
		&cli.StringFlag{Name: "client", Usage: "`NAME` of the host or device (default: this machine's)"})
}

// DesktopBorrow is `licet-seat borrow`.
func DesktopBorrow() *cli.Command {
	return command.Verb{
		Name: "borrow", Usage: "borrow a seat, to work without the network", Args: []string{"PRODUCT"}, Run: desktopBorrow,
		Flags: borrowFlags(
			&cli.StringFlag{Name: "days", Usage: "borrow for `N` days, or with \"longest\" for as long as is allowed", Required: true},
			&cli.StringFlag{Name: "count", Usage: "borrow `N` seats, all or none (default: as many as you have, or 1)"},
			&cli.StringFlag{Name: "groups", Usage: "comma-separated `GROUPS` of the user"},
			&cli.StringFlag{Name: "cost-centre", Usage: "charge the seats to `COST-CENTRE` in reports"},
			&cli.BoolFlag{Name: "move", Usage: "move your borrow here from another machine; this counts as an early return"}),
		About: "The seat is stored in your own directory. Applications and `licet run` use it until it ends or you return it.\n" +
			"If a program of yours has a seat on this machine, that one becomes the borrow. A borrow that you have is prolonged.",
	}.Command()
}

// DesktopReturn is `licet-seat return`.
func DesktopReturn() *cli.Command {
	return command.Verb{Name: "return", Usage: "return a borrowed seat early", Args: []string{"PRODUCT"}, Flags: borrowFlags(), Run: desktopReturn}.Command()
}

// DesktopMine is `licet-seat mine`.
func DesktopMine() *cli.Command {
	c := Mine()
	return command.Verb{
		Name: c.Name, Usage: c.Usage, Flags: append(c.Flags, fileFlag()), Run: desktopMine,
		About: "If your token names you, these are your seats on all machines. Otherwise, and without a network, they are those\n" +
			"that you hold or have borrowed on this machine.",
	}.Command()
}

// DesktopFree is `licet-seat free`.
func DesktopFree() *cli.Command {
	return command.Verb{Name: "free", Usage: "show how many seats are free", Flags: []cli.Flag{fileFlag()}, Run: desktopFree}.Command()
}

// chooseVendor has --vendor choose the connection file. If the vendor has a file of its own, its
// cluster is not asked for that name, which it need not know.
func chooseVendor(s *command.Session, ask *apiv1.Checkout) {
	s.Vendor = s.String("vendor")
	if file, err := s.Connection(); err == nil && filepath.Base(file.Path) == s.Vendor+".licet" {
		ask.Vendor = ""
	} else {
		ask.Vendor = s.Vendor
	}
}

// requestOf reads which borrow is meant, and connects to its cluster.
func requestOf(s *command.Session) (r desktop.Request, c *client.Client, err error) {
	if err := signed.CheckName("PRODUCT", s.Args[0]); err != nil {
		return r, nil, s.Usagef("%v", err)
	}
	r.Ask = apiv1.Checkout{Pool: s.String("pool"), Product: s.Args[0], User: s.String("user"), Client: s.String("client"), CostCentre: s.String("cost-centre")}
	chooseVendor(s, &r.Ask)
	if r.UserUnsaid = !s.IsSet("user"); r.UserUnsaid {
		r.Ask.User = desktop.Login()
	}
	if !s.IsSet("client") {
		r.Ask.Client = desktop.Host()
	}
	if r.Ask.Groups, err = s.List("groups"); err != nil {
		return r, nil, err
	}
	if c, err = s.Client(); err == nil {
		r.Endpoints = c.Endpoints()
	}
	return r, c, err
}

func borrowDays(text string) (uint32, error) {
	if text == "longest" {
		return client.Longest, nil
	}
	days, err := noun.Whole(text, 1, signed.MaxBorrowDays)
	return uint32(days), err //nolint:gosec // G115: it was held to its bounds when it was read
}

func desktopBorrow(s *command.Session) error {
	days, err := borrowDays(s.String("days"))
	if err != nil {
		return s.Usagef("--days: %v", err)
	}
	r, c, err := requestOf(s)
	if err != nil {
		return err
	}
	defer c.Close()
	r.Ask.BorrowDays, r.Ask.Move = days, s.Bool("move")
	if s.IsSet("count") {
		if r.Ask.Count, err = noun.Whole(s.String("count"), 1, signed.MaxQuantity); err != nil {
			return s.Usagef("--count: %v", err)
		}
	}
	lease, err := desktop.Open(s.Getenv).Borrow(s.Ctx(), c, r)
	if err != nil {
		return forPeople(err)
	}
	if days != client.Longest && !r.IsLongEnough(lease.Ends.Sub(lease.Since)) {
		s.Note("this borrow is shorter than the %s that you asked for, because its pool, contract or extra seats end. "+
			"If you need it for longer, ask whoever looks after the licenses", noun.Count(days, "day"))
	}
	if lease.Locked && !r.IsForHere() {
		s.Note("the contract locks each borrow to the machine that asks, so this one works only here, and only for programs "+
			"that call this machine %s", lease.Client)
	}
	return s.PrintOwn(withoutSecrets(lease), func(p *command.Page) {
		p.Line("%s has borrowed %s of %s on %s until %s, from pool %s.",
			lease.User, noun.Count(lease.Count, "seat"), lease.Product, lease.Client, noun.When(lease.Ends), lease.Pool)
		if lease.Moved {
			p.Line("It was moved from another machine, whose lease %d has ended.", lease.Replaced)
		}
		if v := lease.Validity; v != nil && v.Ends != nil {
			p.Line("The %s lasts until %s.", map[bool]string{false: "license", true: "trial"}[v.Trial], noun.When(*v.Ends))
		}
	})
}

func withoutSecrets(l apiv1.Lease) apiv1.Lease {
	l.Handle, l.Token, l.Proof, l.SignedValidity = "", "", "", ""
	return l
}

func desktopReturn(s *command.Session) error {
	r, c, err := requestOf(s)
	if err != nil {
		return err
	}
	defer c.Close()
	leases, err := desktop.Open(s.Getenv).Return(s.Ctx(), c, r)
	if err != nil {
		return forPeople(err)
	}
	var list apiv1.LeaseList
	for _, l := range leases {
		list.Leases = append(list.Leases, withoutSecrets(l))
	}
	return s.PrintOwn(list, func(p *command.Page) {
		for _, l := range list.Leases {
			p.Line("You have returned %s of %s (lease %d) to pool %s.", noun.Count(l.Count, "seat"), l.Product, l.ID, l.Pool)
		}
	})
}

func isPerson(who apiv1.Principal) bool { return who.Person != "" || who.User != "" }

func desktopMine(s *command.Session) error {
	s.Vendor = s.String("vendor")
	if s.Bool("free") && !s.IsSet("return") && !s.IsSet("leave") {
		return desktopFree(s)
	}
	ctx, cancel := context.WithTimeout(s.Ctx(), glance)
	defer cancel()
	var who *client.Answer[apiv1.Principal]
	c, err := s.Connect(nil)
	if err == nil {
		defer c.Close()
		who, err = c.Principal(ctx)
	}
	entries := desktop.Open(s.Getenv).All()
	switch {
	case err == nil && isPerson(who.Value), s.IsSet("leave"):
		return forPeople(mine(s))
	case err != nil && (len(entries) == 0 || s.IsSet("return")):
		return forPeople(err)
	case s.IsSet("return"):
		return returnEntry(s, c, entries)
	case err != nil:
		s.Note("the license server could not be asked, so some of these may have ended. `licet-seat check` says why")
		c = nil
	}
	return listEntries(ctx, s, c, entries)
}

// listEntries shows the seats on this machine. With a client, it drops those that have ended.
func listEntries(ctx context.Context, s *command.Session, c *client.Client, entries []desktop.Entry) error {
	own := apiv1.MySeats{User: desktop.Login(), Leases: []apiv1.Lease{}, Tickets: []apiv1.Ticket{}}
	var rows [][]string
	for _, e := range entries {
		l := withoutSecrets(e.Lease)
		if l.Borrow && time.Now().After(l.Ends) {
			continue
		}
		if c != nil && e.Of(c.Endpoints()) && !l.Borrow {
			if _, err := c.Lease(ctx, l.ID, client.WithHandle(e.Lease.Handle)); client.CodeOf(err) == apiv1.CodeLeaseEnded {
				e.Remove()
				continue
			}
		}
		own.Leases = append(own.Leases, l)
		rows = append(rows, []string{noun.Number(l.ID), l.Pool, l.Product, noun.Number(l.Count), noun.When(l.Since), map[bool]string{true: noun.When(l.Ends)}[l.Borrow], noun.SeatNames(l), l.Job})
	}
	return s.PrintOwn(own, func(p *command.Page) {
		p.Table(withSeatAndJob([]string{"LEASE", "POOL", "PRODUCT", "SEATS", "SINCE", "BORROWED UNTIL"}, rows))
	})
}

func returnEntry(s *command.Session, c *client.Client, entries []desktop.Entry) error {
	at := slices.IndexFunc(entries, func(e desktop.Entry) bool {
		return e.Of(c.Endpoints()) && strconv.FormatUint(e.Lease.ID, 10) == s.String("return")
	})
	if at < 0 {
		return s.Usagef("--return: %.40q is not one of the numbers that `licet mine` lists", s.String("return"))
	}
	var a *client.Answer[apiv1.LeaseEnded]
	var err error
	if l := entries[at].Lease; l.Borrow {
		a, err = entries[at].ReturnBorrow(s.Ctx(), c)
	} else {
		a, err = c.Return(s.Ctx(), l.ID, l.Handle)
	}
	if err == nil {
		entries[at].Remove()
	}
	return printEnded(s, a, forPeople(err))
}
