package sim

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/testsupport/race"
	"github.com/licet/licet/internal/testsupport/seatmix"
)

// seatsBought is what the contracts grant. Two pools share it, so one lends what the other frees.
const seatsBought = 3

var ridingPools = []string{"a", "b"}

// outage is a run of the load "cuts": programs keep working while their site is in trouble.
type outage struct {
	*world
	rng *rand.Rand
	// victim is the site in trouble.
	victim *site
	// shared: the first pool promises nothing.
	shared bool
	// second is how many of the seats come from a second purchase. terms say what a seat is, and what it costs in units.
	second uint64
	terms  signed.Terms
	// mixed has the settings that both pools draw from the workload that mixes all.
	mixed *fsmpb.Pool
}

// S1 to S5: some seeds of the load "cuts" are clean, and reach the situations that they are for.
func TestSeatsRideOutCuts(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it runs nine simulations")
	}
	race.SkipSequential(t)
	s, l := &series{sums: map[string]int{}}, loads["cuts"]
	for _, seed := range []uint64{2, 4, 14, 18, 20, 21, 22, 33, 34} {
		r := runSeed(t, run{seed, l, l.span, "all"})
		judge(t, r)
		s.add(t, r)
	}
	for _, what := range []string{
		"steps with an extension and all seats in use", "seats kept up to the bound",
		"leases kept until the line healed", "renewals that waited", "seats that came home",
	} {
		if s.sums[what] == 0 {
			t.Errorf("there were no %s: %s", what, s)
		}
	}
}

// rideOut plays a run of the load "cuts".
func (w *world) rideOut(r run) {
	defer w.end()
	rng := w.draws("outage")
	o := &outage{world: w, rng: rng, victim: w.sites[rng.IntN(w.nodes)], shared: rng.IntN(2) == 0}
	w.beliefs = newBeliefs(w, time.Duration([]int{10, 20, 30, 90}[rng.IntN(4)])*time.Second)
	o.drawPools()
	for _, s := range w.members() {
		// Clocks are at the limits, and drift takes up the rest of what rule D3 allows.
		s.clock.correct()
		s.clock.jump(time.Duration(rng.IntN(2)*2-1) * (maxSkew/2 - 300*time.Millisecond))
		s.clock.run(1 + float64(rng.IntN(2)*2-1)*maxDrift)
		s.start()
	}
	go w.witness.watch()
	if err := o.prepare(); err != nil {
		w.violate("the cluster does not begin: %v", err)
		return
	}
	for _, s := range w.members() {
		w.network.SetLatency(s.id, time.Duration(10+rng.IntN(30))*time.Millisecond)
	}
	for i, h := range o.believers() {
		go func() {
			w.wait(time.Duration(i) * 300 * time.Millisecond)
			h.run()
		}()
	}
	drawn := o.draw(r.span)
	w.faults = len(drawn)
	w.plague(kept(drawn, r.keep), o.inject)
	w.note("nothing is wrong any more")
	w.settle()
	// Mostly there is time for one more renewal, and sometimes to see ordinary days come back.
	w.wait(leaseTime / 3)
	if rng.IntN(10) == 0 {
		w.wait(calmAfter + leaseTime)
	}
	w.finish()
	w.agree()
}

// believers are as many at the victim as there are seats, who come first, and more than that at other sites.
func (o *outage) believers() (list []*believer) {
	others := slices.DeleteFunc(o.members(), func(s *site) bool { return s == o.victim })
	for i, kind := range []habit{loyal, roams, habit(o.rng.IntN(4)), loyal, queues, roams, earlier} {
		h := &believer{
			client: newClient(o.world, fmt.Sprint("b", i)), beliefs: o.beliefs, habit: kind, home: o.victim,
			stays: 12 * leaseTime,
		}
		if i >= seatsBought {
			h.home = others[i%len(others)]
		}
		if i >= seatsBought-1 {
			h.stays = 2 * leaseTime
		}
		h.at = h.home
		h.drawDistances()
		list = append(list, h)
	}
	return list
}

// drawPools leaves out the settings that would keep the believers from their seats, or free those late.
func (o *outage) drawPools() {
	w := mixWorld(o.draws("pools"))
	o.second, o.terms = seatmix.Pick[uint64](w.Dice, "second purchase", 0, 1, 2), seatmix.Pick(w.Dice, "one seat", seatmix.Seats...)
	if w.OneIn(3, "units") {
		o.terms.Uses, o.terms.Cost = "units", 2
	}
	o.mixed = &fsmpb.Pool{Products: []*fsmpb.PoolProduct{{Name: "f"}}}
	for _, x := range seatmix.Without("standby", "fixed", "follow", "purchases", "end", "cap", "reservations",
		"restriction", "borrowing", "stricter seat", "linger", "idle") {
		x.Draw(w, o.mixed, o.mixed.Products[0])
	}
	for _, x := range o.mixed.Limits {
		x.Seats *= o.cost()
	}
	o.beliefs.sharing = o.terms.Seat != ""
	if o.second > 0 {
		o.mixed.MoreContracts = []string{"s"}
	}
}

