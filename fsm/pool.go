package fsm

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// Bounds of a pool, and what it has where nothing is said. Times are in seconds.
const (
	MaxPoolProducts  = 256
	MaxReservations  = 64
	MaxCheckoutDays  = 3650
	MaxQueue         = 10_000
	MinTTL, MaxTTL   = 10, 30 * 24 * 3600
	DefaultTTLMin    = 30
	DefaultTTLMax    = 24 * 3600
	DefaultTTL       = 300
	MaxLinger        = 24 * 3600
	DefaultOfferTTL  = 60
	DefaultTicketTTL = 120
	// MinMailedOffer is for how long offers must be held at least that are told by mail.
	MinMailedOffer = 600
)

// namedAtOnce is how many tickets, leases or users an outcome names at most.
const namedAtOnce = 1000

// Pool is what instances of an application draw seats from, immutable (rules P1 to P7).
type Pool struct {
	// Pool is what the operator said, with defaults filled in and lists sorted.
	*fsmpb.Pool
	// ID is never given twice.
	ID     uint64
	Active bool
	// Ended is set once valid_until has been applied (rules P3, D4).
	Ended     bool
	CreatedMs int64
	// Deleting pools serve nothing, and are gone once what they had out is ended.
	Deleting bool
	// Revision is the number of the write that defined the pool last: it only grows, also where a pool is
	// deleted and another one made of that name.
	Revision uint64
	hashed
}

func (p *Pool) message(*encoder) (recordKind, message) { return 40, p.proto() }

func (p *Pool) proto() *fsmpb.PoolRecord {
	return &fsmpb.PoolRecord{Pool: p.Pool, Active: p.Active, Ended: p.Ended, CreatedMs: p.CreatedMs, Deleting: p.Deleting, Revision: p.Revision, Id: p.ID}
}

// product finds a product of the pool, nil if it has none of that name.
func (p *Pool) product(name string) *fsmpb.PoolProduct {
	for _, x := range p.Products {
		if x.Name == name {
			return x
		}
	}
	return nil
}

func reservationNamed(x *fsmpb.PoolProduct, name string) *fsmpb.Reservation {
	if name == "" {
		return nil
	}
	for _, r := range x.GetReservations() {
		if r.Name == name {
			return r
		}
	}
	return nil
}

// promise is how many seats of a product the pool promises (rule P1).
func (p *Pool) promise(x *fsmpb.PoolProduct) uint64 {
	switch {
	case p.Shared || x == nil:
		return 0
	case x.Cap != 0:
		return min(p.Size, x.Cap)
	}
	return p.Size
}

// endsMs is when the pool's leases end at the latest (rules C5, P3).
func (p *Pool) endsMs(c *Contract) int64 {
	if p.ValidUntilMs != 0 {
		return min(p.ValidUntilMs, c.endsMs())
	}
	return c.endsMs()
}

// over reports whether pool or contract has ended, applied or not.
func (t *tables) over(p *Pool) bool {
	c, _ := t.contracts.get(p.Contract)
	return p.Ended || p.Deleting || c.ended(t.clock) || t.clock.WallMs >= p.endsMs(c)
}

// lane is the first reservation of a product that is for a user, empty if none is (rule P7).
func lane(x *fsmpb.PoolProduct, user string, groups []string) string {
	for _, r := range x.GetReservations() {
		if contains(r.Users, user) || matchDomain(r.Domains, domainOf(user)) {
			return r.Name
		}
		for _, g := range groups {
			if contains(r.Groups, g) {
				return r.Name
			}
		}
	}
	return ""
}

// putPool creates or changes a pool (rules P1 to P7).
func (s *State) putPool(o *fsmpb.Outcome, cmd *fsmpb.PutPool) {
	spec, err := normalPool(cmd.Pool)
	if err != nil {
		o.Refusal = invalid(err)
		return
	}
	old, exists := s.pools.get(spec.Name)
	if o.Refusal = cmp.Or(s.poolRefusal(cmd, spec, old), s.poolShare(old, &Pool{Pool: spec})); o.Refusal != nil {
		return
	}
	next := &Pool{Pool: spec, CreatedMs: s.clock.WallMs, Revision: s.counters.lastWrite + 1}
	if exists {
		next.Active, next.CreatedMs, next.ID = old.Active, old.CreatedMs, old.ID
	} else {
		s.counters.lastPool++
		next.ID = s.counters.lastPool
	}
	next.Ended = next.ValidUntilMs != 0 && s.clock.WallMs >= next.ValidUntilMs
	changed := new(fsmpb.PoolChanged)
	if exists && s.over(old) && !s.over(next) {
		s.endRemains(old, changed)
	}
	s.replacePool(old, next)
	if exists && old.Contract != next.Contract {
		s.moveUse(old.Contract, next)
	}
	s.dropImpossible(next, changed)
	for _, p := range s.sharedQueues(next) {
		// It may promise more than before, and leave them less.
		s.dropImpossible(p, changed)
	}
	s.scheduleContract(next.Contract)
	if exists && old.Contract != next.Contract {
		s.scheduleContract(old.Contract)
	}
	s.poolResult(o, next, changed)
}

