// Package seatrequest has what the commands that request seats share: their flags, their waiting through outages, and
// their advice after a denial. It is not a stable API.
package seatrequest

import (
	"cmp"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/client/desktop"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/selection"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// MaxTTL is the longest lease time that any pool or token can allow, in seconds. It also limits --priority, which is a
// duration too (rule Q8).
const MaxTTL = 30 * 24 * 3600

// checkoutTopic is the help topic of a checkout's less common flags.
const checkoutTopic = "checkout-flags"

// Flags returns the flags that describe a checkout, apart from --borrow-days.
func Flags() []cli.Flag {
	return []cli.Flag{
		command.StringFlag("user",
			"`USER` who gets the seats; use an e-mail address if the pool's rules do (default: your login)"),
		command.StringFlag("client", "`NAME` of the host or device (default: this host)"),
		command.StringFlag("count", "check out `N` seats, all or none (default 1)"),
		command.TopicFlag(checkoutTopic, "ttl",
			"lease time: keep the seats for `DURATION` without a renewal (default: the pool's setting)"),
		command.TopicFlag(checkoutTopic, "project", "`PROJECT` to connect to, for mono and team products"),
		command.TopicFlag(checkoutTopic, "groups",
			"comma-separated `GROUPS` of the user, for a pool that trusts groups sent by clients"),
		command.TopicFlag(checkoutTopic, "vendor",
			"`VENDOR` of the product, if you name no pool and several vendors have it"),
		command.TopicFlag(checkoutTopic, "cost-centre", "charge the seats to `COST-CENTRE` in reports"),
		command.TopicFlag(checkoutTopic, "released",
			"release `DATE` of the program, for a contract that covers only releases up to a date"),
		command.StringFlag("seat", "check out the shared resource `SEAT`, by name or number"),
		command.RepeatedFlag("where",
			"check out shared resources that meet `CONDITION`, such as bus=can, flaky!=yes, or mcu~=stm32,nrf52 for "+
				"one of several; you can repeat the flag"),
		command.TopicFlag(checkoutTopic, "priority",
			"queue as if you had arrived `DURATION` earlier, such as 30m; the pool or your token must allow it"),
		command.TopicFlag(checkoutTopic, "job", "`TEXT` that identifies the job in lists of leases and tickets"),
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
		if err := signed.CheckName(argName, s.Args[i]); err != nil && s.Args[i] != command.OmittedArg {
			return request, s.Usagef("%v", err)
		}
	}
	request = apiv1.Checkout{
		Product:    s.Args[1],
		User:       s.String("user"),
		Client:     s.String("client"),
		Project:    s.String("project"),
		Vendor:     s.String("vendor"),
		CostCentre: s.String("cost-centre"),
		Seat:       s.String("seat"),
		Job:        s.String("job"),
	}
	if s.Args[0] != command.OmittedArg {
		request.Pool = s.Args[0]
	}
	if err := s.CheckFlag("vendor", signed.CheckName); err != nil {
		return request, err
	}
	for _, flag := range []string{"user", "client"} {
		if s.String(flag) == "" {
			return request, s.Usagef("--%s is missing", flag)
		}
	}
	if err = readLeaseFlags(s, &request); err == nil && !s.IsSet("also") {
		err = ReadWhere(s, []string{request.Product}, &request)
	}
	return request, err
}

// ReadWhere gives the requests of a job their conditions from --where [NAME:]CONDITION. Each request has one of names,
// and the default is the first. FromFlags has done that, unless the job has further requests from --also.
func ReadWhere(s *command.Session, names []string, requests ...*apiv1.Checkout) error {
	pairs := make([][]string, len(requests))
	for _, pair := range s.StringSlice("where") {
		i := 0
		if name, rest, found := strings.Cut(pair, ":"); found && !strings.Contains(name, "=") {
			pair, i = rest, slices.Index(names, name)
			if i < 0 {
				return s.Usagef("--where: %.64q is none of the job's products, such as %s", name, names[len(names)-1])
			}
		}
		pairs[i] = append(pairs[i], pair)
	}

	for i, request := range requests {
		where, err := selection.FromFlags(pairs[i]...)
		if err != nil {
			return s.Usagef("%v", err)
		}
		request.Where = where.Values()
	}
	return nil
}

// readLeaseFlags reads the optional flags that say how many seats are wanted, for how long and for what.
func readLeaseFlags(s *command.Session, request *apiv1.Checkout) (err error) {
	var countErr, ttlErr, releasedErr error
	request.Count, countErr = s.Number("count", 1, signed.MaxQuantity)
	request.TTL, ttlErr = s.ScaledFlag("ttl", noun.InSeconds, 1, MaxTTL)
	request.Released, releasedErr = s.ParseIfSet("released", func(flag string) (time.Time, error) {
		return s.TimeFlag(flag, humanize.Reading{Dates: true})
	})
	const maxCostCentre = 64
	checkCostCentre := func(label, text string) error { return signed.CheckText(label, text, maxCostCentre) }
	if err := cmp.Or(countErr, ttlErr, s.CheckFlag("cost-centre", checkCostCentre), releasedErr); err != nil {
		return err
	}
	if s.IsSet("groups") {
		request.Groups = strings.Split(s.String("groups"), ",")
	}
	if s.IsSet("borrow-days") {
		if request.BorrowDays, err = ParseBorrowDays(s.String("borrow-days")); err != nil {
			return s.Usagef("--borrow-days: %v", err)
		}
	}
	if err := s.CheckFlag("seat", signed.CheckName); err != nil {
		return err
	}
	if request.Seat != "" && request.Count > 1 {
		return s.Usagef("--seat names one seat, so --count can't be %d", request.Count)
	}
	request.HeadStart, err = s.ScaledFlag("priority", noun.InSeconds, 0, MaxTTL) // HeadStart is the API's name for it
	return cmp.Or(s.CheckFlag("job", plain.CheckLine), err)
}

// ParseBorrowDays parses a number of days, or "longest".
func ParseBorrowDays(text string) (uint32, error) {
	if text == "longest" {
		return client.Longest, nil
	}
	days, err := noun.InDays.Parse(text, 1, signed.MaxBorrowDays)
	return uint32(days), err //nolint:gosec // G115: Parse has checked the range
}

// WaitLimit returns how long to wait for a seat. It is 0 without --wait, and for --wait 0.
func WaitLimit(s *command.Session) (time.Duration, error) {
	const maxWait = 7 * 24 * time.Hour
	return s.Duration("wait", 0, 0, maxWait)
}

// ChooseVendor applies --vendor, which selects either a cluster or a vendor within a cluster. With --vendor acme, the
// session uses the cluster in the connection file acme.licet, if that file exists. The request then names no vendor,
// because that cluster may not know the name. Otherwise the request asks the usual cluster for acme's product.
func ChooseVendor(s *command.Session, request *apiv1.Checkout) {
	s.Vendor = s.String("vendor")
	file, err := s.ConnectionFile()
	request.Vendor = s.Vendor
	if err == nil && filepath.Base(file.Path) == s.Vendor+".licet" {
		request.Vendor = ""
	}
}

// ForEndUser replaces an error's advice with advice that names no commands, because somebody who starts an
// application may not know licet.
func ForEndUser(err error) error {
	if e, ok := errors.AsType[*client.Error](err); ok {
		e.Next = e.Advice()
		// The commands for end users have no --request-id.
		e.RequestID = ""
	}
	return err
}

// PoolExists reports whether the cluster confirms that a pool exists. It is false after any error.
func PoolExists(s *command.Session, pool string) bool {
	_, err := s.Query1((*client.Client).Pool, pool).Send()
	return err == nil
}

// IsPerson reports whether a token belongs to one user, rather than being shared.
func IsPerson(caller apiv1.Principal) bool { return caller.Person != "" || caller.User != "" }

// CommaClause returns text with a leading comma, for the end of a sentence. Empty text stays empty.
func CommaClause(text string) string {
	if text == "" {
		return ""
	}
	return ", " + text
}

// jobNameTemplates build a job's name from the variables of a CI system or a scheduler. A scheduler's job may have
// inherited the variables of the CI job that submitted it, so the schedulers come first.
var jobNameTemplates = []string{
	"Slurm job $SLURM_JOB_ID",
	"PBS job $PBS_JOBID",
	"LSF job $LSB_JOBID",
	"$CI_JOB_URL", // GitLab
	"$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/actions/runs/$GITHUB_RUN_ID $GITHUB_JOB",
	"$BUILD_URL", // Jenkins
	"$BUILD_TAG", // Jenkins, if it does not know its own address
	"$BUILDKITE_BUILD_URL#$BUILDKITE_JOB_ID",
	"$CIRCLE_BUILD_URL",
	"$SYSTEM_COLLECTIONURI$SYSTEM_TEAMPROJECTID/_build/results?buildId=$BUILD_BUILDID", // Azure Pipelines
}

// CIJob returns the name of the job that licet runs in, or "". It skips a name that the cluster would reject, so
// that the name never fails a checkout.
func CIJob(getenv func(string) string) string {
	for _, template := range jobNameTemplates {
		complete := true
		name := os.Expand(template, func(variable string) string {
			complete = complete && getenv(variable) != ""
			return getenv(variable)
		})
		if len(name) > plain.MaxLine {
			half := (plain.MaxLine - len("…")) / 2
			// Shorten the middle, because the build's number is at the end.
			name = strings.ToValidUTF8(name[:half]+"…"+name[len(name)-half:], "")
		}
		if complete && plain.CheckLine("--job", name) == nil {
			return name
		}
	}
	return ""
}

// WithLease returns environ with the variables that describe a lease. With the prefix LICET_, LICET_VALUE_* has the
// custom values from the contract (rule C8), and LICET_SEAT* describes the granted shared resources, such as test rigs
// (rule V5). A lease without shared resources leaves LICET_SEAT* as an outer `licet run` has set it.
func WithLease(environ []string, prefix string, lease apiv1.Lease) []string {
	environ = WithoutVariables(environ, prefix+"VALUE_")
	if lease.Values != nil {
		environ = withValues(environ, prefix+"VALUE_", *lease.Values)
	}
	if lease.SeatNumbers == nil {
		return environ
	}
	environ = WithoutVariables(environ, prefix+"SEAT=", prefix+"SEAT_NAME=", prefix+"SEAT_VALUE_")
	environ = append(environ, prefix+"SEAT="+noun.SeatNumbers(lease), prefix+"SEAT_NAME="+noun.SeatNames(lease))
	if lease.OwnSeats == nil {
		return environ
	}
	return withValues(environ, prefix+"SEAT_VALUE_", seatValues(*lease.OwnSeats))
}

// seatValues merges the values of several seats, so that each value has one line per seat. Lines are the separator
// because a value may contain commas.
func seatValues(seats []apiv1.LentSeat) map[string]string {
	lines := map[string][]string{}
	for i, seat := range seats {
		for name, value := range seat.Values {
			name = strings.ToUpper(name)
			if lines[name] == nil {
				lines[name] = make([]string, len(seats))
			}
			lines[name][i] = value
		}
	}
	values := map[string]string{}
	for name, perSeat := range lines {
		values[name] = strings.Join(perSeat, "\n")
	}
	return values
}

func withValues(environ []string, prefix string, values map[string]string) []string {
	for _, name := range slices.Sorted(maps.Keys(values)) {
		environ = append(environ, prefix+strings.ToUpper(name)+"="+values[name])
	}
	return environ
}

// WithoutVariables removes the variables that begin with one of the prefixes.
func WithoutVariables(environ []string, prefixes ...string) []string {
	return slices.DeleteFunc(environ, func(x string) bool {
		return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(x, prefix) })
	})
}

// OfflineTimeout is how long a command that also works offline waits for the cluster.
const OfflineTimeout = 3 * time.Second

// minOutageGap is the time without failures after which a failure counts as a new outage.
const minOutageGap = 5 * time.Minute

// OutageNote returns a handler for client.WithOutageHandler that says once in each outage why the command is
// waiting.
func OutageNote(s *command.Session) func(error) bool {
	var mu sync.Mutex
	var lastFailure time.Time
	return func(err error) bool {
		mu.Lock()
		defer mu.Unlock()
		if time.Since(lastFailure) > minOutageGap {
			s.Note("waiting for the cluster to be available again: %s", strings.TrimSuffix(err.Error(), "."))
		}
		lastFailure = time.Now()
		return true
	}
}

// GiveUpAfter makes an outage handler give up once limit has passed from now. A limit of 0 means never.
func GiveUpAfter(limit time.Duration, handle func(error) bool) func(error) bool {
	start := time.Now()
	return func(err error) bool { return (limit == 0 || time.Since(start) < limit) && handle(err) }
}
