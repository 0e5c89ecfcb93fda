package history

import (
	"testing"

	"github.com/licet/licet/fsm"
)

func TestTwoObjectsCannotShareARealID(t *testing.T) {
	ids := idMap{}.withLive([]uint64{1, 2}, "ann")
	if !ids.bind(2, 7) {
		t.Fatal("the later object can't get id 7")
	}
	if ids.bind(1, 7) {
		t.Error("the earlier object got id 7 too")
	}
	if !ids.bind(1, 6) {
		t.Error("the earlier object can't get id 6")
	}
}

// A checkout of unknown outcome may have come before or after lease 34, and only one order lets it be lease 33.
func TestStatesWithDifferentFloorsDiffer(t *testing.T) {
	key := func(floor uint64) string {
		s := state{machine: &machine{setup: new(Setup), view: fsm.New().View()}}
		s.leases = idMap{last: 34, live: []idPair{{model: 1, floor: floor}}}
		return s.withKey().key
	}
	if key(31) == key(34) {
		t.Error("the search would skip one of the orders")
	}
}
