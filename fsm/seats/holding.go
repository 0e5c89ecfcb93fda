package seats

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// Holding has the seats that several leases share: a project's token, or the seat of a person, a
// machine or a person on a machine (rules T1, H1). It is immutable.
//
// The leases are called sessions, and a key says whose seat they share. If the sessions per seat are limited, one key
// can have several holdings: with three sessions per seat, a person's seven sessions need three holdings. A session
// belongs to the key, not to one holding. Only the last holding gains and loses sessions, so the others stay full.
type Holding struct {
	Pool, Product string
	// Project is set for a project. Otherwise User, Machine or both are.
	Project, User, Machine string
	// Connections is the number of sessions in this holding.
	Connections uint64
	SinceMs     int64
	// seatsPerSession is 0 for a project.
	seatsPerSession uint64
	// Number is the holding's position among those of its key, from 0. The last holding has the highest.
	Number uint64
	Held   SeatCount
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
	}
}

func holdingFromProto(r *fsmpb.ProjectRecord) *Holding {
	return &Holding{
		Pool: r.Pool, Project: r.Project, Product: r.Product, Connections: r.Connections, SinceMs: r.SinceMs,
		User: r.User, Machine: r.Machine, seatsPerSession: r.Count, Number: r.Number,
		Held: newSeatCount(max(r.Count, 1), r.Reserved, r.Reservation, r.Charge),
	}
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
}

// session holds data that few leases need: how they share a seat, and how long they have been idle. It
// is immutable.
type session struct {
	// holdingKey is empty for a project, and for a lease with seats of its own; the next four fields are then empty,
	// too.
	holdingKey string
	sharing
	machine     string
	sharedSeats uint64
	// byLogin is true if the key has the user's login (see LoginOf) instead of their whole name.
	byLogin bool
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

// HoldingKey returns a key that is the same for all leases that share seats, or "" if the lease has
// seats of its own.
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

// Count returns how many seats the lease has or shares. It is 0 for a project's connection.
func (l *Lease) Count() uint64 {
	if l.session == nil {
		return l.Held.seats()
	}
	return l.Held.seats() + l.session.sharedSeats // a lease either has seats or shares them, so one of these is 0
}

// machineOf returns the canonical name of a request's machine (rule N1).
func machineOf(ask *fsmpb.Checkout) string { return cmp.Or(ask.Machine, plain.Lower(ask.Client)) }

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
		// The only session has been checked in, and makes way for the next one.
		return uint64(ref.sessionsPerSeat)
	}
	return uint64(ref.sessionsPerSeat) - min(uint64(ref.sessionsPerSeat), holding.Connections)
}

// checkHolding finds the holding that a request joins, and records it in the request. It denies the request only if a
// project's token allows no other connection (rules T2, T3, T4).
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

// hasRoomIn reports whether a holding, which may be nil, has room for the request. Queued tickets that were invited
// to join the holding come first, so there must be more room than they need.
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

