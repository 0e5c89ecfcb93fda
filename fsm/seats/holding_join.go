package seats

import (
	"cmp"
	"math"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
)

// Several running programs can share one seat. For example, if a contract counts people and allows 2 sessions per seat,
// Ann's first program opens a seat, her second joins it, and her third needs another. The shared seat is a Holding, its
// leases are its sessions, and Holding.Connections counts them. This file decides whether a request (ask) joins an
// existing ("open") holding.
//
// A holding can also belong to a project: a named piece of work, which takes one seat (its token) while anybody has it
// open. The product's model then says whether it allows one session (Mono) or any number (Team).
//
//	Holding of           A request that can't join
//	a person or machine  needs a seat of its own
//	a project            is denied, because a project has at most one seat in a pool

// checkHolding sets r.joinedHolding if the request can join a holding. It denies only a request that can't join its
// open project (rules T2, T3, T4). In all other cases it returns nil, and the checkout continues.
func (r *Request) checkHolding() *fsmpb.Refusal {
	if r.Ask.Project == "" && len(r.contract.Doc.Terms) == 0 {
		// Outside a project, only a contract's terms can let sessions share a seat.
		return nil
	}
	r.holdingRef = r.Tables.holdingRefOf(r.pool, r.Ask)
	if r.holdingRef.key == "" {
		return nil
	}
	open := r.Tables.Holding(r.holdingRef.key)
	if open == nil {
		return nil
	}
	isProject := open.Project != ""
	if isProject {
		if refusal := r.openProjectRefusal(open); refusal != nil {
			return refusal
		}
	}
	// The contracts that the seat is charged to must cover this session too. For a project, what matters is the
	// program's version (its release), and releaseRefusal says why that is not covered.
	if !r.Tables.mayJoinHolding(r.pool, open, r.Ask) {
		if isProject {
			return r.Tables.releaseRefusal(r.pool, open, r.Ask)
		}
		// The session needs a seat of another contract.
		return nil
	}
	if r.hasRoomIn(open) {
		r.joinHolding(open)
	}
	return nil
}

// openProjectRefusal denies a request if its project is open with another product, or allows only one session.
func (r *Request) openProjectRefusal(open *Holding) *fsmpb.Refusal {
	facts := []any{"project", open.Project, "pool", open.Pool, "product", open.Product, "connections", open.Connections}
	switch {
	case open.Product != r.product.Name:
		return refusals.New(projectOpenCodes[r.Tables.projectModel(r.pool, open.Product)], facts...)
	case r.model == signed.Mono:
		return refusals.New(refusals.ProjectBusy, facts...)
	}
	return nil
}

// hasRoomIn reports whether a holding, which may be nil, has room for the request. Earlier requests in the queue may
// have been offered a place in it (an invitation). They come first, so there must be more room than they need.
func (r *Request) hasRoomIn(open *Holding) bool {
	room := r.Tables.roomIn(r.pool, open, r.holdingRef)
	if room == unlimitedRoom {
		return true
	}
	return room > 0 && room > r.Tables.invitationsBefore(r.pool, r.holdingRef, r.TicketID)
}

// joinHolding lets a request share an open holding. r.reusedLease is a lease that the request replaces, and whose seats
// count as free for it. A lease of the same holding frees no seats, so joinHolding clears r.reusedLease in that case.
func (r *Request) joinHolding(open *Holding) {
	r.joinedHolding = open
	if r.reusedLease != nil && r.reusedLease.HoldingKey() == r.holdingRef.key {
		r.reusedLease = nil
	}
}

// holdingRef says which holding a request belongs to. The zero value means that the request shares no seats.
type holdingRef struct {
	key string
	sharing
	user, machine string
}

// holdingRefOf finds the key of the holding that a request would open or join (rules T1, H1).
func (t *Tables) holdingRefOf(p *Pool, ask *fsmpb.Checkout) holdingRef {
	if ask.Project != "" {
		return holdingRef{key: projectKey(p.Name, ask.Project)}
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
		// Many different machines have this name, and they must not share a seat.
		return holdingRef{}
	}
	// Sessions share only if they ask for the same number of seats.
	ref.key = seatKey(p.Name, ask.Product, ref.user, ref.machine, ask.Count)
	return ref
}

// unlimitedRoom is the room in a holding that takes any number of sessions.
const unlimitedRoom = math.MaxUint64

// roomIn returns how many more sessions a holding takes. The holding may be nil.
func (t *Tables) roomIn(p *Pool, holding *Holding, ref holdingRef) uint64 {
	switch {
	case holding == nil:
		return 0
	case holding.Project != "" && t.projectModel(p, holding.Product) == signed.Mono:
		// Such a project allows only the one session that it already has.
		return 0
	case ref.sessionsPerSeat == 0:
		return unlimitedRoom
	case t.lingeringInHolding(ref.key) != nil:
		// A lingering session was checked in, but keeps the seat for its user. Only a holding's last session lingers,
		// and a new one replaces it, so all places are free.
		return uint64(ref.sessionsPerSeat)
	}
	return uint64(ref.sessionsPerSeat) - min(uint64(ref.sessionsPerSeat), holding.Connections)
}

// machineOf returns the canonical name of a request's machine (rule N1).
func machineOf(ask *fsmpb.Checkout) string { return cmp.Or(ask.Machine, plain.Lower(ask.Client)) }
