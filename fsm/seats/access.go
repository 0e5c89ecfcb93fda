package seats

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
)

// Package uses gives access to counted products by the same rules as this package gives it to seats (rule X2).

// accessConditions are those that don't depend on what a product sells.
var accessConditions = conditions[:slices.IndexFunc(conditions, func(x condition) bool { return x.name == "model" })]

// Receive validates a request, and returns a normalised copy with the origin of the current command.
func (s *State) Receive(cmd *fsmpb.Checkout) (*fsmpb.Checkout, error) { return s.receive(cmd) }

// ReceiveForExplaining is Receive at nowMs, for a request that carries its own origin. s must be a copy of the state.
func (s *State) ReceiveForExplaining(cmd *fsmpb.Checkout, nowMs int64) (*fsmpb.Checkout, error) {
	return s.receiveForExplaining(cmd, nowMs)
}

// CheckAccess checks whether a request may have its product from the pool that it names. It yields the conditions in
// their order, and ends after one that keeps the others from being checked.
func (t *Tables) CheckAccess(ask *fsmpb.Checkout, yield func(Condition) bool) {
	d := &Decision{Claim: t.resolve(Request{Ask: ask, purpose: forCounting})}
	for _, x := range accessConditions {
		refusal := x.check(d)
		if !yield(Condition{Name: x.name, Checked: true, Refusal: refusal}) || refusal != nil && x.blocksRest {
			return
		}
	}
}
