package fsm

// maxPassing is how many different counts of seats are tried behind the first ticket of a lane. The
// smallest are tried, so no seat stays idle that a ticket could use.
const maxPassing = 64

// passable reports whether later requests may still pass a ticket that gets no seats (rule Q6). The
// time counts from its arrival less its head start, so the tickets behind a passable one are passable too.
func (t *tables) passable(p *Pool, x *Ticket) bool {
	return p.PassFor > 0 && t.clock.WallMs-x.SinceMs < (int64(p.PassFor)-int64(x.Ask.HeadStart))*1000
}

// smaller appends to list the tickets that may pass the first one of a lane: the earliest for each
// smaller count of seats. It steps over expired tickets, which Expire is about to remove.
func (t *tables) smaller(list []head, first head) []head {
	x, _ := t.tickets.get(first.id)
	if !t.passable(first.block.of, x) {
		return list
	}
	from := waiter{pool: first.pool, product: first.product, lane: first.lane, kind: first.kind}
	for range maxPassing {
		w := first.block.limits.nextWaiter(t.waiterCounts, from)
		if w.pool != from.pool || w.product != from.product || w.lane != from.lane || w.kind != from.kind {
			break
		}
		from = w
		switch other, _ := t.tickets.get(w.id); {
		case t.ticketOver(other):
			from.id++
		case other == x:
			return list
		default:
			list, from.turn = append(list, head{w, first.block}), lastTurn
		}
	}
	return list
}
