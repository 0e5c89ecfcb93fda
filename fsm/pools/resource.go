package pools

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
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// A resource pool grants shared resources, such as test rigs. Each of its seats (OwnSeat) has a number, and may have a
// name, values for the job's environment, and a note that it is out of service. Without a list of such details, a pool
// has the seats from 1 to its size. It has a built-in, unsigned contract, and so does a monitored pool.

// Limits for a resource pool (rule V6).
const (
	MaxListedSeats    = plain.MaxListedSeats
	MaxResourceValues = 32
	// MaxSharedResources limits the size of any resource pool, because a lease lists the number of each of its seats.
	MaxSharedResources = plain.MaxSharedResources
)

// FindResource returns a resource pool's seat with this name or number, or nil. The caller must not change it.
func (p *Pool) FindResource(name string) *fsmpb.OwnSeat {
	if name == "" || !contracts.IsResourceContract(p.Contract) || p.Monitoring != nil {
		return nil
	}
	if seat := p.Lookup.Resources[name]; seat != nil {
		return seat
	}
	n, _ := strconv.ParseUint(name, 10, 32) // after an error, n is a number that no seat has
	return p.ResourceNumbered(uint32(n))
}

// ResourceNumbered returns a resource pool's seat, or nil.
func (p *Pool) ResourceNumbered(n uint32) *fsmpb.OwnSeat {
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
		return p.ResourceNumbered(number).GetValues()
	}
	return nil
}

// ResourceTitle returns a resource's name, or else its number.
func ResourceTitle(x *fsmpb.OwnSeat) string { return cmp.Or(x.Name, fmt.Sprint(x.Number)) }

