//go:build suites && linux

package faults

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	. "github.com/licet/licet/e2e/harness"
	"github.com/licet/licet/internal/system/pace"
)

// twoSites runs jobs on the hosts of Lyon and Paris, so that a partition separates them as it does the nodes. The pool
// desks has four seats, two of which are standby seats at Lyon.
type twoSites struct {
	*programs
	t           *testing.T
	lab         *lab
	lyon, paris *Node
}

func startTwoSites(t *testing.T) *twoSites {
	l, c := startLabCluster(t, Setup{})
	s := &twoSites{programs: newPrograms(c, 30), t: t, lab: l, lyon: c.Node("lyon"), paris: c.Node("paris")}
	s.env = append(s.env, "SEATS=a b c d", "XDG_CONFIG_HOME="+c.Path("home"))
	s.buy(2, 4)
	c.Fails(0, "pool", "apply", c.Write("desks.yaml", "{name: desks, contract: desks, size: 4, "+
		"queue_limit: 99, offer_ttl: 3, ticket_ttl: 12, "+
		"ttl_min: 10, ttl_default: 30, ride_out: 14400, products: {desks: {standby: {lyon: 2}}}}"))
	c.Fails(0, "pool", "update", "rigs", "--ride-out", "4h")
	s.awaitIdlePool()
	return s
}

func (s *twoSites) buy(revision, seats int) {
	products := fmt.Sprintf("products:\n  desks: {model: floating, quantity: %d}\n", seats)
	_, err := s.c.Client.PutContract(s.t.Context(), s.c.Sign(ContractYAML("desks", revision, 1)+products))
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *twoSites) awaitIdlePool() {
	s.t.Helper()
	Eventually(s.t, "only Lyon's two standby seats are taken", func() error {
		pool, err := s.lyon.Client.Pool(s.t.Context(), "desks")
		if err != nil {
			return err
		}
		if x := pool.Value.Use.Standby[0]; x.Ready != 2 || x.Unconfirmed != 0 {
			return fmt.Errorf("%+v", x)
		}
		leases, err := s.lyon.Client.Leases(s.t.Context(), client.LeasePage{})
		if err == nil && len(leases.Value.Leases) > 0 {
			return fmt.Errorf("%+v", leases.Value.Leases)
		}
		return err
	})
}

// isolate loses packets, and returns once Lyon knows that it is isolated.
func (s *twoSites) isolate(lost []loss) {
	s.t.Helper()
	s.lab.lose(lost...)
	Eventually(s.t, "Lyon knows that it is isolated", func() error {
		ask := apiv1.Checkout{Pool: "desks", Product: "desks", User: "probe", Client: "ws"}
		_, err := s.lyon.Client.Checkout(client.WithDryRun(s.t.Context()), ask)
		if e, ok := errors.AsType[*client.Error](err); ok && e.Isolated() {
			return nil
		}
		return fmt.Errorf("it says: %w", err)
	})
}

// links returns the ways in which Lyon's link can fail: in both directions, inbound and outbound.
func (s *twoSites) links() [3][]loss {
	bordeaux := s.c.Node("bordeaux")
	return [3][]loss{
		s.lab.isolated(s.lyon, allTraffic),
		{{from: s.paris, to: s.lyon}, {from: bordeaux, to: s.lyon}},
		{{from: s.lyon, to: s.paris}, {from: s.lyon, to: bordeaux}},
	}
}

// endpointsAt lists all nodes, beginning with a site's own.
func (s *twoSites) endpointsAt(at *Node) string {
	return at.URL() + "," + strings.Join(endpointsBut(s.c, at), ",")
}

// submit starts a job at a site.
func (s *twoSites) submit(at *Node, pool, user string, flags ...string) *runningJob {
	return s.launch(at.Host, pool, append(flags, "--user", user, "--endpoints", s.endpointsAt(at))...)
}

func (s *twoSites) mustStart(at *Node, pool, user string) *runningJob {
	s.t.Helper()
	j := s.submit(at, pool, user)
	s.awaitStart(j)
	return j
}

func (s *twoSites) awaitDecision(j *runningJob) {
	s.t.Helper()
	Eventually(s.t, j.name+" starts or ends", func() error {
		if j.Alive() {
			return s.hasStarted(j)
		}
		return nil
	})
}

