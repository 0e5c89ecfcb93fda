// Package rules parses the arguments of the rule scripts in e2e/testdata/rules. Its tests run each script twice with
// the commands in vocabulary_test.go: on one state machine, and on a cluster of three nodes under virtual time.
// It is not a stable API.
package rules
