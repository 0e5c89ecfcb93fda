package metrics

import (
	"math"
	"slices"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/pooling"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/seats"
)

// seatFamilies are the metrics about contracts, pools and seats, which each scrape reads from the replicated state.
var seatFamilies = []Family{
	newGauge("licet_contracts", "Contracts, including expired ones."),
	newGauge("licet_contracts_key_revoked", "Unexpired contracts whose vendor key was revoked."),
	newGauge("licet_contract_end_timestamp_seconds",
		"Time at which a contract expires, including its grace period. "+
			"Omitted for a hosted trial after the purchase.").by("contract"),
	newGauge("licet_contract_seats",
		"Seats of a product that the contract grants.").by("contract", "product").in("seats"),
	newGauge("licet_contract_seats_used",
		"Seats of a product in use, across all pools of the contract.").by("contract", "product").in("seats"),
	newGauge("licet_uses_spent",
		"Uses of a counted product that were spent of those that are valid now.").by("contract", "product"),
	newGauge("licet_uses_left", "Uses that are left, without the overdraft.").by("contract", "product"),
	newGauge("licet_uses_overage", "The spent uses that came from the overdraft.").by("contract", "product"),
	newGauge("licet_token_end_timestamp_seconds",
		"Earliest expiry of an API token that is valid for more than a day and is past half of its lifetime; "+
			"0 if there is none."),
	newGauge("licet_pools", "Pools."),
	newGauge("licet_leases", "Leases, including borrowed seats but excluding lingering leases."),
	newGauge("licet_tickets_waiting", "Queued requests waiting for a seat, across all pools."),
	newGauge("licet_notice_deliveries",
		"Notification deliveries, by state: waiting (for the next attempt) or dead (given up).").by("state"),
	newGauge("licet_projects_open", "Projects that hold a project token."),
	newGauge("licet_pool_active", "1 if the pool is active, 0 if it is inactive or has expired.").by("pool"),
	newGauge("licet_pool_full",
		"1 while all seats of the pool are in use. Reports count any day on which this happens as full.").by("pool"),
	newGauge("licet_pool_stale",
		"For a monitored pool: 1 while licet has no recent data on the free seats of its "+
			"license server.").by("pool", "server"),
	newGauge("licet_pool_license_end_timestamp_seconds",
		"Time at which the first of a monitored pool's licenses expire, "+
			"if the server has said so.").by("pool", "server"),
	newGauge("licet_pool_observed_timestamp_seconds",
		"Time at which licet last received data for a monitored pool.").by("pool", "server"),
	newGauge("licet_pool_seats_used",
		"Seats in use by leases, projects, lingering leases and offers. If the pool counts units, the used, "+
			"reserved, offered and borrowed seats are in units, "+
			"but the free seats are not.").by("pool", "product").in("seats"),
	newGauge("licet_pool_seats_free",
		"Seats that a user without a reservation could check out now, "+
			"including overdraft.").by("pool", "product").in("seats"),
	newGauge("licet_pool_seats_reserved", "Reserved seats that are not in use.").by("pool", "product").in("seats"),
	newGauge("licet_pool_none_free",
		"1 while no seat is free, unless a following pool has dropped the product. "+
			"The reason label has the same values as none_free in the API.").by("pool", "product", "reason"),
	newGauge("licet_pool_seats_offered",
		"Seats offered to queued requests and not claimed yet.").by("pool", "product").in("seats"),
	newGauge("licet_pool_seats_borrowed", "Borrowed seats.").by("pool", "product").in("seats"),
	newGauge("licet_pool_tickets_waiting", "Queued requests waiting for a seat.").by("pool", "product"),
	newGauge("licet_pool_oldest_ticket_age_seconds",
		"Age of the first ticket in the pool's queue. It only advances when the cluster processes a write.").by("pool"),
	newGauge("licet_pool_wait_estimate_seconds",
		"Estimated wait for the first waiting request in the queue; "+
			"0 if the pool has not made an offer yet.").by("pool"),
	newGauge("licet_pool_series_omitted",
		"Pool and product pairs that exceed the limit on series, and are added up under _other."),
}

const (
	// otherLabel is the label value for everything beyond a limit on series. No pool or contract can have this name.
	otherLabel = "_other"
	// maxPoolProducts and maxContracts limit the pool and product pairs, and the contracts, with their own series.
	maxPoolProducts = 10_000
	maxContracts    = 200
	// maxCustomerProducts is how much of maxPoolProducts one customer may use, if a vendor hosts several customers on
	// the cluster (rule M6).
	maxCustomerProducts = 500
	// maxTicketsScanned limits the search for the first queued request that has no offer.
	maxTicketsScanned = 8
)

