package seats_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// G1: the state between two steps has no effect on the queue.
func TestConfigureServesQueuesLast(t *testing.T) {
	allowed := &fsmpb.Restriction{IncludeGroups: []string{"day", "night"}}
	r := SmallReplica(t, &fsmpb.Pool{Name: "lab", Size: 1})
	r.SetRules(rules.Newest)
	pool := store.Clone(r.State.PoolDefinition("lab").Pool)
	pool.Restriction = allowed
	define := func(groups ...*fsmpb.ChangeGroup) *fsmpb.Outcome {
		return r.Must(fsm.BodyOf(&fsmpb.Configure{Groups: groups, Pools: []*fsmpb.PoolConfiguration{{Pool: pool}}}))
	}
	define(groupOf("day", "a", "b", "c", "d"), groupOf("night"))
	for user := range byte(4) {
		r.Take("lab", user, 1)
	}

	// B leaves, and C changes shifts. If the tickets were served after each step, C would be dropped too.
	pool.Size = 2
	o := define(groupOf("day", "a", "d"), groupOf("night", "c"))
	Equal(t, "dropped tickets", o.GetConfigured().TicketsTotal, 1)
	r.WantOffered(2, true)
	r.WantOffered(3, false)
}

func groupOf(name string, users ...string) *fsmpb.ChangeGroup {
	return &fsmpb.ChangeGroup{Group: name, Add: &fsmpb.Members{Users: users}, Replace: true}
}

// configurePools applies definitions, and returns the names of the pools that it has changed.
func configurePools(r *Replica, pools ...*fsmpb.Pool) (changed []string) {
	r.T.Helper()
	cmd := new(fsmpb.Configure)
	for _, p := range pools {
		cmd.Pools = append(cmd.Pools, &fsmpb.PoolConfiguration{Pool: store.Clone(p)})
	}
	for _, x := range r.Must(fsm.BodyOf(cmd)).GetConfigured().Objects {
		changed = append(changed, pools[x.Position-1].Name)
	}
	slices.Sort(changed)
	return changed
}

// G1, P11: a definition that the pool has already is not stored again, unless it takes what a changed pool leaves.
func TestConfigureLeavesUnchangedPoolsAlone(t *testing.T) {
	r := NewReplica(t)
	sellTo(r, "acme", "a") // each has 5 seats
	sellTo(r, "acme", "b")
	define := func(name, contract string, size uint64) *fsmpb.Pool {
		p := &fsmpb.Pool{Name: name, Contract: contract, Size: size, Products: []*fsmpb.PoolProduct{{Name: "f"}}}
		if size == 0 {
			p.Follow = new(true)
		}
		return p
	}
	sizes := func() []uint64 { return Pluck(r.State.PoolDefinitions(), (*pools.Pool).GetSize) }
	fixed, other, rest := define("fixed", "a", 2), define("other", "b", 1), define("rest", "a", 0)

	Expect(t, "created", configurePools(r, fixed, other, rest), []string{"fixed", "other", "rest"})
	Expect(t, "the first sizes", sizes(), []uint64{2, 1, 3})
	Expect(t, "changed by a second run", configurePools(r, fixed, other, rest), nil)

	other.Size = 2
	Expect(t, "changed with another contract", configurePools(r, fixed, other, rest), []string{"other"})
	fixed.Size = 4
	Expect(t, "changed with the same contract", configurePools(r, fixed, other, rest), []string{"fixed", "rest"})
	Expect(t, "the sizes after growing", sizes(), []uint64{4, 2, 1})
	fixed.Contract, fixed.Size = "b", 3
	configurePools(r, fixed, other, rest)
	Expect(t, "the sizes after a move", sizes(), []uint64{3, 2, 5})

	r.JumpClock(Epoch.AddDate(2, 0, 0))
	Expect(t, "changed after the contracts' end", configurePools(r, fixed, other), nil)
	fixed.Products = nil
	r.MustFail(refusals.Invalid, fsm.BodyOf(&fsmpb.Configure{Pools: []*fsmpb.PoolConfiguration{{Pool: fixed}}}))
}

