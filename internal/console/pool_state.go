package console

import (
	"cmp"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// trouble is "fail" for an active pool that denies requests although some of its seats are free. It is "warn" for a
// pool that is merely full, or has a queue.
func trouble(x apiv1.Pool) (level string) {
	if x.State != apiv1.PoolStateActive || x.Watch != nil && x.Watch.Ignored {
		return ""
	}
	for _, p := range noun.CurrentProducts(x) {
		switch {
		case p.NoneFree == "", p.NoneFree == "not_started", p.NoneFree == "reserved" && allReserved(x, p):
		case busy(p):
			level = "warn"
		default:
			return "fail"
		}
	}
	if x.Use.Waiting > 0 {
		return "warn"
	}
	return level
}

// busy reports whether a product has no free seat only because of other users, so that waiting helps.
func busy(p noun.PoolProduct) bool {
	return noun.IsFull(p.ProductUse) || p.NoneFree == "reserved" || p.NoneFree == "queue"
}

// allReserved reports whether a product is meant only for those who have a reservation.
func allReserved(x apiv1.Pool, p noun.PoolProduct) bool {
	var all, own uint64
	for _, r := range noun.ReservationsOf(x) {
		all += r.Seats
		if r.Product == p.Name {
			own += r.Seats
		}
	}
	return all >= x.Definition.Size || p.Cap != 0 && own >= p.Cap
}

// poolState is a pool's badges, with the reason if they don't say it all (rule P9).
func poolState(x apiv1.Pool) cell {
	state, why := poolCondition(x)
	c := cell{Badges: []badge{state}, Text: why}
	if x.Watch != nil {
		c.Badges = append(c.Badges, badge{Text: "Monitored"})
	}
	return c
}

func poolCondition(x apiv1.Pool) (state badge, why string) {
	switch {
	case x.State == apiv1.PoolStateInactive:
		return badge{Text: "Inactive"}, ""
	case x.State == apiv1.PoolStateEnded:
		return badge{"Ended", "fail"}, ""
	case x.State == apiv1.PoolStateDeleting:
		return badge{Text: "Being deleted"}, ""
	case x.Watch != nil && x.Watch.Ignored:
		return badge{Text: "Ignored"}, "left out by --features"
	case x.Watch != nil && x.Watch.Stale:
		return badge{"Stale", "fail"}, ""
	}
	return poolRoom(x)
}

// poolRoom says whether an active pool has free seats.
func poolRoom(x apiv1.Pool) (state badge, why string) {
	level := trouble(x)
	current := noun.CurrentProducts(x)
	denied := slices.DeleteFunc(slices.Clone(current), func(p noun.PoolProduct) bool { return p.NoneFree == "" })
	switch {
	case len(current) == 0 && len(x.Definition.Products) > 0:
		return badge{Text: "Empty"}, "its products are no longer in a contract"
	case len(denied) == 0 && x.Watch != nil && x.Watch.NoRoom:
		return badge{"Full", cmp.Or(level, "warn")}, "its free seats are too few for a request"
	case len(denied) == 0 && x.Use.Waiting > 0:
		advice := ""
		if len(x.Definition.Limits) > 0 {
			advice = ": check its limits"
		}
		return badge{"Queue", level}, "seats are free" + advice
	case len(denied) == 0:
		return badge{"Active", "ok"}, ""
	case denied[0].NoneFree == "suspended":
		return badge{"Suspended", "warn"}, ""
	case slices.ContainsFunc(denied, func(p noun.PoolProduct) bool { return !busy(p) }):
		return badge{"No seats", level}, denialReasons(x)
	case len(denied) < len(current):
		return badge{"Partly full", level}, denialReasons(x)
	}
	return badge{"Full", level}, denialReasons(x)
}

// denialReasons shortens a pool's first few refusals to what its badge doesn't say.
func denialReasons(x apiv1.Pool) string {
	const few = 3
	all := noun.DenialReasons(x)
	reasons := all[:min(len(all), few)]
	for i, words := range reasons {
		for _, prefix := range []string{"is full", "can't grant seats:", "has ", ":", " "} {
			words = strings.TrimPrefix(words, prefix)
		}
		reasons[i] = words
	}
	if len(all) > few {
		reasons = append(reasons, "and so on")
	}
	return humanize.JoinNonEmpty("; ", reasons...)
}
