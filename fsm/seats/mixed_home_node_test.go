package seats_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// anchors looks at each lease that is gone, whichever way it went.
func (x *mixedStep) anchors() string {
	if x.body.GetCompleteRestoration() != nil || x.body.GetDeclareDark() != nil {
		return ""
	}
	c, now := x.body.GetExpire().GetConfirmed(), x.now.Now.LeaseMs()
	for _, l := range x.was.LeaseTable().Values() {
		presented := x.body.GetCheckIn().GetLease() == l.ID || x.body.GetCheckout().GetReplaces().GetLease() == l.ID
		if _, kept := x.now.LeaseTable().Get(l.ID); kept || presented {
			continue
		}
		isHolder := func(h []byte) bool { return string(h) == string(l.HandleHash[:]) }
		if slices.ContainsFunc(x.body.GetKeepStandby().GetRelease(), isHolder) {
			continue
		}
		if cmd := x.body.GetRevoke(); cmd.GetForce() && cmd.Lease == l.ID &&
			contracts.IsResourceContract(x.was.PoolByID(l.PoolID).Contract) {
			continue
		}
		for _, a := range l.HomeNodes.GetAnchors() {
			if confirmed := c != nil && (l.Withdrawn() || c.Left || a.EndsMs <= now); !confirmed && a.UntilMs > now {
				return fmt.Sprintf("lease %d is gone, and %v has not confirmed", l.ID, a)
			}
		}
	}
	return ""
}

func (x *mixedStep) lapses() string {
	for _, l := range x.now.LeaseTable().Values() {
		p, key := x.now.PoolByID(l.PoolID), l.HoldingKey()
		if key == "" || !x.settled || l.Withdrawn() || x.now.PoolHasEnded(p) {
			continue
		}
		lasting := slices.DeleteFunc(x.now.HoldingsOf(key),
			func(h *leases.Holding) bool { return x.now.HoldingLapsed(p, h) })
		if len(lasting) == 0 || x.now.HoldingLapsed(p, x.now.Holding(key)) {
			return fmt.Sprintf("lease %d runs on a contract that has ended", l.ID)
		}
	}
	return ""
}

// S4, H1: a person's seat waits for its anchor when its contract ends, also if that is prolonged afterwards.
func TestSharedSeatAwaitsItsAnchor(t *testing.T) {
	person := signed.Terms{Seat: signed.SeatPerson}
	m := NewPurchases(t, Sale{Quantity: 1, Terms: person}, Sale{Quantity: 1, Terms: person, EndsSoon: true})
	m.Open(&fsmpb.Pool{Size: 2, RideOut: 3600}, "a", "b")
	m.WantLease("ann", nil)
	m.WantLease("bob", nil)
	m.Advance(time.Minute)
	m.Sell("b", Sale{Quantity: 1, Terms: person})
	m.WantUse("cad", 1, 1)
	if o := m.Checkout("cid", nil); o.Refusal == nil {
		t.Fatalf("three people have two seats: %v", o)
	}
	m.Must(ConfirmBody(DefaultHomeNode, 0, m.State.LastIndex))
	m.WantLease("cid", nil)
}

// S4, H1: of a person's two seats, the one of the ended contract goes, and the older sessions run on.
func TestOlderSessionsOutliveARidingOne(t *testing.T) {
	pairs := signed.Terms{Seat: signed.SeatPerson, Sessions: 2}
	m := NewPurchases(t, Sale{Quantity: 1, Terms: pairs}, Sale{Quantity: 1, Terms: pairs, EndsSoon: true})
	m.Open(&fsmpb.Pool{Size: 2, RideOut: 3600}, "a", "b")
	for range 3 {
		m.WantLease("ann", nil)
	}
	m.Advance(time.Minute)
	m.WantUse("cad", 1, 1)
	for id := range uint64(3) {
		l, _ := m.State.View().Lease(id + 1)
		Equal(t, fmt.Sprint("session ", id+1, " runs"), l.GetEndsMs() > m.Now.UnixMilli(), id < 2)
	}
	m.Must(ConfirmBody(DefaultHomeNode, 0, m.State.LastIndex))
	m.WantUse("cad", 1, 0)
}

// tendStandby plays a node that keeps its standby seats.
func (m *mixedRun) tendStandby(*rapid.T) {
	c := MustCommand(m.T, "", m.PlannedStandby(DefaultHomeNode))
	c.Anchor = DefaultHomeNode
	m.command(c)
}

// useStandby has the node report what it did while it was isolated. The program's renewals may come first.
func (m *mixedRun) useStandby(t *rapid.T) {
	own := m.State.StandbyAt(DefaultHomeNode)
	if len(own) == 0 {
		m.tendStandby(t)
		return
	}

	l := Pick(t, "seat", own...)
	request := m.OutageGrant(l, "zoe@x.org")
	request.Charge, request.Ask.Ttl = l.Held.Charge, Pick[uint32](t, "lease time", 0, 20)
	request.AtMs -= Pick[int64](t, "granted before", 0, 30_000, 900_000)
	request.HeardMs = request.AtMs + Pick[int64](t, "used for", 0, 25_000)
	for range Pick(t, "renewals", 0, 1, 2) {
		m.stepFrom(t, RenewalBody(l.ID, l.HandleHash[:]))
	}

	switch Pick(t, "then", "reports", "reports", "denies", "checks in", "loses the report") {
	case "denies":
		request.Lease = 0
	case "checks in":
		m.step(CheckInBody(l.ID, l.HandleHash[:]))
	case "loses the report":
		return
	}
	m.step(OutageBody(request))
}
