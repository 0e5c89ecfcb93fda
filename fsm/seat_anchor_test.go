package fsm

import (
	"fmt"
	"testing"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
)

var atLyon, atParis = seats.AnchorName("", "lyon", 0), seats.AnchorName("paris", "p1", 7)

func confirmBody(node string, endedMs int64, index uint64) *fsmpb.Body {
	return &fsmpb.Body{
		Kind: &fsmpb.Body_Expire{
			Expire: &fsmpb.Expire{Confirmed: &fsmpb.Confirmation{Node: node, EndedMs: endedMs, Index: index}},
		},
	}
}

func darkBody(site string) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_DeclareDark{DeclareDark: &fsmpb.DeclareDark{Site: site}}}
}

// goldenAnchors is part of goldenLog; never change it.
func goldenAnchors() []goldenEntry {
	pool := &fsmpb.Pool{
		Name: "remote", Contract: "south:may", Size: 1, Shared: true, RideOut: 14400,
		Products: []*fsmpb.PoolProduct{{Name: "solver"}},
	}
	return []goldenEntry{
		{"put_pool", 0, poolBody(pool, true)},
		{"expire", 0, confirmBody(atLyon, testEpoch.UnixMilli(), 1)},
		{"check_in", 0, &fsmpb.Body{Kind: &fsmpb.Body_CheckIn{CheckIn: &fsmpb.CheckIn{Lease: 1, Holder: holder(1), ByPerson: true}}}},
		{"declare_dark", 0, darkBody("lyon")},
	}
}

// ridingPool lends all five seats of smallReplica for a minute at a time, and rides out an hour.
func ridingPool(name string) *fsmpb.Pool {
	return &fsmpb.Pool{
		Name: name, Contract: "acme", Size: 5, Shared: true, TtlDefault: 60, RideOut: 3600, QueueLimit: 10,
		Products: []*fsmpb.PoolProduct{{Name: "f"}},
	}
}

// through applies a command that a node took from a caller who can ride out a cut.
func (r *replica) through(node string, body *fsmpb.Body) *fsmpb.Outcome {
	r.t.Helper()
	r.ids++
	c := mustCommand(r.t, fmt.Sprint("r", r.ids), body)
	c.Anchor = node
	outcomes, err := r.s.Apply(r.s.LastIndex+1, 1, mustEntry(r.t, 1, r.now, c))
	if err != nil || outcomes[0].Refusal != nil {
		r.t.Fatalf("got the error %v and the outcomes %v, want success", err, outcomes)
	}
	return outcomes[0]
}

func (r *replica) anchored(node string, user byte, count uint64) uint64 {
	r.t.Helper()
	ask := &fsmpb.Checkout{Pool: "p", Product: "f", User: string('a' + rune(user)), Client: "h", Count: count, Holder: holder(user)}
	return r.through(node, checkoutBody(ask)).GetLease().GetLease().GetId()
}

// after lets time pass, ends what is due, and goes on from a snapshot.
func (r *replica) after(d time.Duration) {
	r.t.Helper()
	r.now = r.now.Add(d)
	r.must(expireBody())
	r.restart()
	if due, ok := r.s.View().NextDue(); ok && due <= r.now.UnixMilli() {
		r.t.Fatalf("the leader would go on proposing Expire")
	}
}

func (r *replica) confirmAll(node string) {
	r.t.Helper()
	r.must(confirmBody(node, r.now.UnixMilli(), r.s.LastIndex))
}

func (r *replica) wantUsed(want uint64) {
	r.t.Helper()
	if used := r.s.ContractDraw("acme", "f").Used; used != want {
		r.t.Fatalf("%d seats are in use instead of %d", used, want)
	}
}

// S1, S3: a seat stays taken until every node that could extend its lease has confirmed the end.
func TestEveryAnchorMustConfirm(t *testing.T) {
	r := smallReplica(t, ridingPool("p"))
	id := r.anchored(atLyon, 1, 2)
	r.take("p", 2, 1)
	r.after(20 * time.Second)
	r.through(atParis, renewalBody(id, holder(1)))
	r.confirmAll(atLyon) // too early to count
	r.after(10 * time.Minute)
	r.wantUsed(2)
	r.confirmAll(atParis)
	r.confirmAll(seats.AnchorName("", "lyon", 9))
	r.must(confirmBody(atLyon, testEpoch.Add(time.Minute).UnixMilli()-1, r.s.LastIndex))
	r.wantUsed(2)
	x, _ := r.s.View().Lease(id)
	if !x.Anchor.Riding || x.Anchor.Node != atLyon || x.Anchor.UntilMs != testEpoch.Add(61*time.Minute).UnixMilli() {
		t.Errorf("the lease shows as %v", x.Anchor)
	}
	r.confirmAll(atLyon)
	r.wantUsed(0)
	r.refused(refusals.LeaseEnded, renewalBody(id, holder(1)))
}

