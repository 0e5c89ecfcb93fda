package desktop

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// Several vendors may have a product of the same name. An Entry, which is a lease or a borrowed seat stored on this
// desktop, doesn't always record its vendor. This file then asks the cluster which pools belong to the vendor, and
// compares them with the entry's pool.

// filterByVendor drops the entries of other vendors. It asks the cluster only if it is in doubt.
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

// isKnownToMatchVendor reports whether an entry from productEntries certainly belongs to the request's vendor. False
// means "unknown", because productEntries has already dropped the entries that certainly belong to another vendor.
func (r Request) isKnownToMatchVendor(e Entry) bool {
	if r.Checkout.Pool != "" {
		return true // the pool determines the vendor
	}
	// filterByProduct can compare a vendor's name only if the entry has one, and verify keys only for a borrow.
	nameChecked := r.Checkout.Vendor == "" || e.Vendor != ""
	keysChecked := r.VendorKeys == nil || e.Lease.Borrow
	return nameChecked && keysChecked
}

// checkSingleVendor fails if the entries come from several pools, and the request doesn't say which vendor it means.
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

// poolsFor returns the pools among which the cluster would choose (rule K8).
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
			const takeLock = false
			_ = s.save(&e, takeLock) // the borrow also works without its vendor
			return
		}
	}
}