// moveUse counts the seats and tickets of a pool for its new contract, and no more for the one before. What the pool promises and shares is counted with its definition.
func (s *State) moveUse(from string, p *Pool) {
	for _, u := range s.use(p).products {
		before, after := edit(s.draw(from, u.product)), edit(s.draw(p.Contract, u.product))
		before.used, after.used = before.used-u.used, after.used+u.used
		s.setDraw(from, u.product, before)
		s.setDraw(p.Contract, u.product, after)
		s.meter(p.Contract, u.product, after.used-u.used)
	}
	s.setQueue(contractPool{from, p.Name}, false)
	s.setQueue(contractPool{p.Contract, p.Name}, s.use(p).waiting > 0)
}

func (s *State) poolRefusal(cmd *fsmpb.PutPool, spec *fsmpb.Pool, old *Pool) *fsmpb.Refusal {
	c, ok := s.contracts.get(spec.Contract)
	switch {
	case !ok:
		return refuse(ContractNotFound, "contract", spec.Contract)
	case old != nil && (cmd.Create || old.Deleting):
		return refuse(PoolExists, "pool", spec.Name, "contract", old.Contract)
	case old == nil && !cmd.Create:
		return refuse(PoolNotFound, "pool", spec.Name)
	case old != nil && cmd.Expected != 0 && cmd.Expected != old.Revision:
		return refuse(PoolChanged, "pool", spec.Name, "revision", old.Revision, "expected", cmd.Expected)
	case old != nil && old.Contract != spec.Contract:
		return s.moveRefusal(c, old, &Pool{Pool: spec})
	case old == nil && c.ended(s.clock):
		return refuse(ContractEnded, "contract", c.Doc.ID, "end", c.Ends().Format(time.RFC3339))
	}
	return s.promiseRefusal(c, old, &Pool{Pool: spec})
}

// moveRefusal sees that a contract can take over a pool with all seats that it has out: nobody loses one (rule P1).
func (s *State) moveRefusal(to *Contract, old, next *Pool) *fsmpb.Refusal {
	if s.meta.Rules == 0 {
		return refuse(PoolExists, "pool", old.Name, "contract", old.Contract)
	}
	if _, refusal := s.startedContract(to.Doc.ID); refusal != nil {
		return refusal
	}
	from, _ := s.contracts.get(old.Contract)
	// What is counted stands in the order in which it began, which a snapshot doesn't keep.
	byName := func(a, b *productUse) int { return strings.Compare(a.product, b.product) }
	for _, u := range slices.SortedFunc(slices.Values(s.use(old).products), byName) {
		line, granted := to.line(u.product)
		switch had := from.Doc.Products[u.product]; {
		case u.used == 0:
		case !granted || had.Model != "" && had.Model != line.Model:
			return refuse(ProductNotGranted, "contract", to.Doc.ID, "product", u.product)
		default:
			taken, most := s.draw(to.Doc.ID, u.product).used, line.Quantity+line.Overdraft
			if taken+u.used > most {
				return refuse(ContractExhausted, "contract", to.Doc.ID, "of", "product", "line", u.product, "product", u.product, "asked", u.used,
					"free", most-min(taken, most), "allocated", taken, "max", most)
			}
		}
	}
	return s.promiseRefusal(to, nil, next)
}

