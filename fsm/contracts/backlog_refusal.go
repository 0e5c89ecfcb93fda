package contracts

import (
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
)

// A vendor's shop sends numbered revisions of a contract, which can arrive twice or out of order. This file chooses the
// error for a revision (lower) that can't be applied because the stored contract already has a higher one. A repeat is
// harmless, but the shop must learn of a purchase that would be lost.
//
// The contract's backlog tells the two apart. Say that revisions 1, 2 and 4 have arrived, and 4 has "overtaken" 3:
//
//	Floor      2    the last number before the gap
//	Loaded     [4]  the revisions that have arrived since, with their documents
//	Abandoned  0    becomes 3 if the cluster gives up waiting; any number up to it may then be unseen

// LowerRevisionRefusal returns the error for a revision that is lower than the contract's highest and can't be
// applied. The error is normally revision_stale, which a vendor's shop treats as success. It is revision_conflict if
// the cluster may never have seen the document, and the document would still grant something.
func (t *Tables) LowerRevisionRefusal(stored, lower *Contract) *fsmpb.Refusal {
	if mayBeUnseenRevision(stored.Backlog, lower) && !lower.HasEnded(t.Now) && !stored.covers(lower, t.Now) {
		return t.conflictRefusal(stored, lower)
	}
	return t.staleRefusal(stored, lower)
}

// mayBeUnseenRevision reports whether the cluster may never have loaded the document of a lower revision.
func mayBeUnseenRevision(backlog *fsmpb.Backlog, lower *Contract) bool {
	revision := lower.Doc.Revision
	index, found := findInBacklog(backlog, revision)
	if found {
		// The number is known, but the content may differ.
		return signed.Payload(backlog.Loaded[index].Document) != signed.Payload(lower.Document)
	}
	inGap := revision > backlog.GetFloor() && index < len(backlog.GetLoaded())
	return revision <= backlog.GetAbandoned() || inGap
}

// covers reports whether a higher revision would have replaced lower anyway, because it starts at the same time, or
// spans all of lower's remaining time. It tries c, and the revisions that wait for their start dates (c.Next).
func (c *Contract) covers(lower *Contract, now base.Clock) bool {
	for ; c != nil; c = c.Next {
		spansRemainingTime := c.StartMs() <= max(lower.StartMs(), now.WallMs) && !c.Doc.Expiry.Before(lower.Doc.Expiry)
		if c.Doc.Revision > lower.Doc.Revision && (spansRemainingTime || c.StartMs() == lower.StartMs()) {
			return true
		}
	}
	return false
}

func (t *Tables) staleRefusal(stored, lower *Contract) *fsmpb.Refusal {
	return refusals.New(refusals.RevisionStale,
		"contract", lower.Key(), "revision", lower.Doc.Revision, "current", t.HighestRevisionNumber(stored))
}

// conflictRefusal leaves it to the vendor to decide whether the revision should still apply. The fact "next" is the
// number under which they can issue it again.
func (t *Tables) conflictRefusal(stored, lower *Contract) *fsmpb.Refusal {
	top := t.HighestRevisionNumber(stored)
	return refusals.New(refusals.RevisionConflict,
		"contract", lower.Key(), "revision", lower.Doc.Revision, "current", top, "next", top+1)
}

// CheckOvertaken checks the binding of an overtaken revision, which is the document that ties it to one cluster. The
// revision may date from before the contract was bound, so the error is that of a lower revision, and not that of a
// wrong binding.
func (s *State) CheckOvertaken(stored, lower *Contract) *fsmpb.Refusal {
	if s.checkBinding(stored, lower) != nil {
		return s.LowerRevisionRefusal(stored, lower)
	}
	return nil
}
