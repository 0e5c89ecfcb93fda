package seats

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
)

// A scan includes only the tickets that can hold a request back, or get the seats that it frees (rule Q10). Those are
// the tickets for the same product, in the request's pool and in the pools that compete for its contracts. Other
// products matter only in a pool that is crowded, or that counts units.

// scanQueues starts a scan for a product of a pool, or for all its waiting products if product is empty.
func (t *Tables) scanQueues(p *pools.Pool, product string) *queueScan {
	scan := &queueScan{tables: t}
	scan.add(p, product)
	scan.sortHeads()
	return scan
}

// scanForAllProducts returns one scan that suits each product of a pool, or nil if a scan for each is less work.
func (t *Tables) scanForAllProducts(p *pools.Pool) *queueScan {
	if !t.CountsSeats(p) && t.TicketTable().Len() > 0 {
		return t.scanQueues(p, "")
	}
	if !t.IsCrowded(p) {
		return nil
	}
	scan := &queueScan{tables: t}
	for _, product := range p.Products {
		scan.add(p, product.Name)
	}
	scan.sortHeads()
	return scan
}

// add extends the scan, with the arguments of scanQueues.
func (q *queueScan) add(p *pools.Pool, product string) {
	t := q.tables
	if !t.CountsSeats(p) {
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

	list := []*pools.Pool{p}
	if t.PoolsCompete(p, product) {
		list = append(list, t.RivalsFor(p, product)...)
	}
	for _, pool := range list {
		q.addLanes(pool, product)
	}
	for _, pool := range list {
		if !t.CountsSeats(pool) || t.IsCrowded(pool) {
			q.add(pool, "")
		}
	}
}

func (q *queueScan) addAllProducts(p *pools.Pool) {
	scanned := q.queueOf(p)
	if scanned.hasAllProducts {
		return
	}
	scanned.hasAllProducts = true
	for _, product := range q.tables.WaitingProducts(p) {
		if !scanned.products[product] {
			q.add(p, product)
		}
	}
}

func (t *Tables) competesForAny(p *pools.Pool) bool {
	return slices.ContainsFunc(p.Products, func(x *fsmpb.PoolProduct) bool { return t.PoolsCompete(p, x.Name) })
}

// addContracts includes the queues of some contracts of the pool rival, and those of their pools' other contracts.
func (q *queueScan) addContracts(contracts []string, rival *pools.Pool) {
	if q.tables.TicketTable().Len() == 0 || !slices.ContainsFunc(contracts, q.omits) {
		return
	}
	if q.contracts == nil {
		q.contracts = map[string]bool{}
	}
	added := slices.DeleteFunc(q.tables.WithLinked(contracts), func(key string) bool { return q.contracts[key] })
	for _, key := range added {
		q.contracts[key] = true
	}

	for _, p := range q.tables.PoolsWithQueue(added...) {
		if !q.tables.earlierScansOmit(p, rival) {
			q.addPool(p)
			q.addContracts(p.Contracts(), rival)
		}
	}
}

func (q *queueScan) omits(contract string) bool { return !q.contracts[contract] }

// addPool includes all lanes of a pool. The caller includes those of the competing pools.
func (q *queueScan) addPool(p *pools.Pool) {
	if !q.tables.ServesQueue(p) {
		return
	}
	if scanned := q.queueOf(p); !scanned.hasAllPools {
		scanned.hasAllPools = true
		for _, product := range q.tables.WaitingProducts(p) {
			q.addLanes(p, product)
		}
	}
}

func (q *queueScan) queueOf(p *pools.Pool) *scannedQueue {
	at, found := q.findPool(p.ID)
	if !found {
		scanned := &scannedQueue{pool: p, limits: q.tables.limitsOf(p), products: map[string]bool{}}
		q.queues = slices.Insert(q.queues, at, scanned)
	}
	return q.queues[at]
}

// addLanes includes the first ticket of each lane of a product.
func (q *queueScan) addLanes(p *pools.Pool, product string) {
	t := q.tables
	if t.UseOf(p).OfProduct(product).Waiting == 0 || !t.ServesQueue(p) {
		return
	}
	scanned := q.queueOf(p)
	if scanned.products[product] {
		return
	}
	scanned.products[product] = true

	for first := range t.FirstOfEachLane(p, product) {
		q.heads = append(q.heads, laneHead{LaneKey: first, queue: scanned, standsForLane: true})
	}
}

// openLane replaces the entry that stands for a lane with the lane's head, and the tickets that may pass it. That can
// be costly, so a walk does it only for the lanes that matter. Sorted heads stay sorted.
func (q *queueScan) openLane(at int) {
	lane := q.heads[at]
	q.heads = slices.Delete(q.heads, at, at+1)
	for _, key := range lane.queue.limits.FrontOfLane(lane.LaneKey) {
		x := laneHead{LaneKey: key, queue: lane.queue}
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
