package noun

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/humanize"
)

// In a lease, Anchor is the home node, which can keep the lease alive through a network partition until RideUntil.
// Riding says that it is doing so now. Outside marks a lease that a monitored license server has granted.
type lease = apiv1.Lease

// LeaseColumns are the columns of a lease.
var LeaseColumns = Table[lease]{
	{Title: "User", Value: func(x lease) any { return Person(x.User) }},
	{Name: "lease", In: inBoth, Value: func(x lease) any { return x.ID }},
	{Plain: "state", In: inDetails, Value: func(x lease) any { return LeaseState(x) }},
	{Name: "state", Plain: Hidden, In: inDetails, Value: leaseStateForPeople},
	{Name: "pool", In: inBoth, Value: func(x lease) any { return x.Pool }},
	{Name: "product", In: inBoth, Value: func(x lease) any { return x.Product }},
	{Name: "user", IfNarrow: Keep, In: inBoth, Value: func(x lease) any { return x.User }},
	{Name: "host", Plain: "client", In: inBoth, Title: "Host", Value: func(x lease) any { return x.Client }},
	{Name: "count", In: inDetails, Value: func(x lease) any { return SeatCount(x.Count) }},
	{Plain: "count", Value: func(x lease) any { return leaseCount(x) }},
	{Name: "count", Plain: Hidden, IfNarrow: Keep, Value: func(x lease) any {
		return humanize.JoinNonEmpty(" per ", leaseCount(x), countedPer(x))
	}},
	{Name: "units", In: inDetails, Value: func(x lease) any { return UnlessZero(x.Units) }},
	{Name: "contracts", In: inDetails, Value: func(x lease) any { return x.Contracts }},
	{Name: "seat number", In: inDetails, Value: func(x lease) any { return SeatNumbers(x) }},
	{Name: "seat name", In: inDetails, Value: func(x lease) any {
		return ShowIf(SeatNames(x) != SeatNumbers(x), SeatNames(x))
	}},
	{Name: "reserved", In: inDetails, Value: func(x lease) any {
		return ShowIf(x.Reserved != 0, humanize.FormatUint(x.Reserved)+" of "+x.Reservation)
	}},
	{Name: "project", In: inBoth, Value: func(x lease) any { return x.Project }},
	{Title: "Product", Value: describeLease},
	{Name: "shares seat", In: inDetails, Value: func(x lease) any { return sharedWith[x.Seat] }},
	{Name: "idle", In: inDetails, Value: func(x lease) any {
		return ShowIf(x.Idle != 0, Textf("%s of %s allowed", Elapsed(x.Idle), Seconds(x.IdleAfter)))
	}},
	{Name: "cost centre", In: inDetails, Value: func(x lease) any { return x.CostCentre }},
	{Plain: "state", Value: func(x lease) any { return LeaseState(x) }},
	{Name: "state", Plain: Hidden, Value: leaseStateForPeople},
	{Name: "since", IfNarrow: Keep, In: inBoth, Title: "Since", Value: func(x lease) any { return Since(x.Since) }},
	{Name: "lease time", Plain: "ttl", In: inDetails, Value: func(x lease) any {
		return ShowIf(x.TTL != 0, Seconds(x.TTL))
	}},
	{Name: "renewals", In: inDetails, Value: func(x lease) any { return x.Renewals }},
	{Name: "expires", Plain: "ends", In: inBoth | wideOnly, Value: leaseExpiry},
	{Name: "home node", Plain: "anchored at", In: inDetails, Value: func(x lease) any { return x.Anchor }},
	{Title: "State", Value: leaseLabel},
	{Title: "Ends", Value: leaseEndIfUnusual},
	{Name: "seat", In: IfUsed, Value: func(x lease) any { return SeatNames(x) }},
	{Name: "job", In: inBoth | IfUsed, Value: func(x lease) any { return x.Job }},
}

// MyLeaseColumns are the columns of a lease for its holder.
var MyLeaseColumns = Table[lease]{
	{Title: "Program", Value: describeLease},
	{Title: "Host", Value: func(x lease) any { return x.Client }},
	{Title: "Since", Value: func(x lease) any { return Since(x.Since) }},
	{Title: "Ends", Value: leaseEnd},
}

type project = apiv1.Project

