package base

import "cmp"

// The leader sends an Expire command to apply the deadlines that are due. There are two clocks. Calendar dates use the
// wall clock. Leases and tickets (queued requests) use the lease clock, which stands still while there is no leader.

// ExpireLimit keeps an Expire command short. One command handles up to this many of each of the following: Deadlines,
// LeaseDeadlines, and the leases and tickets of pools that have ended.
const ExpireLimit = 1000

// deadlineKind says what happens at a Deadline.
type deadlineKind uint8

// The kinds of deadline. Deadlines with the same time are applied in this order.
const (
	// ContractRenews replaces a contract with its pending revision. It sorts before ContractEnds, so that a
	// revision that starts at the old one's end follows it without a gap.
	ContractRenews deadlineKind = iota
	// ContractEnds marks a contract as ended.
	ContractEnds
	// PoolEnds marks a pool as ended.
	PoolEnds
	// BorrowEnds ends the lease of a borrowed seat.
	BorrowEnds
	// ExtraSeatsChange starts or ends a contract's temporary extra seats (signed.Extra).
	ExtraSeatsChange
	// StockChanges updates the seats that a pool gets from its contracts. It sorts after the deadlines of contracts,
	// so that the contracts are already up to date.
	StockChanges
	// TicketWakes repeats the search for a pool, for a queued request (a ticket) that names no pool itself.
	TicketWakes
	// NamedUsersChange adds the named users of a contract that starts, or blocks more users of a trial that has ended.
	NamedUsersChange
)

// Deadline is a wall clock time at which something ends or changes.
type Deadline struct {
	Ms   int64
	Kind deadlineKind
	// Name identifies a contract or pool, and ID a borrowed seat or ticket.
	Name string
	ID   uint64
}

// Less orders deadlines by time, then by kind, name and id.
func (a Deadline) Less(b Deadline) bool {
	if a.Ms != b.Ms {
		return a.Ms < b.Ms
	}
	return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name), cmp.Compare(a.ID, b.ID)) < 0
}

// LeaseDeadline is the lease clock time at which a lease, offer or ticket ends. Each of them has
// one, so it is packed into two words.
type LeaseDeadline struct {
	Ms int64
	// TaggedID is the id shifted left by one bit. The low bit is set for a ticket.
	TaggedID uint64
}

// ID returns the id of the lease or ticket.
func (a LeaseDeadline) ID() uint64 { return a.TaggedID >> 1 }

// IsTicket reports whether the deadline belongs to a ticket, and not to a lease.
func (a LeaseDeadline) IsTicket() bool { return a.TaggedID&1 == 1 }

// Less orders deadlines by time, then by id.
func (a LeaseDeadline) Less(b LeaseDeadline) bool {
	if a.Ms != b.Ms {
		return a.Ms < b.Ms
	}
	return a.TaggedID < b.TaggedID
}
