package desktop

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
)

// Request describes the seats that a program or a user wants. An entry fits it if it has the same product, vendor,
// pool, cluster and owner.
type Request struct {
	Checkout apiv1.Checkout
	// VendorKeys are as in client.Options. With them, only this vendor's seats count.
	VendorKeys []byte
	// Cluster selects the seats of one cluster, apart from borrows that VendorKeys verify. Nil means any cluster.
	Cluster *Cluster
	// ForApplication is true for an application, which notices at once if the process that holds its seat dies. It is
	// false for a job, which may keep running.
	ForApplication bool
	// HasLicenseKey is true for a buyer, who has neither a company network nor a license administrator.
	HasLicenseKey bool
	// UserOmitted is true if no user name was given, so that the checkout has the login instead.
	UserOmitted bool
	// NoConnectionFile means that only a borrow can be used.
	NoConnectionFile bool
	// OnBorrowBusy is called when a job waits for a borrowed seat that another job has. Without it, the job asks the
	// cluster.
	OnBorrowBusy func()
	// onlyExtend is set when a borrow is extended in the background. The request then fails if no borrow is stored, so
	// that it doesn't borrow a seat again that the user has returned.
	onlyExtend bool
	// onTicket has the functions that Take was given.
	onTicket []func(apiv1.Ticket)
}

// request returns the request of the entry's own user and machine for its product.
func (e Entry) request() Request {
	return Request{Checkout: apiv1.Checkout{Product: e.Lease.Product, User: e.Lease.User, Client: e.Lease.Client}}
}

func (e Entry) borrowText() string { return client.BorrowText(e.Lease) }

// verifier returns the Verifier for an entry's borrow. It trusts the request's vendor keys, or else the stored keys.
func (r Request) verifier(e Entry) *client.Verifier {
	trusted := r.VendorKeys
	if trusted == nil {
		trusted = []byte(e.ClusterKeysPEM)
	}
	keys, _ := client.ParsePublicKeys(trusted) // without keys, the Verifier refuses
	v := &client.Verifier{
		Keys:   keys,
		User:   r.Checkout.User,
		Client: r.Checkout.Client,
		Mark:   optionalClockMark{client.FileMark(e.clockMarkPath())},
	}
	if r.matchesOwner(e) {
		// The Verifier only compares names, so give it those under which this owner got the token.
		v.User, v.Client = e.Lease.User, e.Lease.Client
	}
	// A clone has the same fingerprint. Without one, the Verifier compares the host names.
	if !e.isCopy || r.isSameMachine(e) {
		v.Fingerprint = e.fingerprint(r.Checkout.Product)
	}
	return v
}

// verifyWithoutMark verifies an entry's borrow, but neither reads nor records the time in the store. If the token is
// genuine but can't be used, it returns the content together with the error.
func (r Request) verifyWithoutMark(e Entry) (*signed.Borrow, error) {
	v := r.verifier(e)
	v.Mark = noClockMark{}
	return v.VerifyBorrow(e.borrowText())
}

type noClockMark struct{}

func (noClockMark) Load() ([]byte, error) { return nil, nil }
func (noClockMark) Store([]byte) error    { return nil }

// optionalClockMark lets a borrow work in a full or read-only directory. That weakens nothing, because a user who can
// keep the mark from being written can also delete it.
type optionalClockMark struct{ client.ClockMark }

func (m optionalClockMark) Store(mark []byte) error {
	_ = m.ClockMark.Store(mark)
	return nil
}

// productEntries returns all users' entries for the request's product, the newest first. The borrows have valid
// signatures, but may have ended.
func (s Store) productEntries(r Request) []Entry { return r.filterByProduct(s.All()) }

// filterByProduct returns the entries of the request's product, vendor and cluster, in reverse order. It verifies each
// borrow's token, records its content in the returned entry, and drops borrows with an invalid signature.
func (r Request) filterByProduct(entries []Entry) (found []Entry) {
	for _, e := range slices.Backward(entries) {
		otherVendor := r.Checkout.Vendor != "" && e.Vendor != "" && e.Vendor != r.Checkout.Vendor
		identifiedByKeys := r.VendorKeys != nil && e.Lease.Borrow
		if e.Lease.Product != r.Checkout.Product || otherVendor || !identifiedByKeys && !r.Cluster.mayHaveGranted(e) {
			continue
		}
		// A genuine token yields its content even with an error, such as that it has ended or is another user's.
		e.verifiedBorrow, _ = r.verifier(e).VerifyBorrow(e.borrowText())
		if e.verifiedBorrow != nil || !e.Lease.Borrow {
			found = append(found, e)
		}
	}
	return found
}

