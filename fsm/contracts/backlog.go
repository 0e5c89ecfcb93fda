package contracts

import (
	"cmp"
	"crypto/ed25519"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// What a revision does depends on those before it, and on when it arrives: the same dates can extend a contract or
// shorten it. So a contract has a backlog of its recent revisions, and of all that came after a missing number. When a
// missing one arrives (rule C3), or the clock is set back (rule D5), they are all scheduled again, in the order of
// their numbers.
//
// A revision that arrives after a higher one is "overtaken". Say that revisions 1, 2 and 4 have arrived. Revision 3 may
// still matter: it may add seats for this year, while 4 only starts next year. The backlog then has:
//
//	Floor      2    the last number before the backlog began
//	Base       [2]  the contract as it was then, with its pending revisions
//	Loaded     [4]  the revisions that have arrived since, with their documents
//	Abandoned  0    becomes 3 if the cluster gives up waiting; any number up to it may then be unseen
//
// A late revision can be rejected in two ways. A repeat is harmless, but the vendor must learn of a lost purchase:
//
//	stale     it no longer matters, so the vendor has nothing to do
//	conflict  licet can't tell whether it still applies, so the vendor must sign it again with a higher number
//
// In this file, present is the stored contract, and next is the revision that has just arrived.

// maxBacklog is the maximum number of revisions above a backlog's floor. maxBacklogBytes limits their total size. A
// backlog without a gap begins again once it is half full, so a gap always has the other half.
const (
	maxBacklog, earlierMaxBacklog           = 32, 16
	maxBacklogBytes, earlierMaxBacklogBytes = 4 * signed.MaxLargeDocument, 4 * signed.MaxDocument
)

func backlogBytes(b *fsmpb.Backlog) (size int) {
	for _, x := range b.GetLoaded() {
		size += len(x.Document)
	}
	return size
}

// backlogRevisions returns the revisions of Base, followed by those of Loaded.
func backlogRevisions(b *fsmpb.Backlog) []*fsmpb.LoadedRevision {
	return slices.Concat(b.GetBase(), b.GetLoaded())
}

// MissingRevisionCount returns how many revisions were skipped and can still be loaded.
func (c *Contract) MissingRevisionCount() uint64 { return countMissing(c.Backlog) }

func countMissing(b *fsmpb.Backlog) uint64 {
	if len(b.GetLoaded()) == 0 {
		return 0
	}
	highest := b.Loaded[len(b.Loaded)-1].Revision
	return highest - b.Floor - uint64(len(b.Loaded))
}

// findInBacklog returns where a revision is among those above the floor, or where it belongs.
func findInBacklog(b *fsmpb.Backlog, revision uint64) (index int, found bool) {
	return slices.BinarySearchFunc(b.GetLoaded(), revision, func(x *fsmpb.LoadedRevision, revision uint64) int {
		return cmp.Compare(x.Revision, revision)
	})
}

// isInGap reports whether a revision is missing between the floor and a higher one that has arrived.
func isInGap(b *fsmpb.Backlog, revision uint64) bool {
	index, found := findInBacklog(b, revision)
	return !found && index < len(b.GetLoaded()) && revision > b.Floor
}

// IsOvertaken reports whether next is one of the missing revisions of present, and can still be scheduled. present may
// be nil.
func (t *Tables) IsOvertaken(present, next *Contract) bool {
	if present == nil {
		return false
	}
	return isInGap(present.Backlog, next.Doc.Revision) && !t.hasRevokedBacklog(present)
}

// hasRevokedBacklog reports whether a revision in the contract's backlog was signed with a key that has since been
// revoked. Such a backlog must not be scheduled again (rule C2).
func (t *Tables) hasRevokedBacklog(c *Contract) bool {
	keys := t.VendorKeysOf(c.Vendor)
	revoked := func(x *fsmpb.LoadedRevision) bool { return keys.Revoked(signed.SignerOf(x.Document)) }
	return slices.ContainsFunc(backlogRevisions(c.Backlog), revoked)
}

// BacklogWith returns a copy of the contract's backlog that includes next. present is nil for a new contract.
func (t *Tables) BacklogWith(present, next *Contract) *fsmpb.Backlog {
	if !t.HasRule(rules.RevisionsMayArriveLate) {
		return nil
	}
	backlog := t.CopyOrStartBacklog(present)
	for _, x := range backlogRevisions(backlog) {
		if x.Document == next.Document && next.Binding != "" && t.HasRule(rules.RenewalsOutlastDisorder) {
			x.Binding = next.Binding
		}
	}

	index, found := findInBacklog(backlog, next.Doc.Revision)
	if found || next.Doc.Revision <= backlog.Floor {
		return backlog
	}
	loaded := next.asBacklogEntry()
	loaded.LoadedMs = t.Now.WallMs
	if index < len(backlog.Loaded) {
		// Treat a late revision as if it had arrived just before the one that overtook it.
		loaded.LoadedMs = backlog.Loaded[index].LoadedMs
	}
	backlog.Loaded = slices.Insert(backlog.Loaded, index, loaded)
	return backlog
}

// CopyOrStartBacklog returns a copy of a contract's backlog, or a new one that begins with the contract as it is.
func (t *Tables) CopyOrStartBacklog(c *Contract) *fsmpb.Backlog {
	if c == nil {
		return new(fsmpb.Backlog)
	}
	if (c.MissingRevisionCount() > 0 || t.setbackMayNeedBacklog(c)) && !t.hasRevokedBacklog(c) {
		return store.Clone(c.Backlog)
	}
	b := &fsmpb.Backlog{
		Floor:     t.HighestRevisionNumber(c),
		Abandoned: highestMissingRevision(c.Backlog),
		TrialMs:   c.TrialStartMs,
	}
	b.Base = append(b.Base, c.asBacklogEntry())
	for before, w := c, c.Next; w != nil; before, w = w, w.Next {
		entry := w.asBacklogEntry()
		if w.Period > 0 && w.Document == before.Document {
			entry.Document, entry.Binding = "", ""
		}
		b.Base = append(b.Base, entry)
	}
	return b
}

// setbackMayNeedBacklog reports whether a contract may have changed at a wrong time, and its backlog has room to go on.
// The lease clock follows no jumps, so the true time is not before it. The week allows for a cluster whose clock was
// wrong from the start.
func (t *Tables) setbackMayNeedBacklog(c *Contract) bool {
	return t.HasRule(rules.RenewalsOutlastDisorder) && c.hasChangedAfter(t.Now.LeaseMs()-7*base.DayMs) &&
		len(c.Backlog.Loaded) < maxBacklog/2 && backlogBytes(c.Backlog) <= maxBacklogBytes/2
}

// hasChangedAfter reports whether a contract has a backlog, and a revision has arrived or starts after a wall time.
func (c *Contract) hasChangedAfter(ms int64) bool {
	return slices.ContainsFunc(backlogRevisions(c.Backlog), func(x *fsmpb.LoadedRevision) bool {
		return max(x.LoadedMs, c.StartMs(), c.TrialStartMs) > ms
	})
}

func (c *Contract) asBacklogEntry() *fsmpb.LoadedRevision {
	return &fsmpb.LoadedRevision{Revision: c.Doc.Revision, Document: c.Document, Binding: c.Binding, Period: c.Period}
}

// highestMissingRevision returns the highest revision number that was skipped and has not arrived since, or 0.
func highestMissingRevision(b *fsmpb.Backlog) uint64 {
	missing, previous := b.GetAbandoned(), b.GetFloor()
	for _, loaded := range b.GetLoaded() {
		if loaded.Revision-1 > previous {
			missing = loaded.Revision - 1
		}
		previous = loaded.Revision
	}
	return missing
}

// SetBacklog stores a contract's backlog, which may be nil. It drops the documents if there is nothing to schedule
// again, or if there are too many.
func (s *State) SetBacklog(key string, b *fsmpb.Backlog) {
	tooLarge := len(b.GetLoaded()) > s.RaisedLimit(earlierMaxBacklog, maxBacklog) ||
		backlogBytes(b) > s.RaisedLimit(earlierMaxBacklogBytes, maxBacklogBytes)
	switch highestMissing := highestMissingRevision(b); {
	case !tooLarge && len(backlogRevisions(b)) > 1 && s.HasRule(rules.RenewalsOutlastDisorder):
		// A setback may need it.
	case highestMissing == 0:
		b = nil
	case countMissing(b) == 0, tooLarge:
		// Either the only gaps are those of a backlog that was abandoned earlier, or this backlog is abandoned now.
		b = &fsmpb.Backlog{Abandoned: highestMissing}
	}
	if old := s.ContractNamed(key); old.Backlog != b {
		c := store.Edit(old)
		c.Backlog = b
		s.SetContract(c)
	}
}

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
	if index, found := findInBacklog(backlog, revision); found && countMissing(backlog) > 0 {
		// The number is known, but the content may differ.
		return signed.Payload(backlog.Loaded[index].Document) != signed.Payload(lower.Document)
	}
	return revision <= backlog.GetAbandoned() || isInGap(backlog, revision)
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

// CheckOvertaken checks the binding of an overtaken revision. The revision may date from before the contract was bound,
// so the error is that of a lower revision, and not that of a wrong binding.
func (t *Tables) CheckOvertaken(stored, lower *Contract) *fsmpb.Refusal {
	if t.checkBinding(stored, lower) != nil {
		return t.LowerRevisionRefusal(stored, lower)
	}
	return nil
}

// ReplayBacklog returns the contract that would have resulted if the overtaken revision, late, had arrived in
// order (rule C3). b is the contract's backlog, including the late revision.
func (s *State) ReplayBacklog(present, late *Contract, b *fsmpb.Backlog) (*Contract, *fsmpb.Refusal) {
	lateIndex, _ := findInBacklog(b, late.Doc.Revision)
	revisions, err := s.verifyBacklog(present, b)
	if err != nil {
		// The history can't be replayed, for example because a signing key has been revoked since.
		return nil, s.conflictRefusal(present, late)
	}
	successor := revisions[len(b.Base)+lateIndex+1] // it exists, because the late revision was overtaken
	// A first revision that has yet to start shows that its successor is no renewal (see precedesRenewal).
	startsContract := late.Doc.Revision == 1 && b.Loaded[lateIndex].LoadedMs < late.StartMs()
	if successor.restates(late) && !(startsContract && s.HasRule(rules.RenewalsOutlastDisorder)) {
		return nil, s.staleRefusal(present, late)
	}

	rebuilt, wipesOutLate := s.replay(b, revisions, late.Document)
	if wipesOutLate {
		// For example, the late revision 3 renews the contract for 2027, which has begun, and revision 4 expires at the
		// end of 2026. The vendor may have meant 4 to cancel the renewal, or only to change the seats for 2026. So the
		// refusal is a conflict, or stale if 3 would add nothing.
		return nil, s.LowerRevisionRefusal(present, late)
	}
	return rebuilt, nil
}

// Rewind returns a contract and its backlog as they would be if the clock, which has just been set back, had never been
// ahead (rule D5). It returns nil if the contract hasn't changed at the wrong time, or its backlog can't be replayed.
func (s *State) Rewind(c *Contract) (*Contract, *fsmpb.Backlog) {
	now := s.Now.WallMs
	if !s.HasRule(rules.RenewalsOutlastDisorder) || !c.hasChangedAfter(now) || s.hasRevokedBacklog(c) {
		return nil, nil
	}
	revisions, err := s.verifyBacklog(c, c.Backlog)
	if err != nil {
		return nil, nil
	}

	b := store.Clone(c.Backlog)
	b.TrialMs = min(b.TrialMs, max(now, revisions[0].StartMs()))
	for _, x := range b.Loaded {
		x.LoadedMs = min(x.LoadedMs, now)
	}
	rewound, _ := s.replay(b, revisions, "")
	return rewound, b
}

// replay schedules the verified revisions of a backlog, and returns the one in force now. wipesOutLate reports whether
// a revision ends the document late, a renewal that is still running.
func (s *State) replay(b *fsmpb.Backlog, revisions []*Contract, late string) (_ *Contract, wipesOutLate bool) {
	rebuilt := linkRevisions(revisions[:len(b.Base)]) // nil if the backlog begins with the contract
	if rebuilt != nil {
		// The recorded start may be too late if the clock has been set back since.
		rebuilt.BeginTrial(min(b.TrialMs, max(s.Now.WallMs, rebuilt.StartMs())))
	}

	for i, arriving := range revisions[len(b.Base):] {
		// Replay each revision at the time when it arrived, or now if the clock has been set back since.
		arrival := base.Clock{WallMs: min(b.Loaded[i].LoadedMs, s.Now.WallMs)}
		previous := s.revisionInForceAt(rebuilt, arrival.WallMs)
		rebuilt, _ = s.Schedule(previous, arriving, arrival)
		rebuilt.InheritTrial(previous, arrival.WallMs) // so that a revision can't restart a trial
		lateWasInForce := previous != nil && previous.Document == late && previous.StartMs() <= arrival.WallMs
		wipesOutLate = wipesOutLate || lateWasInForce && rebuilt.ExpiresBeforeRenewal(previous, s.Now)
	}
	return s.revisionInForceAt(rebuilt, s.Now.WallMs), wipesOutLate
}

// restates reports whether c directly follows a revision and has the same dates, which makes the earlier revision
// irrelevant. A trial is never irrelevant, because later revisions inherit its start.
func (c *Contract) restates(before *Contract) bool {
	followsDirectly := c.Doc.Revision-1 == before.Doc.Revision
	sameDates := c.Doc.Start.Equal(before.Doc.Start) && c.Doc.Expiry.Equal(before.Doc.Expiry)
	return followsDirectly && sameDates && before.Doc.TrialDays == 0
}

// verifyBacklog verifies and parses the backlogRevisions. Those of Loaded come with all their periods.
func (t *Tables) verifyBacklog(present *Contract, b *fsmpb.Backlog) ([]*Contract, error) {
	b = store.Clone(b)
	for _, x := range backlogRevisions(b) {
		if stored := present.RevisionWithDocument(x.Document); stored != nil {
			x.Binding = stored.Binding // it may be newer
		}
	}
	list, err := t.verifyRevisions(ed25519.Verify, b.Base)
	if err != nil {
		return nil, err
	}
	for _, x := range b.Loaded {
		c, err := t.VerifyContract(x.Document, x.Binding)
		if err != nil {
			return nil, err
		}
		list = append(list, c)
	}
	if slices.ContainsFunc(list, func(c *Contract) bool { return c.Key() != present.Key() }) {
		return nil, signed.ErrMalformed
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
