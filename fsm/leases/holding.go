package leases

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// Holding has the seats that the sessions of a person, a machine or a person on a machine share (rule H1), or the token
// of a project (rule T1). A key says whose they are. If a contract allows three sessions per seat, Ann's seven sessions
// need three holdings, which the table stores in this order:
//
//	Key()   RowKey()    sessions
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
	SeatsPerSession        uint64 // what each session has asked for, or 0 for a project
	Number                 uint64 // its position among the holdings of its key, from 0
	// Held is empty while the sessions share the seats of the borrow whose id is in Borrow (rule H4).
	Held   pools.SeatCount
	Borrow uint64
	store.Hashed
}

// Message implements store.Row.
func (x *Holding) Message(*store.Encoder) store.Message { return x.Proto() }

// Proto converts the holding for an outcome or snapshot. Despite its name, a ProjectRecord stores any kind of holding.
func (x *Holding) Proto() *fsmpb.ProjectRecord {
	return &fsmpb.ProjectRecord{
		Pool:        x.Pool,
		Project:     x.Project,
		Product:     x.Product,
		Connections: x.Connections,
		SinceMs:     x.SinceMs,
		Reserved:    x.Held.Reserved,
		Reservation: x.Held.Reservation,
		User:        x.User,
		Machine:     x.Machine,
		Count:       x.SeatsPerSession,
		Number:      x.Number,
		Charge:      x.Held.Charge,
		Borrow:      x.Borrow,
	}
}

// HoldingFromRecord reads a holding from a snapshot. Its pool and any borrow that it shares must be loaded already.
func (t *Tables) HoldingFromRecord(r *fsmpb.ProjectRecord) (*Holding, error) {
	if _, err := t.PoolOfRecord("project", r.Project, r.Pool); err != nil {
		return nil, err
	}
	x := &Holding{
		Pool: r.Pool, Project: r.Project, Product: r.Product, Connections: r.Connections, SinceMs: r.SinceMs,
		User: r.User, Machine: r.Machine, SeatsPerSession: r.Count, Number: r.Number, Borrow: r.Borrow,
	}
	if x.Borrow == 0 {
		x.Held = pools.NewSeatCount(max(r.Count, 1), r.Reserved, r.Reservation, r.Charge)
	} else if t.BorrowUnder(x) == nil {
		return nil, store.Damaged(fmt.Errorf("a seat of pool %s shares an unknown lease %d", x.Pool, x.Borrow))
	}
	return x, nil
}

// ProjectKey is the key of a project's holding.
func ProjectKey(pool, project string) string { return pool + "\x00" + project }

// seatKey is the key of a person's or machine's holdings. Only sessions that ask for the same count share seats.
func seatKey(pool, product, user, machine string, count uint64) string {
	return pool + "\x01" + product + "\x00" + user + "\x00" + machine + "\x00" + strconv.FormatUint(count, 10) + "\x00"
}

// Key returns the key that the holding shares with its leases (see HoldingKey).
func (x *Holding) Key() string {
	if x.Project != "" {
		return ProjectKey(x.Pool, x.Project)
	}
	return seatKey(x.Pool, x.Product, x.User, x.Machine, x.SeatsPerSession)
}

// RowKey returns the holding's key in holdingTable.
func (x *Holding) RowKey() string {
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
	t.holdingTable.Rows.Ascend(key, func(row string, holding *Holding) bool { // the last holding sorts first
		if row == key || holding.Project == "" && strings.HasPrefix(row, key) {
			last = holding
		}
		return false
	})
	return last
}

// FirstHoldingOf returns the holding of a session's key that is the last to close, or nil while a snapshot is loaded.
func (t *Tables) FirstHoldingOf(l *Lease) *Holding {
	rowKey := l.HoldingKey()
	if l.Project() == "" {
		rowKey = holdingRowKey(rowKey, 0)
	}
	return t.holdingTable.Row(rowKey)
}

// StoreHolding is this package's part of seats.State.PutHolding.
func (s *State) StoreHolding(old, next *Holding) {
	s.reclassify(s.SessionsAffected(old, next), func() {
		if old != nil {
			s.indexHolding(store.Remove, old)
		}
		if next == nil {
			s.DeleteRow(&s.holdingTable, old.RowKey())
		} else {
			s.SetRow(&s.holdingTable, next.RowKey(), next)
			s.indexHolding(store.Add, next)
		}
	})
}

// SessionsAffected returns the sessions that count with other seats once next has replaced old. All sessions of a key
// count with the seats of its first holding.
func (t *Tables) SessionsAffected(old, next *Holding) []*Lease {
	if next == nil || next.Number > 0 || old != nil && old.Held == next.Held && old.Product == next.Product {
		return nil
	}
	return t.SessionsOf(next.Key(), math.MaxInt)
}

