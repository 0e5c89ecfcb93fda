package seats

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/client/desktop"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/online/seatrequest"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

func connectionFileFlag() cli.Flag {
	return command.StringFlag("vendor",
		"use the connection file `NAME`.licet, if there is one, instead of default.licet")
}

func borrowFlags(more ...cli.Flag) []cli.Flag {
	return append(more, connectionFileFlag(),
		command.StringFlag("pool", "`POOL` of the seats (default: any that has the product)"),
		command.StringFlag("user",
			"`USER` who has the seats (default: your login, or the name that your program uses)"),
		command.StringFlag("client", "`NAME` of the host or device (default: this machine's)"))
}

// DesktopBorrow is `licet-seat borrow`.
func DesktopBorrow() *cli.Command {
	return command.Verb{
		Name: "borrow", Usage: "borrow a seat to work offline",
		Args: []string{"[PRODUCT]"}, Run: desktopBorrow,
		Flags: borrowFlags(
			command.StringFlag("days", "borrow for `N` days, or \"longest\" for the maximum allowed"),
			command.StringFlag("count", "borrow `N` seats, all or none (default: as many as you already have, or 1)"),
			command.StringFlag("groups", "comma-separated `GROUPS` of the user"),
			command.StringFlag("cost-centre", "charge the seats to `COST-CENTRE` in reports"),
			command.BoolFlag("move", "move your borrowed seat here from another machine (counts as an early return)"),
			command.StringFlag("move-from", "like --move, and take the seat from the machine `HOST`"),
			command.StringFlag("request", "on the offline computer: write a request to `FILE`"),
			command.StringFlag("for", "on a connected computer: send the request in `FILE`"),
			command.StringFlag("out", "with --for: write the response to `FILE`"),
			command.StringFlag("load", "on the offline computer: load the response from `FILE`")),
		About: "The borrowed seat is stored in your user directory. Applications and `licet-seat run` use it\n" +
			"until it expires or you return it.\n" +
			"If one of your programs already has a seat on this machine, that seat becomes the borrowed\n" +
			"seat. If you have already borrowed the product, the borrowing period is extended.\n" +
			"PRODUCT and --days are required, except with --for and --load.",
	}.Command()
}

// DesktopReturn is `licet-seat return`.
func DesktopReturn() *cli.Command {
	return command.Verb{
		Name: "return", Usage: "return a borrowed seat early", Args: []string{"[PRODUCT]"}, Run: desktopReturn,
		Flags: borrowFlags(
			command.StringFlag("out", "on an offline computer: stop using the seat, and write a return `FILE`"),
			command.StringFlag("for", "on a connected computer: send the return `FILE`")),
		About: "PRODUCT is required, except with --for.",
	}.Command()
}

// readDesktopRequest reads the product, the user and the host that identify a borrowed seat.
func readDesktopRequest(s *command.Session) (request desktop.Request, err error) {
	if len(s.Args) == 0 {
		return request, s.Usagef("PRODUCT is missing")
	}
	if err := signed.CheckName("PRODUCT", s.Args[0]); err != nil {
		return request, s.Usagef("%v", err)
	}
	request.Checkout = apiv1.Checkout{
		Pool:       s.String("pool"),
		Product:    s.Args[0],
		User:       s.String("user"),
		Client:     s.String("client"),
		CostCentre: s.String("cost-centre"),
	}
	seatrequest.ChooseVendor(s, &request.Checkout)
	request.UserOmitted = !s.IsSet("user")
	if request.UserOmitted {
		request.Checkout.User = desktop.Login()
	}
	if !s.IsSet("client") {
		request.Checkout.Client = desktop.Host()
	}
	request.Checkout.Groups, err = s.ListFlag("groups")
	return request, err
}

// readBorrowRequest is readDesktopRequest with the flags that only `licet-seat borrow` has.
func readBorrowRequest(s *command.Session) (desktop.Request, error) {
	request, err := readDesktopRequest(s)
	switch {
	case err != nil:
		return request, err
	case !s.IsSet("days"):
		return request, s.Usagef("--days is missing")
	case s.IsSet("out"):
		return request, s.Usagef("--out needs --for; to write a request file, use --request")
	}
	if request.Checkout.BorrowDays, err = seatrequest.ParseBorrowDays(s.String("days")); err != nil {
		return request, s.Usagef("--days: %v", err)
	}
	request.Checkout.Move = s.Bool("move")
	request.Checkout.MoveFrom = s.String("move-from")
	if s.IsSet("move-from") && request.Checkout.MoveFrom == "" {
		return request, s.Usagef("--move-from: the host name is empty")
	}
	request.Checkout.Count, err = s.Number("count", 1, signed.MaxQuantity)
	return request, err
}

