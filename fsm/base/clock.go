package base

import (
	"cmp"
	"slices"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// An hour and a day, in milliseconds.
const (
	HourMs = 3_600_000
	DayMs  = 24 * HourMs
)

// MaxDateMs is the end of the year 9900. RFC 3339 allows only four-digit years.
const MaxDateMs = 250_271_596_800_000

const (
	// ClockTolerance is the smallest difference between the state's time and the nodes' clocks that
	// the SetClock command corrects. A pause of this length also counts as an outage or a clock jump.
	ClockTolerance = time.Minute
	// MaxClockContracts is the maximum number of contracts that the outcome of a SetClock lists.
	MaxClockContracts = 100
)

// Clock is the state's time. It consists of two clocks: the wall clock for dates, and the lease clock, by which leases
// expire. The lease clock is WallMs minus PauseMs, so an outage uses up no lease time (rule D2).
type Clock struct {
	// WallMs is the wall clock, in Unix milliseconds. Only an operator can set it back.
	WallMs int64
	// PauseMs is the total time without a leader, plus all forward jumps of the wall clock, minus
	// all setbacks. Jumps and setbacks change both fields alike, so they don't move the lease clock.
	PauseMs int64
}

// Wall returns the wall clock as a time in UTC. Use it to compare dates.
func (c Clock) Wall() time.Time { return time.UnixMilli(c.WallMs).UTC() }

// LeaseMs returns the lease clock. It advances with the wall clock, stands still while there is no
// leader, and never goes back.
func (c Clock) LeaseMs() int64 { return c.WallMs - c.PauseMs }

// Tick advances the clock to a leader's timestamp. Up to pauseMs of that step counts as time
// without a leader. An older timestamp leaves the clock unchanged.
func (c Clock) Tick(stampMs, pauseMs int64) Clock {
	wall := max(c.WallMs, stampMs)
	if c.WallMs == 0 {
		// This is the first timestamp, so there is no step that could include a pause.
		return Clock{WallMs: wall}
	}
	pause := min(max(pauseMs, 0), wall-c.WallMs)
	return Clock{WallMs: wall, PauseMs: c.PauseMs + pause}
}

// Stamp describes the log entry that is being applied. SetClock, the command with which an operator corrects the wall
// clock, reads the correct time and the former time from it.
type Stamp struct {
	// LeaderMs is the leader's timestamp of the entry. It may be earlier than the wall clock.
	LeaderMs int64
	// PreviousWallMs is the wall clock before the entry.
	PreviousWallMs int64
}

// Tick advances the state's clock to the timestamp of a log entry, as Clock.Tick does.
func (s *State) Tick(stampMs, pauseMs int64) {
	before := s.Now
	s.Stamp = Stamp{LeaderMs: stampMs, PreviousWallMs: before.WallMs}
	s.Now = before.Tick(stampMs, pauseMs)

	pausedMs := s.Now.PauseMs - before.PauseMs
	if pausedMs >= ClockTolerance.Milliseconds() && s.HasRule(rules.OutcomesOutlastOutages) {
		// The state remembers the outcome of each request for RequestTTL, to answer retries. A clock jump or an outage
		// makes all outcomes look old, just when clients retry. Keep them for another RequestTTL (rule E1).
		ttlMs := int64(s.Meta.Settings.RequestTTL) * 1000 //nolint:gosec // G115: settings are bounded
		s.Counters.KeepOutcomesUntilMs = s.Now.LeaseMs() + ttlMs
	}
}

// MonthOf returns the number of months from the year 0 to t, in UTC. Meter.Month holds such a number.
func MonthOf(t time.Time) int64 {
	year, month, _ := t.UTC().Date()
	return int64(year)*12 + int64(month) - 1
}

// MaxClockSetbacks is how many setbacks the state remembers.
const MaxClockSetbacks = 100

// ClockSetbacks lists the times that the wall clock was set back, oldest first. It is immutable. In each setback, the
// clock went from the wrong time FromMs back to ToMs, and Row is the number of the audit row that records this.
type ClockSetbacks []*fsmpb.ClockSetback

// ClockSetbacks returns the most recent setbacks of the wall clock (rule D5).
func (t *Tables) ClockSetbacks() ClockSetbacks { return t.Meta.ClockSetbacks }

// RecordClockSetback records a setback under the number of the next audit row. If the list is full, it drops
// the oldest setback.
func (s *State) RecordClockSetback(setback *fsmpb.ClockSetback) {
	setback.Row = s.Counters.LastAuditRow + 1
	m := store.Edit(s.Meta)
	excess := max(0, len(m.ClockSetbacks)+1-MaxClockSetbacks)
	m.ClockSetbacks = append(slices.Clone(m.ClockSetbacks[excess:]), setback)
	s.SetMeta(m)
}

// CorrectedMs returns the corrected time of the audit row with the given number and timestamp. For example, if the row
// is stamped 15:00 and the clock was later set back to 12:00, the result is 12:00. Stored rows keep their wrong
// timestamps, but corrected times never decrease from one row to the next.
func (l ClockSetbacks) CorrectedMs(row uint64, ms int64) int64 {
	// Only the setbacks that came after the row affect it.
	for i := len(l) - 1; i >= 0 && l[i].Row > row; i-- {
		ms = min(ms, l[i].ToMs)
	}
	return ms
}

// InMonth returns the setbacks that may have changed the peak usage that is recorded for a month (see MonthOf).
func (l ClockSetbacks) InMonth(month int64) (found ClockSetbacks) {
	for _, setback := range l {
		wrongMonth := MonthOf(time.UnixMilli(setback.FromMs))
		correctMonth := MonthOf(time.UnixMilli(setback.ToMs))
		// While the clock was ahead, a past month may have looked old enough to delete.
		lookedTooOld := month <= min(correctMonth, wrongMonth-MeteredMonths)
		// Months lists the future months whose peaks the setback has moved into the correct month.
		if month == wrongMonth || month == correctMonth || lookedTooOld || slices.Contains(setback.Months, month) {
			found = append(found, setback)
		}
	}
	return found
}

// ExpireLimit keeps an Expire command, which applies the deadlines that are due, short. One command handles up to this
// many each of Deadlines, expired leases and tickets, and the leases and tickets of pools that have ended.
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
	// TicketWakes repeats the search for a pool, for a ticket that names no pool itself.
	TicketWakes
	// NamedUsersChange adds the named users of a contract that starts, or blocks more users of a trial that has ended.
	NamedUsersChange
	// MaintenanceChanges begins or ends a pool's maintenance windows.
	MaintenanceChanges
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

// LeaseDeadline is the lease clock time at which a lease, offer or ticket ends. Each has one, so it is only two words.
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
