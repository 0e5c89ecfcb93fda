package clients

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	. "github.com/licet/licet/e2e/harness"
)

// farm is a cluster on which one test starts jobs, with pools of its own.
type farm struct {
	t *testing.T
	c *Cluster
}

// farmJob is a licet run, with what it and its program have written.
type farmJob struct {
	*Process
	t   *testing.T
	dir string
}

// untilEnd is a program that runs until the test lets it end.
const untilEnd = "echo runs; until test -e end; do sleep 0.05; done"

func (f farm) must(_ any, err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

// own makes a pool of own seats.
func (f farm) own(name string, size uint64, change ...func(*apiv1.PoolDefinition)) {
	f.t.Helper()
	d := client.OwnPool(name, size)
	for _, do := range change {
		do(&d)
	}
	f.must(f.c.Client.CreatePool(f.t.Context(), d))
}

// bought makes a pool with the products cad and fem.
func (f farm) bought(d apiv1.PoolDefinition) {
	f.t.Helper()
	d.Contract, d.Products = "farm", map[string]apiv1.PoolProduct{"cad": {}, "fem": {}}
	f.must(f.c.Client.CreatePool(f.t.Context(), d))
	f.must(f.c.Client.ActivatePool(f.t.Context(), d.Name))
}

// occupy has ann hold seats until the function is called.
func (f farm) occupy(ask apiv1.Checkout) (release func()) {
	f.t.Helper()
	ask.User, ask.Client = "ann", "ws-1"
	seat, err := f.c.Client.Hold(f.t.Context(), ask)
	f.must(nil, err)
	f.t.Cleanup(func() { seat.Close() })
	return func() { f.must(nil, seat.Close()) }
}

// token returns the variable that makes a job use a new client's token.
func (f farm) token(user string, pools ...string) string {
	f.t.Helper()
	a, err := f.c.Client.CreateToken(f.t.Context(),
		apiv1.TokenCreation{Name: pools[0] + user, Role: "client", Pools: pools, User: user})
	f.must(nil, err)
	return "LICET_TOKEN=" + a.Value.Token
}

func (f farm) wantLeases(pool string, want int) []apiv1.Lease {
	f.t.Helper()
	a, err := f.c.Client.Leases(f.t.Context(), client.LeasePage{Pool: pool})
	f.must(nil, err)
	if len(a.Value.Leases) != want {
		f.t.Fatalf("pool %s has %d leases instead of %d", pool, len(a.Value.Leases), want)
	}
	return a.Value.Leases
}

// run starts licet run around a script, in which $LICET is licet.
func (f farm) run(args, script string, env ...string) *farmJob {
	f.t.Helper()
	j := &farmJob{t: f.t, dir: f.t.TempDir()}
	log, err := os.Create(filepath.Join(j.dir, "log"))
	f.must(nil, err)
	defer log.Close()
	cmd := exec.CommandContext(context.Background(), Program,
		append(strings.Fields("run "+args), "--", "sh", "-c", script)...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = j.dir, log, log
	env = append(env, "LICET="+Program, "LICET_ENDPOINTS="+strings.Join(f.c.Endpoints(), ","),
		"LICET_TOKEN_FILE="+f.c.Path("token"))
	j.Process, err = StartProcess("licet run "+args, cmd, env...)
	f.must(nil, err)
	f.t.Cleanup(j.KillAndWait)
	return j
}

func (j *farmJob) log() string {
	text, _ := os.ReadFile(filepath.Join(j.dir, "log"))
	return string(text)
}

// says waits until the log matches.
func (j *farmJob) says(pattern string) *farmJob {
	j.t.Helper()
	var wrong error
	Eventually(j.t, j.Name, func() error {
		alive := j.Alive()
		wrong = nil
		if !regexp.MustCompile("(?s)" + pattern).MatchString(j.log()) {
			wrong = fmt.Errorf("the log does not match %q:\n%s", pattern, j.log())
		}
		if alive {
			return wrong
		}
		return nil
	})
	if wrong != nil {
		j.t.Fatalf("job %s has exited: %v", j.Name, wrong)
	}
	return j
}

func (j *farmJob) touch(name string) *farmJob {
	j.t.Helper()
	if err := os.WriteFile(filepath.Join(j.dir, name), nil, 0o600); err != nil {
		j.t.Fatal(err)
	}
	return j
}

func (j *farmJob) ends(want int) *farmJob {
	j.t.Helper()
	Eventually(j.t, j.Name+" ends", func() error {
		if j.Alive() {
			return errors.New(j.log())
		}
		return nil
	})
	if got := j.ExitCode(); got != want {
		j.t.Fatalf("%s: exit code %d instead of %d:\n%s", j.Name, got, want, j.log())
	}
	return j
}

// TestJobsWait: which seats a job takes in which order, and what its log says of that.
func TestJobsWait(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, Setup{Nodes: Sites[:1]})
	contract := c.Sign(ContractYAML("farm", 1, 1) +
		"products:\n  cad: {model: floating, quantity: 9}\n  fem: {model: floating, quantity: 9}\n")
	farm{t, c}.must(c.Client.PutContract(t.Context(), strings.TrimSpace(contract)))
	for name, test := range map[string]func(farm){
		"log": farm.testLog, "refusals": farm.testRefusals, "names": farm.testNames, "priority": farm.testPriority,
		"nested": farm.testNested, "nested behind a ticket": farm.testNestedBehindATicket,
		"suspended and watched": farm.testSuspendedAndWatched,
		"order":                 farm.testOrder, "one pool": farm.testOnePool, "suspended": farm.testSuspended, "revoked": farm.testRevoked,
		"suspended, second seat": farm.testSuspendedSecondSeat,
		"other rig":              farm.testOtherRig, "deleted": farm.testDeleted, "offered": farm.testOffered,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(farm{t, c})
		})
	}
}

