package noun

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/plain"
)

// SeatNumbers says which of the company's own seats a lease has, such as "1,4".
func SeatNumbers(x apiv1.Lease) string {
	if x.SeatNumbers == nil {
		return ""
	}
	texts := make([]string, len(*x.SeatNumbers))
	for i, n := range *x.SeatNumbers {
		texts[i] = fmt.Sprint(n)
	}
	return strings.Join(texts, ",")
}

// SeatNames is like SeatNumbers, with a name in place of each number that has one (rule V6).
func SeatNames(x apiv1.Lease) string {
	if x.OwnSeats == nil {
		return SeatNumbers(x)
	}
	texts := make([]string, len(*x.OwnSeats))
	for i, seat := range *x.OwnSeats {
		texts[i] = cmp.Or(seat.Name, fmt.Sprint(seat.Number))
	}
	return strings.Join(texts, ",")
}

// OwnSeat is one of the company's own seats, with the lease that has it. That has the id 0 if there is none.
type OwnSeat struct {
	apiv1.OwnSeat
	Lease apiv1.Lease `json:"lease,omitzero"`
	// Removed says that the pool has shrunk, and the seat is there only until its lease ends.
	Removed bool `json:"removed,omitempty"`
}

// Is reports whether the seat has a name or a number.
func (x OwnSeat) Is(name string) bool {
	return name != "" && x.Name == name || fmt.Sprint(x.Number) == name
}

// Title is the seat's name, or else its number.
func (x OwnSeat) Title() string { return cmp.Or(x.Name, fmt.Sprint(x.Number)) }

// Reason says why the seat is out of service. It is empty if the seat is in service.
func (x OwnSeat) Reason() string { return *cmp.Or(x.OutOfService, new("")) }

// HasOwnSeats reports whether a pool lends the company's own seats (rule V4).
func HasOwnSeats(x apiv1.Pool) bool {
	return x.Definition.Contract == "own:"+x.Definition.Name && x.Watch == nil
}

// AllSeats returns the seats of a pool of own seats, also if its definition has only their number.
func AllSeats(d apiv1.PoolDefinition) []apiv1.OwnSeat {
	list := slices.Clone(d.Seats)
	for n := uint32(1); len(d.Seats) == 0 && uint64(n) <= min(d.Size, plain.MaxOwnSeats); n++ {
		list = append(list, apiv1.OwnSeat{Number: n})
	}
	return list
}

// FindSeat returns the place of the seat with a name or a number in a list, or -1.
func FindSeat(list []apiv1.OwnSeat, name string) int {
	return slices.IndexFunc(list, func(x apiv1.OwnSeat) bool { return OwnSeat{OwnSeat: x}.Is(name) })
}

// OwnSeatsOf pairs the seats of a pool with its leases.
func OwnSeatsOf(d apiv1.PoolDefinition, leases []apiv1.Lease) (list []OwnSeat) {
	holders := map[uint32]apiv1.Lease{}
	for _, l := range leases {
		for _, n := range *cmp.Or(l.SeatNumbers, new([]uint32)) {
			holders[n] = l
		}
	}
	for _, x := range AllSeats(d) {
		list = append(list, OwnSeat{OwnSeat: x, Lease: holders[x.Number]})
		delete(holders, x.Number)
	}
	for n, l := range holders {
		list = append(list, OwnSeat{OwnSeat: apiv1.OwnSeat{Number: n}, Lease: l, Removed: true})
	}
	slices.SortStableFunc(list, func(a, b OwnSeat) int { return cmp.Compare(a.Number, b.Number) })
	return list
}

// OwnSeats are the columns of an own seat.
var OwnSeats = Table[OwnSeat]{
	{"number", inList, "Number", func(x OwnSeat) any { return x.Number }},
	{"name", inList, "Name", func(x OwnSeat) any { return x.Name }},
	{"state", inList, "State", func(x OwnSeat) any { return seatState(x) }},
	{"lease", inList, "", func(x OwnSeat) any { return showIf(x.Lease.ID != 0, x.Lease.ID) }},
	{"user", inList, "User", func(x OwnSeat) any { return showIf(x.Lease.ID != 0, Person(x.Lease.User)) }},
	{"client|host", inList, "Host", func(x OwnSeat) any { return x.Lease.Client }},
	{"job", inList, "Job", func(x OwnSeat) any { return x.Lease.Job }},
	{"since", inList, "Since", func(x OwnSeat) any { return showIf(x.Lease.ID != 0, Since(x.Lease.Since)) }},
	{"values", inList, "Values", seatValues},
}

// ListedSeats are the columns of an own seat in the definition of its pool.
var ListedSeats = Table[OwnSeat]{
	{"number", inList, "", func(x OwnSeat) any { return x.Number }},
	{"name", inList, "", func(x OwnSeat) any { return x.Name }},
	{"out of service", inList, "", func(x OwnSeat) any { return x.Reason() }},
	{"values", inList, "", seatValues},
}

func seatValues(x OwnSeat) any {
	var pairs []string
	for _, name := range sortedKeys(x.Values) {
		pairs = append(pairs, name+"="+x.Values[name])
	}
	return strings.Join(pairs, " ")
}

func seatState(x OwnSeat) string {
	switch {
	case x.Removed:
		return LeaseState(x.Lease) + ", then removed"
	case x.Lease.ID == 0 && x.Reason() == "":
		return "free"
	case x.Lease.ID == 0:
		return "out of service: " + x.Reason()
	case x.Reason() == "":
		return LeaseState(x.Lease)
	}
	return LeaseState(x.Lease) + ", then out of service: " + x.Reason()
}
