package sim

import (
	"fmt"
	"slices"
	"time"

	"github.com/licet/licet/e2e/sim/network"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
)

// calmAfter is how long after a fault ordinary days begin: the last extension has run out, and has been confirmed.
const calmAfter = longestLease + recovery

// inject has a fault of the load "cuts" happen.
func (o *outage) inject(f fault, s *site) {
	switch f.kind {
	case "ordinary":
		o.wait(f.lasts)
	case "kill", "power", "stop", "away", "wrong-clock", "transfer":
		o.unsettle()
		o.troubleNode(f, s)
	case "revoke":
		o.revoke(f)
	case "pool-ends", "contract-ends", "pool-deleted", "pool-shrinks", "contract-shrinks", "rides-no-more":
		o.changeTerms(f)
	default:
		b := o.beliefs
		b.change(func() { b.ordinary = never })
		o.troubleLine(f, s)
		// A node that was replaced confirms nothing.
		if f.kind != "replaced" && f.kind != "wiped" {
			b.change(func() { b.ordinary = time.Now().Add(calmAfter) })
		}
	}
}

// unsettle puts ordinary days off until a node is surely back.
func (o *outage) unsettle() {
	b := o.beliefs
	b.change(func() { b.ordinary = network.Later(b.ordinary, time.Now().Add(2*leaseTime+calmAfter)) })
}

// excuse allows a site's node, or all for nil, to fail its holders until a time.
func (o *outage) excuse(s *site, until time.Time) {
	b := o.beliefs
	b.change(func() { b.excused[s] = network.Later(b.excused[s], until) })
}

// troubleNode restarts the victim. Its holders keep their seats unless it stays away.
func (o *outage) troubleNode(f fault, s *site) {
	switch f.kind {
	case "kill", "power":
		// A simulated process must end before the next starts, and it may first wait for a dial
		// over the cut line. A node that is down for that long has stayed away.
		late := time.AfterFunc(leaseTime/4, func() {
			o.count("restarts that took too long")
			o.excuse(s, time.Now().Add(leaseTime))
		})
		defer late.Stop()
	case "away":
		o.excuse(s, time.Now().Add(8*f.lasts+leaseTime))
	case "wrong-clock":
		// A clock that jumps ahead can't be told from a machine that has slept.
		f.lasts *= 20
		o.excuse(s, time.Now().Add(f.lasts+leaseTime))
	case "transfer":
		s = o.members()[f.other%len(o.members())]
	}
	inject[f.kind](o.world, f, s)
	if f.kind != "wrong-clock" && f.kind != "transfer" {
		o.count("restarts of the anchor")
	}
}

func (o *outage) troubleLine(f fault, s *site) {
	switch f.kind {
	case "cut-leader":
		if leader := o.leader(); leader != nil {
			heal := o.sever(s, leader)
			defer heal()
		}
		o.wait(f.lasts)
	case "cut-at-an-end":
		o.cutAtAnEnd(f, s)
	case "comes-and-goes":
		o.comeAndGo(f, s)
	case "majority-down":
		o.loseMajority(f, s)
	case "replaced":
		o.replaceAlive(f, s)
	case "wiped", "rebooted":
		o.comeBackAnew(f, s)
	case "dark":
		o.darken(f, s)
	default:
		o.cutOff(f, s)
	}
}

// sever cuts a site off from others until heal is called.
func (o *outage) sever(s *site, others ...*site) (heal func()) {
	links := between([]*site{s}, others, true, true)
	o.network.SetBlocked(true, links...)
	return func() { o.network.SetBlocked(false, links...) }
}

// cutAtAnEnd has the site's programs fall silent until the cluster frees a seat of theirs. The site
// is cut off before its node hears of that, and may lose power. Then the programs ask again.
func (o *outage) cutAtAnEnd(f fault, s *site) {
	b, end := o.beliefs, time.Now().Add(longestLease)
	o.excuse(s, end)
	var silent []uint64
	b.change(func() {
		b.mute[s] = true
		for _, x := range b.held {
			if x.holder.home == s && x.holder.habit == loyal && x.until.After(time.Now()) {
				silent = append(silent, x.lease)
			}
		}
	})
	if o.leader() == s {
		o.transfer(f, s)
	}
	for time.Now().Before(end) && !o.over() && !o.othersHaveFreed(silent) {
		o.wait(10 * time.Millisecond)
	}
	heal := o.sever(s, o.members()...)
	if f.by < 0.5 {
		s.crash(true)
		s.start()
	}
	b.change(func() { b.mute[s] = false })
	o.wait(f.lasts / 2)
	heal()
}