func (f farm) testLog() {
	f.own("log", 1)
	f.run("log", "true").ends(0).says(`^$`)
	first := f.run("log --user ci --client runner-1", untilEnd, "CI_JOB_URL=https://ci.example/jobs/17").says("runs")
	const waits = `^note: waiting for a seat: position \d in the queue\nnote: pool log has 1 of 1 seats in use\n`
	const holder = `note: ci on runner-1 has had seat 1 of log for [^\n]+, https://ci.example/jobs/17\n`
	operator := f.run("log", "true").says(waits + holder)
	same := f.run("log --user ci", "true", f.token("ci", "log")).says(waits + holder)
	others := []*farmJob{
		f.run("log", "true", f.token("", "log")).says(waits),
		f.run("log --user bob", "true", f.token("bob", "log")).says(waits),
	}
	first.touch("end").ends(0)
	for _, j := range append(others, operator, same) {
		j.ends(0).says(`note: got seat 1 of log after [^\n]+ \(lease \d+\)\n$`)
	}
	for _, j := range others {
		if strings.Contains(j.log(), "runner-1") {
			f.t.Errorf("a client's token has learnt of others:\n%s", j.log())
		}
	}
}

func (f farm) testRefusals() {
	f.bought(apiv1.PoolDefinition{Name: "desk", Size: 1})
	f.bought(apiv1.PoolDefinition{Name: "staff", Size: 1, Restriction: &apiv1.Restriction{IncludeDomains: []string{"acme.example"}}})
	f.own("busy", 1)
	f.occupy(apiv1.Checkout{Pool: "desk", Product: "cad"})
	f.occupy(apiv1.Checkout{Product: "busy"})
	f.run("desk cad", "true").ends(3).says(`Pool desk has 1 of 1 seats in use\. .*no queue`)
	f.run("busy --wait 1s", "true").ends(3).says(`no seat became free within 1s: pool busy has 1 of 1 seats in use`)
	f.run("staff cad --user bob", "true").ends(3).says(`bob is not an e-mail address.*--user`)
	f.run("desk sh", "true").ends(4).says(`If sh is the program, write -- before it`)
	f.run("dsek cad", "true", f.token("", "desk")).ends(3).says(`not valid for pool dsek, only for desk`)
	f.run("desk cad --user bob", "true", f.token("ci", "desk")).ends(3).
		says(`for the user ci, but the seat was requested for bob.*--user ci`)
}

