package contracts

import (
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// A contract's revisions can arrive out of order, such as 1, 2, 4 and then 3. Revision 3 may still matter: it may add
// seats for this year, while 4 only starts next year. This file works out the contract as if they had arrived in order
// (rule C3), from the documents in the contract's backlog, b:
//
//	b.Base    the contract before the gap  2
//	b.Loaded  the revisions since          3 (late) and 4 (its successor)
//
// A Contract value is one revision. A whole contract is a linked list: the revision in force, followed through Next by
// the pending ones, which wait for their start dates. In the example, 2 -> 4 is stored, and the result is 3 -> 4.
//
// The late revision can be rejected in two ways:
//
//	stale     it no longer matters, so the vendor has nothing to do
//	conflict  licet can't tell whether it still applies, so the vendor must sign it again with a higher number

// ReplayBacklog returns the contract that would have resulted if the overtaken revision, late, had arrived in
// order. present is the stored contract, and b is its backlog including the late revision.
func (s *State) ReplayBacklog(present, late *Contract, b *fsmpb.Backlog) (*Contract, *fsmpb.Refusal) {
	lateIndex, _ := findInBacklog(b, late.Doc.Revision)
	revisions, err := s.verifyBacklog(present, b)
	if err != nil {
		// The history can't be replayed, for example because a signing key has been revoked since.
		return nil, s.conflictRefusal(present, late)
	}
	beforeGap := revisions[:len(b.Base)]
	sinceGap := revisions[len(b.Base):]
	successor := sinceGap[lateIndex+1] // it exists, because the late revision was overtaken
	if successor.restates(late) {
		return nil, s.staleRefusal(present, late)
	}
	rebuilt := s.contractBeforeGap(beforeGap, b.TrialMs)
	for i, arriving := range sinceGap {
		// Replay each revision at the time when it arrived, or now if the clock has been set back since.
		arrival := base.Clock{WallMs: min(b.Loaded[i].LoadedMs, s.Now.WallMs)}
		previous := s.revisionInForceAt(rebuilt, arrival.WallMs)
		// Schedule returns the list with the arriving revision, either at its head or pending. A new head takes over
		// the start of any trial, so that a revision can't restart the trial. An unchanged head keeps its own.
		rebuilt, _ = Schedule(previous, arriving, arrival)
		rebuilt.InheritTrial(previous, arrival.WallMs)
		lateWasInForce := previous != nil && previous.Document == late.Document && late.StartMs() <= arrival.WallMs
		if lateWasInForce && rebuilt.ExpiresBeforeRenewal(previous, s.Now) {
			// The arriving revision would wipe out a renewal that is still running now. For example, the late revision
			// 3 renews the contract for 2027, which has begun, and revision 4 expires at the end of 2026. The vendor
			// may have meant 4 to cancel the renewal, or only to change the seats for 2026. So the refusal is a
			// conflict, or stale if 3 would add nothing.
			return nil, s.LowerRevisionRefusal(present, late)
		}
	}
	return s.revisionInForceAt(rebuilt, s.Now.WallMs), nil
}

// contractBeforeGap rebuilds a contract from the revisions in its backlog's Base, and from the recorded start of its
// trial. It returns nil if the contract's very first revision was missing.
func (s *State) contractBeforeGap(revisions []*Contract, trialStartMs int64) *Contract {
	c := linkRevisions(revisions)
	if c == nil {
		return nil
	}
	// The recorded start may be too late if the clock has been set back since.
	latestStartMs := max(s.Now.WallMs, c.StartMs())
	c.BeginTrial(min(trialStartMs, latestStartMs))
	return c
}

// restates reports whether c directly follows a revision and has the same dates, which makes the earlier revision
// irrelevant. A trial is never irrelevant, because later revisions inherit its start.
func (c *Contract) restates(before *Contract) bool {
	followsDirectly := c.Doc.Revision-1 == before.Doc.Revision
	sameDates := c.Doc.Start.Equal(before.Doc.Start) && c.Doc.Expiry.Equal(before.Doc.Expiry)
	return followsDirectly && sameDates && before.Doc.TrialDays == 0
}

// verifyBacklog verifies and parses the documents of a backlog. It returns the revisions of Base, followed by those of
// Loaded.
func (t *Tables) verifyBacklog(present *Contract, b *fsmpb.Backlog) (list []*Contract, err error) {
	for _, loaded := range slices.Concat(b.Base, b.Loaded) {
		if stored := present.RevisionWithDocument(loaded.Document); stored != nil {
			// Prefer the stored revision. Its binding, the document that ties it to one cluster, may be newer.
			loaded = stored.asBacklogEntry()
		}
		c, err := t.VerifyContract(loaded.Document, loaded.Binding)
		if err != nil {
			return nil, err
		}
		if c.Key() != present.Key() {
			return nil, signed.ErrMalformed
		}
		list = append(list, c)
	}
	return list, nil
}

// revisionInForceAt returns the revision of c, which may be nil, that is in force at wall time ms. Each pending
// revision that has started takes over the trial's start and the highest revision number so far. Only copies
// (store.Edit) are changed, never the state.
func (s *State) revisionInForceAt(c *Contract, ms int64) *Contract {
	for c != nil && c.Next != nil && c.Next.StartMs() <= ms {
		next := store.Edit(c.Next)
		next.InheritTrial(c, next.StartMs())
		s.RememberHighestRevision(c, next)
		c = next
	}
	return c
}
