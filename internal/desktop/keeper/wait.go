package keeper

import (
	"log"

	"github.com/licet/licet/api/apiv1"
)

const outageMessage = "The license servers are unavailable, possibly because of a network outage. " +
	"The program keeps waiting for a seat."

// waitReporter tells the application why one request for a seat has to wait.
type waitReporter struct {
	keeper *keeper
	// lastTicket is the latest ticket, if there was one. inOutage is true if an outage was reported since.
	lastTicket apiv1.Ticket
	inOutage   bool
}

func (w *waitReporter) onTicket(t apiv1.Ticket) {
	w.lastTicket = t
	w.inOutage = false
	w.keeper.reportTicket(t)
}

// onOutage is a handler for client.WithOutageHandler. It sends "waiting" and not "notice", because an application's
// notification callback may expect to have a seat. It always returns true, so that the client keeps waiting.
func (w *waitReporter) onOutage(err error) bool {
	if !w.inOutage {
		w.inOutage = true
		log.Print("Waiting for the license servers to be available again: ", err)
		// Without a position, the C library wouldn't let the user cancel.
		position := max(w.lastTicket.Position, 1)
		// A line is a message to the application: a verb, followed by pairs of a field's name and its value.
		l := line{
			"waiting",
			"position", formatNumber(position),
			"ahead", formatNumber(w.lastTicket.Ahead),
			"message", outageMessage,
		}
		w.keeper.reportState(func() line { return l })
	}
	return true
}
