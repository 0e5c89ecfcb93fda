package seats

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/online/seatrequest"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/names"
)

const aboutOptionalLease = "You can leave out LEASE if the handle comes from `licet checkout --handle-file`."

// Lease is `licet lease`.
func Lease() *cli.Command {
	return command.Group("lease", "see who has seats, and end somebody's session",
		command.Verb{
			Name: "list", Usage: "list who has seats, in all pools or for one pool or product",
			Empty: command.Empty{
				Items: "seats in use",
				Next:  "`licet run PRODUCT -- PROGRAM` runs a program with a seat.",
			},
			Args: []string{"[POOL]"}, Run: leaseList,
			Flags: command.ViewFlags(
				command.StringFlag("pool", "list only the leases in `POOL`"),
				command.StringFlag("user", "list only the leases of `USER`"),
				command.StringFlag("project", "list only the connections to `PROJECT`")),
		}.Command(),
		command.Verb{
			Name:  "show",
			Usage: "show a lease",
			Args:  []string{"[LEASE]"},
			Flags: command.ViewFlags(handleFlag()),
			Run:   command.WithArg(readLease, leaseShow),
			About: aboutOptionalLease,
		}.Command(),
		command.Verb{
			Name: "renew", Usage: "renew a lease", Args: []string{"[LEASE]"},
			Run:   command.WithArg(readLease, leaseRenew),
			About: aboutOptionalLease,
			Flags: command.WriteFlags(
				handleFlag(),
				command.StringFlag("ttl", "keep the seats for `DURATION` without a renewal (default: as before)"),
				command.StringFlag("idle", "report that the program has been idle for `DURATION`"),
			),
		}.Command(),
		revokeVerb(),
	)
}

func leaseList(s *command.Session) error {
	pool := s.String("pool")
	hasArgument := len(s.Args) > 0
	if hasArgument {
		if s.IsSet("pool") || s.Args[0] == "" {
			return s.Usagef("name one pool, either as POOL or with --pool")
		}
		pool = s.Args[0]
	}
	all, err := readLeases(s, pool)
	if err != nil {
		return err
	}
	if hasArgument && len(all.Value.Leases) == 0 && !seatrequest.PoolExists(s, pool) {
		// The argument is not a pool, so try it as the name of a product.
		if all, err = leasesOfProduct(s, s.Args[0]); err != nil {
			return err
		}
	}
	if len(all.Value.Leases) == 0 {
		if other := otherSpellingOfUser(s); other != "" {
			s.Note("%s has a seat; did you mean --user %[1]s?", other)
		}
	}
	return s.PrintAnswer(all, func(p *command.Page, list apiv1.LeaseList) {
		p.PrintList(noun.LeaseColumns, list.Leases)
		if noun.MayShareSeats(list.Leases) {
			s.Note("sessions of the same user, host or project can share a seat, so COUNT doesn't add up to the " +
				"seats in use; `licet pool list` shows those")
		}
		if note := noun.SharedLoginNote(list.Leases); note != "" {
			s.Note("%s", note)
		}
	})
}

// otherSpellingOfUser returns a user who has a seat and the same login as --user, such as ann@example.com for ann. It
// returns "" if there is none, or if the caller may not list all leases.
func otherSpellingOfUser(s *command.Session) string {
	typed := names.Key(s.String("user"))
	if typed == "" {
		return ""
	}
	all, err := fetchLeases(s, client.LeasePage{Pool: s.String("pool")})
	if err != nil {
		return ""
	}
	for _, lease := range all.Value.Leases {
		if lease.User != typed && person.NoDomain.Parse(typed).Matches(person.NoDomain.Parse(lease.User)) {
			return lease.User
		}
	}
	return ""
}

