package seats

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// Holding has the seats that several leases share. A contract can count all programs of a person, of a machine or of a
// person on a machine as one seat (rule H1). The users of a project share one seat too, the project token (rule T1). A
// Holding is immutable.
//
// Each of those leases is a session: one running program. A key says whose seat it shares. If a contract allows three
// sessions per seat, Ann's seven sessions need three holdings, which the table stores in this order:
//
//	Key()   rowKey()    sessions
//	Ann's   Ann's + 2   1          the last holding
//	Ann's   Ann's + 1   3
//	Ann's   Ann's + 0   3
//
// A session belongs to the key, not to one holding. Only the last holding gains and loses sessions, so the others stay
// full. A project has a single holding.
type Holding struct {
	Pool, Product string
	// Project is set for a project. Otherwise User, Machine or both are.
	Project, User, Machine string
	// Connections is the number of sessions in this holding.
	Connections uint64
	SinceMs     int64
	// seatsPerSession is how many seats each session has asked for. It is 0 for a project.
	seatsPerSession uint64
	// Number is the holding's position among those of its key, from 0. The last holding has the highest.
	Number uint64
	// Held is empty while the sessions share the seats of the borrow whose id is in Borrow (rule H4).
	Held   SeatCount
	Borrow uint64
	store.Hashed
}

// Message implements store.Row.
func (x *Holding) Message(*store.Encoder) (store.RecordKind, store.Message) {
	return store.KindProject, x.Proto()
}

// Proto converts the holding for an outcome or snapshot. Despite its name, a ProjectRecord stores any kind of holding.
func (x *Holding) Proto() *fsmpb.ProjectRecord {
	return &fsmpb.ProjectRecord{
		Pool:        x.Pool,
		Project:     x.Project,
		Product:     x.Product,
		Connections: x.Connections,
		SinceMs:     x.SinceMs,
		Reserved:    x.Held.reserved,
		Reservation: x.Held.reservation,
		User:        x.User,
		Machine:     x.Machine,
		Count:       x.seatsPerSession,
		Number:      x.Number,
		Charge:      x.Held.Charge,
		Borrow:      x.Borrow,
	}
}

func holdingFromProto(r *fsmpb.ProjectRecord) *Holding {
	x := &Holding{
		Pool: r.Pool, Project: r.Project, Product: r.Product, Connections: r.Connections, SinceMs: r.SinceMs,
		User: r.User, Machine: r.Machine, seatsPerSession: r.Count, Number: r.Number, Borrow: r.Borrow,
	}
	if x.Borrow == 0 {
		x.Held = newSeatCount(max(r.Count, 1), r.Reserved, r.Reservation, r.Charge)
	}
	return x
}

// projectKey is the key of a project's holding. A pool's projects sort before its other holdings.
func projectKey(pool, project string) string { return pool + "\x00" + project }

// seatKey is the key of a person's or machine's holdings. Sessions share seats only if they ask for the same
// number of seats, so count is part of the key.
func seatKey(pool, product, user, machine string, count uint64) string {
	return fmt.Sprintf("%s\x01%s\x00%s\x00%s\x00%d\x00", pool, product, user, machine, count)
}

// Key returns the key that the holding shares with its leases (see HoldingKey).
func (x *Holding) Key() string {
	if x.Project != "" {
		return projectKey(x.Pool, x.Project)
	}
	return seatKey(x.Pool, x.Product, x.User, x.Machine, x.seatsPerSession)
}

// rowKey returns the holding's key in the table. The last holding of a key comes first.
func (x *Holding) rowKey() string {
	if x.Project != "" {
		return x.Key()
	}
	return holdingRowKey(x.Key(), x.Number)
}

// holdingRowKey returns the table key of a person's or machine's holding. Higher numbers sort first.
func holdingRowKey(key string, number uint64) string {
	return fmt.Sprintf("%s%016x", key, math.MaxUint64-number)
}

// Holding returns the last holding of a key, or nil if none is open.
func (t *Tables) Holding(key string) (last *Holding) {
	// The last holding sorts first, so only the first row at or after the key can be the one.
	t.HoldingTable.Rows.Ascend(key, func(row string, holding *Holding) bool {
		// A project's row key is the key itself. Other row keys are the key followed by a number.
		isNumberedRow := holding.Project == "" && strings.HasPrefix(row, key)
		if row == key || isNumberedRow {
			last = holding
		}
		return false
	})
	return last
}

func (s *State) setHolding(holding *Holding) {
	old := s.HoldingTable.Set(&s.Checksum, holding.rowKey(), holding)
	if old == nil && holding.Project != "" {
		s.OpenProjects++
	}
	if old != nil && old.Borrow != 0 {
		s.sharedBorrows.Delete(old.Borrow)
	}
	if holding.Borrow != 0 {
		s.sharedBorrows.Set(holding.Borrow, holding.Key())
	}
}

