package noun

import (
	"testing"

	"github.com/licet/licet/api/apiv1"
)

// A pool that has shrunk still shows the job on a seat that it has lost.
func TestRemovedSeatShowsItsJob(t *testing.T) {
	list := ResourcesOf(apiv1.Pool{Definition: apiv1.PoolDefinition{Size: 2}},
		[]apiv1.Lease{{ID: 7, SeatNumbers: &[]uint32{3}}})
	if len(list) != 3 || list[2].Lease.ID != 7 || seatState(list[2]) != "in use, then removed" {
		t.Errorf("got seats %+v, want three, the last one removed but in use by lease 7", list)
	}
}
