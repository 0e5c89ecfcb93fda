package sim

import (
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	licet "github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
)

// This file checks both bounds of a company: it uses no more seats than it has bought, and no program is stopped or
// denied without a reason. The reasons follow from what the test has done, and not from what licet says.

// lossReason is a row of the manual's table "Why a program loses its seat", with one of its phrases.
type lossReason struct{ name, phrase string }

var (
	lostByBlock   = lossReason{"Blocked", "has blocked"}
	lostUnrenewed = lossReason{"Not renewed", "not renewed in time"}
	lostByRelease = lossReason{"Released", "has ended"}
	lostByReturn  = lossReason{"Borrowing ended", "borrowed seat"}
)

func TestManualListsLossReasons(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/lost-seats.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range []lossReason{lostByBlock, lostUnrenewed, lostByRelease, lostByReturn} {
		_, row, _ := strings.Cut(string(page), "\n| "+r.name+" |")
		row, _, _ = strings.Cut(row, "\n")
		if !strings.Contains(row, `"`+r.phrase+`"`) {
			t.Errorf("want the manual to list %q with the phrase %q", r.name, r.phrase)
		}
	}
}

const (
	// returnWithin is how soon a program notices that its user has returned its borrowed seat.
	returnWithin = time.Second
	// freeWithin is how soon an abandoned seat is free, once the links and the nodes are up.
	freeWithin = deskTTL + recovery
)

// change changes what the company's lock guards.
func (c *company) change(f func()) {
	c.counting.Lock()
	defer c.counting.Unlock()
	f()
}

// check stops the programs that have lost their seats, and counts the others.
func (c *company) check() {
	connected := !c.network.AnyBlocked()
	troubled := !connected || c.branch.node() == nil || c.rolledBack.Load()
	c.counting.Lock()
	defer c.counting.Unlock()
	if troubled {
		c.troubled = time.Now()
	}
	if connected {
		c.connected = time.Now()
	}
	var working []*program
	for _, p := range c.running {
		d := p.desk
		switch err := p.loss(); {
		case err != nil:
			c.judgeLoss(p, err)
		case d.returns && p.seat.Lease().Borrow:
			if time.Since(d.borrowEnds) > returnWithin {
				c.violate("want the program of %s to stop, because its borrowed seat was returned", d.profile)
			}
		default:
			c.checkBlock(p)
			// A block may free a seat before the program's next renewal, but not while its home node is isolated.
			if c.blocked[d.user].IsZero() || p.seat.Lease().Borrow || p.wire.extended.After(c.connected) {
				working = append(working, p)
			}
		}
	}
	granted := c.granted()
	c.allowed = max(c.seats, min(c.allowed, granted))
	if seats := c.seatsOf(working); uint64(len(seats)) > min(c.allowed, granted) && !c.over() {
		c.violate("programs use %d seats, but the contract allows %d and the quorum has granted %d: %v",
			len(seats), c.allowed, granted, seats)
	}
}

// owner returns what the contract counts, which is the same for the desks whose programs may share a seat.
func (d *desk) owner() string {
	switch d.sharing {
	case signed.SeatPerson:
		return d.user
	case signed.SeatMachine:
		return d.host
	default:
		return d.user + "@" + d.host
	}
}

// fit reports whether so many programs of one owner fit on a seat.
func (b purchase) fit(programs int) bool {
	if b.sharing == signed.SeatSession {
		return programs <= 1
	}
	return b.sessions == 0 || programs <= int(b.sessions)
}

// seatsOf lists the owner of each seat that programs need under the contract. A borrowed seat counts even while no
// program uses it, because one could start at any time.
func (c *company) seatsOf(programs []*program) (seats []string) {
	onLastSeat := map[string]int{}
	for _, p := range programs {
		owner := p.desk.owner()
		onLastSeat[owner]++
		if onLastSeat[owner] == 1 || !c.fit(onLastSeat[owner]) {
			onLastSeat[owner] = 1
			seats = append(seats, owner)
		}
	}
	for _, d := range c.desks {
		if d.hasBorrow.Load() && !slices.Contains(seats, d.owner()) {
			seats = append(seats, d.owner())
		}
	}
	return seats
}

// granted returns the seats that are taken according to the committed log, including offers and standby seats.
func (c *company) granted() uint64 {
	x := c.witness
	x.look()
	x.mu.Lock()
	defer x.mu.Unlock()
	n := uint64(x.view.StandbyCount())
	for _, p := range x.view.Pools("", "", 1) {
		n += p.Use.Used
	}
	return n
}

// excuses returns the reasons for which a program may lose its seat.
func (c *company) excuses(p *program) (reasons []lossReason) {
	d := p.desk
	if p.seat.Lease().Borrow {
		if d.returns {
			reasons = append(reasons, lostByReturn)
		}
		return reasons
	}
	if !c.blocked[d.user].IsZero() {
		// An isolated node that knows of the block just doesn't extend the lease.
		reasons = append(reasons, lostByBlock, lostUnrenewed)
	}
	if !p.wire.hasHome.Load() {
		reasons = append(reasons, lostUnrenewed)
	}
	if d.site == c.branch && c.rolledBack.Load() {
		reasons = append(reasons, lostUnrenewed, lostByRelease)
	}
	return reasons
}