// The functions below matter in pools with several contracts (MoreContracts). Each seat is charged to the contract that
// supplies it (Held.Charge), and contracts differ in what they allow.
//
// For example, contract A covers the program's releases up to 2024, and B covers all. If Ann's holding is charged to A,
// her 2025 program can't join it, and needs a seat of B. A session belongs to no particular holding of its key, so
// every holding's contracts must allow every session (rules H1, U1). mayJoinHolding checks a new session against the
// existing seats, and chargeAllowsSessions checks new seats against the existing sessions.

// HoldingsOf returns the holdings of a key, the last one first.
func (t *Tables) HoldingsOf(key string) []*Holding {
	return slices.Collect(store.RowsWhile(t.HoldingTable, key, func(x *Holding) bool { return x.Key() == key }))
}

// mayJoinHolding reports whether the contracts of an open holding let a request share its seats. open may be nil.
func (t *Tables) mayJoinHolding(p *Pool, open *Holding, ask *fsmpb.Checkout) bool {
	if borrow := t.borrowUnder(open); borrow != nil {
		return t.mayJoinBorrow(p, borrow, ask)
	}
	switch {
	case open == nil || len(p.MoreContracts) == 0:
		return true
	case open.Project != "" || !t.HasRule(rules.SessionsFitTheirSeats):
		// Ann can take another seat if she can't join, but a project has only one token, so its user would be denied. A
		// project therefore checks only the program's version and the contracts' ends. Other holdings get here only
		// when old log entries are replayed.
		return t.releaseRefusal(p, open, ask) == nil
	}
	return !slices.ContainsFunc(t.HoldingsOf(open.Key()), func(holding *Holding) bool {
		return !t.chargeAllows(p, holding.Held, ask)
	})
}

// chargeAllowsSessions reports whether the contracts of newSeats would grant every session of mover, the holding or
// single lease that would move to those seats. In the example: could Ann's running sessions all use the seat of B?
func (t *Tables) chargeAllowsSessions(p *Pool, newSeats SeatCount, mover occupant) bool {
	if len(p.MoreContracts) == 0 {
		return true
	}
	if mover.lease != nil {
		sharers := t.holdingOn(mover.lease)
		if sharers != nil && !t.chargeAllowsSessions(p, newSeats, holdingOccupant(sharers)) {
			return false
		}
	}
	// Check every lease, because the one with the newest release need not be the hardest to satisfy. An older program
	// may depend on a signed proof of its license, which not every contract can give.
	for _, l := range t.leasesOf(mover) {
		// Rebuild the checkout request of this session alone.
		ask := t.requestOf(occupant{product: mover.product, held: mover.held, lease: l})
		if !t.chargeAllows(p, newSeats, ask) {
			return false
		}
	}
	return true
}

// releaseRefusal checks a program's release, meaning its version, before the program joins a holding. It denies Ann's
// 2025 program a seat of A. It also denies joining a holding that has ended with one of its contracts.
func (t *Tables) releaseRefusal(p *Pool, holding *Holding, ask *fsmpb.Checkout) *fsmpb.Refusal {
	for _, c := range t.contractsOfCharge(p, holding.Held.Charge) {
		if c.HasEnded(t.Now) && !t.isMovable(holdingOccupant(holding)) {
			// The holding can't move to another contract, because all its sessions have been ended. It remains only
			// because an isolated node may still keep their programs running (rule S4).
			return c.EndedRefusal()
		}
		r := &Request{Tables: t, Ask: ask, contract: c}
		if refusal := r.checkRelease(); refusal != nil {
			return refusal
		}
	}
	return nil
}

// This part adds, removes and lists sessions, which are leases that share a seat. A Holding is such a seat, and a key
// says whose it is, such as a person's or a project's. If a seat allows three sessions and Ann runs four programs, her
// key has two holdings:
//
//	Number  Connections (sessions)  Held
//	0       3                       1 seat of contract A
//	1       1                       1 seat of contract B
//
// A session belongs to the key, and the holdings only count sessions. Only the newest holding, s.Holding(key), gains
// and loses any. So whichever program Ann closes, holding 1 closes and frees its seat.
//
// A queued request (a ticket) that could share a holding gets an invitation to join it, so these changes can affect the
// queue.

