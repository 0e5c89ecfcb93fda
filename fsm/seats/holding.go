package seats

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// Holding has the seats that the sessions of a person, a machine or a person on a machine share (rule H1), or the token
// of a project (rule T1). A key says whose they are. If a contract allows three sessions per seat, Ann's seven sessions
// need three holdings, which the table stores in this order:
//
//	Key()   rowKey()    sessions
//	Ann's   Ann's + 2   1          the last holding
//	Ann's   Ann's + 1   3
//	Ann's   Ann's + 0   3
//
// A session belongs to the key, not to one holding. Only the last holding gains and loses sessions, so the others stay
// full, and the contracts of every holding must allow every session (rule U1). A project has a single holding.
type Holding struct {
	Pool, Product          string
	Project, User, Machine string // either Project is set, or one or both of the others
	Connections            uint64 // the number of sessions
	SinceMs                int64
	seatsPerSession        uint64 // what each session has asked for, or 0 for a project
	Number                 uint64 // its position among the holdings of its key, from 0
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

func projectKey(pool, project string) string { return pool + "\x00" + project }

// seatKey is the key of a person's or machine's holdings. Only sessions that ask for the same count share seats.
func seatKey(pool, product, user, machine string, count uint64) string {
	return pool + "\x01" + product + "\x00" + user + "\x00" + machine + "\x00" + strconv.FormatUint(count, 10) + "\x00"
}

// Key returns the key that the holding shares with its leases (see HoldingKey).
func (x *Holding) Key() string {
	if x.Project != "" {
		return projectKey(x.Pool, x.Project)
	}
	return seatKey(x.Pool, x.Product, x.User, x.Machine, x.seatsPerSession)
}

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
	t.HoldingTable.Rows.Ascend(key, func(row string, holding *Holding) bool { // the last holding sorts first
		if row == key || holding.Project == "" && strings.HasPrefix(row, key) {
			last = holding
		}
		return false
	})
	return last
}

// firstHoldingOf returns the holding of a session's key that is the last to close, or nil while a snapshot is loaded.
func (t *Tables) firstHoldingOf(l *Lease) *Holding {
	rowKey := l.HoldingKey()
	if l.Project() == "" {
		rowKey = holdingRowKey(rowKey, 0)
	}
	first, _ := t.HoldingTable.Get(rowKey)
	return first
}

func (s *State) setHolding(holding *Holding) {
	rowKey := holding.rowKey()
	old, _ := s.HoldingTable.Get(rowKey)
	var reclassified []*Lease
	if holding.Number == 0 && (old == nil || old.Held != holding.Held || old.Product != holding.Product) {
		reclassified = s.sessionsOf(holding.Key(), math.MaxInt)
	}
	for _, l := range reclassified {
		s.indexClass(store.Remove, l)
	}
	s.HoldingTable.Set(&s.Checksum, rowKey, holding)
	for _, l := range reclassified {
		s.indexClass(store.Add, l)
	}
	if old == nil {
		s.indexHolding(store.Add, holding)
	} else {
		s.indexReserver(store.Remove, old.Held, old.reserverKey)
	}
	s.indexReserver(store.Add, holding.Held, holding.reserverKey)
	if old != nil && old.Borrow != 0 {
		s.sharedBorrows.Delete(old.Borrow)
	}
	if holding.Borrow != 0 {
		s.sharedBorrows.Set(holding.Borrow, holding.Key())
	}
}

// RedateHolding stores a holding with another SinceMs, by which its reservation is shown.
func (s *State) RedateHolding(next *Holding) { s.setHolding(next) }

// HoldingsOf returns the holdings of a key, the last one first.
func (t *Tables) HoldingsOf(key string) []*Holding {
	return slices.Collect(store.RowsWhile(t.HoldingTable, key, func(x *Holding) bool { return x.Key() == key }))
}

