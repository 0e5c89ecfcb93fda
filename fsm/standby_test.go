package fsm

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

func keepStandbyBody(cmd *fsmpb.KeepStandby) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_KeepStandby{KeepStandby: cmd}}
}

func outageBody(requests ...*fsmpb.OutageRequest) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_ReportOutage{ReportOutage: &fsmpb.ReportOutage{Requests: requests}}}
}

// goldenStandby is part of goldenLog; never change it.
func goldenStandby() []goldenEntry {
	ask := &fsmpb.Checkout{Pool: "remote", Product: "solver", User: "ann", Client: "h", Holder: holder(1)}
	return []goldenEntry{
		{"keep_standby", 0, keepStandbyBody(&fsmpb.KeepStandby{Release: [][]byte{holder(1)}})},
		{"report_outage", 0, outageBody(&fsmpb.OutageRequest{Ask: ask}, &fsmpb.OutageRequest{Ask: ask, Lease: 1})},
	}
}

// plannedStandby returns the command that a connected node would send.
func (r *replica) plannedStandby(node string) *fsmpb.Body {
	keep, take := r.s.View().PlanStandby(node, r.now.UnixMilli())
	cmd := &fsmpb.KeepStandby{Keep: take}
	for i, x := range take {
		x.Holder = fmt.Appendf(nil, "%08d%08d", r.s.LastIndex, i)
	}
	for _, l := range r.s.StandbyAt(node) {
		if slices.Contains(keep, l) {
			cmd.Keep = append(cmd.Keep, &fsmpb.StandbySeat{Pool: l.Pool, Product: l.Product, Holder: l.Holder[:]})
		} else {
			cmd.Release = append(cmd.Release, l.Holder[:])
		}
	}
	return keepStandbyBody(cmd)
}

// tendStandby plays a node that keeps its standby seats, or reports that it has granted one.
func (m *mixedRun) tendStandby(t *rapid.T) {
	if own := m.s.StandbyAt(mixedAnchor); len(own) > 0 && oneIn(t, 4, "grants") {
		m.step(outageBody(m.grantOf(pick(t, "seat", own...), "zoe@x.org")))
	} else if m.s.Follows(rules.SitesKeepStandbySeats) {
		c := mustCommand(t, "", m.plannedStandby(mixedAnchor))
		c.Anchor = mixedAnchor
		m.command(c)
	}
}

func (r *replica) grantOf(l *seats.Lease, user string) *fsmpb.OutageRequest {
	ask := &fsmpb.Checkout{Pool: l.Pool, Product: l.Product, User: user, Client: "h", Holder: l.Holder[:]}
	return &fsmpb.OutageRequest{Ask: ask, Lease: l.ID, AtMs: r.now.UnixMilli()}
}

func (r *replica) wantStandby(node string, want int) {
	r.t.Helper()
	r.through(node, r.plannedStandby(node))
	equal(r.t, "the standby seats of "+node, len(r.s.StandbyAt(node)), want)
	checkDerived(r.t, r.s)
}

func (r *replica) editPool(edit func(*fsmpb.Pool)) {
	p := store.Clone(r.s.PoolDefinition("p").Pool)
	edit(p)
	r.must(poolBody(p, false))
}

// standbyReplica has a pool of five seats, three of which are on standby in Lyon. Paris may take one.
func standbyReplica(t *testing.T) *replica {
	r := smallReplica(t, ridingPool("p"))
	r.editPool(func(p *fsmpb.Pool) {
		p.Products[0].Standby = []*fsmpb.Quantity{{Name: "paris", N: 1}, {Name: "lyon", N: 3}}
	})
	r.wantStandby(atLyon, 3)
	return r
}

// recalling sends a command as a node does that would send it again.
func (r *replica) recalling(body *fsmpb.Body) *fsmpb.Outcome {
	c := mustCommand(r.t, fmt.Sprint("recalling", store.Hash64(body.String())), body)
	c.MayRecall = true
	outcomes, err := r.s.Apply(r.s.LastIndex+1, 1, mustEntry(r.t, 1, r.now, c))
	if err != nil {
		r.t.Fatal(err)
	}
	return outcomes[0]
}

func seatsBody(count uint64) *fsmpb.Body {
	ask := &fsmpb.Checkout{Pool: "p", Product: "f", User: "bob", Client: "h", Count: count, Holder: holder(1)}
	return checkoutBody(ask)
}

// S8
func TestStandbySeatsAreNotUsage(t *testing.T) {
	r := standbyReplica(t)
	r.take("p", 1, 1)
	r.after(10 * time.Second)
	rows := r.s.Counters.LastWrite
	r.wantStandby(atLyon, 3)
	equal(t, "the audit entries after a renewal", r.s.Counters.LastWrite, rows)
	v := r.s.View()
	pool, _ := v.Pool("p")
	meter := v.Metered(v.ContractNamed("acme"), base.MonthOf(r.now), r.now)[0]
	equal(t, "in use", pool.Use.Used, 1)
	equal(t, "free", pool.Free[0].Seats, 4)
	equal(t, "the contract's use", v.Products(v.ContractNamed("acme"))[0].Used, 1)
	equal(t, "the month's peak", meter.Peak, 1)
	equal(t, "the seat time", meter.SeatMs, 10_000)
	equal(t, "the hour's peak", v.Usage("p", "f", 0, 1<<40, 1)[0].HighWater, 1)
	equal(t, "the listed leases", len(v.Leases(seats.LeaseFilter{Limit: 9})), 1)
	equal(t, "the counted leases", v.LeaseCount(), 1)
}

