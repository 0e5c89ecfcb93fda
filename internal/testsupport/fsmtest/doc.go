// Package fsmtest is the harness for the tests of fsm and of the packages below it. Only tests import it.
//
// A test creates a Replica, which is a whole state machine without Raft, and applies commands to it:
//
//	r := ClaroReplica(t)
//	r.Must(AccountBody(1, "ann", "primary"))
//	r.MustFail(refusals.AccountExists, AccountBody(1, "ann", "primary"))
//
// A function whose name ends in Body only builds a command, and its comment says what that command does. A function
// whose name ends in Replica prepares contracts, instances or pools. The Check functions verify invariants.
//
// Nearly every line of such a test uses the harness, so tests import it with a dot.
package fsmtest
