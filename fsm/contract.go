package fsm

import (
	"cmp"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// A vendor changes a contract by signing a new, numbered revision of it. Suppose that revision 1 is in force, and
// revision 3 arrives, a renewal for next January. Revision 3 is pending until then. If revision 2 arrives afterwards,
// it was overtaken. The contract's backlog records the loaded revisions and when they arrived, so that licet can replay
// them as if 2 had come just before 3.
//
//	present    the revision in force before the command, or nil for a new contract
//	next       the revision that arrives
//	prior      the stored revision that next follows or repeats, which may be a pending one
//
// s.HasRule is about the version of licet's own rules, and is true in an up-to-date cluster. The other branches remain
// so that old log entries replay with the same result.

// putContract imports a contract or its next revision (rules C2, C3, C4). After the checks, it does one of three
// things:
//
//	next is                              action
//	a new contract (revision 1)          replaceContract puts it in force
//	another revision (3, or the late 2)  scheduleRevision puts it in force, or makes it pending
//	a repetition (3 again)               none
//
// The result describes next as it was stored, and the audit trail gets its difference from prior.
func (s *State) putContract(o *fsmpb.Outcome, cmd *fsmpb.PutContract) {
	next, err := s.VerifyContract(cmd.Document, cmd.Binding)
	if err != nil {
		o.Refusal = contracts.RefuseDocument(refusals.DocumentInvalid, err)
		return
	}
	present, exists := s.ContractTable.Get(next.Key())
	prior, refusal := s.checkNewRevision(present, next, cmd.ReplacesRevoked)
	if refusal != nil {
		o.Refusal = refusal
		return
	}
	backlog := s.BacklogWith(present, next) // a copy, which is stored only on success
	if exists && s.contracts().RepeatsRevision(prior, next) {
		// Importing the same revision again changes nothing.
		o.Result = s.accounts().ContractResult(prior)
		return
	}
	mayBePending := cmd.Waits && exists // the API sets Waits, so that a revision waits for its start date
	usesSchedule := mayBePending && s.HasRule(rules.RenewalsSurviveRevisions)
	resultRevision := next // the revision that the result describes
	var dropped []uint64   // the numbers of the revisions that next cancels
	switch {
	case s.IsOvertaken(present, next), usesSchedule:
		// The normal case for an existing contract: next takes effect now, or joins the pending revisions.
		dropped, o.Refusal = s.scheduleRevision(present, next, backlog)
		if o.Refusal != nil {
			return
		}
		inForce := s.ContractNamed(next.Key())
		resultRevision = inForce.RevisionWithDocument(next.Document) // searches the pending revisions too
		if resultRevision == nil {
			resultRevision = inForce // next was overtaken, and a higher revision has already replaced it
		}
	case mayBePending && s.contracts().CanWaitForStart(present, next):
		// Only old log entries get here. Their rules keep a single pending revision.
		s.contracts().SetNextRevision(present, next)
	default:
		// The contract is new, or the revision doesn't wait.
		s.replaceContract(present, next)
	}
	s.contracts().SetBacklog(next.Key(), backlog)
	recordsAuditDetails := s.seats().Recorder.Outcome != nil
	if exists && recordsAuditDetails {
		o.Before, o.After = store.Difference(prior.Version(), resultRevision.Version())
	}
	o.Result = s.accounts().ContractResult(resultRevision)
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
	prior, refusal := s.checkRevisionOrder(present, next, replacesRevoked)
	if refusal != nil {
		return nil, refusal
	}
	// A revision for another customer would hand them the contract's pools, people and history (rule M2).
	if present != nil && s.tokens().SeparatesCustomers(present.Customer(), s.CustomerFor(next)) {
		return nil, refusals.New(refusals.CustomerDiffers, "what", "Contract "+next.Key())
	}
	return prior, nil
}

// checkRevisionOrder is the part of checkNewRevision that checks whether next may follow the stored revisions.
func (s *State) checkRevisionOrder(
	present, next *contracts.Contract, replacesRevoked bool,
) (prior *contracts.Contract, refusal *fsmpb.Refusal) {
	if s.IsOvertaken(present, next) {
		// The revision has only arrived late, so its low number is acceptable.
		return present, s.contracts().CheckOvertaken(present, next)
	}
	prior, refusal = s.contracts().PriorRevision(present, next)
	if refusal == nil {
		refusal = s.contracts().CheckRevision(prior, next, replacesRevoked)
	}
	if refusal.GetCode() == string(refusals.RevisionStale) && s.HasRule(rules.RevisionsMayArriveLate) {
		// A vendor's online shop treats revision_stale as success. That would lose a purchase if the cluster has never
		// seen next, and next grants something that present doesn't. LowerRevisionRefusal then reports a conflict.
		return prior, s.LowerRevisionRefusal(present, next)
	}
	return prior, refusal
}
