package convert

import (
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/fsm/seats"
)

// Explanation converts the conditions that a checkout must meet. The checkout would be granted if all of them
// hold.
func Explanation(conditions []seats.Condition) apiv1.Explanation {
	out := apiv1.Explanation{Granted: true, Conditions: make([]apiv1.Condition, len(conditions))}
	for i, condition := range conditions {
		out.Conditions[i] = Condition(condition)
		out.Granted = out.Granted && out.Conditions[i].Outcome == apiv1.ConditionOutcomeHolds
	}
	return out
}

// Condition converts one condition of a checkout. A failed condition has the details of the denial.
func Condition(condition seats.Condition) apiv1.Condition {
	out := apiv1.Condition{Name: condition.Name, Outcome: apiv1.ConditionOutcomeHolds}
	switch {
	case !condition.Checked:
		out.Outcome = apiv1.ConditionOutcomeNotChecked
	case condition.Refusal != nil:
		p := problems.FromRefusal(condition.Refusal)
		out.Outcome = apiv1.ConditionOutcomeFails
		out.Code = p.Code
		out.Detail = p.Detail
		out.Next = p.Next
		out.Facts = p.Facts
	}
	return out
}
