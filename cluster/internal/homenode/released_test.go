package homenode

import (
	"encoding/base64"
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

// S7: an upgraded node still knows which program has a resumed lease.
func TestResumptionsOfReleases(t *testing.T) {
	w := &world{t: t, dir: "testdata/released/c219c35"}
	w.restart()

	holder, err := base64.StdEncoding.DecodeString("pshy04I7hlXhUYk9DqkWkw==")
	w.check(err)
	if w.latestResumption(2, holder) != 1798927963691 {
		t.Errorf("the resumptions are %+v", w.current.Resumptions)
	}
}
