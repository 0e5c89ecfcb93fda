package auditindex

import (
	"slices"

	"github.com/licet/licet/internal/input/names"
)

// UserEntries lists the numbers of one user's recent audit entries in some pools, so that a search can skip all others.
// The Bloom filters can't tell this user from a namesake in other pools. The zero value skips nothing.
type UserEntries struct {
	seqs                        []uint64
	completeAfter, completeUpTo uint64
}

// EntriesOfUser returns the recent entries of a user, whose name is a names.Key.
func (x *Index) EntriesOfUser(pools []string, user string) UserEntries {
	recent := &x.requesters
	recent.mu.RLock()
	defer recent.mu.RUnlock()
	// The list is complete only after the last entry that the index has not read, has read in part, or has evicted.
	found := UserEntries{
		completeAfter: max(recent.backfillUpTo, recent.incompleteUpTo), completeUpTo: recent.lastReadSeq,
	}
	for _, pool := range pools {
		found.completeAfter = max(found.completeAfter, recent.evictedUpTo[recent.ownerOf(pool)])
	}
	recent.forEach(pools, func(requester Requester, record requesterRecord) {
		if names.Key(requester.User) != user {
			return
		}
		found.seqs = append(found.seqs, record.earlierSeqs...)
		found.seqs = append(found.seqs, record.lastSeq)
		if len(record.earlierSeqs) == maxEntriesPerRequester-1 {
			// The list is full, so older entries may have been dropped from it.
			found.completeAfter = max(found.completeAfter, record.earlierSeqs[0]-1)
		}
	})
	slices.Sort(found.seqs)
	return found
}

// SetKnownMatches tells a search which entries are known to match, so that it reads them without loading Bloom filters.
func (s *Search) SetKnownMatches(known UserEntries) { s.knownMatches = known.seqs }

// Part returns the range of entries that a search, going from newer to older entries, handles next when it has reached
// seq. partOf returns the range that the search would handle without the list.
func (u UserEntries) Part(seq uint64, partOf func(uint64) Part) Part {
	if seq <= u.completeAfter {
		// The list knows nothing about entries this old.
		return partOf(seq)
	}
	if seq > u.completeUpTo {
		// The entry is newer than the list. Go back only to where the list takes over.
		part := partOf(seq)
		part.From = max(part.From, u.completeUpTo+1)
		return part
	}
	i, belongsToUser := slices.BinarySearch(u.seqs, seq)
	if belongsToUser {
		// Read this entry, but no older ones.
		part := partOf(seq)
		part.From = max(part.From, seq)
		return part
	}
	// Skip back to the user's previous entry, as far as the list is complete.
	part := Part{From: u.completeAfter + 1, To: seq, CanSkip: true}
	if i > 0 {
		part.From = max(part.From, u.seqs[i-1]+1)
	}
	return part
}
