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

// turn is a ticket's place in every queue in which it waits. A priority (head_start) moves it forward by a fixed
// time, so later requests can overtake a ticket only for that long, and nobody starves (rule Q8).
type turn struct {
	// ms is the arrival on the lease clock, less the priority. Tickets of earlier rules have 0, and so stay in front.
	ms int64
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
	return turn{r.Tables.turnMsOf(r.Ask), math.MaxUint64}
}

// checkPriority denies a priority that neither the pool nor the caller's token allows. An existing ticket keeps
// its priority.
func (r *Request) checkPriority() *fsmpb.Refusal {
	allowed := r.pool.MaxHeadStart
	if r.token != nil {
		allowed = max(allowed, r.token.MaxPriority)
	}
	if r.Ask.HeadStart <= allowed || r.TicketID != 0 {
		return nil
	}
	return refusals.New(refusals.HeadStartTooLong,
		"pool", r.pool.Name, "asked", uint64(r.Ask.HeadStart), "max", uint64(allowed))
}

// priorityRefusal keeps a ticket out of the queue of a further pool that doesn't allow its priority.
func (t *Tables) priorityRefusal(p *Pool, ticket *Ticket) *fsmpb.Refusal {
	if ticket.Ask.HeadStart == 0 || slices.Contains(ticket.Queues(), p.ID) {
		return nil
	}
	token, _ := t.TokenTable.Get(ticket.apiToken)
	r := &Request{Tables: t, Ask: ticket.Ask, pool: p, token: token}
	return r.checkPriority()
}

// MaxPassing limits the search for tickets that may overtake the first one of a lane (see appendPassers). The search
// starts with the smallest requests, so no seat stays free that a ticket could use.
const MaxPassing = 64

// MayBePassed reports whether later requests may still overtake a ticket that gets no seats (rule Q6). The time
// counts from the ticket's arrival less its priority, so if it may be passed, so may the tickets behind it.
func (t *Tables) MayBePassed(p *Pool, x *Ticket) bool {
	waitedMs := t.Now.WallMs - x.SinceMs
	passableMs := (int64(p.PassFor) - int64(x.Ask.HeadStart)) * 1000
	return p.PassFor > 0 && waitedMs < passableMs
}

// appendPassers appends to list the tickets that may overtake the first one of a lane, which is a set of tickets that
// compete for the same seats. For each smaller number of seats, it takes the earliest ticket. It skips expired
// tickets, which Expire is about to remove.
func (t *Tables) appendPassers(list []head, first head) []head {
	ticket, _ := t.TicketTable.Get(first.id)
	if !t.MayBePassed(first.holdback.pool, ticket) {
		return list
	}
	// Within a lane, WaiterCounts is sorted by the number of seats requested, and then by turn. from is the position in
	// that index at which the search continues.
	from := waiter{pool: first.pool, product: first.product, lane: first.lane, kind: first.kind}
	for range MaxPassing {
		candidate := first.holdback.limits.nextWaiter(t.WaiterCounts, from)
		sameLane := candidate.pool == from.pool && candidate.product == from.product &&
			candidate.lane == from.lane && candidate.kind == from.kind
		if !sameLane {
			break
		}
		from = candidate
		other, _ := t.TicketTable.Get(candidate.id)
		switch {
		case t.ticketExpired(other):
			from.id++ // Go on with the next ticket.
		case other == ticket:
			return list // All remaining tickets need at least as many seats as the first one.
		default:
			list = append(list, head{candidate, first.holdback})
			from.turn = lastTurn // Go on with the next higher count.
		}
	}
	return list
}

// paceWeight is roughly the number of intervals that the moving mean covers.
const paceWeight = 8

// pace measures how fast a pool's queue moves (rule Q3). Only queueing and offers update it, so it
// costs an ordinary checkout nothing. It is immutable.
type pace struct {
	*fsmpb.PaceRecord
	store.Hashed
}

// Message returns the row's record for snapshots and the checksum.
func (x *pace) Message(*store.Encoder) (store.RecordKind, store.Message) {
	return store.KindPace, x.PaceRecord
}

// beginPace starts an interval when a ticket enters an empty queue, so that idle time does not count.
func (s *State) beginPace(p *Pool) {
	old := s.paceOf(p.ID)
	s.setPace(&fsmpb.PaceRecord{Pool: p.ID, SinceMs: s.Now.LeaseMs(), MeanMs: old.MeanMs, Offers: old.Offers})
}

// updatePace ends the current interval when an offer is made, and updates the moving mean.
func (s *State) updatePace(p *Pool) {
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
	s.PaceTable.Set(&s.Checksum, r.Pool, &pace{PaceRecord: r})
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
