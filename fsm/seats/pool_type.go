package seats

import (
	"cmp"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// Pool grants seats of its contracts' products to programs (rules P1 to P7). For example, a pool of size 10 offers cad
// and sim, with a cap of 3 on sim: 10 seats can be in use at once, at most 3 of them for sim. It is immutable.
type Pool struct {
	// Pool is the operator's definition, with defaults filled in and lists sorted.
	*fsmpb.Pool
	// ID is never reused.
	ID uint64
	// Active is the operator's switch. An inactive pool denies checkouts.
	Active bool
	// Ended is set once a command has applied the pool's expiry, ValidUntilMs (rules P3, D4). PoolHasEnded also looks
	// at the clock.
	Ended     bool
	CreatedMs int64
	// Deleting is true while the pool's last leases and tickets are being ended. The pool serves no
	// requests, and is then removed.
	Deleting bool
	// Revision is the number of the audit row that last changed the definition. It only grows, even
	// if the pool is deleted and created again.
	Revision uint64
	// Stock says how much of the size each contract supplies, such as 6 seats from one and 4 from another (rules U1,
	// U2). It is nil for a simple pool: one contract supplies all seats, and they are not priced in units (credits).
	Stock *fsmpb.Stock
	// Monitoring is nil unless the pool is monitored, which means that it mirrors another server (rule O1).
	Monitoring *fsmpb.Watch
	// Oversized is for a pool that is resized automatically to match its contracts. It is true while the pool should
	// shrink, but the seats are still in use.
	Oversized bool
	// privateGroups lists, sorted, the names of user groups that a customer's administrator has put into the
	// definition. These names never refer to a cluster-wide group, only to the customer's own (rule M3).
	privateGroups []string
	// lookup is derived from the definition when the pool is stored.
	lookup poolLookup
	store.Hashed
}

// Message returns the pool's record for snapshots and checksums.
func (p *Pool) Message(*store.Encoder) (store.RecordKind, store.Message) {
	return store.KindPool, p.Proto()
}

// Proto returns the pool as a protobuf record, which shares its memory.
func (p *Pool) Proto() *fsmpb.PoolRecord {
	return &fsmpb.PoolRecord{
		Pool: p.Pool, Id: p.ID, Revision: p.Revision, CreatedMs: p.CreatedMs,
		Active: p.Active, Ended: p.Ended, Deleting: p.Deleting,
		Stock: p.Stock, Watch: p.Monitoring, PrivateGroups: p.privateGroups, Oversized: p.Oversized,
	}
}

// Product returns the pool's product with this name, or nil.
func (p *Pool) Product(name string) *fsmpb.PoolProduct {
	for _, product := range p.Products {
		if product.Name == name {
			return product
		}
	}
	return nil
}

// capOf returns how many seats of one of its products the pool's definition allows.
func (p *Pool) capOf(x *fsmpb.PoolProduct) uint64 { return min(p.Size, cmp.Or(x.Cap, p.Size)) }

// MaxInUse returns how many seats can be in use in the pool: its size, or the sum of its caps if that
// is less (rule P2).
func (p *Pool) MaxInUse() (n uint64) {
	for _, product := range p.Products {
		isUncapped := product.Cap == 0 || p.Monitoring != nil // a monitored server doesn't obey licet's caps
		if isUncapped {
			return p.Size
		}
		n += product.Cap
	}
	return min(n, p.Size)
}

func reservationNamed(product *fsmpb.PoolProduct, name string) *fsmpb.Reservation {
	for _, r := range product.GetReservations() {
		if r.Name == name {
			return r
		}
	}
	return nil
}

// endsMs returns when the pool ends: at its own expiry or with contract c, whichever is earlier (rules C5, P3).
func (p *Pool) endsMs(c *contracts.Contract) int64 {
	if p.ValidUntilMs != 0 {
		return min(p.ValidUntilMs, c.EndsMs())
	}
	return c.EndsMs()
}

// PoolHasEnded reports whether the pool is being deleted, has expired, or all its contracts have ended. It is true from
// that moment, even before a command has set Ended.
func (t *Tables) PoolHasEnded(p *Pool) bool {
	c := t.LastContract(p) // the one that ends last
	return p.Ended || p.Deleting || c.HasEnded(t.Now) || t.Now.WallMs >= p.endsMs(c)
}

// findPool looks up a pool by name. A pool that is being deleted is not found.
func (t *Tables) findPool(name string) (*Pool, *fsmpb.Refusal) {
	if p, ok := t.PoolTable.Get(name); ok && !p.Deleting {
		return p, nil
	}
	// Validate the name first, because the refusal would record it.
	if err := signed.CheckName("pool", name); err != nil {
		return nil, refusals.BadInput(err)
	}
	return nil, refusals.New(refusals.PoolNotFound, "pool", name)
}
