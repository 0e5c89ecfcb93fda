package base

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// Quantity is a named count, such as the number of named users in an area.
type Quantity struct {
	Name string
	N    uint64
}

// Quantities is a list of counts, sorted by name and without duplicates. It is never changed in place.
type Quantities []Quantity

// QuantitiesOf converts a map to a sorted list.
func QuantitiesOf(m map[string]uint64) Quantities {
	q := make(Quantities, 0, len(m))
	for _, name := range slices.Sorted(maps.Keys(m)) {
		q = append(q, Quantity{name, m[name]})
	}
	return q
}

// Map is the reverse of QuantitiesOf.
func (q Quantities) Map() map[string]uint64 {
	m := make(map[string]uint64, len(q))
	for _, x := range q {
		m[x.Name] = x.N
	}
	return m
}

// Get returns the count for a name, or 0 if the name is absent.
func (q Quantities) Get(name string) uint64 {
	if i, ok := slices.BinarySearchFunc(q, name, byQuantityName); ok {
		return q[i].N
	}
	return 0
}

// Has reports whether the name is present, even with a count of 0.
func (q Quantities) Has(name string) bool {
	_, ok := slices.BinarySearchFunc(q, name, byQuantityName)
	return ok
}

// Equal reports whether both lists have the same names and counts.
func (q Quantities) Equal(other Quantities) bool { return slices.Equal(q, other) }

func byQuantityName(x Quantity, name string) int { return cmp.Compare(x.Name, name) }

// Sum returns the total of all counts.
func (q Quantities) Sum() uint64 { return lists.Sum(q, func(x Quantity) uint64 { return x.N }) }

// With returns a copy of q in which the counts from changes replace those of the same name. A name that q lacks is
// added, unless its count is 0, so that unused names can't pile up.
func (q Quantities) With(changes Quantities) Quantities {
	next := slices.Clone(q)
	for _, c := range changes {
		i, found := slices.BinarySearchFunc(next, c.Name, byQuantityName)
		switch {
		case found:
			next[i].N = c.N
		case c.N > 0:
			next = slices.Insert(next, i, c)
		}
	}
	return next
}

// Plus returns the sum of q and more, name by name. It drops names with a count of 0.
func (q Quantities) Plus(more Quantities) Quantities {
	return q.combine(more, func(a, b uint64) uint64 { return a + b })
}

// Raised returns q with n more of one name, modulo 2^64. It drops that name at zero.
func (q Quantities) Raised(name string, n uint64) Quantities {
	byName := func(x Quantity, y string) int { return strings.Compare(x.Name, y) }
	i, found := slices.BinarySearchFunc(q, name, byName)
	before, after := q[:i], q[i:]
	if found {
		n, after = n+q[i].N, after[1:]
	}
	if n == 0 {
		return slices.Concat(before, after)
	}
	return slices.Concat(before, Quantities{{Name: name, N: n}}, after)
}

// Minus returns q minus less, name by name. It drops names with a count of 0. No count in less may exceed its
// count in q.
func (q Quantities) Minus(less Quantities) Quantities {
	return q.combine(less, func(a, b uint64) uint64 { return a - b })
}

// combine merges two sorted lists. A name's new count is op(count in q, count in other), where a missing name counts as
// 0. Names whose new count is 0 are dropped.
func (q Quantities) combine(other Quantities, op func(a, b uint64) uint64) Quantities {
	next := make(Quantities, 0, len(q)+len(other))
	for len(q) > 0 || len(other) > 0 {
		var a, b Quantity
		switch {
		case len(other) == 0 || len(q) > 0 && q[0].Name < other[0].Name:
			a, q = q[0], q[1:]
		case len(q) == 0 || other[0].Name < q[0].Name:
			b, other = other[0], other[1:]
		default:
			a, q = q[0], q[1:]
			b, other = other[0], other[1:]
		}
		if n := op(a.N, b.N); n != 0 {
			next = append(next, Quantity{cmp.Or(a.Name, b.Name), n})
		}
	}
	return next
}

// ExcessOver returns the excess of q over limit, for the names that have one.
func (q Quantities) ExcessOver(limit Quantities) (over Quantities) {
	for _, x := range q {
		if maximum := limit.Get(x.Name); x.N > maximum {
			over = append(over, Quantity{x.Name, x.N - maximum})
		}
	}
	return over
}

// Proto converts the list to protobuf messages.
func (q Quantities) Proto() []*fsmpb.Quantity {
	list := make([]*fsmpb.Quantity, len(q))
	messages := make([]fsmpb.Quantity, len(q)) // one allocation for all of them
	for i, x := range q {
		list[i] = &messages[i]
		list[i].Name = x.Name
		list[i].N = x.N
	}
	return list
}

// QuantitiesFromProto converts a list without validating or sorting it. Use it for rows that the state machine wrote.
func QuantitiesFromProto(p []*fsmpb.Quantity) Quantities {
	q := make(Quantities, len(p))
	for i, x := range p {
		q[i] = Quantity{x.GetName(), x.GetN()}
	}
	return q
}

// ParseAreas validates a command's numbers by area, and returns them sorted. field names the list in error messages.
func ParseAreas(field string, p []*fsmpb.Quantity) (Quantities, error) {
	if len(p) > signed.MaxAreas {
		return nil, fmt.Errorf("%s: %d areas exceed the limit of %d", field, len(p), signed.MaxAreas)
	}
	q := QuantitiesFromProto(p)
	slices.SortFunc(q, func(a, b Quantity) int { return cmp.Compare(a.Name, b.Name) })
	for i, x := range q {
		if err := signed.CheckName(field, x.Name); err != nil {
			return nil, err
		}
		if i > 0 && q[i-1].Name == x.Name {
			return nil, fmt.Errorf("%s: area %s appears twice", field, x.Name)
		}
		if x.N > signed.MaxQuantity {
			return nil, fmt.Errorf("%s.%s: %d is more than %d", field, x.Name, x.N, signed.MaxQuantity)
		}
	}
	return q, nil
}

// ProtoIn is like Proto, but avoids allocations by reusing the encoder's messages. The result is valid only until e
// encodes another row.
func (q Quantities) ProtoIn(e *store.Encoder) []*fsmpb.Quantity {
	list := e.NextQuantities(len(q))
	for i, x := range q {
		list[i].Name = x.Name
		list[i].N = x.N
	}
	return list
}
