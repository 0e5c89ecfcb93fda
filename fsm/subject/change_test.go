package subject

import (
	"slices"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/fsm/fsmpb"
)

func TestChangesOfAContract(t *testing.T) {
	version := func(terms *fsmpb.ContractTerms) *fsmpb.Version {
		return &fsmpb.Version{Kind: &fsmpb.Version_Contract{Contract: terms}}
	}
	got := Changes(&fsmpb.Outcome{
		Before: version(&fsmpb.ContractTerms{
			Revision: 1,
			Products: []*fsmpb.Quantity{{Name: "cad", N: 5}, {Name: "cam", N: 2}},
		}),
		After: version(&fsmpb.ContractTerms{
			Revision: 2,
			ExpiryMs: 86_400_000,
			Products: []*fsmpb.Quantity{{Name: "cad", N: 5}, {Name: "sim", N: 3}},
		}),
	})
	want := []Change{
		{"revision", "1", "2", false},
		{"expiry", "", "1970-01-02T00:00:00Z", false},
		{"products.cam", "2", "0", false},
		{"products.sim", "0", "3", false},
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestChangesOfGuests(t *testing.T) {
	version := func(guests ...*fsmpb.Guests) *fsmpb.Version {
		return &fsmpb.Version{Kind: &fsmpb.Version_Pool{Pool: &fsmpb.PoolRecord{Pool: &fsmpb.Pool{Guests: guests}}}}
	}
	got := Changes(&fsmpb.Outcome{
		Before: version(&fsmpb.Guests{Product: "cad", Users: []string{"ann", "bob"}}),
		After: version(&fsmpb.Guests{Product: "cad", Users: []string{"ann", "lee"}},
			&fsmpb.Guests{Product: "cam", Users: []string{"eve"}}),
	})
	want := []Change{{"guests.cad.users", "bob", "lee", true}, {"guests.cam.users", "", "eve", true}}
	if !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestChangeOfOrder(t *testing.T) {
	version := func(names ...string) *fsmpb.Version {
		pool := new(fsmpb.Pool)
		for _, name := range names {
			pool.Limits = append(pool.Limits, &fsmpb.Limit{Name: name})
		}
		return &fsmpb.Version{Kind: &fsmpb.Version_Pool{Pool: &fsmpb.PoolRecord{Pool: pool}}}
	}
	got := Changes(&fsmpb.Outcome{Before: version("a", "b", "c"), After: version("c", "a")})
	want := []Change{{"limits", "b", "", true}, {"limits_order", "a, c", "c, a", false}}
	if !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// A list that a later release adds to a pool or an instance must be comparable too.
func TestEveryListHasAKey(t *testing.T) {
	var check func(m protoreflect.MessageDescriptor)
	check = func(m protoreflect.MessageDescriptor) {
		for i := range m.Fields().Len() {
			f := m.Fields().Get(i)
			if f.Message() == nil {
				continue
			}
			key := f.Message().Fields().Get(0)
			if f.IsList() && (key.IsList() || key.Message() != nil) {
				t.Errorf("%s can't identify an item of %s", key.Name(), f.FullName())
			}
			check(f.Message())
		}
	}
	check(new(fsmpb.Version).ProtoReflect().Descriptor())
}
