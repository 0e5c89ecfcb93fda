package auditfile

import (
	"cmp"
	"slices"
)

// Ranges is a set of numbers, such as those of audit entries. Its ranges ascend, and neither overlap nor touch.
type Ranges []Gap

// Union returns the numbers that are in any of some ranges. It ignores a range that ends before it begins.
func Union(ranges ...Gap) (set Ranges) {
	byStart := func(a, b Gap) int { return cmp.Compare(a.From, b.From) }
	for _, r := range slices.SortedFunc(slices.Values(ranges), byStart) {
		switch last := len(set) - 1; {
		case r.To < r.From:
		case last >= 0 && max(r.From, 1)-1 <= set[last].To:
			set[last].To = max(set[last].To, r.To)
		default:
			set = append(set, Gap{From: r.From, To: r.To})
		}
	}
	return set
}

// Without returns the numbers that are not in removed.
func (set Ranges) Without(removed Ranges) (rest Ranges) {
next:
	for _, r := range set {
		for _, hole := range removed {
			if hole.To < r.From || hole.From > r.To {
				continue
			}
			if hole.From > r.From {
				rest = append(rest, Gap{From: r.From, To: hole.From - 1})
			}
			if hole.To >= r.To {
				continue next
			}
			r.From = hole.To + 1
		}
		rest = append(rest, r)
	}
	return rest
}

// Within returns the numbers that are also in other.
func (set Ranges) Within(other Ranges) Ranges { return set.Without(set.Without(other)) }

// Has reports whether a number is in the set.
func (set Ranges) Has(n uint64) bool {
	return slices.ContainsFunc(set, func(r Gap) bool { return r.From <= n && n <= r.To })
}

// Count returns how many numbers the set has.
func (set Ranges) Count() (n uint64) {
	for _, r := range set {
		n += r.To - r.From + 1
	}
	return n
}
