package seats

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/queue"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
)

// checkLimits denies a claim that would take a user, a host or a group beyond a limit. While a ticket waits, it only
// checks that the claim could ever fit.
func (d *Decision) checkLimits() *fsmpb.Refusal {
	// Limits never stop a job from regaining the seats that a monitored server still counts for it (rule O4).
	if len(d.pool.Limits) == 0 || d.regainsMonitoredSeats {
		return nil
	}
	counters := d.tables.RequesterOf(d.pool, d.Ask).LimitCounters(d.Ask.Product)
	for _, counter := range counters {
		if d.weight > counter.Seats {
			return d.limitRefusal(refusals.LimitTooSmall, counter, 0, d.weight)
		}
	}
	if d.purpose.is(forWaiting | forResuming) {
		return nil
	}
	t := d.counts()
	var toJoin leases.HoldingRef
	weight := d.weight
	switch {
	case d.joins != nil:
		toJoin = d.holdingRef
		weight = t.weightOfJoining(toJoin, weight)
	case d.Ticket != nil && d.Ticket.Held.Count > 0 && t.HasRule(rules.AllCostsAreWeighed):
		weight = d.Ticket.Held.Count
	default:
		weight = t.weightWithin(d.Claim, t.roomInLimits(d.Claim))
	}
	if counter, used, full := t.FullCounter(d.pool, counters, weight, toJoin); full {
		d.fullCounter = counter
		return d.limitRefusal(refusals.LimitReached, counter, used, weight)
	}
	return nil
}

// weightOfJoining returns the weight of a holding's seats, for a request that would otherwise have the given one.
func (t *Tables) weightOfJoining(ref leases.HoldingRef, weight uint64) uint64 {
	if !t.HasRule(rules.AllCostsAreWeighed) {
		return weight
	}
	return t.Holding(ref.Key).Held.Count
}

// weightWithin returns a claim's lowest weight, unless only seats are free that weigh more than the room in its limits.
// If Ann uses 5 of her 12 units, and a seat for 8 is free but none for 5, the result is 8.
func (t *Tables) weightWithin(c *Claim, room uint64) uint64 {
	if c.mayWeighMoreThan(room) {
		_, shortage := t.findSeats(c, nil, room)
		if shortage != nil && shortage.unitsOverLimit != 0 {
			return shortage.unitsOverLimit
		}
	}
	return c.weight
}

// mayWeighMoreThan reports whether a claim has seats that weigh more than both its cheapest ones and some room.
func (c *Claim) mayWeighMoreThan(room uint64) bool {
	isHeavier := func(x source) bool { return c.Ask.Count*x.cost > max(c.weight, room) }
	return c.tables.CostsMayDiffer(c.pool) && slices.ContainsFunc(c.sources(), isHeavier)
}

// WeightInQueue implements queue.Scale.
func (t *Tables) WeightInQueue(p *pools.Pool, ask *fsmpb.Checkout, maxWeight uint64) uint64 {
	if p.Stock == nil || t.CountsSeats(p) {
		return ask.Count
	}
	c := t.claimInQueue(p, ask, t.ReservationFor(p, p.Product(ask.Product), ask))
	return t.weightWithin(c, min(maxWeight, t.roomInLimits(c)))
}

// Weigher implements queue.Scale. It searches for seats once for each room.
func (t *Tables) Weigher(p *pools.Pool, ask *fsmpb.Checkout, reservation string) func(room uint64) uint64 {
	c, byRoom := t.claimInQueue(p, ask, reservation), map[uint64]uint64{}
	return func(room uint64) uint64 {
		if !c.mayWeighMoreThan(room) {
			return c.weight
		}
		if byRoom[room] == 0 {
			byRoom[room] = t.weightWithin(c, room)
		}
		return byRoom[room]
	}
}

// TicketExceedsLimit implements queue.Scale.
func (t *Tables) TicketExceedsLimit(p *pools.Pool, ticket *queue.Ticket) bool {
	return t.joiningExceedsLimit(p, ticket, leases.HoldingRef{})
}

func (t *Tables) limitsOf(p *pools.Pool) queue.LimitQueue { return t.NewLimitQueue(p, t) }

// roomInLimits returns the most weight that a claim's limits have room for, as a bound for findSeats.
func (t *Tables) roomInLimits(c *Claim) uint64 {
	if len(c.pool.Limits) == 0 || !t.CostsMayDiffer(c.pool) {
		return pools.NoLimit
	}
	return t.RoomFor(t.RequesterOf(c.pool, c.Ask), c.Ask.Product)
}

// joiningExceedsLimit reports whether serving a ticket would exceed a limit. Such a ticket gets no offer, and holds
// back only requests that count towards the same limits (rule W3).
func (t *Tables) joiningExceedsLimit(p *pools.Pool, ticket *queue.Ticket, toJoin leases.HoldingRef) bool {
	if len(p.Limits) == 0 {
		return false
	}
	weight := t.WeightInQueue(p, ticket.Ask, pools.NoLimit)
	if toJoin.Key != "" {
		weight = t.weightOfJoining(toJoin, weight)
	}
	_, _, full := t.FullCounter(p, t.RequesterOf(p, ticket.Ask).LimitCounters(ticket.Ask.Product), weight, toJoin)
	return full
}

func (c *Claim) limitRefusal(code refusals.Code, counter pools.LimitCounter, used, weight uint64) *fsmpb.Refusal {
	cost := uint64(0)
	if c.pool.Stock.GetUnits() != "" && c.tables.HasRule(rules.AllCostsAreWeighed) {
		cost = weight / c.Ask.Count
	}
	whose := "all whom it names" // a person or machine is the request's own, and needs no name
	switch counter.Each {
	case pools.EachPerson, pools.EachMachine:
		whose = "this " + counter.Each
	case pools.EachGroup:
		whose = "group " + counter.Subject
	}
	return c.inUnits(refusals.New(code, "pool", c.pool.Name, "product", c.product.Name, "name", counter.Name,
		"whose", whose, "asked", c.Ask.Count, "used", used, "max", counter.Seats), cost)
}
