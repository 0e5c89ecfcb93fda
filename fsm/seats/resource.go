package seats

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// A resource pool grants shared resources, such as test rigs. Each of its seats (OwnSeat) has a number, and may have a
// name, values for the job's environment, and a note that it is out of service. A pool needs a list of seats only
// for such details. Without a list, it has the seats from 1 to its size.

// Limits for a resource pool that lists its seats (rule V6).
const (
	MaxListedSeats    = plain.MaxListedSeats
	maxResourceValues = 32
)

// findResource returns the seat of a resource pool that has this name or number, or nil. The caller must not change it.
// Pools with a vendor's contract and monitored pools have no such seats.
func (p *Pool) findResource(name string) *fsmpb.OwnSeat {
	if name == "" || !contracts.IsResourceContract(p.Contract) || p.Monitoring != nil {
		return nil
	}
	if seat := p.lookup.resources[name]; seat != nil {
		return seat
	}
	n, _ := strconv.ParseUint(name, 10, 32) // after an error, n is a number that no seat has
	return p.resourceNumbered(uint32(n))
}

// resourceNumbered returns a seat by its number, or nil. A pool without a list has the seats from 1 to its size.
func (p *Pool) resourceNumbered(n uint32) *fsmpb.OwnSeat {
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
		return p.resourceNumbered(number).GetValues()
	}
	return nil
}

// resourceTitle returns a seat's name, or else its number.
func resourceTitle(x *fsmpb.OwnSeat) string { return cmp.Or(x.Name, fmt.Sprint(x.Number)) }

// indexResources returns the seats by name, and those that are out of service.
func indexResources(list []*fsmpb.OwnSeat) (named map[string]*fsmpb.OwnSeat, outOfService []*fsmpb.OwnSeat) {
	if len(list) > 0 {
		named = map[string]*fsmpb.OwnSeat{}
	}
	for _, seat := range list {
		if seat.Name != "" {
			named[seat.Name] = seat
		}
		if seat.OutOfService != nil {
			outOfService = append(outOfService, seat)
		}
	}
	return named, outOfService
}

// withAllResources returns a copy of a command with a complete list of seats. It takes what the command leaves out from
// the stored pool. A pool file or an older client therefore neither renumbers seats nor puts a broken one back into
// service (rules V6, V7).
func (t *Tables) withAllResources(cmd *fsmpb.PutPool) (*fsmpb.PutPool, *fsmpb.Refusal) {
	old, exists := t.PoolTable.Get(cmd.Pool.Name)
	outdated := exists && cmd.Expected != 0 && cmd.Expected != old.Revision
	if !exists || cmd.Create || outdated {
		// There is nothing to inherit: either the pool is new, or putPool is going to refuse the command.
		old = &Pool{Pool: new(fsmpb.Pool)}
	}
	cmd = store.Clone(cmd)
	next := &Pool{Pool: cmd.Pool}
	if len(next.Seats) == 0 {
		next.Seats = store.Clone(old.Pool).Seats
	}
	if len(next.Seats) == 0 {
		return cmd, nil // the stored pool has no list either
	}
	if err := t.normaliseResources(next.Pool, old); err != nil {
		return nil, refusals.BadInput(err)
	}
	if refusal := t.checkUsedResourcesKeepNames(old, next); refusal != nil {
		return nil, refusal
	}
	return cmd, nil
}

// checkUsedResourcesKeepNames refuses to rename, renumber or remove a named seat that is in use. Its job knows the seat
// by name, but the lease holds the number, so a second job could get the same resource under a new number.
func (t *Tables) checkUsedResourcesKeepNames(old, next *Pool) *fsmpb.Refusal {
	for _, oldSeat := range old.Seats {
		leaseID, _ := t.holderOfResource(old.ID, oldSeat.Number)
		if leaseID == 0 || oldSeat.Name == "" {
			continue
		}
		if next.resourceNumbered(oldSeat.Number).GetName() != oldSeat.Name {
			return refusals.New(refusals.SeatNameInUse, "pool", old.Name, "seat", oldSeat.Name, "lease", leaseID)
		}
	}
	return nil
}

