package noun

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
)

// noneFreeReasons says in words why a pool can't grant a seat (rule P9).
var noneFreeReasons = map[string]string{
	"inactive":       "the pool is inactive",
	"not_started":    "the contract has not started",
	"ended":          "the pool has ended",
	"not_granted":    "the contract grants no seats",
	"promised":       "all seats are allocated to other pools",
	"reserved":       "the remaining seats are reserved",
	"offered":        "all seats are in use or offered",
	"in_use":         "all seats are in use",
	"other_pools":    "other pools are using the seats",
	"queue":          "the remaining seats are held for a queued request",
	"standby":        "the remaining seats are standby seats of an unreachable or restarted node",
	"overdrawn":      "more seats are in use than the contract grants",
	"share":          "the site's quota is used up",
	"too_small":      "a seat takes more units than the pool has",
	"out_of_service": "seats are out of service",
	"suspended":      "the vendor has suspended the customer",
	"stale":          "the data from the monitored server is stale",
}

// capacityReasons says in words why a pool has less than its definition allows.
var capacityReasons = map[string]string{
	"not_granted":    "the contract grants no more",
	"promised":       "the rest is allocated to other pools",
	"other_pools":    "other pools are using the rest",
	"share":          "the site's quota allows no more",
	"caps":           "the caps of its products allow no more",
	"out_of_service": "the rest is out of service",
}

// LimitedBy says why a capacity is less than the size or the cap. It is empty if it is not.
func LimitedBy(code string) string {
	return cmp.Or(capacityReasons[code], noneFreeReasons[code], Spoken(code))
}

// WhyNone says why a capacity is 0.
func WhyNone(code string) string { return cmp.Or(noneFreeReasons[code], LimitedBy(code)) }

// PoolState describes a pool in words that follow its name. For an active pool that denies checkouts, they give the
// reason (rule P9).
func PoolState(x apiv1.Pool) Code {
	words := strings.Join(stateClauses(x), "; ")
	return Code{string(x.State), either(x.Watch != nil, "is monitored, and ", "") + words}
}

// stateClauses are a pool's first few Refusals, or else its state.
func stateClauses(x apiv1.Pool) []string {
	const maxReasons = 3
	switch reasons := Refusals(x); {
	case x.Watch != nil && x.Watch.Ignored:
		return []string{"is left out by --features"}
	case len(reasons) == 0 && Monitored(x) && x.Watch.NoRoom:
		return []string{"is full: its free seats are too few for a request"}
	case len(reasons) > maxReasons:
		return append(reasons[:maxReasons], "and so on")
	case len(reasons) > 0:
		return reasons
	}
	return []string{map[apiv1.PoolState]string{
		apiv1.PoolStateActive: "is active", apiv1.PoolStateInactive: "is inactive",
		apiv1.PoolStateEnded: "has ended", apiv1.PoolStateDeleting: "is being deleted",
	}[x.State]}
}

// CurrentProducts lists a pool's products, without those that it only keeps for a later purchase (rule P11).
func CurrentProducts(x apiv1.Pool) []PoolProduct {
	return slices.DeleteFunc(ProductsOf(x), func(p PoolProduct) bool { return p.Dropped })
}

// Refusals say of which products an active pool has no free seat, and why, in words that follow its name.
func Refusals(x apiv1.Pool) (list []string) {
	if x.State != apiv1.PoolStateActive {
		return nil
	}
	var reasons []string
	products := map[string][]string{}
	current := CurrentProducts(x)
	for _, p := range current {
		if p.NoneFree == "" {
			continue
		}
		why := WhyNoneFree(p.ProductUse)
		if Taken(p.ProductUse) {
			why = LimitedBy(p.LimitedBy)
		}
		// A full product and a blocked one with the same reason don't share a sentence.
		key := either(Taken(p.ProductUse), "full:", "") + why
		if products[key] == nil {
			reasons = append(reasons, key)
		}
		products[key] = append(products[key], p.Name)
	}
	for _, key := range reasons {
		why, full := strings.CutPrefix(key, "full:")
		all := len(products[key]) == len(current)
		names := Some(products[key])
		what := "can't grant " + either(all, "seats", "seats of "+names)
		if full {
			what = either(all, "is full", "has no free seat of "+names)
		}
		list = append(list, Joined(": ", what, why))
	}
	return list
}

