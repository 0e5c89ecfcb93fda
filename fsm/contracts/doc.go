// Package contracts is the part of the state machine that knows who has bought what from whom. It is not a stable API.
//
// Its main types are the rows of its tables:
//
//   - A [VendorRow] is a vendor, with the keys that sign its contracts (vendor.go, vendor_key.go).
//   - A [Contract] is a verified contract document, which grants seats and named users (contract.go). The table
//     holds the revision in force, and later revisions wait behind it in the list Contract.Next (revision.go).
//     A binding ties a contract to one cluster, so that programs can verify their seats (vendor_key.go).
//   - A [Timeline] is derived from contracts, and says how much they grant at each time (timeline.go).
//   - A [SiteQuota] is one site's quota of a contract (site_quota.go).
//   - A [Customer] is a hosted customer, which the cluster isolates from the others and
//     limits with quotas (customer.go).
//
// The state names a contract by its key, which is VENDOR:ID, or the bare id for the cluster's first vendor. A pool
// of shared resources, such as test rigs, has an unsigned contract of the vendor "own" (contract.go).
//
// [Tables] answers queries, and [State] changes the tables. Loading a contract also affects pools and instances,
// so that command is in package fsm. Start reading at contract.go, and then follow putContract of package fsm
// through revision.go.
package contracts
