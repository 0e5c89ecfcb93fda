package seats_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// ridingPool lends all five seats of SmallReplica for a minute at a time, and rides out an hour.
func ridingPool(name string) *fsmpb.Pool {
	return &fsmpb.Pool{
		Name: name, Contract: "acme", Size: 5, Shared: true, TtlDefault: 60, RideOut: 3600, QueueLimit: 10,
		Products: []*fsmpb.PoolProduct{{Name: "f"}},
	}
}

func takeVia(r *Replica, node string, user byte, count uint64) uint64 {
	r.T.Helper()
	ask := &fsmpb.Checkout{
		Pool: "p", Product: "f", User: string('a' + rune(user)), Client: "h", Count: count, Holder: Holder(user),
	}
	return r.MustVia(node, CheckoutBody(ask)).GetLease().GetLease().GetId()
}

// advance lets time pass, ends what is due, and goes on from a snapshot.
func advance(r *Replica, d time.Duration) {
	r.T.Helper()
	r.Now = r.Now.Add(d)
	r.Must(ExpireBody())
	r.Restart()
	if due, ok := r.State.View().NextDue(); ok && due <= r.Now.UnixMilli() {
		r.T.Fatalf("the leader would go on proposing Expire")
	}
}

func confirmAll(r *Replica, node string) {
	r.T.Helper()
	r.Must(ConfirmBody(node, r.LeaseMs(r.Now), r.State.LastIndex))
}

func wantUsed(r *Replica, want uint64) {
	r.T.Helper()
	if used := r.State.UseOfLine("acme", "f").Used; used != want {
		r.T.Fatalf("%d seats are in use instead of %d", used, want)
	}
}

// S1, S3: a seat stays taken until every node that could extend its lease has confirmed the end.
func TestEveryAnchorMustConfirm(t *testing.T) {
	r := SmallReplica(t, ridingPool("p"))
	id := takeVia(r, AtLyon, 1, 2)
	r.Take("p", 2, 1)
	advance(r, 20*time.Second)
	r.MustVia(AtParis, RenewalBody(id, Holder(1)))
	confirmAll(r, AtLyon) // too early to count
	advance(r, 10*time.Minute)
	wantUsed(r, 2)
	confirmAll(r, AtParis)
	confirmAll(r, leases.HomeNodeName("", "lyon", 9))
	r.Must(ConfirmBody(AtLyon, r.LeaseMs(Epoch.Add(time.Minute))-1, r.State.LastIndex))
	wantUsed(r, 2)
	x, _ := r.State.View().Lease(id)
	if !x.Anchor.Riding || x.Anchor.Node != AtLyon || x.Anchor.UntilMs != Epoch.Add(61*time.Minute).UnixMilli() {
		t.Errorf("the lease shows as %v", x.Anchor)
	}
	confirmAll(r, AtLyon)
	wantUsed(r, 0)
	r.MustFail(refusals.LeaseEnded, RenewalBody(id, Holder(1)))
}

// S3: after a cut the holder renews the same lease, and a confirmation from before doesn't end it.
func TestRenewalAfterACut(t *testing.T) {
	r := SmallReplica(t, ridingPool("p"))
	id := takeVia(r, AtLyon, 1, 1)
	advance(r, 30*time.Minute)
	late := ConfirmBody(AtLyon, r.LeaseMs(r.Now), r.State.LastIndex)
	r.MustVia(AtLyon, RenewalBody(id, Holder(1)))
	r.Must(late)
	// Lyon may not hear that the pool has stopped riding out, so the bound stays.
	plain := ridingPool("p")
	plain.RideOut = 1
	r.Must(PoolBody(plain, false))
	r.MustVia(AtLyon, RenewalBody(id, Holder(1)))
	advance(r, 61*time.Minute-time.Millisecond)
	wantUsed(r, 1)
	advance(r, time.Millisecond)
	wantUsed(r, 0)
}

// S1: a node beyond MaxHomeNodes pushes no anchor out, and does not become one.
func TestAnchorsAreBounded(t *testing.T) {
	r := SmallReplica(t, ridingPool("p"))
	id := takeVia(r, AtLyon, 1, 1)
	for i := range leases.MaxHomeNodes {
		o := r.MustVia(leases.HomeNodeName("", fmt.Sprint("n", i), 0), RenewalBody(id, Holder(1)))
		if got := o.GetLease().Anchor != nil; got != (i < leases.MaxHomeNodes-1) {
			t.Errorf("node %d is an anchor: %t", i+2, got)
		}
	}
	l := r.State.LeaseTable().Row(id)
	isLyon := func(a *fsmpb.Anchor) bool { return a.Node == AtLyon }
	if anchors := l.HomeNodes.Anchors; len(anchors) != leases.MaxHomeNodes || !slices.ContainsFunc(anchors, isLyon) {
		t.Errorf("the anchors are %v", l.HomeNodes)
	}
}

