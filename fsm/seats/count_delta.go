package seats

import (
	"cmp"

	"github.com/licet/licet/fsm/fsmpb"
)

// This file has the amounts in which seats are counted: what somebody holds (SeatCount), and how taking or freeing
// those seats changes the totals (useDelta).
//
// An amount can have a charge, which says how many of its seats come from each contract. If the product is priced in
// units, such as 5 credits for a seat, the charge has that cost too.

// SeatCount describes the seats that a lease, project token or offer holds.
type SeatCount struct {
	// Count is the number of seats, or their cost if the product takes units: 2 seats at 5 units each count as 10.
	// All counts of a pool work this way (rule U2).
	Count uint64
	// reserved is how many of them come from the named reservation.
	reserved    uint64
	reservation string
	// Charge is nil if the seats are charged to the pool's first contract, and take no units.
	Charge *fsmpb.Charge
}

// newSeatCount builds a SeatCount from the fields of a stored record. number is in seats, never in units.
func newSeatCount(number, reserved uint64, reservation string, charge *fsmpb.Charge) SeatCount {
	count := number * max(charge.GetCost(), 1)
	return SeatCount{Count: count, reserved: reserved, reservation: reservation, Charge: charge}
}

// seats returns how many seats the program has, whatever each of them costs.
func (x SeatCount) seats() uint64 {
	if x.Charge == nil {
		return x.Count
	}
	return x.Count / max(x.Charge.Cost, 1)
}

func (x SeatCount) takenDelta() useDelta {
	//nolint:gosec // G115: seats are far below 2^63
	return useDelta{used: int64(x.Count), reserved: int64(x.reserved), reservation: x.reservation, charge: x.Charge}
}

func (x SeatCount) freedDelta() useDelta { return x.takenDelta().negative() }

// useDelta is a change to the seat counts. Its numbers may be negative.
type useDelta struct {
	used, offered, borrowed, waiting int64
	// reserved is the part of used that comes from the named reservation.
	reservation string
	reserved    int64
	// charge names the contracts of the used seats, as in SeatCount.
	charge    *fsmpb.Charge
	isStandby bool
}

// plus adds two changes. They must not refer to different reservations, or to standby leases.
func (x useDelta) plus(y useDelta) useDelta {
	return useDelta{
		used:        x.used + y.used,
		offered:     x.offered + y.offered,
		borrowed:    x.borrowed + y.borrowed,
		waiting:     x.waiting + y.waiting,
		reservation: cmp.Or(x.reservation, y.reservation),
		reserved:    x.reserved + y.reserved,
		charge:      cmp.Or(x.charge, y.charge),
	}
}

func (x useDelta) negative() useDelta {
	x.used = -x.used
	x.offered = -x.offered
	x.borrowed = -x.borrowed
	x.waiting = -x.waiting
	x.reserved = -x.reserved
	return x
}
