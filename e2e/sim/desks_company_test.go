package sim

import (
	"cmp"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/licet/licet/e2e/sim/network"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/system/uptime"
)

const (
	deskPool = "office"
	// deskTTL is the pool's lease time, and startWithin is longer than a client tries to get a seat.
	deskTTL     = 30 * time.Second
	startWithin = 20 * time.Second
	// noticeWithin is how soon a node knows that it is isolated.
	noticeWithin = 15 * time.Second
)

// purchase is what a company has bought, and how many of the seats are standby seats at its branch.
type purchase struct {
	seats, standby uint64
	// sharing says which programs share a seat, and sessions how many at most, or 0 for any number (rule H1).
	sharing  signed.SeatKind
	sessions uint32
}

// company has users at a branch, whose link fails, and at the head office. It counts their running programs.
type company struct {
	*world
	purchase
	branch, head *site
	desks        []*desk
	processes    atomic.Int64
	// rolledBack is true from the rollback of the branch's node until its disk is replaced.
	rolledBack atomic.Bool

	counting sync.Mutex
	running  []*program
	// allowed is how many seats may be in use. If the contract shrinks, it follows as the quorum gets seats back.
	allowed uint64
	// used has the leases with which programs have started.
	used map[uint64]bool
	// launched has every program that has asked for a seat.
	launched []*program
	// blocked says when the cluster confirmed each user's block. The time is never while the block is under way.
	blocked map[string]time.Time
	// troubled is when a link or the branch's node was last seen down, and connected when all links were last up.
	troubled, connected time.Time
}

// newCompany starts the cluster, and returns once the branch has its standby seats.
func newCompany(w *world, bought purchase) *company {
	c := &company{
		world: w, purchase: bought, branch: w.sites[0], head: w.sites[1],
		allowed: bought.seats, used: map[uint64]bool{}, blocked: map[string]time.Time{},
	}
	w.company = c
	uptime.Read = func() (time.Duration, bool) { return time.Hour + time.Since(w.began), true }
	for _, s := range w.members() {
		s.start()
	}
	ttl := uint32(deskTTL / time.Second)
	pool := &fsmpb.Pool{
		Name: deskPool, Contract: "r", Size: c.seats, RideOut: 4 * 3600, TtlMin: ttl, TtlDefault: ttl, TtlMax: ttl,
		QueueLimit: 5, OfferTtl: 3, TicketTtl: 12,
		Products: []*fsmpb.PoolProduct{
			{Name: "f", MaxCheckoutDays: 2, Standby: []*fsmpb.Quantity{{Name: c.branch.id, N: c.standby}}},
		},
	}
	c.must(newClient(w, "operator").carryOut([]*fsmpb.Body{
		c.revision(1, c.seats),
		{Kind: &fsmpb.Body_PutPool{PutPool: &fsmpb.PutPool{Pool: pool, Create: true}}},
		{Kind: &fsmpb.Body_ActivatePool{ActivatePool: &fsmpb.ActivatePool{Pool: deskPool, Active: true}}},
	}))
	go func() {
		for sleep(w.ctx, w.load.look) == nil {
			c.check()
		}
	}()
	w.wait(3 * time.Second)
	return c
}

func (c *company) must(err error) {
	if err != nil && !c.over() {
		c.violate("want no error: %v", err)
	}
}

func (c *company) revision(number, quantity uint64) *fsmpb.Body {
	o := &outage{world: c.world}
	// A limit on moves locks each borrowed seat to its machine, as if the desks were real hosts (rule K12).
	o.terms = signed.Terms{
		Seat: c.sharing, Sessions: c.sessions, Borrow: &signed.BorrowTerms{Days: 2, Moves: new(uint32(1000))},
	}
	return o.contract("r", number, quantity, never)
}

// shrink loads a revision of the contract with fewer seats.
func (c *company) shrink(to uint64) {
	c.must(newClient(c.world, "buyer").carryOut([]*fsmpb.Body{c.revision(2, to)}))
	c.counting.Lock()
	defer c.counting.Unlock()
	c.seats = to
}

// hire adds desks at a site. The link must be up.
func (c *company) hire(s *site, n int) (added []*desk) {
	for range n {
		user := fmt.Sprint(s.id, "-user", len(c.desks))
		d := &desk{company: c, user: user, host: user + "-pc", profile: user, site: s}
		c.change(func() { c.desks = append(c.desks, d) })
		added = append(added, d)
	}
	return added
}

// nodeLinks returns the links between the branch's node and the other nodes.
func (c *company) nodeLinks(in, out bool) []network.Link {
	return between([]*site{c.branch}, c.members(), in, out)
}

// siteLinks also returns the links between desks and the nodes on the other side.
func (c *company) siteLinks(in, out bool) []network.Link {
	links := c.nodeLinks(in, out)
	for _, d := range c.desks {
		for _, s := range c.members() {
			inside, outside := d.user, s.apiHost()
			if s == c.branch {
				inside, outside = outside, inside
			}
			crosses := (d.site == c.branch) != (s == c.branch)
			if crosses && in {
				links = append(links, network.Link{From: outside, To: inside})
			}
			if crosses && out {
				links = append(links, network.Link{From: inside, To: outside})
			}
		}
	}
	return links
}

