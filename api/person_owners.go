package api

import (
	"cmp"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/internal/audit/auditindex"
)

// This file supports the search for a person's data within one hosted customer.

// ownerHistory collects from the audit trail which customer owned each pool and instance (rule R4).
type ownerHistory struct {
	*fsm.Owners
	// lastSeq is the last entry that was looked at.
	lastSeq uint64
}

// readOwnerHistory brings history up to a view's last audit entry, and calls yield after each block of entries. It
// must not stop early: with an incomplete history, an erasure would miss the person's name in the entries of a removed
// instance. To be fast enough, it reads only the blocks that have relevant entries.
func (s *service) readOwnerHistory(c *call, v *fsm.View, history *ownerHistory, yield func() error) error {
	history.SetView(v)
	kinds := history.Kinds()
	searches := make([]*auditindex.Search, len(kinds))
	for i, kind := range kinds {
		searches[i] = s.Node.TrailIndex().Search(kind)
	}
	defer func() {
		for _, search := range searches {
			search.Close()
		}
	}()
	newestSeq := newestAuditSeq(v)
	for history.lastSeq < newestSeq {
		// Skip the next range of entries if the index shows that it has none of the relevant kinds.
		rangeEnd := newestSeq
		canSkip := true
		for _, search := range searches {
			part := search.Part(history.lastSeq + 1)
			rangeEnd = min(rangeEnd, part.To)
			canSkip = canSkip && part.CanSkip
		}
		if canSkip {
			history.lastSeq = rangeEnd
			continue
		}
		entries, err := s.Node.Trail(c.ctx, v, history.lastSeq, auditindex.BlockEntries)
		if err := cmp.Or(err, yield()); err != nil {
			return err
		}
		history.lastSeq = newestSeq // ends the loop if there are no more entries
		for _, entry := range entries {
			history.lastSeq = entry.Seq
			if slices.Contains(kinds, entry.KindName()) {
				history.AddRow(entry)
			}
		}
	}
	history.Finish()
	return nil
}

// beginPersonSearch limits a customer to one search for a person at a time, because their quota of erasures
// doesn't limit dry runs, which search too. Callers who are not customers have no such limit.
func (s *service) beginPersonSearch(c *call) (done func(), err error) {
	customer := c.principal.Scope.Customer
	_, busy := s.personSearches.LoadOrStore(customer, true)
	if busy && customer != "" {
		p := problems.Newf(apiv1.CodeOverloaded, "This node is already searching for the data of one of your users.")
		p.Next = "Try again when that search has finished, which takes at most a minute."
		p.RetryAfter = time.Second
		return nil, p
	}
	return func() { s.personSearches.Delete(customer) }, nil
}
