// Package mutant switches on one of the mutants that e2e/mutation compiles into the state machine.
// It is not a stable API.
package mutant

import (
	"cmp"
	"fmt"
	"os"
	"strconv"
	"sync/atomic"
)

const (
	// Variable is the environment variable that has the number of the mutant to switch on. Numbers begin at 1.
	Variable = "LICET_MUTANT"
	// LogVariable is the environment variable that names a file. The file gets the number of each mutant that the
	// process reaches.
	LogVariable = "LICET_MUTANT_LOG"
	// Limit is more than the highest number of a mutant.
	Limit = 1 << 16
)

var (
	active, _  = strconv.Atoi(os.Getenv(Variable))
	reachLog   = openLog()
	hasReached [Limit]atomic.Bool
)

func openLog() *os.File {
	name := os.Getenv(LogVariable)
	if name == "" {
		return nil
	}
	file, err := os.Create(name)
	if err != nil {
		panic(err)
	}
	return file
}

// On reports whether a mutant is switched on, and logs that it was reached. It is safe for concurrent use.
//
//go:noinline
func On(id int) bool {
	if reachLog != nil && !hasReached[id].Load() {
		hasReached[id].Store(true)
		fmt.Fprintln(reachLog, id)
	}
	return id == active
}

// Compare is cmp.Compare, but the mutant returns tie for equal values. Only equal values count as reaching it.
func Compare[T cmp.Ordered](id, tie int, a, b T) int {
	if a == b && On(id) {
		return tie
	}
	return cmp.Compare(a, b)
}

type integer interface {
	~int | ~int8 | ~int16 | ~int32 | ~int64 | ~uint | ~uint8 | ~uint16 | ~uint32 | ~uint64
}

// Add returns a + b, and a - b in the mutant.
func Add[T integer](id int, a, b T) T {
	if b != 0 && On(id) {
		return a - b
	}
	return a + b
}

// Subtract returns a - b, and a + b in the mutant.
func Subtract[T integer](id int, a, b T) T { return Add(id, a, -b) }

// Number returns n, and n + 1 in the mutant.
func Number[T integer](id int, n T) T {
	if On(id) {
		return n + 1
	}
	return n
}
