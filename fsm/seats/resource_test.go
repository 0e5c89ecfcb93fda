package seats_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// V6: a faulty list changes nothing, and the refusal says what is wrong.
func TestListOfSeatsIsChecked(t *testing.T) {
	r := NewReplica(t)
	var many []*fsmpb.OwnSeat
	var keys []string
	for i := range pools.MaxListedSeats + 1 {
		many, keys = append(many, &fsmpb.OwnSeat{Name: fmt.Sprint("r", i)}), append(keys, fmt.Sprint("k", i))
	}
	for want, list := range map[string][]*fsmpb.OwnSeat{
		"each needs a name or a number":   {{}},
		"would be mistaken for a number":  {{Name: "07"}},
		"seats: ":                         {{Name: "a b"}},
		"a appears twice":                 {{Name: "a"}, {Name: "a"}},
		"2 appears twice":                 {{Name: "a", Number: 2}, {Number: 2}},
		"10001 is not between":            {{Number: pools.MaxSharedResources + 1}},
		"must begin with a letter":        {{Name: "a", Values: SeatValues("2nd")}},
		"only letters, digits and":        {{Name: "a", Values: SeatValues("a-b")}},
		"can't be called name":            {{Name: "a", Values: SeatValues("NAME")}},
		"port appears twice":              {{Name: "a", Values: SeatValues("Port", "id", "port")}},
		"it is empty":                     {{Name: "a", Values: []*fsmpb.SeatValue{{Name: "port"}}}},
		"33 is not between":               {{Name: "a", Values: SeatValues(keys[:pools.MaxResourceValues+1]...)}},
		"out_of_service: it has the char": {{Name: "a", OutOfService: new("a\nb")}},
		"1001 is not between":             many,
	} {
		body := LabPoolBody(uint64(len(list)), true, list...)
		if got := r.MustFail(refusals.Invalid, body); !strings.Contains(got.Hint, want) {
			t.Errorf("%s instead of %s", got.Hint, want)
		}
	}
	r.MustFail(refusals.Invalid, LabPoolBody(pools.MaxListedSeats+1, true,
		&fsmpb.OwnSeat{Number: 1, OutOfService: new("broken")}))
	Equal(t, "contracts", r.State.ContractTable.Len(), 0)
	many[0].Values = SeatValues(keys[:pools.MaxResourceValues]...)
	r.Must(LabPoolBody(pools.MaxListedSeats, true, many[:pools.MaxListedSeats]...))
	Equal(t, "rules", r.State.Meta.Rules, uint32(rules.Newest))
}

// V8, D1: a cluster that still has nodes of an earlier version frees a revoked seat at once, as they do.
func TestRevokedOwnSeatUnderEarlierRules(t *testing.T) {
	for revision, want := range map[uint32]uint64{rules.Revision4: 0, rules.Newest: 1} {
		r := NewReplica(t)
		r.SetRules(revision)
		r.Must(ResourcePoolBody("rigs", 1, true))
		r.Revoke(r.Must(OwnCheckout("rigs", 1)).GetLease().Lease.Id, "hangs")
		p, _ := r.State.View().Pool("rigs")
		Equal(t, "seats in use", p.Use.Used, want)
	}
}

// R4: a name goes from other people's jobs, and from the reason why a seat is out of service.
func TestForgettingReachesJobsAndSeats(t *testing.T) {
	r := NewReplica(t)
	r.Must(LabPoolBody(2, true, &fsmpb.OwnSeat{Number: 2, OutOfService: new("zoe dropped it")}))
	lease := r.Must(LabCheckout("1", "for zoe")).GetLease().Lease.Id
	ticket := r.Must(LabCheckout("2", "by zoe")).GetTicket().Ticket.Id
	r.Must(ForgetBody("zoe"))
	r.Restart()
	l, _ := r.State.View().Lease(lease)
	x, _ := r.State.View().Ticket(ticket)
	Equal(t, "what is left", []string{
		l.Lease.Job, x.Ticket.Ask.Job, x.OutOfService,
	}, []string{"for *", "by *", "* dropped it"})
}

// K9, V5: a job whose seat has left the pool keeps its lease, and is not moved to another seat under it.
func TestRemovedSeatIsNotReplaced(t *testing.T) {
	r := NewReplica(t)
	r.Must(ResourcePoolBody("lab", 2, true))
	lease := r.Must(LabCheckout("2", "nightly")).GetLease().Lease.Id
	r.Must(ResourcePoolBody("lab", 1, false))
	again := LabCheckout("", "nightly")
	again.GetCheckout().Replaces = &fsmpb.Replaced{Lease: lease, Holder: again.GetCheckout().Holder}
	r.MustFail(refusals.LeaseNotReplaced, again)
}

