// Package groups stores the groups that a pool's access rules can name. [Who] is any such selection of users, hosts and
// networks. Package pools matches it with a request, and package seats updates the pools after a change.
// [State.SetGroup] and [State.DeleteGroup] are its operations. It is not a stable API.
package groups
