//go:build suites

package languages

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	. "github.com/licet/licet/e2e/harness"
)

// editionValue has what a binding might get wrong: a percent sign, a plus, an equals sign, and not ASCII.
const editionValue = "Größe 100% a+b=c %41"

// trial is a story that the application of each language goes through.
type trial struct {
	name string
	// The pool's ttl and idle time, in seconds. The default ttl of an hour shows that a seat was
	// returned, and did not just run out.
	ttl, idle uint32
	// forks: it is only for languages that can. alone: it does something to the nodes.
	forks, alone bool
	// rigs: its pool has shared resources.
	rigs bool
	// ownChild: it is only for applications with the licet-seat of their package.
	ownChild bool
	// olderChild: it is only for today's applications with the licet-seat of the latest release.
	olderChild bool
	// current: it is only for today's application, library and licet-seat.
	current bool
	// only names the languages that it is for, if not all.
	only string
	run  func(a *application)
}

// suits says whether an application goes through the trial. Those with a ttl take long, and
// today's libraries go through them with today's applications.
func (tr trial) suits(l *language) bool {
	if tr.olderChild && l.olderChild == "" {
		return false
	}
	if tr.ownChild && l.olderChild != "" || tr.current && l.name != l.kind {
		return false
	}
	return (!tr.forks || l.forks) && (tr.ttl == 0 || !l.rebuilt) &&
		(tr.only == "" || slices.Contains(strings.Fields(tr.only), l.kind))
}

// allTrials returns the table.
func allTrials() []trial {
	all := slices.Concat(trials, seatTrials, guestTrials, useTrials)
	for _, tr := range rigTrials {
		tr.rigs = true
		all = append(all, tr)
	}
	for _, tr := range pythonTrials() {
		tr.only, tr.current = "python", true
		all = append(all, tr)
	}
	for _, tr := range nodeTrials {
		tr.only, tr.ownChild = "node", true
		all = append(all, tr)
	}
	return all
}