// G1: a configuration may have more pools than one request for pools, and resource pools among them.
func TestConfigureTakesManyPools(t *testing.T) {
	r := SmallReplica(t)
	pools := []*fsmpb.Pool{ResourcePoolBody("rigs", 2, true).GetPutPool().Pool}
	for i := range plain.MaxPoolsAtOnce {
		p := ridingPool(fmt.Sprint("p", i))
		pools = append(pools, p)
	}
	puts := Pluck(pools, func(p *fsmpb.Pool) *fsmpb.PutPool { return &fsmpb.PutPool{Pool: p, Create: true} })

	r.MustFail(refusals.Invalid, PoolsBody(puts...))
	Equal(t, "created", len(configurePools(r, pools...)), len(pools))
	r.Must(OwnCheckout("rigs", 2))
}

// G1: seats that a configuration frees reach the queues of other pools, and a refused one changes no queue.
func TestConfigureFreesSeatsForOtherPools(t *testing.T) {
	r := SmallReplica(t, &fsmpb.Pool{Name: "own", Size: 4}, &fsmpb.Pool{Name: "p", Size: 5, Shared: true})
	r.Take("p", 0, 1)
	ticket := r.Take("p", 1, 1).GetTicket().Ticket.Id
	smaller := store.Clone(r.State.PoolDefinition("own").Pool)
	smaller.Size = 3

	r.MustFail(refusals.Invalid, fsm.BodyOf(&fsmpb.Configure{
		Pools: []*fsmpb.PoolConfiguration{{Pool: smaller}}, Webhooks: []*fsmpb.PutWebhook{{Name: "without-url"}},
	}))
	r.WantOffered(ticket, false)
	configurePools(r, smaller)
	r.WantOffered(ticket, true)
}

// G1: a definition that omits what a pool keeps by itself, or takes the rest, is still that pool's.
func TestWhichDefinitionsAreUnchanged(t *testing.T) {
	r := NewReplica(t)
	sellTo(r, "acme", "a")
	define := func(name string, size uint64, shared bool) *fsmpb.PutPool {
		p := &fsmpb.Pool{Name: name, Contract: "a", Size: size, Shared: shared}
		p.Products = []*fsmpb.PoolProduct{{Name: "f"}}
		if size == 0 {
			p.Follow = new(true)
		}
		return &fsmpb.PutPool{Pool: p}
	}
	fixed := define("fixed", 2, false).Pool
	fixed.Fixed, fixed.TrustCallerGroups = new(true), new(true)
	configurePools(r, fixed, define("rest", 0, false).Pool, define("shared", 0, true).Pool)
	changed := func(size uint64) []string {
		puts := []*fsmpb.PutPool{define("fixed", size, false), define("rest", 0, false), define("shared", 0, true)}
		return Pluck(r.State.WithoutUnchanged(puts), func(x *fsmpb.PutPool) string { return x.Pool.Name })
	}

	Expect(t, "the same size", changed(2), nil)
	Expect(t, "another size", changed(3), []string{"fixed", "rest"})
}

// G1, W3: a configuration that only changes a group serves the tickets that its limit held back.
func TestConfiguredGroupServesTheQueue(t *testing.T) {
	limits := []*fsmpb.Limit{{Name: "eng", Seats: 1, Groups: []string{"eng"}}}
	r := SmallReplica(t)
	r.Must(ChangeGroupBody(groupOf("eng", "a", "b")))
	r.OpenPool(&fsmpb.Pool{Name: "p", Size: 5, Limits: limits}, "f")
	r.Take("p", 0, 1)
	ticket := r.Take("p", 1, 1).GetTicket().Ticket.Id

	r.Must(fsm.BodyOf(&fsmpb.Configure{Groups: []*fsmpb.ChangeGroup{groupOf("eng", "a")}}))
	r.WantOffered(ticket, true)
}
