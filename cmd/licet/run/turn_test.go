package run

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/e2e/seed"
)

// Jobs with several products finish, although single jobs keep all queues busy, pools share contracts, released
// seats linger, and some jobs wait for a broken phone.
func TestRandomJobsAllFinish(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it runs many jobs")
	}
	inLab(t, func(l *lab) {
		l.rigs("boards", "board-1", "board-2")
		l.rigs("phones", "phone-a", "phone-b", "phone-c")
		l.bought(apiv1.PoolDefinition{Name: "a-team", Size: 2, Shared: true}, "sim", "mesh")
		l.bought(apiv1.PoolDefinition{Name: "radio", Size: 2, Shared: true, Linger: 3}, "sim", "mesh")
		l.bought(apiv1.PoolDefinition{Name: "suite", Size: 2}, "cad", "fem")
		l.setBroken("phones", "phone-a", true)
		choices := [][]string{
			{"boards/boards"},
			{"phones/phones", "phones/phones@phone-b"},
			{"a-team/sim", "radio/sim"},
			{"a-team/mesh", "radio/mesh"},
			{"suite/cad"},
			{"suite/fem"},
		}
		random := seed.Rand(t.Name())
		var several, singles, repaired sync.WaitGroup
		for range 2 {
			repaired.Go(func() { l.finish("boards --also phones@phone-a", time.Second) })
		}
		done := make(chan struct{})
		for i, product := range []string{"boards", "boards", "phones", "a-team sim", "a-team mesh", "suite cad"} {
			singles.Go(func() {
				for {
					select {
					case <-done:
						return
					default:
						l.finish(fmt.Sprint(product, " --user single-", i), 5*time.Second)
					}
				}
			})
		}
		for i := range 20 {
			var also []string
			for _, n := range random.Perm(len(choices))[:2+random.IntN(3)] {
				also = append(also, choices[n][random.IntN(len(choices[n]))])
			}
			first := strings.NewReplacer("/", " ", "@", " --seat ").Replace(also[0])
			args := fmt.Sprint(first, " --user job-", i, " --also ", strings.Join(also[1:], " --also "))
			lasts := time.Duration(1+random.IntN(10)) * time.Second
			several.Go(func() { l.finish(args, lasts) })
			pass(time.Duration(random.IntN(3)) * time.Second)
		}
		several.Wait()
		l.setBroken("phones", "phone-a", false)
		repaired.Wait()
		close(done)
		singles.Wait()
		pass(time.Minute)
		for _, pool := range []string{"boards", "phones", "a-team", "radio", "suite"} {
			if n := l.used(pool); n != 0 {
				t.Errorf("%d seats of %s are still in use", n, pool)
			}
		}
	})
}

// Each kind of lab keeps its seats busy when all jobs need two products and the queues are deep.
func TestDeepQueuesKeepTheirThroughput(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it runs many jobs")
	}
	const jobs, lasts = 12, time.Minute
	for name, x := range map[string]struct {
		args     []string
		together int
	}{
		"two pools":       {[]string{"boards --also phones"}, 2},
		"one pool":        {[]string{"suite cad --also suite/fem"}, 1},
		"shared contract": {[]string{"a-team sim --also radio/mesh", "a-team mesh --also radio/sim"}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			inLab(t, func(l *lab) {
				l.rigs("boards", "board-1", "board-2")
				l.rigs("phones", "phone-a", "phone-b")
				l.bought(apiv1.PoolDefinition{Name: "a-team", Size: 2, Shared: true}, "sim", "mesh")
				l.bought(apiv1.PoolDefinition{Name: "radio", Size: 2, Shared: true}, "sim", "mesh")
				l.bought(apiv1.PoolDefinition{Name: "suite", Size: 2}, "cad", "fem")
				begun := time.Now()
				var all sync.WaitGroup
				for i := range jobs {
					all.Go(func() { l.finish(x.args[i%len(x.args)], lasts) })
				}
				all.Wait()
				took, best := time.Since(begun), jobs*lasts/time.Duration(x.together)
				t.Logf("the jobs took %s, and could take %s", took, best)
				if took > best*5/4 {
					t.Fail()
				}
			})
		})
	}
}

// A job that has waited for its board keeps it while it waits for a phone, but not for a broken one.
func TestWhatAWaitingJobKeeps(t *testing.T) {
	inLab(t, func(l *lab) {
		l.rigs("boards", "board-1")
		l.rigs("phones", "phone-a")
		wantBoards := func(want uint64, when string) {
			t.Helper()
			if got := l.used("boards"); got != want {
				t.Errorf("%s: %d boards are in use instead of %d", when, got, want)
			}
		}
		var all sync.WaitGroup
		all.Go(func() { l.finish("phones", 20*time.Minute) })
		pass(time.Second)
		all.Go(func() {
			log := l.finish("phones --also boards", time.Second).log
			if strings.Count(log, "got seat board-1") != 1 || strings.Count(log, "lets others use") != 1 {
				t.Errorf("the log is:\n%s", log)
			}
		})
		pass(time.Second)
		wantBoards(0, "at the first wait")

		for _, breaks := range []bool{false, true} {
			all.Go(func() { l.finish("boards", 2*time.Minute) })
			pass(time.Second)
			all.Go(func() { l.finish("phones --also boards", time.Second) })
			pass(130 * time.Second)
			wantBoards(1, "soon after a wait of two minutes")
			l.setBroken("phones", "phone-a", breaks)
			if breaks {
				pass(client.MaxWait) // the job learns of the fault with its next poll
			} else {
				pass(6 * time.Minute)
			}
			wantBoards(0, fmt.Sprint("later, with a broken phone: ", breaks))
		}
		l.setBroken("phones", "phone-a", false)
		all.Wait()
	})
}