// productSeats are the seats of a product in a pool.
type productSeats struct {
	pool, product                                    string
	used, free, reserved, offered, borrowed, waiting uint64
	noneFreeReason                                   refusals.NoneFree
}

func (p *productSeats) add(x productSeats) {
	p.used += x.used
	p.free += x.free
	p.reserved += x.reserved
	p.offered += x.offered
	p.borrowed += x.borrowed
	p.waiting += x.waiting
}

// emitSeats emits all seatFamilies. It reads the counters of each pool, and never individual leases.
func (e emitter) emitSeats(sample *Sample, cancelled func() error) {
	v, routine := sample.View, sample.Routine
	var definitions []*pools.Pool
	var list []*contracts.Contract
	if routine.Pools > 0 {
		definitions, list = v.PoolsOfCustomers(routine.Listed), v.ContractsOfCustomers(routine.Listed)
	} else {
		definitions = v.PoolDefinitions()
		list = slices.Collect(func(yield func(*contracts.Contract) bool) { v.AscendContracts("", yield) })
	}

	var pools []seats.PoolStatus
	for _, p := range definitions {
		if cancelled() != nil {
			return
		}
		pools = append(pools, v.SeatTables().PoolStatus(p))
	}

	e.emitContracts(v, list)
	e.emitUses(v, time.Now().UnixMilli())
	e.emitPoolsWithinLimits(v, pools, routine)
	e.gauge("licet_token_end_timestamp_seconds", float64(nextTokenEnd(v, time.Now().UnixMilli()))/1000)
	e.gauge("licet_pools", float64(len(pools))+float64(routine.Pools))
	e.gauge("licet_leases", float64(v.LeaseCount()))
	e.gauge("licet_tickets_waiting", float64(v.WaitingTicketCount()))
	waiting, dead := v.DeliveryCounts()
	e.gauge("licet_notice_deliveries", float64(waiting), "waiting")
	e.gauge("licet_notice_deliveries", float64(dead), "dead")
	e.gauge("licet_projects_open", float64(v.ProjectCount()))
}

// emitPoolsWithinLimits emits the metrics of each pool that fits within the limits on series. It sums up the seats of
// the other pools, including those in routine.
func (e emitter) emitPoolsWithinLimits(v *fsm.View, pools []seats.PoolStatus, routine Routine) {
	overflow := productSeats{
		pool: otherLabel, product: otherLabel, used: routine.Used, free: routine.Free,
		reserved: routine.Reserved, offered: routine.Offered, borrowed: routine.Borrowed,
	}
	var exported, omitted int
	exportedByCustomer := map[string]int{}
	for _, p := range pools {
		// customer is the hosted customer whose quota applies to the pool, or "".
		customer := v.CallerQuotaCustomer(roles.Scope{Pools: []string{p.Name}})
		withinQuota := customer == "" || exportedByCustomer[customer]+len(p.Products) <= maxCustomerProducts
		if !withinQuota || exported+len(p.Products) > maxPoolProducts {
			for i := range p.Products {
				overflow.add(seatsOf(p, i))
			}
			omitted += len(p.Products)
			continue
		}
		for i := range p.Products {
			e.emitProduct(seatsOf(p, i))
		}
		e.emitPool(v, p)
		exported += len(p.Products)
		exportedByCustomer[customer] += len(p.Products)
	}
	e.gauge("licet_pool_series_omitted", float64(omitted))
	if omitted > 0 || routine.Pools > 0 {
		e.emitProduct(overflow)
	}
}

func (e emitter) emitContracts(v *fsm.View, all []*contracts.Contract) {
	list := slices.DeleteFunc(all, func(c *contracts.Contract) bool { return c.SharedResources != nil })
	resources := len(all) - len(list)
	revoked := 0
	for i, c := range list {
		if v.SignerRevoked(c) && !c.HasEnded(v.Now) {
			revoked++
		}
		if i >= maxContracts {
			continue
		}
		// The end of a contract that others replace needs no alert.
		if !pooling.IsReplaced(&v.Tables, c) {
			e.gauge("licet_contract_end_timestamp_seconds", float64(c.Term().Ends().Unix()), c.Key())
		}
		for _, p := range v.Products(c) {
			e.gauge("licet_contract_seats", float64(p.Quantity), c.Key(), p.Name)
			e.gauge("licet_contract_seats_used", float64(p.Used), c.Key(), p.Name)
		}
	}
	e.gauge("licet_contracts", float64(v.ContractCount()-resources))
	e.gauge("licet_contracts_key_revoked", float64(revoked))
}

