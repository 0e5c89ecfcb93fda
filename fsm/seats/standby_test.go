package seats_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

func wantStandby(r *Replica, node string, want int) {
	r.T.Helper()
	r.MustVia(node, r.PlannedStandby(node))
	Equal(r.T, "the standby seats of "+node, len(r.State.StandbyAt(node)), want)
	CheckDerived(r.T, r.State)
}

func editPool(r *Replica, edit func(*fsmpb.Pool)) {
	p := store.Clone(r.State.PoolDefinition("p").Pool)
	edit(p)
	r.Must(PoolBody(p, false))
}

// standbyReplica has a pool of five seats, three of which are on standby in Lyon. Paris may take one.
func standbyReplica(t *testing.T) *Replica {
	r := SmallReplica(t, ridingPool("p"))
	editPool(r, func(p *fsmpb.Pool) {
		p.Products[0].Standby = []*fsmpb.Quantity{{Name: "paris", N: 1}, {Name: "lyon", N: 3}}
	})
	wantStandby(r, AtLyon, 3)
	return r
}

// doWithRecall sends a command as a node does that would send it again.
func doWithRecall(r *Replica, body *fsmpb.Body) *fsmpb.Outcome {
	c := MustCommand(r.T, fmt.Sprint("recalling", store.Hash64(body.String())), body)
	c.MayRecall = true
	outcomes, err := r.State.Apply(r.State.LastIndex+1, 1, MustEntry(r.T, 1, r.Now, c))
	if err != nil {
		r.T.Fatal(err)
	}
	return outcomes[0]
}

func seatsBody(count uint64) *fsmpb.Body {
	ask := &fsmpb.Checkout{Pool: "p", Product: "f", User: "bob", Client: "h", Count: count, Holder: Holder(1)}
	return CheckoutBody(ask)
}

// S8
func TestStandbySeatsAreNotUsage(t *testing.T) {
	r := standbyReplica(t)
	r.Take("p", 1, 1)
	advance(r, 10*time.Second)
	rows := r.State.Counters.LastAuditRow
	wantStandby(r, AtLyon, 3)
	Equal(t, "the audit entries after a renewal", r.State.Counters.LastAuditRow, rows)
	v := r.State.View()
	pool, _ := v.Pool("p")
	meter := v.Metered(v.ContractNamed("acme"), base.MonthOf(r.Now), r.Now)[0]
	Equal(t, "in use", pool.Use.Used, 1)
	Equal(t, "free", pool.Free[0].Seats, 4)
	Equal(t, "the contract's use", v.Products(v.ContractNamed("acme"))[0].Used, 1)
	Equal(t, "the month's peak", meter.Peak, 1)
	Equal(t, "the seat time", meter.SeatMs, 10_000)
	Equal(t, "the hour's peak", v.Usage("p", "f", 0, 1<<40, 1)[0].HighWater, 1)
	Equal(t, "the listed leases", len(v.Leases(leases.LeaseFilter{Limit: 9})), 1)
	Equal(t, "the counted leases", v.LeaseCount(), 1)
}

// S8, U1: a standby seat does not become usage when its contract ends, and the other contract has no room for it.
func TestStandbySeatOfEndedContract(t *testing.T) {
	r := NewReplica(t)
	for i, id := range []string{"acme", "more"} {
		doc := SeatContract(id, map[string]signed.Product{
			"f":       {Model: signed.Floating},
			"credits": {Model: signed.Floating, Quantity: 2},
		})
		doc.Terms = map[string]signed.Terms{"f": {Uses: "credits", Cost: 2}}
		doc.Expiry = r.Now.AddDate(1+i, 0, 0)
		r.Must(ContractBody(MustSign(t, doc, VendorKey)))
	}
	r.Must(PoolBody(&fsmpb.Pool{
		Name: "p", Contract: "acme", MoreContracts: []string{"more"}, Size: 4, Shared: true, RideOut: 3600,
		Products: []*fsmpb.PoolProduct{{Name: "f", Standby: []*fsmpb.Quantity{{Name: "lyon", N: 1}}}},
	}, true))
	r.Must(ActivatePoolBody("p", true))
	wantStandby(r, AtLyon, 1)
	Equal(t, "the credits of the first contract", r.State.UseOfLine("acme", "credits").Used, 2)
	r.Must(seatsBody(1))

	cancelled := *r.State.ContractNamed("acme").Doc
	cancelled.Revision++
	cancelled.Expiry = r.Now.Add(5 * time.Second)
	r.Must(ContractBody(MustSign(t, &cancelled, VendorKey)))
	advance(r, 10*time.Second)
	CheckDerived(t, r.State)
	Equal(t, "the credits that stay taken", r.State.UseOfLine("acme", "credits").Used, 2)
}

