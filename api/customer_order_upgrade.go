package api

import (
	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pooling"
	"github.com/licet/licet/fsm/pools"
)

// During a rolling upgrade, older nodes can't load an order's contract and create its pools in one command. So this
// node simulates that command on a copy of the state, and then creates the resulting pools with ordinary commands.

// poolSetupNote distinguishes a pool that such an order has yet to activate from one that somebody has deactivated.
const poolSetupNote = "This pool is being set up. If this note stays, add the customer again."

func (o *order) loadInSteps() error {
	pools, err := o.simulateOrderedPools()
	if err != nil {
		return err
	}
	for _, p := range pools {
		if err := o.enlargePoolBeforeLoad(p); err != nil {
			return err
		}
	}
	if err := o.loadContract(); err != nil {
		return err
	}
	for _, p := range pools {
		if err := o.definePool(p); err != nil {
			return err
		}
	}
	return nil
}

// simulateOrderedPools runs the single command on a copy of the plan, and returns the pools that the contract then has.
// It returns none for a repeated order, which must leave the pools alone.
func (o *order) simulateOrderedPools() ([]*fsmpb.Pool, error) {
	simulation := *o.plan
	simulation.steps = nil
	withOrder := proto.CloneOf(o.loadCommand)
	withOrder.Order = o.poolOptions
	if err := simulation.addStep(o.stepID("trial"), withOrder); err != nil {
		return nil, err
	}
	// An order is a repeat if the cluster already has this revision of the contract, and the contract has had a pool.
	if o.alreadyLoaded && o.previousRevision.UsedByPool {
		return nil, nil
	}
	return convert.List(simulation.plannedState.ContractPools(o.contract.Key()), func(p *pools.Pool) *fsmpb.Pool {
		return fixedSizeDefinition(simulation.plannedState, p)
	}), nil
}

// fixedSizeDefinition returns a pool's definition without the setting Follow, which older nodes don't know. The setting
// lets a pool grow with its contracts, so a shared pool gets the largest size that it will need instead.
func fixedSizeDefinition(v *fsm.View, pool *pools.Pool) *fsmpb.Pool {
	definition := proto.CloneOf(pool.Pool)
	definition.Follow = nil
	if pool.GetFollow() && pool.Shared {
		definition.Size = max(definition.Size, pooling.PeakSize(&v.Tables, pool))
	}
	return definition
}

// enlargePoolBeforeLoad enlarges a shared pool of the contract before the contract's new revision is loaded. In the
// opposite sequence, an order that is interrupted between the two steps would never enlarge the pool, because its retry
// would count as a repeat.
func (o *order) enlargePoolBeforeLoad(wanted *fsmpb.Pool) error {
	current := o.plannedState.PoolDefinition(wanted.Name)
	if current == nil || !current.Shared || !current.DrawsOn(o.contract.Key()) {
		return nil
	}
	enlarged := proto.CloneOf(current.Pool)
	enlarged.Size = max(current.Size, wanted.Size)
	enlarged.ValidUntilMs = wanted.ValidUntilMs
	return o.changePool("enlarge", current, enlarged)
}

// definePool creates or changes a pool. If the older nodes' rules can't allocate enough seats to an existing pool, the
// pool becomes shared, because a shared pool needs no allocation.
func (o *order) definePool(wanted *fsmpb.Pool) error {
	current := o.plannedState.PoolDefinition(wanted.Name)
	if current == nil {
		wanted.Note = poolSetupNote
		return o.putPool(o.stepID("make", wanted.Name), &fsmpb.PutPool{Pool: wanted, Create: true})
	}
	err := o.changePool("join", current, wanted)
	if err != nil && problems.From(err).Code == apiv1.CodeContractExhausted {
		wanted.Shared = true
		return o.changePool("join", current, wanted)
	}
	return err
}

func (o *order) putPool(requestID string, command *fsmpb.PutPool) error {
	command.Rules = o.loadCommand.Rules
	return o.addStep(requestID, command)
}

func (o *order) changePool(step string, current *pools.Pool, wanted *fsmpb.Pool) error {
	if proto.Equal(wanted, current.Pool) {
		return nil
	}
	command := &fsmpb.PutPool{Pool: wanted, Expected: current.Revision}
	return o.putPool(o.stepID(step, current.Name, current.Revision), command)
}

// activatePools activates the pools that were created in steps, also by an interrupted request.
func (o *order) activatePools() error {
	for _, pool := range o.pools() {
		if pool.Note != poolSetupNote {
			continue
		}
		activate := &fsmpb.ActivatePool{Pool: pool.Name, Active: true}
		if err := o.addStep(o.stepID("start", pool.Name), activate); err != nil {
			return err
		}
		withoutNote := proto.CloneOf(pool.Pool)
		withoutNote.Note = ""
		if err := o.putPool(o.stepID("finish", pool.Name), &fsmpb.PutPool{Pool: withoutNote}); err != nil {
			return err
		}
	}
	return nil
}
