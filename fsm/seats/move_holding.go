package seats

import (
	"math"
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
)

// A holding is a seat that several leases (sessions) share. It has lapsed if its contract has ended. This file ends
// sessions when a lapsed holding can't move to another contract.
//
// For example, with three sessions per seat, Ann's seven sessions need three holdings, which have the same key. Only
// the newest gains and loses sessions, and can close. If the oldest lapses, she still has two seats, and so loses only
// one session:
//
//	                                  oldest     middle  newest
//	at first                          3, lapsed  3       1
//	just before a lease is removed    3          3       1, lapsed
//	afterwards                        3          3       closed
//
// The swap in the second row is part of removing any lease: preferFreeingEndedSeats calls chooseSeatsOfNewestHolding.

// recallSessions ends the newest sessions of a holding key, until the others fit into the holdings whose contracts
// continue.
func (s *State) recallSessions(p *Pool, key string, done *fsmpb.Expired) {
	room := s.sessionsThatCanStay(p, key)
	running := slices.DeleteFunc(s.sessionsOf(key, math.MaxInt), (*Lease).Withdrawn)
	kept := min(room, uint64(len(running)))
	for _, l := range running[kept:] {
		s.endOrWithdrawLease(p, l, done)
	}
	// The newest holding may still be open, because a lease that an isolated node may be extending is only withdrawn,
	// and keeps its seat for now.
	const notLapsed = false // the remaining sessions run under a contract that continues
	s.chooseSeatsOfNewestHolding(p, key, notLapsed)
}

// sessionsThatCanStay returns how many sessions of a key still have a seat. Holdings can swap seats, and close from the
// newest to the oldest. So if two holdings have lost their contracts, the two newest close, and the others stay.
func (t *Tables) sessionsThatCanStay(p *Pool, key string) (sessions uint64) {
	newestFirst := t.HoldingsOf(key)
	closing := 0
	for _, holding := range newestFirst {
		if t.HoldingLapsed(p, holding) {
			closing++
		}
	}
	for _, holding := range newestFirst[closing:] {
		sessions += holding.Connections
	}
	return sessions
}

// HoldingLapsed reports whether a holding has seats of a contract that has ended.
func (t *Tables) HoldingLapsed(p *Pool, x *Holding) bool {
	ended := func(c *contracts.Contract) bool { return c.HasEnded(t.Now) }
	return slices.ContainsFunc(t.contractsOfCharge(p, x.Held.Charge), ended)
}

// chooseSeatsOfNewestHolding chooses the seats of a key's newest holding, by swapping seats with an older holding if
// necessary:
//
//   - If wantLapsed is true, it gets seats of an ended contract. Only the newest holding can close, so these seats are
//     then freed first.
//   - Otherwise it gets seats of a running contract, because its contract decides until when all sessions may run.
//
// It does nothing if the key has no such seats, if the pool has only one contract, or when it replays a log entry from
// before swaps were introduced (SharedSeatsAwaitHomeNodes).
func (s *State) chooseSeatsOfNewestHolding(p *Pool, key string, wantLapsed bool) {
	if key == "" || len(p.MoreContracts) == 0 || !s.HasRule(rules.SharedSeatsAwaitHomeNodes) {
		return
	}
	all := s.HoldingsOf(key)
	hasWantedSeats := func(x *Holding) bool { return s.HoldingLapsed(p, x) == wantLapsed }
	if i := slices.IndexFunc(all, hasWantedSeats); i > 0 {
		newest := all[0]
		s.swapSeats(p, all[i], newest)
	}
}

func (s *State) swapSeats(p *Pool, a, b *Holding) {
	s.setHeld(occupant{holding: a}, b.Held)
	s.setHeld(occupant{holding: b}, a.Held)
	if a.Held.Count != b.Held.Count {
		// Limits count a key's sessions with the cost of its oldest holding.
		s.RecountLimits(p)
	}
}
