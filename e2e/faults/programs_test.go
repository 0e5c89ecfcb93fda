//go:build suites && linux

package faults

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

// jobScript locks a file for its seat, so that the kernel and not licet says whether a seat is in use twice. A
// vendor's seats have no numbers, so any of the files in SEATS will do. A paused job uses no seat: another job may
// replace its file, and it then has to lock one again. A job runs until its file NAME.quit exists.
const jobScript = `lock() {
	for seat in ${LICET_SEAT:-${SEATS:-a b}}; do
		file=seat.${0%-*}.$seat
		if grep -qs '^State:.[TtD]' "/proc/$(cat "$file" 2>/dev/null)/status"; then rm -f "$file"; fi
		exec 9>>"$file"
		flock -n 9 && echo $$ >"$file" && return
	done
	echo "the seat is in use twice" >&2
	exit 1
}
lock
touch "$0.started"
until [ -e "$0.quit" ]; do
	sleep 0.2 9>&-
	[ "$file" -ef /proc/$$/fd/9 ] || lock
done`

// programs are jobs under licet run, in the pools desks and rigs, which have two seats each. A job may be stopped
// only for a reason that the manual lists, and that the test has given it.
type programs struct {
	c       *Cluster
	env     []string
	reasons []lossReason
	all     []*runningJob
}

type runningJob struct {
	*Process
	name    string
	excuses []string
}

// lossReason is a row of the manual's table.
type lossReason struct {
	name    string
	phrases []string
}

func readLossReasons(t testing.TB) (reasons []lossReason) {
	page, err := os.ReadFile(Source("docs/reference/lost-seats.md"))
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range regexp.MustCompile(`(?m)^\| (.+?) \|.*\| "(.+)" \|$`).FindAllStringSubmatch(string(page), -1) {
		reasons = append(reasons, lossReason{row[1], strings.Split(row[2], `", "`)})
	}
	if len(reasons) == 0 {
		t.Fatal("want a table of reasons in the manual")
	}
	return reasons
}

// newPrograms creates the pools, with a lease time of ttl seconds.
func newPrograms(c *Cluster, ttl int) *programs {
	c.T.Helper()
	contract := c.Sign(ContractYAML("desks", 1, 1) + "products:\n  desks: {model: floating, quantity: 2}\n")
	c.Fails(0, "contract", "apply", c.Write("desks.contract", contract))
	for pool, contract := range map[string]string{"desks": "desks", "rigs": "own:rigs"} {
		const file = "{name: %s, contract: '%s', size: 2, products: {%[1]s: {}}, queue_limit: 9, " +
			"ttl_min: 10, ttl_default: %[3]d}"
		c.Fails(0, "pool", "apply", c.Write(pool+".yaml", fmt.Sprintf(file, pool, contract, ttl)))
		c.Fails(0, "pool", "activate", pool)
	}
	env := []string{"LICET_ENDPOINTS=" + strings.Join(c.Endpoints(), ","), "LICET_TOKEN_FILE=" + c.Path("token")}
	return &programs{c: c, env: env, reasons: readLossReasons(c.T)}
}

// startPrograms fills both pools before nodes and links fail. Such faults can keep a lease from being renewed.
func startPrograms(c *Cluster) *programs {
	p := newPrograms(c, 10)
	for _, pool := range []string{"desks", "desks", "rigs", "rigs"} {
		p.awaitStart(p.start(pool, "Not renewed"))
	}
	p.start("rigs", "Not renewed")
	return p
}

// refill replaces all jobs. Each pool then has a running job on each of two hosts, which shares that host's faults, and
// a job that waits for one of their seats.
func (p *programs) refill(a, b Host) {
	p.finish(p.all...)

	for _, pool := range []string{"desks", "rigs"} {
		for _, host := range []Host{a, b} {
			j := p.launch(host, pool, "--user", p.nextName(pool))
			j.excuses = []string{"Not renewed"}
			p.awaitStart(j)
		}
		p.start(pool, "Not renewed")
	}
}

// start starts a job, which may have to wait for its seat.
func (p *programs) start(pool string, excuses ...string) *runningJob {
	p.c.T.Helper()
	j := p.launch(Host{}, pool, "--user", p.nextName(pool))
	j.excuses = excuses
	Eventually(p.c.T, j.name+" runs or waits", func() error {
		if strings.Contains(p.said(j), "waiting") {
			return nil
		}
		return p.hasStarted(j)
	})
	return j
}

func (p *programs) nextName(pool string) string { return fmt.Sprint(pool, "-", len(p.all)) }

// launch starts licet run on a host, and returns at once.
func (p *programs) launch(on Host, pool string, flags ...string) *runningJob {
	p.c.T.Helper()
	return p.launchBy(launcher{Program, jobScript, p.env}, on, pool, flags...)
}

// launcher is licet or licet-seat, with the script that it runs and its environment.
type launcher struct {
	program, script string
	env             []string
}

func (p *programs) launchBy(by launcher, on Host, pool string, flags ...string) *runningJob {
	t := p.c.T
	t.Helper()
	j := &runningJob{name: p.nextName(pool)}
	errs, err := os.Create(p.c.Path(j.name + ".err"))
	if err != nil {
		t.Fatal(err)
	}
	defer errs.Close()
	args := slices.Concat(on.Enter, []string{by.program, "run", pool, pool}, flags)
	args = append(args, "--", "sh", "-c", by.script, j.name)
	cmd := exec.CommandContext(t.Context(), args[0], args[1:]...)
	cmd.Dir = p.c.Dir
	cmd.Stderr = errs
	j.Process, err = StartProcess(j.name, cmd, by.env...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(j.KillAndWait)
	p.all = append(p.all, j)
	return j
}

func (p *programs) said(j *runningJob) string {
	text, err := os.ReadFile(p.c.Path(j.name + ".err"))
	if err != nil {
		p.c.T.Fatal(err)
	}
	return string(text)
}

func (p *programs) hasStarted(j *runningJob) error {
	_, err := os.Stat(p.c.Path(j.name + ".started"))
	if err != nil {
		return fmt.Errorf("it has not started: %s", p.said(j))
	}
	return nil
}

func (p *programs) awaitStart(j *runningJob) {
	p.c.T.Helper()
	Eventually(p.c.T, j.name+" starts", func() error { return p.hasStarted(j) })
}

// judge waits until a job has ended, and fails if it was stopped, or paused for an outage, without an excuse.
func (p *programs) judge(j *runningJob) {
	t := p.c.T
	t.Helper()
	Eventually(t, j.name+" ends", func() error {
		if j.Alive() {
			return fmt.Errorf("it is still running: %s", p.said(j))
		}
		return nil
	})
	said := p.said(j)
	at := slices.IndexFunc(p.reasons, func(r lossReason) bool {
		return slices.ContainsFunc(r.phrases, func(phrase string) bool { return strings.Contains(said, phrase) })
	})
	switch {
	case j.ExitCode() == 0 && (at < 0 || p.reasons[at].name != "Not renewed"):
	case at < 0:
		t.Fatalf("%s was stopped for a reason that the manual doesn't list:\n%s", j.name, said)
	case !slices.Contains(j.excuses, p.reasons[at].name):
		t.Fatalf("%s was stopped as %q; want only %q:\n%s", j.name, p.reasons[at].name, j.excuses, said)
	}
}

// finish lets jobs come to their end, and judges them.
func (p *programs) finish(jobs ...*runningJob) {
	p.c.T.Helper()
	for _, j := range jobs {
		p.c.Write(j.name+".quit", "")
	}
	for _, j := range jobs {
		p.judge(j)
	}
}
