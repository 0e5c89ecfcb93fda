// Package cost counts what frequent requests cost a whole node, in instructions and in allocated bytes. Unlike time,
// those are the same on a busy machine.
//
// All of it is in tests. `make instructions` compares the counts with testdata/costs.txt.
package cost
