//go:build suites

package languages

import (
	"errors"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/licet/licet/api/apiv1"
	. "github.com/licet/licet/e2e/harness"
)

// seatTrials are the rows of the table that licet-seat passes by itself.
var seatTrials = []trial{
	{name: "kept-through-an-outage", alone: true, ttl: 20, run: func(a *application) {
		lease := a.take()
		a.rivalWaits()
		a.together(func() { a.o.Kill(a.o.Nodes...) })
		a.expect("lost ")
		a.together(a.o.startAll)
		a.expect("regained")
		if now := a.leases(1, 0)[0]; now.ID != lease.ID {
			a.t.Errorf("lease %d gave way to lease %d of %s", lease.ID, now.ID, now.User)
		}
		a.forget("lost ")
	}},
	{name: "after-a-crash", run: func(a *application) {
		a.take()
		a.rivalWaits()
		child := a.child()
		a.send(syscall.SIGKILL, child)
		a.expect("lost program_ended final")
		a.gone(child)
		a.do("close", "closed")
		if now := a.take(); now.User != a.user {
			a.t.Errorf("%s has the seat", now.User)
		}
	}},
	{name: "term", ownChild: true, only: "c cpp python java csharp node", ttl: 15, run: func(a *application) {
		lease := a.take()
		a.send(syscall.SIGTERM, a.child())
		a.leases(1, lease.Renewals+1)
		a.do("check", "held")
		a.do("close", "closed")
		a.leases(0, 0)
	}},
	{name: "term-in-daemon", ownChild: true, forks: true, ttl: 15, run: func(a *application) {
		lease := a.take()
		a.do("daemon")
		<-a.Ended
		a.send(syscall.SIGTERM, a.child())
		a.leases(1, lease.Renewals+1)
		a.do("check", "held")
	}},
	{name: "term-in-queue", ownChild: true, only: "c cpp python java csharp node", run: func(a *application) {
		a.rival()
		a.do("wait", "waiting 1")
		a.send(syscall.SIGTERM, a.child())
		a.expect("error cancelled")
	}},
	{name: "inside-a-job", ownChild: true, only: "c cpp python java csharp node", run: (*application).isDeniedInAJob},
	{name: "inside-a-borrowed-job", ownChild: true, only: "c", run: func(a *application) {
		env := append(a.userEnv(), "LICET_CONNECTION="+a.connection)
		if code, _, errs := RunBy(a.t, a.program, env, "borrow", "cad", "--user", a.user, "--days", "1"); code != 0 {
			a.t.Fatal(errs)
		}
		a.isDeniedInAJob()
	}},
	{name: "activate-inside-a-job", current: true, only: "python", run: func(a *application) {
		a.activatesInAJobOf("somebody", "|Start the program without licet run")
	}},
	{name: "activate-with-a-jobs-seat", current: true, only: "python", run: func(a *application) {
		a.activatesInAJobOf(a.user, "This computer was activated")
	}},
	{name: "borrow-own-seat", ttl: 15, run: func(a *application) {
		a.take()
		a.rivalWaits()
		a.do("borrow", "borrowed ")
		a.onBorrow()
		first := a.leases(1, 0)[0]
		command := []string{"env", a.program}
		if a.windows {
			command[0] = wine
		}
		env := append(a.userEnv(), "LICET_CONNECTION="+a.path(a.connection))
		code, _, errs := RunBy(a.t, command[0], env, command[1], "borrow", "cad", "--pool", a.pool,
			"--user", a.user, "--days", "5")
		if code != 0 {
			a.t.Fatal(errs)
		}
		if now := a.leases(1, 0)[0]; !first.Borrow || now.Ends.Sub(first.Ends) < 72*time.Hour {
			a.t.Errorf("%+v became %+v", first, now)
		}
		a.do("check", "held borrowed")
		// So far it has heard of no loss.
		a.finish()
		a.do("return", "returned", "lost ")
		a.do("close", "closed")
		a.forget("lost ")
	}},
}

// isDeniedInAJob runs the application in a job that has the pool's only seat.
func (a *application) isDeniedInAJob() {
	a.env = []string{"LICET_CONNECTION=" + a.connection}
	a.runs(append([]string{a.program, "run", a.pool, "cad", "--user", a.user, "--"}, a.trial...)...)
	for command, code := range map[string]string{"wait": "deadlock", "take": "pool_full"} {
		a.do(command)
		if said := a.expect("error " + code); !strings.Contains(said, "|Start the program without licet run") {
			a.t.Errorf("%s doesn't blame the job: %s", command, said)
		}
	}
	if left := a.o.Open(a.pool); len(left.Tickets) > 0 {
		a.t.Errorf("it is still in the queue: %s", left)
	}
}

// activatesInAJobOf expects a denial in a job that has the pool's only seat. The activation replaces the job's lease
// only if both have the same user.
func (a *application) activatesInAJobOf(user, want string) {
	a.env = []string{"LICET_CONNECTION=" + a.connection}
	a.runs(append([]string{a.program, "run", a.pool, "cad", "--user", user, "--"}, a.trial...)...)
	a.do("start")
	if said := a.expect("error pool_full"); !strings.Contains(said, want) {
		a.t.Errorf("it says %q, want %q", said, want)
	}
}

// rivalWaits has somebody else wait for the seat until the trial ends.
func (a *application) rivalWaits() {
	a.t.Helper()
	queued, done := make(chan struct{}), make(chan struct{})
	isQueued := sync.OnceFunc(func() { close(queued) })
	go func() {
		defer close(done)
		ask := apiv1.Checkout{Pool: a.pool, Product: "cad", User: "bob", Client: "ws-2", Queue: true}
		if seat, err := a.o.Client.Hold(a.t.Context(), ask, func(apiv1.Ticket) { isQueued() }); err == nil {
			<-seat.Lost()
			seat.Close()
		}
	}()
	a.t.Cleanup(func() { <-done })
	select {
	case <-queued:
	case <-done:
		a.t.Fatal("the rival could not queue")
	}
}

// onBorrow waits until the application's seat is a borrowed one.
func (a *application) onBorrow() {
	a.t.Helper()
	err := PollEach(25*PollEvery, Patience, func() error {
		a.do("check")
		if a.expect("held") != " borrowed" {
			return errors.New("it still has its lease")
		}
		return nil
	})
	if err != nil {
		a.t.Fatal(err)
	}
}