// normaliseResources validates a pool's list of seats, makes it as long as the pool's size, and sorts it by number. It
// drops a list that consists only of the numbers from 1 to the size, because that is the default.
func (t *Tables) normaliseResources(p *fsmpb.Pool, old *Pool) error {
	if err := plain.CheckRange("number of seats", uint64(len(p.Seats)), 1, MaxListedSeats); err != nil {
		return err
	}
	size := int(min(p.Size, MaxSharedResources))
	hasNamesOrValues := false
	for _, seat := range p.Seats {
		if err := normaliseResource(seat); err != nil {
			return err
		}
		hasNamesOrValues = hasNamesOrValues || seat.Name != "" || len(seat.Values) > 0
	}
	if hasNamesOrValues && len(p.Seats) != size {
		// Such a list describes real resources. If it were padded, jobs would get a resource that doesn't exist.
		return fmt.Errorf("size: it is %d, but the pool's list of seats has %d; "+
			"`licet pool seat create` and `licet pool seat delete` change both", size, len(p.Seats))
	}
	for len(p.Seats) < size {
		p.Seats = append(p.Seats, new(fsmpb.OwnSeat))
	}
	if err := t.inheritResources(p.Seats, old); err != nil {
		return err
	}
	slices.SortFunc(p.Seats, func(a, b *fsmpb.OwnSeat) int { return cmp.Compare(a.Number, b.Number) })
	p.Seats = p.Seats[:size] // a pool that shrinks loses its highest numbers
	_, outOfService := indexResources(p.Seats)
	numbersHaveNoGaps := int(p.Seats[size-1].Number) == size
	if !hasNamesOrValues && len(outOfService) == 0 && numbersHaveNoGaps {
		p.Seats = nil
		return nil
	}
	return plain.CheckRange("size of a pool that lists its seats", p.Size, 1, MaxListedSeats)
}

// inheritResources fills in what a list leaves out: each seat's number, and whether it is out of service. A new seat
// gets the lowest free number.
func (t *Tables) inheritResources(list []*fsmpb.OwnSeat, old *Pool) error {
	taken := map[string]bool{}
	if err := inheritResourceNumbers(list, old, taken); err != nil {
		return err
	}
	nextNumber := uint32(1)
	for _, seat := range list {
		if seat.Number == 0 {
			for taken[fmt.Sprint(nextNumber)] {
				nextNumber++
			}
			seat.Number = nextNumber
			nextNumber++
		}
		t.inheritOutOfService(seat, old)
	}
	return nil
}

// inheritResourceNumbers gives each seat without a number that of the stored seat with the same name, if there is one.
// It adds all names and numbers of the list to taken, and returns an error if one appears twice. A name can't collide
// with a number, because it never consists only of digits.
func inheritResourceNumbers(list []*fsmpb.OwnSeat, old *Pool, taken map[string]bool) error {
	const noName, noNumber = "", "0"
	for _, seat := range list {
		if seat.Number == 0 {
			seat.Number = old.lookup.resources[seat.Name].GetNumber()
		}
		for _, key := range []string{seat.Name, fmt.Sprint(seat.Number)} {
			if key == noName || key == noNumber {
				continue
			}
			if taken[key] {
				return fmt.Errorf("seats: %s appears twice", key)
			}
			taken[key] = true
		}
	}
	return nil
}

// inheritOutOfService sets the note that says why a seat is out of service. In a command, nil keeps the stored note,
// and an empty note puts the seat back into service.
func (t *Tables) inheritOutOfService(seat *fsmpb.OwnSeat, old *Pool) {
	oldSeat := cmp.Or(old.lookup.resources[seat.Name], old.resourceNumbered(seat.Number))
	// A resource that only takes over the number of a broken one is not broken itself.
	nameDiffers := seat.Name != "" && oldSeat.GetName() != "" && seat.Name != oldSeat.Name
	isOtherResource := nameDiffers && t.HasRule(rules.FaultsStayWithNames)
	if seat.OutOfService == nil && oldSeat != nil && !isOtherResource {
		seat.OutOfService = oldSeat.OutOfService
	}
	if seat.GetOutOfService() == "" {
		seat.OutOfService = nil
	}
}
