package seats_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/queue"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// lab is a pool whose rigs are named a, b, c and so on, and have one value, bus.
type lab struct {
	*Replica
	pool *fsmpb.Pool
}

func newLab(t TB, buses ...string) *lab {
	body := LabPoolBody(uint64(len(buses)), true)
	l := &lab{NewReplica(t), body.GetPutPool().Pool}
	l.SetRules(rules.Newest)
	l.pool.QueueLimit, l.pool.TicketTtl, l.pool.MaxHeadStart = 50, 3600, 60
	for i, bus := range buses {
		l.pool.Seats = append(l.pool.Seats, &fsmpb.OwnSeat{Name: string(rune('a' + i)), Values: busValues(bus)})
	}
	l.Must(body)
	return l
}

func busValues(bus string) []*fsmpb.SeatValue {
	if bus == "" {
		return nil
	}
	return []*fsmpb.SeatValue{{Name: "Bus", Value: bus}}
}

func (l *lab) save() { l.Must(PoolBody(l.pool, false)) }

func selecting(where string, count uint64) *fsmpb.Body {
	body := LabCheckout("", "")
	body.GetCheckout().Where, body.GetCheckout().Count = where, count
	return body
}

// take returns the lease of a checkout that must get certain rigs at once.
func (l *lab) take(where string, want ...uint32) uint64 {
	l.T.Helper()
	lease := l.Must(selecting(where, uint64(len(want)))).GetLease().GetLease()
	Equal(l.T, "the rigs for "+where, fmt.Sprint(lease.GetSeatNumbers()), fmt.Sprint(want))
	return lease.Id
}

func (l *lab) wait(where string, count uint64) uint64 {
	l.T.Helper()
	ticket := l.Must(selecting(where, count)).GetTicket().GetTicket().GetId()
	l.wantOffer(ticket)
	return ticket
}

func (l *lab) wantOffer(id uint64, want ...uint32) {
	l.T.Helper()
	ticket, waits := l.State.TicketTable().Get(id)
	Equal(l.T, "the ticket exists", waits, true)
	Equal(l.T, "the offered rigs", fmt.Sprint(slices.Collect(ticket.Resources.Numbers)), fmt.Sprint(want))
}

func (l *lab) giveBack(lease uint64) { l.Must(CheckInBody(lease, Holder(1))) }

// V9: a request that no rig could ever serve is denied at once, and learns which condition is the cause.
func TestSelectionThatMatchesTooFew(t *testing.T) {
	l := newLab(t, "can, usb", "wifi", "can")
	for where, want := range map[string]string{
		"bus=lin":           "Pool lab has no seat with bus=lin.",
		"bus=can, os=linux": "Pool lab has no seat with os=linux.",
		"bus=CAN":           "Pool lab has no seat with bus=CAN.",
		"bus=can, name=2":   "Pool lab has no seat with name=2.",
		"bus=wifi,can": "Pool lab has no seat with bus=can, bus=wifi. " +
			"Each condition matches some seat, but no seat matches them all.",
	} {
		Equal(t, where, refusals.Detail(l.MustFail(refusals.SeatNotFound, selecting(where, 1))), want)
	}
	Equal(t, "too many", refusals.Detail(l.MustFail(refusals.CountAboveLimit, selecting("bus=can", 3))),
		"Pool lab can grant at most 2 seats of lab with bus=can, but you asked for 3.")
	for _, where := range []string{
		"bus", "bus=", "=can", "bus=,", "a b=c", "bus=a\nb", "bus=" + strings.Repeat("x", 497),
	} {
		l.MustFail(refusals.Invalid, selecting(where, 1))
	}
	l.MustFail(refusals.SeatNotFound, selecting("bus=a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p", 1))
	l.MustFail(refusals.Invalid, selecting("bus=a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q", 1))

	l.take("BUS=can", 1, 3)
	l.take("name=b", 2)
	busy := selecting("bus=usb", 1)
	busy.GetCheckout().Queue = false
	Equal(t, "in use", refusals.Detail(l.MustFail(refusals.SeatInUse, busy)),
		"No seat with bus=usb is free in pool lab (1 of 1 in use).")
}

// D1: the rules of release 0.8.0 would offer any rig.
func TestSelectionNeedsItsRules(t *testing.T) {
	r := NewReplica(t)
	r.SetRules(rules.Revision9)
	r.Must(LabPoolBody(1, true, &fsmpb.OwnSeat{Name: "a", Values: busValues("can")}))
	r.MustFail(refusals.Invalid, selecting("bus=can", 1))
}

