package pools

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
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
	if name == "" || !IsResourcePool(p.Pool, p.Monitoring) {
		return nil
	}
	if seat := p.Lookup.byName[name]; seat != nil {
		return seat
	}
	n, _ := strconv.ParseUint(name, 10, 32) // after an error, n is a number that no seat has
	return p.ResourceNumbered(uint32(n))
}

// ResourceNumbered returns a resource pool's seat, or nil.
func (p *Pool) ResourceNumbered(n uint32) *fsmpb.OwnSeat {
	if i := int(n) - 1; i >= 0 && i < len(p.Seats) && p.Seats[i].Number == n {
		return p.Seats[i] // most lists have no gaps
	}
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
	if p, ok := t.poolTable.Get(pool); ok {
		return p.ResourceNumbered(number).GetValues()
	}
	return nil
}

// ResourceTitle returns a resource's name, or else its number.
func ResourceTitle(x *fsmpb.OwnSeat) string { return cmp.Or(x.Name, strconv.Itoa(int(x.Number))) }

// IsDescribed reports whether a resource has a name or values. Any other is no more than its number.
func IsDescribed(x *fsmpb.OwnSeat) bool { return x.GetName() != "" || len(x.GetValues()) > 0 }

// CopyResource returns a copy of a resource that shares its values.
func CopyResource(x *fsmpb.OwnSeat) *fsmpb.OwnSeat {
	return &fsmpb.OwnSeat{Id: x.Id, Number: x.Number, Name: x.Name, Values: x.Values, OutOfService: x.OutOfService}
}

// ListResources returns copies of all of a pool's resources, even if its definition has only their number.
func (p *Pool) ListResources() (list []*fsmpb.OwnSeat) {
	for n := range p.Lookup.all.Numbers {
		list = append(list, CopyResource(p.ResourceNumbered(n)))
	}
	return list
}

// NormaliseResources validates a pool's list of seats, makes it as long as the pool's size, and sorts it by number. It
// drops a list that consists only of the numbers from 1 to the size, because that is the default. The new list shares
// all that is unchanged with the old pool, so that it is cheap to compare.
func (t *Tables) NormaliseResources(p *fsmpb.Pool, old *Pool) error {
	if err := plain.CheckRange("number of seats", uint64(len(p.Seats)), 1, MaxListedSeats); err != nil {
		return err
	}
	size := int(min(p.Size, MaxSharedResources))
	hasNamesOrValues := false
	p.Seats = lists.Map(p.Seats, CopyResource)
	for _, seat := range p.Seats {
		if stored := old.predecessorOf(seat); repeats(seat, stored) {
			seat.Values = stored.Values
		} else if err := normaliseResource(seat, stored.GetValues()); err != nil {
			return err
		}
		hasNamesOrValues = hasNamesOrValues || IsDescribed(seat)
	}
	if hasNamesOrValues && len(p.Seats) != size {
		// Such a list describes real resources. If it were padded, jobs would get a resource that doesn't exist.
		return fmt.Errorf("size: it is %d, but the pool's list of seats has %d; "+
			"`licet pool seat create` and `licet pool seat delete` change both", size, len(p.Seats))
	}
	for len(p.Seats) < size {
		p.Seats = append(p.Seats, new(fsmpb.OwnSeat))
	}
	if err := t.inheritResources(p.Name, p.Seats, old); err != nil {
		return err
	}
	slices.SortFunc(p.Seats, func(a, b *fsmpb.OwnSeat) int { return cmp.Compare(a.Number, b.Number) })
	p.Seats = p.Seats[:size] // a pool that shrinks loses its highest numbers
	for i, seat := range p.Seats {
		stored := old.ResourceNumbered(seat.Number)
		if isSameButForService(seat, stored) && seat.GetOutOfService() == stored.GetOutOfService() {
			p.Seats[i] = stored
		}
	}
	if isDefaultList(p.Seats) {
		p.Seats = nil
		return nil
	}
	return plain.CheckRange("size of a pool that lists its seats", p.Size, 1, MaxListedSeats)
}

// repeats reports whether an entry of a list says nothing new about a stored resource, which may be nil.
func repeats(x, stored *fsmpb.OwnSeat) bool {
	return stored != nil && x.Name == stored.Name && (x.Number == 0 || x.Number == stored.Number) &&
		x.GetOutOfService() == stored.GetOutOfService() && slices.EqualFunc(x.Values, stored.Values, isSameValue)
}

// isDefaultList reports whether a sorted list of seats has nothing but the numbers from 1 to its length.
func isDefaultList(list []*fsmpb.OwnSeat) bool {
	hasDetails := func(x *fsmpb.OwnSeat) bool { return IsDescribed(x) || x.OutOfService != nil }
	return len(list) == 0 || int(list[len(list)-1].Number) == len(list) && !slices.ContainsFunc(list, hasDetails)
}

// KeepsAllButResources reports whether a pool's next definition differs only in the list of its resources.
func (p *Pool) KeepsAllButResources(next *fsmpb.Pool) bool {
	return proto.Equal(withoutResources(p.Pool), withoutResources(next))
}

// KeepsAllButService reports whether a pool's next definition only takes resources into or out of service.
func (p *Pool) KeepsAllButService(next *fsmpb.Pool) bool {
	for n := range p.Lookup.all.Numbers {
		if !isSameButForService(p.ResourceNumbered(n), (&Pool{Pool: next}).ResourceNumbered(n)) {
			return false
		}
	}
	return p.KeepsAllButResources(next)
}

// isSameButForService compares resources whose values are shared if they are equal. Either may be nil.
func isSameButForService(a, b *fsmpb.OwnSeat) bool {
	return a != nil && b != nil && a.Id == b.Id && a.Number == b.Number && a.Name == b.Name &&
		slices.Equal(a.Values, b.Values)
}

func withoutResources(p *fsmpb.Pool) *fsmpb.Pool {
	if len(p.Seats) > 0 {
		p = store.ShallowCopy(p)
		p.Seats = nil
	}
	return p
}

// predecessorOf returns the pool's resource with the name of a new one, or else with its number, or nil.
func (p *Pool) predecessorOf(next *fsmpb.OwnSeat) *fsmpb.OwnSeat {
	return cmp.Or(p.Lookup.byName[next.Name], p.ResourceNumbered(next.Number))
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
		s.contracts().IndexContract(store.Remove, old)
	}
	if next == nil {
		s.DeleteRow(&s.ContractTable, old.Key())
		return
	}
	s.SetRow(&s.ContractTable, next.Key(), next)
	s.contracts().IndexContract(store.Add, next)
}

// normaliseResource validates a resource, and sorts its values. If those equal the stored ones, it shares them.
func normaliseResource(seat *fsmpb.OwnSeat, stored []*fsmpb.SeatValue) error {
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
	seat.Values = sortedValues(seat.Values)
	if slices.EqualFunc(seat.Values, stored, isSameValue) {
		seat.Values = stored
		return nil
	}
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

func sortedValues(values []*fsmpb.SeatValue) []*fsmpb.SeatValue {
	values = slices.Clone(values)
	slices.SortStableFunc(values, func(a, b *fsmpb.SeatValue) int {
		return strings.Compare(plain.Lower(a.Name), plain.Lower(b.Name))
	})
	return values
}

func isSameValue(a, b *fsmpb.SeatValue) bool { return a.Name == b.Name && a.Value == b.Value }
