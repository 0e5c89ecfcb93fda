package api

import (
	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pooling"
	"github.com/licet/licet/fsm/seats"
)

// This file handles an order, the request that sets up a hosted customer, during a rolling upgrade. Older
// nodes can't load a contract and create its pools in one command. So this node simulates that command on
// a copy of the state, and then creates the resulting pools with ordinary commands.

// unfinishedNote distinguishes a pool that such an order has yet to activate from one that somebody has deactivated.
const unfinishedNote = "This pool is being set up. If this note stays, add the customer again."

// loadInSteps loads the contract, and defines its pools.
func (o *order) loadInSteps() error {
	trial := *o.plan
	trial.steps = nil
	withOrder := proto.CloneOf(o.loadCommand)
	withOrder.Order = o.poolOptions
	body := &fsmpb.Body{Kind: &fsmpb.Body_PutContract{PutContract: withOrder}}
	if err := trial.addStep(o.stepID("trial"), body); err != nil {
		return err
	}
	var pools []*fsmpb.Pool
	if !o.alreadyLoaded || !o.previous.Pooled {
		pools = convert.List(trial.state.ContractPools(o.contract.Key()), func(p *seats.Pool) *fsmpb.Pool {
			return withoutFollowing(trial.state, p)
		})
	}
	for _, p := range pools {
		if err := o.enlargeFirst(p); err != nil {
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

// withoutFollowing returns a pool's definition without the setting Follow, which older nodes don't know. The
// setting lets a pool grow with its contracts, so a shared pool gets the largest size that it will need instead.
func withoutFollowing(v *fsm.View, p *seats.Pool) *fsmpb.Pool {
	next := proto.CloneOf(p.Pool)
	next.Follow = nil
	if p.GetFollow() && p.Shared {
		next.Size = max(next.Size, pooling.PeakSize(&v.Tables, p))
	}
	return next
}

// enlargeFirst enlarges a shared pool before the revision is loaded. Afterwards, a retry of an interrupted order
// would count as a repeat and leave the pool alone.
func (o *order) enlargeFirst(wanted *fsmpb.Pool) error {
	p := o.state.PoolDefinition(wanted.Name)
	if p == nil || !p.Shared || !p.DrawsOn(o.contract.Key()) {
		return nil
	}
	next := proto.CloneOf(p.Pool)
	next.Size = max(p.Size, wanted.Size)
	next.ValidUntilMs = wanted.ValidUntilMs
	return o.changePool("enlarge", p, next)
}

// definePool creates or changes a pool. A pool becomes shared if the earlier rules can't allocate its seats.
func (o *order) definePool(next *fsmpb.Pool) error {
	p := o.state.PoolDefinition(next.Name)
	if p == nil {
		next.Note = unfinishedNote
		return o.putPool(o.stepID("make", next.Name), &fsmpb.PutPool{Pool: next, Create: true})
	}
	err := o.changePool("join", p, next)
	if err != nil && problems.From(err).Code == apiv1.CodeContractExhausted {
		next.Shared = true
		return o.changePool("join", p, next)
	}
	return err
}

func (o *order) putPool(requestKey string, command *fsmpb.PutPool) error {
	command.Rules = o.loadCommand.Rules
	return o.addStep(requestKey, &fsmpb.Body{Kind: &fsmpb.Body_PutPool{PutPool: command}})
}

// changePool adds a step that replaces a pool, unless nothing would change.
func (o *order) changePool(step string, p *seats.Pool, next *fsmpb.Pool) error {
	if proto.Equal(next, p.Pool) {
		return nil
	}
	return o.putPool(o.stepID(step, p.Name, p.Revision), &fsmpb.PutPool{Pool: next, Expected: p.Revision})
}

// activatePools activates the pools that were created in steps, also by an interrupted request.
func (o *order) activatePools() error {
	for _, p := range o.pools() {
		if p.Note != unfinishedNote {
			continue
		}
		activate := &fsmpb.Body_ActivatePool{ActivatePool: &fsmpb.ActivatePool{Pool: p.Name, Active: true}}
		if err := o.addStep(o.stepID("start", p.Name), &fsmpb.Body{Kind: activate}); err != nil {
			return err
		}
		next := proto.CloneOf(p.Pool.Pool)
		next.Note = ""
		if err := o.putPool(o.stepID("finish", p.Name), &fsmpb.PutPool{Pool: next}); err != nil {
			return err
		}
	}
	return nil
}