// othersHaveFreed reports whether a node other than the victim knows that one of some leases has ended.
func (o *outage) othersHaveFreed(leases []uint64) bool {
	for _, s := range o.members() {
		n := s.node()
		if n != nil && s != o.victim && slices.ContainsFunc(leases, func(id uint64) bool {
			_, refusal := n.View().Lease(id)
			return refusal.GetCode() == string(refusals.LeaseEnded)
		}) {
			return true
		}
	}
	return false
}

// comeAndGo has the line come back for moments, often too short for more than what was under way.
func (o *outage) comeAndGo(f fault, s *site) {
	rng := o.draws("line")
	for end := time.Now().Add(f.lasts); time.Now().Before(end) && !o.over(); {
		links := between([]*site{s}, o.members(), true, true)
		o.network.SetBlocked(true, links...)
		o.wait(time.Duration(rng.Int64N(int64(2 * leaseTime))))
		back := between([]*site{s}, o.members(), true, rng.IntN(3) > 0)
		o.network.SetBlocked(false, back...)
		o.wait(time.Duration(rng.Int64N(int64(100*time.Millisecond))) << rng.IntN(7))
	}
	o.network.SetBlocked(false, between([]*site{s}, o.members(), true, true)...)
}

// loseMajority has all other nodes be down.
func (o *outage) loseMajority(f fault, s *site) {
	others := slices.DeleteFunc(o.members(), func(x *site) bool { return x == s })
	for _, x := range others {
		o.excuse(x, time.Now().Add(f.lasts+recovery))
		x.crash(f.by < 0.5)
	}
	o.wait(f.lasts)
	for _, x := range others {
		x.start()
	}
}

// replaceAlive has a new node take the place of one that lives on behind the cut, and knows nothing of it.
func (o *outage) replaceAlive(f fault, s *site) {
	end := time.Now().Add(f.lasts)
	next, err := o.add(fmt.Sprint("n", o.nodes))
	if err != nil {
		o.violate("a new site: %v", err)
		return
	}
	heal := o.sever(s, o.members()...)
	defer heal()
	o.wait(time.Duration(f.by * float64(leaseTime)))
	next.start()
	for !o.over() && time.Now().Before(end) {
		o.wait(time.Second)
		if leader := o.leader(); leader != nil && leader != s && o.remove(leader, s) == nil {
			o.count("anchors removed")
			break
		}
	}
	o.wait(time.Until(end))
	o.excuse(s, never)
}

// comeBackAnew has the victim lose power, or its disk as well, while its last extensions run. It
// comes back with the line, and its programs don't remind it of them.
func (o *outage) comeBackAnew(f fault, s *site) {
	b, heal := o.beliefs, o.sever(s, o.members()...)
	o.wait(leaseTime + f.lasts/5)
	o.excuse(s, never)
	b.change(func() { b.mute[s] = true })
	s.crash(true)
	if f.kind == "wiped" {
		s.wipe()
	}
	heal()
	s.start()
	o.replace(s)
	o.wait(leaseTime)
	b.change(func() { b.mute[s] = false })
}

// darken has a site lose power during a cut, and be declared dark. Power comes back before the line does, and laptops wake.
func (o *outage) darken(f fault, s *site) {
	b := o.beliefs
	heal := o.sever(s, o.members()...)
	defer heal()
	o.wait(time.Duration(f.by * float64(f.lasts) / 3))
	o.excuse(s, never)
	b.change(func() {
		b.mute[s] = true
		for _, x := range b.held {
			if x.holder.home == s || x.by == s {
				x.until = time.Now()
			}
		}
	})
	s.crash(true)
	// A node that is back sooner can't know that its holders are gone.
	o.wait(longestLease + maxSkew + 2*time.Second)
	done := o.operate(f, &fsmpb.Body{Kind: &fsmpb.Body_DeclareDark{DeclareDark: &fsmpb.DeclareDark{Site: s.id}}})
	if done.GetDark().GetSeats() > 0 {
		o.count("dark sites with seats freed")
	}
	s.start()
	b.change(func() { b.mute[s] = false })
	o.wait(leaseTime / 2)
}

