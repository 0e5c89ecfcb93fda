package seats_test

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// mostReserved tries every way of putting seats into their users' reservations, and returns the most that fit.
func mostReserved(users []string, list []*fsmpb.Reservation, taken map[string]uint64) uint64 {
	if len(users) == 0 {
		return 0
	}
	most := mostReserved(users[1:], list, taken)
	for _, x := range list {
		if slices.Contains(x.Users, users[0]) && taken[x.Name] < x.Seats {
			taken[x.Name]++
			most = max(most, 1+mostReserved(users[1:], list, taken))
			taken[x.Name]--
		}
	}
	return most
}

func reservingPool(size uint64, list ...*fsmpb.Reservation) *fsmpb.Pool {
	return &fsmpb.Pool{
		Name: "p", Contract: "acme", Size: size, QueueLimit: 5,
		Products: []*fsmpb.PoolProduct{{Name: "f", Reservations: list}},
	}
}

func seatsFor(user string, count uint64) *fsmpb.Body {
	return CheckoutBody(&fsmpb.Checkout{
		Pool: "p", Product: "f", User: user, Client: "h", Count: count, Holder: Holder(1),
	})
}

func reservationOf(name string, count uint64, users ...string) *fsmpb.Reservation {
	return &fsmpb.Reservation{Name: name, Seats: count, Users: users}
}

// P7: a request is granted if any assignment leaves room, whether the pool's size or its contract is the limit.
func TestReservationsByBruteForce(t *testing.T) {
	t.Parallel()
	const quantity = 7
	people := []string{"ann", "bob", "cid", "dan", "eve"}
	rapid.Check(t, func(rt *rapid.T) {
		r := NewReplica(rt)
		r.Revise(1, quantity, Epoch.AddDate(1, 0, 0))
		var list []*fsmpb.Reservation
		var reserved uint64
		shared := OneIn(rt, 3, "shared")
		define := func(create bool) {
			list, reserved = nil, 0
			for i := range Pick(rt, "reservations", 4, 3, 2, 0) {
				users := rapid.Permutation(people).Draw(rt, "users")[:Pick(rt, "members", 2, 1, 3)]
				count := min(Pick[uint64](rt, "seats", 1, 1, 2), quantity-reserved)
				list, reserved = append(list, reservationOf(fmt.Sprint("r", i), count, users...)), reserved+count
			}
			pool := reservingPool(quantity, list...)
			if shared {
				pool.Shared, pool.Size = true, 100
			}
			r.Must(PoolBody(pool, create))
		}
		define(true)
		r.Must(ActivatePoolBody("p", true))

		for range 40 {
			leaseList := r.State.View().Leases(leases.LeaseFilter{Limit: 100})
			var holders []string
			var shown uint64
			for _, x := range leaseList {
				holders = append(holders, slices.Repeat([]string{x.Lease.User}, int(x.Lease.Count))...)
				shown += x.Lease.Reserved
				covers := func(y *fsmpb.Reservation) bool {
					return y.Name == x.Lease.Reservation && slices.Contains(y.Users, x.Lease.User)
				}
				Equal(rt, "a lease names its reservation", slices.ContainsFunc(list, covers), x.Lease.Reserved > 0)
			}
			before := mostReserved(holders, list, map[string]uint64{})
			status, _ := r.State.View().Pool("p")
			Equal(rt, "the reserved seats in the list of leases", shown, before)
			Equal(rt, "the idle reserved seats", status.Free[0].Reserved, reserved-before)

			switch step := Pick(rt, "step", "out", "out", "out", "out", "in", "in", "in", "define"); {
			case step == "define":
				define(false)
			case step == "in" && len(leaseList) > 0:
				r.Must(CheckInBody(Pick(rt, "lease", leaseList...).Lease.Id, Holder(1)))
			default:
				user, count := Pick(rt, "user", people...), Pick[uint64](rt, "count", 1, 1, 2, 3)
				holders = append(holders, slices.Repeat([]string{user}, int(count))...)
				used, want := uint64(len(holders)), false
				if used <= quantity {
					after := mostReserved(holders, list, map[string]uint64{})
					want = used+reserved-after <= quantity || after == before+count
				}
				Equal(rt, fmt.Sprint(holders, " have seats"), r.Do(seatsFor(user, count)).Refusal == nil, want)
			}
		}
	})
}

