package seats

import (
	"slices"
	"strings"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// A scan includes only the tickets that can hold a request back, or get the seats that it frees (rule Q10). Those are
// the tickets for the same product, in the request's pool and in the pools that compete for its contracts. Other
// products matter only in a pool that is crowded, or that counts units.

// scanQueues starts a scan for a product of a pool, or for all its waiting products if product is empty.
func (t *Tables) scanQueues(p *Pool, product string) *queueScan {
	scan := &queueScan{tables: t}
	scan.add(p, product)
	scan.sortHeads()
	return scan
}

// scanForAllProducts returns one scan that suits each product of a pool, or nil if a scan for each is less work.
func (t *Tables) scanForAllProducts(p *Pool) *queueScan {
	if !t.countsSeats(p) && t.TicketTable.Len() > 0 {
		return t.scanQueues(p, "")
	}
	if !t.isCrowded(p) {
		return nil
	}
	scan := &queueScan{tables: t}
	for _, product := range p.Products {
		scan.add(p, product.Name)
	}
	scan.sortHeads()
	return scan
}

// countsSeats reports whether each seat of a pool weighs 1, and comes from its own product's line.
func (t *Tables) countsSeats(p *Pool) bool {
	return p.Stock.GetUnits() == "" && t.HasRule(rules.CommandsReachFewTickets)
}

// isCrowded reports whether a ticket may be holding back all products of a pool, because it lacks room in the pool as a
// whole, or has expired.
func (t *Tables) isCrowded(p *Pool) bool {
	use := t.UseOf(p)
	if use.Waiting == 0 {
		return false
	}
	next, _ := t.LeaseDue.Keys.Min()
	return use.Used+use.freeReserved+t.largestTicket(p) > t.sizeInService(p) || next.Ms <= t.Now.LeaseMs()
}

// standsAlone reports whether a scan for a product would have only the pool's own tickets for that product.
func (t *Tables) standsAlone(p *Pool, product string) bool {
	return t.countsSeats(p) && !t.isCrowded(p) && len(t.rivalsFor(p, product)) == 0
}

// hasNothingToOffer reports whether a scan for a product would find no tickets, or only some that wait for its cap. The
// latter is the usual state of a long queue, and only a check-in ends it.
func (t *Tables) hasNothingToOffer(u *PoolUse, product string) bool {
	x, counts := u.Pool.Product(product), u.ofProduct(product)
	return x != nil && (counts.Waiting == 0 || counts.Used >= u.Pool.capOf(x)) && t.lingerWaits.Keys.Len() == 0 &&
		t.standsAlone(u.Pool, product)
}

// largestTicket returns the most seats that a waiting ticket of a pool asks for.
func (t *Tables) largestTicket(p *Pool) uint64 {
	return contracts.Excess(store.LastKeyUpTo(t.ticketSizes, ticketSizeKey(p, signed.MaxQuantity)), ticketSizeKey(p, 0))
}

func ticketSizeKey(p *Pool, seats uint64) uint64 { return p.ID*(signed.MaxQuantity+1) + seats }

// add extends the scan, with the arguments of scanQueues.
func (q *queueScan) add(p *Pool, product string) {
	t := q.tables
	if !t.countsSeats(p) {
		q.addPool(p)
		if t.competesForAny(p) {
			q.addContracts(p.Contracts(), p)
		}
		return
	}
	if product == "" {
		q.addAllProducts(p)
		return
	}

	pools := []*Pool{p}
	if t.poolsCompete(p, product) {
		pools = append(pools, t.rivalsFor(p, product)...)
	}
	for _, pool := range pools {
		q.addLanes(pool, product)
	}
	for _, pool := range pools {
		if !t.countsSeats(pool) || t.isCrowded(pool) {
			q.add(pool, "")
		}
	}
}

func (q *queueScan) addAllProducts(p *Pool) {
	queue := q.queueOf(p)
	if queue.hasAllProducts {
		return
	}
	queue.hasAllProducts = true
	for _, product := range q.tables.waitingProducts(p) {
		if !queue.products[product] {
			q.add(p, product)
		}
	}
}

func (t *Tables) waitingProducts(p *Pool) (list []string) {
	key, _ := store.FirstFrom(t.waiters, waiterKey{pool: p.ID})
	for key.pool == p.ID {
		list = append(list, key.product)
		key, _ = store.FirstFrom(t.waiters, waiterKey{pool: p.ID, product: key.product + "\x00"})
	}
	return list
}

// productQueueKey returns the entry of Tables.productQueues for a pool in which tickets wait for a product. A pool that
// counts units is also listed under the empty name, because its tickets may compete with those for any product.
func productQueueKey(p *Pool, product string) store.OwnedID {
	return store.OwnedID{Owner: store.NameKey(product, p.Contract), ID: p.ID}
}

// indexQueue records that a pool has got its first waiting ticket, or has lost its last.
func (t *Tables) indexQueue(d store.Direction, p *Pool) {
	for _, key := range p.Contracts() {
		store.UpdateIndex(&t.queues, d, store.OwnedName{Owner: key, Name: p.Name})
	}
	if p.Stock.GetUnits() != "" {
		store.UpdateIndex(&t.productQueues, d, productQueueKey(p, ""))
	}
}

// rivalsFor returns the other pools whose tickets may compete with p for its contracts' seats of a product.
func (t *Tables) rivalsFor(p *Pool, product string) (list []*Pool) {
	for _, name := range []string{product, ""} {
		first, _ := store.FirstFrom(t.productQueues, store.OwnedID{Owner: name})
		if first.ID == p.ID {
			first, _ = store.FirstFrom(t.productQueues, store.OwnedID{Owner: first.Owner, ID: p.ID + 1})
		}
		if !strings.HasPrefix(first.Owner, store.NameKey(name, "")) {
			continue // this saves a search under each contract
		}

		for _, contract := range t.withLinked(p.Contracts()) {
			owner := store.NameKey(name, contract)
			k, _ := store.FirstFrom(t.productQueues, store.OwnedID{Owner: owner})
			for ; k.Owner == owner; k, _ = store.FirstFrom(t.productQueues, store.OwnedID{Owner: owner, ID: k.ID + 1}) {
				if k.ID != p.ID {
					list = append(list, t.PoolByID(k.ID))
				}
			}
		}
	}
	return list
}

func (t *Tables) competesForAny(p *Pool) bool {
	return slices.ContainsFunc(p.Products, func(x *fsmpb.PoolProduct) bool { return t.poolsCompete(p, x.Name) })
}

// addContracts includes the queues of some contracts of the pool rival, and those of their pools' other contracts.
func (q *queueScan) addContracts(contracts []string, rival *Pool) {
	if q.tables.TicketTable.Len() == 0 || !slices.ContainsFunc(contracts, q.omits) {
		return
	}
	if q.contracts == nil {
		q.contracts = map[string]bool{}
	}
	added := slices.DeleteFunc(q.tables.withLinked(contracts), func(key string) bool { return q.contracts[key] })
	for _, key := range added {
		q.contracts[key] = true
	}

	for _, p := range q.tables.poolsWithQueue(added...) {
		if !q.tables.earlierScansOmit(p, rival) {
			q.addPool(p)
			q.addContracts(p.Contracts(), rival)
		}
	}
}

func (q *queueScan) omits(contract string) bool { return !q.contracts[contract] }

func (t *Tables) poolsWithQueue(contracts ...string) []*Pool {
	return t.poolsIn(t.queues, contracts...)
}

// addPool includes all lanes of a pool. The caller includes those of the competing pools.
func (q *queueScan) addPool(p *Pool) {
	if !q.tables.servesQueue(p) {
		return
	}
	if queue := q.queueOf(p); !queue.hasAllPools {
		queue.hasAllPools = true
		for _, product := range q.tables.waitingProducts(p) {
			q.addLanes(p, product)
		}
	}
}

func (t *Tables) servesQueue(p *Pool) bool { return p.Active && !t.PoolHasEnded(p) }

func (q *queueScan) queueOf(p *Pool) *scannedQueue {
	at, found := q.findPool(p.ID)
	if !found {
		queue := &scannedQueue{pool: p, limits: limitQueue{tables: q.tables, pool: p}, products: map[string]bool{}}
		q.queues = slices.Insert(q.queues, at, queue)
	}
	return q.queues[at]
}

// addLanes includes the first ticket of each lane of a product.
func (q *queueScan) addLanes(p *Pool, product string) {
	t := q.tables
	if t.UseOf(p).ofProduct(product).Waiting == 0 || !t.servesQueue(p) {
		return
	}
	queue := q.queueOf(p)
	if queue.products[product] {
		return
	}
	queue.products[product] = true

	first, _ := store.FirstFrom(t.waiters, waiterKey{pool: p.ID, product: product})
	for first.pool == p.ID && first.product == product {
		q.heads = append(q.heads, laneHead{waiterKey: first, queue: queue, standsForLane: true})
		first, _ = store.FirstFrom(t.waiters, first.at(lastTurn))
	}
}

// openLane replaces the entry that stands for a lane with the lane's head, and the tickets that may pass it. That can
// be costly, so a walk does it only for the lanes that matter. Sorted heads stay sorted.
func (q *queueScan) openLane(at int) {
	lane := q.heads[at]
	q.heads = slices.Delete(q.heads, at, at+1)
	first, found := lane.queue.limits.firstWithRoom(lane.waiterKey)
	if !found {
		return
	}

	head := laneHead{waiterKey: lane.at(first), queue: lane.queue}
	for _, x := range append(q.ticketsPassing(head), head) {
		position, _ := slices.BinarySearchFunc(q.heads[at:], x, q.compareHeads)
		q.heads = slices.Insert(q.heads, at+position, x)
	}
}

// allHeads opens all lanes, and returns their heads.
func (q *queueScan) allHeads() []laneHead {
	for i := 0; i < len(q.heads); {
		if q.heads[i].standsForLane {
			q.openLane(i)
		} else {
			i++
		}
	}
	return q.heads
}

// nextWaiter returns the first key in a range of an index of waiting tickets, or the zero value. It skips the tickets
// that would exceed a limit, or take room that an earlier ticket keeps.
func (q *scannedQueue) nextWaiter(index store.Index[waiterKey], from waiterKey, within func(waiterKey) bool) waiterKey {
	for key, _ := store.FirstFrom(index, from); within(key); key, _ = store.FirstFrom(index, key.at(lastTurn)) {
		if first, found := q.limits.firstWithRoom(key); found {
			return key.at(first)
		}
	}
	return waiterKey{}
}