// ProjectColumns are the columns of an open project.
var ProjectColumns = Table[project]{
	{Name: "project", In: inBoth, Title: "Project", Value: func(x project) any { return x.Project }},
	{Name: "pool", In: inDetails, Value: func(x project) any { return x.Pool }},
	{Name: "product", In: inBoth, Title: "Token", Value: func(x project) any { return x.Product }},
	{Name: "connections", In: inBoth, Title: "Connections", Value: func(x project) any { return x.Connections }},
	{Name: "since", In: inBoth, Title: "Since", Value: func(x project) any { return Since(x.Since) }},
}

func leaseExpiry(x lease) any {
	switch {
	case x.Riding:
		return ValueOr(x.RideUntil, x.Ends)
	case x.Outside:
		return nil
	}
	return x.Ends
}

const inUse = "in use"

// leaseLabel is a lease's state in a word or two, for the console.
func leaseLabel(x lease) any {
	switch {
	case x.Revoked:
		return "revoked"
	case x.Borrow:
		return "borrowed"
	case x.Lingering:
		return "lingering"
	case x.Warned || isIdle(x): // Warned means that an idle seat is about to be released
		return "idle"
	}
	return inUse
}

// LeaseState returns the state of a lease as the command line prints it for scripts.
func LeaseState(x lease) string {
	switch {
	case x.Revoked && x.RideUntil != nil:
		return "revoked, ends " + FormatValue(leaseEnd(x))
	case x.Revoked && x.Borrow:
		return "borrowed, revoked"
	case x.Revoked:
		return "revoked, stopping"
	case x.Riding:
		return "in use at isolated " + x.Anchor
	case x.Outside:
		return "outside"
	case x.Borrow:
		return "borrowed"
	case x.Lingering:
		return "lingering"
	case x.Warned:
		return "idle, ending"
	case isIdle(x):
		return "idle"
	}
	return inUse
}

// leaseStateForPeople replaces an old word of LeaseState, which scripts parse.
func leaseStateForPeople(x lease) any {
	state := LeaseState(x)
	if state == "outside" {
		return "external"
	}
	return Prose(state)
}

func isIdle(x lease) bool { return x.IdleAfter != 0 && x.Idle >= x.IdleAfter }

// sharedWith says which sessions share a seat, by the value of Lease.Seat. That is empty for an unshared seat.
var sharedWith = map[string]string{
	"person_machine": "with the user's other sessions on this host",
	"person":         "with the user's other sessions",
	"machine":        "with the other sessions on this host",
}

func leaseCount(x lease) string { return withCost(humanize.FormatUint(SeatCount(x.Count)), x.Units) }

// countedPer says what the sessions that share the lease's seat have in common. It is empty for an unshared seat.
func countedPer(x lease) string {
	if x.Count == 0 && x.Project != "" {
		return "project"
	}
	return map[string]string{"person_machine": "user and host", "person": "user", "machine": "host"}[x.Seat]
}

// MayShareSeats reports whether several of the leases are sessions that can share a seat.
func MayShareSeats(list []apiv1.Lease) bool {
	isShareable := func(x lease) bool { return countedPer(x) != "" }
	first := slices.IndexFunc(list, isShareable)
	return first >= 0 && slices.ContainsFunc(list[first+1:], isShareable)
}

// SharedLoginNote names the users whose seats are counted per person, but run on more hosts than one person is likely
// to use. It is empty if there are none.
func SharedLoginNote(list []apiv1.Lease) string {
	const usualHosts = 3
	hosts := map[string][]string{}
	for _, x := range list {
		if x.Seat == "person" && !x.Lingering {
			key := x.User + " runs " + x.Product
			hosts[key] = append(hosts[key], x.Client)
		}
	}

	var found []string
	for _, key := range slices.Sorted(maps.Keys(hosts)) {
		slices.Sort(hosts[key])
		if n := len(slices.Compact(hosts[key])); n > usualHosts {
			found = append(found, fmt.Sprintf("%s on %d hosts", key, n))
		}
	}
	if found == nil {
		return ""
	}
	return "In this list, " + humanize.AbbreviateList(found) + ". These seats are counted per person, " +
		"so if several people share a login, give each their own."
}

// DescribeSeats describes the seats of a lease or a ticket, as in "cad, project bridge (2 seats)".
func DescribeSeats(product, project string, seats uint64) string {
	text := humanize.JoinNonEmpty(", project ", product, project)
	if seats > 1 {
		return withRemark(text, humanize.Plural(seats, "seat"))
	}
	return text
}

func describeLease(x lease) any {
	return describeUse(DescribeSeats(x.Product, x.Project, x.Count), x.Units, SeatNames(x), x.Job)
}

