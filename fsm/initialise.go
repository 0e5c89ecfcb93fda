package fsm

import (
	"fmt"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// initialise sets the cluster's id and keys. It works only once. After that, only the first vendor's
// key rotation record can change its keys (rule C2).
func (s *State) initialise(cmd *fsmpb.Initialise) *fsmpb.Refusal {
	if s.Meta.ClusterID != "" {
		return refusals.New(refusals.AlreadyInitialised, "cluster", s.Meta.ClusterID)
	}
	if err := signed.CheckName("cluster_id", cmd.ClusterId); err != nil {
		return refusals.BadInput(err)
	}
	n := len(cmd.VendorKeys)
	// Under the older rules, vendors can't be added later, so the cluster must start with a key.
	keyMissing := n == 0 && !s.HasRule(rules.VendorsAreMany)
	if keyMissing || n > base.MaxKeys {
		return refusals.BadInput(fmt.Errorf("vendor_keys: the list has %d keys, but must have 1 to %d", n,
			base.MaxKeys))
	}
	vendors, err := base.InitialVendorKeys(cmd.VendorKeys)
	if err != nil {
		return refusals.BadInput(fmt.Errorf("vendor_keys: %w", err))
	}
	signing, err := base.PublicKeys([][]byte{cmd.SigningKey})
	if err != nil {
		return refusals.BadInput(fmt.Errorf("signing_key: %w", err))
	}
	m := store.Edit(s.Meta)
	m.ClusterID = cmd.ClusterId
	m.VendorKeys = vendors
	m.SigningKeys = signing
	s.SetMetaAndRules(m)
	return nil
}