// S3: after a cut the holder renews the same lease, and a confirmation from before doesn't end it.
func TestRenewalAfterACut(t *testing.T) {
	r := smallReplica(t, ridingPool("p"))
	id := r.anchored(atLyon, 1, 1)
	r.after(30 * time.Minute)
	late := confirmBody(atLyon, r.now.UnixMilli(), r.s.LastIndex)
	r.through(atLyon, renewalBody(id, holder(1)))
	r.must(late)
	// Lyon may not hear that the pool has stopped riding out, so the bound stays.
	plain := ridingPool("p")
	plain.RideOut = 1
	r.must(poolBody(plain, false))
	r.through(atLyon, renewalBody(id, holder(1)))
	r.after(61*time.Minute - time.Millisecond)
	r.wantUsed(1)
	r.after(time.Millisecond)
	r.wantUsed(0)
}

// S1: a node beyond MaxAnchors pushes no anchor out, and does not become one.
func TestAnchorsAreBounded(t *testing.T) {
	r := smallReplica(t, ridingPool("p"))
	id := r.anchored(atLyon, 1, 1)
	for i := range seats.MaxAnchors {
		o := r.through(seats.AnchorName("", fmt.Sprint("n", i), 0), renewalBody(id, holder(1)))
		if got := o.GetLease().Anchor != nil; got != (i < seats.MaxAnchors-1) {
			t.Errorf("node %d is an anchor: %t", i+2, got)
		}
	}
	if l, _ := r.s.LeaseTable.Get(id); len(l.Anchorage.Anchors) != seats.MaxAnchors || l.AnchorAt(atLyon) == nil {
		t.Errorf("the anchors are %v", l.Anchorage)
	}
}

// S4: however the cluster ends a lease, its seats wait for the anchor, the holder or the bound.
func TestWithdrawnLeasesKeepTheirSeats(t *testing.T) {
	ends := map[string]func(r *replica, id uint64){
		"revoked": func(r *replica, id uint64) { r.revokeWith(id, "left"); r.revokeWith(id, "again") },
		"returned by its user": func(r *replica, id uint64) {
			r.must(&fsmpb.Body{Kind: &fsmpb.Body_CheckIn{CheckIn: &fsmpb.CheckIn{Lease: id, Holder: holder(1), ByPerson: true}}})
		},
		"pool deleted": func(r *replica, _ uint64) {
			r.must(&fsmpb.Body{Kind: &fsmpb.Body_DeletePool{DeletePool: &fsmpb.DeletePool{Pool: "p", Force: true}}})
		},
		"pool ended and prolonged": func(r *replica, _ uint64) {
			p := ridingPool("p")
			p.ValidUntilMs = r.now.UnixMilli()
			r.must(poolBody(p, false))
			r.must(poolBody(ridingPool("p"), false))
		},
		"contract shortened and prolonged": func(r *replica, _ uint64) {
			r.revise(2, 5, r.now.Add(time.Second))
			r.after(time.Second)
			r.revise(3, 5, r.now.AddDate(1, 0, 0))
		},
	}
	frees := map[string]func(r *replica, id uint64){
		"confirmed": func(r *replica, _ uint64) { r.confirmAll(atLyon) },
		"returned":  func(r *replica, id uint64) { r.must(checkInBody(id, holder(1))) },
		"bound":     func(r *replica, _ uint64) { r.after(time.Hour) },
		"dark":      func(r *replica, _ uint64) { r.must(darkBody("lyon")) },
	}
	for how, end := range ends {
		for why, free := range frees {
			t.Run(how+"/"+why, func(t *testing.T) {
				r := smallReplica(t, ridingPool("p"), ridingPool("other"))
				id := r.anchored(atLyon, 1, 5)
				before := r.s.LastIndex
				end(r, id)
				r.after(time.Minute)
				r.refused(refusals.LeaseEnded, renewalBody(id, holder(1)))
				ticket := r.take("other", 2, 1).GetTicket().GetTicket().GetId()
				r.must(confirmBody(atLyon, r.now.UnixMilli(), before))
				r.must(checkInBody(id, holder(2)))
				r.offered(ticket, false)
				free(r, id)
				if why != "bound" {
					r.offered(ticket, true)
				}
				r.after(0)
				if _, kept := r.s.LeaseTable.Get(id); kept || r.s.View().PoolIsDeleting("p") {
					t.Errorf("the lease is kept: %t", kept)
				}
			})
		}
	}
}

