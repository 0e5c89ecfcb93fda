package console

import (
	"fmt"

	"github.com/licet/licet/internal/display/noun"
)

// amount takes a number of a noun, with a unit if it is a duration or a size.
func amount[N uint32 | uint64](f *form, of *noun.Field, into *N) (x *field) {
	scale, has := noun.Scales[of.Name]
	if !has {
		return number(f, of.Name, of.Label, into).within(of.Min, of.Max)
	}
	shown := ""
	if *into != 0 || scale.Never {
		shown = scale.Format(uint64(*into), of.Max)
	}
	x = f.add("text", of.Name, of.Label, shown, func(typed string) string {
		n, ok := scale.ParseWithUnit(typed, of.Max)
		ok = ok || typed == "0" || typed == "" && !scale.Never
		if ok && n <= of.Max && (n >= of.Min || n == 0 && !x.Required) {
			*into = N(n)
			return ""
		}
		return describeRange(scale, of)
	})
	x.Short = true
	return x
}

// describeRange returns the error message for an amount that is invalid or out of range.
func describeRange(scale noun.Scale, of *noun.Field) string {
	most := scale.Format(of.Max, of.Max)
	if scale.Never {
		// The maximum itself means "never", so name a year less.
		most = scale.Format(of.Max-365, of.Max) + ", or never"
	}
	return fmt.Sprintf("Enter a number and a unit, from %s to %s.", scale.Format(of.Min, of.Max), most)
}
