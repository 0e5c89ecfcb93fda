package replay

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
)

// distinctSeats adapts a pool of shared resources, such as test rigs, for a replay, which simulates the pool's recorded
// requests with another number of seats. Such seats are not interchangeable: some are requested by name, or are out of
// service (rules V6, V7).
//
// The replay uses the seats' numbers instead of their names. Otherwise repeating a recorded rename could fail, because
// a seat can't be renamed while it is in use, and the replay uses the seats at other times than the real pool did.
type distinctSeats struct {
	// requested holds the names and numbers that requests have named.
	requested    map[string]bool
	numberByName map[string]string
}

// distinctSeats returns nil if the pool's seats are interchangeable.
func (d *Demand) distinctSeats() *distinctSeats {
	if !contracts.IsResourceContract(d.Definition.Pool.Contract) {
		return nil
	}
	distinct := &distinctSeats{requested: map[string]bool{}}
	for _, request := range d.Requests {
		if request.checkout.Seat != "" {
			distinct.requested[request.checkout.Seat] = true
		}
	}
	if len(d.Definition.Pool.Seats) == 0 && len(distinct.requested) == 0 {
		return nil
	}
	return distinct
}

// rewriteSeatList rewrites the list of seats for a resized pool. If the pool has grown, the new seats have no names. If
// it has shrunk, it keeps the seats that were requested by name first. realSize is the size before the resizing. If s
// is nil, the seats are interchangeable, and the pool gets no list.
func (s *distinctSeats) rewriteSeatList(pool *fsmpb.Pool, realSize uint64) {
	realSeats := pool.Seats
	pool.Seats = nil
	if s == nil {
		return
	}
	pool.Contract = contracts.ResourceContractKey(pool.Name) // makes it a pool of shared resources
	if len(realSeats) == 0 {
		// The real pool has no list, so its seats are simply numbered from 1.
		if pool.Size > seats.MaxListedSeats {
			return // there are too many to list
		}
		for n := uint32(1); uint64(n) <= realSize; n++ {
			realSeats = append(realSeats, &fsmpb.OwnSeat{Number: n})
		}
	}
	pool.Seats = resizeSeatList(s.replaceNamesWithNumbers(realSeats), pool.Size)
}

// replaceNamesWithNumbers returns copies of the seats without their names, and records each name's number in
// s.numberByName. The seats that somebody has requested come first.
func (s *distinctSeats) replaceNamesWithNumbers(realSeats []*fsmpb.OwnSeat) []*fsmpb.OwnSeat {
	s.numberByName = map[string]string{}
	var requested, others []*fsmpb.OwnSeat
	for _, original := range realSeats {
		number := fmt.Sprint(original.Number)
		seat := &fsmpb.OwnSeat{Number: original.Number, OutOfService: new(original.GetOutOfService())}
		s.numberByName[original.Name] = number
		if s.requested[original.Name] || s.requested[number] {
			requested = append(requested, seat)
		} else {
			others = append(others, seat)
		}
	}
	return slices.Concat(requested, others)
}

// resizeSeatList drops seats from the end of a list, or adds seats with the highest free numbers, until the list has
// the given size. It adds none beyond seats.MaxListedSeats.
func resizeSeatList(original []*fsmpb.OwnSeat, size uint64) []*fsmpb.OwnSeat {
	if size <= uint64(len(original)) {
		return original[:size]
	}
	list := original
	for number := uint32(seats.MaxSharedResources); uint64(len(list)) < min(size, seats.MaxListedSeats); number-- {
		taken := slices.ContainsFunc(original, func(seat *fsmpb.OwnSeat) bool { return seat.Number == number })
		if !taken {
			list = append(list, &fsmpb.OwnSeat{Number: number})
		}
	}
	return list
}

// seatOf returns the seat that a request asks for in the replay, or "". A lease from before the replay keeps its seat.
func (s *distinctSeats) seatOf(request *Request) string {
	switch {
	case s == nil:
		return ""
	case request.predatesStart && len(request.seatNumbers) == 1:
		return fmt.Sprint(request.seatNumbers[0])
	case request.checkout.Seat == "":
		return ""
	}
	return cmp.Or(s.numberByName[request.checkout.Seat], request.checkout.Seat)
}
