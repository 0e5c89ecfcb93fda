// Package tokens is the part of the state machine that stores API tokens. They have nothing to do with project
// tokens, which belong to packages leases and queue. It is not a stable API.
//
// A [Token] gives its holder a role within a scope, both of which package roles defines. The state stores only the
// hash of a token's secret. A token for a person has no secret, and gives its role to whoever signs in with that
// person's company account. A client token can also limit how many leases and tickets its holder has at once.
//
// A revoked token moves to a second table, so that the audit trail can still say whose it was (rule R1). The last
// operator token that never expires can't be revoked, because the operators would be locked out.
//
// [Tables] holds the rows and answers queries, and [State] applies commands. The commands that create and change a
// token are in package fsm, because a scope can name pools and instances, which this package doesn't know.
//
// Start with token.go, and then read revoked.go and buyer.go.
package tokens