// addSession creates a lease that shares seats. If it joins no holding, it opens one with the given
// seats.
func (s *State) addSession(r *Request, held SeatCount) *Lease {
	var next *Holding
	if r.joinedHolding != nil {
		next = store.Edit(r.joinedHolding)
		// Today, joining leaves the seats unchanged. This branch only replays old log entries, for which the holding
		// recorded the newest software release date among its sessions.
		if !s.HasRule(rules.SessionsFitTheirSeats) {
			next.Held = next.Held.withRelease(r.Ask.ReleasedMs)
		}
	} else {
		next = s.newHoldingFor(r, held)
		s.changeUse(r.pool, next.Product, held.takenDelta())
	}
	next.Connections++
	s.setHolding(next)
	lingering := s.lingeringInHolding(r.holdingRef.key)
	l := s.addLease(r, SeatCount{}) // the holding has the seats, so the lease has none
	if lingering != nil {
		s.EndLease(lingering, causeLingerEnded, ByHolder)
	}
	// Waiting tickets are affected if there is a new holding to join, or less room in an old one. And even a session
	// that takes no seat can move its holding into or out of one of the pool's limits (rule W3).
	affectsTickets := r.joinedHolding == nil || r.holdingRef.sessionsPerSeat != 0 || len(r.pool.Limits) > 0
	if s.HasRule(rules.TicketsJoinSharedSeats) && affectsTickets {
		s.markInvitationsStale(r.pool, r.Ask)
		s.WakePool(r.pool)
	}
	return l
}

// newHoldingFor returns the next holding of a request's key, with the given seats and no sessions yet.
func (s *State) newHoldingFor(r *Request, held SeatCount) *Holding {
	holding := &Holding{
		Pool: r.pool.Name, Product: r.product.Name, Project: r.Ask.Project,
		User: r.holdingRef.user, Machine: r.holdingRef.machine, SinceMs: s.Now.WallMs, Held: held,
	}
	if holding.Project == "" {
		holding.seatsPerSession = r.Ask.Count
	}
	if last := s.Holding(r.holdingRef.key); last != nil {
		holding.Number = last.Number + 1
	}
	return holding
}

// preferFreeingEndedSeats runs before a lease is removed, and endSharingSession afterwards. Suppose that contract A has
// ended when Ann closes a program. She should lose A's seat and keep B's, but only the newest holding can close. So her
// two holdings first swap their seats.
func (s *State) preferFreeingEndedSeats(p *Pool, l *Lease) {
	s.chooseSeatsOfNewestHolding(p, l.HoldingKey(), true)
}

// endSharingSession takes a removed lease out of its holding, and records the lease's end.
func (s *State) endSharingSession(p *Pool, l *Lease, cause fsmpb.SeatCause) {
	freed := s.leaveHolding(p, l.HoldingKey())
	// The newest holding may have stayed open with the ended contract's seat. Its contract decides until when all of
	// the key's sessions may run, so swap a seat of a running contract back in.
	s.chooseSeatsOfNewestHolding(p, l.HoldingKey(), false)
	s.recordLease(LeaseEnded, cause, l, -int64(freed)) //nolint:gosec // G115: a quantity is far below 2^63
	s.markInvitationsOfLease(p, l, freed)
}

// leaveHolding subtracts a session from a key's newest holding, and closes the holding if that leaves it empty. It
// returns how many seats that frees.
func (s *State) leaveHolding(p *Pool, key string) (freed uint64) {
	holding := s.Holding(key)
	if holding.Connections > 1 {
		next := store.Edit(holding)
		next.Connections--
		s.setHolding(next)
		return 0
	}
	s.HoldingTable.Delete(&s.Checksum, holding.rowKey())
	if holding.Borrow != 0 {
		s.sharedBorrows.Delete(holding.Borrow)
		return 0
	}
	if holding.Project != "" {
		// setHolding counted the project when it opened.
		s.OpenProjects--
	}
	s.changeUse(p, holding.Product, holding.Held.freedDelta())
	return holding.Held.Count
}

// sessionKey is an entry in Tables.members, the index of each key's sessions. Those in use sort before the overdue
// ones, which have been idle for too long.
type sessionKey struct {
	key     string
	overdue bool
	id      uint64
}

func (a sessionKey) less(b sessionKey) bool {
	if a.key != b.key {
		return a.key < b.key
	}
	if a.overdue != b.overdue {
		return b.overdue
	}
	return a.id < b.id
}

// sessionsOf returns up to limit sessions of a key, those in use first.
func (t *Tables) sessionsOf(key string, limit int) []*Lease {
	inHolding := func(k sessionKey) (uint64, bool) { return k.id, k.key == key }
	return lists.UpTo(limit, store.RowsBy(t.LeaseTable, t.members, sessionKey{key: key}, inHolding))
}

