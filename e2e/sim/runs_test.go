package sim

import (
	"bytes"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/e2e/seed"
)

var (
	seedsFlag  = flag.Uint64("seeds", 0, "how many seeds to run; without this and -for, two short ones")
	forFlag    = flag.Duration("for", 0, "run seeds for this long, instead of a number of them")
	fromFlag   = flag.Uint64("from", seed.Value(), "the first seed; 0 draws a fresh one")
	failedFlag = flag.Bool("failed", false, "also run the seeds in "+failedSeeds)
	retryFlag  = flag.Uint64("retry", 0, "run this seed alone, again and again until it fails")
	timesFlag  = flag.Int("times", 20, "how often -retry runs its seed at most")
	soakFlag   = flag.Bool("soak", false, "have loads of all kinds, on all processors")
)

// shortSpan is the span of seeds that run with all other tests.
const shortSpan = 10 * time.Second

// failedSeeds lists the runs that found a bug: on each line the seed, the load and the bug.
const failedSeeds = "testdata/failed.txt"

// run decides the plan of a simulation: its nodes, its faults and its clients' random numbers. It does not decide the order of
// goroutines, so the same run takes a different course each time.
type run struct {
	seed uint64
	load load
	span time.Duration
	keep string
}

// String is the command that tries the run again.
func (r run) String() string {
	flags := ""
	if r.load.name != "busy" {
		flags += " -load=" + r.load.name
	}
	if r.span != r.load.span {
		flags += " -span=" + r.span.String()
	}
	if r.keep != "all" {
		flags += " -keep=" + r.keep
	}
	if flags != "" {
		flags = fmt.Sprintf(" SIMFLAGS='%s'", flags[1:])
	}
	return fmt.Sprint("make sim SEED=", r.seed, flags)
}

// chosen is a run of a seed, as the flags have it.
func chosen(t *testing.T, seed uint64) run {
	t.Helper()
	l := loads["busy"]
	switch {
	case *loadFlag != "":
		var known bool
		l, known = loads[*loadFlag]
		if !known {
			t.Fatalf("there is no load %q", *loadFlag)
		}
	case *soakFlag:
		l = soaked(seed)
	}
	r := run{seed, l, l.span, *keepFlag}
	if *spanFlag != 0 {
		r.span = *spanFlag
	}
	return r
}

// result is what the process of a seed said.
type result struct {
	run
	failed bool
	output string
	// journal has all events and the nodes' logs.
	journal string
	faults  int
	lasted  time.Duration
}

// summaryOf matches the line with which a run ends, unless it panics or hangs.
var summaryOf = regexp.MustCompile(`(?m)^seed \d+: \d nodes, (\S+) of virtual time .* (\d+) faults: `)

// mostTime is how long a seed may take; most take seconds. A run that hangs ends then, with the stacks of its goroutines.
const mostTime = 10 * time.Minute

// runSeed runs a seed with this program.
func runSeed(t *testing.T, r run) result {
	t.Helper()
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	return runSeedOf(t, program, mostTime, r)
}

// runSeedOf runs a seed in a process of its own, so that a panic or a hang ends that seed alone.
func runSeedOf(t *testing.T, program string, most time.Duration, of run) result {
	t.Helper()
	c := exec.CommandContext(t.Context(), program, "-test.run=^TestSeed$", "-test.timeout="+most.String(),
		"-seed="+strconv.FormatUint(of.seed, 10), "-load="+of.load.name, "-span="+of.span.String(), "-keep="+of.keep)
	c.Dir = workDir(t)
	defer os.RemoveAll(c.Dir)
	// With one processor, and a fixed seed for Raft's timeouts, two runs of a seed begin alike. Collecting garbage seldom saves time.
	c.Env = []string{"GOMAXPROCS=1", "GODEBUG=randautoseed=0", "GOGC=400"}
	if of.load.name == "cuts" || of.load.name == "desks" {
		// These runs are so short that fresh memory and the exchange of keys cost most.
		c.Env = []string{"GOMAXPROCS=1", "GODEBUG=randautoseed=0,tlsmlkem=0"}
	}
	output, err := c.CombinedOutput()
	journal, _ := os.ReadFile(filepath.Join(c.Dir, journalFile)) // a process that did not start has none
	r := result{run: of, failed: err != nil, output: string(bytes.TrimSpace(output)), journal: string(journal)}
	switch m := summaryOf.FindStringSubmatch(r.output); {
	case m != nil:
		r.lasted, _ = time.ParseDuration(m[1])
		r.faults, _ = strconv.Atoi(m[2])
	case r.failed:
		r.output += "\n" + err.Error()
	default:
		t.Fatalf("seed %d ran, and said nothing:\n%s", of.seed, r.output)
	}
	return r
}

