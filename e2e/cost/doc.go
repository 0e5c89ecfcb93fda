// Package cost counts what requests cost a whole node. Unlike times, counts are the same on a busy machine.
// It is not a stable API.
//
// All of it is in tests. `make instructions` compares the instructions and allocated bytes of frequent requests with
// testdata/costs.txt. `make growth` counts the steps of requests in a small and a large company, and compares their
// growth with what testdata/growth.txt declares.
package cost
