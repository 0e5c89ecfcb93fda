package seats

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/rules"
)

// When a seat becomes free, a queueScan visits the tickets (queued requests) that could get it, in the order of their
// turns (their places in the queue). This file collects those tickets.
//
// A pool's tickets that compete for the same seats form a lane. If Ann and then Bob wait for cad, and Eve for sim,
// there are two lanes. The scan normally needs only the first ticket of each lane, its head: Ann's and Eve's. If
// another pool competes for the same contract's seats, its heads are needed too, because they may have waited longer.

// scanQueues starts a scan of the queues of some pools. If one of them competes with other pools for any product, the
// scan also includes all other queues of its contracts.
func (t *Tables) scanQueues(pools ...*Pool) *queueScan {
	scan := &queueScan{tables: t}
	for _, p := range pools {
		var contestedProducts []string
		for _, product := range p.Products {
			if t.poolsCompete(p, product.Name) {
				contestedProducts = append(contestedProducts, product.Name)
			}
		}
		scan.addPool(p)
		if len(contestedProducts) == 0 {
			continue
		}
		scan.addContracts(p.Contracts(), func(other *Pool) bool {
			// This is always true today. The flag stands for several changes to queues, not only the one in its name.
			if t.HasRule(rules.QueuesAreServedLast) {
				return true
			}
			// The rest only replays old log entries. They included the other pool only if either pool had several
			// contracts or counted units (a Stock), or if tickets waited there for a contested product.
			isAwaited := func(product string) bool { return t.UseOf(other).ofProduct(product).Waiting > 0 }
			return p.Stock != nil || other.Stock != nil || slices.ContainsFunc(contestedProducts, isAwaited)
		})
	}
	scan.sortHeads()
	return scan
}

// addContracts includes the pools of some contracts that pass the filter. A pool with several contracts brings
// in the queues of those, too.
func (q *queueScan) addContracts(contracts []string, include func(*Pool) bool) {
	for _, key := range contracts {
		if slices.Contains(q.contracts, key) {
			continue
		}
		q.contracts = append(q.contracts, key)
		for _, p := range q.tables.poolsWithQueue(key) {
			if include(p) {
				q.addPool(p)
				q.addContracts(p.Contracts(), include)
			}
		}
	}
}

func (t *Tables) poolsWithQueue(contract string) []*Pool { return t.poolsIn(t.queues, contract) }

// addPool includes a pool's queue in the scan, if the pool is active and has not ended.
func (q *queueScan) addPool(p *Pool) {
	if at, found := q.findPool(p.ID); !found && p.Active && !q.tables.PoolHasEnded(p) {
		queue := &scannedQueue{pool: p, limits: limitQueue{tables: q.tables, pool: p}}
		q.queues = slices.Insert(q.queues, at, queue)
		q.heads = q.tables.appendHeads(p, q.heads, queue)
	}
}

// sortHeads orders the heads by their turns. If one ticket is a head in several pools, the order of the pools decides.
func (q *queueScan) sortHeads() {
	slices.SortFunc(q.heads, func(a, b laneHead) int {
		if a.id == b.id {
			return q.tables.comparePools(a.queue.pool, b.queue.pool)
		}
		return a.compare(b.turn)
	})
}

// findPool returns the position of a pool in q.queues, which is sorted by pool id, and whether the pool is there.
func (q *queueScan) findPool(pool uint64) (int, bool) {
	return slices.BinarySearchFunc(q.queues, pool,
		func(b *scannedQueue, id uint64) int { return cmp.Compare(b.pool.ID, id) })
}

// queueOf returns a pool's queue, which is empty if the pool is not in the scan.
func (q *queueScan) queueOf(p *Pool) *scannedQueue {
	if i, found := q.findPool(p.ID); found {
		return q.queues[i]
	}
	return new(scannedQueue)
}

// laneHead is the first ticket of a lane, with its pool's queue.
type laneHead struct {
	waiterKey
	queue *scannedQueue
}

// appendHeads appends to list the first waiting ticket of each lane of a pool, and those that may overtake it.
func (t *Tables) appendHeads(p *Pool, list []laneHead, queue *scannedQueue) []laneHead {
	// Each round searches the index for the next lane. maxUnseen is an upper bound for the tickets in the remaining
	// lanes. It is only an optimisation: at 0, no search is needed to learn that there are no more lanes.
	maxUnseen := t.UseOf(p).Waiting
	from := waiterKey{pool: p.ID}
	for maxUnseen > 0 {
		// queue.limits skips the tickets that are held back by a limit such as "2 seats for each user".
		first := queue.limits.nextWaiter(t.waiters, from)
		if first.pool != p.ID {
			return list // the pool has no more lanes
		}
		list = append(list, laneHead{first, queue})
		if p.PassFor > 0 {
			// The pool lets smaller requests overtake a head that asks for more seats than are free.
			list = t.appendPassingTickets(list, laneHead{first, queue})
		}
		if p.hasSingleLane(first.product) {
			maxUnseen -= t.UseOf(p).ofProduct(first.product).Waiting
		}
		// These four fields identify the lane, and lastTurn sorts after all its tickets.
		from = waiterKey{pool: p.ID, product: first.product, reservation: first.reservation, kind: first.kind}
		from.turn = lastTurn
	}
	return list
}

// hasSingleLane reports whether all tickets for a product are sure to be in the same lane. Reservations, further
// contracts and shared resources (such as test rigs) can each split them into several.
func (p *Pool) hasSingleLane(productName string) bool {
	product := p.Product(productName)
	return product != nil && len(product.Reservations) == 0 && len(p.MoreContracts) == 0 &&
		!contracts.IsResourceContract(p.Contract)
}
