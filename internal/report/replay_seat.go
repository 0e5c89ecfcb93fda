package report

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
)

// singleSeats is what a replay knows of a pool whose shared resources differ: some are requested by name,
// or are out of service (rules V6, V7). The replay uses their numbers, because a name can't change while
// its seat is in use, and in a replay the seat is in use at other times.
type singleSeats struct {
	// asked holds the names and numbers that requests have named.
	asked map[string]bool
	// numbers has the number of each name at present.
	numbers map[string]string
}

// singleSeats returns nil if one seat of the pool is as good as another.
func (d *Demand) singleSeats() *singleSeats {
	if !contracts.IsOwn(d.pool.Pool.Contract) {
		return nil
	}
	x := &singleSeats{asked: map[string]bool{}}
	for _, n := range d.needs {
		if n.ask.Seat != "" {
			x.asked[n.ask.Seat] = true
		}
	}
	if len(d.pool.Pool.Seats) == 0 && len(x.asked) == 0 {
		return nil
	}
	return x
}

// define lists the seats of a pool that had another size. Further seats have no names. Of fewer seats, those
// stay that requests have named.
func (x *singleSeats) define(p *fsmpb.Pool, had uint64) {
	list := p.Seats
	p.Seats = nil
	if x == nil {
		return
	}
	p.Contract = contracts.OwnContract(p.Name)
	if p.Size > seats.MaxListedSeats && len(list) == 0 {
		return
	}
	if len(list) == 0 {
		for n := uint32(1); uint64(n) <= had; n++ {
			list = append(list, &fsmpb.OwnSeat{Number: n})
		}
	}
	x.numbers = map[string]string{}
	var named, others []*fsmpb.OwnSeat
	for _, was := range list {
		number := fmt.Sprint(was.Number)
		seat := &fsmpb.OwnSeat{Number: was.Number, OutOfService: new(was.GetOutOfService())}
		x.numbers[was.Name] = number
		if x.asked[was.Name] || x.asked[number] {
			named = append(named, seat)
		} else {
			others = append(others, seat)
		}
	}
	p.Seats = slices.Concat(named, others)
	// Additional seats get the highest free numbers.
	for n := uint32(seats.MaxOwnSeats); uint64(len(p.Seats)) < min(p.Size, seats.MaxListedSeats); n-- {
		if !slices.ContainsFunc(list, func(was *fsmpb.OwnSeat) bool { return was.Number == n }) {
			p.Seats = append(p.Seats, &fsmpb.OwnSeat{Number: n})
		}
	}
	p.Seats = p.Seats[:min(p.Size, uint64(len(p.Seats)))]
}

// seatOf returns the seat that a need asks for in the replay, or "". A lease from before the replay keeps its seat.
func (x *singleSeats) seatOf(n *need) string {
	switch {
	case x == nil:
		return ""
	case n.older && len(n.numbers) == 1:
		return fmt.Sprint(n.numbers[0])
	case n.ask.Seat == "":
		return ""
	}
	return cmp.Or(x.numbers[n.ask.Seat], n.ask.Seat)
}
