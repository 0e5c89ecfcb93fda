package contracts

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// What a revision does depends on those before it: the same dates can extend a contract or shorten it. So while a
// revision number is missing, the contract has a backlog of the revisions that came after the gap. When a missing one
// arrives, they are all scheduled again, in the order of their numbers (rule C3).
//
// A revision that arrives after a higher one is "overtaken". A backlog's floor is the highest revision before the
// gap, and its base is the contract as it was then.

// maxBacklog is the maximum number of revisions above a backlog's floor. maxBacklogBytes limits their total size.
const (
	maxBacklog      = 16
	maxBacklogBytes = 4 * signed.MaxDocument
)

// MissingRevisions returns how many revisions were skipped and can still be loaded.
func (c *Contract) MissingRevisions() uint64 { return countMissing(c.Backlog) }

func countMissing(b *fsmpb.Backlog) uint64 {
	if len(b.GetLoaded()) == 0 {
		return 0
	}
	return b.Loaded[len(b.Loaded)-1].Revision - b.Floor - uint64(len(b.Loaded))
}

// findInBacklog returns where a revision is among those above the floor, or where it belongs.
func findInBacklog(b *fsmpb.Backlog, revision uint64) (at int, found bool) {
	return slices.BinarySearchFunc(b.GetLoaded(), revision, func(x *fsmpb.LoadedRevision, revision uint64) int {
		return cmp.Compare(x.Revision, revision)
	})
}

// IsOvertaken reports whether next is one of the missing revisions of present, which may be nil.
func (t *Tables) IsOvertaken(present, next *Contract) bool {
	if present == nil {
		return false
	}
	b := present.Backlog
	at, found := findInBacklog(b, next.Doc.Revision)
	return !found && at < len(b.GetLoaded()) && next.Doc.Revision > b.Floor && !t.hasRevokedBacklog(present)
}

// CheckOvertaken checks the binding of an overtaken revision, which may be from before the contract was bound.
func (s *State) CheckOvertaken(present, next *Contract) *fsmpb.Refusal {
	if s.checkBinding(present, next) != nil {
		return s.RefuseLower(present, next)
	}
	return nil
}

// hasRevokedBacklog reports whether scheduling the backlog again could bring in what a revoked key signed (rule C2).
func (t *Tables) hasRevokedBacklog(c *Contract) bool {
	keys := t.VendorKeysOf(c.Vendor)
	revoked := func(x *fsmpb.LoadedRevision) bool { return keys.Revoked(signed.SignerOf(x.Document)) }
	return slices.ContainsFunc(slices.Concat(c.Backlog.GetBase(), c.Backlog.GetLoaded()), revoked)
}

// BacklogWith returns the backlog of present, which is nil for a new contract, with next added.
func (t *Tables) BacklogWith(present, next *Contract) *fsmpb.Backlog {
	if !t.Follows(rules.RevisionsMayArriveLate) {
		return nil
	}
	b := t.openBacklog(present)
	at, found := findInBacklog(b, next.Doc.Revision)
	if found || next.Doc.Revision <= b.Floor {
		return b
	}
	loaded := next.asLoaded()
	loaded.LoadedMs = t.Now.WallMs
	if at < len(b.Loaded) {
		// In order, it would have come just before the revision that overtook it.
		loaded.LoadedMs = b.Loaded[at].LoadedMs
	}
	b.Loaded = slices.Insert(b.Loaded, at, loaded)
	return b
}

// openBacklog returns a copy of a contract's backlog, or a new one that begins with the contract as it is.
func (t *Tables) openBacklog(c *Contract) *fsmpb.Backlog {
	if c == nil {
		return new(fsmpb.Backlog)
	}
	if c.MissingRevisions() > 0 && !t.hasRevokedBacklog(c) {
		return store.Clone(c.Backlog)
	}
	b := &fsmpb.Backlog{Floor: t.TopRevision(c), Abandoned: lastUnseen(c.Backlog), TrialMs: c.TrialMs}
	for x := c; x != nil; x = x.Next {
		b.Base = append(b.Base, x.asLoaded())
	}
	return b
}

func (c *Contract) asLoaded() *fsmpb.LoadedRevision {
	return &fsmpb.LoadedRevision{Revision: c.Doc.Revision, Document: c.Document, Binding: c.Binding}
}

// lastUnseen returns the highest revision number that was skipped and has not arrived since, or 0.
func lastUnseen(b *fsmpb.Backlog) uint64 {
	unseen, previous := b.GetAbandoned(), b.GetFloor()
	for _, x := range b.GetLoaded() {
		if x.Revision-1 > previous {
			unseen = x.Revision - 1
		}
		previous = x.Revision
	}
	return unseen
}