// S4: however the cluster ends a lease, its seats wait for the anchor, the holder or the bound.
func TestWithdrawnLeasesKeepTheirSeats(t *testing.T) {
	ends := map[string]func(r *Replica, id uint64){
		"revoked": func(r *Replica, id uint64) { r.Revoke(id, "left"); r.Revoke(id, "again") },
		"returned by its user": func(r *Replica, id uint64) {
			r.Must(&fsmpb.Body{Kind: &fsmpb.Body_CheckIn{CheckIn: &fsmpb.CheckIn{
				Lease: id, Holder: Holder(1), ByPerson: true,
			}}})
		},
		"pool deleted": func(r *Replica, _ uint64) {
			r.Must(&fsmpb.Body{Kind: &fsmpb.Body_DeletePool{DeletePool: &fsmpb.DeletePool{Pool: "p", Force: true}}})
		},
		"pool ended and prolonged": func(r *Replica, _ uint64) {
			p := ridingPool("p")
			p.ValidUntilMs = r.Now.UnixMilli()
			r.Must(PoolBody(p, false))
			r.Must(PoolBody(ridingPool("p"), false))
		},
		"contract shortened and prolonged": func(r *Replica, _ uint64) {
			r.Revise(2, 5, r.Now.Add(time.Second))
			advance(r, time.Second)
			r.Revise(3, 5, r.Now.AddDate(1, 0, 0))
		},
	}
	frees := map[string]func(r *Replica, id uint64){
		"confirmed": func(r *Replica, _ uint64) { confirmAll(r, AtLyon) },
		"returned":  func(r *Replica, id uint64) { r.Must(CheckInBody(id, Holder(1))) },
		"bound":     func(r *Replica, _ uint64) { advance(r, time.Hour) },
		"dark":      func(r *Replica, _ uint64) { r.Must(SiteDownBody("lyon")) },
	}
	for how, end := range ends {
		for why, free := range frees {
			t.Run(how+"/"+why, func(t *testing.T) {
				r := SmallReplica(t, ridingPool("p"), ridingPool("other"))
				id := takeVia(r, AtLyon, 1, 5)
				before := r.State.LastIndex
				end(r, id)
				advance(r, time.Minute)
				r.MustFail(refusals.LeaseEnded, RenewalBody(id, Holder(1)))
				ticket := r.Take("other", 2, 1).GetTicket().GetTicket().GetId()
				r.Must(ConfirmBody(AtLyon, r.LeaseMs(r.Now), before))
				r.Must(CheckInBody(id, Holder(2)))
				r.WantOffered(ticket, false)
				free(r, id)
				if why != "bound" {
					r.WantOffered(ticket, true)
				}
				advance(r, 0)
				if _, kept := r.State.LeaseTable().Get(id); kept || r.State.View().PoolIsDeleting("p") {
					t.Errorf("the lease is kept: %t", kept)
				}
			})
		}
	}
}

// S2: what an anchor may promise from its own view.
func TestExtensions(t *testing.T) {
	r := SmallReplica(t, ridingPool("p"))
	id, plain := takeVia(r, AtLyon, 1, 1), r.Take("p", 2, 1).GetLease().Lease.Id
	long := takeVia(r, AtLyon, 3, 1)
	r.MustVia(AtLyon, &fsmpb.Body{Kind: &fsmpb.Body_Renew{Renew: &fsmpb.Renew{
		Lease: long, Holder: Holder(3), Ttl: 7200,
	}}})
	ttl := func(lease uint64, user byte, node string, confirmed, at time.Duration) uint32 {
		now := Epoch.Add(at)
		o, _ := r.State.View().Extend(&fsmpb.Renew{Lease: lease, Holder: Holder(user)}, leases.ExtensionInput{
			Node: node, ConfirmedEndMs: r.LeaseMs(Epoch.Add(confirmed)),
			LeaseMs: r.LeaseMs(now), WallMs: now.UnixMilli(),
		})
		return o.GetLease().GetLease().GetTtl()
	}
	for what, x := range map[string][2]uint32{
		"in a cut":                 {ttl(id, 1, AtLyon, 0, 30*time.Minute), 60},
		"near the bound":           {ttl(id, 1, AtLyon, 0, time.Hour+39*time.Second), 20},
		"at the bound":             {ttl(id, 1, AtLyon, 0, 61*time.Minute), 0},
		"after its confirmation":   {ttl(id, 1, AtLyon, time.Minute, 2*time.Minute), 0},
		"at another node":          {ttl(id, 1, AtParis, 0, 0), 0},
		"with another handle":      {ttl(id, 2, AtLyon, 0, 0), 0},
		"for an earlier client":    {ttl(plain, 2, AtLyon, 0, 0), 0},
		"unknown":                  {ttl(99, 1, AtLyon, 0, 0), 0},
		"within the committed end": {ttl(long, 3, AtLyon, 0, 7200*time.Second-2010*time.Second), 2000},
		"beyond a long lease":      {ttl(long, 3, AtLyon, 0, 2*time.Hour), leases.MaxExtensionSeconds},
	} {
		if x[0] != x[1] {
			t.Errorf("%s: %d s instead of %d s", what, x[0], x[1])
		}
	}
	r.Revise(2, 5, Epoch.Add(10*time.Minute))
	if got := ttl(id, 1, AtLyon, 0, 9*time.Minute+39*time.Second); got != 20 {
		t.Errorf("%d s, 21 s before the contract ends", got)
	}
	r.Revoke(id, "")
	if ttl(id, 1, AtLyon, 0, 0) != 0 {
		t.Error("a revoked lease is extended")
	}
}

