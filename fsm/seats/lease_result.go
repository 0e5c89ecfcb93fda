package seats

import (
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// This file builds what a successful checkout returns. A borrow is a lease for offline use.

// grantResult is the result for the new lease of a request. HasValues says whether a contract may have custom
// values for the program (rule C8). If it is false, the API saves looking them up.
func (r *Request) grantResult(l *Lease) fsmpb.Result {
	status := r.Tables.leaseStatus(r.pool, l)
	status.HasValues = len(r.contract.Doc.Terms[r.Ask.Product].Values) > 0 || len(r.pool.MoreContracts) > 0
	if r.foundOwnBorrow || r.movesBorrow {
		// The new borrow replaces one that the user already had, on this machine or another.
		status.Replaced = r.replacedLeases[0].ID
		status.Moved = r.movesBorrow
	}
	return &fsmpb.Outcome_Lease{Lease: status}
}

// BorrowToken returns the unsigned content of a borrow's token (rule K4).
func BorrowToken(cluster string, status *fsmpb.LeaseStatus) *signed.Borrow {
	l := status.Lease
	return &signed.Borrow{
		Cluster: cluster, Lease: l.Id, Pool: l.Pool, Product: l.Product, User: l.User, Client: l.Client, Count: l.Count,
		Issued: time.UnixMilli(l.SinceMs).UTC().Truncate(time.Second),
		Expiry: time.UnixMilli(status.EndsMs).UTC().Truncate(time.Second),
	}
}
