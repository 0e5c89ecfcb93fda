package poolfile

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/licet/licet/admin/pooldef"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/input/names"
)

// applyGuestFlags applies --clear-guest and --guest. A user who is named several times gets all those products.
func applyGuestFlags(s *command.Session, d *apiv1.PoolDefinition) error {
	for _, name := range command.SplitItems(s.StringSlice("clear-guest")) {
		if err := clearGuest(d, ruleSubject{names.Key(strings.TrimSpace(name)), user}); err != nil {
			return s.Usagef("--clear-guest: %v", err)
		}
	}
	products := map[string][]string{}
	for _, text := range command.SplitItems(s.StringSlice("guest")) {
		name, product, _ := strings.Cut(text, "=")
		name = names.Key(strings.TrimSpace(name))
		if _, isDomain := names.Domain(name); name == "" || product == "" || isDomain {
			return s.Usagef("--guest: %.80q is not USER=PRODUCT; the pool has the products %s", text, productNames(d))
		}
		products[name] = append(products[name], product)
	}
	for _, name := range slices.Sorted(maps.Keys(products)) {
		if err := pooldef.AddGuest(d, name, products[name]...); err != nil {
			return s.Usagef("--guest: %v", err)
		}
	}
	return nil
}

// clearGuest takes a user off the guests, and off the lists of the pool and its products, where 0.7.0 wrote them.
// It never wrote an exclusion from the pool, so that stays.
func clearGuest(d *apiv1.PoolDefinition, subject ruleSubject) error {
	wasGuest := pooldef.RemoveGuest(d, subject.name)
	allowed, _ := subject.accessLists(cmp.Or(d.Restriction, new(apiv1.Restriction)))
	listed := subject.isOnAnyList(allowed) && updateRestriction(&d.Restriction, "clear", subject) == nil
	for name, product := range d.Products {
		if updateRestriction(&product.Restriction, "clear", subject) == nil {
			d.Products[name] = product
			listed = true
		}
	}
	if !wasGuest && !listed {
		return fmt.Errorf("%.80s is no guest; to lift an exclusion from the pool, use --clear-user", subject.name)
	}
	return nil
}