func indexResources(list []*fsmpb.OwnSeat) (named map[string]*fsmpb.OwnSeat, outOfService []*fsmpb.OwnSeat) {
	named = map[string]*fsmpb.OwnSeat{}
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

// NormaliseResources validates a pool's list of seats, makes it as long as the pool's size, and sorts it by number. It
// drops a list that consists only of the numbers from 1 to the size, because that is the default.
func (t *Tables) NormaliseResources(p *fsmpb.Pool, old *Pool) error {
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
	if !hasNamesOrValues && len(outOfService) == 0 && int(p.Seats[size-1].Number) == size {
		p.Seats = nil
		return nil
	}
	return plain.CheckRange("size of a pool that lists its seats", p.Size, 1, MaxListedSeats)
}

// inheritResources fills in what a list leaves out: each seat's number, and whether it is out of service. A seat gets
// the number of the stored seat with its name, or else the lowest free number.
func (t *Tables) inheritResources(list []*fsmpb.OwnSeat, old *Pool) error {
	taken := map[string]bool{} // names and numbers, which can't collide, because no name consists only of digits
	for _, seat := range list {
		seat.Number = cmp.Or(seat.Number, old.Lookup.Resources[seat.Name].GetNumber())
		for _, key := range []string{seat.Name, fmt.Sprint(seat.Number)} {
			if taken[key] {
				return fmt.Errorf("seats: %s appears twice", key)
			}
			taken[key] = key != "" && key != "0" // any number of seats may lack a name or a number
		}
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
		// A nil note keeps the stored one, and an empty note puts the seat back into service. A resource that only
		// takes over the number of a broken one is not broken itself.
		oldSeat := cmp.Or(old.Lookup.Resources[seat.Name], old.ResourceNumbered(seat.Number))
		nameDiffers := seat.Name != "" && oldSeat.GetName() != "" && seat.Name != oldSeat.Name
		if seat.OutOfService == nil && oldSeat != nil && (!nameDiffers || !t.HasRule(rules.FaultsStayWithNames)) {
			seat.OutOfService = oldSeat.OutOfService
		}
		if seat.GetOutOfService() == "" {
			seat.OutOfService = nil
		}
	}
	return nil
}

// BuiltInContractOf returns the contract for a resource pool or a monitored one.
func BuiltInContractOf(p *fsmpb.Pool) *contracts.Contract {
	return contracts.NewResourceContract(&fsmpb.OwnSeats{Pool: p.Name, Product: p.Products[0].Name, Seats: p.Size})
}

// CheckResourcePool validates a resource pool. monitored is the stored pool if that is monitored.
func CheckResourcePool(p *fsmpb.Pool, monitored *Pool) error {
	switch product := p.Products[0]; {
	case p.Contract != contracts.ResourceContractKey(p.Name) || len(p.MoreContracts) > 0:
		return fmt.Errorf("contract: resource pool %s can only use its built-in contract %s",
			p.Name, contracts.ResourceContractKey(p.Name))
	case len(p.Products) != 1:
		return errors.New("products: a resource pool has exactly one product; create a separate pool for each product")
	case monitored != nil:
		return checkMonitoredChange(monitored, p)
	case hasStandby(product):
		return errors.New("standby: a resource pool can't have standby seats, " +
			"because licet doesn't know which resources a site can reach")
	case product.Seat != "" || p.IdleAfter+product.IdleAfter != 0:
		return errors.New("seat, idle_after: a resource pool can't set these, because a job has its resource " +
			"to itself until it finishes")
	}
	return plain.CheckRange("size", p.Size, 1, MaxSharedResources)
}

// SwapContract replaces a contract's row without any effect on its pools. Either old or next may be nil.
func (s *State) SwapContract(old, next *contracts.Contract) {
	if old != nil {
		s.IndexContract(store.Remove, old)
	}
	if next == nil {
		s.ContractTable.Delete(&s.Checksum, old.Key())
		return
	}
	s.ContractTable.Set(&s.Checksum, next.Key(), next)
	s.IndexContract(store.Add, next)
}

func normaliseResource(seat *fsmpb.OwnSeat) error {
	field := "seats." + ResourceTitle(seat)
	if err := cmp.Or(
		plain.ErrorIf(seat.Name == "" && seat.Number == 0, "seats: each needs a name or a number"),
		plain.CheckOptional(signed.CheckName, "seats", seat.Name),
		plain.ErrorIf(seat.Name != "" && strings.Trim(seat.Name, "0123456789") == "",
			"seats: the name %s would be mistaken for a number; add a letter", seat.Name),
		plain.CheckRange(field+".number", uint64(seat.Number), 0, MaxSharedResources),
		plain.CheckNote(field+".out_of_service", seat.GetOutOfService()),
		plain.CheckRange(field+": number of values", uint64(len(seat.Values)), 0, MaxResourceValues),
	); err != nil {
		return err
	}
	// The values become environment variables, in capitals, so the case of their names doesn't matter.
	const letters, digits = "abcdefghijklmnopqrstuvwxyz", "0123456789"
	slices.SortStableFunc(seat.Values, func(a, b *fsmpb.SeatValue) int {
		return strings.Compare(plain.Lower(a.Name), plain.Lower(b.Name))
	})
	for i, v := range seat.Values {
		err := cmp.Or(signed.CheckName(field+".values", v.Name), plain.CheckNote(field+".values."+v.Name, v.Value))
		if err != nil {
			return err
		}
		name := plain.Lower(v.Name)
		switch {
		case strings.Trim(name, letters+digits+"_") != "" || !strings.Contains(letters, name[:1]):
			return fmt.Errorf("%s.values: %s must begin with a letter, and have only letters, digits and underscores",
				field, v.Name)
		case name == "name":
			return fmt.Errorf("%s.values: a value can't be called name, which is reserved for the seat's name", field)
		case i > 0 && name == plain.Lower(seat.Values[i-1].Name):
			return fmt.Errorf("%s.values: %s appears twice", field, name)
		case v.Value == "":
			return fmt.Errorf("%s.values.%s: it is empty", field, v.Name)
		}
	}
	return nil
}

// ResourceToRepair returns a broken resource without which a request can't be served, or nil.
func (t *Tables) ResourceToRepair(p *Pool, ask *fsmpb.Checkout, reservation string) *fsmpb.OwnSeat {
	if len(p.Lookup.OutOfService) == 0 {
		return nil
	}
	if resource := p.FindResource(ask.Seat); resource.GetOutOfService() != "" {
		return resource
	}
	reservedForOthers := ReservedSeats(p.Products[0], reservation)
	if ask.Count <= SeatsReservedFor(p.Products[0], reservation) && t.HasRule(rules.ReservationsGiveWay) {
		// A request that fits into its own reservation needn't leave seats for the other reservations (rule P7).
		reservedForOthers = 0
	}
	if ask.Count+reservedForOthers+uint64(len(p.Lookup.OutOfService)) > p.Size {
		// Too few are in service: Ann's 2 + 1 reserved + 1 broken exceed 3. Any repair would help, so name the first.
		return p.Lookup.OutOfService[0]
	}
	return nil
}
