package fsm_test

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/seats"
)

// seatsOfRow is what one contract bears of a lease, a holding or an offer.
type seatsOfRow struct {
	row, pool, product, contract, line string
	// n is its part of all, and cost that of one seat.
	n, all, cost uint64
	// leases are those that may be using the seats.
	leases []*seats.Lease
	offer  *seats.Ticket
}

func rowsOut(v *fsm.View) (list []seatsOfRow) {
	add := func(row, pool, product string, held seats.SeatCount, leases []*seats.Lease, offer *seats.Ticket) {
		p, _ := v.PoolTable.Get(pool)
		for _, x := range p.ChargedTo(held.Charge, held.Count) {
			list = append(list, seatsOfRow{
				row, pool, product, x.Name, cmp.Or(held.Charge.GetUnits(), product), x.N, held.Count,
				held.Charge.GetCost(), leases, offer,
			})
		}
	}
	for _, l := range v.LeaseTable.Rows.Values() {
		if l.Held.Count > 0 {
			add(fmt.Sprint("lease ", l.ID), l.Pool, l.Product, l.Held, []*seats.Lease{l}, nil)
		}
	}
	for _, h := range v.HoldingTable.Rows.Values() {
		add(h.Key(), h.Pool, h.Product, h.Held, slices.DeleteFunc(v.LeaseTable.Rows.Values(),
			func(l *seats.Lease) bool { return l.HoldingKey() != h.Key() }), nil)
	}
	for _, t := range v.TicketTable.Rows.Values() {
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