func (f farm) testNames() {
	f.own("named", 2, func(d *apiv1.PoolDefinition) {
		d.Seats = []apiv1.OwnSeat{
			{Number: 1, Name: "rig-a", Values: map[string]string{"address": "192.0.2.1"}},
			{Number: 2, Name: "rig-b", Values: map[string]string{"address": "192.0.2.2"}},
		}
	})
	const show = `echo "$LICET_SEAT $LICET_SEAT_NAME $LICET_SEAT_VALUE_ADDRESS"`
	f.run("named --seat rig-b", show).ends(0).says(`got seat rig-b of named immediately.*\n2 rig-b 192.0.2.2\n$`)
	f.run("named --count 2", show).ends(0).says(`\n1,2 rig-a,rig-b 192.0.2.1\n192.0.2.2\n$`)
	f.run("named --seat rig-z", show).ends(4).says(`rig-z.*licet pool seat list named`)
	f.run("named --seat rig-a", `$LICET run named --seat rig-a -- true`).ends(3).says(`inside a job that already holds`)
	release := f.occupy(apiv1.Checkout{Product: "named", Seat: "rig-b"})
	j := f.run("named --seat rig-a", `$LICET run named --seat rig-b -- sh -c '`+show+`'`).
		says(`waiting for seat rig-b of named.*ann on ws-1 has had seat rig-b`)
	release()
	j.ends(0).says(`\n2 rig-b 192.0.2.2\n$`)
}

func (f farm) testPriority() {
	f.own("urgent", 1, func(d *apiv1.PoolDefinition) { d.MaxHeadStart = 3600 })
	release := f.occupy(apiv1.Checkout{Product: "urgent"})
	f.run("urgent --priority 2h", "true").ends(3).says("--max-head-start")
	early := f.run("urgent", "true").says("position 1")
	urgent := f.run("urgent --priority 1h", untilEnd).says("position 1")
	early.says("position 2")
	release()
	urgent.says("runs").touch("end").ends(0)
	early.ends(0)
}

func (f farm) testNested() {
	f.own("nest", 2)
	const inner = `$LICET run nest -- sh -c 'echo inner $LICET_SEAT'`
	const refusal = `inside a job that already holds the seats it needs from pool nest`
	token := f.token("", "nest")
	f.run("nest", inner, token).ends(0).says(`^inner 2\n$`)
	f.run("nest --count 2", inner, token).ends(3).says(refusal)
	f.run("nest", `$LICET run nest -- `+inner).ends(3).says(refusal)
	f.run("nest --count 2", `$LICET run nest --wait 0 -- true`).ends(3).says(refusal)
	// Somebody else's seat comes back, so the job waits for that.
	release := f.occupy(apiv1.Checkout{Product: "nest"})
	f.run("nest", `$LICET run nest --count 2 -- true`, token).ends(3).says(refusal)
	j := f.run("nest", inner, token).says("in use")
	release()
	j.ends(0).says(`inner 1\n$`)
	// A helper that has outlived its job still has the variable.
	stale := strings.TrimSpace(f.run("nest --count 2", `echo "LICET_HELD=$LICET_HELD"`).ends(0).log())
	release = f.occupy(apiv1.Checkout{Product: "nest", Count: 2})
	j = f.run("nest", "true", stale).says("ann on ws-1")
	release()
	j.ends(0)
}

