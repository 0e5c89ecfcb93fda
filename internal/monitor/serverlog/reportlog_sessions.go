package serverlog

import (
	"strings"
)

// This file tracks the sessions in an RLM report log. A session is one program's checkout or queued request, and the
// log identifies it by a handle. Several sessions can share a seat, so each entry gets only the seats that its session
// adds or frees.

// reportedSeat is a checkout, with the number of sessions that share it.
type reportedSeat struct {
	Entry
	sessions int
}

// trackSession begins or ends the session that a line's handle names, completes the entry from that session, and
// appends the entry.
func (p *reportParser) trackSession(entry Entry, layout reportLayout, fields []string) {
	handle := fields[layout.handle]
	seat := p.seatsByHandle[handle] // nil for a session that this file has not mentioned yet
	switch layout.kind {
	case Denied:
		status := fields[layout.seats+1]
		lastAttempt := fields[layout.seats+2]
		entry.Kind = reportedDenial(status, lastAttempt)
	case CheckIn, Dequeued:
		switch {
		case seat != nil:
			delete(p.seatsByHandle, handle)
			seat.endSession(&entry)
		case layout.product == 0:
			return // the session is older than the file, and this short line doesn't name its product
		case layout.kind == CheckIn:
			entry.HolderIndex = p.unknownHolder() // the checkout is older than the file
		}
	default: // OUT, INUSE or QUE
		if layout.kind == SeatsAdded && seat != nil {
			return // an INUSE line at the file's end lists a known checkout again
		}
		p.beginSession(&entry, handle, fields[layout.sharedHandle])
	}
	serverTotal := int64(parseSeats(fields[layout.totalInUse])) // 0 if the line has none
	p.appendEntry(entry, serverTotal)
}

// unknownHolder returns the holder of all seats that were checked out before the file begins. It has no user or host.
func (p *reportParser) unknownHolder() uint32 { return p.names.holderIndex("", "") }

// appendEntry appends an entry. If the server's total is higher than the log explains, the rest was checked out before
// the file begins, and counts for the unknown holder in a second entry.
func (p *reportParser) appendEntry(e Entry, total int64) {
	used := p.inUseByFeature[e.FeatureIndex]
	switch e.Kind {
	case Checkout, SeatsAdded:
		used += int64(e.Seats)
	case CheckIn:
		used = max(used-int64(e.Seats), 0)
	default:
	}
	p.entries = append(p.entries, e)
	if total > used {
		e.Kind = SeatsAdded
		e.HolderIndex = p.unknownHolder()
		e.Seats = uint32(total - used) //nolint:gosec // G115: at most maxSeats
		p.entries = append(p.entries, e)
	}
	p.inUseByFeature[e.FeatureIndex] = max(used, total)
}

// beginSession records a new session. If sharedHandle names another session whose seat it shares, the entry is reduced
// to the additional seats.
func (p *reportParser) beginSession(e *Entry, handle, sharedHandle string) {
	seat := p.seatsByHandle[sharedHandle]
	switch {
	case seat == nil, sharedHandle == handle, seat.FeatureIndex != e.FeatureIndex, seat.Kind == Queued:
		// There is no other checkout of this feature to share, so the session has its own seats.
		seat = &reportedSeat{Entry: *e}
	case e.Seats > seat.Seats:
		// The session needs more seats than the checkout that it shares, which grows by the difference.
		e.HolderIndex = seat.HolderIndex
		e.Seats -= seat.Seats
		seat.Seats += e.Seats
	default:
		e.Seats = 0 // the shared checkout already covers the session
	}
	seat.sessions++
	p.seatsByHandle[strings.Clone(handle)] = seat
}

// endSession fills in the entry that ends a session. Only the last session on a seat frees it.
func (s *reportedSeat) endSession(e *Entry) {
	e.FeatureIndex = s.FeatureIndex
	e.HolderIndex = s.HolderIndex
	e.Seats = s.Seats
	s.sessions--
	if s.sessions > 0 {
		e.Seats = 0
	}
	if s.Kind == Queued {
		e.Kind = Dequeued
	}
}

// reportedDenial classifies a DENY line by RLM's status code. lastAttempt is "0" if the program makes another attempt.
func reportedDenial(status, lastAttempt string) Kind {
	const allInUse = "-22"
	switch {
	case lastAttempt == "0":
		return Substituted // the program went on to another server or license
	case status == allInUse:
		return DeniedNoSeat
	}
	return Denied
}