// S8, H1
func TestStandbyTakesOnlySpareSeats(t *testing.T) {
	for name, x := range map[string]struct {
		want   int
		change func(*Replica)
	}{
		"a smaller contract": {2, func(r *Replica) { r.Revise(2, 2, Epoch.AddDate(1, 0, 0)) }},
		"a smaller pool":     {1, func(r *Replica) { editPool(r, func(p *fsmpb.Pool) { p.Size = 1 }) }},
		"no grace period":    {0, func(r *Replica) { editPool(r, func(p *fsmpb.Pool) { p.RideOut = 0 }) }},
		"an inactive pool":   {0, func(r *Replica) { r.Must(ActivatePoolBody("p", false)) }},
		"a ticket":           {1, func(r *Replica) { r.Take("p", 1, 4) }},
		"a reservation": {1, func(r *Replica) {
			editPool(r, func(p *fsmpb.Pool) {
				p.Products[0].Reservations = []*fsmpb.Reservation{{Name: "boss", Seats: 4, Users: []string{"ann"}}}
			})
		}},
		"seats per person, with an overdraft": {2, func(r *Replica) {
			r.Must(ActivatePoolBody("p", false))
			wantStandby(r, AtLyon, 0)
			c := NewContract("acme", 2, nil)
			c.Products = map[string]signed.Product{"f": {Model: signed.Floating, Quantity: 2, Overdraft: 2}}
			c.Terms = map[string]signed.Terms{"f": {Seat: signed.SeatPerson}}
			r.Must(ContractBody(MustSign(r.T, c, VendorKey)))
			r.Must(ActivatePoolBody("p", true))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			r := standbyReplica(t)
			x.change(r)
			wantStandby(r, AtLyon, x.want)
		})
	}
}

// S8
func TestStandbyLimits(t *testing.T) {
	r := standbyReplica(t)
	r.Revise(2, 2000, Epoch.AddDate(1, 0, 0))
	editPool(r, func(p *fsmpb.Pool) { p.Size, p.Products[0].Standby[0].N = 2000, 1000 })
	wantStandby(r, AtLyon, 1000)
	wantStandby(r, AtParis, 0)
	p := store.Clone(r.State.PoolDefinition("p").Pool)
	p.Products[0].Standby[0].N++
	r.MustFail(refusals.Invalid, PoolBody(p, false))
	rigs := ResourcePoolBody("rigs", 2, true)
	rigs.GetPutPool().Pool.Products[0].Standby = []*fsmpb.Quantity{{Name: "lyon", N: 1}}
	r.MustFail(refusals.Invalid, rigs)
	grant := r.OutageGrant(r.State.StandbyAt(AtLyon)[0], "ann")
	r.MustFail(refusals.Invalid, OutageBody(slices.Repeat([]*fsmpb.OutageRequest{grant}, 51)...))
}

// S9
func TestStandbySeatsGiveWay(t *testing.T) {
	bulk := &fsmpb.Bulk{Items: []*fsmpb.Body{seatsBody(2), seatsBody(1)}}
	for needed, body := range []*fsmpb.Body{
		seatsBody(2),
		{Kind: &fsmpb.Body_Bulk{Bulk: bulk}},
		seatsBody(4),
		{Kind: &fsmpb.Body_DeletePool{DeletePool: &fsmpb.DeletePool{Pool: "p"}}},
	} {
		r := standbyReplica(t)
		Equal(t, "the recalled seats", len(doWithRecall(r, body).GetStandbyRecalled().GetLeases()), needed)
		Equal(t, "the seats before Lyon has answered", r.State.StandbyCount(), 3)
		release := r.PlannedStandby(AtLyon).GetKeepStandby()
		release.Keep = release.Keep[needed:] // a node takes nothing in the same command
		r.MustVia(AtLyon, KeepStandbyBody(release))
		outcome := doWithRecall(r, body)
		for _, o := range append([]*fsmpb.Outcome{outcome}, outcome.GetBulk().GetOutcomes()...) {
			if o.Refusal != nil || o.GetStandbyRecalled() != nil {
				t.Errorf("after the release, %v got %v; want it to succeed", body, o)
			}
		}
		Equal(t, "the denials", len(listDenials(r)), 0)
	}
}

