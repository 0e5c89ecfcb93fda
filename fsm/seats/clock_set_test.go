package seats_test

import (
	"testing"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/usage"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// D5: contracts and pools that ended only because of the wrong time work again, and end when their
// real time comes.
func TestSetbackReopensContractsAndPools(t *testing.T) {
	r := DeskReplica(t, func(c *signed.Contract) {
		c.Extra = []signed.Extra{{Product: "cad", Quantity: 5, Start: c.Start, Expiry: c.Start.AddDate(0, 1, 0)}}
	})
	poolEnd := Epoch.AddDate(0, 6, 0)
	r.Must(PoolBody(&fsmpb.Pool{
		Name: "desk", Contract: "acme", Size: 1, ValidUntilMs: poolEnd.UnixMilli(),
		Products: []*fsmpb.PoolProduct{{Name: "cad"}},
	}, false))
	over := NewContract("over", 1, map[string]uint64{"primary": 1})
	over.Expiry = Epoch.Add(time.Hour)
	r.Must(ContractBody(MustSign(t, over, VendorKey)))
	r.JumpClock(Epoch.AddDate(2, 0, 0))
	r.MustFail(refusals.ContractEnded, CheckoutBody(DeskCheckout()))

	Equal(t, "the contracts that serve again", r.SetClockBack(Epoch.Add(2*time.Hour)).Contracts, []string{"acme"})
	Equal(t, "the date of a new lease", r.Must(CheckoutBody(DeskCheckout())).GetLease().Lease.SinceMs,
		r.Now.UnixMilli())
	c, _ := r.State.View().Contract("acme")
	line, _ := c.ProductLine("cad")
	Equal(t, "the seats with the extra line", line.Quantity, 15)
	r.MustFail(refusals.ContractEnded, InstanceBody("over", "x", Primary(1)))
	r.Now = poolEnd
	Equal(t, "the pools that end at their time", r.Must(ExpireBody()).GetExpired().Pools, 1)
	r.Now = Epoch.AddDate(1, 0, 0)
	Equal(t, "the contracts that end at their time", r.Must(ExpireBody()).GetExpired().Contracts, 1)
}

// D5, Q6: a ticket that had only waited so long by the wrong time holds nobody back.
func TestSetbackLetsTicketsPassAgain(t *testing.T) {
	r := ChoiceReplica(t)
	r.OpenPool(&fsmpb.Pool{Name: "farm", Size: 2, PassFor: 600}, "a")
	r.Must(ChoiceCheckout("farm", 1))
	r.Must(ChoiceCheckout("farm", 2))
	r.JumpClock(Epoch.Add(time.Hour))
	r.Must(ChoiceCheckout("farm", 1))
	offered := func() uint64 {
		p, _ := r.State.View().Pool("farm")
		return p.Use.Offered
	}
	Equal(t, "seats on offer by the wrong time", offered(), 0)
	r.SetClockBack(Epoch.Add(time.Second))
	Equal(t, "seats on offer by the right time", offered(), 1)
}

// D5: leases keep their remaining time, and use at the wrong time is counted at the right time.
func TestSetbackKeepsLeasesAndPeaks(t *testing.T) {
	r := DeskReplica(t, func(*signed.Contract) {})
	r.Must(PoolBody(&fsmpb.Pool{
		Name: "desk", Contract: "acme", Size: 5, Products: []*fsmpb.PoolProduct{{Name: "cad", MaxCheckoutDays: 7}},
	}, false))
	wrong := Epoch.AddDate(0, 3, 0)
	r.JumpClock(wrong)
	lease, borrow := DeskCheckout(), DeskCheckout()
	lease.Ttl, lease.Count, borrow.BorrowDays = 60, 2, 1
	id := r.Must(CheckoutBody(lease)).GetLease().Lease.Id
	r.Must(CheckoutBody(borrow))
	Equal(t, "borrows with a wrong date", r.SetClockBack(Epoch).Borrows, 1)

	v := r.State.View()
	c, _ := v.Contract("acme")
	Equal(t, "the peak of the month", MeterOf(v, c.Contract, "cad", Epoch).Peak, 3)
	hours := v.Usage("desk", "cad", 0, 1<<40, 10)
	Equal(t, "hours with use, the hour, its peak", []int64{int64(len(hours)), hours[0].Hour, int64(hours[0].HighWater)},
		[]int64{1, usage.NewState(r.State.UsageTables(), nil).CurrentHour(), 3})
	for months, want := range []int{1, 0, 0, 1, 0} {
		Equal(t, "setbacks on a month's page", len(v.ClockSetbacks().InMonth(base.MonthOf(Epoch)+int64(months))), want)
	}
	r.Now = r.Now.Add(59 * time.Second)
	Equal(t, "leases that end early", len(r.Must(ExpireBody()).GetExpired().Leases), 0)
	r.Now = r.Now.Add(time.Second)
	Equal(t, "leases that end on time", r.Must(ExpireBody()).GetExpired().Leases, []uint64{id})
	Equal(t, "the peak of the wrong month", MeterOf(r.State.View(), c.Contract, "cad", wrong).Peak, 1)
}