// operate has an operator give a command, and returns its outcome if it was carried out.
func (o *outage) operate(f fault, body *fsmpb.Body) *fsmpb.Outcome {
	c := newClient(o.world, fmt.Sprint("operator", f.number, "-", time.Since(o.began).Milliseconds()))
	c.patient = true
	done, err := c.write(body)
	if err != nil || done.Refusal != nil {
		return nil
	}
	o.count(f.kind + " done")
	return done
}

// revoke takes a seat away, if possible one that rides out the cut. Some people do that themselves, without the handle.
func (o *outage) revoke(f fault) {
	var x *belief
	b := o.beliefs
	b.change(func() {
		working := slices.DeleteFunc(slices.Clone(b.held), func(x *belief) bool {
			return !time.Now().Before(x.until) || x.holder.home != o.victim
		})
		if len(working) > 0 {
			x = working[f.other%len(working)]
			b.revoked[x.lease] = true
		}
	})
	switch {
	case x == nil:
	case f.by < 0.25:
		o.operate(f, &fsmpb.Body{
			Kind: &fsmpb.Body_CheckIn{
				CheckIn: &fsmpb.CheckIn{Lease: x.lease, Holder: x.holder.holder(), ByPerson: true},
			},
		})
	default:
		o.operate(f, &fsmpb.Body{Kind: &fsmpb.Body_Revoke{Revoke: &fsmpb.Revoke{Lease: x.lease}}})
	}
}

// changeTerms ends or shrinks the first pool or the contract. Others can then have what that frees.
func (o *outage) changeTerms(f fault) {
	b, first := o.beliefs, ridingPools[0]
	end := time.Now().Add(f.lasts).Truncate(time.Second)
	switch f.kind {
	case "pool-ends":
		o.endPools(f, o.pool(first, func(p *fsmpb.Pool) { p.ValidUntilMs, p.Shared = end.UnixMilli(), true }), end, first)
	case "contract-ends":
		o.endPools(f, o.revision(2, seatsBought, end), end, ridingPools...)
		o.wait(time.Until(end) + maxSkew)
		o.operate(f, o.revision(3, seatsBought, never))
	case "pool-deleted":
		b.change(func() { b.ending[first] = true })
		o.operate(f, &fsmpb.Body{Kind: &fsmpb.Body_DeletePool{DeletePool: &fsmpb.DeletePool{Pool: first, Force: true}}})
	case "pool-shrinks":
		o.operate(f, o.pool(first, func(p *fsmpb.Pool) { p.Size = o.cost() }))
	case "contract-shrinks":
		// A second purchase may lend its seats while the first has too many out.
		if o.operate(f, o.revision(2, seatsBought-1, never)) != nil && o.second == 0 {
			b.change(func() { b.shrunk = time.Now() })
		}
	case "rides-no-more":
		o.excuse(nil, never)
		o.operate(f, o.pool(first, func(p *fsmpb.Pool) { p.RideOut = uint32(f.other % 2) }))
	}
}

// endPools gives pools an end. If all nodes hear of it, none may extend beyond it.
func (o *outage) endPools(f fault, body *fsmpb.Body, end time.Time, names ...string) {
	b := o.beliefs
	b.change(func() {
		for _, name := range names {
			b.ending[name] = true
		}
	})
	done := o.operate(f, body)
	o.wait(time.Second)
	unaware := func(s *site) bool { n := s.node(); return n == nil || n.View().Index() < done.Index }
	if done == nil || slices.ContainsFunc(o.members(), unaware) || body.GetPutContract() != nil && o.second > 0 {
		return
	}
	o.count("ends that all nodes knew")
	b.change(func() {
		for _, name := range names {
			b.ends[name], b.endsAt = end, max(b.endsAt, done.Index)
		}
	})
}