// addSession creates a lease that shares seats. If it joins no holding, it opens one with the decision's seats.
func (s *State) addSession(d *Decision) *Lease {
	ref := d.holdingRef
	var next *Holding
	if d.joins != nil {
		next = store.Edit(d.joins)
		next.Held.Charge = s.withEarlierRelease(next.Held.Charge, d.Ask)
	} else {
		next = &Holding{
			Pool: d.pool.Name, Product: d.product.Name, Project: d.Ask.Project,
			User: ref.user, Machine: ref.machine, SinceMs: s.Now.WallMs, Held: d.seats,
		}
		if next.Project == "" {
			next.seatsPerSession = d.Ask.Count
		}
		if last := s.Holding(ref.key); last != nil {
			next.Number = last.Number + 1
		}
		s.changeUse(d.pool, next.Product, d.seats.takenDelta())
	}
	next.Connections++
	s.setHolding(next)
	lingering := s.lingeringInHolding(ref.key)
	l := s.addLease(d, SeatCount{})
	if lingering != nil {
		s.EndLease(lingering, causeLingerEnded, ByHolder)
	}
	// Tickets are affected if there is a new holding to join, or less room in an old one. And even a session that takes
	// no seat can move its holding into or out of one of the pool's limits (rule W3).
	affectsTickets := d.joins == nil || ref.sessionsPerSeat != 0 || len(d.pool.Limits) > 0
	if affectsTickets && s.HasRule(rules.TicketsJoinSharedSeats) {
		onlyAdds := d.joins != nil && s.HasRule(rules.CommandsReachFewTickets)
		s.markHolding(d.pool, holdingMark{pool: d.pool.ID, ask: d.Ask, onlyAdds: onlyAdds && ref.sessionsPerSeat == 0})
		s.WakePool(d.pool)
	}
	return l
}

// leaveHolding subtracts a session from a key's newest holding, which may close, and returns the seats that this frees.
func (s *State) leaveHolding(p *Pool, key string) (freed uint64) {
	holding := s.Holding(key)
	if holding.Connections > 1 {
		next := store.Edit(holding)
		next.Connections--
		s.setHolding(next)
		return 0
	}
	s.HoldingTable.Delete(&s.Checksum, holding.rowKey())
	s.indexHolding(store.Remove, holding)
	s.indexReserver(store.Remove, holding.Held, holding.reserverKey)
	if holding.Borrow != 0 {
		s.sharedBorrows.Delete(holding.Borrow)
		return 0
	}
	s.changeUse(p, holding.Product, holding.Held.freedDelta())
	return holding.Held.Count
}

// sessionKey is an entry in Tables.members. Sessions in use sort before the overdue ones.
type sessionKey struct {
	key     string
	overdue bool
	id      uint64
}

func (a sessionKey) less(b sessionKey) bool {
	return cmp.Or(strings.Compare(a.key, b.key), compareFlags(a.overdue, b.overdue), cmp.Compare(a.id, b.id)) < 0
}

// sessionsOf returns up to limit sessions of a key, those in use first.
func (t *Tables) sessionsOf(key string, limit int) []*Lease {
	inHolding := func(k sessionKey) (uint64, bool) { return k.id, k.key == key }
	return lists.UpTo(limit, store.RowsBy(t.LeaseTable, t.members, sessionKey{key: key}, inHolding))
}

// lingeringInHolding returns a holding's lingering lease, or nil. Only a holding's only session can linger.
func (t *Tables) lingeringInHolding(key string) *Lease {
	if first := t.sessionsOf(key, 1); len(first) > 0 && first[0].Lingering {
		return first[0]
	}
	return nil
}

func (t *Tables) sharesWithOthers(l *Lease) bool {
	key := l.HoldingKey()
	return key != "" && len(t.sessionsOf(key, 2)) > 1
}

// session is an optional, immutable part of a Lease: how it shares a seat, and how long its program has been idle.
type session struct {
	// holdingKey and the next four fields are set only if the lease shares a person's or machine's seat.
	holdingKey string
	sharing
	machine     string
	sharedSeats uint64
	// byLogin is true if the key has "ann" for the user "ann@example.com", so that both names share one seat.
	byLogin bool
	Idleness
}

var noSession = new(session)

func (l *Lease) sessionOrNone() *session { return cmp.Or(l.session, noSession) }

