package seats_test

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/queue"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/store"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
	"github.com/licet/licet/internal/testsupport/seatmix"
)

// naiveSeat is an own seat as the rows have it.
type naiveSeat struct {
	*fsmpb.OwnSeat
	// holders counts the leases that have it, and the offers that named it.
	holders int
	// offers counts the other offers that have it. Those could move to other seats.
	offers int
}

func (x naiveSeat) is(name string) bool { return name == x.Name || name == fmt.Sprint(x.Number) }

// suits reports whether a request or one of its parts accepts the seat.
func (x naiveSeat) suits(ask *fsmpb.Checkout) bool {
	return slices.ContainsFunc(strings.Split(ask.Where, ", plus "), x.meets) && (ask.Seat == "" || x.is(ask.Seat))
}

// meets reports whether the seat meets some conditions. Only the value bus is ever selected.
func (x naiveSeat) meets(where string) bool {
	has := func(bus string) bool {
		return len(x.Values) > 0 && slices.Contains(strings.Split(x.Values[0].Value, ","), bus)
	}
	for condition := range strings.SplitSeq(where, ", ") {
		key, buses, _ := strings.Cut(condition, "=")
		if buses != "" && slices.ContainsFunc(strings.Split(buses, ","), has) == (key == "bus!") {
			return false
		}
	}
	return true
}

func (x naiveSeat) free() bool { return x.holders == 0 && x.GetOutOfService() == "" }

func naiveSeats(v *fsm.View, p *pools.Pool) (list []naiveSeat) {
	for i := range p.Size {
		x := naiveSeat{OwnSeat: &fsmpb.OwnSeat{Number: uint32(i + 1)}}
		if len(p.Seats) > 0 {
			x.OwnSeat = p.Seats[i]
		}
		for _, l := range v.LeaseTable().Values() {
			if l.Pool == p.Name && slices.Contains(l.ResourceNumbers(), x.Number) {
				x.holders++
			}
		}
		for _, t := range v.TicketTable().Values() {
			switch {
			case t.Ask.Pool != p.Name || !t.Resources.Has(x.Number):
			case t.Ask.Seat != "":
				x.holders++
			default:
				x.offers++
			}
		}
		list = append(list, x)
	}
	return list
}

func countSeats(list []naiveSeat, has func(naiveSeat) bool) uint64 {
	return uint64(len(slices.DeleteFunc(slices.Clone(list), func(x naiveSeat) bool { return !has(x) })))
}

func ownPools(v *fsm.View) []*pools.Pool {
	return slices.DeleteFunc(v.PoolTable().Values(), func(p *pools.Pool) bool {
		return !contracts.IsResourceContract(p.Contract) || p.Monitoring != nil
	})
}

func (x *mixedStep) numbers() string {
	for _, p := range ownPools(x.now) {
		all := naiveSeats(x.now, p)
		if countSeats(all, func(seat naiveSeat) bool { return seat.holders+seat.offers > 1 }) > 0 {
			return "a seat of " + p.Name + " is out twice"
		}
		l := x.outcome.GetLease().GetLease()
		if l.GetPool() != p.Name {
			continue
		}
		x.reached("got the seat that it named", x.ask.Seat != "" && x.body.GetClaimOffer() != nil)
		x.reached("got a seat that it selected", x.ask.Where != "" && x.body.GetClaimOffer() != nil)
		if l.Count != countSeats(all, func(seat naiveSeat) bool {
			return slices.Contains(l.SeatNumbers, seat.Number) && seat.GetOutOfService() == "" && seat.suits(x.ask)
		}) {
			return fmt.Sprint("the request can't use the seats ", l.SeatNumbers)
		}
	}
	for _, was := range x.was.LeaseTable().Values() {
		now, stays := x.now.LeaseTable().Get(was.ID)
		if !stays || len(was.ResourceNumbers()) == 0 {
			continue
		}
		names := x.was.StatusOfLease(was).SeatNames
		if !slices.Equal(was.ResourceNumbers(), now.ResourceNumbers()) ||
			len(names) > 0 && names[0] != "" && !slices.Contains(x.now.StatusOfLease(now).SeatNames, names[0]) {
			return fmt.Sprint("lease ", was.ID, " has other seats than before")
		}
	}
	return ""
}

