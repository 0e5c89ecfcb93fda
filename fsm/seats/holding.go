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
