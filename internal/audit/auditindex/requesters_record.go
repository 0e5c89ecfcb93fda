package auditindex

import (
	"hash/maphash"
	"slices"

	"github.com/licet/licet/fsm/trail"
)

// A requester is a user on a host who has asked a pool for seats. This file stores the numbers (Seq) of the latest
// audit entries in which each requester appears.

// poolRequesters holds the requesters of one pool. The map has only indexes, so that it stays in the processor's cache.
type poolRequesters struct {
	records    []requesterRecord
	indexByKey map[uint64]int32
}

func (p *poolRequesters) add(record requesterRecord) (index int32) {
	index = int32(len(p.records)) //nolint:gosec // G115: it is below maxRequesters
	p.records = append(p.records, record)
	p.indexByKey[record.key] = index
	return index
}

// requesterRecord lists the audit entries in which one requester appears.
type requesterRecord struct {
	key        uint64
	user, host string
	// lastSeq and lastMs are the number and the time of the newest entry.
	lastSeq uint64
	lastMs  int64
	// earlierSeqs has the numbers of older entries, in ascending order.
	earlierSeqs []uint64
}

// addEntry records an entry's number, and drops the oldest number if the list is full. Entries may arrive out of order,
// because BackfillRequesters reads older ones than Update.
func (r *requesterRecord) addEntry(entry *trail.Write) {
	r.lastMs = max(r.lastMs, entry.WallMs)
	switch {
	case entry.Seq > r.lastSeq:
		if r.lastSeq != 0 { // a new record has no previous entry
			r.insertEarlier(len(r.earlierSeqs), r.lastSeq)
		}
		r.lastSeq = entry.Seq
	case entry.Seq < r.lastSeq:
		if position, known := slices.BinarySearch(r.earlierSeqs, entry.Seq); !known {
			r.insertEarlier(position, entry.Seq)
		}
	}
}

// insertEarlier inserts an entry number into r.earlierSeqs. If the list is full, the oldest number is dropped.
func (r *requesterRecord) insertEarlier(position int, seq uint64) {
	const maxEarlier = maxEntriesPerRequester - 1 // r.lastSeq counts too
	if len(r.earlierSeqs) < maxEarlier {
		r.earlierSeqs = slices.Insert(r.earlierSeqs, position, seq)
		return
	}
	if position == 0 {
		return // seq itself is the oldest
	}
	// Shift the older numbers to the left, which overwrites the oldest and frees a place for seq.
	copy(r.earlierSeqs, r.earlierSeqs[1:position])
	r.earlierSeqs[position-1] = seq
}

// key identifies a requester within a pool. It is a hash, because a map with the names as keys would have to hash
// them all again whenever it grows. The seed is secret, so in practice the 64 bits never collide.
func (r Requester) key() uint64 { return maphash.Comparable(termSeed, [2]string{r.User, r.Host}) }
