package fsm

import (
	"errors"
	"fmt"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
)

// keptKeys returns a vendor's present keys, without those that a backup has revoked (rule C2). If
// the cluster doesn't know the vendor, it returns the backup's.
func (s *State) keptKeys(present, backup vendorKeys) (vendorKeys, error) {
	if len(present) == 0 {
		return backup, nil
	}
	keys := slices.Clone(present)
	for i, k := range keys {
		if !k.Revoked() && backup.revoked(k.ID()) {
			keys[i].RevokedMs, keys[i].RevokedBy = s.clock.WallMs, s.actor
			keys[i].RevokedWith = backup[backup.place(k.ID())].RevokedWith
		}
	}
	if len(keys.inForce()) == 0 {
		return nil, errors.New("the backup lists every vendor key of this cluster as revoked; " +
			"set up the cluster with a key that is still active")
	}
	return keys, nil
}

// takeVendors joins the present vendors with those of a backup. The backup says whether one that
// both know is removed, because its pools may need the vendor.
func (s *State) takeVendors(present *View) error {
	for _, now := range present.vendors.rows.Values() {
		x := edit(now)
		switch old, known := s.vendors.get(x.id); {
		case known:
			x.removedMs = old.removedMs
		case x.id == "":
			x.removedMs = 0
		}
		if x.id != "" {
			var err error
			if x.keys, err = s.keptKeys(now.keys, s.keysOf(x.id)); err != nil {
				return fmt.Errorf("vendor %s: %w", x.name, err)
			}
		}
		s.setVendor(x)
	}
	if err := s.reindexVendors(); err != nil {
		return err
	}
	s.takeShelf(present)
	return nil
}

// reindexVendors rebuilds the index of keys, and checks that the joined vendors are still apart.
func (s *State) reindexVendors() error {
	s.keyOwners = newOrdered[string, string]()
	all := s.allVendors()
	if len(all) > MaxVendors+1 {
		return fmt.Errorf("the cluster and the backup have %d vendors in total, but the limit is %d", len(all), MaxVendors)
	}
	for _, x := range all {
		if s.takenName(x.name, x) != nil {
			return fmt.Errorf("the name %s belongs to different vendors in the cluster and in the backup; "+
				"restore the backup into a cluster without vendors", x.name)
		}
		for _, k := range x.keys {
			if s.takenKey(x.id, k.ID()) != nil {
				return fmt.Errorf("the key %s belongs to different vendors in the cluster and in the backup; "+
					"restore the backup into a cluster without vendors", k.ID())
			}
			s.keyOwners.Set(k.ID(), x.id)
		}
	}
	return nil
}

// takeShelf brings the contracts of removed vendors up to date, and drops those that the present
// keys don't verify.
func (s *State) takeShelf(present *View) {
	deleteRows(&s.digest, s.shelf, func(x *shelved) bool {
		_, r := x.contract.message(nil)
		c, err := s.contractFromRecord(r.(*fsmpb.ContractRecord))
		return err != nil || c.Key() != x.contract.Key()
	})
	held := present.contracts.rows.Values()
	for _, x := range present.shelf.rows.Values() {
		held = append(held, x.contract)
	}
	for _, c := range held {
		if s.removedRefusal(c.Vendor) != nil {
			s.shelve(c)
		}
	}
}

// verifyAgain checks a backup's contract against the present keys of its vendor.
func (s *State) verifyAgain(c *Contract) error {
	fresh, err := s.newContract(c.Document, c.Binding)
	if err == nil && fresh.Vendor != c.Vendor {
		return fmt.Errorf("its key %s belongs to another vendor in this cluster", c.Signer)
	}
	return err
}
