package limits

import (
	"sync"

	"github.com/licet/licet/fsm/contracts"
)

// QuotaCounter counts running requests, in total and for each customer. It is safe for concurrent use.
type QuotaCounter struct {
	mu         sync.Mutex
	total      int
	byCustomer map[string]int
}

// Acquire counts a request until Release is called. It fails if the total has reached maximum, or if the customer
// has used up the available part of their quota. customer may be empty. running is the customer's count before the
// call.
func (q *QuotaCounter) Acquire(customer string, quota, maximum int) (running int, acquired bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.byCustomer == nil {
		q.byCustomer = map[string]int{}
	}
	running = q.byCustomer[customer]
	if q.total >= maximum {
		return running, false
	}
	// A customer's quota shrinks as other callers use up the maximum, so that some room stays for further customers.
	usedByOthers := q.total - running
	if customer != "" && running >= contracts.ScaledQuota(quota, maximum, usedByOthers) {
		return running, false
	}
	q.total++
	q.byCustomer[customer]++
	return running, true
}

// Release stops counting a request that Acquire has accepted.
func (q *QuotaCounter) Release(customer string) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.total--
	decrement(q.byCustomer, customer)
}