func (s *State) indexHolding(d store.Direction, x *Holding) {
	if x.Project != "" {
		s.openProjects += int(d)
		s.UpdateIndex(&s.projectPools, d, store.OwnedName{Owner: x.Project, Name: x.Pool})
	}
	s.indexReserver(d, x.Held, x.reserverKey)
	if x.Borrow != 0 {
		s.SetOrDelete(d == store.Add, &s.sharedBorrows, x.Borrow, x.Key())
	}
}

// ProjectCount returns the number of open projects.
func (t *Tables) ProjectCount() int { return t.openProjects }

// PoolsWithProject returns the pools in which a project of a name is open, sorted by name.
func (t *Tables) PoolsWithProject(name string) []*pools.Pool {
	return lists.Map(store.NamesOwnedBy(t.projectPools, name), t.PoolDefinition)
}

// HoldingsOf returns the holdings of a key, the last one first.
func (t *Tables) HoldingsOf(key string) []*Holding {
	return slices.Collect(store.RowsWhile(t.holdingTable, key, func(x *Holding) bool { return x.Key() == key }))
}

// sessionKey is an entry in Tables.members. Sessions in use sort before the overdue ones.
type sessionKey struct {
	key     string
	overdue bool
	id      uint64
}

func (a sessionKey) less(b sessionKey) bool {
	return cmp.Or(strings.Compare(a.key, b.key), lists.CompareFlags(a.overdue, b.overdue), cmp.Compare(a.id, b.id)) < 0
}

// SessionsOf returns up to limit sessions of a key, those in use first.
func (t *Tables) SessionsOf(key string, limit int) []*Lease {
	inHolding := func(k sessionKey) (uint64, bool) { return k.id, k.key == key }
	return lists.UpTo(limit, store.RowsBy(t.leaseTable, t.members, sessionKey{key: key}, inHolding))
}

// LingeringInHolding returns a holding's lingering lease, or nil. Only a holding's only session can linger.
func (t *Tables) LingeringInHolding(key string) *Lease {
	if first := t.SessionsOf(key, 1); len(first) > 0 && first[0].Lingering {
		return first[0]
	}
	return nil
}

// SharesWithOthers reports whether a lease's holding has other sessions.
func (t *Tables) SharesWithOthers(l *Lease) bool {
	key := l.HoldingKey()
	return key != "" && len(t.SessionsOf(key, 2)) > 1
}

// Session is an optional, immutable part of a Lease: how it shares a seat, and how long its program has been idle.
type Session struct {
	// HoldingKey and the next four fields are set only if the lease shares a person's or machine's seat.
	HoldingKey string
	pools.Sharing
	Machine     string
	SharedSeats uint64
	// ByLogin is true if the key has "ann" for the user "ann@example.com", so that both names share one seat.
	ByLogin bool
	Idleness
}

var noSession = new(Session)

func (l *Lease) sessionOrNone() *Session { return cmp.Or(l.Session, noSession) }

// HoldingKey returns a key that is the same for all leases that share seats, or "" if the lease has seats of its own.
func HoldingKey(r *fsmpb.LeaseRecord) string {
	switch {
	case r.Project != "":
		return ProjectKey(r.Pool, r.Project)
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
		return ProjectKey(l.Pool, l.Project())
	}
	return l.Session.HoldingKey
}

// Count returns how many seats the lease has or shares, or 0 for a project's lease.
func (l *Lease) Count() uint64 { return l.Held.Seats() + l.sessionOrNone().SharedSeats }

// Ann's editor and her job share a seat, and she borrows it by replacing the editor's lease. The job keeps its own
// lease, and shares the borrow (rule H4). The seat is counted once at all times:
//
//	                        counted for   Holding.Borrow  Holding.Held
//	at first                the holding   0               1 seat
//	she borrows             the borrow    the borrow's id none
//	the borrow ends first   the holding   0               1 seat

// MaxBorrowSharers is how many sessions of a seat are compared with a request to borrow it.
const MaxBorrowSharers = 64

// HoldingOn returns the holding that shares a borrow, or nil.
func (t *Tables) HoldingOn(borrow *Lease) *Holding {
	if key, ok := t.sharedBorrows.Get(borrow.ID); ok {
		return t.Holding(key)
	}
	return nil
}

// BorrowUnder returns the borrow that a holding's sessions share, or nil. The holding may be nil.
func (t *Tables) BorrowUnder(holding *Holding) *Lease {
	if holding == nil || holding.Borrow == 0 {
		return nil
	}
	return t.leaseTable.Row(holding.Borrow)
}

// SharesBorrow reports whether a session has the seats of a borrow.
func (t *Tables) SharesBorrow(l *Lease) bool {
	return l.Held.Count == 0 && t.BorrowUnder(t.Holding(l.HoldingKey())) != nil
}

