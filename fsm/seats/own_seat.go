package seats

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// A resource pool grants shared resources, such as test rigs. Each of its seats (OwnSeat) has a number, and may have a
// name, values for the job's environment, and a note that it is out of service.

// Limits for a resource pool that lists its seats (rule V6).
const (
	MaxListedSeats = plain.MaxListedSeats
	maxSeatValues  = 32
)

// findSeat returns the seat of a resource pool that has this name or number, or nil. The caller must not change it.
func (p *Pool) findSeat(name string) *fsmpb.OwnSeat {
	if name == "" || !contracts.IsOwn(p.Contract) || p.Watch != nil {
		return nil
	}
	if x := p.names.seats[name]; x != nil {
		return x
	}
	n, _ := strconv.ParseUint(name, 10, 32)
	return p.seatNumbered(uint32(n))
}

// seatNumbered returns a seat by its number, or nil. A pool without a list has the seats from 1 to its size.
func (p *Pool) seatNumbered(n uint32) *fsmpb.OwnSeat {
	byNumber := func(x *fsmpb.OwnSeat, n uint32) int { return cmp.Compare(x.Number, n) }
	if i, found := slices.BinarySearchFunc(p.Seats, n, byNumber); found {
		return p.Seats[i]
	}
	if len(p.Seats) > 0 || n == 0 || uint64(n) > p.Size {
		return nil
	}
	return &fsmpb.OwnSeat{Number: n}
}

// SeatValues returns the values of a seat in a resource pool, or nil if it has none (rule V6).
func (t *Tables) SeatValues(pool string, number uint32) []*fsmpb.SeatValue {
	if p, ok := t.PoolTable.Get(pool); ok {
		return p.seatNumbered(number).GetValues()
	}
	return nil
}

func seatTitle(x *fsmpb.OwnSeat) string { return cmp.Or(x.Name, fmt.Sprint(x.Number)) }

// indexSeats returns the seats by name, and those that are out of service.
func indexSeats(list []*fsmpb.OwnSeat) (named map[string]*fsmpb.OwnSeat, out []*fsmpb.OwnSeat) {
	if len(list) > 0 {
		named = map[string]*fsmpb.OwnSeat{}
	}
	for _, x := range list {
		if x.Name != "" {
			named[x.Name] = x
		}
		if x.OutOfService != nil {
			out = append(out, x)
		}
	}
	return named, out
}

// withAllSeats returns a command whose pool lists its seats as they are stored. What the command leaves out stays as
// it is, so that a file or an older program neither renumbers seats nor puts a broken one back (rules V6, V7).
func (t *Tables) withAllSeats(cmd *fsmpb.PutPool) (*fsmpb.PutPool, *fsmpb.Refusal) {
	old, exists := t.PoolTable.Get(cmd.Pool.Name)
	outdated := exists && cmd.Expected != 0 && cmd.Expected != old.Revision
	if !exists || cmd.Create || outdated {
		// If the pool exists, putPool refuses the command.
		old = &Pool{Pool: new(fsmpb.Pool)}
	}
	cmd = store.Clone(cmd)
	next := &Pool{Pool: cmd.Pool}
	if len(next.Seats) == 0 {
		next.Seats = store.Clone(old.Pool).Seats
	}
	if len(next.Seats) == 0 {
		return cmd, nil
	}
	if err := t.normalSeats(next.Pool, old); err != nil {
		return nil, refusals.BadInput(err)
	}
	for _, oldSeat := range old.Seats {
		// The job knows its seat by name. Under another number, a second job could get it.
		lease, _ := t.holderOfSeat(old.ID, oldSeat.Number)
		if lease != 0 && oldSeat.Name != "" && next.seatNumbered(oldSeat.Number).GetName() != oldSeat.Name {
			return nil, refusals.New(refusals.SeatNameInUse, "pool", old.Name, "seat", oldSeat.Name, "lease", lease)
		}
	}
	return cmd, nil
}

