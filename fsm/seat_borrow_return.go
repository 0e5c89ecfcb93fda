package fsm

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
)

// A copy of a borrow's token goes on working beside the next holder of its seats. So the vendor decides whether a
// borrow can end early, and how often (rule C8).

// MoveMonths is the number of calendar months over which the term moves counts, including the present one.
const MoveMonths = 12

// returns says how strictly a contract limits early returns. A higher value is stricter.
type returns int

const (
	returnsFree returns = iota
	returnsCounted
	returnsNever
)

func (c *Contract) returns(product string) returns {
	switch terms := c.Doc.Terms[product].Borrow; {
	case terms == nil, terms.Moves == nil && terms.EarlyReturn:
		return returnsFree
	case terms.Moves != nil && *terms.Moves > 0:
		return returnsCounted
	}
	return returnsNever
}

// returnsOf returns the strictest limit among the contracts of a borrow.
func (t *tables) returnsOf(l *Lease) returns {
	contracts := t.contractsOf(t.poolNumbered(l.pool), l.held.charge)
	return slices.Max(mapped(contracts, func(c *Contract) returns { return c.returns(l.Product) }))
}

// movesUsed returns how many borrowed seats of a product came back early in the last MoveMonths.
func (t *tables) movesUsed(c *Contract, product string) (n uint64) {
	for _, row := range t.monthsBefore(&Meter{Contract: c.Key(), Product: product}, lastMonth) {
		if row.Month > MonthOf(t.clock.Wall())-MoveMonths {
			n += row.EarlyReturns
		}
	}
	return n
}

// returnRefusal refuses to return, revoke or move a running borrow unless the vendor's terms allow it.
func (t *tables) returnRefusal(l *Lease) *fsmpb.Refusal { return t.endRefusal(l, false) }

// endRefusal is like returnRefusal. A change of a whole pool can't be held to a number of moves, so it needs terms
// without any limit.
func (t *tables) endRefusal(l *Lease, withPool bool) *fsmpb.Refusal {
	if !t.stillCounts(l) {
		return nil
	}
	for _, x := range t.poolNumbered(l.pool).borneBy(l.held.charge, l.held.count) {
		c := t.contractNamed(x.Name)
		facts := []any{"lease", l.ID, "until", l.until(), "contract", c.Key(), "product", l.Product}
		switch c.returns(l.Product) {
		case returnsFree:
			continue
		case returnsCounted:
			most, used := uint64(*c.Doc.Terms[l.Product].Borrow.Moves), t.movesUsed(c, l.Product)
			facts = append(facts, "moves", most)
			if used+seatsIn(l.held.charge, x.N) > most {
				facts = append(facts, "used", used, "seats", seatsIn(l.held.charge, x.N))
			} else if !withPool {
				continue
			}
		case returnsNever:
		}
		return refuse(BorrowNotReturnable, facts...)
	}
	return nil
}

// ofBorrow replaces the texts for errors about borrowed seats, depending on their facts.
func (m meaning) ofBorrow(r *fsmpb.Refusal) meaning {
	switch code := Code(r.Code); {
	case fact(r, "moves") != nil && fact(r, "used") != nil:
		m.detail = "Lease {lease} has {seats} seat{seats:s} borrowed until {until}. " +
			"Contract {contract} allows {moves} move{moves:s} or early return{moves:s} of {product} in 12 months, " +
			"with {used} already used."
		m.next = "Wait until the borrowed seat expires, or ask the vendor for more moves."
	case fact(r, "moves") != nil:
		m.detail = "Lease {lease} is borrowed until {until}, " +
			"and contract {contract} limits the number of early returns of {product}."
		m.next = "Revoke the pool's borrowed seats first (`licet lease revoke {lease}`), or wait until they expire."
	case code == BorrowNotMovable && fact(r, "user") != nil:
		m.detail = "Lease {lease} can't be moved with a shared API token, because its contract does not set `moves`."
		m.next = "Return it on the other machine, ask an operator to revoke it, or use a personal token."
	case fact(r, "movable") != nil:
		m.next = "If you no longer need it there, move it: `licet-seat borrow {product} --days longest --move`."
	case fact(r, "own_lease") != nil:
		m.next = "If the contract allows, return it there or have it revoked. Otherwise, wait until it expires."
	}
	return m
}

// borrowsRefusal refuses to end a pool at wall time ms if that would cut a borrow short which can't
// be returned early. It names the oldest such borrow.
func (t *tables) borrowsRefusal(p *Pool, ms int64) *fsmpb.Refusal {
	if !t.follows(contractsHaveTerms) || t.use(p).borrowed == 0 {
		return nil
	}
	for _, l := range t.leasesByAge(p) {
		if refusal := t.endRefusal(l, true); refusal != nil && ms < l.EndsMs {
			return refusal
		}
	}
	return nil
}

// cutsBorrows refuses a change that would free such a borrow's seats: an earlier end of its pool, or
// a move to another contract. old is nil for a new pool.
func (t *tables) cutsBorrows(old *Pool, next *fsmpb.Pool) *fsmpb.Refusal {
	switch {
	case old == nil:
	case old.Contract != next.Contract && !slices.Contains(next.MoreContracts, old.Contract) && old.Stock == nil:
		return t.borrowsRefusal(old, 0)
	case next.ValidUntilMs != 0 && next.ValidUntilMs != old.ValidUntilMs:
		return t.borrowsRefusal(old, next.ValidUntilMs)
	}
	return nil
}

// meterReturn counts a borrow that ends before its token does, however that comes about. The
// borrow's seats must already be free.
func (s *State) meterReturn(l *Lease) {
	if s.follows(metersHaveDetails) && l.EndsMs > s.clock.WallMs {
		s.meterSeats(l, l.held, func(row *Meter, n uint64) {
			row.EarlyReturns += n
			row.ReturnedSeconds += n * uint64(l.EndsMs-s.clock.WallMs) / 1000 //nolint:gosec // G115: it is positive
		})
	}
}