// describeUse appends the units, the shared resource and the job, if there are any, so that the console's tables need
// no columns for them. An example is "hil, seat rig-2, job nightly".
func describeUse(seats string, units uint64, resource, job string) string {
	text := humanize.JoinNonEmpty(", seat ", withCost(seats, units), resource)
	return humanize.JoinNonEmpty(", job ", text, job)
}

func leaseEnd(x lease) any {
	switch {
	case x.Revoked && x.RideUntil != nil: // the home node has yet to confirm the revocation
		return Textf("when node %s is reachable again, at %s at the latest", x.Anchor, *x.RideUntil)
	case x.Revoked && !x.Borrow:
		return Textf("when its job has stopped, at %s at the latest", x.Ends)
	case x.Riding && x.RideUntil != nil:
		return Textf("kept for the isolated or slow node %s until %s", x.Anchor, *x.RideUntil)
	case x.Outside:
		return "when the monitored server no longer lists it"
	case x.Borrow:
		return Textf("borrowed until %s", x.Ends)
	case x.Lingering:
		return Textf("checked in, kept for its user until %s", x.Ends)
	case x.Warned:
		return Textf("idle, will be released at %s", x.Ends)
	case isIdle(x):
		return "idle; when the program closes or somebody else needs the seat"
	case len(orZero(x.SharedWith)) > 0:
		return "when the program closes; it shares the borrowed seat " + humanize.FormatUint((*x.SharedWith)[0])
	case x.Seat != "":
		return "when the last program that shares the seat closes"
	}
	return "when the program closes"
}

// leaseEndIfUnusual is like leaseEnd, but shows nothing for a lease that is simply in use.
func leaseEndIfUnusual(x lease) any {
	return ShowIf(leaseLabel(x) != inUse || x.Riding, leaseEnd(x))
}

// SeatCount is the count that a lease or a ticket shows. The API has 0 for a connection to a project, which shares
// that project's one token.
func SeatCount(count uint64) uint64 { return max(count, 1) }

type ticket = apiv1.Ticket

// TicketColumns are the columns of a request that waits in a pool's queue.
var TicketColumns = Table[ticket]{
	{Name: "ticket", In: inBoth, Value: func(x ticket) any { return x.ID }},
	{Name: "state", In: inDetails, Value: func(x ticket) any { return x.State }},
	{Name: "position", Terminal: Hidden, In: inBoth, Title: "Position", Value: func(x ticket) any {
		return QueuePosition(x)
	}},
	{Terminal: "position", In: inBoth, Value: func(x ticket) any {
		return cmp.Or(QueuePosition(x).Code, QueuePosition(x).Words)
	}},
	{Name: "for product", Plain: Hidden, IfNarrow: Drop, In: inDetails | notInPlainList, Value: func(x ticket) any {
		return ProductPosition(x)
	}},
	{Title: "User", Value: func(x ticket) any { return Person(x.User) }},
	{Name: "priority", Plain: "head start", In: inDetails, Value: ticketPriority},
	{Name: "requests ahead", Plain: "ahead", In: inDetails, Value: func(x ticket) any { return x.Ahead }},
	{Name: "estimated wait", In: inBoth, Value: EstimatedWait},
	{Name: "state", IfNarrow: Drop, Value: func(x ticket) any { return x.State }},
	{Name: "waited", In: notInPlainList, Value: func(x ticket) any {
		return humanize.FormatElapsed(time.Since(x.Since))
	}},
	{Name: "pool", IfNarrow: Keep, In: notInPlainList, Value: func(x ticket) any { return x.Pool }},
	{Name: "pool", In: inDetails, Value: func(x ticket) any {
		if x.AnyPool && x.State == apiv1.TicketStateWaiting {
			return x.Pool + ", or whichever pool has free seats first"
		}
		return x.Pool
	}},
	{Name: "product", Terminal: Hidden, Value: func(x ticket) any { return x.Product }},
	{Terminal: "product", Value: func(x ticket) any { return ShowIf(x.Product != x.Pool, x.Product) }},
	{Name: "product", In: inDetails, Value: func(x ticket) any { return x.Product }},
	{Name: "user", IfNarrow: Keep, In: inBoth, Value: func(x ticket) any { return x.User }},
	{Name: "host", Plain: "client", In: inBoth, Title: "Host", Value: func(x ticket) any { return x.Client }},
	{Name: "count", In: inDetails, Value: func(x ticket) any { return SeatCount(x.Count) }},
	{Name: "count", IfNarrow: Keep, Value: func(x ticket) any {
		return withCost(humanize.FormatUint(SeatCount(x.Count)), x.Units)
	}},
	{Name: "units", In: inDetails, Value: func(x ticket) any { return UnlessZero(x.Units) }},
	{Name: "project", In: inBoth, Value: func(x ticket) any { return x.Project }},
	{Title: "Job", Value: func(x ticket) any { return x.Job }},
	{Title: "Product", Value: func(x ticket) any {
		x.Job = "" // it has a column of its own
		return describeTicket(x)
	}},
	{Name: "since", In: inDetails, Title: "Since", Value: func(x ticket) any { return Since(x.Since) }},
	{Name: "expires", Plain: "ends", In: inBoth | wideOnly, Value: func(x ticket) any { return x.Ends }},
	{Title: "Expected", Value: expectedOffer},
	{Name: "seat", IfNarrow: Keep, In: inBoth | IfUsed, Value: func(x ticket) any { return x.Seat }},
	{Name: "where", IfNarrow: Keep, In: inBoth | IfUsed, Value: func(x ticket) any { return x.Where }},
	{Name: "out of service", In: inDetails, Value: func(x ticket) any { return x.OutOfService }},
	{Name: "job", In: inBoth | IfUsed, Value: func(x ticket) any { return x.Job }},
	{Name: "priority", Plain: "head start", In: IfUsed, Value: ticketPriority},
}