// V4: the contract of own seats comes and goes with their pool, and serves nothing else.
func TestOwnPool(t *testing.T) {
	r := NewReplica(t)
	r.MustFail(refusals.PoolNotFound, ResourcePoolBody("rigs", 3, false))
	r.MustFail(refusals.Invalid, ResourcePoolBody("rigs", pools.MaxSharedResources+1, true))
	Equal(t, "contracts after refusals", r.State.ContractTable.Len(), 0)
	r.Must(ResourcePoolBody("rigs", pools.MaxSharedResources, true))
	r.MustFail(refusals.PoolExists, ResourcePoolBody("rigs", 1, true))
	r.Must(OwnCheckout("rigs", pools.MaxSharedResources))
	r.MustFail(refusals.Invalid, InstanceBody("own:rigs", "lyon", Primary(0)))
	borrowed := ResourcePoolBody("other", 1, true)
	borrowed.GetPutPool().Pool.Contract = "own:rigs"
	r.MustFail(refusals.Invalid, borrowed)
	r.Restart()
	if _, proof := r.State.View().BindingAndChain("own:rigs"); proof != nil ||
		len(r.State.View().Contracts("", 10)) != 0 {
		t.Error("own seats pass for a vendor's")
	}
	r.Must(&fsmpb.Body{Kind: &fsmpb.Body_DeletePool{DeletePool: &fsmpb.DeletePool{Pool: "rigs", Force: true}}})
	r.Must(&fsmpb.Body{Kind: &fsmpb.Body_CheckIn{CheckIn: &fsmpb.CheckIn{Lease: 1, Holder: Holder(1)}}})
	Equal(t, "what is left", r.State.ContractTable.Len()+r.State.MeterTable.Len()+r.State.Deadlines.Keys.Len(), 0)
	CheckDerived(t, r.State)
}

// V5: the naive model has each pool's numbers in a line, and a returned one goes to its end.
func TestSeatNumbers(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := NewReplica(t)
		sizes, held := map[string]uint64{"rigs": 6, "keys": 3}, map[string]map[uint32]uint64{"rigs": {}, "keys": {}}
		r.Must(ResourcePoolBody("rigs", 6, true))
		r.Must(ResourcePoolBody("keys", 3, true))
		pools, last := rapid.SampledFrom([]string{"rigs", "keys"}), uint64(1)
		lines := map[string][]uint32{"rigs": {1, 2, 3, 4, 5, 6, 7, 8}, "keys": {1, 2, 3, 4, 5, 6, 7, 8}}
		t.Repeat(map[string]func(*rapid.T){
			"take": func(t *rapid.T) {
				pool, count := pools.Draw(t, "pool"), rapid.IntRange(1, 2).Draw(t, "count")
				var want []uint32
				for _, n := range lines[pool] {
					if len(want) < count && max(uint64(len(held[pool])+count), uint64(n)) <= sizes[pool] {
						want = append(want, n)
					}
				}
				slices.Sort(want)
				lines[pool] = slices.DeleteFunc(lines[pool], func(n uint32) bool { return slices.Contains(want, n) })
				l := r.Do(OwnCheckout(pool, uint64(count))).GetLease().GetLease()
				Equal(t, "numbers", l.GetSeatNumbers(), want)
				for _, n := range want {
					held[pool][n], last = l.Id, l.Id
				}
			},
			"return": func(t *rapid.T) {
				id := rapid.Uint64Range(1, last).Draw(t, "lease")
				r.Do(&fsmpb.Body{Kind: &fsmpb.Body_CheckIn{CheckIn: &fsmpb.CheckIn{Lease: id, Holder: Holder(1)}}})
				for pool, numbers := range held {
					for _, n := range slices.Sorted(maps.Keys(numbers)) {
						if numbers[n] == id {
							lines[pool] = append(lines[pool], n)
							delete(numbers, n)
						}
					}
				}
			},
			"renew": func(t *rapid.T) { r.Do(RenewalBody(rapid.Uint64Range(1, last).Draw(t, "lease"), Holder(1))) },
			"resize": func(t *rapid.T) {
				pool := pools.Draw(t, "pool")
				sizes[pool] = rapid.Uint64Range(1, 8).Draw(t, "size")
				r.Must(ResourcePoolBody(pool, sizes[pool], false))
			},
			"restart": func(*rapid.T) { r.Restart() },
			"": func(t *rapid.T) {
				for pool, numbers := range held {
					for n, id := range numbers {
						if l, _ := r.State.View().Lease(id); !slices.Contains(l.GetLease().GetSeatNumbers(), n) {
							t.Fatalf("lease %d lost seat %d of %s", id, n, pool)
						}
					}
				}
			},
		})
	})
}

// V1: a resource pool has one product and no vendor, and a job has its resource to itself.
func TestWhatAResourcePoolMayChange(t *testing.T) {
	r := rigReplica(t, 2)
	sellTo(r, "acme", "acme")
	for what, edit := range map[string]func(*fsmpb.Pool){
		"contracts": func(p *fsmpb.Pool) { p.MoreContracts = []string{"acme"} },
		"products":  func(p *fsmpb.Pool) { p.Products = append(p.Products, &fsmpb.PoolProduct{Name: "g"}) },
		"sharing":   func(p *fsmpb.Pool) { p.Products[0].Seat = "person" },
		"idle":      func(p *fsmpb.Pool) { p.IdleAfter, p.Products[0].IdleAfter = 60, 60 },
		"standby":   func(p *fsmpb.Pool) { p.Products[0].Standby = []*fsmpb.Quantity{{Name: "lyon", N: 1}} },
		"following": func(p *fsmpb.Pool) { p.Follow = new(true) },
		"size":      func(p *fsmpb.Pool) { p.Size = pools.MaxSharedResources + 1 },
	} {
		ExpectRefusal(t, what, tryChange(r, byOperator, "f", edit), refusals.Invalid)
	}
}

// V6: a resource's values are found by its pool and number.
func TestValuesOfAResource(t *testing.T) {
	r := NewReplica(t)
	r.Must(LabPoolBody(2, true, &fsmpb.OwnSeat{Name: "a"}, &fsmpb.OwnSeat{Name: "b", Values: SeatValues("PORT")}))
	Expect(t, "the values", Pluck(r.State.SeatValues("lab", 2), (*fsmpb.SeatValue).GetName), []string{"PORT"})
	Expect(t, "those in an unknown pool", len(r.State.SeatValues("gone", 2)), 0)
}
