package fsm

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/store"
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
	r := smallReplica(t, &fsmpb.Pool{Name: "p", Size: 2, Linger: 30})
	r.take("p", 0, 2)
	equal(t, "queued", causesOf(r.take("p", 1, 2)), []string{"b TICKET_BEGAN UNSPECIFIED +0"})
	equal(t, "returned", causesOf(r.must(checkInBody(1, holder(0)))), []string{"a LEASE_LINGERS RETURNED +0"})
	r.now = r.now.Add(30 * time.Second)
	equal(t, "expired", causesOf(r.must(expireBody())), []string{"a LEASE_ENDED LINGERED -2", "b OFFER_MADE UNSPECIFIED +2"})
	claimed := r.must(claimBody(1, holder(1)))
	equal(t, "claimed", causesOf(claimed), []string{"b TICKET_ENDED CLAIMED -2", "b LEASE_BEGAN UNSPECIFIED +2"})
	equal(t, "the claim's ticket", seats.SeatChanges(claimed)[1].Ticket, 1)
	deleted := r.must(&fsmpb.Body{Kind: &fsmpb.Body_DeletePool{DeletePool: &fsmpb.DeletePool{Pool: "p", Force: true}}})
	equal(t, "deleted", causesOf(deleted), []string{"b LEASE_ENDED POOL_ENDED -2"})
}

// A renewal's row has nothing new. A lease that earlier rules renewed still tells when that was.
func TestLastHeardAcrossAnUpgrade(t *testing.T) {
	r := smallReplica(t, &fsmpb.Pool{Name: "p", Size: 2})
	r.take("p", 0, 1)
	r.take("p", 1, 1)
	r.now = r.now.Add(time.Minute)
	renewed := r.now.UnixMilli()
	for i, revision := range []uint32{rules.OfPrivacy, rules.Newest} {
		m := store.Edit(r.s.Meta)
		m.Rules = revision
		r.s.SetMetaAndRules(m)
		o := r.must(&fsmpb.Body{Kind: &fsmpb.Body_Renew{Renew: &fsmpb.Renew{Lease: uint64(i + 1), Holder: holder(byte(i))}}})
		sameMessage(t, "renewal", o, &fsmpb.Outcome{Index: o.Index, Term: o.Term, Result: &fsmpb.Outcome_Lease{Lease: &fsmpb.LeaseStatus{
			Lease: &fsmpb.LeaseRecord{Id: uint64(i + 1), Ttl: seats.DefaultTTL, Renewals: 1}, EndsMs: renewed + seats.DefaultTTL*1000,
		}}})
	}
	r.now = r.now.Add(time.Hour)
	ends := seats.SeatChanges(r.must(expireBody()))
	equal(t, "last heard", []int64{ends[0].HeardMs, ends[1].HeardMs}, []int64{renewed, renewed})
}

// crowdedReplica has a pool with many leases whose names are as long as can be.
func crowdedReplica(t *testing.T, leases int, pool *fsmpb.Pool) *replica {
	t.Helper()
	r := smallReplica(t)
	r.revise(2, 10_000, testEpoch.AddDate(1, 0, 0))
	r.must(poolBody(pool, true))
	r.must(activatePoolBody("p", true))
	long := strings.Repeat("x", plain.MaxLine)
	ask := &fsmpb.Checkout{
		Pool: "p", Product: "f", User: long, Client: long, CostCentre: strings.Repeat("𝄞", seats.MaxCostCentre),
		Holder: holder(1),
	}
	for range leases {
		o := r.s.Step(mustCommand(t, fmt.Sprint("fill-", r.s.Counters.LastLease), checkoutBody(ask)), checkoutBody(ask))
		if o.Refusal != nil {
			t.Fatalf("got %v, want success", o)
		}
	}
	r.now = r.now.Add(time.Hour)
	return r
}

// A row always fits into a snapshot. An expiry spreads its ends over several rows, and omits none.
func TestSeatChangesAreBounded(t *testing.T) {
	const leases = 3000
	pool := &fsmpb.Pool{Name: "p", Contract: "acme", Size: leases, Products: []*fsmpb.PoolProduct{{Name: "f"}}}
	r, told := crowdedReplica(t, leases, pool), 0
	for more := true; more; {
		o := r.must(expireBody())
		told, more = told+len(o.SeatChanges), o.GetExpired().More
		if o.SeatChangesOmitted > 0 || len(o.SeatChanges) >= base.ExpireLimit {
			t.Fatalf("%d changes, and %d omitted", len(o.SeatChanges), o.SeatChangesOmitted)
		}
	}
	equal(t, "ends", told, leases)

	// A pool that comes back before its end was applied ends all its leases at once.
	pool.ValidUntilMs = testEpoch.Add(time.Minute).UnixMilli()
	r = crowdedReplica(t, leases, pool)
	pool.ValidUntilMs = 0
	o := r.must(poolBody(pool, false))
	if o.SeatChangesOmitted == 0 || len(o.SeatChanges)+int(o.SeatChangesOmitted) != leases {
		t.Errorf("%d changes, and %d omitted", len(o.SeatChanges), o.SeatChangesOmitted)
	}
	checkRestored(t, r.s)
}

// A7: the notice about a request for a product names the product.
func TestNoticeNamesTheRequestedProduct(t *testing.T) {
	for revision, want := range map[uint32]string{rules.OfPrivacy: "", rules.Newest: "f"} {
		r := smallReplica(t)
		m := store.Edit(r.s.Meta)
		m.Rules = revision
		r.s.SetMetaAndRules(m)
		r.must(&fsmpb.Body{
			Kind: &fsmpb.Body_OpenLicenseRequest{
				OpenLicenseRequest: &fsmpb.OpenLicenseRequest{Contract: "acme", Product: "f", Seats: 1},
			},
		})
		r.must(&fsmpb.Body{Kind: &fsmpb.Body_CloseLicenseRequest{CloseLicenseRequest: &fsmpb.CloseLicenseRequest{Id: 1}}})
		r.must(&fsmpb.Body{Kind: &fsmpb.Body_PostNotices{PostNotices: &fsmpb.PostNotices{Requests: []uint64{1}}}})
		if got := r.s.View().Notices(0, 1)[0].Product; got != want {
			t.Errorf("rules %d: %s", revision, got)
		}
	}
}
