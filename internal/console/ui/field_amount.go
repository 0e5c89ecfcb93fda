package ui

import (
	"fmt"

	"github.com/licet/licet/internal/display/noun"
)

// AddAmount adds an input for a numeric field. A duration or a size is entered with its unit, such as "2 h".
func AddAmount[N uint32 | uint64](form *Form, spec *noun.Field, into *N) (field *Field) {
	scale, ok := noun.Scales[spec.Name]
	if !ok {
		return AddNumber(form, spec.Name, spec.Label, into).LimitRange(spec.Min, spec.Max)
	}
	shown := ""
	if *into != 0 || scale.Never {
		shown = scale.Format(uint64(*into), spec.Max)
	}
	field = form.AddField("text", spec.Name, spec.Label, shown, func(input string) string {
		n, ok := scale.ParseWithUnit(input, spec.Max)
		// Zero needs no unit. An empty input means zero too, except in a field that accepts "never".
		emptyMeansZero := input == "" && !scale.Never
		wellFormed := ok || input == "0" || emptyMeansZero
		optionalZero := n == 0 && !field.Required
		inRange := n >= spec.Min && n <= spec.Max
		if wellFormed && (inRange || optionalZero) {
			*into = N(n)
			return ""
		}
		return describeRange(scale, spec)
	})
	field.Short = true
	return field
}

// describeRange returns the error message for an amount that is invalid or out of range.
func describeRange(scale noun.Scale, spec *noun.Field) string {
	maximum := scale.Format(spec.Max, spec.Max)
	if scale.Never {
		// spec.Max stands for "never", so the message gives a year less as the longest duration.
		const daysPerYear = 365
		maximum = scale.Format(spec.Max-daysPerYear, spec.Max) + ", or never"
	}
	return fmt.Sprintf("Enter a number and a unit, from %s to %s.", scale.Format(spec.Min, spec.Max), maximum)
}