// P7: a lease from before the upgrade keeps its reservation, and its user can then use their others.
func TestReservationsAcrossTheUpgrade(t *testing.T) {
	r := NewReplica(t)
	r.SetRules(rules.Revision8)
	r.Revise(1, 3, Epoch.AddDate(1, 0, 0))
	r.Must(PoolBody(reservingPool(3, reservationOf("team", 1, "ann", "bob"), reservationOf("own", 1, "ann")), true))
	r.Must(ActivatePoolBody("p", true))
	bob := r.Must(seatsFor("bob", 1)).GetLease().Lease
	r.Must(seatsFor("zed", 1))
	r.MustFail(refusals.SeatsReserved, seatsFor("ann", 1))

	r.SetRules(rules.Newest)
	r.MustFail(refusals.SeatsReserved, seatsFor("bob", 1))
	ann := r.Must(seatsFor("ann", 1)).GetLease().Lease
	Equal(t, "the reservations", []string{bob.Reservation, ann.Reservation}, []string{"team", "own"})

	r.Restart()
	r.Must(CheckInBody(bob.Id, Holder(1)))
	r.MustFail(refusals.SeatsReserved, seatsFor("zed", 1))
	r.Must(seatsFor("bob", 1))
}

// P7, Q1: a request passes a ticket only for reserved seats that the ticket can't use.
func TestTicketKeepsItsReservedSeats(t *testing.T) {
	r := NewReplica(t)
	r.Revise(1, 3, Epoch.AddDate(1, 0, 0))
	r.Must(PoolBody(reservingPool(3, reservationOf("team", 2, "ann", "bob"), reservationOf("own", 1, "ann")), true))
	r.Must(ActivatePoolBody("p", true))
	first := r.Must(seatsFor("bob", 1)).GetLease().Lease
	both := seatsFor("bob", 2)
	both.GetCheckout().Queue = true
	ticket := r.Must(both).GetTicket().Ticket

	r.Must(seatsFor("ann", 1))
	r.MustFail(refusals.QueueAhead, seatsFor("ann", 1))
	r.Must(CheckInBody(first.Id, Holder(1)))
	r.WantOffered(ticket.Id, true)
}

// P7: the same seats come back after a restore to a pool that lists its reservations in another order.
func TestReservationsAfterARestore(t *testing.T) {
	r := NewReplica(t)
	r.Revise(1, 2, Epoch.AddDate(1, 0, 0))
	hers, his := reservationOf("hers", 1, "ann"), reservationOf("his", 1, "bob")
	r.Must(PoolBody(reservingPool(2, hers, his), true))
	r.Must(ActivatePoolBody("p", true))
	backup := SnapshotBytes(t, r.State.View())
	r.Must(PoolBody(reservingPool(2, his, hers), false))
	r.Must(seatsFor("ann", 1))

	r.RestoreBackup(backup)
	r.MustFail(refusals.SeatsReserved, seatsFor("ann", 1))
	r.Must(seatsFor("bob", 1))
}

// K3: a request takes over MaxLingeringReused leases, and no more.
func TestLingeringLeasesAtTheLimit(t *testing.T) {
	const size = seats.MaxLingeringReused + 1
	r := NewReplica(t)
	r.Revise(1, size, Epoch.AddDate(1, 0, 0))
	pool := reservingPool(size)
	pool.Linger = 600
	r.Must(PoolBody(pool, true))
	r.Must(ActivatePoolBody("p", true))
	for range size {
		r.Must(seatsFor("ann", 1))
	}
	for id := range uint64(size) {
		r.Must(CheckInBody(id+1, Holder(1)))
	}

	r.MustFail(refusals.PoolFull, seatsFor("ann", size))
	r.Must(seatsFor("ann", size-1))
	Equal(t, "the leases that are left", r.State.LeaseTable().Len(), 2)
}

