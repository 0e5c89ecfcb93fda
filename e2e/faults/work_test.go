//go:build suites && linux

package faults

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	. "github.com/licet/licet/e2e/harness"
)

// workday has two full pools with a job waiting for each. All jobs run under a company sign-in.
type workday struct {
	*programs
	provider *LoginProvider
	user     User
	// jobs has each pool's two running jobs, oldest first, and then the waiting one.
	jobs map[string][]*runningJob
}

// TestFaultsCostNoWork (K6, K14) has the faults that TestFaultRuns can't have, because they lose acknowledged writes
// or need an identity provider. The seed decides their order.
func TestFaultsCostNoWork(t *testing.T) {
	newLab(t, 0) // for its loopback interface
	w := &workday{jobs: map[string][]*runningJob{}}
	w.provider = StartLoginProvider(t, 8*time.Second)
	c := StartCluster(t, w.provider.Setup())
	w.user = w.provider.SignIn(c)
	w.programs = newPrograms(c, 30)
	w.env = w.user.Env
	for _, pool := range slices.Repeat([]string{"desks", "rigs"}, 3) {
		w.jobs[pool] = append(w.jobs[pool], w.start(pool))
	}
	faults := []struct {
		name string
		do   func()
	}{
		{"restore", w.restoreLastNight},
		{"restore after a revocation", w.restoreAfterRevocation},
		{"restore with a newcomer", w.restoreWithNewcomer},
		{"recovery", w.recoverOutdatedNode},
		{"outage of the identity provider", w.loseProvider},
	}
	for _, i := range rand.New(rand.NewPCG(*faultSeed, 0)).Perm(len(faults)) {
		t.Logf("%s %s", time.Now().Format(time.TimeOnly), faults[i].name)
		faults[i].do()
		w.awaitRenewals(1)
	}
	w.finish(w.all...)
}

// awaitRenewals waits until the cluster counts exactly the running jobs, and has renewed each one's lease n more times.
func (w *workday) awaitRenewals(n uint64) {
	for range n {
		first := map[uint64]uint64{}
		Eventually(w.c.T, "the running jobs are counted and renewed", func() error {
			var want, got []string
			for _, jobs := range w.jobs {
				want = append(want, jobs[0].name, jobs[1].name)
			}
			for _, j := range w.all {
				if !j.Alive() {
					w.judge(j)
				}
			}
			for _, l := range w.leases("") {
				if before, seen := first[l.ID]; !seen {
					first[l.ID] = l.Renewals
				} else if l.Renewals > before {
					got = append(got, l.User)
				}
			}
			slices.Sort(want)
			slices.Sort(got)
			if !slices.Equal(got, want) {
				return fmt.Errorf("renewed %q; want %q", got, want)
			}
			return nil
		})
	}
}

func (w *workday) leases(user string) []apiv1.Lease {
	a, err := w.c.Client.Leases(w.c.T.Context(), client.LeasePage{User: user})
	if err != nil {
		w.c.T.Fatal(err)
	}
	return a.Value.Leases
}

// replace lets a pool's waiting job follow a running one, and queues a new job.
func (w *workday) replace(pool string, i int) {
	w.finish(w.jobs[pool][i])
	jobs := slices.Delete(w.jobs[pool], i, i+1)
	w.awaitStart(jobs[1])
	w.jobs[pool] = append(jobs, w.start(pool))
}

// moveOn gives each pool a job that has ended, one that has started, and one that has queued.
func (w *workday) moveOn() {
	w.replace("desks", 0)
	w.replace("rigs", 0)
}

func (w *workday) restoreLastNight() {
	restore := w.c.BackUp()
	w.moveOn()
	restore()
}

// stopsAs does something while the newest job on a rig can't renew, and wants that job to be stopped for a reason.
func (w *workday) stopsAs(reason string, do func(apiv1.Lease)) {
	j := w.jobs["rigs"][1]
	send := func(s syscall.Signal) {
		if err := j.Signal(s); err != nil {
			w.c.T.Fatal(err)
		}
	}
	j.excuses = []string{reason}
	send(syscall.SIGSTOP)
	do(w.leases(j.name)[0])
	send(syscall.SIGCONT)
	w.judge(j)
}

func (w *workday) restoreAfterRevocation() {
	restore := w.c.BackUp()
	w.moveOn()
	w.stopsAs("Revoked", func(l apiv1.Lease) {
		w.c.Fails(0, "lease", "revoke", fmt.Sprint(l.ID))
		restore()
	})
	w.replace("rigs", 1)
}

// restoreWithNewcomer asks for the seats of the jobs that the backup lacks.
func (w *workday) restoreWithNewcomer() {
	restore := w.c.BackUp()
	w.moveOn()
	restore()
	for pool := range w.jobs {
		w.c.Fails(3, "checkout", pool, pool, "--user", "new", "--client", "ws")
	}
}

// recoverOutdatedNode continues with a node that has missed the latest checkouts.
func (w *workday) recoverOutdatedNode() {
	c := w.c
	// A vendor's program would be paused until the lease of its finished predecessor has expired.
	desks := w.jobs["desks"]
	w.finish(desks[1:]...)
	c.Settled()
	survivor := c.Follower()
	survivor.Stop()
	w.jobs["desks"] = []*runningJob{desks[0], w.start("desks"), w.start("desks")}
	w.replace("rigs", 0)
	lost := c.Up()
	c.Kill(lost...)
	MustRun(c.T, "cluster", "recover", "--config", c.Path(survivor.ID+".yaml"), "--accept-loss")
	survivor.Start()
	c.WaitReady(survivor)
	for _, n := range lost {
		n.Wipe()
		n.Start()
		c.On(survivor, "cluster", "replace", n.ID)
	}
}

// loseProvider keeps the identity provider down for longer than a token and a lease last together.
func (w *workday) loseProvider() {
	w.provider.Down.Store(true)
	w.awaitRenewals(6)
	// A waiting job that lost its ticket in an earlier fault needs a valid sign-in to queue again. It would rightly
	// exit if its refresh were rejected before the new login is saved.
	w.provider.RefreshDown.Store(true)
	defer w.provider.RefreshDown.Store(false)
	w.provider.Down.Store(false)
	w.provider.EndSessions()
	w.user.LogIn("Logged in")
}