// normalSeats makes a pool's list as long as its size, and sorts it. It drops a list that says no more than the size.
func (t *Tables) normalSeats(p *fsmpb.Pool, old *Pool) error {
	if err := plain.CheckRange("number of seats", uint64(len(p.Seats)), 1, MaxListedSeats); err != nil {
		return err
	}
	size := int(min(p.Size, MaxOwnSeats))
	described := false
	for _, x := range p.Seats {
		if err := normalSeat(x); err != nil {
			return err
		}
		described = described || x.Name != "" || len(x.Values) > 0
	}
	if described && len(p.Seats) != size {
		// Jobs would get a seat that doesn't exist.
		return fmt.Errorf("size: it is %d, but the pool's list of seats has %d; "+
			"`licet pool seat create` and `licet pool seat delete` change both", size, len(p.Seats))
	}
	for len(p.Seats) < size {
		p.Seats = append(p.Seats, new(fsmpb.OwnSeat))
	}
	if err := t.inheritSeats(p.Seats, old); err != nil {
		return err
	}
	slices.SortFunc(p.Seats, func(a, b *fsmpb.OwnSeat) int { return cmp.Compare(a.Number, b.Number) })
	p.Seats = p.Seats[:size]
	_, outOfService := indexSeats(p.Seats)
	if !described && len(outOfService) == 0 && int(p.Seats[size-1].Number) == size {
		p.Seats = nil
		return nil
	}
	return plain.CheckRange("size of a pool that lists its seats", p.Size, 1, MaxListedSeats)
}

// inheritSeats fills in what a list leaves out: each seat's number, and whether it is out of service. A new seat
// gets the lowest free number.
func (t *Tables) inheritSeats(list []*fsmpb.OwnSeat, old *Pool) error {
	taken := map[string]bool{}
	for _, x := range list {
		x.Number = cmp.Or(x.Number, old.names.seats[x.Name].GetNumber())
		for _, key := range []string{x.Name, fmt.Sprint(x.Number)} {
			if taken[key] {
				return fmt.Errorf("seats: %s appears twice", key)
			}
			// A missing name or number is no duplicate.
			taken[key] = key != "" && key != "0"
		}
	}
	last := uint32(0)
	for _, x := range list {
		for x.Number == 0 {
			last++
			if !taken[fmt.Sprint(last)] {
				x.Number = last
			}
		}
		oldSeat := cmp.Or(old.names.seats[x.Name], old.seatNumbered(x.Number))
		replaced := x.Name != "" && oldSeat.GetName() != "" && x.Name != oldSeat.Name &&
			t.Follows(rules.FaultsStayWithNames)
		if x.OutOfService == nil && oldSeat != nil && !replaced {
			x.OutOfService = oldSeat.OutOfService
		}
		if x.GetOutOfService() == "" {
			x.OutOfService = nil
		}
	}
	return nil
}

// normalSeat validates a seat, and sorts its values in place.
func normalSeat(x *fsmpb.OwnSeat) error {
	const letters, digits = "abcdefghijklmnopqrstuvwxyz", "0123456789"
	switch {
	case x.Name == "" && x.Number == 0:
		return errors.New("seats: each needs a name or a number")
	case x.Name == "":
	case signed.CheckName("seats", x.Name) != nil:
		return signed.CheckName("seats", x.Name)
	case strings.Trim(x.Name, digits) == "":
		return fmt.Errorf("seats: the name %s would be mistaken for a number; add a letter", x.Name)
	}
	field := "seats." + seatTitle(x)
	err := cmp.Or(
		plain.CheckRange(field+".number", uint64(x.Number), 0, MaxOwnSeats),
		plain.CheckNote(field+".out_of_service", x.GetOutOfService()),
		plain.CheckRange(field+": number of values", uint64(len(x.Values)), 0, maxSeatValues),
	)
	// The names become those of environment variables, in capitals.
	slices.SortStableFunc(x.Values, func(a, b *fsmpb.SeatValue) int {
		return strings.Compare(plain.Lower(a.Name), plain.Lower(b.Name))
	})
	for i, v := range x.Values {
		err = cmp.Or(err, signed.CheckName(field+".values", v.Name), plain.CheckNote(field+".values."+v.Name, v.Value))
		if err != nil {
			return err
		}
		switch name := plain.Lower(v.Name); {
		case strings.Trim(name, letters+digits+"_") != "" || !strings.Contains(letters, name[:1]):
			return fmt.Errorf("%s.values: %s must begin with a letter, and have only letters, digits and underscores",
				field, v.Name)
		case name == "name":
			return fmt.Errorf("%s.values: a value can't be called name, which is reserved for the seat's name", field)
		case i > 0 && name == plain.Lower(x.Values[i-1].Name):
			return fmt.Errorf("%s.values: %s appears twice", field, name)
		case v.Value == "":
			return fmt.Errorf("%s.values.%s: it is empty", field, v.Name)
		}
	}
	return err
}