// S9
func TestIsolatedSiteKeepsItsStandbySeats(t *testing.T) {
	r := standbyReplica(t)
	wantStandby(r, AtParis, 1)
	Equal(t, "the first recall", fmt.Sprint(doWithRecall(r, seatsBody(2)).GetStandbyRecalled().GetLeases()), "[1]")
	advance(r, 3*time.Second)
	Equal(t, "the second recall", fmt.Sprint(doWithRecall(r, seatsBody(2)).GetStandbyRecalled().GetLeases()), "[4]")
	Equal(t, "a request for Lyon's seats", doWithRecall(r, seatsBody(3)).Refusal.GetCode(), string(refusals.PoolFull))
	advance(r, 59*time.Minute)
	wantUsed(r, 4)
	advance(r, 2*time.Minute)
	wantUsed(r, 0)
}

// S10
func TestOutageIsRecorded(t *testing.T) {
	r := standbyReplica(t)
	own := r.State.StandbyAt(AtLyon)
	r.Must(CheckInBody(own[1].ID, own[1].HandleHash[:]))
	r.Must(BlockPersonBody(&fsmpb.BlockPerson{User: "cid"}))
	denied := r.OutageGrant(own[0], "dan")
	denied.Lease = 0
	o := r.Must(OutageBody(r.OutageGrant(own[0], "ann"), r.OutageGrant(own[1], "bob"), r.OutageGrant(own[2], "cid"),
		denied))
	story := ""
	for _, c := range o.SeatChanges {
		story += fmt.Sprintf("%s %s %d, ", c.User, c.Event.String()[len("SEAT_EVENT_"):], c.Seats)
	}
	Equal(t, "the history", story, "ann STANDBY_GRANTED 1, bob STANDBY_GRANTED 0, bob LEASE_ENDED 0, "+
		"cid STANDBY_GRANTED 1, cid LEASE_WITHDRAWN 0, dan OUTAGE_DENIAL 0, ")
	Equal(t, "the denials", len(listDenials(r)), 1)
	r.Must(RenewalBody(own[0].ID, own[0].HandleHash[:]))
	CheckDerived(t, r.State)
}

// S10: Ann has worked for half an hour, and Bob's only extension lasted a minute.
func TestStandbySeatHoursCountFromTheGrant(t *testing.T) {
	r := standbyReplica(t)
	own := r.State.StandbyAt(AtLyon)
	ann, bob := r.OutageGrant(own[0], "ann"), r.OutageGrant(own[1], "bob")
	advance(r, 30*time.Minute)
	ann.HeardMs = r.Now.UnixMilli() - 1000
	r.Must(CheckInBody(own[1].ID, own[1].HandleHash[:]))
	r.Must(OutageBody(ann, bob))
	Equal(t, "the seat time", r.State.Metered(r.State.ContractNamed("acme"), base.MonthOf(r.Now), r.Now)[0].SeatMs,
		31*60_000)
}

// S10: if the node has restarted, the program keeps its seat, and the other seats come free.
func TestUnreportedStandbySeatBecomesUsage(t *testing.T) {
	r := standbyReplica(t)
	l := r.State.StandbyAt(AtLyon)[0]
	r.MustVia(AtLyon, KeepStandbyBody(new(fsmpb.KeepStandby)))
	ann := roles.Principal{Role: roles.Client, Scope: roles.Scope{Pools: []string{"p"}, User: "ann"}}
	verdict, _ := r.State.View().Authorise(ann, RenewalBody(l.ID, l.HandleHash[:]))
	Equal(t, "the verdict on a personal token's renewal", verdict, fsm.Granted)
	r.MustVia(AtLyon, RenewalBody(l.ID, l.HandleHash[:]))
	advance(r, 15*time.Second)
	confirmAll(r, AtLyon)
	wantUsed(r, 1)
	Equal(t, "the listed leases", len(r.State.Leases(leases.LeaseFilter{Limit: 9})), 1)
}

