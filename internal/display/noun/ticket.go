package noun

import (
	"math"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/humanize"
)

type ticket = apiv1.Ticket

// TicketColumns defines how tickets, which are requests that wait in a pool's queue, are displayed. Each [Column] has
// a name for the command line, its visibility there, a title for the console, and a value. If a name has a "|",
// scripts see its left side and people its right.
var TicketColumns = Table[ticket]{
	{"ticket", inBoth, "", func(x ticket) any { return x.ID }},
	{"state", inDetails, "", func(x ticket) any { return x.State }},
	{"position", inBoth, "Position", func(x ticket) any { return QueuePosition(x) }},
	{"", inConsole, "User", func(x ticket) any { return Person(x.User) }},
	{"head start|priority", inDetails, "", ticketPriority},
	{"ahead|requests ahead", inDetails, "", func(x ticket) any { return x.Ahead }},
	{"estimated wait", inBoth, "", func(x ticket) any { return FormatEstimatedWait(x) }},
	{"state", inList, "", func(x ticket) any { return x.State }},
	{"pool", inDetails, "", func(x ticket) any {
		if x.AnyPool && x.State == apiv1.TicketStateWaiting {
			return x.Pool + ", or whichever pool has free seats first"
		}
		return x.Pool
	}},
	{"product", inBoth, "", func(x ticket) any { return x.Product }},
	{"user", inBoth, "", func(x ticket) any { return x.User }},
	{"client|host", inBoth, "", func(x ticket) any { return x.Client }},
	{"count", inDetails, "", func(x ticket) any { return SeatCount(x.Count) }},
	{"count", inList, "", func(x ticket) any { return withCost(humanize.FormatUint(SeatCount(x.Count)), x.Units) }},
	{"units", inDetails, "", func(x ticket) any { return showIf(x.Units != 0, x.Units) }},
	{"project", inBoth, "", func(x ticket) any { return x.Project }},
	{"", inConsole, "Product", func(x ticket) any { return describeTicket(x) }},
	{"since", inDetails, "Since", func(x ticket) any { return Since(x.Since) }},
	{"ends|expires", inBoth | wideOnly, "", func(x ticket) any { return x.Ends }},
	{"", inConsole, "Expected", expectedOffer},
	{"seat", inBoth | ifUsed, "", func(x ticket) any { return x.Seat }},
	{"out of service", inDetails, "", func(x ticket) any { return x.OutOfService }},
	{"job", inBoth | ifUsed, "", func(x ticket) any { return x.Job }},
	{"head start|priority", inList | ifUsed, "", ticketPriority},
}

// ticketPriority formats a ticket's priority (HeadStart in the API): it is queued as if it had arrived that many
// seconds earlier.
func ticketPriority(x ticket) any {
	return showIf(x.HeadStart != 0, humanize.FormatUint(uint64(x.HeadStart))+" s")
}

func describeTicket(x ticket) string {
	seats := withCost(DescribeSeats(x.Product, x.Project, x.Count), x.Units)
	text := withSeatAndJob(seats, x.Seat, x.Job)
	if x.HeadStart != 0 {
		text += ", with a priority of " + humanize.FormatElapsed(time.Duration(x.HeadStart)*time.Second)
	}
	return text
}

// MyTicketColumns are the columns of a ticket for the person who waits.
var MyTicketColumns = Table[ticket]{
	{"", inConsole, "Program", func(x ticket) any { return describeTicket(x) }},
	{"", inConsole, "Your position", func(x ticket) any { return QueuePosition(x) }},
	{"", inConsole, "Expected", expectedOffer},
}

// QueuePosition returns a ticket's position in its queue. A ticket that has been offered seats has no number.
func QueuePosition(x apiv1.Ticket) Code {
	if x.Position == 0 {
		return Code{"", "next"}
	}
	return Code{humanize.FormatUint(x.Position), humanize.FormatUint(x.Position)}
}

// FormatEstimatedWait formats a ticket's estimated remaining wait. It returns "" if there is no estimate.
func FormatEstimatedWait(x apiv1.Ticket) string {
	if x.EstimatedWait == 0 {
		return ""
	}
	return "about " + estimatedWait(x).String()
}

func estimatedWait(x ticket) time.Duration {
	return time.Duration(min(x.EstimatedWait, math.MaxInt32)) * time.Second
}

// expectedOffer says when the waiting user can expect a seat.
func expectedOffer(x ticket) any {
	switch {
	case x.State == apiv1.TicketStateOffered:
		return Until{"a seat is offered until ", x.Ends}
	case x.OutOfService != "":
		return "when a seat is back in service: " + x.OutOfService
	case x.EstimatedWait == 0:
		return "not known yet"
	}
	return "in about " + humanize.FormatElapsed(estimatedWait(x))
}
