package seats

import (
	"cmp"
	"math"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// A ticket is a request that waits in the queue of one or more pools until it is offered seats. This file decides when
// that happens: it defines the order of the tickets (turn), lets small requests pass a large one that is stuck
// (appendPassingTickets), and estimates the waiting time (queuePace).

// turn is a ticket's place in every queue in which it waits. A priority (HeadStart) is a number of seconds: a ticket
// with priority 60 is placed as if it had arrived a minute earlier. Later requests can thus get ahead of a ticket only
// for a limited time, and nobody starves (rule Q8).
type turn struct {
	// ms is the time of arrival minus the priority, on the lease clock, which pauses while there is no leader. It is 0
	// for tickets from before the cluster had priorities, so those stay in front.
	ms int64
	// id is the ticket's id, which breaks ties.
	id uint64
}

// lastTurn comes after the turn of every ticket. The zero value comes before them all.
var lastTurn = turn{math.MaxInt64, math.MaxUint64}

func (a turn) compare(b turn) int { return cmp.Or(cmp.Compare(a.ms, b.ms), cmp.Compare(a.id, b.id)) }

func (t *Ticket) turn() turn { return turn{t.TurnMs, t.ID} }

// turnMsOf returns the time of the turn that a request gets if it comes now.
func (t *Tables) turnMsOf(ask *fsmpb.Checkout) int64 {
	if !t.Follows(rules.TicketsHavePriorities) {
		return 0
	}
	return max(0, t.Now.LeaseMs()-int64(ask.HeadStart)*1000)
}

// turn returns the turn of the request's ticket, or the one that it would get.
func (r *Request) turn() turn {
	if ticket, ok := r.Tables.TicketTable.Get(r.TicketID); ok {
		return ticket.turn()
	}
	return turn{ms: r.Tables.turnMsOf(r.Ask), id: math.MaxUint64} // behind all tickets with the same time
}

// checkPriority denies a priority that neither the pool nor the caller's token allows. An existing ticket keeps
// its priority.
func (r *Request) checkPriority() *fsmpb.Refusal {
	allowed := r.pool.MaxHeadStart
	if r.apiToken != nil {
		allowed = max(allowed, r.apiToken.MaxPriority)
	}
	if r.Ask.HeadStart <= allowed || r.TicketID != 0 {
		return nil
	}
	return refusals.New(refusals.HeadStartTooLong,
		"pool", r.pool.Name, "asked", uint64(r.Ask.HeadStart), "max", uint64(allowed))
}

// priorityRefusal checks a ticket's priority before the ticket also joins the queue of pool p. If the ticket already
// waits in that queue, it keeps its priority.
func (t *Tables) priorityRefusal(p *Pool, ticket *Ticket) *fsmpb.Refusal {
	if ticket.Ask.HeadStart == 0 || slices.Contains(ticket.PoolIDs(), p.ID) {
		return nil
	}
	token, _ := t.TokenTable.Get(ticket.apiToken)
	r := &Request{Tables: t, Ask: ticket.Ask, pool: p, apiToken: token}
	return r.checkPriority()
}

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

// paceWeight is roughly the number of intervals between offers that a pace averages.
const paceWeight = 8

// queuePace measures how fast a pool's queue moves, as the moving mean of the intervals between offers (rule Q3). Only
// queueing and offers update it, so it costs an ordinary checkout nothing. It is immutable.
type queuePace struct {
	*fsmpb.PaceRecord
	store.Hashed
}

// Message returns the row's record for snapshots and the checksum.
func (x *queuePace) Message(*store.Encoder) (store.RecordKind, store.Message) {
	return store.KindPace, x.PaceRecord
}

// startTimingQueue starts an interval when a ticket enters an empty queue, so that idle time does not count.
func (s *State) startTimingQueue(p *Pool) {
	old := s.paceOf(p.ID)
	s.setPace(&fsmpb.PaceRecord{Pool: p.ID, SinceMs: s.Now.LeaseMs(), MeanMs: old.MeanMs, Offers: old.Offers})
}

// timeOffer ends the current interval when an offer is made, and updates the moving mean.
func (s *State) timeOffer(p *Pool) {
	old := s.paceOf(p.ID)
	now := s.Now.LeaseMs()
	interval := now - old.SinceMs
	mean := interval
	if old.Offers > 0 {
		mean = old.MeanMs + (interval-old.MeanMs)/paceWeight
	}
	s.setPace(&fsmpb.PaceRecord{Pool: p.ID, SinceMs: now, MeanMs: mean, Offers: old.Offers + 1})
}

func (s *State) setPace(r *fsmpb.PaceRecord) {
	s.PaceTable.Set(&s.Checksum, r.Pool, &queuePace{PaceRecord: r})
}

func (t *Tables) paceOf(pool uint64) *fsmpb.PaceRecord {
	if x, ok := t.PaceTable.Get(pool); ok {
		return x.PaceRecord
	}
	return &fsmpb.PaceRecord{SinceMs: t.Now.LeaseMs()}
}

// estimateWaitMs estimates how long a ticket will wait for its offer. It returns 0 if the pool has never made an
// offer. If the current interval is already longer than the mean, it uses that interval instead.
func (t *Tables) estimateWaitMs(pool, ahead uint64) int64 {
	x := t.paceOf(pool)
	if x.Offers == 0 {
		return 0
	}
	intervalMs := max(x.MeanMs, t.Now.LeaseMs()-x.SinceMs, 1)
	return int64(ahead+1) * intervalMs //nolint:gosec // G115: a number of tickets is far below 2^63
}
