package seats_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm"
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
	l.take("", 1)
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

	l.pool.Seats, l.pool.Size = l.pool.Seats[:1], 1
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

// matchingRun is a random history of a lab, whose offers are compared with a search through all assignments.
type matchingRun struct {
	*lab
	met map[string]bool
}

const rigsPerUser = 3

func (m *matchingRun) checkout(t *rapid.T) {
	where := Pick(t, "where", "", "bus=can", "bus=wifi", "bus=usb", "bus=can, bus=wifi", "")
	body := selecting(where, Pick[uint64](t, "count", 1, 1, 1, 2, 3))
	ask := body.GetCheckout()
	ask.User, ask.HeadStart = Pick(t, "user", "ann", "bob", "cy", "di", "ed"), Pick[uint32](t, "priority", 0, 0, 20)
	if ask.Count == 1 && OneIn(t, 6, "by name") {
		ask.Seat = Pick(t, "seat", m.pool.Seats...).Name
	}
	m.step(t, body)
}

func (m *matchingRun) finish(t *rapid.T) {
	if m.State.LeaseTable().Len() > 0 {
		m.step(t, CheckInBody(Pick(t, "lease", m.State.LeaseTable().Rows.Keys()...), Holder(1)))
	}
}

func (m *matchingRun) claim(t *rapid.T) {
	if offers := m.State.Offers(m.State.PoolDefinition("lab")); len(offers) > 0 {
		o := m.step(t, ClaimBody(Pick(t, "offer", offers...).ID, Holder(1)))
		Equal(t, "the claim's refusal", o.Refusal.GetCode(), "")
	}
}

func (m *matchingRun) changeRig(t *rapid.T) {
	if rig := Pick(t, "rig", m.pool.Seats...); OneIn(t, 2, "values") {
		rig.Values = busValues(drawBus(t))
	} else {
		rig.OutOfService = new(Pick(t, "fault", "", "", "broken"))
	}
	m.step(t, PoolBody(m.pool, false))
}

// disturb lets time pass. Leases outlive their TTL if their home node doesn't confirm, as during a partition.
func (m *matchingRun) disturb(t *rapid.T) {
	if OneIn(t, 2, "failover") {
		m.Restart()
	}
	m.Now = m.Now.Add(Pick(t, "wait", time.Second, 15*time.Second, 400*time.Second))
	m.step(t, ExpireBody())
	for _, l := range m.State.LeaseTable().Values() {
		m.met["partition"] = m.met["partition"] || l.EndsMs < m.State.Now.LeaseMs()
	}
}

func drawBus(t *rapid.T) string {
	return Pick(t, "bus", "can", "wifi", "", "can,wifi", "usb", "can,usb")
}

// rigSet has a bit for each rig's number.
type rigSet uint

func rigsNumbered(numbers []uint32) (set rigSet) {
	for _, n := range numbers {
		set |= 1 << n
	}
	return set
}

func rigsOffered(x *queue.Ticket) rigSet { return rigsNumbered(slices.Collect(x.Resources.Numbers)) }

// usable returns the rigs in service that a request accepts.
func (m *matchingRun) usable(ask *fsmpb.Checkout) (set rigSet) {
	for i, rig := range m.pool.Seats {
		if rig.GetOutOfService() == "" && (naiveSeat{OwnSeat: rig}).suits(ask) {
			set |= 2 << i
		}
	}
	return set
}

// canAssign reports whether each need can get another of the rigs in its set.
func canAssign(needs []rigSet, used rigSet) bool {
	if len(needs) == 0 {
		return true
	}
	for rig := rigSet(1); rig <= needs[0]; rig <<= 1 {
		if needs[0]&^used&rig != 0 && canAssign(needs[1:], used|rig) {
			return true
		}
	}
	return false
}

func (m *matchingRun) needs(ask *fsmpb.Checkout, among rigSet) []rigSet {
	return slices.Repeat([]rigSet{m.usable(ask) & among}, int(ask.Count))
}