// S2, S5: sessions that share a seat count once, and a node that has replaced the lost one keeps its
// leases.
func TestDarkSite(t *testing.T) {
	r := SmallReplica(t, ridingPool("p"))
	c := NewContract("acme", 2, nil)
	c.Products = map[string]signed.Product{"f": {Model: signed.Floating, Quantity: 5}}
	c.Terms = map[string]signed.Terms{"f": {Seat: signed.SeatPerson}}
	r.Must(ContractBody(MustSign(t, c, VendorKey)))
	takeVia(r, AtLyon, 1, 2)
	takeVia(r, AtLyon, 1, 2)
	r.Revoke(takeVia(r, AtLyon, 2, 1), "")
	moved := takeVia(r, AtLyon, 3, 1)
	advance(r, 10*time.Minute)
	r.MustVia(leases.HomeNodeName("", "lyon", 9), RenewalBody(moved, Holder(3)))
	want := leases.IsolatedSite{
		Site: "lyon", Seats: 3, Leases: 3, Revoked: 1, UntilMs: Epoch.Add(61 * time.Minute).UnixMilli(),
	}
	got := r.State.View().IsolatedSites(r.LeaseMs(r.Now), func(_ string, overdue bool) bool { return overdue })
	if len(got) != 1 || got[0] != want {
		t.Errorf("%+v instead of %+v", got, want)
	}
	r.MustFail(refusals.NothingAnchored, SiteDownBody("paris"))
	r.MustFail(refusals.Invalid, SiteDownBody("a/b"))
	if done := r.Must(SiteDownBody("lyon")).GetDark(); done.Leases != 3 || done.Seats != 3 {
		t.Errorf("marking the site as down gave %v, want 3 leases with 3 seats", done)
	}
	wantUsed(r, 1)
	advance(r, 10*time.Minute)
	wantUsed(r, 1)
	contract := r.State.ContractNamed("acme")
	if rows := r.State.View().Metered(contract, base.MonthOf(r.Now), r.Now); len(rows) != 1 ||
		rows[0].FreedSiteDown != 3 {
		t.Errorf("the vendor sees %+v", rows)
	}
}

// S5 in revision 7: a restore removes all home nodes.
func TestRestoredLeasesHaveNoAnchors(t *testing.T) {
	r := SmallReplica(t, ridingPool("p"))
	r.SetRules(rules.Revision7)
	takeVia(r, AtLyon, 1, 1)
	r.Revoke(takeVia(r, AtLyon, 2, 1), "")
	r.State = r.Restored(SnapshotBytes(t, r.State.View()))
	advance(r, 0)
	wantUsed(r, 1)
	advance(r, time.Minute)
	wantUsed(r, 0)
}

// S2: an extension lasts to the last whole second of the grace period, and only an extension commits the node.
func TestLastSecondsOfAnExtension(t *testing.T) {
	p := ridingPool("p")
	r := SmallReplica(t, p)
	lease := takeVia(r, AtLyon, 1, 1) // ends at 60 s
	editPool(r, func(p *fsmpb.Pool) { p.RideOut = 2000 })
	extend := func(id uint64, user byte, node string, at time.Duration) string {
		home := leases.ExtensionInput{Node: node, LeaseMs: r.LeaseMs(Epoch.Add(at)), WallMs: Epoch.Add(at).UnixMilli()}
		o, endMs := r.State.Extend(RenewalBody(id, Holder(user)).GetRenew(), home)
		if endMs != 0 {
			endMs -= r.LeaseMs(Epoch)
		}
		return fmt.Sprint(o.GetLease().GetLease().GetTtl(), o.GetLease().GetLease().GetRenewals(), endMs)
	}

	const graceEnd = 2060 * time.Second
	Expect(t, "one second is left", extend(lease, 1, AtLyon, graceEnd-1005*time.Millisecond), "1 1 60000")
	Expect(t, "less is left", extend(lease, 1, AtLyon, graceEnd-1004*time.Millisecond), "0 0 0")
	Expect(t, "an unknown lease", extend(99, 1, AtLyon, 0), "0 0 0")
	Expect(t, "another handle", extend(lease, 2, AtLyon, 0), "0 0 0")
	Expect(t, "another node", extend(lease, 1, AtParis, 0), "0 0 0")
	r.Must(BlockFromBody("b", Epoch.Add(time.Minute)))
	Expect(t, "a blocked user", extend(lease, 1, AtLyon, time.Minute), "0 0 0")
}
