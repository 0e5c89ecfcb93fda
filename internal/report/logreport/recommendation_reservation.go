package logreport

import (
	"fmt"
	"slices"
	"time"

	"github.com/licet/licet/internal/monitor/serverlog"
	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/internal/phrase"
	"github.com/licet/licet/internal/report/recommend"
)

// A license server such as FlexNet can reserve seats of a feature for certain users. Nobody else can use a reserved
// seat while it is idle, so such seats are needed on top of the logged usage. The log lists the reservations, but only
// the server's status says how many of them are idle.

// assumeReservations estimates f.idleReservedSeats, unless the server's status has supplied that number. It assumes
// that the log's reserved seats were idle, as far as the peak leaves room for that. It returns all reserved seats that
// it has found in the log.
func (f *loggedFeature) assumeReservations(until time.Time) (reservedInLog uint64) {
	if f.hasServerStatus || len(f.reservationIndexes) == 0 {
		return 0
	}
	reservedInLog = f.lastListedReservations(until)
	f.idleReservedSeats = reservedInLog
	if f.Seats != 0 {
		unusedAtPeak := calc.SubOrZero(f.Seats, f.usage.Peak)
		f.idleReservedSeats = min(reservedInLog, unusedAtPeak)
	}
	return reservedInLog
}

// lastListedReservations adds up the seats in the last list of reservations that the vendor daemon logged before
// until. A start of the daemon counts as an empty list, so a restart cancels the earlier reservations.
func (f *loggedFeature) lastListedReservations(until time.Time) (seats uint64) {
	const listSeconds = 60 // the lines of one list of reservations are at most this far apart
	var listEnd int64
	seenHolders := map[uint32]bool{}
	indexes := slices.Concat(f.reservationIndexes, f.daemon.startIndexes)
	slices.Sort(indexes)
	for _, i := range slices.Backward(indexes) {
		entry := f.log.Entries[i]
		if entry.At >= until.Unix() {
			continue
		}
		listEnd = max(listEnd, entry.At) // the loop runs backwards, so the first entry to get here sets it
		inLastList := entry.Kind == serverlog.Reserved && listEnd-entry.At <= listSeconds
		if inLastList && !seenHolders[entry.HolderIndex] {
			seats += uint64(entry.Seats)
			seenHolders[entry.HolderIndex] = true
		}
	}
	return seats
}

// explainReservations says how reserved seats affect the recommended number.
func (f *loggedFeature) explainReservations(reservedInLog uint64) {
	usage := f.usage
	if usage.Peak == 0 {
		return
	}
	switch {
	case reservedInLog > 0 || f.idleReservedSeats > 0:
		usage.AddReasonf(recommend.HighCertainty, "The number includes %s.",
			phrase.CountOf(max(reservedInLog, f.idleReservedSeats), "reserved seat"))
		if reservedInLog > 0 {
			// licet has only assumed that these seats are idle. If they are in use, the demand already includes them.
			seats := max(calc.SubOrZero(usage.SeatsNeeded(), f.idleReservedSeats), reservedInLog)
			why := fmt.Sprintf("If the reserved seats are in use at busy times, you need %d. "+
				"To settle that, add --status with the server's status at such a time.", seats)
			usage.AddAlternative(seats, why, "reservations")
		}
	case usage.SpareSeats > 0 && !f.hasServerStatus && !f.log.HasReportLog(f.daemon.name):
		usage.AddReasonf(recommend.HighCertainty,
			"Any seats that are reserved but idle come on top; add --status to include them.")
	}
}
