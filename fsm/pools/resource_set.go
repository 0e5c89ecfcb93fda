package pools

import (
	"math/bits"
	"slices"
)

// ResourceSet is an immutable set of the numbers of a pool's resources. It is a bitmap without its empty words.
type ResourceSet []resourceWord

// resourceWord has a bit for each of 64 numbers.
type resourceWord struct {
	first uint32
	bits  uint64
}

// SetOf returns the set of some numbers.
func SetOf(numbers ...uint32) (set ResourceSet) {
	if !slices.IsSorted(numbers) {
		numbers = slices.Sorted(slices.Values(numbers))
	}
	for _, n := range numbers {
		set = set.withLast(n)
	}
	return set
}

// withLast adds the highest number so far to a set that is being built.
func (a ResourceSet) withLast(n uint32) ResourceSet {
	if len(a) == 0 || a[len(a)-1].first != n-n%64 {
		a = append(a, resourceWord{first: n - n%64})
	}
	a[len(a)-1].bits |= 1 << (n % 64)
	return a
}

// setUpTo returns the numbers from 1 to last.
func setUpTo(last uint32) (set ResourceSet) {
	for first := uint32(0); first <= last; first += 64 {
		set = append(set, resourceWord{first, 1<<min(last+1-first, 64) - 1})
	}
	return set.Without(SetOf(0))
}

// And returns the numbers that are in both sets.
func (a ResourceSet) And(b ResourceSet) ResourceSet {
	return a.combine(b, func(x, y uint64) uint64 { return x & y })
}

// Or returns the numbers that are in either set.
func (a ResourceSet) Or(b ResourceSet) ResourceSet {
	return a.combine(b, func(x, y uint64) uint64 { return x | y })
}

// Without returns the numbers that are not in b.
func (a ResourceSet) Without(b ResourceSet) ResourceSet {
	if len(b) == 0 {
		return a
	}
	return a.combine(b, func(x, y uint64) uint64 { return x &^ y })
}

func (a ResourceSet) combine(b ResourceSet, operation func(x, y uint64) uint64) (set ResourceSet) {
	for len(a)+len(b) > 0 {
		var x, y resourceWord
		takesA := len(b) == 0 || len(a) > 0 && a[0].first <= b[0].first
		takesB := len(a) == 0 || len(b) > 0 && b[0].first <= a[0].first
		if takesA {
			x, a = a[0], a[1:]
		}
		if takesB {
			y, b = b[0], b[1:]
		}

		if word := operation(x.bits, y.bits); word != 0 {
			if set == nil {
				set = make(ResourceSet, 0, 1+max(len(a), len(b)))
			}
			set = append(set, resourceWord{max(x.first, y.first), word})
		}
	}
	return set
}

// Has reports whether a number is in the set.
func (a ResourceSet) Has(n uint32) bool {
	return slices.ContainsFunc(a, func(x resourceWord) bool { return x.first == n-n%64 && x.bits>>(n%64)&1 == 1 })
}

// Len counts the numbers.
func (a ResourceSet) Len() (n uint64) {
	for _, x := range a {
		n += uint64(bits.OnesCount64(x.bits)) //nolint:gosec // G115: at most 64
	}
	return n
}

// Numbers yields the numbers in ascending order.
func (a ResourceSet) Numbers(yield func(uint32) bool) {
	for _, x := range a {
		for ; x.bits != 0; x.bits &= x.bits - 1 {
			if !yield(x.first + uint32(bits.TrailingZeros64(x.bits))) { //nolint:gosec // G115: below 64
				return
			}
		}
	}
}