// desktopBorrow borrows a seat. A computer without a network does so in three runs: it writes a request file
// (--request), a connected computer sends that file (--for), and the first computer loads the response (--load).
// These files are secret, because their tokens can return a seat.
func desktopBorrow(s *command.Session) error {
	switch {
	case s.IsSet("for"):
		return sendRequest(s)
	case s.IsSet("load"):
		return loadResponse(s)
	}
	request, err := readBorrowRequest(s)
	if err != nil {
		return err
	}
	if s.IsSet("request") {
		return writeRequest(s, request)
	}
	c, err := s.Client()
	if err != nil {
		return err
	}
	store := desktop.Open(s.Getenv)
	request.Cluster = store.Cluster(c)
	if err := checkMoveUnambiguous(s, c, request); err != nil {
		return err
	}
	lease, err := store.Borrow(s.Ctx(), c, request)
	if err != nil {
		err = seatrequest.ForEndUser(err)
		if request.Checkout.Move && request.Checkout.MoveFrom == "" {
			adviseNamingHost(err)
		}
		return adviseMove(err, "add %s to this command.")
	}
	noteBorrowRestrictions(s, request, lease)
	return printBorrow(s, lease, "")
}

// noteBorrowRestrictions warns if a borrowed seat ends sooner than requested, or won't work on the requested machine.
func noteBorrowRestrictions(s *command.Session, request desktop.Request, lease apiv1.Lease) {
	days := request.Checkout.BorrowDays
	if days != client.Longest && !request.IsLongEnough(lease.Ends.Sub(lease.Since)) {
		s.Note("the seat is borrowed for less than the %s that you asked for, because its pool, its contract or the "+
			"contract's extra seats expire sooner. If you need it for longer, ask your license administrator",
			humanize.Plural(days, "day"))
	}
	if lease.Locked && !request.IsForThisMachine() {
		s.Note("the borrowed seat is locked to the machine that you are on, which its contract may require. To " +
			"activate another machine, borrow the seat on that machine, or write a request file there with --request")
	}
}

// checkMoveUnambiguous makes a user at a terminal name the host if --move could take a seat from several. Scripts
// get the oldest seat.
func checkMoveUnambiguous(s *command.Session, c *client.Client, r desktop.Request) error {
	if !r.Checkout.Move || r.Checkout.MoveFrom != "" || !s.Interactive() {
		return nil
	}
	if hosts := desktop.Open(s.Getenv).MoveChoices(s.Ctx(), c, r); hosts != "" {
		return command.Usagef("Name the machine that gives up its seat with --move-from HOST.",
			"You have borrowed %s on several machines: %s. Nothing was moved", r.Checkout.Product, hosts)
	}
	return nil
}

// adviseNamingHost adds advice to the denial of a --move, which finds only the seats of the user's own login.
func adviseNamingHost(err error) {
	e, ok := errors.AsType[*client.Error](err)
	if ok && (desktop.IsSeatShortage(err) || e.Code == apiv1.CodeBorrowLowWater) {
		e.Next = "If you borrowed the seat under another login, name its machine with --move-from HOST. " +
			"Otherwise, wait until a seat is returned."
	}
}

// adviseMove rewrites the advice in a denial if the user could move a seat here that they have borrowed on another
// host. The cluster's own advice has a command that lacks the user's flags. format has a %s for the flag to add.
func adviseMove(err error, format string) error {
	e, ok := errors.AsType[*client.Error](err)
	if !ok || e.Facts["movable"] == (apiv1.Fact{}) {
		return err
	}
	if strings.Contains(e.Facts["machines"].String(), ", ") {
		e.Next = "If one of them no longer needs its seat, " + fmt.Sprintf(format, "--move-from HOST")
	} else {
		e.Next = "If you no longer need it there, " + fmt.Sprintf(format, "--move")
	}
	return err
}

// printBorrow describes a new borrow. next says what to do with it, or is empty.
func printBorrow(s *command.Session, lease apiv1.Lease, next string) error {
	if lease.MovedFrom != "" {
		s.Note("%s has given up its seat, so stop any program that still uses it there", lease.MovedFrom)
	}
	if lease.OtherMachines != "" {
		s.Note("you also have a seat on: %s. If you meant one of those, borrow again on %s with --move-from HOST",
			lease.OtherMachines, lease.MovedFrom)
	}
	return s.PrintValue(withoutSecrets(lease), func(p *command.Page) {
		p.Line("%s has borrowed %s of %s on %s until %s, from pool %s.",
			lease.User, humanize.Plural(lease.Count, "seat"), lease.Product, lease.Client,
			humanize.FormatTime(lease.Ends), lease.Pool)
		if lease.Moved {
			p.Line("The seat was moved from another machine, whose lease %d has ended.", lease.Replaced)
		}
		if v := lease.Validity; v != nil && v.Ends != nil {
			kind := "license"
			if v.Trial {
				kind = "trial"
			}
			p.Line("The %s is valid until %s.", kind, humanize.FormatTime(*v.Ends))
		}
		if next != "" {
			p.Line("%s", next)
		}
	})
}

