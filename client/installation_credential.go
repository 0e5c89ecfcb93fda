package client

import (
	"context"
	"fmt"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
)

// useKey makes a license key say which instance this is.
func (x *Installation) useKey(key string) (err error) {
	if x.given, err = signed.Received(key, signed.LicenseKeyKind); err == nil {
		x.instance, _, err = signed.ReadLicenseKey(x.given)
	}
	if err != nil {
		return fmt.Errorf("license key: %w", err)
	}
	return nil
}

// identify fetches the license key if a token is the only credential (rule I12). It drops a stored permit that
// belongs to another instance.
func (x *Installation) identify(ctx context.Context) error {
	if !x.byToken {
		return nil
	}
	self, err := x.client.Principal(ctx)
	if err != nil {
		return err
	}
	if token := self.Value.Token; self.Value.Instance == 0 || token != nil && token.ReadOnly {
		return &Error{
			Code:   apiv1.CodeForbidden,
			Detail: "The installation needs a token that has the role instance and isn't read-only.",
			Next: "Ask your license administrator to run " +
				"`licet token create NAME --role instance --instance INSTANCE --connection FILE`.",
		}
	}
	current, err := x.licensee().InstanceKey(ctx, self.Value.Instance)
	if err != nil {
		return err
	}
	before := x.instance
	err = x.useKey(current.Value.Key)
	if err != nil || before == nil || before.Serial != x.Serial() || before.Cluster != x.instance.Cluster {
		x.permit.Store(nil)
	}
	return err
}

// key returns the newest license key that the installation knows.
func (x *Installation) key() string {
	if p := x.permit.Load(); p != nil {
		return p.saved.Key
	}
	return x.given
}

// licensee returns a client that may activate the instance and report its counts. It does not ask for proofs,
// because only permits grant anything and Installation verifies those itself.
func (x *Installation) licensee() *Client {
	c := *x.client
	c.vendors = nil
	if !x.byToken {
		c.token = x.key()
	}
	return &c
}