// K14 in revision 7: whoever has got one of the backup's standby seats checks out again, unless it was revoked.
func TestRestoreForgetsStandbySeats(t *testing.T) {
	r := standbyReplica(t)
	r.SetRules(rules.Revision7)
	own := r.State.StandbyAt(AtLyon)
	backup := SnapshotBytes(t, r.State.View())
	r.Must(OutageBody(r.OutageGrant(own[0], "ann"), r.OutageGrant(own[1], "bob")))
	r.Revoke(own[1].ID, "")
	for range 2 {
		r.RestoreBackup(backup)
		r.Restart()
		for i, want := range []string{"forgotten", "revoked", "forgotten"} {
			refusal := r.MustFail(refusals.LeaseEnded, RenewalBody(own[i].ID, own[i].HandleHash[:]))
			Equal(t, fmt.Sprint("the cause of lease ", own[i].ID), refusals.Fact(refusal, "cause").GetText(), want)
		}
		wantUsed(r, 0)
		wantStandby(r, AtLyon, 3)
	}
}

// K14: the limit on remembered recoveries doesn't limit the standby seats of one.
func TestRecoveryForgetsAllStandbySeats(t *testing.T) {
	r := standbyReplica(t)
	r.Revise(2, 100, Epoch.AddDate(1, 0, 0))
	editPool(r, func(p *fsmpb.Pool) { p.Size, p.Products[0].Standby[0].N = 100, 100 })
	wantStandby(r, AtLyon, 100)
	r.State.PrepareRecovery(r.Now.UnixMilli())
	for id := range uint64(101) {
		wantCause(r, id+1, 1, "forgotten")
	}
	CheckDerived(t, r.State)
}

// P9: an isolated site's standby seats are the reason, also if they exceed a reduced contract.
func TestStandbySeatsExplainAFullPool(t *testing.T) {
	r := standbyReplica(t)
	r.Take("p", 1, 2)
	advance(r, 16*time.Second)
	for i, want := range []refusals.NoneFree{"standby", "standby", "overdrawn"} {
		r.Revise(uint64(2+i), uint64(5-2*i), Epoch.AddDate(1, 0, 0))
		pool, _ := r.State.View().Pool("p")
		Equal(t, "why no seat is free", pool.Free[0].Why, want)
	}
	ready, _ := r.State.StandbySeats(r.State.PoolDefinition("p"), "f", "lyon", nil)
	Equal(t, "the ready seats", ready, 0)
}

// S10: a standby seat counts as usage from its program's second renewal, and its report adds the time before that.
func TestLateReportOfAStandbySeat(t *testing.T) {
	r := standbyReplica(t)
	l := r.State.StandbyAt(AtLyon)[0]
	grant := r.OutageGrant(l, "zoe")
	seatMs := func() uint64 { return MeterOf(r.State.View(), r.State.ContractNamed("acme"), "f", r.Now).SeatMs }

	advance(r, 4*time.Second)
	r.Must(RenewalBody(l.ID, l.HandleHash[:]))
	Equal(t, "standby seats after one renewal", r.State.StandbyCount(), 3)
	asAnn(r, AtLyon, RenewalBody(l.ID, l.HandleHash[:]))
	Equal(t, "standby seats after two", r.State.StandbyCount(), 2)
	asAnn(r, AtLyon, RenewalBody(l.ID, l.HandleHash[:]))
	advance(r, 3*time.Second)
	Equal(t, "the time before the report", seatMs(), 3000)

	r.Must(OutageBody(grant))
	Equal(t, "the time with the report", seatMs(), 7000)
	l = r.State.LeaseTable().Row(l.ID)
	Equal(t, "the user and the sign-in of the renewals", l.User+" "+l.SignIn(), "zoe ann@example.com")
}

