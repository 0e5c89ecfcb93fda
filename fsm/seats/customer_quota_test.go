package seats_test

import (
	"fmt"
	"math"
	"testing"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/usage"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// M6, H1
func TestShareOfSessions(t *testing.T) {
	r := CustomersReplica(t, "a", "generous", "plain")
	for range contracts.MaxCustomerSessions {
		for _, pool := range []string{"a", "generous", "plain"} {
			r.Must(SeatOrTicket(pool, "ann"))
		}
	}
	Equal(t, "refusal", refusals.Detail(r.MustFail(refusals.CustomerLimitReached, SeatOrTicket("a", "ann"))),
		"This would bring you to 251 sessions on one seat, but the quota per customer is 250.")
	r.Must(SeatOrTicket("generous", "ann"))
	r.Must(SeatOrTicket("plain", "ann"))
	r.Revoke(1, "")
	r.Must(SeatOrTicket("a", "ann"))
}

// M6, Q1
func TestShareOfTickets(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it fills a quota of tickets")
	}
	r := CustomersReplica(t, "a", "b")
	r.OpenPoolOfOne("a", "a2")
	for n := range contracts.MaxCustomerTickets + 2 {
		r.Must(SeatOrTicket([]string{"a", "a2"}[n%2], fmt.Sprint("u", n)))
	}
	Equal(t, "refusal", refusals.Detail(r.MustFail(refusals.QueueFull, SeatOrTicket("a", "ann"))),
		"No seat is free for product f in pool a, and your company's queues are full "+
			"(10000 requests waiting, and the quota per customer is 10000).")
	r.Must(SeatOrTicket("b", "ann"))
	Equal(t, "another customer waits", r.Must(SeatOrTicket("b", "bob")).GetTicket() != nil, true)
}

// M6: making and deleting pools adds only so many rows, and takes none from a pool that is there.
func TestShareOfUsage(t *testing.T) {
	r := CustomersReplica(t, "a", "b")
	remove := func(pool string) {
		r.Must(&fsmpb.Body{Kind: &fsmpb.Body_DeletePool{DeletePool: &fsmpb.DeletePool{Pool: pool, Force: true}}})
	}
	remove("a")
	r.OpenPoolOfOne("a", "a")
	r.Must(SeatOrTicket("a", "ann"))
	r.Must(SeatOrTicket("b", "ann"))
	for n := range pools.MaxFormerPools + 5 {
		name := fmt.Sprint("a", n)
		r.OpenPoolOfOne("a", name)
		r.Must(SeatOrTicket(name, "ann"))
		remove(name)
	}
	Equal(t, "rows", r.State.UsageTable.Len(), pools.MaxFormerPools+2)
	Equal(t, "first whole hour", r.State.View().UsageFrom("a"), 0)
	CheckState(t, r.State)
}

// M6: she loses her own oldest hours, and her pool says so.
func TestShareOfUsageHours(t *testing.T) {
	r := CustomersReplica(t, "a", "b")
	r.Must(&fsmpb.Body{
		Kind: &fsmpb.Body_PutSettings{
			PutSettings: &fsmpb.PutSettings{Settings: &fsmpb.Settings{UsageLimit: base.MinUsageLimit}},
		},
	})
	r.OpenPoolOfOne("a", "a2")
	r.Must(SeatOrTicket("b", "ann"))
	r.Must(SeatOrTicket("a2", "ann"))
	const share = base.MinUsageLimit / contracts.CustomerUsageDivisor
	for range 2 * share {
		r.Now = r.Now.Add(time.Hour)
		r.Revoke(r.Must(SeatOrTicket("a", "ann")).GetLease().GetLease().GetId(), "")
	}
	v := r.State.View()
	rows := func(pool string) []*usage.Usage { return v.Usage(pool, "f", 0, math.MaxInt64, math.MaxInt) }
	Equal(t, "her rows", len(rows("a"))+len(rows("a2")), share)
	Equal(t, "first whole hours", []int64{
		v.UsageFrom("a"), v.UsageFrom("a2"), v.UsageFrom("b"),
	}, []int64{rows("a")[0].Hour, 0, 0})
	CheckState(t, r.State)
	CheckRestored(t, r.State)
}

// M6, K6
func TestShareOfReasons(t *testing.T) {
	r := CustomersReplica(t, "a", "b")
	r.Revoke(r.Must(SeatOrTicket("b", "ann")).GetLease().GetLease().GetId(), "theirs")
	r.OpenPoolOfOne("a", "a2")
	r.Must(SeatOrTicket("a2", "ann"))
	for range contracts.MaxCustomerEndings {
		r.Revoke(r.Must(SeatOrTicket("a", "ann")).GetLease().GetLease().GetId(), "hers")
	}
	r.Now = r.Now.Add(time.Second)
	r.Revoke(2, "late")
	r.Revoke(r.Must(SeatOrTicket("a", "ann")).GetLease().GetLease().GetId(), "hers")
	Equal(t, "reasons", []string{r.WhyEnded(1, 1), r.WhyEnded(2, 1), r.WhyEnded(4, 1), r.WhyEnded(5, 1)},
		[]string{
			"Lease 1 was revoked: theirs.", "Lease 2 was revoked: late.", "Lease 4 has ended.",
			"Lease 5 was revoked: hers.",
		})
	CheckState(t, r.State)
}
