package noun

import (
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/humanize"
)

// Standby seats are set aside for a site, so that its node can grant them during a network partition.

// ParseStandby applies a text such as "lyon=3, paris=0" to a product's standby seats.
func ParseStandby(input string, product *apiv1.PoolProduct) error {
	for item := range strings.SplitSeq(input, ",") {
		site, number, found := strings.Cut(item, "=")
		site = strings.TrimSpace(site)
		if !found || signed.CheckName("site", site) != nil {
			return fmt.Errorf("%.80q is not a site with a number of seats, such as lyon=3", strings.TrimSpace(item))
		}
		maxSeats := PoolProductFields.Named("standby").Of.Max
		n, err := humanize.ParseUint(strings.TrimSpace(number), 0, maxSeats)
		if err != nil {
			return fmt.Errorf("site %s: %w", site, err)
		}
		if product.Standby == nil {
			product.Standby = map[string]uint64{}
		}
		product.Standby[site] = n
		if n == 0 {
			delete(product.Standby, site)
		}
	}
	return nil
}

// FormatStandby formats a product's standby seats, as in "lyon=3, paris=1".
func FormatStandby(x apiv1.PoolProduct) string {
	var items []string
	for _, site := range sortedKeys(x.Standby) {
		items = append(items, fmt.Sprintf("%s=%d", site, x.Standby[site]))
	}
	return strings.Join(items, ", ")
}

// StandbyState says how many of a pool's standby seats are ready, or returns "" if it has none.
func StandbyState(x apiv1.Pool) string {
	var items []string
	for _, s := range x.Use.Standby {
		wanted := x.Definition.Products[s.Product].Standby[s.Site]
		text := fmt.Sprintf("%s at %s: %d of %d ready", s.Product, s.Site, s.Ready, wanted)
		if s.Unconfirmed > 0 {
			text += fmt.Sprintf(", %d held until the site confirms whether they are in use", s.Unconfirmed)
		}
		items = append(items, text)
	}
	return strings.Join(items, "; ")
}

// StandbyNotes returns a note for each pool that denies checkouts because only standby seats remain.
func StandbyNotes(pools []apiv1.Pool) (notes []string) {
	for _, x := range pools {
		if slices.ContainsFunc(ProductsOf(x), func(p PoolProduct) bool { return p.NoneFree == "standby" }) {
			notes = append(notes, "pool "+x.Definition.Name+": "+noneFreeReasons["standby"])
		}
	}
	return notes
}
