package keeper

import (
	"log"

	"github.com/licet/licet/api/apiv1"
)

const outageMessage = "The license servers are unavailable, possibly because of a network outage. " +
	"The program keeps waiting for a seat."

// waitReport tells the application why one request for a seat has to wait.
type waitReport struct {
	k *keeper
	// last is the latest ticket, if there was one. inOutage is true if an outage was reported since.
	last     apiv1.Ticket
	inOutage bool
}

func (w *waitReport) ticket(t apiv1.Ticket) {
	w.last = t
	w.inOutage = false
	w.k.sayTicket(t)
}

// outage is a handler for client.WithOutageHandler. It sends no notice, because an application's callback for
// those may expect to have a seat.
func (w *waitReport) outage(err error) bool {
	if !w.inOutage {
		w.inOutage = true
		log.Print("Waiting for the license servers to be available again: ", err)
		// Without a position, the C library wouldn't let the user cancel.
		position := max(w.last.Position, 1)
		l := line{"waiting", "position", number(position), "ahead", number(w.last.Ahead), "message", outageMessage}
		w.k.say(func() line { return l })
	}
	return true
}