// readLeases reads the leases that --user and --project select. An empty pool means all pools.
func readLeases(s *command.Session, pool string) (*client.Answer[apiv1.LeaseList], error) {
	if err := s.CheckNotEmpty("pool", "user", "project"); err != nil {
		return nil, err
	}
	if err := signed.CheckName("--pool", pool); err != nil && pool != "" {
		return nil, s.Usagef("%v", err)
	}
	return fetchLeases(s, client.LeasePage{Pool: pool, User: s.String("user"), Project: s.String("project")})
}

func fetchLeases(s *command.Session, page client.LeasePage) (*client.Answer[apiv1.LeaseList], error) {
	read := func(c *client.Client, after uint64, o []client.ReadOption) (*client.Answer[apiv1.LeaseList], error) {
		page.After = after
		return c.Leases(s.Ctx(), page, o...)
	}
	return s.QueryPages(read).Send()
}

// leasesOfProduct reads the leases of all pools, and keeps those of one product.
func leasesOfProduct(s *command.Session, product string) (*client.Answer[apiv1.LeaseList], error) {
	all, err := readLeases(s, "")
	if err != nil {
		return nil, err
	}
	all.Value.Leases = slices.DeleteFunc(all.Value.Leases, func(x apiv1.Lease) bool { return x.Product != product })
	if len(all.Value.Leases) == 0 {
		s.Note("nobody has a seat of a pool or product called %s", product)
	}
	all.Raw, err = json.Marshal(all.Value) // the JSON output prints Raw, so it must be filtered too
	return all, err
}

func showLease(p *command.Page, x apiv1.Lease) { p.Fields(noun.LeaseColumns.Details(x)...) }

func leaseShow(s *command.Session, lease savedHandle) error {
	read := func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.Lease], error) {
		if lease.secret != "" {
			o = append(o, client.WithHandle(lease.secret))
		}
		return c.Lease(s.Ctx(), lease.id, o...)
	}
	return s.QueryFunc(read).Print(showLease)
}

func leaseRenew(s *command.Session, lease savedHandle) error {
	const maxIdleSeconds = signed.MaxIdleMinutes * 60
	idle, idleErr := s.ScaledFlag("idle", noun.InSeconds, 0, maxIdleSeconds)
	ttl, ttlErr := s.ScaledFlag("ttl", noun.InSeconds, 1, seatrequest.MaxTTL)
	if err := cmp.Or(idleErr, ttlErr); err != nil {
		return err
	}
	if lease.secret == "" {
		return s.Usagef("--handle-file is missing")
	}
	change := apiv1.Renewal{Handle: lease.secret, TTL: ttl, Idle: idle}
	request := s.Change2((*client.Client).RenewWith, lease.id, change)
	return request.Print(func(p *command.Page, renewal apiv1.Renewed) {
		if p.Brief {
			p.Confirm("renew", "lease %d until %s", renewal.Lease, humanize.FormatTime(renewal.Ends))
		} else {
			p.Fields(
				"lease", renewal.Lease,
				"ttl", noun.Seconds(renewal.TTL),
				"renewals", renewal.Renewals,
				"ends", renewal.Ends,
			)
		}
		if renewal.Warned {
			p.Line("The seat is idle, so the lease was not extended. To keep it, renew it without --idle.")
		}
	})
}

func showLeaseEnded(p *command.Page, result apiv1.LeaseEnded) {
	p.Line("%s", describeLeaseEnd(result, p.DryRun))
	if result.Kept {
		p.Line("The seat was shared, and other sessions are still using it.")
	}
}