func (x *mixedStep) stopping() string {
	for _, l := range x.was.LeaseTable().Values() {
		_, stays := x.now.LeaseTable().Get(l.ID)
		if stays || len(l.ResourceNumbers()) == 0 || l.Borrow || l.Lingering || x.now.Now.LeaseMs() >= l.EndsMs {
			continue
		}
		returned := x.body.GetCheckIn().GetLease() == l.ID && !x.body.GetCheckIn().ByPerson
		x.reached("returned after a revocation", returned && l.Withdrawn())
		// The job goes on under the lease that replaces its own (rule K9), so that one must have the same seats.
		kept := x.body.GetCheckout().GetReplaces().GetLease() == l.ID &&
			slices.Equal(x.outcome.GetLease().GetLease().GetSeatNumbers(), l.ResourceNumbers())
		x.reached("kept its seats under a new lease", kept)
		forced := x.body.GetRevoke().GetForce() && x.body.GetRevoke().GetLease() == l.ID
		if !returned && !kept && !forced {
			return fmt.Sprint("the job of lease ", l.ID, " may still run on ", l.ResourceNumbers())
		}
	}
	if cmd := x.body.GetRevoke(); cmd.GetForce() && x.outcome.GetRefusal() == nil {
		if l, stays := x.now.LeaseTable().Get(cmd.Lease); stays && len(l.ResourceNumbers()) > 0 {
			return fmt.Sprint("lease ", l.ID, " was revoked by force, and keeps ", l.ResourceNumbers())
		}
	}
	return ""
}

// ownQueue tells rule Q1 for pools in which only the seats themselves decide. While anybody selects by value,
// TestOffersAgreeWithBruteForceMatching does that.
func (x *mixedStep) ownQueue() string {
	// wants reports whether any free seat would bring a request nearer to its seats, and gets whether there are enough.
	judge := func(v *fsm.View, p *pools.Pool, ask *fsmpb.Checkout) (wants, gets bool) {
		all := naiveSeats(v, p)
		wants = ask.Count <= countSeats(all, func(seat naiveSeat) bool {
			return seat.GetOutOfService() == "" && (ask.Seat == "" || seat.is(ask.Seat) && seat.free())
		})
		idle := countSeats(all, func(seat naiveSeat) bool { return !seat.free() && seat.holders == 0 })
		return wants, wants && sumOf(rowsOut(v), p.Name, "", "")+ask.Count+idle <= p.Size
	}
	// first judges the first ticket that wants a seat, among those whose turn is no later than a time.
	first := func(v *fsm.View, p *pools.Pool, turnMs int64) (waits, gets bool) {
		scanned := v.PoolTickets(p, pools.MaxQueue)
		slices.SortStableFunc(scanned, func(a, b *queue.Ticket) int { return cmp.Compare(a.TurnMs, b.TurnMs) })
		for _, t := range scanned {
			if wants, gets := judge(v, p, t.Ask); t.IsWaiting() && t.TurnMs <= turnMs && wants {
				return true, gets
			}
		}
		return false, false
	}
	selects := func(t *queue.Ticket) bool { return t.Ask.Where != "" }
	if x.ask.GetWhere() != "" || slices.ContainsFunc(x.was.TicketTable().Values(), selects) {
		return ""
	}
	for _, p := range ownPools(x.now) {
		only := p.Products[0]
		if !x.settled || !p.Active || x.now.PoolHasEnded(p) || len(p.Limits)+len(only.Reservations) > 0 || only.Cap != 0 || p.PassFor != 0 {
			continue
		}
		if _, gets := first(x.now, p, math.MaxInt64); gets {
			return "the first ticket that could use a seat of " + p.Name + " has no offer"
		}
		granted := x.outcome.GetLease() != nil
		if x.newcomer() != p || !granted && x.outcome.GetTicket() == nil && !seats.LacksSeats(x.outcome.Refusal) {
			continue
		}
		ahead, _ := first(x.was, p, x.now.Now.LeaseMs()-int64(x.ask.HeadStart)*1000)
		if _, gets := judge(x.was, p, x.ask); granted != (gets && !ahead) {
			return fmt.Sprintf("there were seats: %v; a ticket could use them: %v", gets, ahead)
		}
		x.reached("passed a ticket for another seat", granted && x.was.UseOf(p).Waiting > 0)
	}
	return ""
}

