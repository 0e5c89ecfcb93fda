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
// The revisions form a list, linked through Next. present is the first of the list so far, and head is the first
// afterwards. If present is revision 1, for this year:
//
//	arrived                   the list afterwards
//	2, for next year          1, 2: present stays
//	2, with more seats today  2: present is replaced
//
// A revision is overtaken if a higher one came first, such as 3 before 2. The contract's backlog has kept the
// revisions, and they are applied again in the right order. HasRule(rules.RevisionsMayArriveLate) is false only when
// old log entries are replayed.

// scheduleRevision puts arrived into force, or among the pending revisions (rule C3). It returns the numbers of the
// renewals that arrived cancels. backlog includes arrived.
func (s *State) scheduleRevision(
	present, arrived *contracts.Contract, backlog *fsmpb.Backlog,
) (dropped []uint64, refusal *fsmpb.Refusal) {
	// The pending revisions are linked to head through Next.
	head, presentStays := contracts.Schedule(present, arrived, s.Now)
	if s.IsOvertaken(present, arrived) {
		head, refusal = s.contracts().ReplayBacklog(present, arrived, backlog)
		if refusal != nil {
			return nil, refusal
		}
		presentStays = head.Document == present.Document
	}
	if len(head.PendingRevisions()) > contracts.MaxWaiting {
		return nil, refusals.BadInput(fmt.Errorf("contract %s has reached its limit of %d pending revisions; "+
			"apply this one after the first of them has started", arrived.Key(), contracts.MaxWaiting))
	}
	renewals := s.renewalsAtStake(present, head)
	if presentStays {
		s.contracts().SetNextRevision(present, head.Next)
		return cancelledRenewals(renewals, head.Next, arrived), nil
	}
	if s.leavesGap(present, head) {
		present = s.endContractNow(present)
	}
	s.replaceContract(present, head)
	return cancelledRenewals(renewals, head, arrived), nil
}

// renewalsAtStake returns the renewals that may be cancelled when the revision head takes effect. These are the
// pending revisions. present counts too if it is a renewal that has already started, and head is for the term before
// it.
func (s *State) renewalsAtStake(present, head *contracts.Contract) []*contracts.Contract {
	renewals := present.PendingRevisions()
	if s.HasRule(rules.RevisionsMayArriveLate) && head.ExpiresBeforeRenewal(present, s.Now) {
		return slices.Insert(renewals, 0, present)
	}
	return renewals
}

// cancelledRenewals returns the numbers of the renewals that are missing from kept, a linked list of revisions. A
// renewal with the same number as arrived doesn't count, because arrived takes its place.
func cancelledRenewals(renewals []*contracts.Contract, kept, arrived *contracts.Contract) (numbers []uint64) {
	for _, renewal := range renewals {
		if renewal.Doc.Revision != arrived.Doc.Revision && kept.RevisionWithDocument(renewal.Document) == nil {
			numbers = append(numbers, renewal.Doc.Revision)
		}
	}
	return numbers
}

// leavesGap reports whether replacing present with head leaves the contract without seats for a while: present has
// started, but head has not. Suppose that the vendor refunds this year, with a revision that ends the contract, and
// then sells next year. present is still running if the refund arrived out of order, or no Expire command has applied
// it yet.
func (s *State) leavesGap(present, head *contracts.Contract) bool {
	now := s.Now.WallMs
	return s.HasRule(rules.RevisionsMayArriveLate) && present.StartMs() <= now && now < head.StartMs()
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
