// Command bench compares three-node clusters of several systems on the same disk: licet, etcd, and optionally an
// earlier release of licet. Each system runs a series of workloads, called loads.
//
// It prints medians and ratios; only the ratios carry over to another machine. It is a module of its own, so that the
// product does not depend on etcd.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"time"
)

type settings struct {
	rounds int
	// duration is how long most loads last.
	duration time.Duration
	// desktops is the number of simulated desktops, and leases the number of leases whose memory is measured.
	desktops, leases int
	// jobs is the number of jobs in the company's queue.
	jobs int
	// The filters select systems and loads by name. If they are nil, all systems run the loads that are compared.
	systemFilter, loadFilter *regexp.Regexp
	dir                      string
	csv, chart               string
	// programs has the paths of the licet executables, under the keys licetName and earlierName.
	programs map[string]string
	// far puts the nodes at far sites, which lines then connects.
	far   bool
	lines *lines
}

// useQuickMode runs every load briefly, to check that it works and loses nothing. The rates are then meaningless.
func (s *settings) useQuickMode() {
	s.duration = 300 * time.Millisecond
	s.desktops = 200 // fewer would need a shorter lease than licet grants
	s.leases = 2000
	s.jobs = min(s.jobs, 1000)
	if s.loadFilter == nil {
		s.loadFilter = regexp.MustCompile("") // matches every load
	}
}

// defineFlags defines the flags that are stored in the settings.
func (s *settings) defineFlags() {
	flag.BoolVar(&s.far, "far", false, "put 20 to 300 ms between the nodes; needs iproute2 and /dev/net/tun")
	flag.IntVar(&s.rounds, "rounds", 1, "how often each load is measured")
	flag.DurationVar(
		&s.duration,
		"time",
		10*time.Second,
		"how long a load lasts; the checkouts of 256 callers last four times as long",
	)
	flag.IntVar(
		&s.desktops,
		"desktops",
		5000,
		"how many desktops there are; fewer renew more often, and are measured sooner",
	)
	flag.IntVar(&s.jobs, "jobs", 10_000, "how many jobs wait in the company's queue")
	flag.Func(
		"only",
		"measure only systems whose names match this `expression`, of "+strings.Join(systems, "; "),
		regexpFlag(&s.systemFilter),
	)
	flag.Func("load",
		"measure the loads whose names match this `expression`; repeat it for more; a dot is all (default: those that are compared)",
		regexpFlag(&s.loadFilter))
	flag.StringVar(
		&s.dir,
		"dir",
		"",
		"where nodes keep their data (default: a new temporary directory, removed at the end)",
	)
	flag.StringVar(&s.csv, "csv", "", "write every sample into this `file`")
	flag.StringVar(&s.chart, "picture", "", "draw the rates into this `file`, as SVG")
}

func main() {
	s := settings{leases: 80_000}
	etcdNumber := flag.Int("serve-etcd", -1, "serve node `N` of etcd; for the program itself")
	s.defineFlags()
	program := flag.String(
		"program",
		"",
		"the licet to measure, a `file` or commit (default: built from the tree around this module)",
	)
	earlier := flag.String("beside", "", "an earlier release to compare with, a `commit` or file")
	quick := flag.Bool(
		"quick",
		false,
		"look only whether everything works and nothing is lost: all loads, for a moment",
	)
	flag.Parse()
	if *quick {
		s.useQuickMode()
	}
	var err error
	if *etcdNumber >= 0 {
		// The benchmark starts each node of etcd by running this same program with -serve-etcd.
		err = serveEtcd(s.dir, *etcdNumber, flag.Args())
	} else {
		ctx, cancel := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
		err = s.run(ctx, *program, *earlier)
		cancel()
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

// regexpFlag parses a flag that may be repeated, into an expression that matches any of its values.
func regexpFlag(into **regexp.Regexp) func(string) error {
	return func(text string) (err error) {
		if *into != nil {
			text = (*into).String() + "|" + text
		}
		*into, err = regexp.Compile(text)
		return err
	}
}

// run runs all rounds and prints the results. program and earlier each name an executable, or a commit to build.
func (s settings) run(ctx context.Context, program, earlier string) (err error) {
	if s.dir == "" {
		if s.dir, err = os.MkdirTemp("", "bench"); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, os.RemoveAll(s.dir)) }()
	}
	// The path must be absolute, because each node has its own working directory.
	if s.dir, err = filepath.Abs(s.dir); err != nil {
		return err
	}
	s.programs = map[string]string{}
	s.programs[licetName], err = findOrBuildProgram(ctx, program, filepath.Join(s.dir, licetName+".bin"))
	if err != nil {
		return err
	}
	if earlier != "" {
		s.programs[earlierName], err = findOrBuildProgram(ctx, earlier, filepath.Join(s.dir, earlierName+".bin"))
		if err != nil {
			return err
		}
	}
	if s.far && os.Getenv(privateVariable) == "" {
		return runInPrivateNetwork(ctx, "-program", s.programs[licetName], "-beside", s.programs[earlierName])
	}
	return s.runRounds(ctx)
}

func (s settings) runRounds(ctx context.Context) (err error) {
	if s.far {
		if s.lines, err = openLines(ctx); err != nil {
			return err
		}
	}
	var all results
	for round := 1; round <= s.rounds; round++ {
		if err = s.runRound(ctx, round, &all); err != nil {
			// The samples that were taken before the failure are still printed.
			err = fmt.Errorf("round %d: %w", round, err)
			break
		}
	}
	all.print(os.Stdout)
	all.printRatios(os.Stdout)
	if s.csv != "" {
		err = errors.Join(err, all.writeCSV(s.csv))
	}
	if s.chart != "" {
		err = errors.Join(err, all.writeChart(s.chart))
	}
	return err
}