func (m *matchingRun) step(t *rapid.T, body *fsmpb.Body) *fsmpb.Outcome {
	was := m.State.View()
	o := m.DoFrom(&fsmpb.Command{Anchor: DefaultHomeNode}, body)
	now := m.State.View()

	var leased, taken rigSet
	held := map[string]uint64{}
	for _, l := range now.LeaseTable().Values() {
		Equal(t, "rigs that are out twice", leased&rigsNumbered(l.ResourceNumbers()), 0)
		leased |= rigsNumbered(l.ResourceNumbers())
		held[l.User] += l.Count()
	}
	taken = leased
	for _, x := range now.Offers(now.PoolDefinition("lab")) {
		if rigs := rigsOffered(x); x.Resources.Len() != x.Ask.Count || rigs&^m.usable(x.Ask)|rigs&taken != 0 {
			t.Fatalf("the offer for %v has the rigs %b, of which %b are taken", x.Ask, rigs, taken)
		}
		taken |= rigsOffered(x)
		held[x.Ask.User] += x.Ask.Count
		old := was.TicketTable().Row(x.ID)
		hasMoved := old != nil && old.Offered && rigsOffered(old) != rigsOffered(x)
		m.met["moved for another"] = m.met["moved for another"] || hasMoved && body.GetPutPool() == nil
	}
	if lease := o.GetLease().GetLease(); lease != nil {
		ask := body.GetCheckout()
		if ticket, claimed := was.TicketTable().Get(body.GetClaimOffer().GetTicket()); claimed {
			ask = ticket.Ask
		}
		Equal(t, "rigs that don't match", rigsNumbered(lease.SeatNumbers)&^m.usable(ask), 0)
	}

	fair := m.checkQueue(t, was, now, leased, held)
	if lease, ask := o.GetLease().GetLease(), body.GetCheckout(); lease != nil && ask != nil && ask.HeadStart == 0 {
		Equal(t, "rigs that tickets wait for", rigsNumbered(lease.SeatNumbers)&fair, 0)
		m.met["passed a ticket"] = m.met["passed a ticket"] || fair != 0
	}
	return o
}

// checkQueue checks that no ticket waits needlessly, and that no new offer has a rig which an earlier ticket waits for.
// It returns the rigs that any ticket waits for. A ticket near its limit may hold rigs back, but needn't.
func (m *matchingRun) checkQueue(t *rapid.T, was, now *fsm.View, leased rigSet, held map[string]uint64) (must rigSet) {
	var may rigSet
	kept := map[string]uint64{}
	for _, x := range slices.SortedFunc(slices.Values(now.TicketTable().Values()), queue.InTurn) {
		if old := was.TicketTable().Row(x.ID); x.Offered && (old == nil || !old.Offered) {
			Equal(t, "offered rigs that earlier tickets wait for", rigsOffered(x)&must, 0)
		}
		user := x.Ask.User
		atLimit := len(m.pool.Limits) > 0 && held[user]+x.Ask.Count > rigsPerUser
		nearLimit := len(m.pool.Limits) > 0 && held[user]+x.Ask.Count+kept[user] > rigsPerUser
		if x.Offered || !canAssign(m.needs(x.Ask, ^rigSet(0)), 0) { // it waits for a repair
			continue
		}
		kept[user] = max(kept[user], x.Ask.Count)
		m.met["limit"] = m.met["limit"] || atLimit

		needs := m.needs(x.Ask, ^may)
		for _, offer := range now.Offers(now.PoolDefinition("lab")) {
			needs = append(needs, m.needs(offer.Ask, ^may|rigsOffered(offer))...)
		}
		if !nearLimit && canAssign(needs, leased) {
			t.Fatalf("ticket %d waits for %v, although %b are leased and only %b held back", x.ID, x.Ask, leased, may)
		}
		if !atLimit {
			may |= m.usable(x.Ask)
		}
		if !nearLimit {
			must |= m.usable(x.Ask)
		}
	}
	return must
}

// V9, V10, Q1, Q4, Q8, W3: a ticket has an offer exactly if some assignment of the rigs serves it and the other offers.
func TestOffersAgreeWithBruteForceMatching(t *testing.T) {
	t.Parallel()
	met := map[string]bool{}
	play := func(t *rapid.T) {
		buses := make([]string, Pick(t, "rigs", 5, 3, 7))
		for i := range buses {
			buses[i] = drawBus(t)
		}
		m := &matchingRun{newLab(t, buses...), met}
		m.pool.RideOut = 900
		if OneIn(t, 2, "limit") {
			m.pool.Limits = []*fsmpb.Limit{{Name: "each", Each: "person", Seats: rigsPerUser}}
		}
		m.save()
		for range 3 {
			t.Repeat(map[string]func(*rapid.T){
				"checkout 1": m.checkout, "checkout 2": m.checkout, "checkout 3": m.checkout, "claim": m.claim,
				"finish 1": m.finish, "finish 2": m.finish, "change": m.changeRig, "disturb": m.disturb,
			})
		}
	}
	rapid.Check(t, play)
	if testing.Short() {
		return // a few histories don't reach the rare events
	}

	for _, milestone := range []string{"moved for another", "passed a ticket", "limit", "partition"} {
		for seed := 0; seed < 300 && !met[milestone]; seed++ {
			rapid.Custom(func(t *rapid.T) int { play(t); return 0 }).Example(seed)
		}
		Equal(t, milestone, met[milestone], true)
	}
}