func withoutSecrets(l apiv1.Lease) apiv1.Lease {
	l.Handle = ""
	l.Token = ""
	l.Proof = ""
	l.SignedValidity = ""
	return l
}

func desktopReturn(s *command.Session) error {
	if s.IsSet("for") {
		return sendReturn(s)
	}
	request, err := readDesktopRequest(s)
	if err != nil {
		return err
	}
	if s.IsSet("out") {
		return writeReturn(s, request)
	}
	c, err := s.Client()
	if err != nil {
		return err
	}
	store := desktop.Open(s.Getenv)
	request.Cluster = store.Cluster(c).Current()
	leases, err := store.Return(s.Ctx(), c, request)
	if err != nil {
		return seatrequest.ForEndUser(err)
	}
	if others := store.DescribeOtherClusters(request); others != "" {
		s.Note("%s", others)
	}
	return printReturned(s, leases)
}

func toLeaseList(leases []apiv1.Lease) apiv1.LeaseList {
	list := apiv1.LeaseList{Leases: []apiv1.Lease{}}
	for _, l := range leases {
		list.Leases = append(list.Leases, withoutSecrets(l))
	}
	return list
}

func printReturned(s *command.Session, leases []apiv1.Lease) error {
	return s.PrintValue(toLeaseList(leases), func(p *command.Page) {
		for _, l := range leases {
			p.Line("You have returned %s of %s (lease %d) to pool %s.", humanize.Plural(l.Count, "seat"), l.Product,
				l.ID, l.Pool)
		}
	})
}

// readTransferFile reads the request, response or return file that a flag names. The file identifies the seat, so
// the flags that describe a seat or another step are rejected, except those in allowed.
func readTransferFile(s *command.Session, flag string, allowed ...string) ([]byte, error) {
	if len(s.Args) > 0 {
		return nil, s.Usagef("omit %.60q: the --%s file already names the product", s.Args[0], flag)
	}
	for _, name := range []string{
		"days", "count", "groups", "cost-centre", "move", "move-from", "pool", "user", "client",
		"request", "for", "load", "out",
	} {
		if s.IsSet(name) && name != flag && !slices.Contains(allowed, name) {
			return nil, s.Usagef("--%s can't be used with --%s", name, flag)
		}
	}
	s.Vendor = s.String("vendor")
	return s.ReadFile("--"+flag, s.String(flag), command.MaxInputSize)
}

// explainFileError is like seatrequest.ForEndUser. It keeps the advice about a bad file, which names the right command.
func explainFileError(err error) error {
	if e, ok := errors.AsType[*client.Error](err); ok && e.Code == desktop.CodeBadFile {
		return &command.Failure{Exit: command.ExitRefused, Code: string(e.Code), Detail: e.Detail, Next: e.Next}
	}
	return seatrequest.ForEndUser(err)
}

func writeRequest(s *command.Session, r desktop.Request) error {
	file, err := desktop.Open(s.Getenv).WriteRequest(s.Ctx(), r)
	if err != nil {
		return seatrequest.ForEndUser(err)
	}
	name := s.String("request")
	if err := s.Save(name, file, command.SecretMode); err != nil {
		return err
	}
	return s.PrintValue(map[string]string{"file": name}, func(p *command.Page) {
		p.Line("The request is in %s. On a connected machine, "+
			"run `licet-seat borrow --for %[1]s --out RESPONSE`.", name)
	})
}

// sendRequest runs on the connected computer. It borrows the seat for a request file, and writes the response
// file.
func sendRequest(s *command.Session) error {
	request, err := readTransferFile(s, "for", "out", "pool")
	if err != nil {
		return err
	}
	name := s.String("out")
	if name == "" {
		return s.Usagef("--out is missing: name the response file")
	}
	c, err := s.Client()
	if err != nil {
		return err
	}
	if err := s.CheckWritable("out"); err != nil {
		return err
	}
	lease, response, err := desktop.RespondToRequestFile(s.Ctx(), c, request, s.String("pool"))
	if err != nil {
		return adviseMove(explainFileError(err), "write the request again, with %s added to that command.")
	}
	if err := s.Save(name, response, command.SecretMode); err != nil {
		return command.Failf(command.ExitInternal,
			"Send the same request again with another --out file. That recovers the seat, and takes no second one.",
			"The seat was granted (lease %d), but %v", lease.ID, err)
	}
	return printBorrow(s, lease, "Take "+name+" to that computer, and run `licet-seat borrow --load "+name+"` there.")
}