// K3, P7: a user's lingering seat and their idle one add up, also behind a ticket that can use neither.
func TestLingeringReservedSeatPassesTheQueue(t *testing.T) {
	r := NewReplica(t)
	r.Revise(1, 4, Epoch.AddDate(1, 0, 0))
	pool := reservingPool(4, reservationOf("own", 2, "bob"))
	pool.Linger = 600
	r.Must(PoolsBody(&fsmpb.PutPool{Pool: pool, Create: true}))
	r.Must(seatsFor("cid", 1))
	lease := r.Must(seatsFor("bob", 1)).GetLease().Lease
	waiting := seatsFor("eve", 2)
	waiting.GetCheckout().Queue = true
	r.Must(waiting)
	r.Must(CheckInBody(lease.Id, Holder(1)))

	r.MustFail(refusals.QueueAhead, seatsFor("bob", 3))
	r.Must(seatsFor("bob", 2))
}

// P7: a seat in use leaves a group's reservation with its user, also in a pool without limits.
func TestSeatLeavesReservationWithItsUser(t *testing.T) {
	r := NewReplica(t)
	r.Revise(1, 2, Epoch.AddDate(1, 0, 0))
	setMember := func(user string) {
		group := &fsmpb.ChangeGroup{Group: "eng", Add: &fsmpb.Members{Users: []string{user}}, Replace: true}
		r.Must(&fsmpb.Body{Kind: &fsmpb.Body_ChangeGroup{ChangeGroup: group}})
	}
	setMember("ann")
	pool := reservingPool(2, &fsmpb.Reservation{Name: "eng", Seats: 1, Groups: []string{"eng"}})
	r.Must(PoolsBody(&fsmpb.PutPool{Pool: pool, Create: true}))
	r.Must(seatsFor("ann", 1))

	setMember("bob")
	r.MustFail(refusals.SeatsReserved, seatsFor("cid", 1))
	r.Must(seatsFor("bob", 1))
}

// P7, H1: a shared seat counts for the reservation of a group that its user joins later.
func TestSharedSeatJoinsAReservation(t *testing.T) {
	r := NewReplica(t)
	sellTo(r, "acme", "acme")
	setGroup(r, "eng", &fsmpb.Members{Users: []string{"bob"}})
	p := ridingPool("p")
	p.Products[0].Reservations = []*fsmpb.Reservation{{Name: "eng", Seats: 2, Groups: []string{"eng"}}}
	r.Must(PoolBody(p, true))
	r.Must(ActivatePoolBody("p", true))
	r.Must(askFor("p", "ann"))
	idle := func() uint64 {
		x, _ := r.State.View().Pool("p")
		return x.Free[0].Reserved
	}

	Expect(t, "idle reserved seats before", idle(), 2)
	setGroup(r, "eng", &fsmpb.Members{Users: []string{"ann", "bob"}})
	Expect(t, "afterwards", idle(), 1)
}

// P7: three contracts have 4 + 4 + 2 seats, and 3 are reserved for Ann. She can have 10, and anybody else 7.
func TestReservationCountsAgainstAllContracts(t *testing.T) {
	m := NewPurchases(t)
	for _, id := range []string{"a", "b", "c"} {
		m.Sell(id, Sale{Quantity: 4})
	}
	const create, active = true, true
	m.Must(PoolBody(&fsmpb.Pool{
		Name: "both", Contract: "a", MoreContracts: []string{"b", "c"}, Size: 12, Shared: true,
		Products: []*fsmpb.PoolProduct{{
			Name: "cad", Reservations: []*fsmpb.Reservation{reservationOf("leads", 3, "ann")},
		}},
	}, create))
	m.Must(ActivatePoolBody("both", active))
	m.Sell("c", Sale{Quantity: 2})

	for user, most := range map[string]uint64{"ann": 10, "bob": 7} {
		for count := uint64(1); count <= most; count++ {
			granted := m.WantLease(user, &fsmpb.Checkout{Count: count})
			m.Must(CheckInBody(granted.GetLease().Lease.Id, Holder(1)))
		}
		denial := m.Checkout(user, &fsmpb.Checkout{Count: most + 1}).Refusal
		Equal(t, "the denial of "+user, denial.GetCode(), string(refusals.CountAboveLimit))
		Equal(t, "its maximum", fmt.Sprint(refusals.Fact(denial, "max").GetNumber()), fmt.Sprint(most))
	}
}
