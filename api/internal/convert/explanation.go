package convert

import (
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/fsm/seats"
)

func Explanation(conditions []seats.Condition) apiv1.Explanation {
	x := apiv1.Explanation{Granted: true, Conditions: make([]apiv1.Condition, len(conditions))}
	for i, found := range conditions {
		x.Conditions[i] = Condition(found)
		x.Granted = x.Granted && x.Conditions[i].Outcome == apiv1.ConditionOutcomeHolds
	}
	return x
}

func Condition(x seats.Condition) apiv1.Condition {
	out := apiv1.Condition{Name: x.Name, Outcome: apiv1.ConditionOutcomeHolds}
	switch {
	case !x.Checked:
		out.Outcome = apiv1.ConditionOutcomeNotChecked
	case x.Refusal != nil:
		p := problems.FromRefusal(x.Refusal)
		out.Outcome = apiv1.ConditionOutcomeFails
		out.Code = p.Code
		out.Detail = p.Detail
		out.Next = p.Next
		out.Facts = p.Facts
	}
	return out
}
