package sim

import (
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// workAtDesks plays a run of the load "desks": users start and stop programs at random, while the branch's link fails.
func (w *world) workAtDesks(r run) {
	defer w.end()
	rng := w.draws("company")
	c := newCompany(w, drawPurchase(rng))
	var users sync.WaitGroup
	for _, u := range c.drawUsers(rng) {
		users.Go(u.work)
	}
	drawn := drawPartitions(rng, r.span)
	w.faults = len(drawn)
	w.plague(kept(drawn, r.keep), c.inject)
	w.finish()
	users.Wait()
	c.closeDown()
}

func drawPurchase(rng *rand.Rand) purchase {
	kinds := []signed.SeatKind{signed.SeatSession, signed.SeatPersonMachine, signed.SeatPerson, signed.SeatMachine}
	bought := purchase{seats: 4 + rng.Uint64N(4), standby: rng.Uint64N(4), sharing: kinds[rng.IntN(len(kinds))]}
	if bought.sharing != signed.SeatSession && rng.IntN(2) == 0 {
		bought.sessions = 2 + rng.Uint32N(2)
	}
	return bought
}

// deskUser works at a desk.
type deskUser struct {
	*desk
	// plainIn3 is how many of three programs are plain, and travels is true if the user borrows seats.
	plainIn3 int
	travels  bool
}

// drawUsers gives each site four desks. One user there has two hosts, and one host has two users.
func (c *company) drawUsers(rng *rand.Rand) (users []deskUser) {
	for _, s := range []*site{c.branch, c.head} {
		desks := c.hire(s, 4)
		for _, d := range desks {
			d.queues, d.hasVPN = rng.IntN(4) == 0, rng.IntN(2) == 0
			if rng.IntN(2) == 0 {
				d.signIn = "staff." + d.user + "@acme.example"
			}
			u := deskUser{desk: d, plainIn3: []int{0, 1, 1, 3}[rng.IntN(4)]}
			if c.sharing == signed.SeatMachine && d == desks[3] {
				// This login would get a copy of the machine's borrowed seat, which the manual lets outlast a return.
				u.plainIn3 = 3
			}
			// All hosts have the same fingerprint, so the borrows of two would share one machine's limit of sessions.
			u.travels = u.plainIn3 < 3 && (c.sharing != signed.SeatMachine || c.sessions == 0 || d == c.desks[2])
			users = append(users, u)
		}
		desks[1].user, desks[1].signIn = desks[0].user, desks[0].signIn
		desks[3].host = desks[2].host
	}
	return users
}

// work does what a user does, until the faults are over. A user who is blocked leaves their programs running.
func (u deskUser) work() {
	rng := u.draws(u.profile)
	// Some users come late, so that there are spare seats when the link fails.
	u.wait(upTo(rng, 30*time.Second))
	for ; !u.quiet() && !u.over(); u.wait(upTo(rng, 8*time.Second)) {
		running := u.programs()
		switch x := rng.IntN(10); {
		case u.borrows.Load() && x >= 7:
			_ = u.returnWhileWorking() // the user tries again later
		case len(running) == 0 || x < 5-len(running):
			u.plain = rng.IntN(3) < u.plainIn3
			_, _ = u.start(upTo(rng, startWithin))
		case x >= 8 && u.travels:
			_ = u.borrow() // it needs a quorum
		case !u.isBlocked():
			running[rng.IntN(len(running))].mayStop(rng)
		}
	}
}

func (p *program) mayStop(rng *rand.Rand) {
	switch rng.IntN(5) {
	case 0:
		p.kill()
	case 1:
		_ = p.close() // an isolated site can't check in
	case 2:
		p.closeUnheard(upTo(rng, startWithin))
	}
}

func upTo(rng *rand.Rand, most time.Duration) time.Duration {
	return time.Duration(rng.Int64N(int64(most)))
}

// drawPartitions draws one partition after the other, and what else happens meanwhile.
func drawPartitions(rng *rand.Rand, span time.Duration) (list []fault) {
	add := func(at, lasts time.Duration, kinds ...string) {
		list = append(list, fault{number: len(list), at: at, lasts: lasts, kind: kinds[rng.IntN(len(kinds))]})
	}
	at := upTo(rng, 20*time.Second)
	for at < span/2 {
		lasts := noticeWithin + upTo(rng, span/2)
		add(at, lasts, "cut", "cut-in", "cut-out", "cut-node-first", "cut-node-first", "flap")
		if rng.IntN(2) == 0 {
			// The later a node restarts, the more standby seats it has granted.
			add(at+max(upTo(rng, lasts), upTo(rng, lasts)), upTo(rng, time.Second), "kill", "power", "stop")
		}
		if rng.IntN(2) == 0 {
			add(at+upTo(rng, lasts+recovery), 0, "block")
		}
		if rng.IntN(2) == 0 {
			// The backup is from any earlier time, and is restored during the partition.
			restored := at + upTo(rng, lasts)
			taken := upTo(rng, restored)
			add(taken, restored-taken, "restore")
		}
		at += lasts + upTo(rng, 15*time.Second)
	}
	if rng.IntN(3) == 0 {
		add(upTo(rng, at), 0, "contract-shrinks")
	}
	if rng.IntN(3) == 0 {
		add(at+recovery, upTo(rng, deskTTL), "old-disk")
	}
	return list
}

func (c *company) inject(f fault, s *site) {
	switch f.kind {
	case "kill", "power", "stop":
		inject[f.kind](c.world, f, s)
	case "contract-shrinks":
		c.shrink(2)
	case "block":
		c.blockSomebody(c.draws(f.String()))
	case "restore":
		restore := c.backUp()
		c.wait(f.lasts)
		restore()
	case "old-disk":
		rollBack := c.copyDisk()
		c.wait(f.lasts)
		rollBack()
		c.wait(deskTTL)
		c.replaceDisk()
	default:
		c.partition(f)
	}
}

// blockSomebody blocks the user of a running program, and prefers one that an isolated node has started.
func (c *company) blockSomebody(rng *rand.Rand) {
	running := slices.DeleteFunc(c.allPrograms(), func(p *program) bool { return p.desk.isBlocked() })
	local := slices.DeleteFunc(slices.Clone(running), func(p *program) bool { return !p.seat.Lease().Riding })
	if len(local) > 0 && rng.IntN(4) > 0 {
		running = local
	}
	if len(running) > 0 {
		c.block(running[rng.IntN(len(running))].desk)
	}
}

func (c *company) partition(f fault) {
	defer c.reconnect()
	rng := c.draws(f.String())
	end := time.Now().Add(f.lasts)
	wait := func(most time.Duration) { c.wait(min(upTo(rng, most), time.Until(end))) }
	links := c.siteLinks(f.kind != "cut-out", f.kind != "cut-in")
	if f.kind == "cut-node-first" {
		// The desks still reach the quorum, so their node misses check-ins and borrows.
		c.network.SetBlocked(true, c.nodeLinks(true, true)...)
		wait(f.lasts)
	}
	for f.kind == "flap" && time.Now().Before(end) && !c.over() {
		c.network.SetBlocked(true, links...)
		wait(2 * noticeWithin)
		c.reconnect()
		wait(100 * time.Millisecond << rng.IntN(6))
	}
	c.network.SetBlocked(true, links...)
	c.wait(time.Until(end))
}

// replaceDisk ends a partition as the manual says for a node that was rolled back. The new node can't confirm for the
// old one, so the operator frees the old one's seats once its extensions have expired (rule S5).
func (c *company) replaceDisk() {
	s := c.branch
	s.crash(true)
	s.wipe()
	c.wait(deskTTL)
	operator := newClient(c.world, "repairer")
	operator.patient = true
	_, err := operator.write(&fsmpb.Body{Kind: &fsmpb.Body_DeclareDark{DeclareDark: &fsmpb.DeclareDark{Site: s.id}}})
	c.must(err)
	c.rolledBack.Store(false)
	c.reconnect()
	s.start()
	c.replace(s)
}
