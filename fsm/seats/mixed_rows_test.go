package seats_test

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/queue"
)

// seatsOfRow is what one contract bears of a lease, a holding or an offer.
type seatsOfRow struct {
	row, pool, product, contract, line string
	// n is its part of all, and cost that of one seat.
	n, all, cost uint64
	// leases are those that may be using the seats.
	leases []*leases.Lease
	offer  *queue.Ticket
}

func rowsOut(v *fsm.View) (list []seatsOfRow) {
	add := func(row, pool, product string, held pools.SeatCount, leaseList []*leases.Lease, offer *queue.Ticket) {
		p := v.PoolDefinition(pool)
		for _, x := range p.ChargedTo(held.Charge, held.Count) {
			list = append(list, seatsOfRow{
				row, pool, product, x.Name, cmp.Or(held.Charge.GetUnits(), product), x.N, held.Count,
				held.Charge.GetCost(), leaseList, offer,
			})
		}
	}
	sessionsOf := func(h *leases.Holding) []*leases.Lease {
		elsewhere := func(l *leases.Lease) bool { return l.HoldingKey() != h.Key() }
		return slices.DeleteFunc(v.LeaseTable().Values(), elsewhere)
	}
	holdings := v.HoldingTable().Values()
	for _, l := range v.LeaseTable().Values() {
		if l.Held.Count == 0 {
			continue
		}
		row, leaseList := fmt.Sprint("lease ", l.ID), []*leases.Lease{l}
		if i := slices.IndexFunc(holdings, func(h *leases.Holding) bool { return h.Borrow == l.ID }); i >= 0 {
			// The row keeps its name when the sessions outlast the borrow.
			row, leaseList = holdings[i].Key(), append(leaseList, sessionsOf(holdings[i])...)
		}
		add(row, l.Pool, l.Product, l.Held, leaseList, nil)
	}
	for _, h := range holdings {
		if h.Borrow == 0 {
			add(h.Key(), h.Pool, h.Product, h.Held, sessionsOf(h), nil)
		}
	}
	for _, t := range v.TicketTable().Values() {
		if t.Held.Count > 0 {
			add(fmt.Sprint("ticket ", t.ID), t.Ask.Pool, t.Ask.Product, t.Held, nil, t)
		}
	}
	return list
}

func withoutStandby(out []seatsOfRow) []seatsOfRow {
	onStandby := func(x seatsOfRow) bool { return len(x.leases) == 1 && x.leases[0].Standby() != nil }
	return slices.DeleteFunc(slices.Clone(out), onStandby)
}

// sumOf adds up the seats that match. An empty name matches all.
func sumOf(out []seatsOfRow, pool, contract, line string) (n uint64) {
	for _, x := range out {
		if cmp.Or(pool, x.pool) == x.pool && cmp.Or(contract, x.contract) == x.contract &&
			cmp.Or(line, x.line) == x.line {
			n += x.n
		}
	}
	return n
}
