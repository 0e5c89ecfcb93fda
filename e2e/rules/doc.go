// Package rules reads the arguments of the rule scripts in e2e/testdata/rules. Its tests play each script twice with
// the words of vocabulary_test.go: on one state machine, and on a cluster of three nodes under virtual time.
package rules
