package auditindex

import (
	"slices"

	"github.com/licet/licet/internal/input/names"
)

// UserEntries lists the numbers of one user's recent audit entries in some pools, so that a search can skip all others.
// The Bloom filters can't tell this user from a namesake in other pools. The zero value skips nothing.
type UserEntries struct {
	seqs []uint64
	// The list is complete for the entries from after+1 to last.
	after, last uint64
}

// EntriesOfUser returns the recent entries of a user, whose name is a names.Key.
func (x *Index) EntriesOfUser(pools []string, user string) UserEntries {
	recent := &x.requesters
	recent.mu.RLock()
	defer recent.mu.RUnlock()
	found := UserEntries{after: max(recent.unreadUpTo, recent.incompleteUpTo), last: recent.last}
	for _, pool := range pools {
		found.after = max(found.after, recent.evictedUpTo[recent.ownerOf(pool)])
	}
	recent.forEach(pools, func(requester Requester, record requesterRecord) {
		if names.Key(requester.User) != user {
			return
		}
		found.seqs = append(found.seqs, record.earlier...)
		found.seqs = append(found.seqs, record.last)
		if len(record.earlier) == maxEntriesPerRequester-1 {
			// The list is full, so older entries may have been dropped from it.
			found.after = max(found.after, record.earlier[0]-1)
		}
	})
	slices.Sort(found.seqs)
	return found
}

// Expect tells a search which entries are known to match, so that it reads them without loading Bloom filters.
func (s *Search) Expect(known UserEntries) { s.expected = known.seqs }

// Part returns the range of entries that a search, going from newer to older entries, handles next when it has reached
// seq. If the list shows that seq is not the user's entry, the range reaches back to the user's previous entry, and can
// be skipped. Otherwise the range comes from partOf, without the older entries for which the list is complete.
func (u UserEntries) Part(seq uint64, partOf func(uint64) Part) Part {
	i, listed := slices.BinarySearch(u.seqs, seq)
	listCoversSeq := u.after < seq && seq <= u.last
	if listCoversSeq && !listed {
		part := Part{From: u.after + 1, To: seq, CanSkip: true}
		if i > 0 {
			part.From = max(part.From, u.seqs[i-1]+1)
		}
		return part
	}
	part := partOf(seq)
	if seq > u.after {
		firstUnindexed := u.last + 1
		part.From = max(part.From, min(seq, firstUnindexed))
	}
	return part
}