// Stopped warns of an active pool that denies checkouts of a product until an operator or the vendor acts, or
// until other pools have released seats.
func Stopped(x apiv1.Pool) []Warning {
	for _, p := range CurrentProducts(x) {
		if x.State == apiv1.PoolStateActive && slices.Contains([]string{"promised", "not_granted", "share", "overdrawn"}, p.NoneFree) {
			return []Warning{{
				fmt.Sprintf("pool %s can't grant seats of %s: %s", x.Definition.Name, p.Name, WhyNoneFree(p.ProductUse)),
				"Make the contract's other pools smaller, or ask the vendor for more seats.",
			}}
		}
	}
	return nil
}

// Taken reports whether a product has no free seat only because people use those of the pool.
func Taken(x apiv1.ProductUse) bool { return x.NoneFree == "in_use" || x.NoneFree == "offered" }

// Losses says what a change takes from pools. Those that stop come first.
func Losses(all []apiv1.PoolLoss) (lines []string) {
	var rest []string
	for _, x := range all {
		when, unit := "", either(x.Units, "unit", "seat")
		if x.At != nil {
			when = " from " + FirstDay(*x.At)
		}
		has := fmt.Sprintf("%s instead of %d, with %d in use", Count(x.To, unit), x.From, x.Used)
		why := either(x.To == 0, WhyNone(x.Why), LimitedBy(x.Why))
		switch {
		case !x.Stops:
			rest = append(rest, Joined(": ", fmt.Sprintf("Pool %s will shrink for %s%s to %s", x.Pool, x.Product, when, has), why)+".")
		case x.To < x.From:
			stops := fmt.Sprintf("Pool %s will stop granting %s%s", x.Pool, cmp.Or(x.Product, "seats"), when)
			lines = append(lines, Joined(": ", stops, why)+". It will have "+has+".")
		default:
			lines = append(lines, fmt.Sprintf("Pool %s will stop granting %s%s: %s.", x.Pool, x.Product, when, why))
		}
	}
	lines = append(lines, rest...)
	if slices.ContainsFunc(all, func(x apiv1.PoolLoss) bool { return x.Used > 0 && x.Stops && x.Why != "ended" }) {
		lines = append(lines, "Nobody loses a seat at once. Checkouts resume when enough seats have been checked in.")
	}
	return lines
}

// WhyNoneFree says why no seat of a product is free. It is empty if some are.
func WhyNoneFree(x apiv1.ProductUse) string {
	if x.Dropped {
		return "no longer in a contract"
	}
	if x.NoneFree == "in_use" && x.LimitedBy != "" {
		return LimitedBy(x.LimitedBy)
	}
	if x.NoneFree == "in_use" && x.Cost != 0 {
		return "too few units are left"
	}
	return cmp.Or(noneFreeReasons[x.NoneFree], Spoken(x.NoneFree))
}

// WhyPoolGivesNone says why no seat of any product is free. It is empty if some are.
func WhyPoolGivesNone(x apiv1.Pool) string {
	why := ""
	hasProducts := len(CurrentProducts(x)) > 0
	for _, name := range sortedKeys(x.Use.Products) {
		switch productReason := WhyNoneFree(x.Use.Products[name]); {
		case hasProducts && x.Use.Products[name].Dropped:
		case productReason == "":
			return ""
		case why != "" && why != productReason:
			return "the reason differs by product"
		default:
			why = productReason
		}
	}
	return why
}

// FreeOf is the number of a pool's free seats, or empty if the answer has none.
func FreeOf(x apiv1.Pool) string { return freeSeats(x.Use.Free, x.Units != "") }

// freeSeats says that it counts seats if the numbers beside it are units.
func freeSeats(n *uint64, amongUnits bool) string {
	if n != nil && *n > 0 && amongUnits {
		return Count(*n, "seat")
	}
	return Text(valueOr(n, nil))
}

// freeInWords is for the console: the number, or why it is 0.
func freeInWords(free, why string) string { return either(why == "", free, "none: "+why) }
