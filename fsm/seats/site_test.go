package seats_test

import (
	"fmt"
	"net/netip"
	"testing"
	"time"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/seats"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

func setGroup(r *Replica, name string, members *fsmpb.Members) {
	r.T.Helper()
	r.Must(ChangeGroupBody(&fsmpb.ChangeGroup{Group: name, Replace: true, Add: members}))
}

// S6: the narrowest network decides a caller's site.
func TestSiteOfAnAddress(t *testing.T) {
	r := NewReplica(t)
	setGroup(r, "site-berlin", &fsmpb.Members{Users: []string{"ann"}})
	setGroup(r, "site-hq", &fsmpb.Members{Networks: []string{"0.0.0.0/0"}})
	setGroup(r, "site-lyon", &fsmpb.Members{Networks: []string{"10.1.0.0/16"}})
	setGroup(r, "site-paris", &fsmpb.Members{Networks: []string{"10.0.0.0/8", "10.1.0.0/16", "10.1.2.3"}})
	setGroup(r, "staff", &fsmpb.Members{Networks: []string{"10.1.9.0/24"}})

	for ip, want := range map[string]string{
		"10.1.9.9": "lyon", "10.2.0.1": "paris", "10.1.2.3": "paris", "192.0.2.1": "hq", "2001:db8::1": "",
	} {
		Expect(t, ip, r.State.SiteOf(func() netip.Addr { return netip.MustParseAddr(ip) }), want)
	}
	Expect(t, "sites with networks", r.State.Exposure().Sites, []string{"hq", "lyon", "paris"})
}

// S1, S6: each running seat counts once, by what a partition would do to it.
func TestExposureCountsEachSeatOnce(t *testing.T) {
	r := ChoiceReplica(t)
	r.OpenPool(&fsmpb.Pool{Name: "p", Size: 500, RideOut: 3600, Linger: 60}, "a")
	r.OpenPool(&fsmpb.Pool{Name: "plain", Size: 100}, "a")
	editPool(r, func(p *fsmpb.Pool) { p.Products[0].MaxCheckoutDays = 7 })
	take := func(sender *fsmpb.Command, x *fsmpb.Checkout) uint64 {
		x.Product = "a"
		return r.DoFrom(sender, ask(fmt.Sprint("u", x.Count), x)).GetLease().GetLease().GetId()
	}
	home := &fsmpb.Command{Anchor: AtLyon}
	take(home, &fsmpb.Checkout{Count: 1})
	take(&fsmpb.Command{Anchor: AtParis, Away: true}, &fsmpb.Checkout{Count: 2})
	take(&fsmpb.Command{}, &fsmpb.Checkout{Count: 4})
	take(home, &fsmpb.Checkout{Count: 8, Pool: "plain"})
	take(home, &fsmpb.Checkout{Count: 16, BorrowDays: 1})
	r.Revoke(take(home, &fsmpb.Checkout{Count: 32}), "")
	r.Must(CheckInBody(take(home, &fsmpb.Checkout{Count: 64}), Holder(1)))

	want := leases.Exposure{Safe: 1, RemoteHomeNode: 2, NoHomeNode: 4, NoPartitionGrace: 8}
	Expect(t, "the exposure", r.State.Exposure(), want)
	Expect(t, "that of standby seats", standbyReplica(t).State.Exposure(), leases.Exposure{})
}

// S2, S3: what the cluster tells about home nodes, whose leases last a minute and have an hour of grace.
func TestHomeNodesInTime(t *testing.T) {
	r := SmallReplica(t, ridingPool("p"))
	start := r.State.Now.LeaseMs()
	r.Revoke(takeVia(r, AtLyon, 1, 1), "")
	revokedAt := r.State.LastIndex
	advance(r, 10*time.Second)
	takeVia(r, AtLyon, 2, 2) // ends at 70 s
	takeVia(r, AtParis, 3, 1)
	advance(r, 10*time.Second)
	takeVia(r, AtParis, 4, 1) // ends at 80 s
	v := r.State.View()
	wall := func(seconds int) int64 { return Epoch.Add(time.Duration(seconds) * time.Second).UnixMilli() }

	lyon := leases.IsolatedSite{Site: "lyon", Seats: 3, Leases: 2, Revoked: 1, UntilMs: wall(3670)}
	paris := leases.IsolatedSite{Site: "paris", Seats: 2, Leases: 2, UntilMs: wall(3680)}
	always, ifOverdue := func(string, bool) bool { return true }, func(_ string, late bool) bool { return late }
	Expect(t, "isolated sites", v.IsolatedSites(start, always), []leases.IsolatedSite{lyon, paris})
	Expect(t, "before any is overdue", v.IsolatedSites(start+71_999, ifOverdue), nil)
	Expect(t, "two seconds after an end", len(v.IsolatedSites(start+72_000, ifOverdue)), 2)
	paris.Seats, paris.Leases = 1, 1
	Expect(t, "after the grace period", v.IsolatedSites(start+3_670_000, always), []leases.IsolatedSite{paris})

	Expect(t, "first losses", []int64{
		v.FirstLossMs(AtLyon, start), v.FirstLossMs(AtParis, start), v.FirstLossMs(AtParis, start+3_670_000),
		v.FirstLossMs(AtParis, start+3_680_000),
	}, []int64{wall(3670), wall(3670), wall(3680), 0})
	Expect(t, "due at once", v.DueHomeNodes(start+69_999), []string{AtLyon})
	Expect(t, "due at an end", v.DueHomeNodes(start+70_000), []string{AtLyon, AtParis})

	confirms := func(node string, ms int64, index uint64) bool {
		return v.ConfirmationHasEffect(&fsmpb.Confirmation{Node: node, EndedMs: start + ms, Index: index})
	}
	Expect(t, "confirmations with an effect", []bool{
		confirms(AtLyon, 0, revokedAt), confirms(AtParis, 70_000, 0), v.HomeNodeLeaseExpires(AtParis, start+70_000),
	}, []bool{true, true, true})
	Expect(t, "confirmations without", []bool{
		confirms(AtLyon, 0, revokedAt-1), confirms(AtParis, 69_999, 1<<62), confirms("another", 90_000, 1<<62),
		v.HomeNodeLeaseExpires(AtParis, start+69_999),
		v.At(wall(80)).HomeNodeLeaseExpires(AtParis, start+90_000),
	}, make([]bool, 5))

	r.Must(CheckInBody(4, Holder(4)))
	r.Take("p", 5, 1)
	v = r.State.View()
	Expect(t, "outlasts", []bool{
		v.LeaseOutlasts(2, AtLyon, start+70_000), v.LeaseOutlasts(2, AtLyon, start+70_001),
		v.LeaseOutlasts(4, AtParis, start+90_000), v.LeaseOutlasts(6, AtLyon, 0),
	}, []bool{true, false, true, false})
	Expect(t, "may be extended", []bool{
		v.MayExtendInPartition(2), v.MayExtendInPartition(4), v.MayExtendInPartition(5), v.MayExtendInPartition(6),
	}, []bool{true, false, false, true})
}

// extensionAt is an extension for a minute, with an hour of grace, that was granted at a wall time.
func extensionAt(nowMs int64) *fsmpb.LeaseStatus {
	return &fsmpb.LeaseStatus{
		Lease: &fsmpb.LeaseRecord{Ttl: 60}, EndsMs: nowMs + 60_000,
		Anchor: &fsmpb.AnchorStatus{RideFor: 3600, UntilMs: nowMs + 3_600_000},
	}
}

// R8: an extension ends with its person's access. The node leaves one part in 200 for its clock.
func TestExtensionEndsWithAccess(t *testing.T) {
	const now = 5_000_000
	for accessEndsMs, want := range map[int64]string{
		accounts.NoEnd: "true 60 60000 3600 3600000",
		now + 201_000:  "true 60 60000 200 201000",
		now + 20_100:   "true 20 20100 20 20100",
		now + 20_099:   "true 19 20099 19 20099",
		now + 1005:     "true 1 1005 1 1005",
		now + 1004:     "false 0 1004 0 1004",
		now - 5000:     "false 0 -5000 0 -5000",
	} {
		x := extensionAt(now)
		ok := leases.ShortenExtension(x, accessEndsMs)
		Expect(t, "the extension", fmt.Sprint(ok, x.Lease.Ttl, x.EndsMs-now, x.Anchor.RideFor, x.Anchor.UntilMs-now),
			want)
	}
}

// S7: an isolated node resumes a lease only for the same seats, user and host, and under the pool's rules.
func TestWhatResumesALease(t *testing.T) {
	r := SmallReplica(t, ridingPool("p"), ridingPool("q"))
	id := r.MustVia(AtLyon, ask("ann", &fsmpb.Checkout{Count: 2})).GetLease().Lease.Id
	granted := extensionAt(Epoch.UnixMilli() + 7000)
	granted.Lease.Ttl = 50
	resume := func(user string, x *fsmpb.Checkout, holder byte, extension *fsmpb.LeaseStatus) *fsmpb.Outcome {
		return r.State.View().StartLocally(seats.LocalStart{
			Ask: ask(user, x).GetCheckout(), Lease: id, Holder: Holder(holder),
			Extend: func(*fsmpb.Renew) *fsmpb.Outcome {
				return &fsmpb.Outcome{Result: &fsmpb.Outcome_Lease{Lease: extension}}
			},
		})
	}

	for _, x := range []*fsmpb.Checkout{{Count: 2}, {Count: 2, Choice: new(fsmpb.Choice)}} {
		got := resume("ann", x, 1, granted).GetLease()
		Expect(t, "the resumed lease", []int64{
			int64(got.GetLease().GetId()), int64(got.GetLease().GetTtl()), got.GetEndsMs(),
			int64(got.GetAnchor().GetRideFor()),
		}, []int64{int64(id), 50, granted.EndsMs, 3600})
	}
	for i, o := range []*fsmpb.Outcome{
		resume("ann", &fsmpb.Checkout{Count: 1}, 1, granted),
		resume("bob", &fsmpb.Checkout{Count: 2}, 1, granted),
		resume("", &fsmpb.Checkout{Count: 2}, 1, granted),
		resume("ann", &fsmpb.Checkout{Count: 2}, 2, granted),
		resume("ann", &fsmpb.Checkout{Count: 2}, 1, nil),
		resume("ann", &fsmpb.Checkout{Count: 2, Client: "other"}, 1, granted),
		resume("ann", &fsmpb.Checkout{Count: 2, Pool: "q"}, 1, granted),
		resume("ann", &fsmpb.Checkout{Count: 2, Product: "g"}, 1, granted),
		resume("ann", &fsmpb.Checkout{Count: 2, Project: "j"}, 1, granted),
		resume("ann", &fsmpb.Checkout{Count: 2, BorrowDays: 1}, 1, granted),
	} {
		Expect(t, fmt.Sprint("request ", i, " has no outcome"), o == nil, true)
	}

	r.Must(BlockFromBody("ann", Epoch.Add(17*time.Second)))
	ExpectRefusal(t, "at the end of her access", resume("ann", &fsmpb.Checkout{Count: 2}, 1, granted).GetRefusal(),
		refusals.PersonBlocked)
	editPool(r, func(p *fsmpb.Pool) { p.Restriction = &fsmpb.Restriction{IncludeUsers: []string{"bob"}} })
	Expect(t, "is excluded", resume("ann", &fsmpb.Checkout{Count: 2}, 1, granted).GetRefusal() != nil, true)
}

// S8, S9, S10: what a node learns about its standby seats.
func TestStandbyQueries(t *testing.T) {
	r := standbyReplica(t)
	wantStandby(r, AtParis, 1)
	count := func(product, site string, spent ...uint64) string {
		return fmt.Sprint(r.State.StandbySeats(r.State.PoolDefinition("p"), product, site, spent))
	}
	Expect(t, "ready and unconfirmed", []string{
		count("f", "lyon"), count("f", "lyon", 1, 4), count("f", "paris"), count("g", "lyon"),
	}, []string{"3 0", "2 1", "1 0", "0 0"})

	lacks := func(user string, x *fsmpb.Checkout) bool {
		return forkOf(r).Seats().LacksPurchasedSeats(ask(user, x).GetCheckout())
	}
	Expect(t, "lacks seats", []bool{
		lacks("ann", &fsmpb.Checkout{}), lacks("ann", &fsmpb.Checkout{Count: 2}), lacks("", &fsmpb.Checkout{Count: 2}),
		lacks("ann", &fsmpb.Checkout{Count: 2, Choice: new(fsmpb.Choice)}), lacks("ann", &fsmpb.Checkout{Product: "g"}),
		lacks("ann", &fsmpb.Checkout{Product: "g", Choice: new(fsmpb.Choice)}),
	}, []bool{false, true, false, true, false, false})

	editPool(r, func(p *fsmpb.Pool) { p.Restriction = &fsmpb.Restriction{ExcludeUsers: []string{"bob"}} })
	offline := func(user, site string, x *fsmpb.Checkout) string {
		asks, refusal := forkOf(r).Seats().StandbyRequests(ask(user, x).GetCheckout(), site)
		pool := func(x *fsmpb.Checkout) string { return fmt.Sprint(x.Pool, x.Choice == nil, x.Replaces == nil) }
		return fmt.Sprint(Pluck(asks, pool), refusal != nil)
	}
	Expect(t, "requests at an isolated node", []string{
		offline("ann", "lyon", &fsmpb.Checkout{Replaces: &fsmpb.Replaced{Lease: 9, Holder: Holder(1)}}),
		offline("ann", "lyon", &fsmpb.Checkout{Choice: new(fsmpb.Choice)}), offline("bob", "lyon", &fsmpb.Checkout{}),
		offline("ann", "rome", &fsmpb.Checkout{}), offline("ann", "lyon", &fsmpb.Checkout{Pool: "none"}),
	}, []string{"[ptrue true] false", "[ptrue true] false", "[] true", "[] false", "[] false"})
}

// S5: a site is marked as down by its name, and a node by its own.
func TestWhichHomeNodesAreMarkedDown(t *testing.T) {
	r := SmallReplica(t, ridingPool("p"))
	second := leases.HomeNodeName("paris", "p2", 1)
	takeVia(r, AtParis, 1, 1)
	revoked := takeVia(r, second, 2, 1)
	takeVia(r, AtLyon, 3, 1)
	for name, want := range map[string][]string{"paris": {AtParis, second}, "p1": {AtParis}, "nice": nil} {
		Expect(t, name, r.State.HomeNodesToMarkDown(name), want)
	}

	r.Revoke(revoked, "")
	Expect(t, "the node that has to confirm", r.State.HomeNodesToMarkDown("paris"), []string{second})
	Expect(t, "awaited", r.State.AwaitedHomeNode(revoked).GetNode(), second)
}