func seatsOf(p seats.PoolStatus, i int) productSeats {
	use := p.Use.Products[i]
	free := p.Free[i]
	if free.Dropped {
		free.Why = "" // no contract grants the product any more, so its lack of seats is no problem
	}
	return productSeats{
		pool:           p.Name,
		product:        use.Name,
		used:           use.Used,
		free:           free.Seats,
		reserved:       free.Reserved,
		noneFreeReason: free.Why,
		offered:        use.Offered,
		borrowed:       use.Borrowed,
		waiting:        use.Waiting,
	}
}

func (e emitter) emitProduct(x productSeats) {
	e.gauge("licet_pool_seats_used", float64(x.used), x.pool, x.product)
	e.gauge("licet_pool_seats_free", float64(x.free), x.pool, x.product)
	e.gauge("licet_pool_seats_reserved", float64(x.reserved), x.pool, x.product)
	if x.noneFreeReason != "" {
		e.gauge("licet_pool_none_free", 1, x.pool, x.product, string(x.noneFreeReason))
	}
	e.gauge("licet_pool_seats_offered", float64(x.offered), x.pool, x.product)
	e.gauge("licet_pool_seats_borrowed", float64(x.borrowed), x.pool, x.product)
	e.gauge("licet_pool_tickets_waiting", float64(x.waiting), x.pool, x.product)
}

func (e emitter) emitPool(v *fsm.View, p seats.PoolStatus) {
	e.gauge("licet_pool_active", boolToFloat(p.Active && !p.HasEnded), p.Name)
	e.gauge("licet_pool_full", boolToFloat(isPoolFull(p)), p.Name)
	if m := p.Monitoring; m != nil && !m.Ignored {
		if len(m.Expiries) > 0 {
			e.gauge("licet_pool_license_end_timestamp_seconds", float64(m.Expiries[0].EndsMs)/1000, p.Name, m.Server)
		}
		e.gauge("licet_pool_stale", boolToFloat(m.Stale), p.Name, m.Server)
		e.gauge("licet_pool_observed_timestamp_seconds", float64(p.ObservedAt.Unix()), p.Name, m.Server)
	}
	if p.Use.Waiting > 0 {
		e.emitPoolQueue(v, p)
	}
}

// isPoolFull reports whether a pool has no seat left. For a monitored pool, which mirrors another license server, that
// server's reserved seats count as occupied. Such a pool is also full if no request fits into its free seats (NoRoom).
func isPoolFull(p seats.PoolStatus) bool {
	occupied := p.Use.GetUsed() + p.Monitoring.GetReserved()
	return pools.Full(occupied, pools.UsableSeats(p.Pool.Pool, "")) || p.Monitoring.GetNoRoom() // "": all products
}

// emitPoolQueue emits the age of the first queued request (ticket), and the estimated wait of the first one that has
// not been offered a seat yet.
func (e emitter) emitPoolQueue(v *fsm.View, p seats.PoolStatus) {
	for i, t := range v.Tickets(p.Name, 0, maxTicketsScanned) {
		if i == 0 {
			ageMs := max(0, v.Clock().WallMs-t.Ticket.SinceMs)
			e.gauge("licet_pool_oldest_ticket_age_seconds", float64(ageMs)/1000, p.Name)
		}
		if !t.Ticket.Offered {
			e.gauge("licet_pool_wait_estimate_seconds", float64(t.WaitMs)/1000, p.Name)
			return
		}
	}
}

// nextTokenEnd returns the earliest expiry among the API tokens that are due for a warning, or 0.
func nextTokenEnd(v *fsm.View, nowMs int64) (endMs int64) {
	for _, token := range v.NotableTokens(0, math.MaxInt) {
		warnFromMs, warns := token.ExpiryWarningsFromMs()
		if !warns || nowMs < warnFromMs || token.Expired(nowMs) {
			continue
		}
		if endMs == 0 || token.ExpiryMs < endMs {
			endMs = token.ExpiryMs
		}
	}
	return endMs
}
