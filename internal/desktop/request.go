package desktop

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// Request says which seats are meant.
type Request struct {
	Ask apiv1.Checkout
	// VendorKeys are as in client.Options. With them, only this vendor's seats count.
	VendorKeys []byte
	// Endpoints identify the cluster. For borrows, the vendor keys identify it too. Nil means any cluster.
	Endpoints []string
	// Child says that the program knows at once that it has no seat if this process dies.
	Child bool
	// UserUnsaid is true if the person who asks gave no user name, so that Ask has their login instead.
	UserUnsaid bool
	// Offline says that there is no connection file, so that only a borrow can serve.
	Offline bool
	// Waits is called when a job waits for a borrowed seat that another job has. Without it, the job asks the cluster.
	Waits func()
	// onlyExtend says that a borrow may only extend a stored one, because the user may have returned theirs meanwhile.
	onlyExtend bool
}

func (e Entry) borrowText() string { return client.BorrowText(e.Lease) }

func (r Request) verifier(e Entry) *client.Verifier {
	trusted := r.VendorKeys
	if trusted == nil {
		trusted = []byte(e.Keys)
	}
	keys, _ := client.ParsePublicKeys(trusted) // without keys, the Verifier refuses
	v := &client.Verifier{Keys: keys, User: r.Ask.User, Client: r.Ask.Client, Mark: client.FileMark(e.markPath())}
	if r.matchesOwner(e) {
		v.User, v.Client = e.Lease.User, e.Lease.Client
	}
	v.Fingerprint = e.fingerprint(r.Ask.Product)
	return v
}

// productEntries returns all users' entries for the request's product, the newest first. Borrows are genuine,
// but may have ended.
func (s Store) productEntries(r Request) []Entry { return r.filterByProduct(s.All()) }

func (r Request) filterByProduct(entries []Entry) (found []Entry) {
	for _, e := range slices.Backward(entries) {
		if e.Lease.Product != r.Ask.Product || r.Ask.Vendor != "" && e.Vendor != "" && e.Vendor != r.Ask.Vendor ||
			(r.VendorKeys == nil || !e.Lease.Borrow) && r.Endpoints != nil && !e.Of(r.Endpoints) {
			continue
		}
		e.signed, _ = r.verifier(e).VerifyBorrow(e.borrowText())
		if e.signed != nil || !e.Lease.Borrow {
			found = append(found, e)
		}
	}
	return found
}

func (r Request) matches(e Entry) bool { return r.matchesPool(e) && r.matchesOwner(e) }

func (r Request) matchesPool(e Entry) bool { return r.Ask.Pool == "" || e.Lease.Pool == r.Ask.Pool }

// borrows returns the borrows of the request's product, pool, user and machine.
func (s Store) borrows(r Request) []Entry { return r.borrowsIn(s.All()) }

func (r Request) borrowsIn(entries []Entry) []Entry {
	// Verifying is the slow part, so it comes last.
	entries = slices.DeleteFunc(entries, func(e Entry) bool { return !e.Lease.Borrow || !r.matchesPool(e) })
	return slices.DeleteFunc(r.filterByProduct(entries), func(e Entry) bool { return !r.matchesOwner(e) })
}

// EndpointsOf returns the cluster's addresses from the request's newest borrow, even if that doesn't serve, or nil.
func (s Store) EndpointsOf(r Request) []string {
	if found := s.borrows(r); len(found) > 0 {
		return found[0].Endpoints
	}
	return nil
}

// replaceableLeases is like borrows, for the ordinary leases whose place another may take. It leaves out the shared resources of a
// licet-seat that has died, because its application may still be using them.
func (s Store) replaceableLeases(r Request) []Entry {
	return slices.DeleteFunc(s.productEntries(r), func(e Entry) bool {
		return !e.Follows || !r.matches(e) || e.Lease.SeatNumbers != nil && e.isAbandoned()
	})
}

// isOfVendor reports whether an entry from ofProduct is sure to be of the vendor that is meant.
func (r Request) isOfVendor(e Entry) bool {
	return r.Ask.Pool != "" || (r.Ask.Vendor == "" || e.Vendor != "") && (r.VendorKeys == nil || e.Lease.Borrow)
}

// filterByVendor drops the entries of other vendors. It asks the cluster only if it is in doubt.
func (r Request) filterByVendor(
	ctx context.Context, c *client.Client, entries []Entry, options ...client.ReadOption,
) ([]Entry, error) {
	if !slices.ContainsFunc(entries, func(e Entry) bool { return !r.isOfVendor(e) }) {
		return entries, nil
	}
	pools, err := poolsFor(ctx, c, r.Ask, r.Ask.Vendor, options...)
	if isInconclusive(err) {
		return entries, err
	}
	return slices.DeleteFunc(entries, func(e Entry) bool { return !r.isOfVendor(e) && !slices.Contains(pools, e.Lease.Pool) }), nil
}

// checkSingleVendor refuses a request that leaves open which of two vendors' seats it means.
func (r Request) checkSingleVendor(ctx context.Context, c *client.Client, entries []Entry) error {
	if r.VendorKeys != nil || !slices.ContainsFunc(entries, func(e Entry) bool { return e.Lease.Pool != entries[0].Lease.Pool }) {
		return nil
	}
	if _, err := poolsFor(ctx, c, r.Ask, r.Ask.Vendor); client.CodeOf(err) == apiv1.CodeProductAmbiguous {
		return err
	}
	return nil
}

// defaultUser returns whom a person means who names no user. That is the login of the request, unless only
// a program has the product here, and knows the person by another name.
func (s Store) defaultUser(r Request) string {
	login := r.Ask.User
	others := map[string]bool{}
	for _, e := range s.productEntries(r) {
		if e.Lease.Borrow && time.Now().After(e.Lease.Ends) || !e.Lease.Borrow && (!e.Follows || e.isAbandoned()) {
			continue
		}
		r.Ask.User = login
		if r.matches(e) {
			return login
		}
		r.Ask.User = e.Lease.User
		if e.Own && r.matches(e) {
			others[e.Lease.User] = true
		}
	}
	if len(others) != 1 {
		return login
	}
	return slices.Collect(maps.Keys(others))[0]
}

// poolsFor returns the pools among which the cluster would choose (rule K8).
func poolsFor(
	ctx context.Context, c *client.Client, ask apiv1.Checkout, vendor string, options ...client.ReadOption,
) (pools []string, err error) {
	ask = apiv1.Checkout{Product: ask.Product, User: ask.User, Client: ask.Client, Groups: ask.Groups, Vendor: vendor}
	a, err := c.Explain(ctx, ask, options...)
	if err != nil {
		return nil, err
	}
	for _, p := range a.Value.Pools {
		pools = append(pools, p.Pool)
	}
	return pools, nil
}

// learnVendor notes whose product a borrow is if several vendors have one of its name. Offline there
// is nobody to ask.
func (s Store) learnVendor(ctx context.Context, c *client.Client, r Request, e Entry) {
	if e.Vendor != "" {
		return
	}
	var refusal *client.Error
	if _, err := poolsFor(ctx, c, r.Ask, ""); !errors.As(err, &refusal) || refusal.Code != apiv1.CodeProductAmbiguous {
		return
	}
	for e.Vendor = range strings.SplitSeq(refusal.Facts["vendors"].String(), ", ") {
		if pools, _ := poolsFor(ctx, c, r.Ask, e.Vendor); slices.Contains(pools, e.Lease.Pool) {
			_ = s.save(&e, false) // it serves without, too
			return
		}
	}
}
