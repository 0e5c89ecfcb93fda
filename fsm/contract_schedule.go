package fsm

import (
	"fmt"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// A contract has one revision in force, and may have pending ones, such as next year's renewal. This file fits a newly
// arrived revision in among them.
//
// present is the revision that was in force so far, next is the new one, and inForce is the one that is in force
// afterwards. next is overtaken if a higher revision has arrived before it. The contract's backlog then has the
// revisions that must be applied again in order.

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

// leavesGap reports whether replacing present with inForce leaves the contract without seats for a while: present has
// started, but inForce has not. This happens if a refund should have ended present first, but the refund arrived out of
// order, or no Expire command has applied it yet.
func (s *State) leavesGap(present, inForce *contracts.Contract) bool {
	now := s.Now.WallMs
	return s.Follows(rules.RevisionsMayArriveLate) && present.StartMs() <= now && now < inForce.StartMs()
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
