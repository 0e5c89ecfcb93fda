package noun

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/humanize"
)

// The API gives two codes for each product of a pool: NoneFree says why no seat is free, and LimitedBy says why the
// capacity is less than the size. Dropped marks a product that no contract grants any more.

// noneFreeReasons explains the API's codes for why a pool can't grant a seat (rule P9).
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

// capacityReasons explains the API's codes for why a pool has fewer seats than its definition allows.
var capacityReasons = map[string]string{
	"not_granted":    "the contract grants no more",
	"promised":       "the rest is allocated to other pools",
	"other_pools":    "other pools are using the rest",
	"share":          "the site's quota allows no more",
	"caps":           "the caps of its products allow no more",
	"out_of_service": "the rest is out of service",
}

// CapacityReason explains why a pool's capacity is less than its size or a product's cap. It returns "" for an
// empty code.
func CapacityReason(code string) string {
	return cmp.Or(capacityReasons[code], noneFreeReasons[code], humanize.CodeToWords(code))
}

// NoCapacityReason says why a capacity is 0. It prefers wording such as "all seats are ..." to "the rest is ...".
func NoCapacityReason(code string) string { return cmp.Or(noneFreeReasons[code], CapacityReason(code)) }

// PoolState describes a pool with a phrase that follows its name, such as "is active". If an active pool
// denies checkouts, the phrase gives the reason (rule P9).
func PoolState(pool apiv1.Pool) Code {
	words := strings.Join(stateClauses(pool), "; ")
	if pool.Watch != nil {
		words = "is monitored, and " + words
	}
	return Code{string(pool.State), words}
}

// stateClauses returns the first few reasons why a pool denies checkouts, or else its state.
func stateClauses(pool apiv1.Pool) []string {
	const maxReasons = 3
	switch reasons := DenialReasons(pool); {
	case pool.Watch != nil && pool.Watch.Ignored:
		return []string{"is left out by --features"}
	case len(reasons) == 0 && IsMonitored(pool) && pool.Watch.NoRoom:
		return []string{"is full: its free seats are too few for a request"}
	case len(reasons) > maxReasons:
		return append(reasons[:maxReasons], "and so on")
	case len(reasons) > 0:
		return reasons
	}
	phrases := map[apiv1.PoolState]string{
		apiv1.PoolStateActive: "is active", apiv1.PoolStateInactive: "is inactive",
		apiv1.PoolStateEnded: "has ended", apiv1.PoolStateDeleting: "is being deleted",
	}
	return []string{phrases[pool.State]}
}

// CurrentProducts lists a pool's products, without those that no contract grants any more (rule P11).
func CurrentProducts(pool apiv1.Pool) []PoolProduct {
	return slices.DeleteFunc(ProductsOf(pool), func(p PoolProduct) bool { return p.Dropped })
}

// DenialReasons explains which products of an active pool have no free seat, and why. Each phrase follows the
// pool's name, and covers all products with the same cause.
func DenialReasons(pool apiv1.Pool) (list []string) {
	if pool.State != apiv1.PoolStateActive {
		return nil
	}
	if reason := closureOf(pool); reason != "" {
		return []string{"is out of service: " + reason}
	}
	var causes []denialCause
	products := map[denialCause][]string{}
	current := CurrentProducts(pool)
	for _, p := range current {
		if p.NoneFree == "" {
			continue
		}
		cause := denialCause{full: IsFull(p.ProductUse), reason: NoneFreeReason(p.ProductUse)}
		if cause.full {
			// "Is full" needs no explanation, unless the capacity is reduced.
			cause.reason = CapacityReason(p.LimitedBy)
		}
		if products[cause] == nil {
			causes = append(causes, cause)
		}
		products[cause] = append(products[cause], p.Name)
	}
	for _, cause := range causes {
		list = append(list, cause.describe(products[cause], len(products[cause]) == len(current)))
	}
	return list
}

// denialCause is why a product has no free seat.
type denialCause struct {
	full   bool // all of its seats are in use or offered
	reason string
}

func (c denialCause) describe(products []string, wholePool bool) string {
	var state string
	switch {
	case c.full && wholePool:
		state = "is full"
	case c.full:
		state = "has no free seat of " + humanize.AbbreviateList(products)
	case wholePool:
		state = "can't grant seats"
	default:
		state = "can't grant seats of " + humanize.AbbreviateList(products)
	}
	return humanize.JoinNonEmpty(": ", state, c.reason)
}

// StoppedPoolWarnings warns of an active pool that denies checkouts of a product until an operator or the vendor
// acts, or until other pools have released seats.
func StoppedPoolWarnings(pool apiv1.Pool) []Warning {
	lastingCauses := []string{"promised", "not_granted", "share", "overdrawn"}
	next := "Make the contract's other pools smaller, or ask the vendor for more seats."
	if pool.SoldTo != "" {
		// A customer who has no seats at present is ordinary business.
		lastingCauses = []string{"promised", "share", "overdrawn"}
		next = "Free some of the customer's seats, make their other pools smaller, or sell them more seats."
	}
	for _, p := range CurrentProducts(pool) {
		if pool.State == apiv1.PoolStateActive && slices.Contains(lastingCauses, p.NoneFree) {
			return []Warning{{
				fmt.Sprintf("pool %s can't grant seats of %s: %s",
					pool.Definition.Name, p.Name, NoneFreeReason(p.ProductUse)),
				next,
			}}
		}
	}
	return nil
}