func (s *twoSites) mustBeDenied(at *Node, pool, user string) {
	s.t.Helper()
	j := s.submit(at, pool, user, "--wait", "0")
	s.awaitDecision(j)
	// Status 3 is a denial by the quorum, and 6 one by an isolated node.
	if want := map[*Node]int{s.paris: 3, s.lyon: 6}[at]; j.Alive() || j.ExitCode() != want {
		s.t.Fatalf("want %s at %s to be denied with status %d:\n%s", user, at.ID, want, s.said(j))
	}
}

// heal ends the partition, and returns once the quorum has renewed the leases of some jobs at Lyon.
func (s *twoSites) heal(jobs ...*runningJob) {
	s.t.Helper()
	s.lab.heal()
	for _, j := range jobs {
		Eventually(s.t, j.name+" is renewed by the quorum", func() error {
			if said := s.said(j); !strings.Contains(said, "reachable again") {
				return errors.New(said)
			}
			return nil
		})
	}
}

// S7, S10, C4: both sides use all seats and rigs, and no more, while jobs and the isolated node stop and start.
func TestFaultSiteStartsJobs(t *testing.T) {
	s := startTwoSites(t)
	ann := s.mustStart(s.lyon, "desks", "ann")
	runner := s.mustStart(s.lyon, "rigs", "ci")
	s.isolate(s.links()[1])
	pierre := s.mustStart(s.paris, "desks", "pierre")
	otherRunner := s.mustStart(s.paris, "rigs", "ci-paris")
	bob := s.mustStart(s.lyon, "desks", "bob")
	cat := s.mustStart(s.lyon, "desks", "cat")
	for _, lost := range s.links() {
		s.isolate(lost)
		s.finish(ann, runner)
		s.mustBeDenied(s.paris, "desks", "paul")
		ann = s.mustStart(s.lyon, "desks", "ann")
		runner = s.mustStart(s.lyon, "rigs", "ci")
		s.mustBeDenied(s.lyon, "desks", "ann")
		s.mustBeDenied(s.lyon, "rigs", "ci")
	}

	s.lyon.Kill()
	s.lyon.Start()
	s.isolate(s.links()[0])
	s.mustBeDenied(s.lyon, "desks", "dan")
	// A restarted node resumes only leases that were renewed since. With the wait above, a whole lease time passes.
	pace.Sleep(t.Context(), 20*time.Second)
	bob.KillAndWait()
	bob = s.mustStart(s.lyon, "desks", "bob")

	s.buy(3, 2)
	s.finish(pierre)
	s.mustBeDenied(s.paris, "desks", "pierre")
	s.heal(ann, bob, cat, runner)
	s.finish(ann, bob, cat, runner, otherRunner)
	s.awaitIdlePool()
}

// S7: Paris applies a check-in whose response gets lost, and grants the rig to another job.
func TestFaultSiteLosesCheckIn(t *testing.T) {
	s := startTwoSites(t)
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: s.paris.At(s.paris.HTTPPort)})
	var forwarded atomic.Bool
	lossy := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/healthz" {
			// Lyon must stay the nearest node.
			pace.Sleep(r.Context(), 100*time.Millisecond)
			return
		}
		if strings.HasSuffix(r.URL.Path, "/return") && !forwarded.Swap(true) {
			proxy.ServeHTTP(httptest.NewRecorder(), r)
			w.WriteHeader(http.StatusBadGateway)
			return
		}
		// This status ends the retries, so that the client has to judge the check-in before licet run exits.
		w.WriteHeader(http.StatusNotFound)
	}))
	// During the partition, a proxy on the lab's bridge is the job's only way to the quorum.
	bridge, err := net.Listen("tcp", "10.77.0.1:0")
	if err = errors.Join(err, lossy.Listener.Close()); err != nil {
		t.Fatal(err)
	}
	lossy.Listener = bridge
	lossy.Start()
	defer lossy.Close()
	runner := s.launch(s.lyon.Host, "rigs", "--user", "ci", "--endpoints", s.lyon.URL()+","+lossy.URL)
	s.awaitStart(runner)
	first := s.mustStart(s.paris, "rigs", "pierre")
	s.c.Settled()
	s.isolate(s.links()[0])
	s.finish(runner)
	second := s.mustStart(s.paris, "rigs", "paul")
	s.mustBeDenied(s.lyon, "rigs", "ci")
	s.heal()
	s.finish(first, second)
	s.awaitIdlePool()
}

