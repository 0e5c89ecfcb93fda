package client

import (
	"context"
	"fmt"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
)

// An Installation authenticates either with its license key, or with an API token with which it fetches that key. The
// key identifies the instance, which is the cluster's record of the installation.

// setLicenseKey parses the license key that identifies the instance.
func (inst *Installation) setLicenseKey(key string) (err error) {
	if inst.givenLicenseKey, err = signed.Received(key, signed.LicenseKeyKind); err == nil {
		inst.parsedKey, _, err = signed.ReadLicenseKey(inst.givenLicenseKey)
	}
	if err != nil {
		return fmt.Errorf("license key: %w", err)
	}
	return nil
}

// fetchLicenseKey fetches the license key if a token is the only credential (rule I12). It drops a stored permit that
// belongs to another instance.
func (inst *Installation) fetchLicenseKey(ctx context.Context) error {
	if !inst.hasOnlyToken {
		return nil
	}
	self, err := inst.client.Principal(ctx)
	if err != nil {
		return err
	}
	readOnly := self.Value.Token != nil && self.Value.Token.ReadOnly
	if self.Value.Instance == 0 || readOnly {
		return &Error{
			Code:   apiv1.CodeForbidden,
			Detail: "The installation needs a token that has the role instance and isn't read-only.",
			Next: "Ask your license administrator to run " +
				"`licet token create NAME --role instance --instance INSTANCE --connection FILE`.",
		}
	}
	current, err := inst.instanceClient().InstanceKey(ctx, self.Value.Instance)
	if err != nil {
		return err
	}
	previous := inst.parsedKey
	if err := inst.setLicenseKey(current.Value.Key); err != nil {
		inst.permit.Store(nil)
		return err
	}
	sameInstance := previous != nil && previous.Serial == inst.Serial() && previous.Cluster == inst.parsedKey.Cluster
	if !sameInstance {
		inst.permit.Store(nil)
	}
	return nil
}

// newestLicenseKey returns the newest license key that the installation knows.
func (inst *Installation) newestLicenseKey() string {
	if p := inst.permit.Load(); p != nil {
		return p.saved.NewestLicenseKey
	}
	return inst.givenLicenseKey
}

// instanceClient returns a client that may activate the instance and report its counts. The client has no vendor keys,
// so it doesn't ask for signed responses. Only permits grant anything, and Installation verifies those itself.
func (inst *Installation) instanceClient() *Client {
	c := *inst.client
	c.vendorKeys = nil
	if !inst.hasOnlyToken {
		c.token = inst.newestLicenseKey()
	}
	return &c
}