// SetBacklog stores a contract's backlog, which may be nil. It drops the documents once no revision is missing, or
// if there are too many.
func (s *State) SetBacklog(key string, b *fsmpb.Backlog) {
	size := lists.Sum(b.GetLoaded(), func(x *fsmpb.LoadedRevision) uint64 { return uint64(len(x.Document)) })
	switch unseen := lastUnseen(b); {
	case unseen == 0:
		b = nil
	case countMissing(b) == 0, len(b.Loaded) > maxBacklog, size > maxBacklogBytes:
		b = &fsmpb.Backlog{Abandoned: unseen}
	}
	if old := s.ContractNamed(key); old.Backlog != b {
		c := store.Edit(old)
		c.Backlog = b
		s.SetContract(c)
	}
}

// RescheduleBacklog returns the contract that would have resulted if the overtaken revision next had arrived in
// order. present is the stored contract, and b is its backlog including next.
func (s *State) RescheduleBacklog(present, next *Contract, b *fsmpb.Backlog) (*Contract, *fsmpb.Refusal) {
	at, _ := findInBacklog(b, next.Doc.Revision)
	all, err := s.verifyBacklog(present, b)
	if err != nil {
		return nil, s.conflictRefusal(present, next)
	}
	loaded := all[len(b.Base):]
	if loaded[at+1].restates(next) {
		return nil, s.staleRefusal(present, next)
	}
	c := linkRevisions(all[:len(b.Base)])
	if c != nil {
		c.BeginTrial(min(b.TrialMs, max(s.Now.WallMs, c.StartMs())))
	}
	for i, x := range loaded {
		// The clock may have been set back since.
		now := base.Clock{WallMs: min(b.Loaded[i].LoadedMs, s.Now.WallMs)}
		old := s.advanceRevision(c, now.WallMs)
		c, _ = Schedule(old, x, now)
		c.InheritTrial(old, now.WallMs)
		if old != nil && old.Document == next.Document && next.StartMs() <= now.WallMs && c.Precedes(old, s.Now) {
			// Either the vendor has refunded next, or x is itself a late order for the period before.
			return nil, s.RefuseLower(present, next)
		}
	}
	return s.advanceRevision(c, s.Now.WallMs), nil
}

// restates reports whether c directly follows a revision and has its dates, which makes that revision irrelevant.
func (c *Contract) restates(before *Contract) bool {
	x, y := c.Doc, before.Doc
	return x.Revision-1 == y.Revision && x.Start.Equal(y.Start) && x.Expiry.Equal(y.Expiry) && y.TrialDays == 0
}

// verifyBacklog returns the revisions of a backlog, beginning with its base.
func (t *Tables) verifyBacklog(present *Contract, b *fsmpb.Backlog) (list []*Contract, err error) {
	for _, x := range slices.Concat(b.Base, b.Loaded) {
		if stored := present.Find(x.Document); stored != nil {
			// It may have got a new binding.
			x = stored.asLoaded()
		}
		c, err := t.VerifyContract(x.Document, x.Binding)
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

// advanceRevision returns the revision of c, which may be nil, that is in force at wall time ms.
func (s *State) advanceRevision(c *Contract, ms int64) *Contract {
	for c != nil && c.Next != nil && c.Next.StartMs() <= ms {
		next := store.Edit(c.Next)
		next.InheritTrial(c, next.StartMs())
		s.RememberHighestRevision(c, next)
		c = next
	}
	return c
}

// RefuseLower returns the error for a lower revision that can't be scheduled. A shop treats revision_stale as
// success. So if the cluster may never have seen the document, and it would grant something, the error is
// revision_conflict.
func (t *Tables) RefuseLower(present, next *Contract) *fsmpb.Refusal {
	b := present.Backlog
	revision := next.Doc.Revision
	at, found := findInBacklog(b, revision)
	unseen := revision <= b.GetAbandoned() || revision > b.GetFloor() && at < len(b.GetLoaded())
	if found {
		unseen = signed.Payload(b.Loaded[at].Document) != signed.Payload(next.Document)
	}
	if unseen && !next.HasEnded(t.Now) && !present.covers(next, t.Now) {
		return t.conflictRefusal(present, next)
	}
	return t.staleRefusal(present, next)
}

// covers reports whether c or one of its pending revisions makes x irrelevant: it has a higher number, and either
// starts together with x or spans all of x's remaining time.
func (c *Contract) covers(x *Contract, now base.Clock) bool {
	for ; c != nil; c = c.Next {
		spans := c.StartMs() <= max(x.StartMs(), now.WallMs) && !c.Doc.Expiry.Before(x.Doc.Expiry)
		if c.Doc.Revision > x.Doc.Revision && (spans || c.StartMs() == x.StartMs()) {
			return true
		}
	}
	return false
}

func (t *Tables) staleRefusal(present, next *Contract) *fsmpb.Refusal {
	return refusals.New(refusals.RevisionStale,
		"contract", next.Key(), "revision", next.Doc.Revision, "current", t.TopRevision(present))
}

// conflictRefusal refuses an overtaken revision that may or may not have been cancelled.
func (t *Tables) conflictRefusal(present, next *Contract) *fsmpb.Refusal {
	top := t.TopRevision(present)
	return refusals.New(refusals.RevisionConflict,
		"contract", next.Key(), "revision", next.Doc.Revision, "current", top, "next", top+1)
}
