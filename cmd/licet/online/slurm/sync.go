// Package slurm is `licet slurm sync`, which makes Slurm keep a job pending until its seats are free.
//
// Slurm counts licenses itself, and starts a job if enough of them are neither in use by its jobs nor reserved. It
// doesn't know about seats that are used outside Slurm, so licet reserves those in Slurm. For example, if desktops
// have 3 of 10 seats, licet reserves 3. Lowering Slurm's total instead would make sbatch reject large jobs.
package slurm

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/system/pace"
)

// Command is the group of commands for Slurm.
func Command() *cli.Command {
	return command.Group("slurm", "keep Slurm jobs pending until their licenses are free", command.Verb{
		Name: "sync", Usage: "tell Slurm how many seats are free", BriefInPipes: true,
		Args: []string{"LICENSE..."}, Run: run,
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "interval", Usage: "keep running, and sync every `DURATION`, 1s to 1h"},
			command.DryRunFlag(),
		},
		About: "Each LICENSE is a license in Slurm that stands for the pool of the same name. Write\n" +
			"LICENSE=POOL if the names differ, and LICENSE=POOL/PRODUCT if the pool has several products.\n\n" +
			"The command keeps the seats that Slurm's jobs can't get in a Slurm reservation named\n" +
			"licet-LICENSE. If it can't tell what is free, it reserves the whole license and fails.\n" +
			"Run it as root or as Slurm's user, with a token that has --only slurm. Without a token, it\n" +
			"exits at once and changes nothing. See docs/slurm.md.",
	}.Command())
}

// license is a license in Slurm, with the seats that it stands for and the result of a sync.
type license struct {
	Name    string `json:"license"`
	Pool    string `json:"pool"`
	Product string `json:"product,omitempty"`
	// Total is the license's count in Slurm.
	Total uint64 `json:"total"`
	// Free is the number of seats that licet could grant now.
	Free uint64 `json:"free"`
	// Held is the number of seats that Slurm's running jobs have requested and checked out.
	Held uint64 `json:"held"`
	// Reserved is the size of licet's reservation in Slurm.
	Reserved uint64 `json:"reserved"`
	Note     string `json:"note,omitempty"`
}

func run(s *command.Session) error {
	licenses, err := parseLicenses(s.Args)
	if err != nil {
		return s.Usagef("%v", err)
	}
	interval, err := s.Duration("interval", 0, time.Second, time.Hour)
	if err != nil {
		return err
	}
	// Without credentials no sync can ever succeed, and each one would reserve all licenses.
	pools := newPoolReader(s)
	if pools.fatalErr != nil {
		return pools.fatalErr
	}
	if s.Bool("dry-run") {
		defer s.Note("this was a dry run; nothing was changed")
	}
	if interval > 0 {
		return syncRepeatedly(s, pools, licenses, interval)
	}
	synced, failure := syncAll(s, pools, licenses)
	if err := printLicenses(s, synced); err != nil {
		return err
	}
	return failure
}

// parseLicenses reads arguments of the form LICENSE[=POOL[/PRODUCT]].
func parseLicenses(args []string) (licenses []license, err error) {
	for _, arg := range args {
		parsed, err := parseLicense(arg)
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(licenses, func(l license) bool { return l.Name == parsed.Name }) {
			return nil, fmt.Errorf("the license %s is named twice", parsed.Name)
		}
		licenses = append(licenses, parsed)
	}
	return licenses, nil
}

// parseLicense reads one argument. It checks each name in it, which also keeps out the characters that separate
// values in Slurm's commands.
func parseLicense(arg string) (license, error) {
	name, poolAndProduct, hasPool := strings.Cut(arg, "=")
	// A license from Slurm's database is called NAME@SERVER.
	shortName, server, hasServer := strings.Cut(name, "@")
	if err := signed.CheckName("LICENSE", shortName); err != nil {
		return license{}, err
	}
	if hasServer {
		if err := signed.CheckName("LICENSE", server); err != nil {
			return license{}, err
		}
	}
	if !hasPool {
		poolAndProduct = shortName
	}
	pool, product, hasProduct := strings.Cut(poolAndProduct, "/")
	if err := signed.CheckName("POOL", pool); err != nil {
		return license{}, err
	}
	if hasProduct {
		if err := signed.CheckName("PRODUCT", product); err != nil {
			return license{}, err
		}
	}
	return license{Name: name, Pool: pool, Product: product}, nil
}