var trials = []trial{
	{name: "seat", run: func(a *application) {
		a.sha256 = strings.Repeat("0", 64) + " " + a.digest(a.t)
		if lease := a.take(); lease.User != a.user {
			a.t.Errorf("the seat is for %q", lease.User)
		}
		child := a.child()
		a.do("check", "held")
		a.checkValue()
		a.do("close", "closed")
		a.leases(0, 0)
		a.gone(child)
	}},
	{name: "queue", run: func(a *application) {
		leave := a.rival()
		a.do("take", "error pool_full")
		a.do("wait", "waiting 1")
		leave()
		a.expect("held")
		a.do("check", "held")
	}},
	{name: "cancel", run: func(a *application) {
		a.rival()
		a.do("cancel", "waiting 1", "error cancelled")
		if left := a.o.Open(a.pool); len(left.Tickets) > 0 {
			a.t.Errorf("it is still in the queue: %s", left)
		}
	}},
	{name: "wait-in-outage", rigs: true, run: func(a *application) {
		file := fmt.Sprintf(`{"endpoints": [%q], "token": %q}`, FakeIsolatedNode(a.t), Token)
		a.connection = a.o.Write(a.pool+".licet", file)
		a.do("cancel", "waiting The license servers are unavailable", "error cancelled")
	}},
	{name: "fake-server", run: func(a *application) {
		a.connection = a.fakeServer(nil)
		a.do("take", "error unproven")
	}},
	{name: "fake-server-without-key", run: func(a *application) {
		a.connection, a.key = a.fakeServer(nil), ""
		a.do("take", "held")
	}},
	{name: "cut-off", run: func(a *application) {
		var cut atomic.Bool
		cut.Store(true)
		a.connection, a.key = a.fakeServer(cut.Load), ""
		a.do("take", "held")
		a.expect("notice A network outage has disconnected site lyon from the other license servers.")
		a.do("check", "held")
		a.do("cut")
		if end, err := time.Parse(time.RFC3339, a.expect("cut ")); err != nil || time.Until(end) < 3*time.Hour {
			a.t.Errorf("it can work until %s, %v", end, err)
		}
		cut.Store(false)
		a.expect("notice The license servers are reachable again")
		a.do("cut", "cut none")
	}},
	{name: "swapped-child", run: func(a *application) {
		a.seatProgram, a.sha256 = a.o.Write(a.pool, "#!/bin/sh\n"), a.digest(a.t)
		a.do("take", "error wrong_program")
	}},
	{name: "digests", run: func(a *application) {
		// SHA-256 pads differently around these sizes. The files pass the check, and can't be run.
		sizes := []int{0, 55, 56, 63, 64, 119}
		for _, size := range sizes {
			a.sha256 += fmt.Sprintf("%x ", sha256.Sum256([]byte(strings.Repeat("x", size))))
		}
		for _, size := range sizes {
			a.seatProgram = a.o.Write(a.pool, strings.Repeat("x", size))
			a.do("take", "error no_program")
		}
	}},
	{name: "bad-key", run: func(a *application) {
		a.key = "YOUR-KEY"
		a.do("take", "error bad_request")
	}},
	{name: "license-key", run: func(a *application) {
		a.do("typo")
		a.do("take", "error key_mistyped")
	}},
	{name: "missing-child", run: func(a *application) {
		a.seatProgram = a.o.Path("nothing")
		a.do("take", "error no_program")
	}},
	{name: "revoked", ttl: 15, run: func(a *application) {
		a.revoke(a.take())
		a.expect("lost lease_ended final")
		a.do("check", "error lease_ended final")
	}},
	{name: "asleep", ttl: 10, run: func(a *application) {
		a.take()
		both := []int{a.Cmd.Process.Pid, a.child()}
		a.send(syscall.SIGSTOP, both...)
		a.leases(0, 0)
		// A slow machine may have missed a renewal before the sleep.
		a.forget("lost unconfirmed", "lost unreachable", "regained")
		a.send(syscall.SIGCONT, both...)
		a.leases(1, 1)
		a.do("check", "held")
		// A slow machine may hear of the gap.
		a.forget("lost unconfirmed", "regained")
	}},
	{name: "asleep-while-another-takes-it", ttl: 10, run: func(a *application) {
		a.take()
		both := []int{a.Cmd.Process.Pid, a.child()}
		a.send(syscall.SIGSTOP, both...)
		a.leases(0, 0)
		// A slow machine may have missed a renewal before the sleep.
		a.forget("lost unconfirmed", "lost unreachable", "regained")
		leave := a.rival()
		a.do("check")
		a.send(syscall.SIGCONT, both...)
		a.expect("error ")
		a.expect("lost ")
		leave()
		a.expect("regained")
		a.do("check", "held")
	}},
	{name: "child-stopped-and-killed", ttl: 10, run: func(a *application) {
		a.take()
		child := a.child()
		a.send(syscall.SIGSTOP, child)
		a.leases(0, 0)
		a.do("check", "error unconfirmed temporary", "lost unconfirmed temporary")
		a.send(syscall.SIGCONT, child)
		a.expect("regained")
		a.send(syscall.SIGKILL, child)
		a.expect("lost program_ended final")
		a.gone(child)
		a.do("active")
		a.do("check", "error program_ended")
		a.do("close", "closed")
	}},
	{name: "idle", ttl: 15, idle: 10, run: func(a *application) {
		a.take()
		a.do("active", "idle soon", "lost idle temporary")
		// A slow machine may have missed a renewal before.
		a.forget("lost unreachable", "regained")
		a.leases(0, 0)
		a.do("check", "error idle")
		a.do("active", "regained")
		a.leases(1, 0)
		a.do("close", "closed")
		a.forget("idle soon")
	}},
	{name: "application-killed", run: func(a *application) {
		a.take()
		if !a.windows {
			a.do("spawn", "spawned")
		}
		killed := time.Now()
		a.KillAndWait()
		a.leases(0, 0)
		a.t.Logf("the seat was free within %s", time.Since(killed).Round(time.Millisecond))
	}},
	{name: "ctrl-c", forks: true, ttl: 15, run: func(a *application) {
		a.take()
		a.do("catch", "catching")
		a.send(syscall.SIGINT, -a.Cmd.Process.Pid)
		a.leases(1, 1)
		a.do("check", "held")
	}},
	{name: "fork", forks: true, run: func(a *application) {
		a.take()
		a.do("fork", "fork held")
		a.do("worker", "working")
		a.do("check", "held")
		a.leases(1, 0)
		a.do("close", "closed", "worker closed")
		a.leases(0, 0)
	}},
	{name: "fork-revoked", forks: true, ttl: 15, run: func(a *application) {
		lease := a.take()
		a.do("worker", "working")
		a.do("worker", "working")
		a.leases(1, 4)
		a.revoke(lease)
		for _, line := range []string{"lost lease_ended", "worker lease_ended", "worker lease_ended"} {
			a.expect(line)
		}
	}},
	{name: "daemon", forks: true, ttl: 15, run: func(a *application) {
		a.take()
		a.do("daemon")
		a.do("daemon")
		<-a.Ended
		a.leases(1, 4)
		a.do("check", "held")
		a.do("close", "closed")
		a.leases(0, 0)
	}},
	{name: "leader-killed", alone: true, ttl: 20, run: func(a *application) {
		lease := a.take()

		a.together(func() { a.o.Leader().Kill() })
		if now := a.leases(1, a.leases(1, 0)[0].Renewals+1)[0]; now.ID != lease.ID {
			a.t.Errorf("lease %d became %d", lease.ID, now.ID)
		}
		a.do("check", "held")
		a.together(a.o.startAll)
	}},
	{name: "all-nodes-gone", alone: true, ttl: 10, run: func(a *application) {
		a.take()
		a.together(func() { a.o.Kill(a.o.Nodes...) })
		if code := a.expect("lost "); !strings.Contains(code, " temporary|") {
			a.t.Errorf("the seat is lost for good: %s", code)
		}
		a.do("check", "error ")
		a.together(a.o.startAll)
		a.expect("regained")
		a.do("check", "held")
	}},
	{name: "laptop", run: (*application).activatesOnce},
	{name: "activation", run: (*application).activatesAndHolds},
	{name: "move", run: (*application).moves},
	{name: "by-file", run: (*application).activatesByFile},
	{name: "too-old", current: true, only: "c cpp python java csharp node", run: (*application).findsItsChildTooOld},
	{name: "borrow", alone: true, run: func(a *application) {
		a.do("borrow")
		end, err := time.Parse(time.RFC3339, a.expect("borrowed "))
		if lease := a.leases(1, 0)[0]; err != nil || lease.Ends.Sub(end).Abs() > time.Second {
			a.t.Errorf("the borrow ends at %s, and the application says %s, %v", lease.Ends, end, err)
		}
		a.together(func() { a.o.Kill(a.o.Nodes...) })
		a.do("take", "held")
		a.do("check", "held borrowed")
		a.checkValue()
		a.do("close", "closed")
		a.together(a.o.startAll)
		a.leases(1, 0)
		a.do("return", "returned")
		a.leases(0, 0)
		a.do("return", "error not_borrowed")
	}},
}