// describeLeaseEnd says whether a lease has ended, or what its seats are still waiting for.
func describeLeaseEnd(result apiv1.LeaseEnded, dryRun bool) string {
	switch {
	case dryRun:
		return fmt.Sprintf("Lease %d would end.", result.Lease)
	case result.EndsBy != nil: // an isolated node may still be extending the lease
		return fmt.Sprintf("Lease %d will end when %s is reachable again, or at %s at the latest.", result.Lease,
			command.Sanitise(result.WaitsFor), humanize.FormatTime(*result.EndsBy))
	case result.HeldUntil != nil: // the job may still be using a shared resource, such as a test rig
		return fmt.Sprintf("Lease %d has ended. Its seats become free when its job stops or its borrower returns "+
			"them, or at %s at the latest. If nobody is using them, `licet lease revoke %[1]d --force` frees them now.",
			result.Lease, humanize.FormatTime(*result.HeldUntil))
	case result.Already:
		return fmt.Sprintf("Lease %d had already ended.", result.Lease)
	}
	return fmt.Sprintf("Lease %d has ended.", result.Lease)
}

func revokeVerb() *cli.Command {
	return command.Verb{
		Name: "revoke", Usage: "end any user's session, and take back its seat",
		Args: []string{"[LEASE]"}, Run: leaseRevoke,
		Flags: command.WriteFlags(
			command.StringFlag("user", "revoke all leases of `USER`, instead of one LEASE"),
			command.StringFlag("pool", "with --user: revoke only the leases in `POOL`"),
			command.StringFlag("reason", "`TEXT` that tells the user why, and is recorded in the audit trail"),
			command.BoolFlag("force",
				"free a shared resource immediately, even if its job may still be running at an isolated site")),
		About: "LEASE is a number from `licet lease list`. The user's program finds out when it next renews the\n" +
			"lease.\n" +
			"A shared resource goes to the next job only after the current job has stopped or its lease has\n" +
			"expired. With --force, it is free at once, and a job that is still running shares it with the\n" +
			"next one.\n" +
			"If a network partition isolates the lease's home node, the seat stays taken until that node is\n" +
			"reachable again, or the partition grace period is over. --force overrides that for a shared\n" +
			"resource. A vendor's seats can only be freed earlier with `licet cluster mark-down`.\n" +
			"A vendor's borrowed seat is free immediately, but the laptop that borrowed it can keep working\n" +
			"until the borrowing period ends. --dry-run lists the seats that could be in use twice. A borrowed\n" +
			"resource stays taken until the laptop returns it or that period ends, unless you use --force.",
	}.Command()
}

func leaseRevoke(s *command.Session) error {
	switch {
	case len(s.Args) == 0 && !s.IsSet("user"):
		return s.Usagef("LEASE or --user is missing")
	case len(s.Args) == 0:
		return revokeUserLeases(s)
	case s.IsSet("user") || s.IsSet("pool"):
		return s.Usagef("pass either LEASE, or --user with an optional --pool")
	}
	id, err := s.ParseID("LEASE", s.Args[0])
	if err != nil {
		return err
	}
	description := describeLease(s, id)
	answer, err := revokeLease(s, id)
	if e, ok := errors.AsType[*client.Error](err); ok && e.Code == apiv1.CodeLeaseEnded {
		e.Next = "There is nothing left to revoke. `licet lease list` shows who has seats now."
	}
	if err != nil {
		return err
	}
	err = s.PrintAnswer(answer, func(p *command.Page, result apiv1.LeaseEnded) {
		if description != "" && !result.Already {
			p.Confirm("revoke", "%s", description)
		}
		showLeaseEnded(p, result)
	})
	if err == nil {
		noteRevocation(s, answer.Value)
	}
	return err
}

// describeLease says whose lease it is, for a terminal. It returns "" in a pipe, or if the lease can't be read.
func describeLease(s *command.Session, id uint64) string {
	if !s.Short() {
		return ""
	}
	c, err := s.Client()
	if err != nil {
		return ""
	}
	const describeTimeout = 5 * time.Second // the answer is only needed for a message
	ctx, cancel := context.WithTimeout(s.Ctx(), describeTimeout)
	defer cancel()
	answer, err := c.Lease(ctx, id)
	if err != nil {
		return ""
	}
	lease := answer.Value
	holder := humanize.JoinNonEmpty(" on ", lease.User, lease.Client)
	return "the lease of " + holder + " for " + lease.Product + " in pool " + lease.Pool
}

