package seats

import (
	"github.com/licet/licet/fsm/fsmpb"
)

// Condition is the result of checking one condition of a checkout (rule K7).
type Condition struct {
	Name string
	// Checked is false if the condition was skipped because an earlier one failed.
	Checked bool
	// Refusal is nil if the condition holds.
	Refusal *fsmpb.Refusal
}

// ExplainCheckout reports which conditions a checkout would pass and fail, without granting it. It changes the state,
// so call it only on a private copy, as View.Explain does.
func (s *State) ExplainCheckout(cmd *fsmpb.Checkout, actor string, nowMs int64) ([]Condition, error) {
	ask, err := normaliseCheckout(cmd)
	if err != nil {
		return nil, err
	}
	s.prepareExplain(ask, cmd, nowMs)
	return s.explain(ask, actor), nil
}

// explain checks the conditions like Decide, but goes on after a failure where it can.
func (s *State) explain(ask *fsmpb.Checkout, actor string) []Condition {
	s.chooseBorrowDays(ask, actor)
	r := &Request{Tables: s.Tables, Ask: ask, apiToken: s.TokenWithLimits(actor)}
	list := make([]Condition, len(conditions))
	checkable := true
	for i, c := range conditions {
		list[i] = Condition{Name: c.name, Checked: checkable}
		if !checkable {
			continue
		}
		r.unitsPerSeat = 0 // a check may set the units per seat, which apply only to its own denial
		list[i].Refusal = r.restateInUnits(c.check(r))
		if list[i].Refusal != nil && c.blocksRest {
			checkable = false
		}
	}
	return list
}
