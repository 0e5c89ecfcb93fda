package desktop

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// Suppose that the vendors acme and globex both sell a product "cad". A request for acme's cad must not use or replace
// a seat of globex's. This file tells such seats apart among the entries: the leases and borrowed seats (borrows) that
// are stored on this desktop.
//
// A request can identify its vendor in two ways. Before entries get here, filterByProduct has dropped those that fail
// an offline check, but it can't check them all:
//
//	the request has                       already checked                  still in doubt
//	Checkout.Vendor, the vendor's name    entries that record a vendor     entries that record none
//	VendorKeys, the vendor's public keys  borrows, which have a signature  ordinary leases
//
// Every entry records its pool, and a pool has one vendor. So asking the cluster for acme's pools settles the doubt.

// filterByVendor drops the entries of other vendors. It asks the cluster only if an entry is in doubt. If the cluster
// doesn't respond or rejects the API token, it returns all entries with the error.
func (r Request) filterByVendor(
	ctx context.Context, c *client.Client, entries []Entry, options ...client.ReadOption,
) ([]Entry, error) {
	if !slices.ContainsFunc(entries, func(e Entry) bool { return !r.isKnownToMatchVendor(e) }) {
		return entries, nil
	}
	pools, err := poolsFor(ctx, c, r.Checkout, r.Checkout.Vendor, options...)
	if isInconclusive(err) {
		return entries, err
	}
	// Any other error means that the cluster has no pool for this request, so all doubtful entries are dropped.
	ofOtherVendor := func(e Entry) bool { return !r.isKnownToMatchVendor(e) && !slices.Contains(pools, e.Lease.Pool) }
	return slices.DeleteFunc(entries, ofOtherVendor), nil
}

// isKnownToMatchVendor reports whether an entry's vendor has already been checked (see the table above). It compares
// nothing, because an entry that failed the check would not be here. False means "still in doubt".
func (r Request) isKnownToMatchVendor(e Entry) bool {
	if r.Checkout.Pool != "" {
		return true // the pool determines the vendor
	}
	nameChecked := r.Checkout.Vendor == "" || e.Vendor != ""
	keysChecked := r.VendorKeys == nil || e.Lease.Borrow
	return nameChecked && keysChecked
}

// checkSingleVendor fails if the entries might mix acme's cad with globex's: they come from several pools, and the
// cluster finds the request's product ambiguous. It ignores other errors, which don't show an ambiguity.
func (r Request) checkSingleVendor(ctx context.Context, c *client.Client, entries []Entry) error {
	inOtherPool := func(e Entry) bool { return e.Lease.Pool != entries[0].Lease.Pool }
	if r.VendorKeys != nil || !slices.ContainsFunc(entries, inOtherPool) {
		return nil
	}
	if _, err := poolsFor(ctx, c, r.Checkout, r.Checkout.Vendor); client.CodeOf(err) == apiv1.CodeProductAmbiguous {
		return err
	}
	return nil
}

// poolsFor returns the pools among which the cluster would choose for a user and product (rule K8), whatever else the
// checkout asks for. vendor may be empty. Explain checks nothing out. It also sends the vendor keys that c was created
// with, so the result respects those too.
func poolsFor(
	ctx context.Context, c *client.Client, checkout apiv1.Checkout, vendor string, options ...client.ReadOption,
) (pools []string, err error) {
	checkout = apiv1.Checkout{
		Product: checkout.Product,
		User:    checkout.User,
		Client:  checkout.Client,
		Groups:  checkout.Groups,
		Vendor:  vendor,
	}
	explanation, err := c.Explain(ctx, checkout, options...)
	if err != nil {
		return nil, err
	}
	for _, p := range explanation.Value.Pools {
		pools = append(pools, p.Pool)
	}
	return pools, nil
}

// lookUpAndSaveVendor stores a borrow's vendor if several vendors have a product of the same name, because the cluster
// can't be asked later, while offline.
func (s Store) lookUpAndSaveVendor(ctx context.Context, c *client.Client, r Request, e Entry) {
	if e.Vendor != "" {
		return
	}
	// Ask without a vendor. If the product is ambiguous, the denial lists the vendors, and one of them has the pool.
	var denial *client.Error
	_, err := poolsFor(ctx, c, r.Checkout, "")
	if !errors.As(err, &denial) || denial.Code != apiv1.CodeProductAmbiguous {
		return
	}
	for vendor := range strings.SplitSeq(denial.Facts["vendors"].String(), ", ") {
		e.Vendor = vendor
		if pools, _ := poolsFor(ctx, c, r.Checkout, e.Vendor); slices.Contains(pools, e.Lease.Pool) {
			const takeLock = false   // the lock would show that a running process holds the entry
			_ = s.save(&e, takeLock) // the borrow also works without its vendor
			return
		}
	}
}
