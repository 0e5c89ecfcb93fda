package subject_test

import (
	"fmt"
	"testing"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/subject"
)

// V12, P14: an undo reaches the rig or the reservation that was changed, and no later one with its number or name.
func TestUndoFollowsIdentities(t *testing.T) {
	rig := func(id uint64, name, fault string) *fsmpb.Pool {
		return &fsmpb.Pool{Seats: []*fsmpb.OwnSeat{{Number: 1, Id: id, Name: name, OutOfService: &fault}}}
	}
	reserved := func(user string, seats uint64) *fsmpb.Pool {
		r := &fsmpb.Reservation{Name: "reservation-1", Seats: seats, Users: []string{user}}
		return &fsmpb.Pool{Products: []*fsmpb.PoolProduct{{Name: "cad", Reservations: []*fsmpb.Reservation{r}}}}
	}
	oldID := pools.ResourceID(&fsmpb.OwnSeat{Name: "a"})
	for want, versions := range map[string][3]*fsmpb.Pool{
		"1 b was []":        {rig(7, "a", "was"), rig(7, "a", "is"), rig(7, "b", "is")},
		"1 c was []":        {rig(0, "a", "was"), rig(0, "a", "is"), rig(oldID, "c", "is")},
		"1 b is [seats.a]":  {rig(7, "a", "was"), rig(7, "a", "is"), rig(8, "b", "is")},
		"0 a was 1 b is []": {rig(7, "a", "was"), {}, rig(8, "b", "is")},
		"[products.cad.reservations.reservation-1]": {reserved("ann", 1), reserved("ann", 2), reserved("bob", 2)},
	} {
		undone, conflicts := subject.Undo(versions[2], versions[0], versions[1])
		got := ""
		for _, x := range undone.Seats {
			got += fmt.Sprintf("%d %s %s ", x.Number, x.Name, x.GetOutOfService())
		}
		got += fmt.Sprint(conflicts)
		if got != want {
			t.Errorf("got %q instead of %q", got, want)
		}
	}
}
