package noun

import (
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/selection"
	"github.com/licet/licet/internal/humanize"
)

// DescribeParts puts a selection with several parts into words, such as "a seat with mcu=stm32 and 2 seats with
// mcu=nrf52" (rule V13). It returns "" for any other selection.
func DescribeParts(where string) string {
	var texts []string
	for _, part := range selection.Selection(where).Parts() {
		seats := "a seat"
		if part.Seat != "" {
			seats = "seat " + part.Seat
		} else if part.Count > 1 {
			seats = humanize.Plural(part.Count, "seat")
		}
		texts = append(texts, humanize.JoinNonEmpty(" with ", seats, string(part.Where)))
	}
	return strings.Join(texts, " and ")
}

// DescribeCovered says what a maintenance window takes out of service, such as "seat rig-a of pool lab" (rule V14).
func DescribeCovered(pool apiv1.Pool, window apiv1.Maintenance) string {
	whole := "pool " + pool.Definition.Name
	switch {
	case window.WholePool:
		return whole
	case window.Where != "":
		return fmt.Sprintf("the seats of %s with %s", whole, window.Where)
	}

	list := DefinedResources(pool.Definition)
	if i := slices.IndexFunc(list, func(x apiv1.OwnSeat) bool { return Covers(window, x.Number) }); i >= 0 {
		return fmt.Sprintf("seat %s of %s", Resource{OwnSeat: list[i]}.Title(), whole)
	}
	return "a removed seat of " + whole
}

// closureOf returns the reason for the maintenance that has taken a whole pool out of service, or "".
func closureOf(pool apiv1.Pool) string {
	for _, window := range pool.Maintenance {
		if window.InProgress && window.WholePool {
			return window.Reason
		}
	}
	return ""
}
