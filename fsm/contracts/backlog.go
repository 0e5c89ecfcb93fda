package contracts

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// What a revision does depends on those before it: the same dates can extend a contract or shorten it. So while a
// revision number is missing, the contract has a backlog of the revisions that came after the gap. When a missing one
// arrives, they are all scheduled again, in the order of their numbers (rule C3).
//
// A revision that arrives after a higher one is "overtaken". For example, revisions 1, 2 and 4 have arrived. The
// backlog's Floor is then 2, its Base is the contract as it was after revision 2, and Loaded holds revision 4. Revision
// 3 is missing, and is overtaken when it arrives. If the backlog has to be given up, Abandoned keeps the highest
// missing number.
//
// In this file, present is the stored contract, and next is the revision that has just arrived. To schedule a revision
// is to put it in force, or to make it wait for its start date in the chain of Contract.Next.

// maxBacklog is the maximum number of revisions above a backlog's floor. maxBacklogBytes limits their total size.
const (
	maxBacklog      = 16
	maxBacklogBytes = 4 * signed.MaxDocument
)

// MissingRevisionCount returns how many revisions were skipped and can still be loaded.
func (c *Contract) MissingRevisionCount() uint64 { return countMissing(c.Backlog) }

func countMissing(b *fsmpb.Backlog) uint64 {
	if len(b.GetLoaded()) == 0 {
		return 0
	}
	highest := b.Loaded[len(b.Loaded)-1].Revision
	expected := highest - b.Floor
	return expected - uint64(len(b.Loaded))
}

// findInBacklog returns where a revision is among those above the floor, or where it belongs.
func findInBacklog(b *fsmpb.Backlog, revision uint64) (index int, found bool) {
	return slices.BinarySearchFunc(b.GetLoaded(), revision, func(x *fsmpb.LoadedRevision, revision uint64) int {
		return cmp.Compare(x.Revision, revision)
	})
}

// IsOvertaken reports whether next is one of the missing revisions of present, and can still be scheduled. present may
// be nil.
func (t *Tables) IsOvertaken(present, next *Contract) bool {
	if present == nil {
		return false
	}
	backlog := present.Backlog
	index, found := findInBacklog(backlog, next.Doc.Revision)
	higherIsLoaded := index < len(backlog.GetLoaded())
	fillsGap := !found && higherIsLoaded && next.Doc.Revision > backlog.Floor
	return fillsGap && !t.hasRevokedBacklog(present)
}

// hasRevokedBacklog reports whether a revision in the contract's backlog was signed with a key that has since been
// revoked. Such a backlog must not be scheduled again (rule C2).
func (t *Tables) hasRevokedBacklog(c *Contract) bool {
	keys := t.VendorKeysOf(c.Vendor)
	revoked := func(x *fsmpb.LoadedRevision) bool { return keys.Revoked(signed.SignerOf(x.Document)) }
	return slices.ContainsFunc(slices.Concat(c.Backlog.GetBase(), c.Backlog.GetLoaded()), revoked)
}

// BacklogWith returns a copy of the contract's backlog that includes next. present is nil for a new contract.
func (t *Tables) BacklogWith(present, next *Contract) *fsmpb.Backlog {
	if !t.HasRule(rules.RevisionsMayArriveLate) {
		return nil
	}
	backlog := t.copyOrStartBacklog(present)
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

// copyOrStartBacklog returns a copy of a contract's backlog, or a new one that begins with the contract as it is.
func (t *Tables) copyOrStartBacklog(c *Contract) *fsmpb.Backlog {
	if c == nil {
		return new(fsmpb.Backlog)
	}
	if c.MissingRevisionCount() > 0 && !t.hasRevokedBacklog(c) {
		return store.Clone(c.Backlog)
	}
	b := &fsmpb.Backlog{
		Floor:     t.HighestRevisionNumber(c),
		Abandoned: highestMissingRevision(c.Backlog),
		TrialMs:   c.TrialStartMs,
	}
	for x := c; x != nil; x = x.Next {
		b.Base = append(b.Base, x.asBacklogEntry())
	}
	return b
}

func (c *Contract) asBacklogEntry() *fsmpb.LoadedRevision {
	return &fsmpb.LoadedRevision{Revision: c.Doc.Revision, Document: c.Document, Binding: c.Binding}
}

// highestMissingRevision returns the highest revision number that was skipped and has not arrived since, or 0.
func highestMissingRevision(b *fsmpb.Backlog) uint64 {
	missing, previous := b.GetAbandoned(), b.GetFloor()
	for _, loaded := range b.GetLoaded() {
		followsGap := loaded.Revision-1 > previous
		if followsGap {
			missing = loaded.Revision - 1
		}
		previous = loaded.Revision
	}
	return missing
}

// SetBacklog stores a contract's backlog, which may be nil. It drops the documents once no revision is missing, or
// if there are too many.
func (s *State) SetBacklog(key string, b *fsmpb.Backlog) {
	size := lists.Sum(b.GetLoaded(), func(x *fsmpb.LoadedRevision) uint64 { return uint64(len(x.Document)) })
	tooLarge := len(b.GetLoaded()) > maxBacklog || size > maxBacklogBytes
	switch highestMissing := highestMissingRevision(b); {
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