func (m *mixedRun) changeOwnPool(t *rapid.T) {
	if old := m.drawPool(t); old != nil {
		p := store.Clone(old.Pool)
		WorldOf(t, m.Now).Change(p, Pick(t, "among", seatmix.ResourceSettings[len(seatmix.ResourceSettings)-2:],
			seatmix.ResourceSettings))
		m.step(PoolBody(p, false))
	}
}

// endOwnLease draws one of the ways in which the cluster takes a lease from its holder.
func (m *mixedRun) endOwnLease(t *rapid.T) {
	if m.State.LeaseTable().Len() == 0 {
		m.checkout(t)
		return
	}
	switch l := Pick(t, "lease", m.State.LeaseTable().Values()...); Pick(t, "how", "force", "person", "force",
		"delete") {
	case "force":
		m.step(&fsmpb.Body{Kind: &fsmpb.Body_Revoke{Revoke: &fsmpb.Revoke{Lease: l.ID, Force: true}}})
	case "person":
		m.step(&fsmpb.Body{Kind: &fsmpb.Body_CheckIn{CheckIn: &fsmpb.CheckIn{
			Lease: l.ID, Holder: Holder(1), ByPerson: true,
		}}})
	default:
		m.step(&fsmpb.Body{Kind: &fsmpb.Body_DeletePool{DeletePool: &fsmpb.DeletePool{Pool: l.Pool, Force: true}}})
	}
}

func playOwn(t *rapid.T, met map[[2]string]bool) {
	m := newMixedRun(t, met, rules.Newest)
	m.playOwn(t)
	m.checkProgress(t)
}

func (m *mixedRun) playOwn(t *rapid.T) {
	m.own = true
	m.selects = m.State.HasRule(rules.RequestsSelectResources) && OneIn(t, 2, "jobs select by value")
	m.step(ChangeGroupBody(&fsmpb.ChangeGroup{Group: "eng", Replace: true, Add: seatmix.Members[0]}))
	actions := map[string]func(*rapid.T){"administer": m.administer, "wait": m.wait, "end": m.endOwnLease}
	for i := range 4 {
		actions[fmt.Sprint("checkout ", i)], actions[fmt.Sprint("lease ", i%3)] = m.checkout, m.touchLease
		actions[fmt.Sprint("pool ", i%2)], actions[fmt.Sprint("ticket ", i%2)] = m.changeOwnPool, m.touchTicket
	}
	for range 3 {
		t.Repeat(actions)
	}
}

// V5 to V8, Q1, D1, D6: mixedRules hold for own seats too, whichever of their settings meet.
func TestMixedOwnSeats(t *testing.T) {
	t.Parallel()
	met := map[[2]string]bool{}
	rapid.Check(t, func(t *rapid.T) { playOwn(t, met) })
	if testing.Short() {
		return // a few histories don't reach the rare events
	}

	wanted := [][2]string{
		{"got the seat that it named", ""},
		{"got a seat that it selected", ""},
		{"returned after a revocation", ""},
		{"passed a ticket for another seat", ""},
		{"kept its seats under a new lease", ""},
		{"served among later jobs", ""},
	}
	for _, setting := range seatmix.ResourceSettings {
		wanted = append(wanted, [2]string{setting.Name, "names"}, [2]string{setting.Name, "out of service"})
	}
	for seed := 0; seed < 300 && len(wanted) > 0; seed++ {
		rapid.Custom(func(t *rapid.T) int { playOwn(t, met); return 0 }).Example(seed)
		wanted = slices.DeleteFunc(wanted, func(pair [2]string) bool { return met[pair] })
	}
	if len(wanted) > 0 {
		t.Errorf("these events never happened, or these settings never met in a pool that was in use: %v", wanted)
	}
}
