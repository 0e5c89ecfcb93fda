package fsm

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pooling"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// A vendor changes a contract by signing a new revision of it. One revision is in force, and others may be pending
// until their start dates. A revision is overtaken if it arrives after one with a higher number. The contract's backlog
// keeps the revisions that are needed to put such a late arrival in its proper place. In this file, present is the
// revision in force, and next is the one that arrives.
//
// The file ends with the command that sets a site's quota of a contract.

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
	reported := next // the revision that the result describes
	var dropped []uint64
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

// scheduleRevision puts next into force, or among the pending revisions (rule C3). It returns the numbers of the
// renewals that next cancels. backlog includes next.
func (s *State) scheduleRevision(
	present, next *contracts.Contract, backlog *fsmpb.Backlog,
) (dropped []uint64, refusal *fsmpb.Refusal) {
	// The pending revisions are linked to inForce through Next.
	inForce, presentStays := contracts.Schedule(present, next, s.Now)
	if s.IsOvertaken(present, next) {
		inForce, refusal = s.contracts().ReplayBacklog(present, next, backlog)
		if refusal != nil {
			return nil, refusal
		}
		presentStays = inForce.Document == present.Document
	}
	if len(inForce.PendingRevisions()) > contracts.MaxWaiting {
		return nil, refusals.BadInput(fmt.Errorf("contract %s has reached its limit of %d pending revisions; "+
			"apply this one after the first of them has started", next.Key(), contracts.MaxWaiting))
	}
	renewals := s.renewalsAtStake(present, inForce)
	if presentStays {
		s.contracts().SetNextRevision(present, inForce.Next)
		return cancelledRenewals(renewals, inForce.Next, next), nil
	}
	if s.leavesGap(present, inForce) {
		present = s.endContractNow(present)
	}
	s.replaceContract(present, inForce)
	return cancelledRenewals(renewals, inForce, next), nil
}

// renewalsAtStake returns the renewals that may be cancelled when the revision inForce takes effect. These are the
// pending revisions, and present itself if it covers a period after inForce has expired.
func (s *State) renewalsAtStake(present, inForce *contracts.Contract) []*contracts.Contract {
	renewals := present.PendingRevisions()
	if s.Follows(rules.RevisionsMayArriveLate) && inForce.ExpiresBeforeRenewal(present, s.Now) {
		return slices.Insert(renewals, 0, present)
	}
	return renewals
}

// cancelledRenewals returns the numbers of the renewals that are missing from kept, a linked list of revisions. A
// renewal with the same number as next doesn't count, because next takes its place.
func cancelledRenewals(renewals []*contracts.Contract, kept, next *contracts.Contract) (numbers []uint64) {
	for _, renewal := range renewals {
		if renewal.Doc.Revision != next.Doc.Revision && kept.RevisionWithDocument(renewal.Document) == nil {
			numbers = append(numbers, renewal.Doc.Revision)
		}
	}
	return numbers
}

// leavesGap reports whether replacing present with next leaves the contract without seats for a while: present has
// started, but next has not. This happens if a refund should have ended present first, but the refund arrived out of
// order, or no Expire command has applied it yet.
func (s *State) leavesGap(present, next *contracts.Contract) bool {
	now := s.Now.WallMs
	return s.Follows(rules.RevisionsMayArriveLate) && present.StartMs() <= now && now < next.StartMs()
}

// endContractNow ends a contract that is about to be replaced, and returns the ended contract. Its leases move to other
// contracts or end. replaceContract later drains the pools that have no other contract.
func (s *State) endContractNow(c *contracts.Contract) *contracts.Contract {
	if !c.HasEnded(s.Now) {
		c = store.Edit(c)
		c.Doc = store.Edit(c.Doc)
		c.Doc.Expiry = s.Now.Wall()
		c.Doc.GraceDays = 0
		c.Next = nil
		s.contracts().SetContract(c)
	}
	// Do what an Expire command does at the end of a contract. Its result is not needed.
	discarded := new(fsmpb.Expired)
	s.applyDeadline(base.Deadline{Kind: base.ContractEnds, Name: c.Key()}, discarded)
	for _, p := range s.ContractPools(c.Key()) {
		if !s.PoolHasEnded(p) {
			s.seats().SettleStock(p, discarded)
		}
	}
	return s.ContractNamed(c.Key())
}

