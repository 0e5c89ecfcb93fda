package seats_test

import (
	"testing"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// P2: in a pool of 10 with A capped at 3, B can always get 7 seats.
func TestCapLeavesRoom(t *testing.T) {
	r := SeatReplica(t)
	for range 3 {
		r.Must(CheckoutBody(&fsmpb.Checkout{
			Pool: "design", Product: "a", User: "ann@example.org", Client: "host", Holder: Holder(1),
		}))
	}
	r.MustFail(refusals.CapReached, CheckoutBody(&fsmpb.Checkout{
		Pool: "design", Product: "a", User: "ann@example.org", Client: "host", Holder: Holder(1),
	}))
	r.Must(CheckoutBody(&fsmpb.Checkout{
		Pool: "design", Product: "b", User: "bob@example.org", Client: "host", Count: 7, Holder: Holder(1),
	}))
	r.MustFail(refusals.PoolFull, CheckoutBody(&fsmpb.Checkout{
		Pool: "design", Product: "b", User: "bob@example.org", Client: "host", Holder: Holder(1),
	}))
	CheckRestored(t, r.State)
}
