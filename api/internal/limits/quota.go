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

// Acquire counts a request until release is called. It fails if the total has reached most, or if the
// customer has used up the available part of their quota (share). customer may be empty. own is the
// customer's count before the call.
func (x *QuotaCounter) Acquire(customer string, share, most int) (own int, taken bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.byCustomer == nil {
		x.byCustomer = map[string]int{}
	}
	own = x.byCustomer[customer]
	if x.total >= most || customer != "" && own >= contracts.ScaledQuota(share, most, x.total-own) {
		return own, false
	}
	x.total++
	x.byCustomer[customer]++
	return own, true
}

func (x *QuotaCounter) Release(customer string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.total--
	countDown(x.byCustomer, customer)
}
