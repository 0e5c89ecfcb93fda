package seats

// A ticket is a request that waits in a pool's queue until it is offered seats. Tickets are normally served in order,
// and a ticket's place is its turn. If the first ticket needs more seats than are free, a pool can let smaller requests
// pass it for a while.

// MaxPassing is the maximum number of tickets that one call of appendPassingTickets examines. It starts with the
// smallest requests, so if the free seats are too few for those, they are also too few for the rest.
const MaxPassing = 64

// MayBePassed reports whether later requests may take the free seats that are too few for a ticket (rule Q6). The pool
// allows this during the ticket's first PassFor seconds. A priority counts as time that the ticket has already waited.
// So if a ticket may be passed, all tickets behind it may be passed too.
func (t *Tables) MayBePassed(p *Pool, ticket *Ticket) bool {
	waitedMs := t.Now.WallMs - ticket.SinceMs
	passableMs := (int64(p.PassFor) - int64(ticket.Ask.HeadStart)) * 1000
	return p.PassFor > 0 && waitedMs < passableMs
}

// appendPassingTickets appends to list the tickets that may pass the first ticket of a lane. A lane is a set of tickets
// that compete for the same seats. If its first ticket needs 3 seats, the passers are the earliest ticket for 1 seat
// and the earliest for 2.
func (t *Tables) appendPassingTickets(list []laneHead, first laneHead) []laneHead {
	queue := first.queue
	firstTicket, _ := t.TicketTable.Get(first.id)
	if !t.MayBePassed(queue.pool, firstTicket) {
		return list
	}
	// Within a lane, the index WaiterCounts is sorted by the number of seats requested, and then by turn.
	cursor := waiterKey{pool: first.pool, product: first.product, reservation: first.reservation, kind: first.kind}
	for range MaxPassing {
		// Find the first ticket at or after the cursor that no limit for a user or group holds back.
		candidate := queue.limits.nextWaiter(t.WaiterCounts, cursor)
		if !candidate.sharesLaneWith(first.waiterKey) {
			break
		}
		cursor = candidate
		ticket, _ := t.TicketTable.Get(candidate.id)
		switch {
		case t.ticketExpired(ticket):
			cursor.id++ // Skip only this ticket, which is about to be removed.
		case ticket == firstTicket:
			return list // All remaining tickets need at least as many seats as the first one.
		default:
			list = append(list, laneHead{waiterKey: candidate, queue: queue})
			cursor.turn = lastTurn // Skip all other tickets for the same number of seats.
		}
	}
	return list
}

func (a waiterKey) sharesLaneWith(b waiterKey) bool {
	return a.pool == b.pool && a.product == b.product && a.reservation == b.reservation && a.kind == b.kind
}
