package seats

import (
	"github.com/licet/licet/fsm/fsmpb"
)

// A command's outcome lists its seat changes, such as a lease that began or ended, and is stored in an audit entry.
// This file collects the changes, and limits their size. The limit matters for commands such as Expire, with which the
// leader ends many overdue leases at once.

const (
	// maxChangeBytes limits the size of the seat changes in one audit entry, so that it fits into a record of a
	// snapshot. Further changes are only counted.
	maxChangeBytes = 2 << 20
	// nearlyFullBytes is the size at which an Expire command leaves the rest to the next one. That leaves room
	// to end another base.ExpireLimit leases, even if they have the longest possible names.
	nearlyFullBytes = maxChangeBytes / 4
)

// ChangeRecorder adds what a command does to seats to its outcome, for the audit trail and for reports. The zero
// value records nothing.
type ChangeRecorder struct {
	// Outcome is the outcome of the command, or of the current item of a bulk command. It is nil if recording is off.
	Outcome *fsmpb.Outcome
	// Bytes estimates the size of the changes so far.
	Bytes int
	// CommandTooLong is true if the command is too long for its audit entry.
	CommandTooLong bool
	// queueReason is the code of the denial for which a request is about to get a ticket.
	queueReason string
	// checkedInMs is set while a lease of a monitored license server is being ended. It is the time of the check-in
	// according to that server's log, or 0.
	checkedInMs int64
}

// SwitchTo records further changes in the outcome of an item of a bulk command, if recording is on.
func (x *ChangeRecorder) SwitchTo(item *fsmpb.Outcome) {
	if x.Outcome != nil {
		x.Outcome = item
	}
}

// NearlyFull reports whether an Expire command should leave its remaining work to the next one.
func (x *ChangeRecorder) NearlyFull() bool { return x.Bytes >= nearlyFullBytes }

// add appends a change that is still empty. Its caller fills it in, and calls addSize if a command
// can have many of its kind. If the audit entry is full, the change is only counted, and what the
// caller fills in is discarded.
func (x *ChangeRecorder) add() *fsmpb.SeatChange {
	// Most commands have one change, so it shares an allocation with the list.
	storage := new(struct {
		change fsmpb.SeatChange
		list   [1]*fsmpb.SeatChange
	})
	switch {
	case x.Bytes >= maxChangeBytes:
		x.Outcome.SeatChangesOmitted++
	case x.Outcome.SeatChanges == nil:
		storage.list[0] = &storage.change
		x.Outcome.SeatChanges = storage.list[:]
	default:
		x.Outcome.SeatChanges = append(x.Outcome.SeatChanges, &storage.change)
	}
	return &storage.change
}

// AddResizedPool records a pool that was changed automatically to match its contracts, if recording is on.
func (x *ChangeRecorder) AddResizedPool(p *fsmpb.PoolRecord) {
	if x.Outcome == nil {
		return
	}
	size := p.SizeVT()
	if x.Bytes+size > maxChangeBytes {
		x.Outcome.SeatChangesOmitted++
		return
	}
	x.Bytes += size
	x.Outcome.Followed = append(x.Outcome.Followed, p)
}

// addSize adds an estimate of a change's size to Bytes, which is cheaper than encoding the change.
func (x *ChangeRecorder) addSize(c *fsmpb.SeatChange) {
	const fixedBytes = 64 // for the numeric fields and the framing
	nameBytes := len(c.Pool) + len(c.Product) + len(c.User) + len(c.Client) + len(c.Project) + len(c.CostCentre)
	x.Bytes += fixedBytes + nameBytes
}