// promiseRefusal sees that the contract bears what a pool promises (rule P1). What shrinks always passes.
func (s *State) promiseRefusal(c *Contract, old, next *Pool) *fsmpb.Refusal {
	for _, x := range next.Products {
		line, granted := c.line(x.Name)
		if !granted && (old == nil || old.product(x.Name) == nil) {
			return refuse(ProductNotGranted, "contract", c.Doc.ID, "product", x.Name)
		}
		had := uint64(0)
		if old != nil {
			had = old.promise(old.product(x.Name))
		}
		wants := next.promise(x)
		if promised := s.draw(c.Doc.ID, x.Name).promised; wants > had && promised-had+wants > line.Quantity {
			others := promised - had
			return refuse(ContractExhausted, "contract", c.Doc.ID, "of", "product", "line", x.Name, "product", x.Name, "asked", wants,
				"free", line.Quantity-min(others, line.Quantity), "allocated", promised, "max", line.Quantity)
		}
	}
	return nil
}

// replacePool puts a pool in place of another, or of none, and carries on what is counted by its definition.
func (s *State) replacePool(old, next *Pool) {
	if old != nil {
		s.unindexPool(old)
	}
	s.setPool(next)
	s.indexPool(next)
}

// setPool is for changes of what is not indexed.
func (s *State) setPool(p *Pool) {
	s.pools.set(&s.digest, p.Name, p)
	u := new(poolUse)
	if old := s.use(p); old != nil {
		u = edit(old)
	}
	u.pool = p
	s.uses.Set(p.ID, u)
}

// indexPool counts what a pool promises and reserves, and what a shared pool has out.
func (t *tables) indexPool(p *Pool) {
	t.poolsOf.keys.Set(contractPool{p.Contract, p.Name})
	if p.ValidUntilMs != 0 && !p.Ended {
		t.due.keys.Set(poolDeadline(p))
	}
	t.countPool(p, 1)
	t.relane(p)
	t.markEnding(p)
}

func (t *tables) unindexPool(p *Pool) {
	t.poolsOf.keys.Delete(contractPool{p.Contract, p.Name})
	t.due.keys.Delete(poolDeadline(p))
	t.ending.Delete(p.Name)
	t.countPool(p, -1)
}

func (t *tables) countPool(p *Pool, sign int64) {
	for _, x := range p.Products {
		d := edit(t.draw(p.Contract, x.Name))
		add(&d.promised, sign*int64(p.promise(x))) //nolint:gosec // G115: a quantity, or a sum of them, is far below 2^63
		t.setDraw(p.Contract, x.Name, d)
		u, own := t.use(p).edit(x.Name)
		unused := unusedSeats(x, own.out)
		if own.unused = unused; sign < 0 {
			own.unused = 0
		}
		add(&u.unused, sign*int64(unused)) //nolint:gosec // G115: a quantity, or a sum of them, is far below 2^63
		t.setUse(u, own)
	}
	if p.Shared {
		for _, u := range t.use(p).products {
			d := edit(t.draw(p.Contract, u.product))
			add(&d.shared, sign*int64(u.used))     //nolint:gosec // G115: a quantity, or a sum of them, is far below 2^63
			add(&d.waiting, sign*int64(u.waiting)) //nolint:gosec // G115: a quantity, or a sum of them, is far below 2^63
			t.setDraw(p.Contract, u.product, d)
		}
	}
}

// endRemains ends what a pool that is over still has, before it comes back: what has ended never
// revives (rule K2). It is all done by one command, but only an end that was not applied yet leaves much to do.
func (s *State) endRemains(p *Pool, changed *fsmpb.PoolChanged) {
	done := new(fsmpb.Expired)
	s.drain(p, done, math.MaxInt)
	for _, id := range done.Leases {
		nameID(&changed.Leases, &changed.LeasesTotal, id)
	}
	for _, id := range append(done.Offers, done.Tickets...) {
		nameID(&changed.Tickets, &changed.TicketsTotal, id)
	}
}

// activatePool lets a pool serve or stops it (rule P6).
func (s *State) activatePool(o *fsmpb.Outcome, cmd *fsmpb.ActivatePool) {
	p, refusal := s.pool(cmd.Pool)
	if refusal != nil {
		o.Refusal = refusal
		return
	}
	changed := new(fsmpb.PoolChanged)
	if p.Active != cmd.Active {
		next := edit(p)
		next.Active = cmd.Active
		s.setPool(next)
		p = next
		if !p.Active {
			s.withdrawOffers(p, changed)
		}
		s.scheduleContract(p.Contract)
	}
	s.poolResult(o, p, changed)
}