func (r Request) matches(e Entry) bool { return r.matchesPool(e) && r.matchesOwner(e) }

func (r Request) matchesPool(e Entry) bool {
	return r.Checkout.Pool == "" || e.Lease.Pool == r.Checkout.Pool
}

// borrows returns the borrows of the request's product, pool, user and machine.
func (s Store) borrows(r Request) []Entry { return r.borrowsIn(s.All()) }

func (r Request) borrowsIn(entries []Entry) []Entry {
	// Verifying is the slow part, so it comes last.
	entries = slices.DeleteFunc(entries, func(e Entry) bool { return !e.Lease.Borrow || !r.matchesPool(e) })
	return slices.DeleteFunc(r.filterByProduct(entries), func(e Entry) bool { return !r.matchesOwner(e) })
}

// unexpiredBorrows returns the request's borrows that have not expired. If the request names no user, it fills one in.
func (s Store) unexpiredBorrows(r *Request) []Entry {
	s.fillInUser(r)
	return slices.DeleteFunc(s.borrows(*r), Entry.hasExpired)
}

// borrowsHere is like unexpiredBorrows, without those that are tied to another machine.
func (s Store) borrowsHere(r *Request) []Entry {
	return slices.DeleteFunc(s.unexpiredBorrows(r), Entry.isTiedToOtherMachine)
}

// EndpointsOf returns the cluster's addresses from the request's newest borrow, even an unusable one, or nil.
func (s Store) EndpointsOf(r Request) []string {
	if found := s.borrows(r); len(found) > 0 {
		return found[0].Endpoints
	}
	return nil
}

// replaceableLeases returns the request's ordinary leases that a new lease or borrow may replace. It leaves out an
// abandoned lease of shared resources, because the application may still be using them.
func (s Store) replaceableLeases(r Request) []Entry {
	return slices.DeleteFunc(s.productEntries(r), func(e Entry) bool {
		// Only ordinary leases have CanSwitchToBorrow, so this also drops all borrows.
		return !e.CanSwitchToBorrow || !r.matches(e) || e.Lease.SeatNumbers != nil && e.isAbandoned()
	})
}

// fillInUser chooses the user for a request that names none. That is normally the login. But an application may know
// the person by another name: if all of their seats here have that one name, it is used instead.
func (s Store) fillInUser(r *Request) {
	if !r.UserOmitted {
		return
	}
	otherNames := map[string]bool{}
	for _, e := range s.productEntries(*r) {
		expiredBorrow := e.Lease.Borrow && e.hasExpired()
		unusableLease := !e.Lease.Borrow && (!e.CanSwitchToBorrow || e.isAbandoned())
		if expiredBorrow || unusableLease {
			continue
		}
		if r.matches(e) {
			return
		}
		underOtherName := *r
		underOtherName.Checkout.User = e.Lease.User
		if e.ForCurrentUser && underOtherName.matches(e) {
			otherNames[e.Lease.User] = true
		}
	}
	if len(otherNames) == 1 {
		r.Checkout.User = slices.Collect(maps.Keys(otherNames))[0]
	}
}

// Two vendors may both sell a product "cad". filterByProduct tells their seats apart as far as it can offline:
//
//	the request has                       already checked                  still in doubt
//	Checkout.Vendor, the vendor's name    entries that record a vendor     entries that record none
//	VendorKeys, the vendor's public keys  borrows, which have a signature  ordinary leases
//
// Every entry records its pool, and a pool has one vendor. So asking for the vendor's pools settles the doubt.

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
	_, err := poolsFor(ctx, c, r.Checkout, "")
	denial, ok := errors.AsType[*client.Error](err)
	if !ok || denial.Code != apiv1.CodeProductAmbiguous {
		return
	}
	for vendor := range strings.SplitSeq(denial.Facts["vendors"].String(), ", ") {
		e.Vendor = vendor
		if pools, _ := poolsFor(ctx, c, r.Checkout, e.Vendor); slices.Contains(pools, e.Lease.Pool) {
			_ = s.save(&e) // the borrow also works without its vendor
			return
		}
	}
}