func loadResponse(s *command.Session) error {
	response, err := readTransferFile(s, "load")
	if err != nil {
		return err
	}
	var endpoints []string
	if c, err := s.Client(); err == nil { // the computer needs no connection file
		endpoints = c.Endpoints()
	}
	lease, err := desktop.Open(s.Getenv).Load(s.Ctx(), response, endpoints)
	if err != nil {
		return explainFileError(err)
	}
	return printBorrow(s, lease, "")
}

func writeReturn(s *command.Session, r desktop.Request) error {
	name := s.String("out")
	write := func(file []byte) error { return s.Save(name, file, command.SecretMode) }
	leases, err := desktop.Open(s.Getenv).WriteReturn(s.Ctx(), r, write)
	if err != nil {
		return seatrequest.ForEndUser(err)
	}
	return s.PrintValue(toLeaseList(leases), func(p *command.Page) {
		p.Line("This computer no longer uses %s. To free the seat, "+
			"run `licet-seat return --for %s` on a connected machine.",
			r.Checkout.Product, name)
	})
}

func sendReturn(s *command.Session) error {
	file, err := readTransferFile(s, "for")
	if err != nil {
		return err
	}
	c, err := s.Client()
	if err != nil {
		return err
	}
	returned, ended, err := desktop.SendReturn(s.Ctx(), c, file)
	if err != nil {
		return explainFileError(err)
	}
	if len(returned) == 0 && len(ended) > 0 {
		s.Note("lease %s had already ended, so this file freed no seat. If the offline computer has not loaded its "+
			"latest response file, the seat is still borrowed: load that file, and return the seat again",
			humanize.FormatUint(ended[0].ID))
	}
	return printReturned(s, returned)
}

// freeProduct is a product's availability in a pool, without personal data. Free is nil if the nodes' version
// doesn't report it.
type freeProduct struct {
	Pool    string  `json:"pool"`
	Product string  `json:"product"`
	Free    *uint64 `json:"free,omitempty"`
	Used    uint64  `json:"used"`
	Waiting uint64  `json:"waiting"`
}

// desktopFree shows how many seats are free in the pools that the caller's token can use. A caller who is a person
// gets the output of `licet lease mine --free` instead.
func desktopFree(s *command.Session) error {
	s.Vendor = s.String("vendor")
	c, err := s.Client()
	if err != nil {
		return err
	}
	principal, err := c.Principal(s.Ctx())
	if err != nil {
		return seatrequest.ForEndUser(err)
	}
	if seatrequest.IsPerson(principal.Value) {
		return seatrequest.ForEndUser(mineFree(s))
	}
	pools, err := readAccessiblePools(s, c, principal.Value)
	if err != nil {
		return seatrequest.ForEndUser(err)
	}
	products := []freeProduct{}
	var rows [][]any
	for _, pool := range pools {
		for _, name := range slices.Sorted(maps.Keys(pool.Definition.Products)) {
			use := pool.Use.Products[name]
			products = append(products, freeProduct{pool.Definition.Name, name, use.Free, use.Used, use.Waiting})
			rows = append(rows, []any{pool.Definition.Name, name, noun.ValueOr(use.Free, nil), use.Used, use.Waiting})
		}
	}
	return s.PrintValue(map[string]any{"products": products}, func(p *command.Page) {
		p.Table([]string{"POOL", "PRODUCT", "FREE", "IN USE", "WAITING"}, rows)
	})
}

// readAccessiblePools returns the pools that a token can use. If the token names its pools, they are read one by
// one, because a client token may not list pools.
func readAccessiblePools(
	s *command.Session, c *client.Client, principal apiv1.Principal,
) (pools []apiv1.Pool, err error) {
	if len(principal.Pools) == 0 {
		for pool, err := range c.AllPools(s.Ctx(), "") {
			if err != nil {
				return nil, err
			}
			pools = append(pools, pool)
		}
	}
	if len(principal.Pools) == plain.MaxTokenPools {
		s.Note("This list shows at most %d pools, but you may have access to more.", plain.MaxTokenPools)
	}
	for _, name := range principal.Pools {
		answer, err := c.Pool(s.Ctx(), name)
		if err == nil {
			pools = append(pools, answer.Value)
		} else if client.CodeOf(err) != apiv1.CodePoolNotFound {
			return nil, err
		}
	}
	return pools, nil
}