// deletePool removes a pool; with seats in use or offered, or tickets waiting, only if forced.
// What is out ends with it: at once, or, where that is much, by the commands that follow.
func (s *State) deletePool(o *fsmpb.Outcome, cmd *fsmpb.DeletePool) {
	p, refusal := s.pool(cmd.Pool)
	if refusal != nil {
		o.Refusal = refusal
		return
	}
	if total := s.use(p); (s.hasLeases(p) || s.hasTickets(p)) && !cmd.Force {
		o.Refusal = refuse(PoolInUse, "pool", p.Name, "used", total.used, "offered", total.offered, "waiting", total.waiting)
		return
	}
	next := edit(p)
	next.Deleting = true
	s.replacePool(p, next)
	done := new(fsmpb.Expired)
	s.drain(next, done, namedAtOnce)
	o.Result = &fsmpb.Outcome_Pool{Pool: &fsmpb.PoolChanged{
		Pool: p.proto(), Deleted: true, Leases: done.Leases, Tickets: append(done.Offers, done.Tickets...),
		LeasesTotal: uint64(len(done.Leases)), TicketsTotal: uint64(len(done.Offers) + len(done.Tickets)),
	}}
}

// drain ends up to limit leases and tickets of a pool that is over, and removes the pool if it is to be deleted.
func (s *State) drain(p *Pool, done *fsmpb.Expired, limit int) {
	for _, t := range s.poolTickets(p, limit) {
		s.removeTicket(p, t)
		if limit--; t.Offered {
			done.Offers = append(done.Offers, t.ID)
		} else {
			done.Tickets = append(done.Tickets, t.ID)
		}
	}
	for _, l := range s.poolLeases(p, limit) {
		s.removeLease(p, l)
		done.Leases = append(done.Leases, l.ID)
	}
	if !s.hasLeases(p) && !s.hasTickets(p) {
		s.ending.Delete(p.Name)
		if p.Deleting {
			s.unindexPool(p)
			s.pools.delete(&s.digest, p.Name)
			s.uses.Delete(p.ID)
			s.paces.delete(&s.digest, p.ID)
		}
	}
	s.scheduleContract(p.Contract)
}

// sharedQueues are the other pools of a pool's contract that are shared and have tickets waiting.
func (t *tables) sharedQueues(of *Pool) (list []*Pool) {
	t.queues.keys.Ascend(contractPool{of.Contract, ""}, func(k contractPool) bool {
		if p, _ := t.pools.get(k.pool); k.contract == of.Contract && k.pool != of.Name && p.Shared {
			list = append(list, p)
		}
		return k.contract == of.Contract
	})
	return list
}

// nameID counts an id, and lists it while the list is short enough.
func nameID(list *[]uint64, total *uint64, id uint64) {
	if *total++; *total <= namedAtOnce {
		*list = append(*list, id)
	}
}

// dropImpossible drops the tickets that the pool, as it is now, could never serve.
func (s *State) dropImpossible(p *Pool, changed *fsmpb.PoolChanged) {
	for _, t := range s.poolTickets(p, MaxQueue) {
		if s.standingRefusal(t) != nil {
			s.removeTicket(p, t)
			nameID(&changed.Tickets, &changed.TicketsTotal, t.ID)
		}
	}
}

// findBarred names the users who have seats and could not get them any more; they keep them
// until they return them. It walks all leases of the pool, and is for dry runs alone.
func (s *State) findBarred(p *Pool, changed *fsmpb.PoolChanged) {
	last := ""
	for _, l := range s.poolLeases(p, math.MaxInt) {
		x := p.product(l.Product)
		if x != nil && barred(p.Restriction, l.User) == "" && barred(x.Restriction, l.User) == "" {
			continue
		}
		nameID(&changed.Leases, &changed.LeasesTotal, l.ID)
		if l.User == last {
			continue
		}
		last = l.User
		if changed.UsersTotal++; changed.UsersTotal <= namedAtOnce {
			changed.Users = append(changed.Users, l.User)
		}
	}
}

func (s *State) poolResult(o *fsmpb.Outcome, p *Pool, changed *fsmpb.PoolChanged) {
	changed.Pool, changed.Use = p.proto(), s.poolUse(p)
	o.Result = &fsmpb.Outcome_Pool{Pool: changed}
}

func (t *tables) pool(name string) (*Pool, *fsmpb.Refusal) {
	if p, ok := t.pools.get(name); ok && !p.Deleting {
		return p, nil
	}
	// Refusals are recorded, so that the name must be one.
	if err := signed.CheckName("pool", name); err != nil {
		return nil, invalid(err)
	}
	return nil, refuse(PoolNotFound, "pool", name)
}

