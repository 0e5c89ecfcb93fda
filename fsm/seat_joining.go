package fsm

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
)

// A session belongs to no particular holding of its key. So each of them must be charged to contracts that
// would grant all the sessions, and all must cost the same (rules H1, U1).

// holdingsOf returns the holdings of a key, the last one first.
func (t *tables) holdingsOf(key string) []*Holding {
	return slices.Collect(rowsWhile(t.holdings, key, func(x *Holding) bool { return x.key() == key }))
}

// mayJoin reports whether the contracts of an open holding let a request share its seats. open may be nil.
func (t *tables) mayJoin(p *Pool, open *Holding, ask *fsmpb.Checkout) bool {
	switch {
	case open == nil || len(p.MoreContracts) == 0:
		return true
	case open.Project != "" || !t.follows(sessionsFitTheirSeats):
		return t.releaseRefusal(p, open, ask) == nil
	}
	return !slices.ContainsFunc(t.holdingsOf(open.key()), func(x *Holding) bool { return !t.bears(p, x.held, ask) })
}

// bearsSessions reports whether the contracts of some seats would grant each lease of an occupant. One request
// for all would not do: if no contract can prove the newest release, it would do without a proof.
func (t *tables) bearsSessions(p *Pool, held seats, h occupant) bool {
	return len(p.MoreContracts) == 0 || !slices.ContainsFunc(t.leasesOf(h), func(l *Lease) bool {
		return !t.bears(p, held, t.requestOf(occupant{product: h.product, held: h.held, lease: l}))
	})
}

// releaseRefusal refuses a release that the contracts of a holding don't cover, and any release if the holding
// only waits for its anchors after the end of its contract.
func (t *tables) releaseRefusal(p *Pool, x *Holding, ask *fsmpb.Checkout) *fsmpb.Refusal {
	for _, c := range t.contractsOf(p, x.held.charge) {
		if c.ended(t.clock) && !t.runs(holderOfSeats(x)) {
			return c.refuseEnded()
		}
		if refusal := (&request{t: t, ask: ask, contract: c}).checkRelease(); refusal != nil {
			return refusal
		}
	}
	return nil
}

// placeSession decides what a session does with the seats that it was given, if its key has a holding
// already. It sets the holding to join, or gives the session seats of its own, or leaves it to open another.
func (s *State) placeSession(r *request, held seats) {
	p, open := r.pool, s.holding(r.share.key)
	if open == nil {
		return
	}
	room, joins := s.roomIn(p, open, r.share) > 0, s.mayJoin(p, open, r.ask)
	switch h := holderOfSeats(open); {
	case room && joins:
		// It takes even the room that is kept for an invited ticket, and its seats go to the queue. A further
		// holding would leave that room unused for good (rule H3).
		r.holding = open
	case !s.follows(sessionsFitTheirSeats):
	case !s.bearsSessions(p, held, h):
		r.share = share{}
	case room && open.number == 0 && s.recharge(p, h, held):
		// The person keeps one seat, now of a contract that also grants the new session.
		r.holding = s.holding(r.share.key)
	case !joins || held.count != open.held.count:
		r.share = share{}
	}
}

// covering is how earlier rules noted the release of a session that joins a holding.
func (x seats) covering(releasedMs int64) seats {
	if x.charge != nil && x.charge.ReleasedMs < releasedMs {
		x.charge = clone(x.charge)
		x.charge.ReleasedMs = releasedMs
	}
	return x
}