// ticketPriority formats a ticket's priority (HeadStart in the API): it is queued as if it had arrived that many
// seconds earlier.
func ticketPriority(x ticket) any {
	if x.MovedToFront {
		return "moved to the front"
	}
	return ShowIf(x.HeadStart != 0, Seconds(x.HeadStart))
}

func describeTicket(x ticket) any {
	seats := humanize.JoinNonEmpty(" with ", DescribeSeats(x.Product, x.Project, x.Count), x.Where)
	text := describeUse(seats, x.Units, x.Seat, x.Job)
	if x.MovedToFront {
		text += ", moved to the front"
	} else if x.HeadStart != 0 {
		text += ", with a priority of " + humanize.FormatElapsed(time.Duration(x.HeadStart)*time.Second)
	}
	return text
}

// SortTickets puts tickets into queue order. An offer has no position, and stays where it arrived.
func SortTickets(list []ticket) {
	turn := func(x ticket) time.Time {
		if x.MovedToFront {
			return time.Time{}
		}
		return x.Since.Add(-time.Duration(x.HeadStart) * time.Second)
	}
	slices.SortStableFunc(list, func(a, b ticket) int {
		if a.MovedToFront && b.MovedToFront {
			return cmp.Compare(a.Position, b.Position)
		}
		return turn(a).Compare(turn(b))
	})
}

// DescribeMoveToFront says where a ticket stands after an administrator has asked to move it to the front.
func DescribeMoveToFront(x ticket) string {
	if x.State == apiv1.TicketStateOffered {
		return fmt.Sprintf("Ticket %d of %s is offered its seats in pool %s.", x.ID, x.User, x.Pool)
	}
	return fmt.Sprintf("Ticket %d of %s is now first in the queue of pool %s.", x.ID, x.User, x.Pool)
}

// DescribeOwnTicket says that the user of an explanation already has a ticket.
func DescribeOwnTicket(x ticket) string {
	if x.State == apiv1.TicketStateOffered {
		return fmt.Sprintf("%s on %s has %s of %s on offer, with ticket %d in pool %s.",
			x.User, x.Client, humanize.Plural(x.Count, "seat"), x.Product, x.ID, x.Pool)
	}
	wanted := cmp.Or(DescribeParts(x.Where), humanize.JoinNonEmpty(" with ", x.Product, x.Where))
	return fmt.Sprintf("%s on %s is already waiting for %s with ticket %d, at position %s.",
		x.User, x.Client, wanted, x.ID, QueuePosition(x).Words)
}

// UnlessDenyingTokens returns a clause about the tokens with which a granted checkout would be denied, or "".
func UnlessDenyingTokens(x apiv1.Explanation) string {
	return labelled(", unless they use an API token that has expired or doesn't cover the pool:",
		humanize.AbbreviateList(x.DenyingTokens))
}