// workDir makes a directory for a process, in memory if possible.
func workDir(t *testing.T) string {
	t.Helper()
	base := os.TempDir()
	if info, err := os.Stat("/dev/shm"); err == nil && info.IsDir() {
		base = "/dev/shm"
	}
	dir, err := os.MkdirTemp(base, "licet-sim-") //nolint:usetesting // t.TempDir is on disk, and lasts for all seeds
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// TestSim runs a series of seeds, and with -failed those that once found a bug.
func TestSim(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it runs whole simulations")
	}
	if *retryFlag != 0 {
		retry(t, chosen(t, *retryFlag))
		return
	}
	s := &series{from: *fromFlag, end: time.Now().Add(*forFlag), most: math.MaxUint64, sums: map[string]int{}}
	switch {
	case *seedsFlag != 0:
		s.most = *seedsFlag
	case *forFlag == 0:
		s.most = 2
		if *spanFlag == 0 {
			*spanFlag = shortSpan
		}
	}
	if s.from == 0 {
		s.from = 1 + rand.Uint64N(math.MaxUint32) //nolint:forbidigo // -from=0 asks for a fresh seed
	}
	workers := 1
	if *soakFlag {
		workers = runtime.NumCPU()
	}
	t.Run("seeds", func(t *testing.T) {
		if *failedFlag {
			for _, r := range failedBefore(t) {
				t.Run(fmt.Sprint(r.seed), func(t *testing.T) {
					t.Parallel()
					judge(t, runSeed(t, r))
				})
			}
		}
		for range workers {
			t.Run("worker", func(t *testing.T) {
				t.Parallel()
				s.work(t)
			})
		}
	})
	t.Log(s)
}

// retry runs one seed until it fails, or has passed -times times.
func retry(t *testing.T, r run) {
	t.Helper()
	for i := range *timesFlag {
		judge(t, runSeed(t, r))
		if t.Failed() {
			t.Logf("seed %d failed in run %d of at most %d", r.seed, i+1, *timesFlag)
			return
		}
	}
	t.Logf("seed %d passed %d times; each run takes another course, so a rare failure may need more: -times", r.seed, *timesFlag)
}

// failedBefore reads the runs in failedSeeds.
func failedBefore(t *testing.T) (runs []run) {
	t.Helper()
	text, err := os.ReadFile(failedSeeds)
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		var number uint64
		var name string
		_, err := fmt.Sscan(line, &number, &name)
		l, known := loads[name]
		if err != nil || !known {
			t.Fatalf("%s: this line must begin with a seed and a load: %s", failedSeeds, line)
		}
		runs = append(runs, run{seed: number, load: l, span: l.span, keep: "all"})
	}
	return runs
}

// judge fails the test if a seed failed. That course may never come again, so all that the run said is kept in a file.
func judge(t *testing.T, r result) {
	t.Helper()
	if *verbose {
		fmt.Print(r.journal)
	}
	if !r.failed {
		if !*soakFlag {
			t.Log(r.output)
		}
		return
	}
	t.Errorf("%s\n%s\nseed %d failed. To try it again: %s", excerpt(r.journal), r.output[:min(len(r.output), mostSaid)], r.seed, r.run)
	path := filepath.Join(os.TempDir(), fmt.Sprintf("licet-sim-%d-%d.log", r.seed, os.Getpid()))
	if err := os.WriteFile(path, []byte(r.journal+r.output+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Logf("all events and the nodes' logs are in %s", path)
	t.Logf("once the bug is fixed, add this line to e2e/sim/%s: %d %s WHAT IT FOUND", failedSeeds, r.seed, r.load.name)
}

// mostSaid is how many bytes of a failed run's output are printed: after a panic it has the stack of each goroutine.
const mostSaid = 64 << 10