// replaceContract puts next into force in place of old, which is nil for a new contract. next is a
// new revision, or the same revision with a new signature.
func (s *State) replaceContract(old, next *contracts.Contract) {
	next.InheritTrial(old, s.Now.WallMs)
	if len(next.Doc.Extra) > 0 {
		next.ApplyExtraSeats(s.Now.WallMs)
	}
	s.contracts().AssignCustomer(old, next)
	contracts.InheritGroup(old, next)
	if old != nil {
		s.carryOverContractHistory(old, next)
		s.IndexContract(store.Remove, old)
	}
	next.Ended = s.Now.WallMs >= next.EndsMs()
	revivesContract := old != nil && old.HasEnded(s.Now) && !next.Ended
	if revivesContract {
		// End the leases and tickets that are left in ended pools, or they would become valid again (rule K2).
		for _, p := range s.ContractPools(next.Key()) {
			if s.PoolHasEnded(p) {
				s.seats().DrainFully(p, new(fsmpb.PoolChanged))
			}
		}
	}
	s.contracts().SetContract(next)
	s.seats().RematchForNewCustomer(old, next)
	s.applyContractToPools(next)
	pooling.MarkRevision(s.seats(), old, next)
	s.accounts().AnswerLicenseRequests(next)
}

// carryOverContractHistory records what must be remembered of the revision old when next replaces it.
func (s *State) carryOverContractHistory(old, next *contracts.Contract) {
	s.contracts().RememberHighestRevision(old, next)
	s.rememberFormerRevision(old, next)
	s.contracts().NoteReductions(old, next)
	s.seats().FreezePastOverdrafts(old, next)
	next.Backlog = old.Backlog
	next.DateChanges = old.DateChanges
	// New dates make the contract's license keys outdated. That doesn't apply to a contract that shares its named
	// users with a group of contracts (UserGrant), because its keys have the group's dates.
	datesChanged := !next.Doc.Expiry.Equal(old.Doc.Expiry) || next.Doc.GraceDays != old.Doc.GraceDays
	if datesChanged && next.UserGrant == nil {
		next.DateChanges++
	}
}

// applyContractToPools applies a contract change to its pools. It marks ended pools, drops tickets that can
// never be served, and offers any new seats.
func (s *State) applyContractToPools(c *contracts.Contract) {
	for _, p := range s.ContractPools(c.Key()) {
		p = s.seats().Restock(p)
		s.UpdateEndingPools(p)
		if s.HasTickets(p) {
			s.seats().DropImpossibleTickets(p, new(fsmpb.PoolChanged))
		}
	}
	s.seats().MarkContractsChanged(c.Key())
	s.seats().WakeContracts(c.Key())
}

// putSiteQuota sets or removes a site's quota. A site that is already above its new quota keeps what it
// has, but can't grow.
func (s *State) putSiteQuota(cmd *fsmpb.PutShare) (fsmpb.Result, *fsmpb.Refusal) {
	areas, areasErr := base.ParseAreas("areas", cmd.Share.GetAreas())
	products, productsErr := base.ParseAreas("products", cmd.Share.GetProducts())
	quota := &contracts.SiteQuota{
		Contract: cmd.Share.GetContract(),
		Site:     cmd.Share.GetSite(),
		Areas:    areas,
		Products: products,
	}
	err := errors.Join(contracts.CheckVendorContract(quota.Contract), signed.CheckName("site", quota.Site), areasErr,
		productsErr)
	if err != nil {
		return nil, refusals.BadInput(err)
	}
	c, ok := s.ContractTable.Get(quota.Contract)
	if !ok {
		return nil, refusals.New(refusals.ContractNotFound, "contract", quota.Contract)
	}
	if cmd.Remove {
		s.accounts().MarkGroupForReview(quota.Contract)
		s.ShareTable.Delete(&s.Checksum, store.NameKey(quota.Contract, quota.Site))
		s.seats().RestockSite(quota)
		return nil, nil
	}
	if err := s.contracts().CheckSiteQuota(c, quota); err != nil {
		return nil, refusals.BadInput(err)
	}
	s.ShareTable.Set(&s.Checksum, store.NameKey(quota.Contract, quota.Site), quota)
	s.seats().RestockSite(quota)
	return &fsmpb.Outcome_Share{Share: quota.Proto()}, nil
}