// isolate breaks links, and returns once the branch's node has noticed.
func (c *company) isolate(links []network.Link) {
	c.note("%d links fail", len(links))
	c.network.SetBlocked(true, links...)
	c.wait(noticeWithin)
}

func (c *company) reconnect() {
	c.note("the links are back")
	c.network.SetBlocked(false, c.siteLinks(true, true)...)
	c.change(func() { c.connected = time.Now() })
}

// copyDisk copies the disk of the branch's node, and returns a function that restarts the node from that copy.
// The function first isolates the branch, because the other nodes would detect the rollback.
func (c *company) copyDisk() (rollBack func()) {
	s := c.branch
	quiesce()
	files, err := readFiles(s.dir)
	c.must(err)
	log := s.disk.copy()
	return func() {
		c.rolledBack.Store(true)
		c.network.SetBlocked(true, c.siteLinks(true, true)...)
		s.crash(true)
		s.disk.put(log)
		c.must(writeFiles(s.dir, files))
		s.start()
	}
}

func (c *company) allPrograms() []*program {
	c.counting.Lock()
	defer c.counting.Unlock()
	return slices.Clone(c.running)
}

func (c *company) started(p *program) {
	lease := p.seat.Lease()
	how := "starts with a quorum"
	c.counting.Lock()
	switch {
	case lease.Borrow:
		how = "starts on a borrowed seat"
	case c.used[lease.ID]:
		how = "resumptions"
	case lease.Riding:
		how = "standby grants"
	}
	c.used[lease.ID] = true
	c.running = append(c.running, p)
	c.counting.Unlock()
	c.count(how)
	c.note("%s starts a program with lease %d (%s)", p.desk.user, lease.ID, how)
	c.check()
}

func (c *company) stopped(p *program) {
	c.counting.Lock()
	defer c.counting.Unlock()
	if i := slices.Index(c.running, p); i >= 0 {
		c.note("%s stops the program with lease %d", p.desk.user, p.seat.Lease().ID)
		c.running = slices.Delete(c.running, i, i+1)
	}
}

// block blocks a desk's user, by the address of their sign-in if they have one. Their programs are left running.
func (c *company) block(d *desk) {
	c.setBlocked(d, never)
	c.must(c.changeBlock(d, &fsmpb.BlockPerson{}))
	c.setBlocked(d, time.Now())
}

func (c *company) setBlocked(d *desk, since time.Time) {
	c.counting.Lock()
	defer c.counting.Unlock()
	c.blocked[d.user] = since
}

func (d *desk) isBlocked() bool {
	d.counting.Lock()
	defer d.counting.Unlock()
	return !d.blocked[d.user].IsZero()
}

func (c *company) changeBlock(d *desk, change *fsmpb.BlockPerson) error {
	change.User = cmp.Or(d.signIn, d.user)
	c.note("the block of %s changes: %v", d.user, change)
	administrator := newClient(c.world, fmt.Sprint("administrator-", c.processes.Add(1)))
	return administrator.carryOut([]*fsmpb.Body{{Kind: &fsmpb.Body_BlockPerson{BlockPerson: change}}})
}

// backUp takes a backup, and returns a function that restores it, without accepting any overlap.
func (c *company) backUp() (restore func()) {
	var backup []byte
	c.atLeader(func(*site) (err error) {
		backup, err = c.backup()
		return err
	})
	id := fmt.Sprint("restoration-", c.processes.Add(1))
	return func() { c.atLeader(func(s *site) error { return c.restoreAt(s, backup, id) }) }
}

// atLeader repeats an operator's request through an election.
func (c *company) atLeader(request func(*site) error) {
	err := errDown
	for end := time.Now().Add(3 * recovery); time.Now().Before(end) && !c.over(); c.wait(time.Second) {
		if s := c.leader(); s != nil {
			if err = request(s); err == nil {
				return
			}
		}
	}
	c.must(err)
}

// mustStart starts a program at each desk.
func (c *company) mustStart(desks ...*desk) {
	for _, d := range desks {
		if _, err := d.start(startWithin); err != nil && !c.over() {
			c.violate("want a seat for %s: %v", d.user, err)
		}
	}
}

// tryStart starts a program at each desk that gets a seat. The count of programs shows whether that was right.
func (c *company) tryStart(desks ...*desk) {
	for _, d := range desks {
		_, _ = d.start(startWithin)
	}
}

// closeDown ends the partition. The programs must keep running, and all seats must be free once they are closed.
func (c *company) closeDown() {
	c.reconnect()
	c.wait(deskTTL + recovery)
	for _, p := range c.allPrograms() {
		if !p.seat.CutUntil().IsZero() {
			c.violate("want the quorum to renew the lease of %s again", p.desk.user)
		}
		if p.seat.Lease().Riding {
			c.count("local starts that outlived the partition")
		}
		c.must(p.close())
	}
	for _, d := range c.desks {
		if d.borrows.Load() && d.isBlocked() {
			c.must(c.changeBlock(d, &fsmpb.BlockPerson{Lift: true}))
			c.setBlocked(d, time.Time{}) // the user may have borrowed at a second desk too
			c.agree()
		}
		if d.borrows.Load() {
			c.must(d.returnBorrow())
		}
	}
	c.mustStart(c.hire(c.head, int(c.seats))...)
	c.tryStart(c.hire(c.head, 1)...)
	c.agree()
}
