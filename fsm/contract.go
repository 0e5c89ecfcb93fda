package fsm

import (
	"cmp"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// A vendor changes a contract by signing a new revision of it. One revision is in force, and others may be pending
// until their start dates. A revision is overtaken if it arrives after one with a higher number. The contract's backlog
// keeps the revisions that are needed to put such a late arrival in its proper place. In this file, present is the
// revision in force, and next is the one that arrives.

// putContract imports a contract or its next revision (rules C2, C3, C4).
func (s *State) putContract(o *fsmpb.Outcome, cmd *fsmpb.PutContract) {
	next, err := s.VerifyContract(cmd.Document, cmd.Binding)
	if err != nil {
		o.Refusal = contracts.RefuseDocument(refusals.DocumentInvalid, err)
		return
	}
	present, exists := s.ContractTable.Get(next.Key())
	previous, refusal := s.checkNewRevision(present, next, cmd.ReplacesRevoked)
	if refusal != nil {
		o.Refusal = refusal
		return
	}
	backlog := s.BacklogWith(present, next)
	if exists && s.contracts().RepeatsRevision(previous, next) {
		// Importing the same revision again changes nothing.
		o.Result = s.accounts().ContractResult(previous)
		return
	}
	mayBePending := cmd.Waits && exists // whether the revision may wait for its start date
	mayJoinOtherPending := mayBePending && s.Follows(rules.RenewalsSurviveRevisions)
	reported := next     // the revision that the result describes
	var dropped []uint64 // the numbers of the revisions that next cancels
	switch {
	case s.IsOvertaken(present, next), mayJoinOtherPending:
		dropped, o.Refusal = s.scheduleRevision(present, next, backlog)
		if o.Refusal != nil {
			return
		}
		inForce := s.ContractNamed(next.Key())
		reported = inForce.RevisionWithDocument(next.Document) // searches the pending revisions too
		if reported == nil {
			reported = inForce // next was overtaken, and a higher revision has already replaced it
		}
	case mayBePending && s.contracts().CanWaitForStart(present, next):
		// Older rules keep only one pending revision.
		s.contracts().SetNextRevision(present, next)
	default:
		s.replaceContract(present, next)
	}
	s.contracts().SetBacklog(next.Key(), backlog)
	outcomeListsChanges := s.seats().Recorder.Outcome != nil
	if exists && outcomeListsChanges {
		o.Before, o.After = store.Difference(previous.Version(), reported.Version())
	}
	o.Result = s.accounts().ContractResult(reported)
	o.GetContract().Dropped = dropped
}

// checkNewRevision checks the signer, the number and the customer of next, and returns the stored revision that next
// follows or repeats. With replacesRevoked, any number may follow a revision whose signing key has been revoked.
func (s *State) checkNewRevision(
	present, next *contracts.Contract, replacesRevoked bool,
) (*contracts.Contract, *fsmpb.Refusal) {
	if s.SignerRevoked(next) {
		return nil, refusals.New(refusals.VendorKeyRevoked, "key", next.Signer)
	}
	refusal := cmp.Or(
		s.VendorRemovedRefusal(next.Vendor),
		contracts.IDLengthRefusal(next),
		contracts.KeyLimitRefusal(s.VendorKeysOf(next.Vendor), next),
	)
	if refusal != nil {
		return nil, refusal
	}
	previous, refusal := s.checkRevisionOrder(present, next, replacesRevoked)
	if refusal != nil {
		return nil, refusal
	}
	// A revision for another customer would hand them the contract's pools, people and history (rule M2).
	if present != nil && s.tokens().SeparatesCustomers(present.Customer(), s.CustomerFor(next)) {
		return nil, refusals.New(refusals.CustomerDiffers, "what", "Contract "+next.Key())
	}
	return previous, nil
}

// checkRevisionOrder is the part of checkNewRevision that checks whether next may follow the stored revisions.
func (s *State) checkRevisionOrder(
	present, next *contracts.Contract, replacesRevoked bool,
) (previous *contracts.Contract, refusal *fsmpb.Refusal) {
	if s.IsOvertaken(present, next) {
		// The revision has only arrived late, so its low number is acceptable.
		return present, s.contracts().CheckOvertaken(present, next)
	}
	previous, refusal = s.contracts().PriorRevision(present, next)
	if refusal == nil {
		refusal = s.contracts().CheckRevision(previous, next, replacesRevoked)
	}
	if refusal.GetCode() == string(refusals.RevisionStale) && s.Follows(rules.RevisionsMayArriveLate) {
		// A vendor's shop treats revision_stale as success. LowerRevisionRefusal reports a conflict instead if a
		// purchase would be lost.
		return previous, s.LowerRevisionRefusal(present, next)
	}
	return previous, refusal
}
