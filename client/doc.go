// Package client is the Go client for the HTTP API of licet, a clustered floating-license server.
//
// Create one [Client] with [New], and share it:
//
//	c, err := client.New(client.Options{
//		Endpoints: []string{"https://bordeaux:7001", "https://lyon:7001", "https://paris:7001"},
//		Token:     token,
//		CA:        authority,
//	})
//	...
//	created, err := c.CreateInstance(ctx, "acme-2026", "bordeaux", apiv1.Quantities{"primary": 15})
//	if client.CodeOf(err) == apiv1.CodeContractExhausted { ... }
//	store(created.Value.Serial, created.Value.Key)
//
// # Licensing a program
//
// For floating licenses, call [Client.Hold]. It checks out a [Seat] and renews it until you close
// it. For named-user licenses, use a [Roster] if the cluster manages the users, or a [Headcount] if
// the application does. The API calls a named user an account. A [Verifier] checks license keys and
// borrow tokens offline.
//
// # Failover and retries
//
// A Client knows the addresses of some or all nodes, and sends each request to the node that
// responded last. If that node is down, slow or without a leader, the client tries the next one.
// It learns of nodes that join or leave the cluster; see [Options.Endpoints].
// Reads are retried freely. Every write gets a request id (the Idempotency-Key header) and keeps it
// for all attempts, so the cluster applies it at most once (rule E1). If the client can't learn a
// write's outcome in time, it reports the code outcome_unknown and never a failure (rule E2). Send
// the write again with the same id; see [WithRequestID].
//
// # Errors and lists
//
// A failed call returns an [*Error] with a stable code; see [CodeOf]. Lists are paginated. The
// methods whose names begin with All return iterators over all pages.
//
// References such as "rule E1" point to the Rules page of the manual, which specifies the exact
// behaviour.
package client