// sharedWith returns the id of the borrow that a session shares. For a borrow, it returns the ids of the sessions that
// share it, if its machine has to count them towards a limit on sessions.
func (t *Tables) sharedWith(p *pools.Pool, l *Lease) []uint64 {
	if t.sharedBorrows.Len() == 0 {
		return nil
	}
	if t.SharesBorrow(l) {
		return []uint64{t.Holding(l.HoldingKey()).Borrow}
	}
	holding := t.HoldingOn(l)
	if holding == nil || t.SharingOf(p, l.Product).SessionsPerSeat == 0 {
		return nil
	}
	return lists.Map(t.SessionsOf(holding.Key(), MaxBorrowSharers), func(x *Lease) uint64 { return x.ID })
}

// HoldingRef says which holding a request belongs to. It is zero if the request shares no seats.
type HoldingRef struct {
	Key string
	pools.Sharing
	User, Machine string
	Place         uint64
}

// HoldingRefOf finds the key of the holding that a request would open or join (rules T1, H1).
func (t *Tables) HoldingRefOf(p *pools.Pool, ask *fsmpb.Checkout) HoldingRef {
	if ask.Project != "" {
		return HoldingRef{Key: ProjectKey(p.Name, ask.Project), Place: PlaceOf(ask.Project, "", "", 0)}
	}
	ref := HoldingRef{Sharing: t.SharingOf(p, ask.Product)}
	// With SeatSession, each session takes its own seat. So does a borrow, because it outlasts all sessions, and nobody
	// can count those that use it offline.
	if ref.Kind == signed.SeatSession || ask.BorrowDays > 0 {
		return HoldingRef{}
	}
	if ref.Kind != signed.SeatMachine {
		ref.User = t.PersonIn(p, ask.User)
	}
	if ref.Kind != signed.SeatPerson {
		ref.Machine = pools.MachineOf(ask)
	}
	if ref.Machine == "localhost" {
		return HoldingRef{} // many different machines have this name, and they must not share a seat
	}
	ref.Key = seatKey(p.Name, ask.Product, ref.User, ref.Machine, ask.Count)
	ref.Place = PlaceOf(ask.Product, ref.User, ref.Machine, ask.Count)
	return ref
}

// HoldingRef says which holding a lease belongs to.
func (l *Lease) HoldingRef() HoldingRef {
	return HoldingRef{Key: l.HoldingKey(), Sharing: l.sessionOrNone().Sharing}
}

// UnlimitedRoom is the room of a holding that takes any number of sessions.
const UnlimitedRoom = math.MaxUint64

// RoomIn returns how many more sessions a holding takes. The holding may be nil.
func (t *Tables) RoomIn(p *pools.Pool, holding *Holding, ref HoldingRef) uint64 {
	switch {
	case holding == nil:
		return 0
	case holding.Project != "" && t.ProjectModel(p, holding.Product) == signed.Mono:
		return 0 // it allows only the one session that it already has
	case ref.SessionsPerSeat == 0:
		return UnlimitedRoom
	case t.LingeringInHolding(ref.Key) != nil:
		return uint64(ref.SessionsPerSeat) // a new session replaces the lingering one
	}
	return contracts.Excess(uint64(ref.SessionsPerSeat), holding.Connections)
}

// PlaceOf returns the hash under which indexes list a holding and the tickets that might join it. Different holdings
// can have the same place. A project has its name in place of the product.
func PlaceOf(product, user, machine string, count uint64) uint64 {
	return store.Hash64(product+"\x00"+person.Login(user)+"\x00"+machine) + count
}

// Place is PlaceOf for the holding.
func (x *Holding) Place() uint64 {
	return PlaceOf(cmp.Or(x.Project, x.Product), x.User, x.Machine, x.SeatsPerSession)
}

// ProjectRefusal returns a refusal that describes an open project.
func (x *Holding) ProjectRefusal(code refusals.Code) *fsmpb.Refusal {
	return refusals.New(code, "project", x.Project, "pool", x.Pool, "product", x.Product, "connections", x.Connections)
}

// ShownProject returns a project's record for a response, with the reservation that its token is in at present.
func (t *Tables) ShownProject(x *Holding) *fsmpb.ProjectRecord {
	record := x.Proto()
	record.Reserved, record.Reservation = t.ShownReservation(t.PoolDefinition(x.Pool), x.Product, x.Held, x.reserverKey)
	return record
}

// Projects returns up to limit open projects of a pool whose names come after the given one.
func (t *Tables) Projects(pool, after string, limit int) []*Holding {
	ofPool := func(x *Holding) bool { return x.Pool == pool && x.Project != "" }
	from := ProjectKey(pool, after) + "\x00" // the smallest key after that project's
	return lists.UpTo(limit, store.RowsWhile(t.holdingTable, from, ofPool))
}

// HoldingLapsed reports whether a holding has seats of a contract that has ended.
func (t *Tables) HoldingLapsed(p *pools.Pool, x *Holding) bool {
	return slices.ContainsFunc(t.ContractsOfCharge(p, t.seatsOfHolding(x).Charge), t.ContractHasEnded)
}
