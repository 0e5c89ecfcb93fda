package fsm

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// This file decides which contracts apply after a backup is restored. The receiver s is the backup's state, and present
// is the running cluster's state, which s is about to replace.
//
// A vendor changes a contract by signing a new revision, which is pending until its start date. A vendor can also
// revoke a signing key. Contracts that are already loaded then stay in force, but the key can't bring in any others.
//
// The vendors' keys have been merged by now, so s.SignerRevoked knows the revocations of both states, and
// present.SignerRevoked only those of the running cluster. If the backup has revision 2 of a contract:
//
//	its key is                  present has revision 3  present lacks the contract
//	in force                    3 applies               2 applies
//	revoked only in the backup  3 applies               2 applies
//	revoked in present          3 applies               the restore fails
//	unknown                     3 applies               the restore fails

// mergeContracts verifies the backup's contracts against the vendor keys now in force, and keeps later revisions from
// the present state. If a contract's signing key is unknown, or revoked in the present state, the present state must
// have a replacement for the contract. Otherwise a backup could bypass a revocation (rule C2).
func (s *State) mergeContracts(present *View) error {
	for _, fromBackup := range slices.Clone(s.ContractTable.Rows.Values()) {
		fromBackup = s.dropUnverifiedPending(fromBackup)
		if err := s.mergeContract(fromBackup, present); err != nil {
			return err
		}
	}
	return nil
}

// dropUnverifiedPending drops a contract's pending revisions unless a key in force signed them.
func (s *State) dropUnverifiedPending(c *contracts.Contract) *contracts.Contract {
	return s.contracts().FilterPending(c, func(pending *contracts.Contract) bool {
		return s.verifyAgain(pending) == nil && !s.SignerRevoked(pending)
	})
}

// mergeContract does the work of mergeContracts for one contract of the backup.
func (s *State) mergeContract(fromBackup *contracts.Contract, present *View) error {
	if fromBackup.SharedResources != nil { // such a contract has no signature
		return nil
	}
	signatureErr := s.verifyAgain(fromBackup)
	fromPresent, inPresent := present.ContractOrShelved(fromBackup.Key()) // a removed vendor's contracts are shelved
	if signatureErr == nil && !s.SignerRevoked(fromBackup) {
		if inPresent && s.supersedes(fromPresent, fromBackup) {
			// Keep the later revision, so that a backup can't bring back grants that the vendor has reduced.
			s.carryOverContract(fromBackup, fromPresent)
		}
		return nil
	}
	// The signature is invalid, or its key was revoked.
	hasReplacement := inPresent && fromPresent.Doc.Revision >= fromBackup.Doc.Revision
	if hasReplacement {
		if fromPresent.Document != fromBackup.Document {
			s.carryOverContract(fromBackup, fromPresent)
		}
		return nil
	}
	if signatureErr != nil {
		return fmt.Errorf("contract %s is not signed by a vendor of this cluster: %w", fromBackup.Key(), signatureErr)
	}
	if s.HasRule(rules.BackupsBringRevokedContracts) && !present.SignerRevoked(fromBackup) {
		// The contract was in force in the backup despite the revocation, so restoring it bypasses nothing. Otherwise
		// one vendor's lost key would prevent a restore into a new cluster, as it still does when old log entries are
		// replayed.
		return nil
	}
	return fmt.Errorf("contract %s is signed by vendor key %s, which was revoked: "+
		"ask the vendor to sign it with an active key, and apply that contract first",
		fromBackup.Key(), fromBackup.Signer)
}

// supersedes reports whether fromPresent has a revision that fromBackup lacks, and is signed by a key in force.
func (s *State) supersedes(fromPresent, fromBackup *contracts.Contract) bool {
	// The higher top revision wins. If both have the same, the contract that has skipped fewer revisions wins.
	order := cmp.Or(
		cmp.Compare(s.HighestRevisionNumber(fromPresent), s.HighestRevisionNumber(fromBackup)),
		cmp.Compare(fromBackup.MissingRevisionCount(), fromPresent.MissingRevisionCount()))
	return order > 0 && !s.SignerRevoked(fromPresent)
}

// carryOverContract puts a contract of the present state in place of the backup's, which may be nil.
func (s *State) carryOverContract(fromBackup, fromPresent *contracts.Contract) {
	s.replaceContract(fromBackup, store.Edit(fromPresent))
	// The backlog keeps revisions that came out of order, such as 4 while 3 is missing.
	s.contracts().SetBacklog(fromPresent.Key(), fromPresent.Backlog)
}

// carryOverLaterContracts keeps the contracts that the backup lacks. Otherwise a restore would lose purchases, and let
// trials and refunded orders be loaded again.
func (s *State) carryOverLaterContracts(present *View) {
	for _, c := range present.contractsIncludingShelved() {
		if _, known := s.ContractOrShelved(c.Key()); !known && c.SharedResources == nil {
			s.carryOverContract(nil, c)
		}
	}
}
