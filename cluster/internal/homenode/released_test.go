package homenode

import (
	"reflect"
	"testing"
	"time"
)

// S3: a promise that an upgraded node overlooked would let a seat be lent twice.
func TestPromisesOfReleases(t *testing.T) {
	w := &world{t: t, dir: "testdata/released/552d427"}
	w.restart()
	want := record{
		Applied: Entry{
			Term:  3,
			Index: 19,
		},
		AppliedLeaseClockMs: 1772359500000,
		EndedMs:             1772359260000,
		LongestExtension:    time.Minute,
		LastCommit:          Entry{Term: 1, Index: 3},
		LeaseMs:             1772370964532,
		WallMs:              1772370901000,
		LapsedMs:            1772370898501,
	}
	if !reflect.DeepEqual(w.current, want) {
		t.Errorf("the node has promised %+v", w.current)
	}
}