// MyTicketColumns are the columns of a ticket for the person who waits.
var MyTicketColumns = Table[ticket]{
	{Title: "Program", Value: describeTicket},
	{Title: "Your position", Value: func(x ticket) any { return QueuePosition(x) }},
	{Title: "Expected", Value: expectedOffer},
}

// QueuePosition returns a ticket's position in its queue. A ticket that has been offered seats has no number.
func QueuePosition(x ticket) Code {
	if x.Position == 0 {
		return Code{"", "next"}
	}

	position := humanize.FormatUint(x.Position)
	if own := ProductPosition(x); own != "" {
		return Code{position, own + " for " + x.Product + " (" + position + " in the pool)"}
	}
	return Code{position, position}
}

// FormatPosition returns QueuePosition for a table on the command line. A script gets only the number.
func FormatPosition(x ticket, forPeople bool) string {
	if forPeople && x.Position != 0 {
		return QueuePosition(x).Words
	}
	return QueuePosition(x).Code
}

// ProductPosition returns a ticket's position among those for its product, or "" unless others are ahead of it too.
func ProductPosition(x ticket) string {
	if x.ProductPosition == 0 || x.ProductPosition == x.Position {
		return ""
	}
	return humanize.FormatUint(x.ProductPosition)
}

// DescribeAhead says how many tickets are ahead of one, as in "900 ahead of it (2 for cad)".
func DescribeAhead(x ticket) string {
	text := humanize.FormatUint(x.Ahead) + " ahead of it"
	if ProductPosition(x) != "" {
		text += " (" + humanize.FormatUint(x.ProductPosition-1) + " for " + x.Product + ")"
	}
	return text
}

// EstimatedWait is a ticket's estimated remaining wait. It is empty if there is no estimate.
func EstimatedWait(x ticket) any {
	return ShowIf(x.EstimatedWait != 0, Textf("about %s", estimatedWait(x)))
}

// FormatEstimatedWait is EstimatedWait for a sentence.
func FormatEstimatedWait(x ticket) string { return FormatValue(EstimatedWait(x)) }

func estimatedWait(x ticket) time.Duration {
	return time.Duration(min(x.EstimatedWait, math.MaxInt32)) * time.Second
}

// expectedOffer says when the waiting user can expect a seat.
func expectedOffer(x ticket) any {
	switch {
	case x.State == apiv1.TicketStateOffered:
		return Textf("a seat is offered until %s", x.Ends)
	case x.OutOfServiceUntil != nil:
		return Textf("after the maintenance, which ends at %s: %s", *x.OutOfServiceUntil, x.OutOfService)
	case x.OutOfService != "":
		return "when a seat is back in service: " + x.OutOfService
	case x.EstimatedWait == 0:
		return "not known yet"
	}
	return "in about " + humanize.FormatElapsed(estimatedWait(x))
}

type denial = apiv1.Denial

// DenialColumns are the columns of a recent denial.
var DenialColumns = Table[denial]{
	{Name: "user", Title: "User", Value: func(x denial) any { return cmp.Or(x.User, "(hidden)") }},
	{Name: "product", IfNarrow: Drop, Title: "Product", Value: func(x denial) any { return x.Product }},
	{Name: "pool", Title: "Pool", Value: func(x denial) any { return x.Pool }},
	{Name: "reason", IfNarrow: Keep, Title: "Why", Value: func(x denial) any { return Words(x.Code) }},
	{Name: "host", IfNarrow: Drop, Value: func(x denial) any { return x.Client }},
	{Name: "last denied", IfNarrow: Keep, Title: "Last denied", Value: func(x denial) any { return x.Last }},
	{Name: "times", IfNarrow: Drop, Title: "Times", Value: func(x denial) any { return x.Times }},
	{Name: "state", IfNarrow: Keep, Title: "State", Value: func(x denial) any {
		switch {
		case x.Served != nil:
			return "got a seat"
		case x.Queued:
			return "joined the queue"
		case x.HasSeat:
			return "has another seat"
		}
		return "no seat"
	}},
}

// MissingDenialsNote says what a list of denials leaves out, or returns "".
func MissingDenialsNote(list apiv1.DenialList) string {
	if list.Total > uint64(len(list.Denials)) {
		return fmt.Sprintf("These are the newest %d of %d entries.", len(list.Denials), list.Total)
	}
	return ""
}

// PeopleWere returns "1 person was" or, for example, "2 people were".
func PeopleWere(n uint64) string {
	return humanize.FormatUint(n) + " " + humanize.PluralWord(n, "person was", "people were")
}