// syncRepeatedly syncs until the program is stopped. It prints only what differs from the previous sync.
func syncRepeatedly(s *command.Session, pools *poolReader, licenses []license, interval time.Duration) error {
	var lastSynced []license
	var lastFailure string
	for {
		synced, failure := syncAll(s, pools, licenses)
		if s.Ctx().Err() != nil {
			return nil //nolint:nilerr // a signal is the normal way to end the loop
		}
		if !slices.Equal(synced, lastSynced) {
			if err := printLicenses(s, synced); err != nil {
				return err
			}
		}
		if failure != nil && failure.Error() != lastFailure {
			const noColour = false
			command.PrintError(failure, s.JSON(), noColour, s.Err)
		}
		lastSynced = synced
		lastFailure = fmt.Sprint(failure)
		if !pace.Sleep(s.Ctx(), interval) {
			return nil
		}
		// The token or the connection file may have been replaced.
		pools = newPoolReader(s)
	}
}

// syncAll updates the reservation of each license, and returns the licenses for which that worked.
// A failure of one license doesn't affect the others. It closes pools.
func syncAll(s *command.Session, pools *poolReader, licenses []license) (synced []license, err error) {
	defer pools.close()
	slurm := controller{ctx: s.Ctx(), environ: s.Environ, dryRun: s.Bool("dry-run")}
	totals, err := slurm.totals()
	if err != nil {
		return nil, err
	}
	reservations, err := slurm.reservations()
	if err != nil {
		return nil, err
	}
	var failures []error
	for _, l := range licenses {
		total, known := totals[l.Name]
		if !known {
			next := fmt.Sprintf("Add %s:COUNT to Licenses in slurm.conf, and run `scontrol reconfigure`.", l.Name)
			failures = append(failures, command.Failf(command.ExitNotFound, next, "Slurm has no license %s", l.Name))
			continue
		}
		l.Total = total
		// countSeats fills in l.Free, l.Held and l.Reserved. If it fails, reserve everything, so that no job starts.
		if err := l.countSeats(pools, slurm); err != nil {
			l.Reserved = l.Total
			l.Note = "free seats unknown"
			failures = append(failures, licenseError(l, "can't tell what is free", err))
		}
		if err := slurm.reserve(l.Name, l.Reserved, reservations); err != nil {
			failures = append(failures,
				licenseError(l, "can't update the reservation, so jobs may start too early", err))
			continue
		}
		synced = append(synced, l)
	}
	return synced, joinFailures(failures)
}

// licenseError adds the license to an error, and keeps the error's exit status and next step.
func licenseError(l license, what string, err error) error {
	f, _ := command.AsFailure(err)
	detail := fmt.Sprintf("license %s: %s: %s", l.Name, what, f.Detail)
	return &command.Failure{Exit: f.Exit, Code: f.Code, Detail: detail, Next: f.Next}
}

// joinFailures returns one error with a line for each failure, and the exit status and next step of the first.
func joinFailures(failures []error) error {
	if len(failures) == 0 {
		return nil
	}
	f, _ := command.AsFailure(failures[0])
	return &command.Failure{Exit: f.Exit, Code: f.Code, Detail: errors.Join(failures...).Error(), Next: f.Next}
}

func printLicenses(s *command.Session, licenses []license) error {
	if len(licenses) == 0 {
		return nil
	}
	return s.PrintValue(map[string][]license{"licenses": licenses}, func(p *command.Page) {
		var rows [][]string
		for _, l := range licenses {
			rows = append(rows, []string{
				l.Name, l.Pool,
				fmt.Sprint(l.Total), fmt.Sprint(l.Free), fmt.Sprint(l.Held), fmt.Sprint(l.Reserved), l.Note,
			})
		}
		p.Table([]string{"LICENSE", "POOL", "TOTAL", "FREE", "HELD", "RESERVED", "NOTE"}, rows)
	})
}