// S7, S8: Lyon's node returns to a state with a killed job's lease and unused standby seats, which Paris now has.
func TestFaultSiteRollsBack(t *testing.T) {
	s := startTwoSites(t)
	ann := s.mustStart(s.lyon, "desks", "ann")
	s.c.Settled()
	older := s.c.Path("lyon.older")
	s.lyon.Pause()
	runTool(s.lyon, "cp", "-a", s.lyon.DataDir(), older)
	s.lyon.Resume()
	ann.KillAndWait()
	var atParis []*runningJob
	for i := range 4 {
		atParis = append(atParis, s.mustStart(s.paris, "desks", fmt.Sprint("user", i)))
	}
	s.lab.lose(s.links()[0]...)
	s.lyon.Kill()
	// The copy may be older than these files, which would give the rollback away.
	for _, name := range []string{"snapshots", "progress"} {
		if err := os.RemoveAll(filepath.Join(s.lyon.DataDir(), name)); err != nil {
			t.Fatal(err)
		}
	}
	runTool(s.lyon, "cp", "-a", older+"/.", s.lyon.DataDir())
	s.lyon.Start()
	s.isolate(s.links()[0])
	s.mustBeDenied(s.lyon, "desks", "ann")
	// A client offers the lease of a killed job only 11 seconds after the first attempt.
	pace.Sleep(t.Context(), 12*time.Second)
	s.mustBeDenied(s.lyon, "desks", "ann")

	s.lyon.Kill()
	s.lyon.Wipe()
	s.heal()
	s.lyon.Start()
	s.c.On(s.paris, "cluster", "replace", "lyon")
	s.c.WaitReady()
	s.finish(atParis...)
	s.awaitIdlePool()
}

// finishOrKillPaused is like finish, for a job that an outage may have paused, so that it can't come to its end.
func (s *twoSites) finishOrKillPaused(j *runningJob) {
	s.t.Helper()
	s.c.Write(j.name+".quit", "")
	Eventually(s.t, j.name+" ends or is paused", func() error {
		if said := s.said(j); j.Alive() && !strings.Contains(said, "is paused") {
			return errors.New(said)
		}
		return nil
	})
	if j.Alive() {
		j.KillAndWait()
		return
	}
	s.judge(j)
}

// Six users compete for four seats while the link comes and goes. The seed decides whose job is closed or killed.
func TestFaultSiteFlaps(t *testing.T) {
	s := startTwoSites(t)
	draw := rand.New(rand.NewPCG(*faultSeed, 0))
	jobs := make([]*runningJob, 6)
	restartOne := func() {
		i := draw.IntN(len(jobs))
		switch j, kill := jobs[i], draw.IntN(3) == 0; {
		case j == nil:
		case j.Alive() && (kill || s.hasStarted(j) != nil):
			j.KillAndWait()
		default:
			s.finishOrKillPaused(j)
		}
		jobs[i] = s.submit([]*Node{s.lyon, s.paris}[i%2], "desks", fmt.Sprint("user", i))
		// A job that starts while the link is briefly up may get a home node at another site.
		jobs[i].excuses = []string{"Not renewed"}
		pace.Sleep(t.Context(), time.Duration(draw.IntN(1500))*time.Millisecond)
	}
	for _, lost := range s.links() {
		s.isolate(lost)
		for range 10 {
			restartOne()
		}
		for range 3 {
			s.heal()
			restartOne()
			s.lab.lose(lost...)
			restartOne()
		}
	}
	s.heal()
	s.finish(slices.DeleteFunc(jobs, func(j *runningJob) bool { return j == nil })...)
	for _, j := range s.all {
		if said := s.said(j); strings.Contains(said, "in use twice") {
			t.Errorf("want at most four jobs at a time, but %s was the fifth:\n%s", j.name, said)
		}
	}
	s.awaitIdlePool()
}
