package fold

import (
	"testing"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/trail"
)

func TestOutcomes(t *testing.T) {
	var x OutcomeCache
	hash := make([]byte, 32)
	kept := func(index uint64, position uint32, original []byte) string {
		t.Helper()
		w, err := trail.WriteFromProto(&fsmpb.WriteRecord{
			Seq: 1, Index: index, Position: position, Fingerprint: hash, Chain: hash, Original: original,
		})
		if err != nil {
			t.Fatal(err)
		}
		o, err := x.OutcomeOf(w)
		if err != nil {
			t.Fatal(err)
		}
		return o.ActorName
	}
	x.Add(3, []*fsmpb.Outcome{{ActorName: "ann"}, {ActorName: "bob"}})
	x.Add(5, []*fsmpb.Outcome{{ActorName: "eve", SeatChanges: make([]*fsmpb.SeatChange, maxOutcomes-2)}})
	x.Add(6, []*fsmpb.Outcome{{ActorName: "joe"}})
	got := [...]string{kept(3, 1, nil), kept(3, 2, nil), kept(4, 0, nil), kept(5, 0, nil), kept(6, 0, nil)}
	if got != [...]string{"bob", "", "", "eve", ""} {
		t.Errorf("kept are %q", got)
	}
	if name := kept(3, 0, hash); name != "" {
		t.Errorf("an erased row still names %s", name)
	}
	dropped := x.DropUpTo(4)
	x.Add(7, []*fsmpb.Outcome{{ActorName: "kim"}})
	if got := [...]string{
		kept(3, 0, nil),
		kept(5, 0, nil),
		kept(7, 0, nil),
	}; dropped != 2 ||
		got != [...]string{"", "eve", "kim"} {
		t.Errorf("%d were dropped, and kept are %q", dropped, got)
	}
}