func (o *outage) cost() uint64 { return max(1, o.terms.Cost) }

func (o *outage) prepare() error {
	bodies := []*fsmpb.Body{o.revision(1, seatsBought, never)}
	if o.second > 0 {
		bodies = append(bodies, o.contract("s", 1, o.second, never))
	}
	for _, name := range ridingPools {
		put := o.pool(name, func(*fsmpb.Pool) {})
		put.GetPutPool().Create = true
		bodies = append(bodies, put, &fsmpb.Body{
			Kind: &fsmpb.Body_ActivatePool{ActivatePool: &fsmpb.ActivatePool{Pool: name, Active: true}},
		})
	}
	return newClient(o.world, "operator").carryOut(bodies)
}

// revision loads a revision of the first contract, with which all grant so many seats.
func (o *outage) revision(number, seats uint64, expiry time.Time) *fsmpb.Body {
	return o.contract("r", number, max(1, seats-o.second), expiry)
}

func (o *outage) contract(id string, number, seats uint64, expiry time.Time) *fsmpb.Body {
	c := &signed.Contract{
		ID: id, Revision: number, Customer: "ACME", Email: "licenses@acme.example",
		Start: time.Date(1999, 1, 1, 0, 0, 0, 0, time.UTC), Expiry: expiry.UTC(),
		Products: map[string]signed.Product{"f": {Model: signed.Floating, Quantity: seats}},
	}
	if !o.terms.IsZero() {
		c.Terms = map[string]signed.Terms{"f": o.terms}
	}
	if o.terms.Uses != "" {
		c.Products = map[string]signed.Product{"f": {Model: signed.Floating}, "units": {Model: signed.Floating, Quantity: seats * o.cost()}}
	}
	document, err := c.Sign(vendor)
	if err != nil {
		o.violate("the vendor can't sign: %v", err)
	}
	return &fsmpb.Body{
		Kind: &fsmpb.Body_PutContract{
			PutContract: &fsmpb.PutContract{Document: document, Rules: contracts.RulesForContract(document)},
		},
	}
}

// pool replaces a pool with its first definition and a change.
func (o *outage) pool(name string, change func(*fsmpb.Pool)) *fsmpb.Body {
	p := proto.CloneOf(o.mixed)
	p.Name, p.Contract, p.Size, p.Shared = name, "r", seatsBought*o.cost(), o.shared || name != ridingPools[0]
	p.TtlMin, p.TtlDefault, p.TtlMax, p.RideOut = base.MinTTL, base.MinTTL, uint32(longestLease/time.Second),
		uint32(o.beliefs.rideOut/time.Second)
	p.QueueLimit, p.OfferTtl, p.TicketTtl = min(5, pools.MaxQueue), 3, 30
	change(p)
	return &fsmpb.Body{Kind: &fsmpb.Body_PutPool{PutPool: &fsmpb.PutPool{Pool: p}}}
}

// draw draws what happens to the line, and a few things that happen meanwhile. Some runs are ordinary days.
func (o *outage) draw(span time.Duration) (list []fault) {
	add := func(at, lasts time.Duration, kinds ...string) {
		list = append(list, fault{
			number: len(list), at: at, lasts: lasts, kind: kinds[o.rng.IntN(len(kinds))],
			pick: slices.Index(o.sites, o.victim), other: o.rng.IntN(100), by: o.rng.Float64(),
		})
	}
	upTo := func(most time.Duration) time.Duration { return time.Duration(o.rng.Int64N(int64(most))) }
	if o.rng.IntN(10) == 0 {
		add(0, span/2, "ordinary")
		return list
	}
	begins, lasts := 5*time.Second+upTo(5*time.Second), span/4+upTo(span*3/4)
	add(begins, lasts, "cut", "cut", "cut", "cut-in", "cut-out", "cut-leader", "cut-at-an-end", "cut-at-an-end",
		"comes-and-goes", "comes-and-goes",
		"majority-down", "majority-down", "replaced", "wiped", "rebooted", "dark")
	if !slices.Contains([]string{"cut-at-an-end", "wiped", "rebooted", "dark"}, list[0].kind) && o.rng.IntN(3) > 0 {
		add(begins+upTo(lasts), upTo(leaseTime/5), "kill", "power", "power", "stop", "away", "wrong-clock")
	}
	for range o.rng.IntN(3) {
		add(begins+upTo(lasts), 0, "revoke", "revoke", "transfer")
	}
	switch o.rng.IntN(6) {
	case 0:
		add(time.Second, begins+upTo(lasts), "pool-ends", "contract-ends")
	case 1, 2:
		add(begins+upTo(lasts), upTo(leaseTime), "pool-ends", "contract-ends", "pool-deleted", "pool-shrinks",
			"contract-shrinks", "rides-no-more")
	}
	return list
}