// S8, S10, U2: standby seats are in no contract's supply, and their use during a partition is metered in units too.
func TestStandbySeatsInUnits(t *testing.T) {
	m := NewPurchases(t, Sale{Quantity: 6, Cost: 3}, Sale{Quantity: 6, Cost: 3})
	m.Open(&fsmpb.Pool{Size: 12, RideOut: 3600, TtlDefault: 60}, "a", "b")
	m.Must(m.Redefine(func(p *fsmpb.Pool) { p.Products[0].Standby = []*fsmpb.Quantity{{Name: "lyon", N: 1}} }))
	wantStandby(m.Replica, AtLyon, 1)
	m.WantLease("ann", nil)
	status := m.State.PoolStatus(m.State.PoolDefinition("both"))
	Equal(t, "the units in use", status.Supplies[0].Used.Sum()+status.Supplies[1].Used.Sum(), 3)
	m.Must(CheckInBody(2, Holder(1)))

	l := m.State.StandbyAt(AtLyon)[0]
	grant := m.OutageGrant(l, "zoe")
	grant.Charge = l.Held.Charge
	m.Advance(10 * time.Second)
	m.Must(OutageBody(grant))
	c := m.State.ContractNamed(l.Held.Charge.Contracts[0].Name)
	for line, want := range map[string]uint64{"cad": 10_000, "units": 30_000, "cad" + contracts.UnitsSuffix: 30_000} {
		Expect(t, "the time of "+line, MeterOf(m.State.View(), c, line, m.Now).SeatMs, want)
	}
}

// K9, S10: the program on a standby seat can replace its lease before the node has reported its user.
func TestUnreportedStandbySeatIsReplaced(t *testing.T) {
	r := standbyReplica(t)
	l := r.State.StandbyAt(AtLyon)[0]
	r.Must(ask("zoe", &fsmpb.Checkout{Replaces: &fsmpb.Replaced{Lease: l.ID, Holder: l.HandleHash[:]}}))
	Equal(t, "standby seats", r.State.StandbyCount(), 2)
	wantUsed(r, 3)
}

// S10, K8: an isolated node tries each pool that has standby seats at its site, and denies only for a single pool.
func TestWhichPoolsServeFromStandby(t *testing.T) {
	r := standbyReplica(t)
	changePool(r, byOperator, "p", func(p *fsmpb.Pool) { p.Name = "q" })
	r.Must(ActivatePoolBody("q", true))
	editPool(r, func(p *fsmpb.Pool) { p.Restriction = &fsmpb.Restriction{ExcludeUsers: []string{"bob"}} })
	try := func(user, site string, x *fsmpb.Checkout) string {
		asks, refusal := SeatsOf(r.State.View().Fork()).StandbyRequests(ask(user, x).GetCheckout(), site)
		return fmt.Sprint(Pluck(asks, (*fsmpb.Checkout).GetPool), refusal.GetCode())
	}
	anyPool := func() *fsmpb.Checkout { return &fsmpb.Checkout{Choice: new(fsmpb.Choice)} }

	Expect(t, "any pool", try("ann", "lyon", anyPool()), "[p q]")
	Expect(t, "excluded from one", try("bob", "lyon", anyPool()), "[q]")
	Expect(t, "excluded from the only one", try("bob", "lyon", new(fsmpb.Checkout)), "[]user_barred")
	Expect(t, "another site", try("ann", "nice", anyPool()), "[]")
	Expect(t, "malformed", try("", "lyon", anyPool()), "[]")
}

// S9, P7: a lease is overdrawn once its contract's overdraft is in use.
func TestWhenALeaseIsOverdrawn(t *testing.T) {
	m := NewPurchases(t, Sale{Quantity: 2, Overdraft: 1, Cost: 1})
	m.Open(&fsmpb.Pool{Size: 3, Shared: true}, "a")
	for i, want := range []bool{false, false, true} {
		lease := m.WantLease(fmt.Sprint("u", i), nil).GetLease().Lease
		Expect(t, fmt.Sprint("lease ", i+1), m.State.IsOverdrawn(lease), want)
	}
}