// S8, H1
func TestStandbyTakesOnlySpareSeats(t *testing.T) {
	for name, x := range map[string]struct {
		want   int
		change func(*replica)
	}{
		"a smaller contract": {2, func(r *replica) { r.revise(2, 2, testEpoch.AddDate(1, 0, 0)) }},
		"a smaller pool":     {1, func(r *replica) { r.editPool(func(p *fsmpb.Pool) { p.Size = 1 }) }},
		"no grace period":    {0, func(r *replica) { r.editPool(func(p *fsmpb.Pool) { p.RideOut = 0 }) }},
		"an inactive pool":   {0, func(r *replica) { r.must(activatePoolBody("p", false)) }},
		"a ticket":           {1, func(r *replica) { r.take("p", 1, 4) }},
		"a reservation": {1, func(r *replica) {
			r.editPool(func(p *fsmpb.Pool) {
				p.Products[0].Reservations = []*fsmpb.Reservation{{Name: "boss", Seats: 4, Users: []string{"ann"}}}
			})
		}},
		"seats per person, with an overdraft": {2, func(r *replica) {
			r.must(activatePoolBody("p", false))
			r.wantStandby(atLyon, 0)
			c := testContract("acme", 2, nil)
			c.Products = map[string]signed.Product{"f": {Model: signed.Floating, Quantity: 2, Overdraft: 2}}
			c.Terms = map[string]signed.Terms{"f": {Seat: signed.SeatPerson}}
			r.must(contractBody(mustSign(r.t, c, vendorKey)))
			r.must(activatePoolBody("p", true))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			r := standbyReplica(t)
			x.change(r)
			r.wantStandby(atLyon, x.want)
		})
	}
}

// S8
func TestStandbyLimits(t *testing.T) {
	r := standbyReplica(t)
	r.revise(2, 2000, testEpoch.AddDate(1, 0, 0))
	r.editPool(func(p *fsmpb.Pool) { p.Size, p.Products[0].Standby[0].N = 2000, 1000 })
	r.wantStandby(atLyon, 1000)
	r.wantStandby(atParis, 0)
	p := store.Clone(r.s.PoolDefinition("p").Pool)
	p.Products[0].Standby[0].N++
	r.refused(refusals.Invalid, poolBody(p, false))
	rigs := ownPoolBody("rigs", 2, true)
	rigs.GetPutPool().Pool.Products[0].Standby = []*fsmpb.Quantity{{Name: "lyon", N: 1}}
	r.refused(refusals.Invalid, rigs)
	grant := r.grantOf(r.s.StandbyAt(atLyon)[0], "ann")
	r.refused(refusals.Invalid, outageBody(slices.Repeat([]*fsmpb.OutageRequest{grant}, 51)...))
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
		equal(t, "the recalled seats", len(r.recalling(body).GetStandbyRecalled().GetLeases()), needed)
		equal(t, "the seats before Lyon has answered", r.s.StandbyCount(), 3)
		release := r.plannedStandby(atLyon).GetKeepStandby()
		release.Keep = release.Keep[needed:] // a node takes nothing in the same command
		r.through(atLyon, keepStandbyBody(release))
		outcome := r.recalling(body)
		for _, o := range append([]*fsmpb.Outcome{outcome}, outcome.GetBulk().GetOutcomes()...) {
			if o.Refusal != nil || o.GetStandbyRecalled() != nil {
				t.Errorf("after the release, %v got %v; want it to succeed", body, o)
			}
		}
		equal(t, "the denials", len(r.denials()), 0)
	}
}

// S9
func TestIsolatedSiteKeepsItsStandbySeats(t *testing.T) {
	r := standbyReplica(t)
	r.wantStandby(atParis, 1)
	equal(t, "the first recall", fmt.Sprint(r.recalling(seatsBody(2)).GetStandbyRecalled().GetLeases()), "[1]")
	r.after(2 * time.Second)
	equal(t, "the second recall", fmt.Sprint(r.recalling(seatsBody(2)).GetStandbyRecalled().GetLeases()), "[4]")
	equal(t, "a request for Lyon's seats", r.recalling(seatsBody(3)).Refusal.GetCode(), string(refusals.PoolFull))
	r.after(59 * time.Minute)
	r.wantUsed(4)
	r.after(2 * time.Minute)
	r.wantUsed(0)
}

