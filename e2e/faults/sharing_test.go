//go:build suites && linux

package faults

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

// sharingScript locks a file while it runs, and counts the locked files of its POOL. The programs of one OWNER share a
// seat, up to SESSIONS of them, and the pool has one seat.
const sharingScript = `exec 8>"$POOL.turn" 9>"$POOL.runs.$OWNER.$0"
flock 8
flock 9
seats=$(for file in "$POOL".runs.*; do flock -n "$file" true || echo "${file%.*}"; done |
	uniq -c | awk -v most="$SESSIONS" '{ n += int(($1 + most - 1) / most) } END { print n }')
exec 8>&-
[ "$seats" = 1 ] || { echo "the seat is in use twice" >&2; exit 1; }
touch "$0.started"
until [ -e "$0.quit" ]; do sleep 0.2 9>&-; done`

// sharedSeat is the only seat of a pool, which is named after what its contract counts. Tom's job and editor share it
// on his laptop at Lyon.
type sharedSeat struct {
	*twoSites
	pool string
	// sessions is the contract's limit, or 0.
	sessions    int
	job, editor *runningJob
}

func (s *twoSites) buySharedSeat(kind string, sessions int) *sharedSeat {
	// A limit on moves locks the borrowed seat, although the test gives its host another name (K12).
	terms := fmt.Sprintf("products:\n  %s: {model: floating, quantity: 1, seat: %[1]s, sessions: %d, "+
		"borrow: {days: 7, moves: 9}}\n", kind, sessions)
	if _, err := s.c.Client.PutContract(s.t.Context(), s.c.Sign(ContractYAML(kind, 1, 1)+terms)); err != nil {
		s.t.Fatal(err)
	}
	const pool = "{name: %s, contract: %[1]s, size: 1, ttl_min: 10, ttl_default: 30, ride_out: 14400, " +
		"products: {%[1]s: {max_checkout_days: 7}}}"
	s.c.Fails(0, "pool", "apply", s.c.Write(kind+".yaml", fmt.Sprintf(pool, kind)))
	s.c.Fails(0, "pool", "activate", kind)
	return &sharedSeat{twoSites: s, pool: kind, sessions: sessions}
}

func (x *sharedSeat) envOf(user string) []string {
	return append(slices.Clone(x.env), "XDG_CONFIG_HOME="+x.c.Path(user),
		"POOL="+x.pool, "OWNER="+user, fmt.Sprint("SESSIONS=", cmp.Or(x.sessions, 99)))
}

// try starts a program, and returns once it runs or was denied. The script says whether it was right to run.
func (x *sharedSeat) try(tool string, at *Node, user string) *runningJob {
	x.t.Helper()
	j := x.launchBy(launcher{tool, sharingScript, x.envOf(user)}, at.Host, x.pool,
		"--user", user, "--client", user+"-pc", "--wait", "0", "--endpoints", x.endpointsAt(at))
	x.awaitDecision(j)
	if said := x.said(j); strings.Contains(said, "in use twice") {
		x.t.Fatalf("want one seat of %s in use, but %s at %s has a second:\n%s", x.pool, user, at.ID, said)
	}
	return j
}

func (x *sharedSeat) mustRun(tool string, at *Node, user string) *runningJob {
	x.t.Helper()
	j := x.try(tool, at, user)
	if err := x.hasStarted(j); err != nil {
		x.t.Fatalf("want a seat of %s for %s: %v", x.pool, user, err)
	}
	return j
}

// overVPN runs licet-seat for Tom, with a connection to Paris that his programs don't have.
func (x *sharedSeat) overVPN(args ...string) {
	x.t.Helper()
	args = append(args, x.pool, "--user", "tom", "--client", "tom-pc", "--endpoints", x.paris.URL())
	if code, out, errs := RunBy(x.t, SeatProgram(x.t), x.envOf("tom"), args...); code != 0 {
		x.t.Fatalf("licet-seat %s: status %d\n%s%s", args, code, out, errs)
	}
}

// borrow also starts a third program, which fits on the seat only if the contract has no limit.
func (x *sharedSeat) borrow() {
	x.overVPN("borrow", "--days", "1")
	if x.sessions == 0 {
		x.finish(x.mustRun(SeatProgram(x.t), x.lyon, "tom"))
	} else {
		x.try(SeatProgram(x.t), x.lyon, "tom")
	}
}

func (x *sharedSeat) giveBack() {
	x.finish(x.editor)
	x.overVPN("return")
}

// K9, K14, R7, S4: while Lyon is isolated, Tom borrows and returns his shared seats, Eve is blocked on a standby seat,
// Lyon's node restarts, and a backup is restored. The seed decides the order, and the contracts' limits.
func TestFaultSiteSharesSeats(t *testing.T) {
	SeatProgram(t)
	s := startTwoSites(t)
	draw := rand.New(rand.NewPCG(*faultSeed, 0))
	var shared []*sharedSeat
	limits := draw.Perm(3)
	for i, kind := range []string{"person_machine", "person", "machine"} {
		shared = append(shared, s.buySharedSeat(kind, []int{0, 2, 2}[limits[i]]))
	}
	// One backup lacks all leases, and the other has those that were granted before the partition.
	restoreOlder := s.c.BackUp()
	var stories [][]func()
	for _, x := range shared {
		x.job, x.editor = x.mustRun(Program, s.lyon, "tom"), x.mustRun(SeatProgram(t), s.lyon, "tom")
		stories = append(stories, []func(){x.borrow, x.giveBack})
	}
	atParis := []*runningJob{s.mustStart(s.paris, "desks", "pierre"), s.mustStart(s.paris, "desks", "paul")}
	restoreNewer := s.c.BackUp()
	lost := s.links()[draw.IntN(3)]
	s.isolate(lost)
	s.c.WaitReady(s.paris, s.c.Node("bordeaux"))
	eve, cat := s.mustStart(s.lyon, "desks", "eve"), s.mustStart(s.lyon, "desks", "cat")
	stories = append(stories, []func(){restoreOlder}, []func(){restoreNewer},
		[]func(){func() { s.c.On(s.paris, "person", "block", "eve") }},
		[]func(){func() { s.lyon.Kill(); s.lyon.Start(); s.isolate(lost) }})

	for len(stories) > 0 {
		i := draw.IntN(len(stories))
		stories[i][0]()
		stories[i] = stories[i][1:]
		if len(stories[i]) == 0 {
			stories = slices.Delete(stories, i, i+1)
		}
		s.mustBeDenied(s.paris, "desks", "bob")
		for _, x := range shared {
			x.try(Program, s.paris, "bob")
		}
	}

	s.heal(cat, shared[0].job, shared[1].job, shared[2].job)
	eve.excuses = []string{"Blocked"}
	s.judge(eve)
	s.finish(append(atParis, cat)...)
	for _, x := range shared {
		x.try(Program, s.paris, "bob")
		s.finish(x.job)
		s.finish(x.mustRun(Program, s.paris, "bob"))
	}
	s.awaitIdlePool()
}