// HoldingKey returns a key that is the same for all leases that share seats, or "" if the lease has seats of its own.
func HoldingKey(r *fsmpb.LeaseRecord) string {
	switch {
	case r.Project != "":
		return projectKey(r.Pool, r.Project)
	case r.Seat == "":
		return ""
	case r.Seat == string(signed.SeatMachine):
		return seatKey(r.Pool, r.Product, "", r.Machine, r.Count)
	case r.ByLogin:
		return seatKey(r.Pool, r.Product, person.Login(r.User), r.Machine, r.Count)
	}
	return seatKey(r.Pool, r.Product, r.User, r.Machine, r.Count)
}

// HoldingKey returns the key of the lease's holding, or "" if the lease has seats of its own.
func (l *Lease) HoldingKey() string {
	switch {
	case l.Held.Count > 0:
		return ""
	case l.Project() != "":
		return projectKey(l.Pool, l.Project())
	}
	return l.session.holdingKey
}

// Count returns how many seats the lease has or shares, or 0 for a project's lease.
func (l *Lease) Count() uint64 { return l.Held.seats() + l.sessionOrNone().sharedSeats }

// Ann's editor and her job share a seat, and she borrows it by replacing the editor's lease. The job keeps its own
// lease, and shares the borrow (rule H4). The seat is counted once at all times:
//
//	                        counted for   Holding.Borrow  Holding.Held
//	at first                the holding   0               1 seat
//	she borrows             the borrow    the borrow's id none
//	the borrow ends first   the holding   0               1 seat

// maxBorrowSharers is how many sessions of a seat are compared with a request to borrow it.
const maxBorrowSharers = 64

func (t *Tables) holdingOn(borrow *Lease) *Holding {
	if key, ok := t.sharedBorrows.Get(borrow.ID); ok {
		return t.Holding(key)
	}
	return nil
}

// borrowUnder returns the borrow that a holding's sessions share, or nil. The holding may be nil.
func (t *Tables) borrowUnder(holding *Holding) *Lease {
	if holding == nil || holding.Borrow == 0 {
		return nil
	}
	borrow, _ := t.LeaseTable.Get(holding.Borrow)
	return borrow
}

func (t *Tables) sharesBorrow(l *Lease) bool {
	return l.Held.Count == 0 && t.borrowUnder(t.Holding(l.HoldingKey())) != nil
}

// sharedWith returns the id of the borrow that a session shares. For a borrow, it returns the ids of the sessions that
// share it, if its machine has to count them towards a limit on sessions.
func (t *Tables) sharedWith(p *Pool, l *Lease) []uint64 {
	if t.sharedBorrows.Len() == 0 {
		return nil
	}
	if t.sharesBorrow(l) {
		return []uint64{t.Holding(l.HoldingKey()).Borrow}
	}
	holding := t.holdingOn(l)
	if holding == nil || t.sharingOf(p, l.Product).sessionsPerSeat == 0 {
		return nil
	}
	return lists.Map(t.sessionsOf(holding.Key(), maxBorrowSharers), func(x *Lease) uint64 { return x.ID })
}

// mayShareWith reports whether the other sessions on the seats of the replaced lease l may share the requested borrow.
func (c *Claim) mayShareWith(l *Lease, holding *Holding) bool {
	if c.Ask.BorrowDays == 0 || l.PoolID != c.pool.ID || c.movesBorrow || c.Ask.Count < holding.seatsPerSession {
		return false
	}
	if l.Borrow {
		return true // they share it already
	}
	if holding.Number > 0 {
		return false // the sessions need several seats
	}
	if c.tables.sharingOf(c.pool, l.Product).sessionsPerSeat == 0 && len(c.pool.Limits) == 0 {
		return true
	}
	sessions := c.tables.sessionsOf(holding.Key(), maxBorrowSharers+1)
	return len(sessions) <= maxBorrowSharers && !slices.ContainsFunc(sessions, c.isForOtherHolder)
}

// setSeatsOfHolding gives a holding seats in place of a borrow's, or takes its seats away, and updates all counts.
func (s *State) setSeatsOfHolding(p *Pool, holding *Holding, held SeatCount) {
	change := held.takenDelta().plus(holding.Held.freedDelta()) // one of the two is empty
	s.changeUse(p, holding.Product, change)
	s.setHeldAtNewCost(holdingOccupant(holding), held, change.used)
	s.MarkPoolChanged(p)
	s.markInvitationsStale(p, nil)
}