// noteRevocation says which seats a revocation puts at risk, and what --force could not do, or would do.
func noteRevocation(s *command.Session, result apiv1.LeaseEnded) {
	s.NoteRisks(result.AtRisk)
	force := s.Bool("force")
	waitsForSite := result.EndsBy != nil // the seat may still be in use at an isolated site until then
	switch {
	case result.Already: // --force makes no difference
	case waitsForSite && force:
		s.Note("--force can't free the seat of lease %d before %s is reachable: it frees only shared resources. "+
			"If no programs are running at that site, use `licet cluster mark-down %[2]s`", result.Lease,
			result.WaitsFor)
	case waitsForSite:
		s.Note("the seat of lease %d stays taken while %s is isolated. If it is a shared resource whose job has "+
			"stopped and whose runner is paused, `licet lease revoke %[1]d --force` frees it now",
			result.Lease, result.WaitsFor)
	case force:
		s.Note("with --force, a job that is still running on lease %d can share its resource with the next job, "+
			"until it reaches the cluster or its time runs out", result.Lease)
	}
}

func revokeLease(s *command.Session, id uint64) (*client.Answer[apiv1.LeaseEnded], error) {
	revoke := (*client.Client).Revoke
	if s.Bool("force") {
		revoke = (*client.Client).RevokeByForce
	}
	return s.Change2(revoke, id, s.String("reason")).Send()
}

// revokeUserLeases revokes the leases of --user one by one. After a failure, it still prints the leases that it
// has revoked.
func revokeUserLeases(s *command.Session) error {
	if s.IsSet("request-id") {
		return s.Usagef("--request-id can't be used with --user, " +
			"because each lease is revoked in a separate request; it is safe to repeat the command without it")
	}
	leases, err := readLeases(s, s.String("pool")) // it also filters by --user
	if err != nil {
		return err
	}
	if len(leases.Value.Leases) == 0 {
		next := "`licet lease list` shows who has seats."
		if other := otherSpellingOfUser(s); other != "" {
			next = "If you mean " + other + ", pass that name to --user."
		}
		return command.Failf(command.ExitNotFound, next, "%.254s has no matching leases", s.String("user"))
	}
	answers, revokeErr := revokeEachLease(s, leases.Value.Leases)
	if e, ok := errors.AsType[*client.Error](revokeErr); ok && e.Code == apiv1.CodeOutcomeUnknown {
		// The usual advice is to retry with --request-id, which doesn't work with --user.
		e.RequestID = ""
		e.Next = "Run the same command again."
	}
	ended := []apiv1.LeaseEnded{}
	for _, a := range answers {
		ended = append(ended, a.Value)
	}
	printErr := s.PrintValue(map[string]any{"leases": ended}, func(p *command.Page) {
		for i, a := range answers {
			lease := leases.Value.Leases[i]
			p.SafeLine("%s on %s: %s", lease.Product, lease.Client, describeLeaseEnd(a.Value, a.DryRun))
		}
	})
	for _, a := range answers {
		noteRevocation(s, a.Value)
	}
	return cmp.Or(revokeErr, printErr)
}

// revokeEachLease revokes leases in order until one fails, and returns the answers so far. A lease that has ended in
// the meantime counts as a success.
func revokeEachLease(s *command.Session, leases []apiv1.Lease) ([]*client.Answer[apiv1.LeaseEnded], error) {
	var answers []*client.Answer[apiv1.LeaseEnded]
	for _, lease := range leases {
		answer, err := revokeLease(s, lease.ID)
		if client.CodeOf(err) == apiv1.CodeLeaseEnded {
			answer = &client.Answer[apiv1.LeaseEnded]{Value: apiv1.LeaseEnded{Lease: lease.ID, Already: true}}
		} else if err != nil {
			return answers, err
		}
		answers = append(answers, answer)
	}
	return answers, nil
}
