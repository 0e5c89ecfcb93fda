package sim

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	licet "github.com/licet/licet/client"
	"github.com/licet/licet/internal/desktop/resume"
)

// clientAt returns a client with a directory of its own, which uses only one node.
func (d *desk) clientAt(s *site) (client *licet.Client, dir string) {
	dir = filepath.Join(d.dir, fmt.Sprint("copy-", d.processes.Add(1)))
	client, err := licet.New(licet.Options{
		Endpoints: []string{"http://" + s.id}, Token: deskToken,
		ResumeDir: dir, HTTPClient: &http.Client{Transport: newWire(d.ctx, d)},
	})
	d.must(err)
	return client, dir
}

func checkoutOf(user string) apiv1.Checkout {
	return apiv1.Checkout{Pool: deskPool, Product: "f", User: user, Client: user + "-pc"}
}

// hold starts a program that the company doesn't count. With a lease, it starts from a directory in which the user has
// passed that lease off as a stopped program's.
func (d *desk) hold(t *testing.T, copied ...apiv1.Lease) *licet.Seat {
	t.Helper()
	d.launch(&program{desk: d}) // it explains the denials of others
	client, dir := d.clientAt(d.site)
	for _, l := range copied {
		resume.Store{Dir: dir, BootID: resume.CurrentBootID()}.CreateMark(l, client.Nodes(), 0).RecordProgramStopped()
	}
	seat, err := client.Hold(d.ctx, checkoutOf(d.user))
	if err != nil {
		panic(fmt.Sprintf("%s: %s gets no seat: %v", t.Name(), d.user, err)) // Fatal would leave the nodes running
	}
	seat.Events()
	return seat
}

func wantResumedByAnother(t *testing.T, err error) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), "which covers only one") {
		t.Errorf("the earlier program gets %v, want to hear of the later one", err)
	}
}

func wantRunning(t *testing.T, seat *licet.Seat) {
	t.Helper()
	if err := errors.Join(seat.Err(), seat.Close()); err != nil {
		t.Errorf("the latest program: %v", err)
	}
}

// S7: copies of the directory start three programs on one lease. Only the last keeps running.
func TestOnlyTheLatestResumptionRuns(t *testing.T) {
	for name, meanwhile := range map[string]func(*company){
		"still isolated": func(*company) {},
		"healed":         (*company).reconnect,
		"node restarts":  func(c *company) { c.branch.crash(true); c.branch.start() },
	} {
		t.Run(name, func(t *testing.T) {
			inCompany(t, purchase{seats: 1}, nil, func(c *company) {
				ann := c.hire(c.branch, 1)[0]
				first := ann.hold(t)
				c.wait(time.Second)
				c.isolate(c.siteLinks(true, true))
				second := ann.hold(t, first.Lease())
				latest := ann.hold(t, first.Lease())
				meanwhile(c)
				c.wait(deskTTL / 2)
				for _, earlier := range []*licet.Seat{first, second} {
					wantResumedByAnother(t, earlier.Err())
					client, _ := ann.clientAt(c.branch)
					_, err := client.Resume(c.ctx, checkoutOf(ann.user), earlier.Lease())
					wantResumedByAnother(t, err)
				}
				c.wait(deskTTL)
				c.reconnect()
				c.wait(deskTTL)
				wantRunning(t, latest)
			})
		})
	}
}

// S7: the earlier program is closed before it hears of the later one, and before that one has renewed the lease.
func TestEarlierProgramFreesNothing(t *testing.T) {
	for _, healed := range []bool{false, true} {
		t.Run(fmt.Sprint("healed ", healed), func(t *testing.T) {
			inCompany(t, purchase{seats: 1}, nil, func(c *company) {
				ann, bob := c.hire(c.branch, 1)[0], c.hire(c.head, 1)[0]
				// This client never renews by itself, so the cluster can only learn of it from the node.
				request := func(client *http.Client, lease apiv1.Lease) {
					body := fmt.Sprintf(`{"product":"f","user":%q,"client":%q}`, lease.User, lease.Client)
					r, _ := http.NewRequestWithContext(c.ctx, http.MethodPost, "http://"+c.branch.id+"/v1/checkouts",
						strings.NewReader(body))
					r.Header = http.Header{
						"Authorization": {"Bearer " + deskToken}, "Content-Type": {"application/json"},
						"Licet-Ride-Out": {"true"}, "Licet-Resume": {fmt.Sprintf("%d.%s", lease.ID, lease.Handle)},
					}
					response, err := client.Do(r)
					if err != nil || response.Body.Close() != nil || response.StatusCode != http.StatusCreated {
						t.Errorf("resuming: %v, %v", response, err)
					}
				}
				first := ann.hold(t)
				c.wait(time.Second)
				c.isolate(c.nodeLinks(true, true))
				request(&http.Client{Transport: newWire(c.ctx, ann)}, first.Lease())
				via := c.branch
				if healed {
					c.reconnect()
					c.wait(deskTTL / 4)
					via = c.head
				}
				client, _ := ann.clientAt(via)
				ended, err := client.Return(c.ctx, first.Lease().ID, first.Lease().Handle)
				if err != nil || !ended.Value.Already {
					t.Errorf("the check-in: %+v, %v; want that the lease has already ended for it", ended, err)
				}
				_ = first.Close()
				if p, err := bob.start(startWithin); err == nil {
					t.Errorf("Bob has got lease %d beside the resumed program", p.seat.Lease().ID)
				}
			})
		})
	}
}