// S2: what an anchor may promise from its own view.
func TestExtensions(t *testing.T) {
	r := smallReplica(t, ridingPool("p"))
	id, plain := r.anchored(atLyon, 1, 1), r.take("p", 2, 1).GetLease().Lease.Id
	long := r.anchored(atLyon, 3, 1)
	r.through(atLyon, &fsmpb.Body{Kind: &fsmpb.Body_Renew{Renew: &fsmpb.Renew{Lease: long, Holder: holder(3), Ttl: 7200}}})
	ttl := func(lease uint64, user byte, node string, confirmed, at time.Duration) uint32 {
		now := testEpoch.Add(at).UnixMilli()
		o, _ := r.s.View().Extend(&fsmpb.Renew{Lease: lease, Holder: holder(user)}, seats.Extension{
			Node: node, EndedMs: testEpoch.Add(confirmed).UnixMilli(), LeaseMs: now, WallMs: now,
		})
		return o.GetLease().GetLease().GetTtl()
	}
	for what, x := range map[string][2]uint32{
		"in a cut":                 {ttl(id, 1, atLyon, 0, 30*time.Minute), 60},
		"near the bound":           {ttl(id, 1, atLyon, 0, time.Hour+39*time.Second), 20},
		"at the bound":             {ttl(id, 1, atLyon, 0, 61*time.Minute), 0},
		"after its confirmation":   {ttl(id, 1, atLyon, time.Minute, 2*time.Minute), 0},
		"at another node":          {ttl(id, 1, atParis, 0, 0), 0},
		"with another handle":      {ttl(id, 2, atLyon, 0, 0), 0},
		"for an earlier client":    {ttl(plain, 2, atLyon, 0, 0), 0},
		"unknown":                  {ttl(99, 1, atLyon, 0, 0), 0},
		"within the committed end": {ttl(long, 3, atLyon, 0, 7200*time.Second-2010*time.Second), 2000},
		"beyond a long lease":      {ttl(long, 3, atLyon, 0, 2*time.Hour), seats.MaxExtension},
	} {
		if x[0] != x[1] {
			t.Errorf("%s: %d s instead of %d s", what, x[0], x[1])
		}
	}
	r.revise(2, 5, testEpoch.Add(10*time.Minute))
	if got := ttl(id, 1, atLyon, 0, 9*time.Minute+39*time.Second); got != 20 {
		t.Errorf("%d s, 21 s before the contract ends", got)
	}
	r.revokeWith(id, "")
	if ttl(id, 1, atLyon, 0, 0) != 0 {
		t.Error("a revoked lease is extended")
	}
}

// S2, S5: sessions that share a seat count once, and a node that has replaced the lost one keeps its
// leases.
func TestDarkSite(t *testing.T) {
	r := smallReplica(t, ridingPool("p"))
	c := testContract("acme", 2, nil)
	c.Products = map[string]signed.Product{"f": {Model: signed.Floating, Quantity: 5}}
	c.Terms = map[string]signed.Terms{"f": {Seat: signed.SeatPerson}}
	r.must(contractBody(mustSign(t, c, vendorKey)))
	r.anchored(atLyon, 1, 2)
	r.anchored(atLyon, 1, 2)
	r.revokeWith(r.anchored(atLyon, 2, 1), "")
	moved := r.anchored(atLyon, 3, 1)
	r.after(10 * time.Minute)
	r.through(seats.AnchorName("", "lyon", 9), renewalBody(moved, holder(3)))
	want := seats.RidingSite{Site: "lyon", Seats: 3, Leases: 3, Revoked: 1, UntilMs: testEpoch.Add(61 * time.Minute).UnixMilli()}
	got := r.s.View().IsolatedSites(r.now.UnixMilli(), func(_ string, overdue bool) bool { return overdue })
	if len(got) != 1 || got[0] != want {
		t.Errorf("%+v instead of %+v", got, want)
	}
	r.refused(refusals.NothingAnchored, darkBody("paris"))
	r.refused(refusals.Invalid, darkBody("a/b"))
	if done := r.must(darkBody("lyon")).GetDark(); done.Leases != 3 || done.Seats != 3 {
		t.Errorf("marking the site as down gave %v, want 3 leases with 3 seats", done)
	}
	r.wantUsed(1)
	r.after(10 * time.Minute)
	r.wantUsed(1)
	contract, _ := r.s.ContractTable.Get("acme")
	if rows := r.s.View().Metered(contract, base.MonthOf(r.now), r.now); len(rows) != 1 || rows[0].FreedDark != 3 {
		t.Errorf("the vendor sees %+v", rows)
	}
}

// S5: a backup's anchors may be nodes that will never confirm.
func TestRestoredLeasesHaveNoAnchors(t *testing.T) {
	r := smallReplica(t, ridingPool("p"))
	r.anchored(atLyon, 1, 1)
	r.revokeWith(r.anchored(atLyon, 2, 1), "")
	r.s = r.restored(snapshotBytes(t, r.s.View()))
	r.after(0)
	r.wantUsed(1)
	r.after(time.Minute)
	r.wantUsed(0)
}