// TestLanguages: the applications of all languages go through the same trials, side by side on one
// cluster. Wine runs the Windows builds of C and of licet-seat. So that programs in the field keep
// working, the applications of the latest release go through them too, and today's with that release's licet-seat.
func TestLanguages(t *testing.T) {
	o := startLanguageOffice(t)
	calm := func(t *testing.T, languages []*language) {
		for _, tr := range allTrials() {
			if !tr.alone {
				t.Run(tr.name, func(t *testing.T) {
					t.Parallel()
					o.try(t, tr, languages)
				})
			}
		}
	}
	t.Run("calm", func(t *testing.T) {
		calm(t, o.languages)
		if isChosen("wine") {
			t.Run("windows-run", func(t *testing.T) {
				t.Parallel()
				o.runOnWindows(t)
			})
		}
	})
	if isChosen("wine") {
		t.Run("windows-proxy", o.useProxyOfWindows)
	}
	t.Run("releases", func(t *testing.T) { calm(t, o.earlier) })
	t.Run("examples", o.runExamples)
	t.Run("page", o.followPage)
	for _, tr := range allTrials() {
		if tr.alone {
			t.Run(tr.name, func(t *testing.T) { o.try(t, tr, slices.Concat(o.languages, o.earlier)) })
		}
	}
}

// busyMachine sets up nodes that share their processors with compilers and dozens of applications. Longer timeouts
// would let the leases of the trial leader-killed expire during the election.
var busyMachine = Setup{Set: map[string]string{"raft.heartbeat_timeout": "2s", "raft.election_timeout": "2s"}}

// startSlots limits how many applications start at once, over all trials. A start takes much processor time, and a
// hundred at once starve the nodes and the renewals of other trials. A running application mostly waits.
var startSlots = make(chan struct{}, 2*runtime.GOMAXPROCS(0))

// languageOffice is a cluster with a vendor's contract, and the applications of that vendor.
type languageOffice struct {
	*Cluster
	*workshop
	// key is the vendor's, in one line.
	key string
}

func startLanguageOffice(t *testing.T) *languageOffice {
	t.Helper()
	w := newWorkshop(t)
	c := StartCluster(t, busyMachine)
	clusterKey := regexp.MustCompile(`cluster_key: \S+`).FindString(c.Fails(0, "cluster", "keys"))
	contract := ContractYAML("acme", 1, 1) + clusterKey +
		fmt.Sprintf(`
products:
  editor: {model: floating, quantity: 1}
  cad: {model: floating, quantity: 100000, values: {edition: %q}}
`, editionValue)
	if _, err := c.Client.PutContract(t.Context(), c.Sign(contract)); err != nil {
		t.Fatal(err)
	}
	o := &languageOffice{Cluster: c, workshop: w, key: c.VendorKeyLine()}
	o.openPool(t, "desk", trial{})
	return o
}

