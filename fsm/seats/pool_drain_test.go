package seats_test

import (
	"fmt"
	"testing"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// D1: the order in which a pool's leases end is part of the outcome, so earlier rules keep theirs.
func TestDrainOrder(t *testing.T) {
	for revision, want := range map[uint32][]uint64{rules.Revision4: {4, 3, 2, 1}, rules.Newest: {1, 2, 3, 4}} {
		m := TwoPurchases(t, Unchanged)
		m.SetRules(revision)
		for i := range 4 {
			m.Must(BriefCheckout(fmt.Sprint("user", i), 1))
		}
		o := m.Must(&fsmpb.Body{Kind: &fsmpb.Body_DeletePool{DeletePool: &fsmpb.DeletePool{Pool: "both", Force: true}}})
		Equal(t, fmt.Sprint("the leases that end under rules ", revision),
			lists.Map(o.SeatChanges, (*fsmpb.SeatChange).GetLease), want)
	}
}
