package history

import "testing"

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