// productOf: the examples ask for an editor, and name no pool.
func (o *languageOffice) productOf(pool string) string {
	if pool == "desk" {
		return "editor"
	}
	return "cad"
}

func (o *languageOffice) openPool(t *testing.T, name string, tr trial) {
	t.Helper()
	pool := apiv1.PoolDefinition{
		Name: name, Contract: "acme", Size: 1, Products: map[string]apiv1.PoolProduct{o.productOf(name): {MaxCheckoutDays: 7}},
		QueueLimit: 9, TTLMin: 10, TTLDefault: cmp.Or(tr.ttl, 3600), IdleAfter: tr.idle, IdleAlways: tr.idle > 0,
	}
	if tr.rigs {
		rigs := trialRigs(name)
		pool.Contract, pool.Size, pool.Seats = "own:"+name, uint64(len(rigs)), rigs
	}
	_, err := o.Client.CreatePool(t.Context(), pool)
	if err == nil && !tr.rigs {
		_, err = o.Client.ActivatePool(t.Context(), name)
	}
	if err != nil {
		t.Fatal(err)
	}
	o.Fails(0, "token", "create", name, "--role", "client", "--pools", name, "--connection", o.connectionFile(name))
}

// connectionFile is that of a pool's applications.
func (o *languageOffice) connectionFile(pool string) string { return o.Path("für " + pool + ".licet") }

func (o *languageOffice) startAll() {
	for _, n := range o.Nodes {
		if !n.Running() {
			n.Start()
		}
	}
	o.WaitReady(o.Nodes...)
}

func (o *languageOffice) application(t *testing.T, l *language, pool string) *application {
	return &application{
		language: l, t: t, o: o, pool: pool, user: "zoë%41", key: o.key, connection: o.connectionFile(pool), seatProgram: l.olderChild,
		releaseStartSlot: func() {},
	}
}

// try runs a trial in several languages at once.
func (o *languageOffice) try(t *testing.T, tr trial, languages []*language) {
	chosen := slices.DeleteFunc(slices.Clone(languages), func(l *language) bool { return !tr.suits(l) })
	var meetings [2]struct {
		arrived sync.WaitGroup
		once    sync.Once
	}
	for i := range meetings {
		meetings[i].arrived.Add(len(chosen))
	}
	var all sync.WaitGroup
	for _, l := range chosen {
		all.Go(func() {
			met := 0
			t.Run(l.name, func(t *testing.T) {
				a := o.application(t, l, tr.name+"-"+l.name)
				startSlots <- struct{}{}
				a.releaseStartSlot = sync.OnceFunc(func() { <-startSlots })
				defer a.releaseStartSlot()
				a.together = func(f func()) {
					a.releaseStartSlot()
					m := &meetings[met]
					met++
					m.arrived.Done()
					m.arrived.Wait()
					m.once.Do(f)
				}
				if tr.rigs {
					a.key = "" // no vendor signs for shared resources
				}
				o.openPool(t, a.pool, tr)
				defer a.finish()
				tr.run(a)
			})
			// Nobody waits for an application that has failed.
			for ; met < len(meetings); met++ {
				meetings[met].arrived.Done()
			}
		})
	}
	all.Wait()
}

// fakeServer starts a server that says yes to everything, and returns its connection file. If
// cut is set, its leases are short, and it extends them as a node that is cut off while cut says so.
func (a *application) fakeServer(cut func() bool) string {
	ttl := uint32(300)
	if cut != nil {
		ttl = 10
	}
	fake := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var ask apiv1.Checkout
		_ = json.NewDecoder(r.Body).Decode(&ask)
		w.Header().Set("Content-Type", "application/json")
		if strings.HasSuffix(r.URL.Path, "/return") {
			fmt.Fprint(w, `{"lease":1,"already":false}`)
			return
		}
		if strings.HasSuffix(r.URL.Path, "/renew") {
			x := apiv1.Renewed{Lease: 1, TTL: ttl}
			if cut != nil && cut() {
				x.CutOff, x.RideFor = "lyon", 4*3600
			}
			_ = json.NewEncoder(w).Encode(x)
			return
		}
		_ = json.NewEncoder(w).Encode(apiv1.CheckoutDone{Lease: &apiv1.Lease{
			ID: 1, Pool: ask.Pool, Product: ask.Product, User: ask.User, Client: ask.Client, Count: 1, TTL: ttl, Handle: "h",
			Since: time.Now(), Ends: time.Now().Add(time.Hour),
		}})
	}))
	a.t.Cleanup(fake.Close)
	return a.o.Write(a.pool+".licet", fmt.Sprintf(`{"endpoints": [%q], "token": %q}`, fake.URL, Token))
}
