package seats

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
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
