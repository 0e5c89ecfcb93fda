package seats_test

import (
	"testing"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// K9, V6, V7: a lease that replaces another has the same own seat, on which its job is running.
func TestReplacementKeepsItsSeat(t *testing.T) {
	r := NewReplica(t)
	r.SetRules(rules.Newest)
	seats := func(reason string) []*fsmpb.OwnSeat {
		return []*fsmpb.OwnSeat{{Name: "a"}, {Name: "b", OutOfService: &reason}}
	}
	r.Must(LabPoolBody(2, true, seats("")...))
	replacing := func(l *fsmpb.LeaseRecord, seat string) *fsmpb.Body {
		body := LabCheckout(seat, "")
		body.GetCheckout().Replaces = &fsmpb.Replaced{Lease: l.Id, Holder: body.GetCheckout().Holder}
		return body
	}
	l := r.Must(replacing(r.Must(LabCheckout("b", "")).GetLease().Lease, "")).GetLease().Lease
	Equal(t, "the seat", l.SeatNumbers, []uint32{2})
	r.MustFail(refusals.LeaseNotReplaced, replacing(l, "a"))
	r.Must(LabPoolBody(2, false, seats("broken")...))
	r.MustFail(refusals.LeaseNotReplaced, replacing(l, ""))
}
