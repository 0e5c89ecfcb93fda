// Package calc has the arithmetic on times and seat counts that the stages of a report share.
package calc

// Mask48 keeps the low 48 bits of a number. Any real time or quantity fits, and the result converts safely to int64.
const Mask48 = 1<<48 - 1

// OneIf returns 1 if a condition is true, and 0 otherwise.
func OneIf(condition bool) uint64 {
	if condition {
		return 1
	}
	return 0
}

// SignedDiff returns a-b, which may be negative.
func SignedDiff(a, b uint64) int64 { return int64(a&Mask48) - int64(b&Mask48) }

// SubOrZero returns a-b, or 0 if b is greater.
func SubOrZero(a, b uint64) uint64 { return a - min(a, b) }