func (c *company) judgeLoss(p *program, err error) {
	excuses := c.excuses(p)
	i := slices.IndexFunc(excuses, func(r lossReason) bool { return strings.Contains(err.Error(), r.phrase) })
	if i < 0 {
		c.violate("want the program of %s to keep running, unless %q: %v", p.desk.profile, excuses, err)
		return
	}
	c.note("the program of %s loses its seat: %v", p.desk.profile, err)
	c.count("programs lost as " + excuses[i].name)
	go p.kill()
}

// checkBlock requires that a blocked user's program stops within a lease time in which it can reach a quorum (rule R7).
func (c *company) checkBlock(p *program) {
	d := p.desk
	blocked := c.blocked[d.user]
	if blocked.IsZero() || p.seat.Lease().Borrow {
		return
	}
	canKnow := []time.Time{blocked, p.began.Add(startWithin)}
	if d.site == c.branch {
		canKnow = append(canKnow, c.troubled)
	}
	if time.Since(slices.MaxFunc(canKnow, time.Time.Compare)) > deskTTL {
		c.violate("want the program of %s with lease %d to stop, %s after the block",
			d.profile, p.seat.Lease().ID, time.Since(blocked).Round(time.Second))
	}
}

// launch records that a program asks for a seat.
func (c *company) launch(p *program) {
	c.change(func() {
		p.began, p.released = time.Now(), never
		c.launched = append(c.launched, p)
	})
}

// release records that a program has ended. left is true if the cluster may not know that.
func (c *company) release(p *program, left bool) {
	c.change(func() {
		if p.released.Equal(never) {
			p.released, p.left = time.Now(), left
		}
	})
}

// judgeDenial requires a reason for a program that got no seat, unless it got no decision from a quorum.
func (c *company) judgeDenial(p *program, err error) {
	denial, ok := errors.AsType[*licet.Error](err)
	decided := ok && denial.Meta.Index != 0 && denial.Status < 500
	c.release(p, !decided)
	c.counting.Lock()
	defer c.counting.Unlock()
	d := p.desk
	others := c.claimsSince(p)
	own := slices.DeleteFunc(slices.Clone(others), func(x *program) bool { return x.desk.owner() != d.owner() })
	switch {
	case c.over():
	case d.hasBorrow.Load() && !d.plain && c.fit(len(own)+1) && p.wire.alive.Err() == nil:
		c.violate("want %s to start on their borrowed seat: %v", d.profile, err)
	case !decided:
	case !c.blocked[d.user].IsZero() && strings.Contains(err.Error(), lostByBlock.phrase):
		c.count("denials of blocked users")
	case c.fit(len(own)+1) && slices.ContainsFunc(own, p.couldJoin):
		c.violate("want %s to share the seat of a running program: %v", d.profile, err)
	case denial.Code == apiv1.CodePersonBlocked || uint64(len(others))+c.otherSeatsSince(p.began) < c.seats:
		c.violate("want one of %d seats for %s, beside %d programs: %v", c.seats, d.profile, len(others), err)
	default:
		c.count("denials in a full pool")
	}
}

// mayLinger reports whether a seat that was abandoned at one time may still be taken at another.
func (c *company) mayLinger(abandoned, at time.Time) bool {
	return at.Sub(abandoned) < freeWithin || at.Sub(c.troubled) < freeWithin
}

// claimsSince returns the other programs that may have had a lease or a ticket since a program asked for its seat.
func (c *company) claimsSince(p *program) []*program {
	return slices.DeleteFunc(slices.Clone(c.launched), func(x *program) bool {
		return x == p || x.released.Before(p.began) && !(x.left && c.mayLinger(x.released, p.began))
	})
}

// otherSeatsSince returns how many seats may have been borrowed since a time, or held as unreachable standby seats.
func (c *company) otherSeatsSince(since time.Time) (n uint64) {
	for _, d := range c.desks {
		if !d.borrowEnds.Before(since) {
			n++
		}
	}
	if since.Sub(c.troubled) < freeWithin {
		n += c.standby
	}
	return n
}

// couldJoin reports whether another program of the same owner has had an ordinary seat for all of p's attempt. Standby
// seats and borrowed seats take no further sessions, and neither does a seat that the contract no longer grants.
func (p *program) couldJoin(other *program) bool {
	c := p.desk.company
	if !slices.Contains(c.running, other) || other.began.Add(startWithin).After(p.began) {
		return false
	}
	hasBorrowed := func(d *desk) bool { return d.owner() == p.desk.owner() && d.borrowEnds.After(other.began) }
	return other.loss() == nil && !other.seat.Lease().Riding && c.blocked[other.desk.user].IsZero() &&
		!slices.ContainsFunc(c.desks, hasBorrowed)
}
