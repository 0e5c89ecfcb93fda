package logreport

import (
	"slices"

	"github.com/licet/licet/internal/monitor/serverlog"
	"github.com/licet/licet/internal/report/internal/calc"
)

// A FlexNet or RLM debug log has a line for each session's checkout and check-in, even if several sessions share a
// seat. This file converts sessions to seats under a given sharing rule, such as "a user's sessions on one host share a
// seat". A holder is a user on a host, given as an index into the log's Holders.

// applySharing records a session's checkout or check-in in its group. It returns the group's holder, and by how many
// seats the group has grown or shrunk.
func (p *logPlayer) applySharing(entry serverlog.Entry) (holder uint32, seats uint64) {
	if !p.sharingRule.Shared {
		return entry.HolderIndex, uint64(entry.Seats)
	}
	// Sessions are in the same group if they agree in the fields that the rule names.
	var key serverlog.Holder
	if p.sharingRule.SameUser {
		key.User = p.log.Holders[entry.HolderIndex].User
	}
	if p.sharingRule.SameHost {
		key.Host = p.log.Holders[entry.HolderIndex].Host
	}
	group := p.sessionGroups[key]
	if len(group.sessionSizes) == 0 {
		if entry.Kind == serverlog.CheckIn {
			return entry.HolderIndex, uint64(entry.Seats) // the log lacks the checkout, so there is no group to change
		}
		group.holder = entry.HolderIndex
	}
	before := group.seats(p.sharingRule)
	group.apply(entry)
	p.sessionGroups[key] = group
	after := group.seats(p.sharingRule)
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
func (g *sessionGroup) seats(rule serverlog.Sharing) uint64 {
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
// since they don't say which, apply picks one by its size.
func (g *sessionGroup) apply(entry serverlog.Entry) {
	seats := uint64(entry.Seats)
	switch {
	case entry.Kind == serverlog.Checkout || len(g.sessionSizes) == 0:
		g.addSession(seats)
	case entry.Kind == serverlog.CheckIn:
		oldSize := g.removeClosestSession(seats)
		g.addSession(calc.SubOrZero(oldSize, seats))
	default: // a session has taken more seats
		oldSize := g.removeClosestSession(seats)
		g.addSession(oldSize + seats)
	}
}

// addSession adds a session, unless it has no seats.
func (g *sessionGroup) addSession(size uint64) {
	if size > 0 {
		g.sessionSizes = slices.Insert(g.sessionSizes, g.firstLargerThan(size), size)
	}
}

// removeClosestSession removes the largest session of at most the given size, or else the smallest session.
func (g *sessionGroup) removeClosestSession(size uint64) (removedSize uint64) {
	i := max(g.firstLargerThan(size)-1, 0)
	removedSize = g.sessionSizes[i]
	g.sessionSizes = slices.Delete(g.sessionSizes, i, i+1)
	return removedSize
}

// firstLargerThan returns the index of the first session above a size, or len(g.sessionSizes).
func (g *sessionGroup) firstLargerThan(size uint64) int {
	i, _ := slices.BinarySearch(g.sessionSizes, size+1)
	return i
}
