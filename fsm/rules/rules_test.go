package rules

import "testing"

func TestChangeAppliesFromItsRevisionOn(t *testing.T) {
	for revision, want := range map[uint32]bool{0: false, Revision4: false, Revision5: true, Newest: true} {
		if got := TicketsSayWhy.In(revision); got != want {
			t.Errorf("revision %d: got %t, want %t", revision, got, want)
		}
	}
}