// A seat is free, but kept for a ticket that waits for the outer job's, too.
func (f farm) testNestedBehindATicket() {
	f.own("behind", 2)
	outer := f.run("behind", untilEnd+"; $LICET run behind -- true").says("runs")
	both := f.run("behind --count 2", "true").says("position 1")
	outer.touch("end").ends(3).says("inside a job that already holds")
	both.ends(0)
}

func (f farm) testOrder() {
	f.own("db", 1)
	f.own("phone-x", 3)
	release := f.occupy(apiv1.Checkout{Product: "db"})
	f.run("db --also phoen", "true").ends(4).says(`^licet: Product phoen is not in any pool`)
	j := f.run("phone-x --count 2 --also db",
		`echo $LICET_SEAT $LICET_OF_PHONE_X_SEAT $LICET_OF_DB_SEAT $LICET_OF_DB_POOL`).says("waiting for a seat of db")
	f.wantLeases("phone-x", 0)
	release()
	j.ends(0).says(`\n1,2 1,2 1 db\n$`)

	f.occupy(apiv1.Checkout{Product: "phone-x"})
	f.run("db --also phone-x/phone-x=3 --wait 0", "true").ends(3).says("are free in pool phone-x")
	f.run("db --also phone-x=3 --wait 1s", "true").ends(3).says("no seat became free within 1s")
	f.wantLeases("db", 0)
	j = f.run("db --also phone-x=3", "true").says("waiting for a seat of phone-x")
	f.run("db", "true").ends(0)
	f.must(nil, j.Signal(syscall.SIGTERM))
	j.ExitCode()
	f.wantLeases("db", 0)
}

// Two jobs each need both of the pool's seats.
func (f farm) testOnePool() {
	f.bought(apiv1.PoolDefinition{Name: "suite", Size: 2, QueueLimit: 9})
	f.run("suite cad --count 2 --also suite/fem", "true").ends(3).says("too small")
	release := f.occupy(apiv1.Checkout{Pool: "suite", Product: "cad", Count: 2})
	a := f.run("suite cad --also suite/fem", "true").says("position 1")
	b := f.run("suite fem --also suite/cad", "true").says("position 3")
	release()
	a.ends(0)
	b.ends(0)
}

func (f farm) testSuspended()           { f.suspendWith("a-db", "a-rig") }
func (f farm) testSuspendedSecondSeat() { f.suspendWith("c-rig", "c-db") }

// While a job is suspended, somebody takes one of its seats. The job doesn't keep the other one while it waits.
func (f farm) suspendWith(lapses, stays string) {
	f.own(lapses, 1, func(d *apiv1.PoolDefinition) { d.TTLMin, d.TTLDefault = 10, 10 })
	f.own(stays, 1)
	j := f.run(stays+" --also "+lapses, untilEnd).says("runs")
	f.must(nil, j.Signal(syscall.SIGSTOP))
	release := f.occupy(apiv1.Checkout{Product: lapses, Queue: true})
	f.must(nil, j.Signal(syscall.SIGCONT))
	f.run(stays, "true").ends(0)
	release()
	j.says("has a seat again")
	f.wantLeases(lapses, 1)
	f.wantLeases(stays, 1)
	j.touch("end").ends(0)
}

