package sim

import (
	"math/rand/v2"
	"sync"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
)

// workAtDesks plays a run of the load "desks": users start and stop programs at random, while the branch's link fails.
func (w *world) workAtDesks(r run) {
	defer w.end()
	rng := w.draws("company")
	c := newCompany(w, purchase{seats: 4 + rng.Uint64N(4), standby: rng.Uint64N(4), perUser: rng.IntN(2) == 0})
	c.hire(c.branch, 4)
	c.hire(c.head, 4)
	var users sync.WaitGroup
	for _, d := range c.desks {
		d.plain = rng.IntN(4) == 0
		d.queues = rng.IntN(4) == 0
		users.Go(d.work)
	}
	drawn := drawPartitions(rng, r.span)
	w.faults = len(drawn)
	w.plague(kept(drawn, r.keep), c.inject)
	w.finish()
	users.Wait()
	c.closeDown()
}

// work does what a user does, until the faults are over.
func (d *desk) work() {
	rng := d.draws(d.user)
	// Some users come late, so that there are spare seats when the link fails.
	d.wait(upTo(rng, 30*time.Second))
	for ; !d.quiet() && !d.over(); d.wait(upTo(rng, 8*time.Second)) {
		running := d.programs()
		switch x := rng.IntN(10); {
		case d.borrows.Load() && x < 5:
			_ = d.returnBorrow() // the user tries again later
		case len(running) == 0 || len(running) == 1 && x < 3:
			_, _ = d.start(upTo(rng, startWithin))
		case x == 3 && !d.plain:
			_ = d.borrow() // it needs a quorum
		default:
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
		if rng.IntN(3) == 0 {
			add(at+upTo(rng, lasts), upTo(rng, time.Second), "kill", "power", "stop")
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
