package pooldef

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/humanize"
)

// AddGuest lets a user have some products of a pool and no others (rule P13). It lifts their exclusions from those
// products, because 0.7.0 stored a guest that way. An exclusion from the pool stays. After an error, d is unchanged.
func AddGuest(d *apiv1.PoolDefinition, user string, products ...string) error {
	for _, name := range products {
		if _, ok := d.Products[name]; !ok {
			all := humanize.AbbreviateList(slices.Sorted(maps.Keys(d.Products)))
			return fmt.Errorf("pool %s has no product %.80q, only %s", d.Name, name, all)
		}
	}

	RemoveGuest(d, user)
	for _, name := range products {
		liftExclusion(d.Products[name].Restriction, user)
		i := slices.IndexFunc(d.Guests, func(x apiv1.Guests) bool { return x.Product == name })
		if i < 0 {
			i = len(d.Guests)
			d.Guests = append(d.Guests, apiv1.Guests{Product: name})
		}
		d.Guests[i].Users = append(d.Guests[i].Users, user)
	}
	return nil
}

// RemoveGuest takes a user off a pool's lists of guests, and reports whether they were on any. It leaves an empty list
// and not nil, which would keep the pool's guests.
func RemoveGuest(d *apiv1.PoolDefinition, user string) (found bool) {
	for i := range d.Guests {
		found = removeUser(&d.Guests[i].Users, user) || found
	}
	d.Guests = slices.DeleteFunc(d.Guests, func(x apiv1.Guests) bool { return len(x.Users) == 0 })
	return found
}

func liftExclusion(r *apiv1.Restriction, user string) {
	if r != nil {
		removeUser(&r.ExcludeUsers, user)
		removeUser(&r.ExcludeEmails, user)
	}
}

func removeUser(list *apiv1.Entries, user string) (found bool) {
	before := len(*list)
	*list = slices.DeleteFunc(*list, func(entry string) bool { return strings.EqualFold(entry, user) })
	return len(*list) < before
}