// O4: a suspended job keeps the only seat of a watched server, and goes on although its lease has expired.
func (f farm) testSuspendedAndWatched() {
	see := func(holders ...apiv1.ObservedHolder) {
		feature := apiv1.ObservedFeature{Name: "mesh", Issued: 1, InUse: uint64(len(holders)), Holders: holders}
		f.must(f.c.Client.Observe(f.t.Context(),
			apiv1.Observation{Server: "cae", Features: []apiv1.ObservedFeature{feature}}))
	}
	see()
	d := client.OwnPool("cae.mesh", 1)
	d.Products, d.TTLMin, d.TTLDefault = map[string]apiv1.PoolProduct{"mesh": {}}, 10, 10
	f.must(f.c.Client.ReplacePool(f.t.Context(), d))
	j, line := f.run("cae.mesh mesh --user farm --client n1", untilEnd).
		says("runs"), apiv1.ObservedHolder{User: "farm", Client: "n1", Seats: 1}
	see(line)
	f.must(nil, j.Signal(syscall.SIGSTOP))
	Eventually(f.t, "its lease has run out", func() error {
		if !f.wantLeases("cae.mesh", 1)[0].Outside {
			return errors.New("it is still there")
		}
		return nil
	})
	f.must(nil, j.Signal(syscall.SIGCONT))
	see(line)
	f.wantLeases("cae.mesh", 1)
	// The other server granted the seat, so the job also outlasts the pool.
	f.must(f.c.Client.DeletePool(f.t.Context(), "cae.mesh", true))
	j.touch("end").ends(0)
}

// The loss of one seat ends the job, and all go back.
func (f farm) testRevoked() {
	f.own("b-db", 1)
	f.own("b-rig", 1, func(d *apiv1.PoolDefinition) { d.TTLMin, d.TTLDefault = 10, 10 })
	j := f.run("b-db --also b-rig", untilEnd).says("runs")
	f.must(f.c.Client.Revoke(f.t.Context(), f.wantLeases("b-rig", 1)[0].ID, "it smokes"))
	j.ends(9).says("it smokes")
	f.wantLeases("b-db", 0)
}

// rigs makes a pool of named seats with the shortest TTL.
func rigs(pool string, names ...string) apiv1.PoolDefinition {
	d := client.OwnPool(pool, uint64(len(names)))
	d.TTLMin, d.TTLDefault = 10, 10
	for _, name := range names {
		d.Seats = append(d.Seats, apiv1.OwnSeat{Name: name})
	}
	return d
}

// A suspended job waits for its rig by name, and doesn't take the one that has got its number.
func (f farm) testOtherRig() {
	f.must(f.c.Client.CreatePool(f.t.Context(), rigs("swap", "t1", "t2")))
	gone, broken := f.run("swap", untilEnd).says("runs"), f.run("swap", untilEnd).says("runs")
	f.must(nil, errors.Join(gone.Signal(syscall.SIGSTOP), broken.Signal(syscall.SIGSTOP)))
	f.run("swap --count 2", "true").ends(0)
	d := rigs("swap", "new", "t2", "t1")
	d.Seats[0].Number, d.Seats[1].OutOfService, d.Seats[2].Number = 1, new("it smokes"), 3
	f.must(f.c.Client.ReplacePool(f.t.Context(), d))
	f.must(nil, errors.Join(gone.Signal(syscall.SIGCONT), broken.Signal(syscall.SIGCONT)))
	gone.ends(9).says(`had seat 1 \(t1\) of swap, and would now get seat 3 \(t1\)`)
	broken.says("waiting for seat t2 of swap.*it smokes")
}

func (f farm) testDeleted() {
	f.must(f.c.Client.CreatePool(f.t.Context(), rigs("doomed", "d1")))
	runs := f.run("doomed", untilEnd).says("runs")
	waits := f.run("doomed", "true", f.token("", "doomed")).says("in use")
	f.must(f.c.Client.DeletePool(f.t.Context(), "doomed", true))
	waits.ends(4).says("While the job was waiting, pool doomed was deleted")
	runs.ends(9).says("pool doomed was deleted")
}

// A seat that is kept for a ticket is not in use.
func (f farm) testOffered() {
	f.own("kept", 1)
	release := f.occupy(apiv1.Checkout{Product: "kept"})
	f.must(f.c.Client.Checkout(f.t.Context(),
		apiv1.Checkout{Product: "kept", User: "bob", Client: "ws-2", Queue: true}))
	release()
	f.run("kept", "true").says("0 of 1 seats in use, and 1 offered")
}
