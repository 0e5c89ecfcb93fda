package desktop

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// Before a user borrows a seat for offline use, this file finds the seats that they already have on this computer. The
// Store has an Entry for each earlier borrow, and for the lease of each running program.

// findClusterBorrows returns the request's borrows, including those that its cluster granted under other addresses.
// If the request names no user, it fills one in.
func (s Store) findClusterBorrows(ctx context.Context, c *client.Client, r *Request) ([]Entry, error) {
	s.updateBorrowEndpoints(ctx, c, *r)
	if r.UserOmitted {
		r.Checkout.User = s.defaultUser(*r)
	}
	found, err := r.filterByVendor(ctx, c, s.borrows(*r))
	if err != nil {
		return nil, err
	}
	if r.onlyExtend && len(found) == 0 {
		return nil, r.notBorrowedError()
	}
	return found, r.checkSingleVendor(ctx, c, found)
}

// updateBorrowEndpoints finds the stored borrows that c's cluster granted under other addresses, and saves them with
// the present addresses. It recognises the cluster by its signing keys.
func (s Store) updateBorrowEndpoints(ctx context.Context, c *client.Client, r Request) {
	anyCluster := r
	anyCluster.Endpoints = nil
	for _, e := range s.productEntries(anyCluster) {
		if !e.Lease.Borrow || e.IsFromCluster(c.Endpoints()) || time.Now().After(e.Lease.Ends) {
			continue
		}
		briefCtx, cancel := context.WithTimeout(ctx, optionalQueryTimeout)
		keys, err := c.Keys(briefCtx)
		cancel()
		isKnown := func(k apiv1.PublicKey) bool { return strings.Contains(e.ClusterKeysPEM, k.Pem) }
		if err == nil && slices.ContainsFunc(keys.Value.SigningKeys, isKnown) {
			e.Endpoints = c.Endpoints()
			const withLock = false
			_ = s.save(&e, withLock) // on failure, the borrow still looks like another cluster's
		}
	}
}

// candidatesForReplacement lists the entries that a new borrow may replace, in order of preference: the given borrows,
// and then the leases of running programs.
func (s Store) candidatesForReplacement(
	ctx context.Context, c *client.Client, r Request, borrows []Entry,
) ([]Entry, error) {
	runningLeases, err := r.filterByVendor(ctx, c, s.replaceableLeases(r))
	if err != nil {
		return nil, err
	}
	candidates := slices.Concat(borrows, runningLeases)
	return candidates, r.checkSingleVendor(ctx, c, candidates)
}

// largestRunningCount returns how many seats the largest of the user's running programs has.
func (s Store) largestRunningCount(r Request) (largest uint64) {
	for _, e := range s.replaceableLeases(r) {
		if r.isKnownToMatchVendor(e) && !e.isAbandoned() {
			largest = max(largest, e.Lease.Count)
		}
	}
	return largest
}

// isMetBy reports whether a borrow has enough seats and days for the request. A request for the longest period is never
// met, because only the cluster knows that period.
func (r Request) isMetBy(e Entry) bool {
	b, err := r.verifier(e).VerifyBorrow(e.borrowText())
	if err != nil || r.wantsOtherResource(e) {
		return false
	}
	return b.Count >= r.Checkout.Count && r.Checkout.BorrowDays != client.Longest &&
		r.IsLongEnough(time.Until(b.Expiry))
}

// IsLongEnough reports whether a time covers the days that were asked for, give or take an hour.
func (r Request) IsLongEnough(lasts time.Duration) bool {
	return lasts > time.Duration(r.Checkout.BorrowDays)*day-time.Hour
}
