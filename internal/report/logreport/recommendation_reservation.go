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
// the server's status, an optional input, says how many of them are idle.
//
// Say a feature has 20 seats, of which 5 are reserved, and the peak use was 17:
//
//	                  reservedInLog   f.idleReservedSeats
//	with a status     0 (not read)    what the status says
//	without a status  5               3, because only 3 seats were unused at the peak

// assumeReservations estimates f.idleReservedSeats if there is no status. It assumes that the reserved seats were
// idle, as far as the peak leaves room for that.
func (f *loggedFeature) assumeReservations(until time.Time) (reservedInLog uint64) {
	if f.hasServerStatus || len(f.reservationIndexes) == 0 {
		return 0
	}
	reservedInLog = f.lastListedReservations(until)
	f.idleReservedSeats = reservedInLog
	// f.Seats is 0 if the number of seats is unknown.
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
		// The holder is whom a reservation is for. The daemon repeats the list whenever it reads its options, so count
		// only each holder's latest line.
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
		// Name all 5 reserved seats if they were read from the log, and otherwise the idle ones from the status.
		usage.AddReasonf(recommend.HighCertainty, "The number includes %s.",
			phrase.CountOf(max(reservedInLog, f.idleReservedSeats), "reserved seat"))
		if reservedInLog > 0 {
			// licet has only assumed that 3 seats were idle. If all reserved seats were in use, the logged usage
			// includes them, and 3 fewer are needed. But the 5 reservations always need 5 seats.
			seats := max(calc.SubOrZero(usage.SeatsNeeded(), f.idleReservedSeats), reservedInLog)
			why := fmt.Sprintf("If the reserved seats are in use at busy times, you need %d. "+
				"To settle that, add --status with the server's status at such a time.", seats)
			usage.AddAlternative(seats, why, "reservations")
		}
	case usage.SpareSeats > 0 && !f.hasServerStatus && !f.log.HasReportLog(f.daemon.name):
		// licet knows of no reservations, but may have missed some, so warn before seats are given up. A status would
		// have shown them, and so would a report log, which is more detailed than the usual debug log.
		usage.AddReasonf(recommend.HighCertainty,
			"Any seats that are reserved but idle come on top; add --status to include them.")
	}
}
