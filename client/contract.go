package client

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"io"
	"net/url"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/input/keyfile"
)

// ContractUsage returns a signed usage report for billing, with a contract's peak usage in the
// month that contains the given time. A zero time means last month.
func (c *Client) ContractUsage(
	ctx context.Context, id string, month time.Time, options ...ReadOption,
) (*Answer[apiv1.ContractUsage], error) {
	r := routeGetContractUsage.read(options, id)
	if !month.IsZero() {
		r.query.Set("month", month.UTC().Format("2006-01"))
	}
	return call[apiv1.ContractUsage](ctx, c, r)
}

// WithRemoved makes Customers also list the customers that were removed.
func WithRemoved() ReadOption { return func(q url.Values) { q.Set("removed", "true") } }

// OnlyCustomers makes Customers list only some: "renewals", "trials", "requests" or "suspended".
func OnlyCustomers(which string) ReadOption { return func(q url.Values) { q.Set("only", which) } }

// ResumeCustomerAt is like ResumeCustomer, for an event that happened at the given time, such as a payment. If the
// cluster has already processed a later event, nothing changes, and the response has EventIgnored set.
func (c *Client) ResumeCustomerAt(ctx context.Context, name string, event time.Time) (*Answer[apiv1.Customer], error) {
	r := routeResumeCustomer.write(ctx, name).with(apiv1.CustomerResumption{EventTime: &event})
	return call[apiv1.Customer](ctx, c, r)
}

// ExportCustomer writes a hosted customer's data to w, as the JSON of an apiv1.CustomerExport (rule M9).
// name is the customer's id or current name.
func (c *Client) ExportCustomer(
	ctx context.Context, name string, w io.Writer, options ...ReadOption,
) (*Answer[struct{}], error) {
	return c.download(ctx, routeExportCustomer.read(options, name), jsonType, w)
}

// AdmitVendor adds a vendor, or restores a removed one (rule V1). keys holds the vendor's public
// keys as PEM, in order of rank with the highest first.
func (c *Client) AdmitVendor(ctx context.Context, name string, keys []byte) (*Answer[apiv1.Vendor], error) {
	// Parse the keys here, so that a private key that was given by mistake is never sent.
	parsed, err := ParsePublicKeys(keys)
	if err := errors.Join(signed.CheckName("vendor", name), err); err != nil {
		return nil, invalidRequest(err)
	}
	admission := apiv1.VendorAdmission{Name: name}
	for _, key := range parsed {
		text, err := signed.EncodePublicKey(key)
		if err != nil {
			return nil, invalidRequest(err)
		}
		admission.Keys += string(text)
	}
	return call[apiv1.Vendor](ctx, c, routeAdmitVendor.write(ctx).with(admission))
}

// RenameVendor gives the cluster's first vendor a name. Until then it is called "first".
func (c *Client) RenameVendor(ctx context.Context, name, to string) (*Answer[apiv1.Vendor], error) {
	if err := errors.Join(signed.CheckName("vendor", name), signed.CheckName("name", to)); err != nil {
		return nil, invalidRequest(err)
	}
	return call[apiv1.Vendor](ctx, c, routeRenameVendor.write(ctx, name).with(apiv1.VendorRenaming{Name: to}))
}

// resourceQueueLimit is how many requests may wait for shared resources, unless the pool says otherwise.
const resourceQueueLimit = 1000

// OwnPool returns the definition of a resource pool with a queue, for shared resources such as test
// rigs (rule V4). The pool's product has the same name as the pool. Pass the definition to
// CreatePool. A resource pool needs no contract, and is active immediately.
func OwnPool(name string, seats uint64) apiv1.PoolDefinition {
	return apiv1.PoolDefinition{
		Name:       name,
		Contract:   "own:" + name,
		Size:       seats,
		Products:   map[string]apiv1.PoolProduct{name: {}},
		QueueLimit: resourceQueueLimit,
	}
}

// PutShare sets a site's quota: how much of a contract the site's instances and pools may be
// allocated (rule P8).
func (c *Client) PutShare(
	ctx context.Context, contract, site string, share apiv1.ShareChange,
) (*Answer[apiv1.Share], error) {
	if share.Areas == nil {
		share.Areas = apiv1.Quantities{}
	}
	if share.Products == nil {
		share.Products = apiv1.Quantities{}
	}
	return call[apiv1.Share](ctx, c, routePutShare.write(ctx, contract, site).with(share))
}

// ErrLicenseEnded means that a genuine license key has expired and its grace period is over
// (rule C5). An error wraps both ErrLicenseEnded and ErrBorrowEnded if a borrowed seat has expired
// together with its contract or pool.
var ErrLicenseEnded = errors.New("license ended")

// Phase says whether a license is valid, in its grace period, or past it (rule C5).
type Phase string

// The phases of a license, in order.
const (
	// PhaseValid means that the license has not expired.
	PhaseValid Phase = "valid"
	// PhaseGrace means that the license has expired, but still works during its grace period.
	PhaseGrace Phase = "in grace"
	// PhaseEnded means that the grace period is over and the license no longer works.
	PhaseEnded Phase = "ended"
)

// PhaseOf returns the phase of a license at the given time.
func PhaseOf(k *signed.LicenseKey, now time.Time) Phase {
	switch {
	case now.Before(k.Expiry):
		return PhaseValid
	case now.Before(k.Ends()):
		return PhaseGrace
	default:
		return PhaseEnded
	}
}

// VerifyLicenseKey verifies a license key offline and returns its content. publicKeyPEM holds one
// or more of the cluster's public signing keys (see Client.Keys). The function can't tell whether a
// newer revision has superseded the key.
//
// If the license's grace period is over, it returns the key with an error that wraps
// ErrLicenseEnded. With other errors it returns no key. Those errors wrap signed.ErrMalformed,
// signed.ErrUnknownKey or signed.ErrSignature, or describe invalid PEM.
//
// Use PhaseOf to see whether the key is in its grace period. This function trusts the time in now.
// Applications should use a Verifier instead, which detects a clock that was turned back.
func VerifyLicenseKey(key string, publicKeyPEM []byte, now time.Time) (*signed.LicenseKey, error) {
	keys, err := ParsePublicKeys(publicKeyPEM)
	if err != nil {
		return nil, err
	}
	if key, err = signed.Received(key, signed.LicenseKeyKind); err != nil {
		return nil, err
	}
	k, err := signed.VerifyLicenseKey(key, keys)
	if err != nil {
		return nil, err
	}
	return k, checkLicenseEnded(k, now)
}

func checkLicenseEnded(k *signed.LicenseKey, now time.Time) error {
	if PhaseOf(k, now) == PhaseEnded {
		end := k.Ends().Format(time.RFC3339)
		return fmt.Errorf("%w at %s, %d days after its expiry", ErrLicenseEnded, end, k.GraceDays)
	}
	return nil
}

// ParsePublicKeys parses one or more PEM public keys, as Client.Keys returns them. The text may be
// indented, quoted or saved in another encoding.
func ParsePublicKeys(saved []byte) ([]ed25519.PublicKey, error) { return keyfile.Parse(saved) }
