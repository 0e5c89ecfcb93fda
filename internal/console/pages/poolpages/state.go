package poolpages

import (
	"cmp"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// AlertLevel is "fail" for an active pool that denies requests although some of its seats are free. It is "warn" for a
// pool that is merely full, or has a queue.
func AlertLevel(pool apiv1.Pool) (level string) {
	noLongerMonitored := pool.Watch != nil && pool.Watch.Ignored
	if pool.State != apiv1.PoolStateActive || noLongerMonitored {
		return ""
	}
	for _, product := range noun.CurrentProducts(pool) {
		// NoneFree is the reason why the product has no free seat, or "" if it has one.
		switch {
		case product.NoneFree == "", product.NoneFree == "not_started",
			product.NoneFree == "reserved" && allReserved(pool, product):
			// A seat is free, or none is meant to be.
		case isBusy(product):
			level = "warn"
		default:
			return "fail"
		}
	}
	if pool.Use.Waiting > 0 {
		return "warn"
	}
	return level
}

// isBusy reports whether a product has no free seat only because of other users, so that waiting helps.
func isBusy(product noun.PoolProduct) bool {
	return noun.IsFull(product.ProductUse) || product.NoneFree == "reserved" || product.NoneFree == "queue"
}

// allReserved reports whether a product is meant only for those who have a reservation.
func allReserved(pool apiv1.Pool, product noun.PoolProduct) bool {
	var reservedInPool, reservedForProduct uint64
	for _, reservation := range noun.ReservationsOf(pool) {
		reservedInPool += reservation.Seats
		if reservation.Product == product.Name {
			reservedForProduct += reservation.Seats
		}
	}
	capIsReserved := product.Cap != 0 && reservedForProduct >= product.Cap
	return reservedInPool >= pool.Definition.Size || capIsReserved
}

// StateCell returns a pool's badges, with an explanation if they need one (rule P9).
func StateCell(pool apiv1.Pool) ui.Cell {
	state, reason := stateBadge(pool)
	cell := ui.Cell{Badges: []ui.Badge{state}, Text: reason}
	if pool.Watch != nil {
		cell.Badges = append(cell.Badges, ui.Badge{Text: "Monitored"})
	}
	return cell
}

// stateBadge returns a pool's main badge. Watch is set for a pool that monitors another license server.
func stateBadge(pool apiv1.Pool) (state ui.Badge, reason string) {
	switch {
	case pool.State == apiv1.PoolStateInactive:
		return ui.Badge{Text: "Inactive"}, ""
	case pool.State == apiv1.PoolStateEnded:
		return ui.Badge{Text: "Ended", Level: "fail"}, ""
	case pool.State == apiv1.PoolStateDeleting:
		return ui.Badge{Text: "Being deleted"}, ""
	case pool.Watch != nil && pool.Watch.Ignored:
		return ui.Badge{Text: "Ignored"}, "left out by --features"
	case pool.Watch != nil && pool.Watch.Stale:
		return ui.Badge{Text: "Stale", Level: "fail"}, ""
	}
	return availabilityBadge(pool)
}

// availabilityBadge says whether an active pool has free seats.
func availabilityBadge(pool apiv1.Pool) (state ui.Badge, reason string) {
	level := AlertLevel(pool)
	current := noun.CurrentProducts(pool)
	unavailable := slices.DeleteFunc(slices.Clone(current), func(p noun.PoolProduct) bool { return p.NoneFree == "" })
	switch {
	case len(current) == 0 && len(pool.Definition.Products) > 0:
		return ui.Badge{Text: "Empty"}, "its products are no longer in a contract"
	case len(unavailable) == 0 && pool.Watch != nil && pool.Watch.NoRoom:
		return ui.Badge{Text: "Full", Level: cmp.Or(level, "warn")}, "its free seats are too few for a request"
	case len(unavailable) == 0 && pool.Use.Waiting > 0:
		advice := ""
		if len(pool.Definition.Limits) > 0 {
			advice = ": check its limits"
		}
		return ui.Badge{Text: "Queue", Level: level}, "seats are free" + advice
	case len(unavailable) == 0:
		return ui.Badge{Text: "Active", Level: "ok"}, ""
	case unavailable[0].NoneFree == "suspended":
		return ui.Badge{Text: "Suspended", Level: "warn"}, ""
	case slices.ContainsFunc(unavailable, func(p noun.PoolProduct) bool { return !isBusy(p) }):
		return ui.Badge{Text: "No seats", Level: level}, denialReasons(pool)
	case len(unavailable) < len(current):
		return ui.Badge{Text: "Partly full", Level: level}, denialReasons(pool)
	}
	return ui.Badge{Text: "Full", Level: level}, denialReasons(pool)
}

// denialReasons returns the first few reasons why a pool denies checkouts, without the words that its badge repeats.
func denialReasons(pool apiv1.Pool) string {
	const maxReasons = 3
	all := noun.DenialReasons(pool)
	reasons := all[:min(len(all), maxReasons)]
	for i, text := range reasons {
		// For example, "is full: the contract grants no more" becomes "the contract grants no more".
		for _, prefix := range []string{"is full", "can't grant seats:", "has ", ":", " "} {
			text = strings.TrimPrefix(text, prefix)
		}
		reasons[i] = text
	}
	if len(all) > maxReasons {
		reasons = append(reasons, "and so on")
	}
	return humanize.JoinNonEmpty("; ", reasons...)
}
