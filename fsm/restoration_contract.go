package fsm

import (
	"cmp"
	"crypto/ed25519"
	"errors"
	"fmt"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// This part decides which contracts apply after a backup is restored.
//
// If a vendor revokes a signing key, the contracts that are already loaded stay in force, but the key can't bring in
// any others.
//
// The vendors' keys have been merged by now, so r.SignerRevoked knows the revocations of both states, and
// r.present.SignerRevoked only those of the running cluster. If the backup has revision 2 of a contract:
//
//	its key is                  present has revision 3  present lacks the contract
//	in force                    3 applies               2 applies
//	revoked only in the backup  3 applies               2 applies
//	revoked in present          3 applies               the restore fails
//	unknown                     3 applies               the restore fails

// mergeContracts verifies the backup's contracts against the vendor keys now in force, and keeps later revisions from
// the present state. If a contract's signing key is unknown, or revoked in the present state, the present state must
// have a replacement for the contract. Otherwise a backup could bypass a revocation (rule C2).
func (r *restoration) mergeContracts() error {
	signedByKeyInForce := func(c *contracts.Contract) bool { return r.verifyAgain(c) == nil && !r.SignerRevoked(c) }
	for _, fromBackup := range r.ContractTable.Values() {
		fromBackup = r.contracts().FilterPending(fromBackup, signedByKeyInForce)
		if err := r.mergeContract(fromBackup); err != nil {
			return err
		}
		if c, ok := r.present.ContractOrShelved(fromBackup.Key()); ok && c.Shop != nil {
			r.contracts().SetShop(c.Key(), *c.Shop) // a shop doesn't get back what an operator has taken from it
		}
	}
	return nil
}

func (r *restoration) mergeContract(fromBackup *contracts.Contract) error {
	if fromBackup.SharedResources != nil { // such a contract has no signature
		return nil
	}
	signatureErr := r.verifyAgain(fromBackup)
	fromPresent, inPresent := r.present.ContractOrShelved(fromBackup.Key()) // a removed vendor's contracts are shelved
	if signatureErr == nil && !r.SignerRevoked(fromBackup) {
		if inPresent && r.supersedes(fromPresent, fromBackup) {
			// Keep the later revision, so that a backup can't bring back grants that the vendor has reduced.
			r.carryOverContract(fromBackup, fromPresent)
		}
		return nil
	}
	// The signature is invalid, or its key was revoked.
	if inPresent && fromPresent.Doc.Revision >= fromBackup.Doc.Revision {
		if fromPresent.Document != fromBackup.Document {
			r.carryOverContract(fromBackup, fromPresent)
		}
		return nil
	}
	if signatureErr != nil {
		return fmt.Errorf("contract %s is not signed by a vendor of this cluster: %w", fromBackup.Key(), signatureErr)
	}
	if r.HasRule(rules.BackupsBringRevokedContracts) && !r.present.SignerRevoked(fromBackup) {
		// The contract was in force in the backup despite the revocation, so restoring it bypasses nothing. Otherwise
		// one vendor's lost key would prevent a restore into a new cluster.
		return nil
	}
	return fmt.Errorf("contract %s is signed by vendor key %s, which was revoked: "+
		"ask the vendor to sign it with an active key, and apply that contract first",
		fromBackup.Key(), fromBackup.Signer)
}

// supersedes reports whether fromPresent has a revision or an order that fromBackup lacks, and is signed by a key in
// force.
func (r *restoration) supersedes(fromPresent, fromBackup *contracts.Contract) bool {
	// The higher top revision wins. If both have the same, the contract that has skipped fewer revisions wins.
	order := cmp.Or(
		cmp.Compare(r.HighestRevisionNumber(fromPresent), r.HighestRevisionNumber(fromBackup)),
		cmp.Compare(fromBackup.MissingRevisionCount(), fromPresent.MissingRevisionCount()))
	hasLaterOrder := order == 0 && r.HasRule(rules.OrdersAddUp) && fromPresent.HasLaterOrderThan(fromBackup)
	return (order > 0 || hasLaterOrder) && !r.SignerRevoked(fromPresent)
}

// carryOverContract puts a contract of the present state in place of the backup's, which may be nil.
func (r *restoration) carryOverContract(fromBackup, fromPresent *contracts.Contract) {
	r.replaceContract(fromBackup, store.Edit(fromPresent))
	// The backlog keeps revisions that came out of order, such as 4 while 3 is missing.
	r.contracts().SetBacklog(fromPresent.Key(), fromPresent.Backlog)
}

// carryOverLaterContracts keeps the contracts that the backup lacks. Otherwise a restore would lose purchases, and let
// trials and refunded orders be loaded again (rule C3).
func (r *restoration) carryOverLaterContracts() {
	if !r.keeps(rules.RestoresKeepContracts) {
		return
	}
	for _, c := range r.present.ContractsIncludingShelved() {
		if _, known := r.ContractOrShelved(c.Key()); !known && c.SharedResources == nil {
			r.carryOverContract(nil, c)
		}
	}
}

// mergeVendorKeys returns a vendor's present keys, and revokes those that a backup has revoked (rule C2). If
// the cluster doesn't know the vendor, it returns the backup'r.
func (r *restoration) mergeVendorKeys(present, backup base.VendorKeys) (base.VendorKeys, error) {
	if len(present) == 0 {
		return backup, nil
	}
	keys := slices.Clone(present)
	for i, k := range keys {
		if !k.Revoked() && backup.Revoked(k.ID()) {
			keys[i].RevokedMs = r.Now.WallMs
			keys[i].RevokedBy = r.Actor
			keys[i].RevokedWithKeyID = backup[backup.IndexOf(k.ID())].RevokedWithKeyID
		}
	}
	if len(keys.Active()) == 0 {
		return nil, errors.New("the backup lists every vendor key of this cluster as revoked; " +
			"set up the cluster with a key that is still active")
	}
	return keys, nil
}

// mergeVendors merges the present vendors with those of a backup. If both know a vendor, the backup
// decides for now whether it is removed, because the backup's pools may need the vendor; see repeatRemovals.
func (r *restoration) mergeVendors() error {
	for _, current := range r.present.VendorTable.Values() {
		merged := store.Edit(current)
		isFirstVendor := merged.ID == ""
		if inBackup, known := r.VendorTable.Get(merged.ID); known {
			merged.RemovedMs = inBackup.RemovedMs
		} else if isFirstVendor {
			// The first vendor exists even without a row, so a backup without one has not removed that vendor.
			merged.RemovedMs = 0
		}
		if !isFirstVendor { // the first vendor's keys are in the meta row
			var err error
			if merged.Keys, err = r.mergeVendorKeys(current.Keys, r.VendorKeysOf(merged.ID)); err != nil {
				return fmt.Errorf("vendor %s: %w", merged.Name, err)
			}
		}
		r.contracts().SetVendor(merged)
	}
	if err := r.reindexVendors(); err != nil {
		return err
	}
	r.mergeShelf()
	return nil
}

// reindexVendors rebuilds the index of keys, and checks that no two of the merged vendors share a name or a key.
func (r *restoration) reindexVendors() error {
	r.KeyOwners = store.NewMap[string, string]()
	vendors := r.AllVendors()
	if len(vendors) > contracts.MaxVendors+1 { // the first vendor doesn't count
		return fmt.Errorf("the cluster and the backup have %d vendors in total, but the limit is %d",
			len(vendors), contracts.MaxVendors)
	}
	for _, vendor := range vendors {
		if r.VendorNameRefusal(vendor.Name, vendor) != nil {
			return fmt.Errorf("the name %s belongs to different vendors in the cluster and in the backup; "+
				"restore the backup into a cluster without vendors", vendor.Name)
		}
		for _, key := range vendor.Keys {
			if r.KeyTakenRefusal(vendor.ID, key.ID()) != nil {
				return fmt.Errorf("the key %s belongs to different vendors in the cluster and in the backup; "+
					"restore the backup into a cluster without vendors", key.ID())
			}
			r.SetEntry(&r.KeyOwners, key.ID(), vendor.ID)
		}
	}
	return nil
}

// mergeShelf drops the backup's shelved contracts (those of removed vendors) that no key of their own vendor verifies.
// It then shelves the cluster's present contracts of each vendor that is removed after the merge.
func (r *restoration) mergeShelf() {
	r.DeleteRows(&r.ShelfTable, func(shelved *contracts.ShelvedContract) bool {
		// Rebuilding a contract from its snapshot record verifies the signature, and looks up the signer's vendor.
		record := shelved.Contract.Message(nil)
		rebuilt, err := r.ContractFromRecord(record.(*fsmpb.ContractRecord), ed25519.Verify)
		return err != nil || rebuilt.Key() != shelved.Contract.Key()
	})
	for _, c := range r.present.ContractsIncludingShelved() {
		if r.VendorRemovedRefusal(c.Vendor) != nil {
			r.contracts().ShelveContract(c)
		}
	}
}

// verifyAgain checks a backup's contract against the present keys of its vendor.
func (r *restoration) verifyAgain(c *contracts.Contract) error {
	verified, err := r.VerifyContract(c.Document, c.Binding)
	if err == nil && verified.Vendor != c.Vendor {
		return fmt.Errorf("its key %s belongs to another vendor in this cluster", c.Signer)
	}
	return err
}