// S10
func TestOutageIsRecorded(t *testing.T) {
	r := standbyReplica(t)
	own := r.s.StandbyAt(atLyon)
	r.must(checkInBody(own[1].ID, own[1].Holder[:]))
	r.must(blockPersonBody(&fsmpb.BlockPerson{User: "cid"}))
	denied := r.grantOf(own[0], "dan")
	denied.Lease = 0
	o := r.must(outageBody(r.grantOf(own[0], "ann"), r.grantOf(own[1], "bob"), r.grantOf(own[2], "cid"), denied))
	story := ""
	for _, c := range o.SeatChanges {
		story += fmt.Sprintf("%s %s %d, ", c.User, c.Event.String()[len("SEAT_EVENT_"):], c.Seats)
	}
	equal(t, "the history", story, "ann STANDBY_GRANTED 1, bob STANDBY_GRANTED 0, bob LEASE_ENDED 0, "+
		"cid STANDBY_GRANTED 1, cid LEASE_WITHDRAWN 0, dan OUTAGE_DENIAL 0, ")
	equal(t, "the denials", len(r.denials()), 1)
	r.must(renewalBody(own[0].ID, own[0].Holder[:]))
	checkDerived(t, r.s)
}

// S10: Ann has worked for half an hour, and Bob's only extension lasted a minute.
func TestStandbySeatHoursCountFromTheGrant(t *testing.T) {
	r := standbyReplica(t)
	own := r.s.StandbyAt(atLyon)
	ann, bob := r.grantOf(own[0], "ann"), r.grantOf(own[1], "bob")
	r.after(30 * time.Minute)
	ann.HeardMs = r.now.UnixMilli() - 1000
	r.must(checkInBody(own[1].ID, own[1].Holder[:]))
	r.must(outageBody(ann, bob))
	equal(t, "the seat time", r.s.Metered(r.s.ContractNamed("acme"), base.MonthOf(r.now), r.now)[0].SeatMs, 31*60_000)
}

// S10: if the node has restarted, the program keeps its seat, and the other seats come free.
func TestUnreportedStandbySeatBecomesUsage(t *testing.T) {
	r := standbyReplica(t)
	l := r.s.StandbyAt(atLyon)[0]
	r.through(atLyon, keepStandbyBody(new(fsmpb.KeepStandby)))
	ann := roles.Principal{Role: roles.Client, Scope: roles.Scope{Pools: []string{"p"}, User: "ann"}}
	verdict, _ := r.s.View().Judge(ann, renewalBody(l.ID, l.Holder[:]))
	equal(t, "the verdict on a personal token's renewal", verdict, Granted)
	r.through(atLyon, renewalBody(l.ID, l.Holder[:]))
	r.after(15 * time.Second)
	r.confirmAll(atLyon)
	r.wantUsed(1)
	equal(t, "the listed leases", len(r.s.Leases(seats.LeaseFilter{Limit: 9})), 1)
}

// K14: whoever has got one of the backup's standby seats checks out again, unless their lease was revoked.
func TestRestoreForgetsStandbySeats(t *testing.T) {
	r := standbyReplica(t)
	own := r.s.StandbyAt(atLyon)
	backup := snapshotBytes(t, r.s.View())
	r.must(outageBody(r.grantOf(own[0], "ann"), r.grantOf(own[1], "bob")))
	r.revokeWith(own[1].ID, "")
	for range 2 {
		r.restoreOwn(backup)
		r.restart()
		for i, want := range []string{"forgotten", "revoked", "forgotten"} {
			refusal := r.refused(refusals.LeaseEnded, renewalBody(own[i].ID, own[i].Holder[:]))
			equal(t, fmt.Sprint("the cause of lease ", own[i].ID), refusals.Fact(refusal, "cause").GetText(), want)
		}
		r.wantUsed(0)
		r.wantStandby(atLyon, 3)
	}
}

// K14: the limit on remembered recoveries doesn't limit the standby seats of one.
func TestRecoveryForgetsAllStandbySeats(t *testing.T) {
	r := standbyReplica(t)
	r.revise(2, 100, testEpoch.AddDate(1, 0, 0))
	r.editPool(func(p *fsmpb.Pool) { p.Size, p.Products[0].Standby[0].N = 100, 100 })
	r.wantStandby(atLyon, 100)
	r.s.Recovered(r.now.UnixMilli())
	for id := range uint64(101) {
		r.wantCause(id+1, 1, "forgotten")
	}
	checkDerived(t, r.s)
}

// P9: an isolated site's standby seats are the reason, also if they exceed a reduced contract.
func TestStandbySeatsExplainAFullPool(t *testing.T) {
	r := standbyReplica(t)
	r.take("p", 1, 2)
	r.after(16 * time.Second)
	for i, want := range []refusals.NoneFree{"standby", "standby", "overdrawn"} {
		r.revise(uint64(2+i), uint64(5-2*i), testEpoch.AddDate(1, 0, 0))
		pool, _ := r.s.View().Pool("p")
		equal(t, "why no seat is free", pool.Free[0].Why, want)
	}
	ready, _ := r.s.StandbySeats(r.s.PoolDefinition("p"), "f", "lyon", nil)
	equal(t, "the ready seats", ready, 0)
}