// lingeringInHolding returns a holding's lingering lease, which was checked in but still keeps the seat, or nil. A
// session lingers only if it was the holding's only one, and a new session replaces it.
func (t *Tables) lingeringInHolding(key string) *Lease {
	if first := t.sessionsOf(key, 1); len(first) > 0 && first[0].Lingering {
		return first[0]
	}
	return nil
}

// sharesWithOthers reports whether a lease's key has other sessions too.
func (t *Tables) sharesWithOthers(l *Lease) bool {
	key := l.HoldingKey()
	return key != "" && len(t.sessionsOf(key, 2)) > 1
}

// Ann opens a program three times. If the product is licensed per person, her three leases share one seat. The seat
// then belongs to a Holding, which the leases find by a key. This file has what a lease stores about that sharing.
//
//	the lease                             its number of seats   the key of its Holding
//	has seats of its own                  Lease.Held            none
//	shares a person's or machine's seat   session.sharedSeats   stored in session.holdingKey
//	shares a project's seat               0                     computed from the pool and project
//
// A lease has two forms: a Lease in memory, and a LeaseRecord for storage. Each form has a HoldingKey function.

// session is an optional, immutable part of a Lease. It combines two unrelated things that few leases need: how the
// lease shares a person's or machine's seat, and how long its program has been idle.
type session struct {
	// holdingKey and the next four fields are set only if the lease shares a person's or machine's seat.
	holdingKey string
	// sharing has kind, which says whose leases share a seat, and sessionsPerSeat, how many may (0 for any number).
	sharing
	machine     string
	sharedSeats uint64
	// byLogin is true if the key has "ann" for the user "ann@example.com", so that both names share one seat.
	byLogin bool
	// Idleness has the idle time (seconds), whether that is too long for the pool (overdue), and whether the lease was
	// therefore not extended (Warned).
	Idleness
}

// newSharingSession returns the session for a request that shares a person's or machine's seat.
func (r *Request) newSharingSession() *session {
	ref := &r.holdingRef
	return &session{
		holdingKey:  ref.key,
		sharing:     ref.sharing,
		machine:     ref.machine,
		sharedSeats: r.Ask.Count,
		byLogin:     ref.user != "" && ref.user != r.Ask.User,
	}
}

// fillRecord adds the session's fields to the record of its lease. The record's Seat is the kind of sharing.
func (x *session) fillRecord(r *fsmpb.LeaseRecord) {
	if x.holdingKey != "" {
		r.Seat = string(x.kind)
		r.Sessions = x.sessionsPerSeat
		r.Machine = x.machine
		r.Count = x.sharedSeats
		r.ByLogin = x.byLogin
	}
	r.Idle = x.seconds
	r.Overdue = x.overdue
	r.Warned = x.Warned
}

// sessionFromProto returns nil for a lease that needs no session.
func sessionFromProto(r *fsmpb.LeaseRecord) *session {
	if r.Seat == "" && r.Idle == 0 {
		return nil
	}
	result := &session{Idleness: Idleness{seconds: r.Idle, overdue: r.Overdue, Warned: r.Warned}}
	if r.Seat != "" {
		result.holdingKey = HoldingKey(r)
		result.sharing = sharing{kind: signed.SeatKind(r.Seat), sessionsPerSeat: r.Sessions}
		result.machine = r.Machine
		result.sharedSeats = r.Count
		result.byLogin = r.ByLogin
	}
	return result
}

// HoldingKey returns a key that is the same for all leases that share seats, or "" if the lease has seats of its own.
// Leases share only if they ask for the same number of seats, so the count is part of the key.
func HoldingKey(r *fsmpb.LeaseRecord) string {
	switch {
	case r.Project != "":
		return projectKey(r.Pool, r.Project)
	case r.Seat == "":
		return ""
	case r.Seat == string(signed.SeatMachine):
		return seatKey(r.Pool, r.Product, "", r.Machine, r.Count)
	case r.ByLogin:
		return seatKey(r.Pool, r.Product, LoginOf(r.User), r.Machine, r.Count)
	}
	return seatKey(r.Pool, r.Product, r.User, r.Machine, r.Count)
}

// HoldingKey returns the key of the lease's holding, or "" if the lease has seats of its own.
func (l *Lease) HoldingKey() string {
	switch {
	case l.Held.Count > 0:
		return ""
	case l.Project != "":
		return projectKey(l.Pool, l.Project)
	}
	return l.session.holdingKey
}

// Count returns how many seats the lease has or shares, or 0 for a project's lease. Held.Count is in units, of which a
// seat may cost several, and Held.seats converts it to seats.
func (l *Lease) Count() uint64 {
	if l.session == nil {
		return l.Held.seats()
	}
	return l.Held.seats() + l.session.sharedSeats // a lease either has seats or shares them, so one of these is 0
}
