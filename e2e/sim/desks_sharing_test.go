package sim

import (
	"cmp"
	"fmt"
	"testing"
	"time"

	"github.com/licet/licet/fsm/signed"
)

// sharedSeats are contracts for one seat, which two of a user's programs on one host can share.
var sharedSeats = []purchase{
	{seats: 1, sharing: signed.SeatPersonMachine},
	{seats: 1, sharing: signed.SeatPerson, sessions: 2},
	{seats: 1, sharing: signed.SeatMachine, sessions: 2},
}

// startJobAndEditor starts a plain program, whose handle no borrow can present, and one from the desktop's store.
func (d *desk) startJobAndEditor() {
	d.plain = true
	d.mustStart(d)
	d.plain = false
	d.mustStart(d)
	d.wait(time.Second)
}

// K9, S4: a job outlives the borrow of its shared seat and the return, and keeps the seat taken.
func TestJobOutlivesBorrowAndReturn(t *testing.T) {
	want := map[string]int{"borrows beside other programs": 1, "programs lost as Borrowing ended": 1}
	for i, bought := range sharedSeats {
		t.Run(fmt.Sprint(bought.sharing), func(t *testing.T) {
			inCompany(t, bought, want, func(c *company) {
				ann, bob := c.hire(c.branch, 1)[0], c.hire(c.head, 1)[0]
				ann.hasVPN = true
				ann.startJobAndEditor()
				if i > 0 {
					c.isolate(c.siteLinks(true, true))
				}
				c.must(ann.borrow())
				c.wait(deskTTL / 2)
				if bought.sessions > 0 {
					c.tryStart(ann)
				}
				c.must(ann.returnWhileWorking())
				c.wait(deskTTL + recovery)
				c.tryStart(bob)
			})
		})
	}
}

// K9: the borrow is returned before the program whose lease it has replaced has noticed it.
func TestBorrowIsReturnedAtOnce(t *testing.T) {
	inCompany(t, purchase{seats: 1}, nil, func(c *company) {
		ann, bob := c.hire(c.branch, 1)[0], c.hire(c.head, 1)[0]
		c.mustStart(ann)
		c.wait(time.Second)
		c.must(ann.borrow())
		c.must(ann.returnWhileWorking())
		c.mustStart(bob)
	})
}

// K9, S7: a borrow leaves a closed program's lease alone once a job has resumed it.
func TestBorrowSparesResumedJob(t *testing.T) {
	inCompany(t, purchase{seats: 2}, map[string]int{"resumptions": 1, "borrows": 1}, func(c *company) {
		ann := c.hire(c.branch, 1)[0]
		c.mustStart(ann)
		c.wait(time.Second)
		c.isolate(c.siteLinks(true, true))
		ann.closeAll()
		ann.plain, ann.hasVPN = true, true
		c.mustStart(ann)
		c.must(ann.borrow())
	})
}

// K14: a restore during a partition keeps a lease from the backup, a later one, and a standby seat that is in use.
func TestRestoreRespectsIsolatedSite(t *testing.T) {
	want := map[string]int{"restorations decided": 1, "standby grants": 1, "denials in a full pool": 2}
	inCompany(t, purchase{seats: 3, standby: 1}, want, func(c *company) {
		branch, head := c.hire(c.branch, 3), c.hire(c.head, 1)
		c.mustStart(branch[0])
		restore := c.backUp()
		c.mustStart(branch[1])
		c.wait(time.Second)
		c.isolate(c.siteLinks(true, true))
		c.mustStart(branch[2])
		restore()
		c.wait(deskTTL + recovery)
		c.tryStart(head...)
	})
}

// R7: a block stops the programs of a leaver at an isolated site once the link is back, whoever knows their name.
func TestBlockReachesIsolatedSite(t *testing.T) {
	want := map[string]int{"standby grants": 2, "programs lost as Blocked": 3}
	for _, signIn := range []string{"", "leaver@acme.example"} {
		t.Run(cmp.Or(signIn, "login"), func(t *testing.T) {
			inCompany(t, purchase{seats: 3, standby: 2}, want, func(c *company) {
				eve := c.hire(c.branch, 1)[0]
				eve.signIn = signIn
				c.mustStart(eve)
				c.wait(time.Second)
				c.isolate(c.siteLinks(true, true))
				c.mustStart(eve, eve)
				c.branch.crash(true)
				c.branch.start()
				c.block(eve)
				c.wait(noticeWithin)
			})
		})
	}
}
