package seats

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// This file creates, changes and deletes pools. A pool "promises" its seats, which keeps them from the contract's other
// pools, unless it is a shared pool. A "following" pool adjusts its size to what the customer has bought. The method
// Follows is unrelated: it reports whether the cluster has adopted a change to the state machine's rules.

// Limits and defaults for a pool. Times are in seconds.
const (
	MaxPoolProducts  = 256
	MaxReservations  = 64
	MaxCheckoutDays  = 3650
	MaxQueue         = 10_000
	DefaultTTLMin    = 30
	DefaultTTLMax    = 24 * 3600
	DefaultTTL       = 300
	MaxLinger        = 24 * 3600
	DefaultOfferTTL  = 60
	DefaultTicketTTL = 120
	// MinMailedOffer is the shortest offer time for a pool that announces offers by e-mail.
	MinMailedOffer = 600
)

// Pool grants seats of a contract's products to programs (rules P1 to P7). It is immutable.
type Pool struct {
	// Pool is the operator's definition, with defaults filled in and lists sorted.
	*fsmpb.Pool
	// ID is never reused.
	ID     uint64
	Active bool
	// Ended is set once the end at valid_until has been applied (rules P3, D4).
	Ended     bool
	CreatedMs int64
	// Deleting is true while the pool's last leases and tickets are being ended. The pool serves no
	// requests, and is then removed.
	Deleting bool
	// Revision is the number of the audit row that last changed the definition. It only grows, even
	// if the pool is deleted and created again.
	Revision uint64
	// Stock divides the pool's size among its contracts.
	// It is nil for a pool with one contract and no units (rules U1, U2).
	Stock *fsmpb.Stock
	// Monitoring is nil unless the pool is monitored, which means that it mirrors another server (rule O1).
	Monitoring *fsmpb.Watch
	// Oversized is true while a following pool's size includes seats that are in use, but no longer granted.
	Oversized bool
	// privateGroups are the groups that the pool's customer has named, sorted (rule M3).
	privateGroups []string
	// names is derived from the definition when the pool is stored.
	names poolNames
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
		if product.Cap == 0 || p.Monitoring != nil {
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

// endsMs returns the latest time at which the pool's leases end (rules C5, P3).
func (p *Pool) endsMs(c *contracts.Contract) int64 {
	if p.ValidUntilMs != 0 {
		return min(p.ValidUntilMs, c.EndsMs())
	}
	return c.EndsMs()
}

// PoolHasEnded reports whether the pool is being deleted, or it or its contract has ended. It does not
// wait for an Expire command.
func (t *Tables) PoolHasEnded(p *Pool) bool {
	c := t.LastContract(p)
	return p.Ended || p.Deleting || c.HasEnded(t.Now) || t.Now.WallMs >= p.endsMs(c)
}

// putPool creates or changes a pool (rules P1 to P7).
func (s *State) putPool(o *fsmpb.Outcome, cmd *fsmpb.PutPool) {
	if serveQueues := s.definePool(o, cmd); serveQueues != nil {
		serveQueues()
	}
}

// definePool stores a pool's definition, or refuses it and returns nil. serveQueues adjusts the queues and completes
// the outcome. It is a separate step so that a batch can define all its pools before any of them offers seats.
func (s *State) definePool(o *fsmpb.Outcome, cmd *fsmpb.PutPool) (serveQueues func()) {
	spec, err := NormalPool(s.withFollowedSize(cmd.Pool))
	if err != nil {
		o.Refusal = refusals.BadInput(err)
		return nil
	}
	Unreserve(spec, func(user string) bool { return s.BlockedIn(spec, user) })
	old, exists := s.PoolTable.Get(spec.Name)
	next := &Pool{Pool: spec, CreatedMs: s.Now.WallMs, Revision: s.Counters.LastWrite + 1}
	if exists {
		next.Active = old.Active
		next.CreatedMs = old.CreatedMs
		next.ID = old.ID
		next.Monitoring = old.Monitoring
	}
	o.Refusal = s.poolRefusal(cmd, old, next)
	if o.Refusal != nil {
		return nil
	}
	o.Refusal = cmp.Or(s.termsRefusal(old, &Pool{Pool: spec}), s.poolChangeBorrowRefusal(old, spec),
		s.standbyRefusal(old, next))
	if o.Refusal != nil {
		return nil
	}
	s.ResolveTrust(spec, old)
	if !exists {
		s.Counters.LastPool++
		next.ID = s.Counters.LastPool
		s.claimPoolName(next)
	}
	next.Ended = next.ValidUntilMs != 0 && s.Now.WallMs >= next.ValidUntilMs
	changed := new(fsmpb.PoolChanged)
	s.storeCheckedPool(old, next, changed)
	return func() {
		s.DropImpossibleTickets(next, changed)
		for _, p := range s.sharedQueues(next) {
			// The pool may now promise more seats, which leaves fewer for the shared pools.
			s.DropImpossibleTickets(p, changed)
		}
		s.WakeContracts(next.Contracts()...)
		if exists {
			s.WakeContracts(old.Contracts()...)
		}
		o.Result = s.poolResult(next, changed)
	}
}

// storeCheckedPool replaces old, which is nil for a new pool, and marks the following pools that may need resizing.
func (s *State) storeCheckedPool(old, next *Pool, changed *fsmpb.PoolChanged) {
	if old != nil && s.PoolHasEnded(old) && !s.PoolHasEnded(next) {
		s.DrainFully(old, changed)
	}
	s.ReplacePool(old, next)
	// This can't fail, because checkAndAssignStock has already done it on a copy.
	_ = s.leaveContracts(old, next)
	s.markPooled(next)
	if old != nil {
		s.markNeighbours(old)
	}
	if next.GetFollow() {
		s.MarkFollowers(FollowMark{Contract: next.Contract})
	}
}

// markPooled records in each of a pool's contracts that it has had a pool.
func (s *State) markPooled(p *Pool) {
	for _, c := range s.ContractsOfPool(p) {
		if !c.Pooled && c.Own == nil && s.Follows(rules.CustomersHaveRecords) {
			next := store.Edit(c)
			next.Pooled = true
			s.contracts().SetContract(next)
		}
	}
}

// moveUse moves the seats of a pool without a stock from its old contract to its new one.
func (s *State) moveUse(from string, p *Pool) {
	for _, counts := range s.UseOf(p).Products {
		source := store.Edit(s.ContractDraw(from, counts.Product))
		target := store.Edit(s.ContractDraw(p.Contract, counts.Product))
		source.Used -= counts.Used
		target.Used += counts.Used
		source.standby -= counts.standby
		target.standby += counts.standby
		s.setDraw(from, counts.Product, source)
		s.setDraw(p.Contract, counts.Product, target)
		// The last argument of meterUse is the number of seats that were in use before the move.
		s.meterUse(p.Contract, counts.Product, target.inUse()-counts.InUse())
		if s.Follows(rules.MetersHaveDetails) {
			s.meterUse(from, counts.Product, source.inUse()+counts.InUse())
		}
	}
}

// poolRefusal checks a pool's new definition, and gives next its stock if it needs one.
func (s *State) poolRefusal(cmd *fsmpb.PutPool, old, next *Pool) *fsmpb.Refusal {
	spec := next.Pool
	c, ok := s.ContractTable.Get(spec.Contract)
	switch {
	case !ok:
		return refusals.New(refusals.ContractNotFound, "contract", spec.Contract)
	case old != nil && (cmd.Create || old.Deleting):
		return s.existsRefusal(old)
	case old == nil && !cmd.Create:
		return refusals.New(refusals.PoolNotFound, "pool", spec.Name)
	case old != nil && cmd.Expected != 0 && cmd.Expected != old.Revision:
		return refusals.New(refusals.PoolChanged, "pool", spec.Name, "revision", old.Revision, "expected", cmd.Expected)
	}
	if refusal := cmp.Or(s.resolveFollow(cmd.Pool, old, next), s.ownerRefusal(old, next)); refusal != nil {
		return refusal
	}
	return s.supplyRefusal(c, old, next)
}

// existsRefusal refuses to create a pool that exists. It reveals nothing about another customer's pool.
func (s *State) existsRefusal(p *Pool) *fsmpb.Refusal {
	switch customer := s.Command.GetCustomer(); {
	case customer != "" && customer != s.CustomerOf(p.Contract):
		return PoolNameTaken(p.Name)
	case p.Deleting && contracts.IsOwn(p.Contract) && s.Follows(rules.ResourcesAwaitHolders):
		return refusals.New(refusals.PoolExists, "pool", p.Name, "contract", p.Contract, "stopping", s.UseOf(p).Used)
	}
	return refusals.New(refusals.PoolExists, "pool", p.Name, "contract", p.Contract)
}

// supplyRefusal checks that the contracts can give what a pool asks of them. c is the first one.
func (s *State) supplyRefusal(c *contracts.Contract, old, next *Pool) *fsmpb.Refusal {
	switch {
	case old != nil && contracts.VendorOf(old.Contract) != c.Vendor:
		// Another vendor's products are different ones, even if their names are the same (rule V2).
		return refusals.New(refusals.VendorDiffers, "pool", old.Name, "contract", c.Key())
	case old != nil && (old.Stock != nil || s.changesValues(old, c)):
		// Seats in use may have to move one by one, for example to get the new contract's custom values.
		return s.checkAndAssignStock(old, next)
	case s.NeedsStock(old, next):
		return s.checkAndAssignStock(old, next)
	case old != nil && old.Contract != next.Contract:
		return cmp.Or(s.moveRefusal(c, old, next), s.poolQuotaRefusal(old, next))
	case old == nil && c.HasEnded(s.Now):
		return c.EndedRefusal()
	}
	return cmp.Or(s.promiseRefusal(c, old, next), s.poolQuotaRefusal(old, next))
}

// moveRefusal checks that another contract can take over a pool with all its seats in use, so that
// nobody loses a seat (rule P1).
func (s *State) moveRefusal(to *contracts.Contract, old, next *Pool) *fsmpb.Refusal {
	if s.Meta.Rules == 0 {
		// Under the original rules, a pool can't change its contract.
		return refusals.New(refusals.PoolExists, "pool", old.Name, "contract", old.Contract)
	}
	if _, refusal := s.contracts().StartedContract(to.Key()); refusal != nil {
		return refusal
	}
	from, _ := s.ContractTable.Get(old.Contract)
	// Sort by name. The list is in order of first use, and that order differs after loading a
	// snapshot.
	byName := func(a, b *productUse) int { return strings.Compare(a.Product, b.Product) }
	for _, counts := range slices.SortedFunc(slices.Values(s.UseOf(old).Products), byName) {
		if counts.Used == 0 {
			continue
		}
		line, granted := to.ProductLine(counts.Product)
		oldModel := from.Doc.Products[counts.Product].Model
		modelDiffers := oldModel != "" && oldModel != line.Model
		if !granted || modelDiffers {
			return refusals.New(refusals.ProductNotGranted, "contract", to.Key(), "product", counts.Product)
		}
		taken := s.ContractDraw(to.Key(), counts.Product).Used
		limit := line.Quantity + line.Overdraft
		if taken+counts.Used > limit {
			return refusals.New(refusals.ContractExhausted, "contract", to.Key(),
				"of", "product", "line", counts.Product, "product", counts.Product,
				"asked", counts.Used, "free", contracts.Excess(limit, taken), "allocated", taken, "max", limit)
		}
	}
	return cmp.Or(s.promiseRefusal(to, nil, next), s.takeoverRefusal(to, from, old))
}

// takeoverRefusal checks that a contract would grant each request that has seats in a pool.
func (t *Tables) takeoverRefusal(to, from *contracts.Contract, p *Pool) *fsmpb.Refusal {
	if !t.Follows(rules.SeatsMoveAsRequests) {
		return nil
	}
	inUse := func(product string) *fsmpb.Refusal {
		used := t.UseOf(p).ofProduct(product).Used
		return refusals.New(refusals.ContractInUse, "pool", p.Name, "contract", from.Key(), "line", product,
			"used", used)
	}
	anyContract := func(*contracts.Contract) bool { return true }
	for _, occ := range t.occupants(p, anyContract) {
		granted := t.wouldGrant(to, to, t.requestOf(occ))
		if !granted || !occ.endsBy(to.EndsMs()) || !canTakeOver(to, from, occ.product, "") {
			return inUse(occ.product)
		}
	}
	if l := t.borrowWithoutRoom(p, to); l != nil {
		return inUse(l.Product)
	}
	return nil
}

// promiseRefusal checks that the contract covers the seats that a pool promises (rule P1). A
// reduction always passes.
func (s *State) promiseRefusal(c *contracts.Contract, old, next *Pool) *fsmpb.Refusal {
	for _, product := range next.Products {
		line, granted := c.ProductLine(product.Name)
		if !granted && (old == nil || old.Product(product.Name) == nil) {
			return refusals.New(refusals.ProductNotGranted, "contract", c.Key(), "product", product.Name)
		}
		had := old.PromiseIn(c.Key(), product.Name)
		wants := next.PromiseIn(c.Key(), product.Name)
		promised := s.ContractDraw(c.Key(), product.Name).promised
		byOthers := promised - had
		if wants > had && byOthers+wants > line.Quantity {
			return refusals.New(refusals.ContractExhausted, "contract", c.Key(),
				"of", "product", "line", product.Name, "product", product.Name, "asked", wants,
				"free", contracts.Excess(line.Quantity, byOthers), "allocated", promised, "max", line.Quantity)
		}
	}
	return nil
}

// DrainFully ends all remaining leases and tickets of an ended pool before the pool is extended, so
// that none of them becomes valid again (rule K2). It has no limit, but Expire has usually drained
// most of the pool already.
func (s *State) DrainFully(p *Pool, changed *fsmpb.PoolChanged) {
	done := new(fsmpb.Expired)
	withdrawn := s.DrainPool(p, done, math.MaxInt)
	for _, id := range append(done.Leases, withdrawn...) {
		reportID(&changed.Leases, &changed.LeasesTotal, id)
	}
	for _, id := range append(done.Offers, done.Tickets...) {
		reportID(&changed.Tickets, &changed.TicketsTotal, id)
	}
}

// ActivatePool activates or deactivates a pool (rule P6).
func (s *State) ActivatePool(cmd *fsmpb.ActivatePool) (fsmpb.Result, *fsmpb.Refusal) {
	p, refusal := s.pool(cmd.Pool)
	if refusal != nil {
		return nil, refusal
	}
	changed := new(fsmpb.PoolChanged)
	if p.Active != cmd.Active {
		p = store.Edit(p)
		p.Active = cmd.Active
		s.SetPool(p)
		if !p.Active {
			s.withdrawOffers(p, changed)
		}
		s.markHolding(p, nil)
		s.WakeContracts(p.Contracts()...)
	}
	return s.poolResult(p, changed), nil
}

// DeletePool removes a pool. It needs Force if the pool has leases or tickets. It ends up to
// base.NamedAtOnce of them at once, and later Expire commands end the rest.
func (s *State) DeletePool(cmd *fsmpb.DeletePool) (fsmpb.Result, *fsmpb.Refusal) {
	p, refusal := s.pool(cmd.Pool)
	if refusal == nil && p.GetFixed() && !s.contracts().SentByOperator() {
		refusal = refusals.New(refusals.PoolFixed, "pool", p.Name)
	}
	if refusal != nil {
		return nil, refusal
	}
	if (s.hasLeases(p) || s.HasTickets(p)) && !cmd.Force {
		total := s.UseOf(p)
		used := total.InUse()
		if used == 0 {
			used = total.Used // this includes standby seats
		}
		facts := []any{"pool", p.Name, "used", used, "offered", total.Offered, "waiting", total.Waiting}
		if p.Monitoring != nil {
			facts = append(facts, "server", p.Monitoring.Server)
		}
		return nil, refusals.New(refusals.PoolInUse, facts...)
	}
	// Even Force can't end a borrow that may not be returned early. The end time 0 is before that of every borrow.
	if refusal := s.borrowsRefusal(p, 0); refusal != nil {
		return nil, refusal
	}
	next := store.Edit(p)
	next.Deleting = true
	s.ReplacePool(p, next)
	done := new(fsmpb.Expired)
	withdrawn := s.DrainPool(next, done, base.NamedAtOnce)
	done.Leases = append(done.Leases, withdrawn...)
	return &fsmpb.Outcome_Pool{Pool: &fsmpb.PoolChanged{
		Pool: p.Proto(), Deleted: true, Leases: done.Leases, Tickets: append(done.Offers, done.Tickets...),
		LeasesTotal: uint64(len(done.Leases)), TicketsTotal: uint64(len(done.Offers) + len(done.Tickets)),
	}}, nil
}

// DrainPool ends up to limit tickets and leases of an ended pool. It removes a Deleting pool once that is empty. A
// lease whose program may still be running is only withdrawn, and keeps its seats for now. DrainPool returns the ids of
// those leases (rules S4, V8).
func (s *State) DrainPool(p *Pool, done *fsmpb.Expired, limit int) (withdrawn []uint64) {
	for _, ticket := range s.PoolTickets(p, limit) {
		limit--
		ended := s.rejectTicket(p, ticket, CausePoolEnded)
		switch {
		case !ended:
			// The ticket keeps waiting in other pools.
		case ticket.Offered:
			done.Offers = append(done.Offers, ticket.ID)
		default:
			done.Tickets = append(done.Tickets, ticket.ID)
		}
	}
	leases := s.PoolLeases(p, limit)
	if !s.Follows(rules.PoolsDrainByAge) {
		// Earlier rules end the same number of leases, but in the order of their users.
		leases = s.leasesByUser(p)[:len(leases)]
	}
	for _, l := range leases {
		if l.isDrained(p) {
			continue
		}
		freed := s.recallLease(p, l, done)
		if !freed && l.Standby() == nil {
			withdrawn = append(withdrawn, l.ID)
		}
	}
	if !s.needsDraining(p) {
		s.EndingPools.Delete(p.Name)
		if p.Deleting && !s.hasLeases(p) {
			s.removeDrainedPool(p)
		}
	}
	s.WakeContracts(p.Contracts()...)
	s.dropOwnContract(p)
	return withdrawn
}

// removeDrainedPool removes an empty pool from all tables and indexes.
func (s *State) removeDrainedPool(p *Pool) {
	s.MarkContractsChanged(p.Contracts()...)
	s.unindexPool(p)
	s.markNeighbours(p)
	s.retirePoolName(p)
	s.PoolTable.Delete(&s.Checksum, p.Name)
	s.PoolUses.Delete(p.ID)
	s.PaceTable.Delete(&s.Checksum, p.ID)
	s.SetSighting(p, nil)
}

// sharedQueues returns the other pools of the same contracts that have waiting tickets, and can use
// seats that nobody promises.
func (t *Tables) sharedQueues(changed *Pool) (list []*Pool) {
	unaffected := func(p *Pool) bool { return p.ID == changed.ID || !p.Shared && p.Stock == nil }
	for _, key := range changed.Contracts() {
		list = append(list, slices.DeleteFunc(t.queuesOf(key), unaffected)...)
	}
	return list
}

// reportID counts an id, and also lists it until the list has base.NamedAtOnce entries.
func reportID(list *[]uint64, total *uint64, id uint64) {
	*total++
	if *total <= base.NamedAtOnce {
		*list = append(*list, id)
	}
}

// DropImpossibleTickets drops the tickets that the changed pool could never serve.
func (s *State) DropImpossibleTickets(p *Pool, changed *fsmpb.PoolChanged) {
	// Offers come on top of queue_limit, so a pool can have more than MaxQueue tickets. Earlier
	// rules stop there, and all nodes must drop the same tickets.
	limit := math.MaxInt
	if !s.Follows(rules.PoolChangesCheckAllTickets) {
		limit = MaxQueue
	}
	s.withdrawDisallowedOffers(p)
	s.WithdrawOffersWithoutSeat(p)
	for _, ticket := range s.PoolTickets(p, limit) {
		if s.ticketRefusal(p, ticket) == nil {
			continue
		}
		ended := s.rejectTicket(p, ticket, causeImpossible)
		if ended {
			reportID(&changed.Tickets, &changed.TicketsTotal, ticket.ID)
		}
	}
	s.markHolding(p, nil)
}

// FindExcludedHolders lists the users who hold seats but could not check them out again. They keep those
// seats until they check them in. It scans all leases of the pool, so only dry runs use it.
func (s *State) FindExcludedHolders(p *Pool, changed *fsmpb.PoolChanged) {
	previousUser := ""
	for _, l := range s.leasesByUser(p) {
		product := p.Product(l.Product)
		holder := s.HolderOf(p, l)
		if l.IsExternal() || l.Standby() != nil {
			continue
		}
		if product != nil && holder.ExcludedBy(p.Restriction) == "" && holder.ExcludedBy(product.Restriction) == "" {
			continue
		}
		reportID(&changed.Leases, &changed.LeasesTotal, l.ID)
		if l.User == previousUser {
			continue
		}
		previousUser = l.User
		changed.UsersTotal++
		if changed.UsersTotal <= base.NamedAtOnce {
			changed.Users = append(changed.Users, l.User)
		}
	}
}

func (s *State) poolResult(p *Pool, changed *fsmpb.PoolChanged) fsmpb.Result {
	changed.Pool = p.Proto()
	changed.Use = s.poolUse(p)
	return &fsmpb.Outcome_Pool{Pool: changed}
}

// pool looks up a pool by name. A pool that is being deleted is not found.
func (t *Tables) pool(name string) (*Pool, *fsmpb.Refusal) {
	if p, ok := t.PoolTable.Get(name); ok && !p.Deleting {
		return p, nil
	}
	// Validate the name first, because the refusal would record it.
	if err := signed.CheckName("pool", name); err != nil {
		return nil, refusals.BadInput(err)
	}
	return nil, refusals.New(refusals.PoolNotFound, "pool", name)
}

func (t *Tables) poolUse(p *Pool) *fsmpb.PoolUse {
	total := t.UseOf(p)
	out := &fsmpb.PoolUse{Used: total.InUse(), Offered: total.Offered, Waiting: total.Waiting}
	for _, product := range p.Products {
		counts := total.ofProduct(product.Name)
		out.Products = append(out.Products, &fsmpb.ProductUse{
			Name: product.Name, Used: counts.InUse(),
			Offered: counts.Offered, Borrowed: counts.borrowed, Waiting: counts.Waiting,
		})
	}
	return out
}
