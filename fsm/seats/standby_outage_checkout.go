package seats

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
)

// A standby seat is a lease that a node takes in advance, to grant it while a network partition isolates the node. Such
// a node can't write to the log, so it checks each checkout against its own copy of the state (rule S10).

// StandbyRequests tells an isolated node which pools could serve a checkout from their standby seats at a site. For
// each such pool, it returns a copy of the checkout that names the pool. It returns a denial only if the checkout has a
// single candidate pool, which denies it and wouldn't queue it. For a malformed checkout, it returns neither.
func (s *State) StandbyRequests(cmd *fsmpb.Checkout, site string) (asks []*fsmpb.Checkout, _ *fsmpb.Refusal) {
	original, err := normaliseCheckout(cmd)
	if err != nil {
		return nil, nil
	}
	s.AddObservedOrigin(original)
	original.Replaces = nil // an isolated node can't end another lease
	pools := []*Pool{s.PoolDefinition(original.Pool)}
	if original.Choice != nil { // the checkout leaves the choice of the pool to licet
		_, pools, _ = s.choosePool(original, s.Actor)
	}
	for _, p := range pools {
		if p == nil || standbyFor(p.Product(original.Product), site) == 0 {
			continue
		}
		r := &Request{Tables: s.Tables, Ask: store.Clone(original), apiToken: s.TokenWithLimits(s.Actor)}
		r.Ask.Pool = p.Name
		r.Ask.Choice = nil
		// A standby seat is counted already, like a seat that is offered to a queued request. So the same checks apply
		// as for claiming such an offer.
		refusal := r.Decide(phaseClaim)
		if refusal == nil {
			asks = append(asks, r.Ask)
		} else if len(pools) == 1 && !r.mayWait(refusal) {
			return nil, refusal
		}
	}
	return asks, nil
}
