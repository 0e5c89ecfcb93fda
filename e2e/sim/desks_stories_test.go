package sim

import (
	"fmt"
	"io"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/licet/licet/fsm/signed"
)

// inCompany plays a story at a company, and then closes the company down. want has the exact counts of some events.
func inCompany(t *testing.T, bought purchase, want map[string]int, story func(*company)) {
	t.Helper()
	if testing.Short() {
		t.Skip("long: a company works through a partition")
	}
	dir, journal := workDir(t), io.Discard
	defer os.RemoveAll(dir)
	if *verbose {
		journal = os.Stdout
	}
	synctest.Test(t, func(t *testing.T) {
		w, err := newWorld(1, loads["desks"], dir, journal)
		if err != nil {
			t.Fatal(err)
		}
		w.network.SetLossless()
		c := newCompany(w, bought)
		story(c)
		c.closeDown()
		w.end()
		if w.violation != "" {
			t.Fatalf("an invariant was violated: %s", w.violation)
		}
		for what, n := range want {
			if w.counts[what] != n {
				t.Errorf("%d %s, want %d", w.counts[what], what, n)
			}
		}
	})
}

// killOldest kills the user's oldest program. There is none if the story has already failed.
func (d *desk) killOldest() {
	if running := d.programs(); len(running) > 0 {
		running[0].kill()
	}
}

// S7, S10: both sides use all the seats that were bought, and no more, whichever way the link fails.
func TestBranchKeepsWorking(t *testing.T) {
	want := map[string]int{"standby grants": 3, "resumptions": 10, "local starts that outlived the partition": 5}
	for _, lost := range []string{"both", "in", "out"} {
		t.Run(lost, func(t *testing.T) {
			inCompany(t, purchase{seats: 6, standby: 3, sharing: signed.SeatPerson}, want, func(c *company) {
				branch, head := c.hire(c.branch, 6), c.hire(c.head, 3)
				branch[0].plain = true
				branch[2].plain = true
				c.mustStart(branch[:2]...)
				c.wait(time.Second)
				c.isolate(c.siteLinks(lost != "out", lost != "in"))
				c.mustStart(head[0])
				c.tryStart(head[1:]...)
				c.mustStart(branch[2:5]...)
				for _, d := range branch[:5] {
					d.killOldest()
					c.mustStart(d)
					d.closeAll()
					c.tryStart(branch[5], head[1])
					c.mustStart(d)
				}
				c.wait(deskTTL)
			})
		})
	}
}

// S7: the quorum applies a check-in, but neither the program nor its node hears of that.
func TestLostCheckInIsNotResumed(t *testing.T) {
	for name, killedAfter := range map[string]time.Duration{"gives up": time.Minute, "is killed": 2 * time.Second} {
		t.Run("the program "+name, func(t *testing.T) {
			inCompany(t, purchase{seats: 1}, nil, func(c *company) {
				ann, bob := c.hire(c.branch, 1)[0], c.hire(c.head, 1)[0]
				c.mustStart(ann)
				c.wait(time.Second)
				c.isolate(c.nodeLinks(true, true))
				for _, p := range ann.programs() {
					p.closeUnheard(killedAfter)
				}
				c.isolate(c.siteLinks(true, true))
				c.mustStart(bob)
				c.tryStart(ann)
			})
		})
	}
}

// S7, H4: the session of a crashed program outlasts a borrow and its return, both of which the node misses.
func TestCrashedSessionOutlastsBorrow(t *testing.T) {
	want := map[string]int{"denials in a full pool": 2}
	inCompany(t, purchase{seats: 1, sharing: signed.SeatPerson}, want, func(c *company) {
		ann, bob := c.hire(c.branch, 1)[0], c.hire(c.head, 1)[0]
		c.mustStart(ann, ann)
		c.wait(time.Second)
		c.isolate(c.nodeLinks(true, true))
		ann.killOldest()
		c.must(ann.borrow())
		c.must(ann.returnBorrow())
		c.isolate(c.siteLinks(true, true))
		c.tryStart(bob, ann)
	})
}

// S8, C4: a node that restarts grants no standby seat again, and a smaller contract stops no program.
func TestStandbySeatIsGrantedOnce(t *testing.T) {
	want := map[string]int{"standby grants": 2, "resumptions": 1, "local starts that outlived the partition": 2}
	inCompany(t, purchase{seats: 3, standby: 2}, want, func(c *company) {
		branch, head := c.hire(c.branch, 3), c.hire(c.head, 1)
		c.isolate(c.siteLinks(true, true))
		c.shrink(1)
		c.mustStart(branch[:2]...)
		c.branch.crash(true)
		c.branch.start()
		c.wait(noticeWithin)
		branch[0].killOldest()
		c.tryStart(branch[2], head[0])
		c.mustStart(branch[0])
	})
}

// S7, S8: an old copy of a node's disk has the lease of a crashed program and a standby seat, which others have since
// got. The copy is from an earlier partition, in which the node was extending another lease.
func TestOldDiskYieldsNoSeat(t *testing.T) {
	for _, age := range []time.Duration{noticeWithin, 2 * deskTTL} {
		t.Run(fmt.Sprint(age), func(t *testing.T) {
			inCompany(t, purchase{seats: 3, standby: 1}, nil, func(c *company) {
				branch, head := c.hire(c.branch, 3), c.hire(c.head, 2)
				c.mustStart(branch[:2]...)
				c.wait(time.Second)
				branch[0].killOldest()
				c.isolate(c.siteLinks(true, true))
				c.wait(deskTTL)
				rollBack := c.copyDisk()
				c.reconnect()
				c.wait(age)
				c.mustStart(head...)
				rollBack()
				c.wait(noticeWithin)
				c.tryStart(branch[0], branch[2])
				c.replaceDisk()
			})
		})
	}
}

// S7, E1: a renewal that reaches the quorum twice must not look like a second program with the same handle.
func TestRetriedRenewalsStopNoResumedProgram(t *testing.T) {
	inCompany(t, purchase{seats: 1}, map[string]int{"resumptions": 1}, func(c *company) {
		ann := c.hire(c.branch, 1)[0]
		c.mustStart(ann)
		c.wait(time.Second)
		c.isolate(c.siteLinks(true, true))
		ann.killOldest()
		c.mustStart(ann)
		c.reconnect()
		for _, p := range ann.programs() {
			p.wire.deafAtHome.Store(true)
		}
		c.wait(deskTTL)
	})
}

// R7: a blocked user who has borrowed on two hosts can return both seats once the block is lifted.
func TestUnblockedUserReturnsBorrows(t *testing.T) {
	inCompany(t, purchase{seats: 2}, map[string]int{"borrows": 2}, func(c *company) {
		desks := c.hire(c.head, 2)
		desks[1].user = desks[0].user
		for _, d := range desks {
			c.must(d.borrow())
		}
		c.block(desks[0])
	})
}
