package sim

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/seats"
)

// The pool "staff" has limits, and keeps one network out.
const (
	mostEach, mostTeam = 2, 1
	guestNetwork       = "10.9.0.0/16"
)

func limitStaff(p *fsmpb.Pool) {
	p.LoginDomain, p.Restriction = "x.org", &fsmpb.Restriction{ExcludeNetworks: []string{guestNetwork}}
	p.Limits = []*fsmpb.Limit{
		{Name: "each", Seats: mostEach, Each: pools.EachPerson},
		{Name: "team", Seats: mostTeam, Groups: []string{"team"}},
	}
}

// address is where the next attempt comes from: people move between attempts (rules W1, E1).
func (c *client) address() string {
	return []string{"10.1.0.1", "10.1.0.1", "2001:db8::1", "10.9.0.1"}[c.rng.IntN(4)]
}

// joinOrLeave puts the client's login into the team, or takes it out.
func (c *client) joinOrLeave() {
	own := &fsmpb.Members{Users: []string{c.name}}
	change := &fsmpb.ChangeGroup{Group: "team", Add: own}
	if c.rng.IntN(2) == 0 {
		change.Add, change.Remove = nil, own
	}
	_, _ = c.write(&fsmpb.Body{Kind: &fsmpb.Body_ChangeGroup{ChangeGroup: change}})
}

// seatsOf counts the leases and offers of some users in a pool.
func (x *witness) seatsOf(p seats.PoolStatus, counts func(user string) bool) (n uint64) {
	for _, l := range x.view.Leases(leases.LeaseFilter{Pool: p.Name, Limit: 1000}) {
		if counts(l.Lease.User) {
			n++
		}
	}
	for _, t := range x.view.Tickets(p.Name, 0, 1000) {
		if t.Ticket.Offered && counts(t.Ticket.Ask.User) {
			n++
		}
	}
	return n
}

// atLimit reports whether a user can have no further seat of a pool (rule W3).
func (x *witness) atLimit(p seats.PoolStatus, user string) bool {
	if len(p.Limits) == 0 {
		return false
	}
	team, _ := x.view.Group("team")
	inTeam := func(user string) bool {
		return team != nil && slices.ContainsFunc(team.Members.GetUsers(), func(login string) bool { return login+"@x.org" == user })
	}
	return x.seatsOf(p, func(other string) bool { return other == user }) >= mostEach || inTeam(user) && x.seatsOf(p, inTeam) >= mostTeam
}

// checkLimits: nobody has more than their limit, and no guest has a seat (rules W1, W3).
func (x *witness) checkLimits(p seats.PoolStatus) {
	if len(p.Limits) == 0 {
		return
	}
	for _, l := range x.view.Leases(leases.LeaseFilter{Pool: p.Name, Limit: 1000}) {
		if n := x.seatsOf(p, func(user string) bool { return user == l.Lease.User }); n > mostEach || l.Lease.Ip == "10.9.0.1" {
			x.world.violate("%s has %d seats of %s, one from %s", l.Lease.User, n, p.Name, l.Lease.Ip)
		}
	}
}