func (t *tables) poolUse(p *Pool) *fsmpb.PoolUse {
	total := t.use(p)
	out := &fsmpb.PoolUse{Used: total.used, Offered: total.offered, Waiting: total.waiting}
	for _, x := range p.Products {
		u := total.of(x.Name)
		out.Products = append(out.Products, &fsmpb.ProductUse{Name: x.Name, Used: u.used, Offered: u.offered, Borrowed: u.borrowed, Waiting: u.waiting})
	}
	return out
}

// contractPool finds the pools of a contract.
type contractPool struct{ contract, pool string }

func (a contractPool) less(b contractPool) bool {
	if a.contract != b.contract {
		return a.contract < b.contract
	}
	return a.pool < b.pool
}

// contractPools are the pools of a contract, by name.
func (t *tables) contractPools(contract string) (list []*Pool) {
	t.poolsOf.keys.Ascend(contractPool{contract, ""}, func(k contractPool) bool {
		if k.contract == contract {
			p, _ := t.pools.get(k.pool)
			list = append(list, p)
		}
		return k.contract == contract
	})
	return list
}

// PoolStatus is a pool with its use.
type PoolStatus struct {
	*Pool
	Use *fsmpb.PoolUse
	// Ends is when its leases end at the latest, Over whether that has been.
	Ends time.Time
	Over bool
}

func (v *View) poolStatus(p *Pool) PoolStatus {
	c, _ := v.contracts.get(p.Contract)
	return PoolStatus{Pool: p, Use: v.poolUse(p), Ends: time.UnixMilli(p.endsMs(c)).UTC(), Over: v.over(p)}
}

// Pool returns a pool by its name, or the refusal that says why there is none.
func (v *View) Pool(name string) (PoolStatus, *fsmpb.Refusal) {
	p, refusal := v.pool(name)
	if refusal != nil {
		return PoolStatus{}, refusal
	}
	return v.poolStatus(p), nil
}

// ContractOfPool is the id of the contract from which a pool's seats come; empty if there is no such pool.
func (v *View) ContractOfPool(name string) string {
	p, refusal := v.pool(name)
	if refusal != nil {
		return ""
	}
	return p.Contract
}

// Pools returns up to limit pools of a contract, or of all if that is empty, whose names come after the given one.
func (v *View) Pools(contract, after string, limit int) []PoolStatus {
	var list []PoolStatus
	if limit <= 0 {
		return nil
	}
	if contract == "" {
		v.pools.rows.Ascend(after, func(name string, p *Pool) bool {
			if name != after {
				list = append(list, v.poolStatus(p))
			}
			return len(list) < limit
		})
		return list
	}
	v.poolsOf.keys.Ascend(contractPool{contract, after}, func(k contractPool) bool {
		if k.contract != contract {
			return false
		}
		if k.pool != after {
			p, _ := v.pools.get(k.pool)
			list = append(list, v.poolStatus(p))
		}
		return len(list) < limit
	})
	return list
}

// ProductStatus is a product of a contract with what follows from its pools.
type ProductStatus struct {
	Name string
	signed.Product
	// Promised is what pools promise (rule P1), Used what they have out.
	Promised, Used uint64
	// Over is by how much Promised passes the quantity (rule C4), Overdrawn by how much Used does (rule P7).
	Over, Overdrawn uint64
}

// Products returns the products of a contract, by name: also those that it does not grant any more while
// pools promise or use them (rule C4).
func (v *View) Products(c *Contract) []ProductStatus {
	names := slices.Sorted(maps.Keys(c.Doc.Products))
	v.draws.keys.Ascend(drawRow{contract: c.Doc.ID}, func(d drawRow) bool {
		if _, granted := c.Doc.Products[d.product]; d.contract == c.Doc.ID && !granted {
			names = append(names, d.product)
		}
		return d.contract == c.Doc.ID
	})
	slices.Sort(names)
	list := make([]ProductStatus, len(names))
	for i, name := range names {
		line, _ := c.line(name)
		d := v.draw(c.Doc.ID, name)
		list[i] = ProductStatus{
			Name: name, Product: line, Promised: d.promised, Used: d.used,
			Over: d.promised - min(d.promised, line.Quantity), Overdrawn: d.used - min(d.used, line.Quantity),
		}
	}
	return list
}
