package serverlog

import (
	"slices"
	"time"
)

// Sessions converts the checkouts of a debug log, which has a line for each session, into seats under a sharing rule.
// Its keys have the fields that the sessions of a group must have in common.
type Sessions map[Holder]sessionGroup

// Apply records an entry of a user on a host. It returns the holder for whom the group's seats count, and by how many
// seats the group has grown or shrunk.
func (s Sessions) Apply(entry Entry, who Holder, rule Sharing) (holder uint32, seats uint64) {
	if !rule.Shared {
		return entry.HolderIndex, uint64(entry.Seats)
	}
	if !rule.SameUser {
		who.User = ""
	}
	if !rule.SameHost {
		who.Host = ""
	}
	group := s[who]
	if len(group.sessionSizes) == 0 {
		if entry.Kind == CheckIn {
			return entry.HolderIndex, uint64(entry.Seats) // the log lacks the checkout, so there is no group to change
		}
		group.holder = entry.HolderIndex
	}
	before := group.seats(rule)
	group.apply(entry)
	s[who] = group
	after := group.seats(rule)
	return group.holder, max(before, after) - min(before, after)
}

// sessionGroup is a set of sessions that share their seats. The seats count for the holder of the first session.
type sessionGroup struct {
	holder uint32
	// sessionSizes has the seats that each session asked for, in ascending order.
	sessionSizes []uint64
}

// seats returns the seats that the group takes: those of its largest session, once for every rule.MaxSessionsPerSeat
// sessions. For example, with a limit of 4, five sessions of one seat each take two seats.
func (g *sessionGroup) seats(rule Sharing) uint64 {
	sessions := uint64(len(g.sessionSizes))
	if sessions == 0 {
		return 0
	}
	largest := g.sessionSizes[sessions-1]
	if rule.MaxSessionsPerSeat == 0 {
		return largest
	}
	copies := (sessions-1)/rule.MaxSessionsPerSeat + 1 // sessions / rule.MaxSessionsPerSeat, rounded up
	return largest * copies
}

// apply records a log entry in the group. A checkout adds a session. Other entries shrink or enlarge a session, and
// since they don't say which, apply picks the largest one of at most their size, or else the smallest.
func (g *sessionGroup) apply(entry Entry) {
	size := uint64(entry.Seats)
	if entry.Kind != Checkout && len(g.sessionSizes) > 0 {
		larger, _ := slices.BinarySearch(g.sessionSizes, size+1)
		i := max(larger-1, 0)
		if entry.Kind == CheckIn {
			size = g.sessionSizes[i] - min(g.sessionSizes[i], size)
		} else {
			size += g.sessionSizes[i]
		}
		g.sessionSizes = slices.Delete(g.sessionSizes, i, i+1)
	}
	if size > 0 {
		larger, _ := slices.BinarySearch(g.sessionSizes, size+1)
		g.sessionSizes = slices.Insert(g.sessionSizes, larger, size)
	}
}

// ReservedSeats adds up the last list of reservations before a time. indexes are those of a feature's reservations and
// of its daemon's starts. A start counts as an empty list, so a restart cancels the earlier reservations.
func (l *Log) ReservedSeats(indexes []uint32, until time.Time) (seats uint64) {
	const listSeconds = 60 // the lines of one list are at most this far apart
	var listEnd int64
	seenHolders := map[uint32]bool{}
	for _, i := range slices.Backward(slices.Sorted(slices.Values(indexes))) {
		entry := l.Entries[i]
		if entry.At >= until.Unix() {
			continue
		}
		listEnd = max(listEnd, entry.At)
		// The daemon repeats the list whenever it reads its options, so count only each holder's latest line.
		if entry.Kind == Reserved && listEnd-entry.At <= listSeconds && !seenHolders[entry.HolderIndex] {
			seats += uint64(entry.Seats)
			seenHolders[entry.HolderIndex] = true
		}
	}
	return seats
}
