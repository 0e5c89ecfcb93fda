package sim

import (
	"math/rand/v2"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/testsupport/seatmix"
)

// The pool "mix" has settings from the workload that mixes all, and they change while it is in use. The witness
// holds it to its size, to what holders were told, and to the same state and counts on all nodes. It can't follow
// this pool's queue; TestMixedSettings does that.
const mixPool = "mix"

// mixSettings lacks a pool's end, because the witness takes any lease that ends early for a fault.
var mixSettings = seatmix.Without("standby", "fixed", "end")

func mixWorld(rng *rand.Rand) seatmix.World {
	dice := func(_ string, n int) int { return rng.IntN(n) }
	return seatmix.World{Dice: dice, Now: time.Date(1999, 1, 1, 0, 0, 0, 0, time.UTC), Contracts: []string{"x0", "x1", "x2"}}
}

// mixBodies loads the contracts, and makes a pool that they can surely give.
func (c *client) mixBodies() (bodies []*fsmpb.Body, err error) {
	w := mixWorld(c.rng)
	seat := seatmix.Pick(w.Dice, "one seat", seatmix.Seats...)
	for _, id := range w.Contracts {
		doc := w.Contract(id, seat)
		doc.Expiry = time.Date(2090, 1, 1, 0, 0, 0, 0, time.UTC)
		document, err := doc.Sign(vendor)
		if err != nil {
			return nil, err
		}
		bodies = append(bodies, &fsmpb.Body{
			Kind: &fsmpb.Body_PutContract{
				PutContract: &fsmpb.PutContract{Document: document, Rules: contracts.RulesForContract(document)},
			},
		})
	}
	body := poolBody(mixPool, 6, true)
	p := body.GetPutPool().Pool
	p.Contract, p.MoreContracts, p.Shared = "x0", []string{"x1"}, true
	p.Products = []*fsmpb.PoolProduct{{Name: seatmix.Pick(w.Dice, "product", "cad", "solver"), MaxCheckoutDays: 3}}
	return append(bodies, body, &fsmpb.Body{
		Kind: &fsmpb.Body_ActivatePool{ActivatePool: &fsmpb.ActivatePool{Pool: mixPool, Active: true}},
	}), nil
}

// mixDefinition returns a copy of the pool's definition as the client's node knows it, or nil.
func (c *client) mixDefinition() *fsmpb.Pool {
	if _, n := c.node(); n != nil {
		if p, refusal := n.View().Pool(mixPool); refusal == nil {
			return proto.CloneOf(p.Pool.Pool)
		}
	}
	return nil
}

// changeMix draws a few settings of the pool anew.
func (c *client) changeMix() {
	p := c.mixDefinition()
	if p == nil {
		return
	}
	for range 3 {
		mixWorld(c.rng).Change(p, mixSettings)
	}
	// A lease lingers for no longer than a simulation takes.
	p.Linger = min(p.Linger, 5)
	o, err := c.write(&fsmpb.Body{Kind: &fsmpb.Body_PutPool{PutPool: &fsmpb.PutPool{Pool: p}}})
	if err == nil && o.GetPool().GetUse().GetUsed() > 0 {
		c.world.count("changes of the mixed pool in use")
	}
}