// A job doesn't start on a seat that was revoked while it waited for another.
func TestSeatIsRevokedInTheWait(t *testing.T) {
	inLab(t, func(l *lab) {
		l.rigs("boards", "board-1")
		l.rigs("phones", "phone-a")
		var all sync.WaitGroup
		all.Go(func() { l.finish("boards", time.Minute) })
		all.Go(func() { l.finish("phones", 90*time.Second) })
		pass(time.Second)
		all.Go(func() {
			log := l.finish("phones --also boards", time.Second).log
			if !strings.Contains(log, "it smokes; the job has not started") {
				t.Errorf("the log is:\n%s", log)
			}
		})
		pass(70 * time.Second)
		a, err := l.c.Leases(l.t.Context(), client.LeasePage{Pool: "boards"})
		l.must(nil, err)
		l.must(l.c.Revoke(l.t.Context(), a.Value.Leases[0].ID, "it smokes"))
		all.Wait()
	})
}

func TestJobThatCanNeverBeServedFails(t *testing.T) {
	inLab(t, func(l *lab) {
		l.bought(apiv1.PoolDefinition{Name: "small", Size: 1}, "cad", "fem")
		limits := []apiv1.SeatLimit{{Name: "one", Each: "person", Seats: 1}}
		l.bought(apiv1.PoolDefinition{Name: "limited", Size: 2, Limits: limits}, "cad", "fem")
		kept := []apiv1.Reservation{{Name: "boss", Seats: 1, Users: apiv1.Entries{"boss"}}}
		products := map[string]apiv1.PoolProduct{"cad": {Reservations: kept}}
		l.bought(apiv1.PoolDefinition{Name: "reserved", Size: 2, Products: products}, "fem")
		l.bought(apiv1.PoolDefinition{Name: "units-a", Size: 10, Shared: true}, "solver")
		l.bought(apiv1.PoolDefinition{Name: "units-b", Size: 10, Shared: true}, "viewer")
		for _, args := range []string{
			"small cad --also small/fem", "limited cad --also limited/fem",
			"reserved cad --also reserved/fem", "solver --also viewer",
		} {
			if j := l.run(args+" --wait 1m", 0); j.code != command.ExitRefused || !strings.Contains(j.log, "too small") {
				t.Errorf("run %s: got %+v, want exit 3 because the pool is too small", args, j)
			}
		}
	})
}

// A job doesn't fail on a full queue if it has filled that queue itself, or has released its seat there.
func TestFullQueuesDelayAJob(t *testing.T) {
	inLab(t, func(l *lab) {
		l.bought(apiv1.PoolDefinition{Name: "suite", Size: 2, QueueLimitEach: 1}, "cad", "fem")
		var all sync.WaitGroup
		all.Go(func() { l.finish("suite cad --count 2", time.Minute) })
		pass(time.Second)
		l.finish("suite cad --also suite/fem", time.Second)

		boards := client.OwnPool("boards", 1)
		boards.QueueLimit, boards.TTLDefault = 0, day
		l.must(l.c.CreatePool(l.t.Context(), boards))
		l.rigs("phones", "phone-a")
		all.Go(func() { l.finish("phones", time.Minute) })
		pass(time.Second)
		all.Go(func() { l.finish("phones --also boards", time.Second) })
		pass(time.Second)
		l.finish("boards", 2*time.Minute)
		all.Wait()
	})
}

// S1
func TestSeatsGetHomeNodesWhenTheJobStarts(t *testing.T) {
	inLab(t, func(l *lab) {
		for _, name := range []string{"boards", "phones"} {
			d := client.OwnPool(name, 1)
			d.TTLDefault, d.TicketTTL, d.RideOut = day, day, 3600
			l.must(l.c.CreatePool(l.t.Context(), d))
		}
		wantHome := func(pool, want string) {
			a, err := l.c.Leases(l.t.Context(), client.LeasePage{Pool: pool, User: "nightly"})
			l.must(nil, err)
			if got := a.Value.Leases; len(got) != 1 || got[0].Anchor != want {
				t.Errorf("%s: %+v; want one lease with the home node %q", pool, got, want)
			}
		}
		var all sync.WaitGroup
		all.Go(func() { l.finish("boards", time.Minute) })
		all.Go(func() { l.finish("phones", 90*time.Second) })
		pass(time.Second)
		all.Go(func() { l.finish("boards --also phones --user nightly", time.Minute) })
		pass(70 * time.Second)
		wantHome("boards", "")
		pass(25 * time.Second)
		wantHome("boards", "lab")
		wantHome("phones", "lab")
		all.Wait()
	})
}
