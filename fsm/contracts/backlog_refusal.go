package contracts

import (
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
)

// This file chooses the error for a revision of a contract (next) that has a lower number than the stored one
// (present). Such a revision is either a harmless repeat, or was overtaken by a higher one on its way.
//
// The contract's backlog tells which numbers the cluster has missed: those above Floor that Loaded skips, and possibly
// any up to Abandoned.

// LowerRevisionRefusal returns the error for a revision that is lower than the contract's highest and can't be
// scheduled. The error is normally revision_stale, which a vendor's shop treats as success. It is revision_conflict if
// the cluster may never have seen the document, and the document would still grant something.
func (t *Tables) LowerRevisionRefusal(present, next *Contract) *fsmpb.Refusal {
	if mayBeUnseenRevision(present.Backlog, next) && !next.HasEnded(t.Now) && !present.covers(next, t.Now) {
		return t.conflictRefusal(present, next)
	}
	return t.staleRefusal(present, next)
}

// mayBeUnseenRevision reports whether the cluster may never have loaded the document of a lower revision.
func mayBeUnseenRevision(backlog *fsmpb.Backlog, next *Contract) bool {
	revision := next.Doc.Revision
	index, found := findInBacklog(backlog, revision)
	if found {
		// The number is known, but the content may differ.
		return signed.Payload(backlog.Loaded[index].Document) != signed.Payload(next.Document)
	}
	inGap := revision > backlog.GetFloor() && index < len(backlog.GetLoaded())
	return revision <= backlog.GetAbandoned() || inGap
}

// covers reports whether c or one of its pending revisions makes a lower revision irrelevant, by starting at the same
// time or by spanning all of the lower revision's remaining time.
func (c *Contract) covers(lower *Contract, now base.Clock) bool {
	for ; c != nil; c = c.Next {
		spansRemainingTime := c.StartMs() <= max(lower.StartMs(), now.WallMs) && !c.Doc.Expiry.Before(lower.Doc.Expiry)
		if c.Doc.Revision > lower.Doc.Revision && (spansRemainingTime || c.StartMs() == lower.StartMs()) {
			return true
		}
	}
	return false
}

func (t *Tables) staleRefusal(present, next *Contract) *fsmpb.Refusal {
	return refusals.New(refusals.RevisionStale,
		"contract", next.Key(), "revision", next.Doc.Revision, "current", t.HighestRevisionNumber(present))
}

// conflictRefusal refuses an overtaken revision that may or may not have been cancelled.
func (t *Tables) conflictRefusal(present, next *Contract) *fsmpb.Refusal {
	top := t.HighestRevisionNumber(present)
	return refusals.New(refusals.RevisionConflict,
		"contract", next.Key(), "revision", next.Doc.Revision, "current", top, "next", top+1)
}

// CheckOvertaken checks the binding of an overtaken revision, which is the document that ties it to one cluster. The
// revision may date from before the contract was bound, so the error is that of a lower revision, and not that of a
// wrong binding.
func (s *State) CheckOvertaken(present, next *Contract) *fsmpb.Refusal {
	if s.checkBinding(present, next) != nil {
		return s.LowerRevisionRefusal(present, next)
	}
	return nil
}