// V5, V11.
func TestJobGetsTheLeastNeededRig(t *testing.T) {
	l := newLab(t, "can,wifi", "can", "wifi", "usb")
	l.giveBack(l.take("", 1)) // nobody selects
	l.giveBack(l.take("bus=can", 2))
	l.giveBack(l.take("bus=can", 2))
	l.giveBack(l.take("bus=wifi", 3))
	l.Restart()
	var leases []uint64
	for _, want := range []uint32{4, 3, 2, 1} {
		leases = append(leases, l.take("", want))
	}
	for _, lease := range leases {
		l.giveBack(lease)
	}

	l.Now = l.Now.Add(30*24*time.Hour - time.Second)
	l.giveBack(l.take("", 4))
	l.Now = l.Now.Add(time.Second)
	l.take("", 3) // it has been free the longest
}

// V11: the memory is bounded, and old counts fade.
func TestPoolRemembersRecentSelections(t *testing.T) {
	var items []string
	for i := range queue.MaxSelectionsRemembered + 1 {
		items = append(items, fmt.Sprint(i))
	}
	l := newLab(t, strings.Join(items, ","))
	p := l.State.PoolDefinition("lab")
	for _, item := range items {
		l.Queue().NoteSelection(p, "bus="+item)
	}
	recent := l.State.RecentSelections(p)
	Equal(t, "selections", len(recent), queue.MaxSelectionsRemembered)
	Equal(t, "the oldest", recent[len(recent)-1].Name, "bus=1")

	for range 2048 - queue.MaxSelectionsRemembered {
		l.Queue().NoteSelection(p, "bus=1")
	}
	Equal(t, "selections before the counts are halved", len(l.State.RecentSelections(p)), queue.MaxSelectionsRemembered)
	l.Queue().NoteSelection(p, "bus=1")
	Equal(t, "selections afterwards", len(l.State.RecentSelections(p)), 1)
	l.Queue().ForgetPool(p.ID)
}

// V10.
func TestOfferFollowsTheRigs(t *testing.T) {
	l := newLab(t, "can", "", "", "")
	all := l.take("", 1, 2, 3, 4)
	ticket := l.wait("bus=can", 1)
	l.giveBack(all)
	l.wantOffer(ticket, 1)

	l.pool.Seats[0].Values, l.pool.Seats[1].Values = nil, busValues("can")
	l.save()
	l.wantOffer(ticket, 2)

	l.pool.Seats[1].OutOfService = new("broken")
	l.save()
	l.wantOffer(ticket)
	status, _ := l.State.View().Ticket(ticket)
	Equal(t, "what it waits for", status.OutOfService, "broken")

	l.pool.Seats[2].Values, l.pool.Seats[3].Values = busValues("can"), busValues("can")
	l.save()
	l.wantOffer(ticket, 3)

	l.pool.Seats, l.pool.Size = slices.Delete(l.pool.Seats, 2, 3), 3
	l.save()
	l.wantOffer(ticket, 4)

	l.pool.Seats[1].Values, l.pool.Seats[2].Values = nil, nil
	Equal(t, "dropped tickets", l.Must(PoolBody(l.pool, false)).GetPool().TicketsTotal, 1)
}

// K3: a lingering rig goes back to its user, although another is needed less.
func TestLingeringRigOutranksTheLeastNeeded(t *testing.T) {
	l := newLab(t, "can", "", "wifi")
	l.pool.Linger = 60
	l.save()
	l.giveBack(l.take("bus=can", 1))
	l.giveBack(l.take("", 1))
	l.take("bus=wifi", 3)

	own := l.take("", 1)
	l.take("", 2)
	ticket := l.wait("", 1)
	l.giveBack(own)
	l.wantOffer(ticket, 1)
}

// V10, P7: a ticket holds a rig back from a reservation only if the reservation can have another.
func TestHeldBackRigAndReservation(t *testing.T) {
	l := newLab(t, "can", "can", "")
	l.pool.Products[0].Reservations = []*fsmpb.Reservation{{Name: "qa", Seats: 1, Users: []string{"qa"}}}
	l.save()
	first, plain := l.take("bus=can", 1), l.take("", 3)
	ticket := l.wait("bus=can", 2)
	qa := selecting("", 1)
	qa.GetCheckout().User = "qa"
	lease := l.Must(qa).GetLease().GetLease()
	Equal(t, "the only free rig", fmt.Sprint(lease.GetSeatNumbers()), "[2]")

	l.giveBack(plain)
	later := l.wait("", 1) // it would take the room that the ticket needs
	l.giveBack(first)
	l.giveBack(lease.Id)
	l.wantOffer(ticket, 1, 2)
	l.wantOffer(later)
}
