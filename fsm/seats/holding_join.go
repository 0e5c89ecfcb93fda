package seats

import (
	"cmp"
	"math"
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// findHolding lets a claim join its holding if that is open, allows it and has room. A person or a machine that can't
// join needs another seat, but a project has only one token, so findHolding then returns why.
func (c *Claim) findHolding() *fsmpb.Refusal {
	t := c.tables
	if c.Ask.Project == "" && len(c.contract.Doc.Terms) == 0 {
		return nil // outside a project, only a contract's terms can let sessions share a seat
	}
	c.holdingRef = t.holdingRefOf(c.pool, c.Ask)
	if c.holdingRef.key == "" {
		return nil
	}
	open := t.Holding(c.holdingRef.key)
	switch {
	case open == nil:
		return c.otherPoolsRefusal()
	case open.Project != "":
		if refusal := c.joinProjectRefusal(open); refusal != nil {
			return refusal
		}
	case !t.mayJoinHolding(c.pool, open, c.Ask):
		return nil
	}
	room := t.roomIn(c.pool, open, c.holdingRef) // the earlier tickets that are invited to it come first
	if room == unlimitedRoom || room > 0 && room > t.invitationsBefore(c.pool, c.holdingRef, c.Ticket) {
		c.joins = open
		if c.givesBack != nil && c.givesBack.HoldingKey() == c.holdingRef.key {
			c.givesBack = nil // replacing a session of the same holding frees no seats
		}
	}
	return nil
}

// mayJoinHolding reports whether the contracts of an open holding let a request share its seats. open may be nil. If
// Ann's seat is charged to a contract that covers releases up to 2024, her 2025 program can't join it.
func (t *Tables) mayJoinHolding(p *Pool, open *Holding, ask *fsmpb.Checkout) bool {
	if borrow := t.borrowUnder(open); borrow != nil {
		// The pool's limits count the seat only for the borrow's user and host. The cluster can't count the programs
		// that use the borrow offline, so the contract must allow any number.
		counted := len(p.Limits) == 0 || !t.isForOtherHolder(borrow, ask)
		return counted && t.sharingOf(p, ask.Product).sessionsPerSeat == 0 && !t.LeaseHasEnded(borrow) &&
			t.chargeAllows(p, borrow.Held, ask)
	}
	switch {
	case open == nil || len(p.MoreContracts) == 0:
		return true
	case open.Project != "" || !t.HasRule(rules.SessionsFitTheirSeats):
		// A project's user has no other seat to take, so only the release and the contracts' ends count.
		return t.holdingReleaseRefusal(p, open, ask) == nil
	}
	return !slices.ContainsFunc(t.HoldingsOf(open.Key()), func(holding *Holding) bool {
		return !t.chargeAllows(p, holding.Held, ask)
	})
}

// contractsKeepOut is the opposite of mayJoinHolding, for tickets and lingering seats.
func (t *Tables) contractsKeepOut(p *Pool, open *Holding, ask *fsmpb.Checkout) bool {
	return t.HasRule(rules.SessionsFitTheirSeats) && !t.mayJoinHolding(p, open, ask)
}

func (t *Tables) holdingReleaseRefusal(p *Pool, holding *Holding, ask *fsmpb.Checkout) *fsmpb.Refusal {
	for _, c := range t.contractsOfCharge(p, holding.Held.Charge) {
		if c.HasEnded(t.Now) && !t.isMovable(holdingOccupant(holding)) {
			// The holding remains only because an isolated node may still keep its programs running (rule S4).
			return c.EndedRefusal()
		}
		if refusal := releaseRefusal(c, ask); refusal != nil {
			return refusal
		}
	}
	return nil
}

// chargeAllowsSessions reports whether the contracts of newSeats would grant every lease that uses an occupant's seats.
// The newest release need not be the hardest to satisfy, because an older program may need a proof.
func (t *Tables) chargeAllowsSessions(p *Pool, newSeats SeatCount, occ occupant) bool {
	return len(p.MoreContracts) == 0 || !slices.ContainsFunc(t.leasesWithSharers(occ), func(l *Lease) bool {
		return !t.chargeAllows(p, newSeats, t.requestOf(occupant{product: occ.product, held: occ.held, lease: l}))
	})
}

// holdingRef says which holding a request belongs to. It is zero if the request shares no seats.
type holdingRef struct {
	key string
	sharing
	user, machine string
	place         uint64
}

// holdingRefOf finds the key of the holding that a request would open or join (rules T1, H1).
func (t *Tables) holdingRefOf(p *Pool, ask *fsmpb.Checkout) holdingRef {
	if ask.Project != "" {
		return holdingRef{key: projectKey(p.Name, ask.Project), place: placeOf(ask.Project, "", "", 0)}
	}
	ref := holdingRef{sharing: t.sharingOf(p, ask.Product)}
	// With SeatSession, each session takes its own seat. So does a borrow, because it outlasts all sessions, and nobody
	// can count those that use it offline.
	if ref.kind == signed.SeatSession || ask.BorrowDays > 0 {
		return holdingRef{}
	}
	if ref.kind != signed.SeatMachine {
		ref.user = t.personIn(p, ask.User)
	}
	if ref.kind != signed.SeatPerson {
		ref.machine = machineOf(ask)
	}
	if ref.machine == "localhost" {
		return holdingRef{} // many different machines have this name, and they must not share a seat
	}
	ref.key = seatKey(p.Name, ask.Product, ref.user, ref.machine, ask.Count)
	ref.place = placeOf(ask.Product, ref.user, ref.machine, ask.Count)
	return ref
}

func (l *Lease) holdingRef() holdingRef {
	return holdingRef{key: l.HoldingKey(), sharing: l.sessionOrNone().sharing}
}

const unlimitedRoom = math.MaxUint64

// roomIn returns how many more sessions a holding takes. The holding may be nil.
func (t *Tables) roomIn(p *Pool, holding *Holding, ref holdingRef) uint64 {
	switch {
	case holding == nil:
		return 0
	case holding.Project != "" && t.projectModel(p, holding.Product) == signed.Mono:
		return 0 // it allows only the one session that it already has
	case ref.sessionsPerSeat == 0:
		return unlimitedRoom
	case t.lingeringInHolding(ref.key) != nil:
		return uint64(ref.sessionsPerSeat) // a new session replaces the lingering one
	}
	return contracts.Excess(uint64(ref.sessionsPerSeat), holding.Connections)
}

// machineOf returns the canonical name of a request's machine (rule N1).
func machineOf(ask *fsmpb.Checkout) string { return cmp.Or(ask.Machine, plain.Lower(ask.Client)) }

// placeSession has the final say for a session that has been given newSeats because it could not join its key's last
// holding. It returns a claim that joins that holding after all, keeps newSeats to itself, or opens another holding.
func (s *State) placeSession(c *Claim, newSeats SeatCount) *Claim {
	p := c.pool
	last := s.Holding(c.holdingRef.key)
	if last == nil {
		return c
	}
	hasRoom := s.roomIn(p, last, c.holdingRef) > 0
	oldSeatsAllowSession := s.mayJoinHolding(p, last, c.Ask)
	placed := store.Edit(c)
	switch {
	case hasRoom && oldSeatsAllowSession:
		// Only invited tickets kept the session out. It takes the room and leaves them newSeats, because opening
		// another holding would leave this room unused for good (rule H3).
		placed.joins = last
	case !s.HasRule(rules.SessionsFitTheirSeats):
	case !s.chargeAllowsSessions(p, newSeats, holdingOccupant(last)):
		placed.holdingRef = holdingRef{}
	case hasRoom && last.Number == 0 && s.tryRecharge(p, holdingOccupant(last), newSeats):
		// Ann runs release 2024, and starts 2025. Both now share the newer seat, and the old one is free.
		placed.joins = s.Holding(c.holdingRef.key)
	case !oldSeatsAllowSession || newSeats.Count != last.Held.Count:
		placed.holdingRef = holdingRef{} // the holdings of a key must be interchangeable
	}
	return placed
}