// OversizedPoolWarnings warns of a shared pool whose size is above what its contract grants, as after a reduction. A
// pool that isn't shared makes its contract over-allocated instead.
func OversizedPoolWarnings(pool apiv1.Pool) []Warning {
	d, capacity := pool.Definition, PoolCapacity(pool)
	isOversized := pool.Use.LimitedBy == "not_granted" && capacity > 0 && capacity < d.Size
	// The size of a pool with several contracts may be meant for a time when all of them are in force.
	if !isOversized || !d.Shared || FollowsContracts(d) || len(d.MoreContracts) > 0 {
		return nil
	}
	return []Warning{{
		fmt.Sprintf("pool %s has a size of %d, but contract %s grants only %s",
			d.Name, d.Size, d.Contract, humanize.Plural(capacity, UnitName(pool))),
		"Unless the contract will grow again, run `licet pool update " + d.Name + " --follow`.",
	}}
}

// IsFull reports whether all of a product's seats in the pool are in use, or offered to queued requests.
func IsFull(use apiv1.ProductUse) bool { return use.NoneFree == "in_use" || use.NoneFree == "offered" }

// DescribeLosses describes the capacity that pools lose through a change. Pools that stop granting seats come
// first.
func DescribeLosses(losses []apiv1.PoolLoss) []string {
	var stopping, shrinking, notes []string
	for _, loss := range losses {
		if !loss.Stops {
			shrinking = append(shrinking, describeLoss(loss))
			continue
		}
		stopping = append(stopping, describeLoss(loss))
		if loss.Used > 0 && loss.Why != "ended" {
			notes = []string{"Nobody loses a seat at once. Checkouts resume when enough seats have been checked in."}
		}
	}
	return slices.Concat(stopping, shrinking, notes)
}

// describeLoss says that a pool will shrink, stop granting seats, or both. From and To are its old and new capacity.
func describeLoss(loss apiv1.PoolLoss) string {
	start := ""
	if loss.At != nil {
		start = " from " + humanize.FirstDay(*loss.At)
	}
	reason := CapacityReason(loss.Why)
	if loss.To == 0 {
		reason = NoCapacityReason(loss.Why)
	}
	capacity := fmt.Sprintf("%s instead of %d, with %d in use",
		humanize.Plural(loss.To, seatOrUnit(loss.Units)), loss.From, loss.Used)
	switch {
	case !loss.Stops:
		effect := fmt.Sprintf("Pool %s will shrink for %s%s to %s", loss.Pool, loss.Product, start, capacity)
		return humanize.JoinNonEmpty(": ", effect, reason) + "."
	case loss.To < loss.From:
		effect := fmt.Sprintf("Pool %s will stop granting %s%s", loss.Pool, cmp.Or(loss.Product, "seats"), start)
		return humanize.JoinNonEmpty(": ", effect, reason) + ". It will have " + capacity + "."
	}
	return fmt.Sprintf("Pool %s will stop granting %s%s: %s.", loss.Pool, loss.Product, start, reason)
}

// NoneFreeReason says why no seat of a product is free. It is empty if some are.
func NoneFreeReason(use apiv1.ProductUse) string {
	switch {
	case use.Dropped:
		return "no longer in a contract"
	case use.Counted && use.NoneFree == "":
		return "sold by uses"
	case use.NoneFree == "in_use" && use.Lingering > 0:
		return humanize.Plural(use.Lingering, "seat") + " lingering after check-in"
	case use.NoneFree == "in_use" && use.LimitedBy != "":
		return CapacityReason(use.LimitedBy)
	case use.NoneFree == "in_use" && use.Cost != 0: // the pool counts units
		return "too few units are left"
	}
	return cmp.Or(noneFreeReasons[use.NoneFree], humanize.CodeToWords(use.NoneFree))
}

// PoolNoneFreeReason says why no seat of any product is free. It is empty if some are.
func PoolNoneFreeReason(pool apiv1.Pool) string {
	commonReason := ""
	hasProducts := len(CurrentProducts(pool)) > 0
	for _, name := range slices.Sorted(maps.Keys(pool.Use.Products)) {
		use := pool.Use.Products[name]
		if use.Dropped && hasProducts {
			continue // a dropped product matters only if the pool has no others
		}
		productReason := NoneFreeReason(use)
		switch {
		case productReason == "":
			return ""
		case commonReason != "" && commonReason != productReason:
			commonReason = "the reason differs by product"
		default:
			commonReason = productReason
		}
	}
	return commonReason
}

// FormatFreeSeats formats the largest number of free seats of any one product, which is what scripts get. It returns ""
// if the API's response lacks the number.
func FormatFreeSeats(pool apiv1.Pool) string { return formatFreeCount(pool.Use.Free, pool.Units != "") }

// DescribeFreeSeats is FormatFreeSeats for people. If no single product can have all the room that the pool has left,
// one number would hide free seats, so it lists those of each product, as in "17 cad, 7 cam".
func DescribeFreeSeats(pool apiv1.Pool) string {
	byProduct := map[string]uint64{}
	taken := pool.Use.Used + pool.Use.Offered
	var most uint64 // in units, if the pool counts units
	for name, use := range pool.Use.Products {
		taken += use.Reserved
		if orZero(use.Free) > 0 {
			byProduct[name] = *use.Free
			most = max(most, *use.Free*cmp.Or(use.Cost, 1))
		}
	}
	if len(byProduct) < 2 || taken+most >= PoolCapacity(pool) {
		return FormatFreeSeats(pool)
	}
	return humanize.AbbreviateList(formatCounts(byProduct))
}

// formatFreeCount formats a number of free seats. It adds the word "seats" if the numbers beside it count units.
func formatFreeCount(n *uint64, amongUnits bool) string {
	if orZero(n) > 0 && amongUnits {
		return humanize.Plural(*n, "seat")
	}
	return FormatValue(ValueOr(n, nil))
}