// S7: Ann's program loses its network and its seat, which Bob gets. Her node then starts from an older disk.
func TestOldDiskRevivesNoLostSeat(t *testing.T) {
	for _, extending := range []bool{false, true} {
		t.Run(fmt.Sprint("extending ", extending), func(t *testing.T) {
			inCompany(t, purchase{seats: 1}, nil, func(c *company) {
				ann, bob := c.hire(c.branch, 1)[0], c.hire(c.head, 1)[0]
				p := ann.spawn()
				seat, err := p.client.Hold(c.ctx, checkoutOf(ann.user))
				if err != nil {
					t.Error(err)
					return
				}
				seat.Events()
				c.wait(2 * time.Second)
				if extending {
					c.isolate(c.siteLinks(true, true))
					c.wait(deskTTL)
				}
				rollBack := c.copyDisk()
				p.die()
				c.reconnect()
				for c.granted() > 0 && !c.over() {
					c.wait(time.Second / 4)
				}
				c.mustStart(bob)
				rollBack()
				c.wait(time.Second)
				client, _ := ann.clientAt(c.branch)
				if revived, err := client.Resume(c.ctx, checkoutOf(ann.user), seat.Lease()); err == nil {
					t.Error("Ann and Bob both have the seat")
					_ = revived.Close()
				}
				c.replaceDisk()
			})
		})
	}
}

// S7, S10: the user starts the program again while the process that held its seat is still trying to check in.
func TestQuickRestartTakesNoSecondSeat(t *testing.T) {
	want := map[string]int{"standby grants": 1, "resumptions": 3}
	for _, plain := range []bool{false, true} {
		inCompany(t, purchase{seats: 2, standby: 2}, want, func(c *company) {
			ann := c.hire(c.branch, 1)[0]
			ann.plain = plain
			c.isolate(c.siteLinks(true, true))
			c.mustStart(ann)
			for range 3 {
				go ann.closeAll()
				c.wait(50 * time.Millisecond)
				c.mustStart(ann)
			}
		})
	}
}

// S7: licet-seat is killed five seconds after its application has closed, before the node knows that it is isolated.
func TestApplicationClosedEarlyResumes(t *testing.T) {
	for _, after := range []time.Duration{2 * time.Second, 3 * time.Second, 8 * time.Second} {
		inCompany(t, purchase{seats: 1}, nil, func(c *company) {
			ann := c.hire(c.branch, 1)[0]
			p := ann.spawn()
			seat, err := p.client.Hold(resume.WithCheckInLimit(p.wire.alive, 4*time.Second), checkoutOf(ann.user))
			if err != nil {
				t.Error(err)
				return
			}
			seat.Events()
			c.wait(4 * time.Second)
			c.network.SetBlocked(true, c.siteLinks(true, true)...)
			c.wait(after)
			time.AfterFunc(5*time.Second, p.exit)
			_ = seat.Close()
			c.wait(noticeWithin)
			c.mustStart(ann)
		})
	}
}

// S7, K9: Kim closes her program at the isolated branch, and starts it at the head office, where Bob waits.
func TestTravellerKeepsHerSeat(t *testing.T) {
	for _, x := range []struct{ plain, queues, resumes bool }{{}, {true, false, true}, {true, true, false}} {
		t.Run(fmt.Sprintf("%+v", x), func(t *testing.T) {
			inCompany(t, purchase{seats: 1}, nil, func(c *company) {
				kim, bob := c.hire(c.branch, 1)[0], c.hire(c.head, 1)[0]
				kim.plain, kim.queues = x.plain, x.queues
				c.mustStart(kim)
				c.wait(time.Second)
				c.isolate(c.siteLinks(true, true))
				waiting, giveUp := context.WithCancel(licet.WithOutageHandler(c.ctx, func(error) bool { return true }))
				defer giveUp()
				go func() {
					client, _ := bob.clientAt(c.head)
					checkout := checkoutOf(bob.user)
					checkout.Queue = true
					if _, err := client.Hold(waiting, checkout); err == nil {
						t.Error("Bob has got Kim's seat")
					}
				}()
				kim.closeAll()
				if x.resumes {
					c.mustStart(kim)
					kim.closeAll()
				}
				c.reconnect()
				kim.site = c.head
				c.network.SetBlocked(true, c.siteLinks(true, true)...)
				c.mustStart(kim)
				c.wait(deskTTL)
			})
		})
	}
}
