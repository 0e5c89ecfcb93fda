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
	shown := either(*into == 0 && !scale.Never, "", scale.Format(uint64(*into), of.Max))
	x = f.add("text", of.Name, of.Label, shown, func(typed string) string {
		n, ok := scale.ParseWithUnit(typed, of.Max)
		ok = ok || typed == "0" || typed == "" && !scale.Never
		if ok && n <= of.Max && (n >= of.Min || n == 0 && !x.Required) {
			*into = N(n)
			return ""
		}
		most := scale.Format(of.Max, of.Max)
		if scale.Never {
			most = scale.Format(of.Max-365, of.Max) + ", or never"
		}
		return fmt.Sprintf("Enter a number and a unit, from %s to %s.", scale.Format(of.Min, of.Max), most)
	})
	x.Short = true
	return x
}
