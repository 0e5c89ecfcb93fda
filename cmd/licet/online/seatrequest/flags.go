// Package seatrequest has what the commands that request seats share: their flags, their waiting through outages, and
// their advice after a denial.
package seatrequest

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/desktop"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// maxCostCentre is the maximum length of --cost-centre.
const maxCostCentre = 64

// maxWait is the largest value of --wait.
const maxWait = 7 * 24 * time.Hour

// MaxTTL is the longest lease time that any pool or token can allow, in seconds. It also limits --priority, which is a
// duration too (rule Q8).
const MaxTTL = 30 * 24 * 3600

// checkoutTopic is the help topic of a checkout's less common flags.
const checkoutTopic = "checkout-flags"

// Flags returns the flags that describe a checkout, apart from --borrow-days.
func Flags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{
			Name:  "user",
			Usage: "`USER` who gets the seats; use an e-mail address if the pool's rules do (default: your login)",
		},
		&cli.StringFlag{Name: "client", Usage: "`NAME` of the host or device (default: this host)"},
		&cli.StringFlag{Name: "count", Usage: "check out `N` seats, all or none (default 1)"},
		&cli.StringFlag{
			Name: "ttl", Category: checkoutTopic,
			Usage: "lease time: keep the seats for `DURATION` without a renewal (default: the pool's setting)",
		},
		&cli.StringFlag{
			Name: "project", Category: checkoutTopic, Usage: "`PROJECT` to connect to, for mono and team products",
		},
		&cli.StringFlag{
			Name:     "groups",
			Category: checkoutTopic,
			Usage:    "comma-separated `GROUPS` of the user, for a pool that trusts groups sent by clients",
		},
		&cli.StringFlag{
			Name:     "vendor",
			Category: checkoutTopic,
			Usage:    "`VENDOR` of the product, if you name no pool and several vendors have it",
		},
		&cli.StringFlag{
			Name:     "cost-centre",
			Category: checkoutTopic,
			Usage:    "charge the seats to `COST-CENTRE` in reports",
		},
		&cli.StringFlag{Name: "seat", Usage: "check out the shared resource `SEAT`, by name or number"},
		&cli.StringFlag{
			Name: "priority", Category: checkoutTopic,
			Usage: "queue as if you had arrived `DURATION` earlier, such as 30m; the pool or your token must allow it",
		},
		&cli.StringFlag{
			Name: "job", Category: checkoutTopic,
			Usage: "`TEXT` that identifies the job in lists of leases and tickets",
		},
	}
}

// SetDefaultUserAndHost sets --user to the login and --client to this host's name, unless they were given.
func SetDefaultUserAndHost(s *command.Session) error {
	if !s.IsSet("user") {
		if err := s.Set("user", desktop.Login()); err != nil {
			return err
		}
	}
	if host, err := os.Hostname(); err == nil && !s.IsSet("client") {
		return s.Set("client", host)
	}
	return nil
}

// FromFlags reads a checkout from arguments and flags.
func FromFlags(s *command.Session) (request apiv1.Checkout, err error) {
	for i, argName := range []string{"POOL", "PRODUCT"} {
		if s.Args[i] == command.OmittedArg { // the user may leave out the pool
			continue
		}
		if err := signed.CheckName(argName, s.Args[i]); err != nil {
			return request, s.Usagef("%v", err)
		}
	}
	request = apiv1.Checkout{
		Pool:    s.Args[0],
		Product: s.Args[1],
		User:    s.String("user"),
		Client:  s.String("client"),
		Project: s.String("project"),
	}
	if request.Pool == command.OmittedArg {
		request.Pool = ""
	}
	request.Vendor = s.String("vendor")
	if s.IsSet("vendor") {
		if err := signed.CheckName("--vendor", request.Vendor); err != nil {
			return request, s.Usagef("%v", err)
		}
	}
	for _, flag := range []string{"user", "client"} {
		if s.String(flag) == "" {
			return request, s.Usagef("--%s is missing", flag)
		}
	}
	err = readLeaseFlags(s, &request)
	return request, err
}

// readLeaseFlags reads the optional flags that say how many seats are wanted, for how long and for what.
func readLeaseFlags(s *command.Session, request *apiv1.Checkout) (err error) {
	if s.IsSet("count") {
		if request.Count, err = humanize.ParseUint(s.String("count"), 1, signed.MaxQuantity); err != nil {
			return s.Usagef("--count: %v", err)
		}
	}
	if request.TTL, err = s.ScaledFlag("ttl", noun.InSeconds, 1, MaxTTL); err != nil {
		return err
	}
	request.CostCentre = s.String("cost-centre")
	if s.IsSet("cost-centre") {
		if err := signed.CheckText("--cost-centre", request.CostCentre, maxCostCentre); err != nil {
			return s.Usagef("%v", err)
		}
	}
	if s.IsSet("groups") {
		request.Groups = strings.Split(s.String("groups"), ",")
	}
	borrowErr := readBorrowDays(s, request)
	jobErr := readJobFlags(s, request)
	return cmp.Or(borrowErr, jobErr)
}

func readBorrowDays(s *command.Session, request *apiv1.Checkout) (err error) {
	if s.IsSet("borrow-days") {
		if request.BorrowDays, err = ParseBorrowDays(s.String("borrow-days")); err != nil {
			return s.Usagef("--borrow-days: %v", err)
		}
	}
	return nil
}

// ParseBorrowDays parses a number of days, or "longest".
func ParseBorrowDays(text string) (uint32, error) {
	if text == "longest" {
		return client.Longest, nil
	}
	days, err := noun.InDays.Parse(text, 1, signed.MaxBorrowDays)
	return uint32(days), err //nolint:gosec // G115: Parse has checked the range
}

// readJobFlags reads --seat, --priority and --job.
func readJobFlags(s *command.Session, request *apiv1.Checkout) error {
	request.Seat = s.String("seat")
	if s.IsSet("seat") {
		if err := signed.CheckName("--seat", request.Seat); err != nil {
			return s.Usagef("%v", err)
		}
		if request.Count > 1 {
			return s.Usagef("--seat names one seat, so --count can't be %d", request.Count)
		}
	}
	request.Job = s.String("job")
	if s.IsSet("job") {
		if err := CheckJob(request.Job); err != nil {
			return s.Usagef("%v", err)
		}
	}
	var err error
	request.HeadStart, err = s.ScaledFlag("priority", noun.InSeconds, 0, MaxTTL) // HeadStart is the API's name for it
	return err
}

// CheckJob returns an error if the cluster would reject name as the value of --job.
func CheckJob(name string) error { return plain.CheckLine("--job", name) }

// WaitLimit returns how long to wait for a seat. It is 0 without --wait.
func WaitLimit(s *command.Session) (time.Duration, error) {
	const defaultWait, minWait = 0, time.Nanosecond
	return s.Duration("wait", defaultWait, minWait, maxWait)
}

// ChooseVendor applies --vendor, which selects either a cluster or a vendor within a cluster. With --vendor acme, the
// session uses the cluster in the connection file acme.licet, if that file exists. The request then names no vendor,
// because that cluster may not know the name. Otherwise the request asks the usual cluster for acme's product.
func ChooseVendor(s *command.Session, request *apiv1.Checkout) {
	s.Vendor = s.String("vendor")
	file, err := s.ConnectionFile()
	vendorHasOwnFile := err == nil && filepath.Base(file.Path) == s.Vendor+".licet"
	if vendorHasOwnFile {
		request.Vendor = ""
	} else {
		request.Vendor = s.Vendor
	}
}
