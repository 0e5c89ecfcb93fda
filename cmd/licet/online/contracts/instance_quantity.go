package contracts

import (
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/humanize"
)

// readQuantities reads the NAME=NUMBER items of a flag. The names are products for --product, and areas for all other
// flags. Only --allocate must have at least one item.
func readQuantities(s *command.Session, flag string) (apiv1.Quantities, error) {
	quantities := apiv1.Quantities{}
	kind := "area"
	if flag == "product" {
		kind = "product"
	}
	for _, text := range command.SplitItems(s.StringSlice(flag)) {
		name, count, ok := strings.Cut(text, "=")
		if !ok {
			return nil, s.Usagef("--%s: %.60q is not of the form %s=NUMBER", flag, text, strings.ToUpper(kind))
		}
		if err := signed.CheckName(kind, name); err != nil {
			return nil, s.Usagef("--%s: %v", flag, err)
		}
		n, err := humanize.ParseUint(count, 0, signed.MaxQuantity)
		if err != nil {
			return nil, s.Usagef("--%s: %s: %v", flag, name, err)
		}
		if _, duplicate := quantities[name]; duplicate {
			return nil, s.Usagef("--%s: %s %s is given twice", flag, kind, name)
		}
		quantities[name] = n
	}
	if len(quantities) == 0 && flag == "allocate" {
		return nil, s.Usagef("--allocate NUMBER is missing")
	}
	return quantities, nil
}
