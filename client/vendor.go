package client

import (
	"context"
	"errors"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
)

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
