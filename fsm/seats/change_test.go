package seats_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/store"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

func causesOf(o *fsmpb.Outcome) (list []string) {
	for _, c := range seats.SeatChanges(o) {
		list = append(list, fmt.Sprintf("%s %s %s %+d", c.User, c.Event.String()[len("SEAT_EVENT_"):],
			c.Cause.String()[len("SEAT_CAUSE_"):], c.Seats))
	}
	return list
}

// R2: an outcome says why a seat ended, and who gets it next.
func TestOutcomesTellCauses(t *testing.T) {
	r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 2, Linger: 30})
	r.Take("p", 0, 2)
	Equal(t, "queued", causesOf(r.Take("p", 1, 2)), []string{"b TICKET_BEGAN UNSPECIFIED +0"})
	Equal(t, "returned", causesOf(r.Must(CheckInBody(1, Holder(0)))), []string{"a LEASE_LINGERS RETURNED +0"})
	r.Now = r.Now.Add(30 * time.Second)
	Equal(t, "expired", causesOf(r.Must(ExpireBody())), []string{
		"a LEASE_ENDED LINGERED -2", "b OFFER_MADE UNSPECIFIED +2",
	})
	claimed := r.Must(ClaimBody(1, Holder(1)))
	Equal(t, "claimed", causesOf(claimed), []string{"b TICKET_ENDED CLAIMED -2", "b LEASE_BEGAN UNSPECIFIED +2"})
	Equal(t, "the claim's ticket", seats.SeatChanges(claimed)[1].Ticket, 1)
	deleted := r.Must(&fsmpb.Body{Kind: &fsmpb.Body_DeletePool{DeletePool: &fsmpb.DeletePool{Pool: "p", Force: true}}})
	Equal(t, "deleted", causesOf(deleted), []string{"b LEASE_ENDED POOL_ENDED -2"})
}

// A renewal's row has nothing new. A lease that earlier rules renewed still tells when that was.
func TestLastHeardAcrossAnUpgrade(t *testing.T) {
	r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 2})
	r.Take("p", 0, 1)
	r.Take("p", 1, 1)
	r.Now = r.Now.Add(time.Minute)
	renewed := r.Now.UnixMilli()
	for i, revision := range []uint32{rules.Revision3, rules.Newest} {
		m := store.Edit(r.State.Meta)
		m.Rules = revision
		r.State.SetMetaAndRules(m)
		o := r.Must(&fsmpb.Body{Kind: &fsmpb.Body_Renew{Renew: &fsmpb.Renew{
			Lease: uint64(i + 1), Holder: Holder(byte(i)),
		}}})
		SameMessage(t, "renewal", o,
			&fsmpb.Outcome{Index: o.Index, Term: o.Term, Result: &fsmpb.Outcome_Lease{Lease: &fsmpb.LeaseStatus{
				Lease:  &fsmpb.LeaseRecord{Id: uint64(i + 1), Ttl: pools.DefaultTTL, Renewals: 1},
				EndsMs: renewed + pools.DefaultTTL*1000,
			}}})
	}
	r.Now = r.Now.Add(time.Hour)
	ends := seats.SeatChanges(r.Must(ExpireBody()))
	Equal(t, "last heard", []int64{ends[0].HeardMs, ends[1].HeardMs}, []int64{renewed, renewed})
}

// crowdedReplica has a pool with many leases whose names are as long as can be.
func crowdedReplica(t *testing.T, leases int, pool *fsmpb.Pool) *Replica {
	t.Helper()
	r := SmallReplica(t)
	r.Revise(2, 10_000, Epoch.AddDate(1, 0, 0))
	r.Must(PoolBody(pool, true))
	r.Must(ActivatePoolBody("p", true))
	long := strings.Repeat("x", plain.MaxLine)
	ask := &fsmpb.Checkout{
		Pool: "p", Product: "f", User: long, Client: long, CostCentre: strings.Repeat("𝄞", seats.MaxCostCentre),
		Holder: Holder(1),
	}
	for range leases {
		o := r.State.Step(MustCommand(t, fmt.Sprint("fill-", r.State.Counters.LastLease), CheckoutBody(ask)),
			CheckoutBody(ask))
		if o.Refusal != nil {
			t.Fatalf("got %v, want success", o)
		}
	}
	r.Now = r.Now.Add(time.Hour)
	return r
}

// A row always fits into a snapshot. An expiry spreads its ends over several rows, and omits none.
func TestSeatChangesAreBounded(t *testing.T) {
	const leases = 3000
	pool := &fsmpb.Pool{Name: "p", Contract: "acme", Size: leases, Products: []*fsmpb.PoolProduct{{Name: "f"}}}
	r, told := crowdedReplica(t, leases, pool), 0
	for more := true; more; {
		o := r.Must(ExpireBody())
		told, more = told+len(o.SeatChanges), o.GetExpired().More
		if o.SeatChangesOmitted > 0 || len(o.SeatChanges) >= base.ExpireLimit {
			t.Fatalf("%d changes, and %d omitted", len(o.SeatChanges), o.SeatChangesOmitted)
		}
	}
	Equal(t, "ends", told, leases)

	// A pool that comes back before its end was applied ends all its leases at once.
	pool.ValidUntilMs = Epoch.Add(time.Minute).UnixMilli()
	r = crowdedReplica(t, leases, pool)
	pool.ValidUntilMs = 0
	o := r.Must(PoolBody(pool, false))
	if o.SeatChangesOmitted == 0 || len(o.SeatChanges)+int(o.SeatChangesOmitted) != leases {
		t.Errorf("%d changes, and %d omitted", len(o.SeatChanges), o.SeatChangesOmitted)
	}
	CheckRestored(t, r.State)
}

// A7: the notice about a request for a product names the product.
func TestNoticeNamesTheRequestedProduct(t *testing.T) {
	for revision, want := range map[uint32]string{rules.Revision3: "", rules.Newest: "f"} {
		r := SmallReplica(t)
		m := store.Edit(r.State.Meta)
		m.Rules = revision
		r.State.SetMetaAndRules(m)
		r.Must(&fsmpb.Body{
			Kind: &fsmpb.Body_OpenLicenseRequest{
				OpenLicenseRequest: &fsmpb.OpenLicenseRequest{Contract: "acme", Product: "f", Seats: 1},
			},
		})
		r.Must(&fsmpb.Body{Kind: &fsmpb.Body_CloseLicenseRequest{CloseLicenseRequest: &fsmpb.CloseLicenseRequest{
			Id: 1,
		}}})
		r.Must(&fsmpb.Body{Kind: &fsmpb.Body_PostNotices{PostNotices: &fsmpb.PostNotices{Requests: []uint64{1}}}})
		if got := r.State.View().Notices(0, 1)[0].Product; got != want {
			t.Errorf("rules %d: %s", revision, got)
		}
	}
}
