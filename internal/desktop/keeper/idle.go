package keeper

import (
	"strconv"
	"time"

	"github.com/licet/licet/client"
)

// codeIdle is the error code for a seat that was released as idle. It is checked out again when the user is back.
const codeIdle = "idle"

// noticeCodes maps seat events to the codes of the pipe protocol's "notice" line.
var noticeCodes = map[client.SeatEventKind]string{
	client.SeatCutOff: "cut_off", client.SeatEnding: "ending", client.SeatAllWell: "all_well",
	client.SeatLicenseEnding: "license_ending",
}

// recordActivity records that the user is working. The time also applies to seats that are checked out later.
func (k *keeper) recordActivity() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.lastActivity = time.Now()
	if k.seat != nil {
		k.seat.Active()
	}
}

// trackActivity passes the user's activity on to a new seat. If the application has never reported any activity,
// the seat is never idle (rule L1).
func (k *keeper) trackActivity(seat *client.Seat) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.seat = seat
	if !k.lastActivity.IsZero() {
		seat.IdleFor(time.Since(k.lastActivity))
	}
}

// reportEvent tells the application what happens to a seat that is idle (rule L2) or in a network partition.
func (k *keeper) reportEvent(h *heldSeat, e client.SeatEvent) {
	const willRetry = true
	switch {
	case e.Message != "":
		// Only the kinds in noticeCodes have a message. Send the seat's state first, so that the application can read
		// the state's cut_until field when it gets the notification.
		if h.Left() > 0 {
			k.reportHeld(h)
		}
		k.out.send(line{"notice", "code", noticeCodes[e.Kind], "message", e.Message})
	case e.Kind == client.SeatWarned:
		secondsLeft := max(int(e.Left/time.Second), 1)
		k.out.send(line{"idle", "in", strconv.Itoa(secondsLeft)})
	case e.Kind == client.SeatKept:
		k.out.send(line{"idle", "in", "0"}) // 0 withdraws the warning
	case e.Kind == client.SeatReleased:
		k.reportLost(&client.Error{
			Code: codeIdle, Detail: asSentence(e.Err),
			Next: "Continue working, and the program will check out a seat again.",
		}, willRetry)
	case e.Ticket != nil: // the request for a new seat is queued
		k.reportTicket(*e.Ticket)
	case e.Err != nil: // the request for a new seat could not be queued
		k.reportLost(e.Err, willRetry)
	}
}