// addSession creates a lease that shares seats. If it joins no holding, it opens one with the given
// seats.
func (s *State) addSession(r *Request, held SeatCount) *Lease {
	var next *Holding
	if r.joinedHolding != nil {
		next = store.Edit(r.joinedHolding)
		if !s.Follows(rules.SessionsFitTheirSeats) {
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
		s.RemoveLease(r.pool, lingering, causeLingerEnded)
	}
	// Waiting tickets are affected if there is a new holding to join, or less room in an old one. And even a session
	// that takes no seat can move its holding into or out of one of the pool's limits (rule W3).
	affectsTickets := r.joinedHolding == nil || r.holdingRef.sessionsPerSeat != 0 || len(r.pool.Limits) > 0
	if s.Follows(rules.TicketsJoinSharedSeats) && affectsTickets {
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

// preferFreeingEndedSeats prepares for the removal of a lease that may share seats. Only the last holding of a key can
// close, so it moves any seats of an ended contract there.
func (s *State) preferFreeingEndedSeats(p *Pool, l *Lease) {
	const endedContractLast = true
	s.chooseSeatsOfNewestHolding(p, l.HoldingKey(), endedContractLast)
}

// endSharingSession takes a removed lease out of its holding, and records the lease's end.
func (s *State) endSharingSession(p *Pool, l *Lease, cause fsmpb.SeatCause) {
	freed := s.leaveHolding(p, l.HoldingKey())
	// The last holding decides until when the remaining sessions may run, so give it a running contract again.
	const endedContractLast = false
	s.chooseSeatsOfNewestHolding(p, l.HoldingKey(), endedContractLast)
	s.recordLease(LeaseEnded, cause, l, -int64(freed)) //nolint:gosec // G115: a quantity is far below 2^63
	s.markInvitationsOfLease(p, l, freed)
}

// leaveHolding takes a lease out of its holding, and returns how many seats that frees.
func (s *State) leaveHolding(p *Pool, key string) (freed uint64) {
	holding := s.Holding(key)
	if holding.Connections > 1 {
		next := store.Edit(holding)
		next.Connections--
		s.setHolding(next)
		return 0
	}
	s.HoldingTable.Delete(&s.Checksum, holding.rowKey())
	if holding.Project != "" {
		s.OpenProjects--
	}
	s.changeUse(p, holding.Product, holding.Held.freedDelta())
	return holding.Held.Count
}

// sessionKey is the index key for the leases of a holding. Those in use sort before the overdue ones, which have been
// idle for too long.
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

// sessionsOf returns up to limit leases of a holding, those in use first.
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

// sharesWithOthers reports whether other leases belong to the same holding.
func (t *Tables) sharesWithOthers(l *Lease) bool {
	key := l.HoldingKey()
	return key != "" && len(t.sessionsOf(key, 2)) > 1
}

// The functions below matter in pools with several contracts (MoreContracts). A session belongs to no particular
// holding of its key. So every holding must be charged to contracts that would grant all of the key's sessions, and
// all holdings must cost the same (rules H1, U1).

// HoldingsOf returns the holdings of a key, the last one first.
func (t *Tables) HoldingsOf(key string) []*Holding {
	return slices.Collect(store.RowsWhile(t.HoldingTable, key, func(x *Holding) bool { return x.Key() == key }))
}

// mayJoinHolding reports whether the contracts of an open holding let a request share its seats. open may be nil.
func (t *Tables) mayJoinHolding(p *Pool, open *Holding, ask *fsmpb.Checkout) bool {
	switch {
	case open == nil || len(p.MoreContracts) == 0:
		return true
	case open.Project != "" || !t.Follows(rules.SessionsFitTheirSeats):
		return t.releaseRefusal(p, open, ask) == nil
	}
	return !slices.ContainsFunc(t.HoldingsOf(open.Key()), func(holding *Holding) bool {
		return !t.chargeAllows(p, holding.Held, ask)
	})
}

// chargeAllowsSessions reports whether the contracts of the seats in held would grant every lease of occ. An occupant
// is anything that has seats, such as a holding.
func (t *Tables) chargeAllowsSessions(p *Pool, held SeatCount, occ occupant) bool {
	if len(p.MoreContracts) == 0 {
		return true
	}
	// Checking only the newest software release among the leases would not do. If no contract can give the vendor's
	// proof of license for that release, it passes without one, although an older release may still need its proof.
	for _, l := range t.leasesOf(occ) {
		ask := t.requestOf(occupant{product: occ.product, held: occ.held, lease: l})
		if !t.chargeAllows(p, held, ask) {
			return false
		}
	}
	return true
}

// releaseRefusal denies a request for a software release that the contracts of a holding don't cover.
func (t *Tables) releaseRefusal(p *Pool, holding *Holding, ask *fsmpb.Checkout) *fsmpb.Refusal {
	for _, c := range t.contractsOfCharge(p, holding.Held.Charge) {
		if c.HasEnded(t.Now) && !t.isMovable(holdingOccupant(holding)) {
			// The holding's sessions have ended with the contract. It remains only until their nodes confirm the end.
			return c.EndedRefusal()
		}
		r := &Request{Tables: t, Ask: ask, contract: c}
		if refusal := r.checkRelease(); refusal != nil {
			return refusal
		}
	}
	return nil
}

// placeSession decides what a session does with the seats that it was given, if its key has a holding already. There
// are three outcomes:
//   - It sets r.joinedHolding, and the session joins that holding.
//   - It clears r.holdingRef, and the session keeps the seats to itself.
//   - It leaves r as it is, and the session opens another holding.
func (s *State) placeSession(r *Request, held SeatCount) {
	p := r.pool
	open := s.Holding(r.holdingRef.key)
	if open == nil {
		return
	}
	hasRoom := s.roomIn(p, open, r.holdingRef) > 0
	mayJoin := s.mayJoinHolding(p, open, r.Ask)
	occ := holdingOccupant(open)
	switch {
	case hasRoom && mayJoin:
		// Join even if the room was kept for an invited ticket: the queue gets the seats in held instead. Only the last
		// holding gains sessions, so opening another one would leave this room unused for good (rule H3).
		r.joinedHolding = open
		return
	case !s.Follows(rules.SessionsFitTheirSeats):
		// Earlier rules always open another holding.
		return
	case !s.chargeAllowsSessions(p, held, occ):
		// The new seats would not suit the other sessions.
		r.holdingRef = holdingRef{}
		return
	}
	isOnlyHolding := open.Number == 0
	if hasRoom && isOnlyHolding {
		// Try to swap the holding's seats for the new ones, which suit all sessions, so that the person needs only one.
		if swapped := s.tryRecharge(p, occ, held); swapped {
			r.joinedHolding = s.Holding(r.holdingRef.key)
			return
		}
	}
	// All holdings of a key must suit all its sessions, and cost the same.
	if !mayJoin || held.Count != open.Held.Count {
		r.holdingRef = holdingRef{}
	}
}

// withRelease returns x with the software release date of a joining session, if that is the newest so far. Only
// earlier rules use it.
func (x SeatCount) withRelease(releasedMs int64) SeatCount {
	if x.Charge != nil && x.Charge.ReleasedMs < releasedMs {
		x.Charge = store.Clone(x.Charge)
		x.Charge.ReleasedMs = releasedMs
	}
	return x
}
