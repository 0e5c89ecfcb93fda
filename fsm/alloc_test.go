package fsm_test

import (
	"testing"

	"github.com/licet/licet/fsm"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// The most common commands have an allocation budget, because garbage collection competes with them
// for processor time. Each budget is a fifth above the measured value.
func TestAllocationsOfHotKinds(t *testing.T) {
	const n, entries = 128, 10
	most := map[string]float64{"create": 25, "checkout": 37, "renew": 15, "check-in": 25}
	for _, hot := range hotKinds {
		t.Run(hot.kind, func(t *testing.T) {
			s := hotView(t).Fork()
			list := make([][]byte, entries+1)
			for e := range list {
				list[e] = hotEntry(t, hot.body, e, n)
			}
			next := 0
			each := testing.AllocsPerRun(entries, func() {
				outcomes, err := s.Apply(s.LastIndex+1, 1, list[next])
				if err != nil || outcomes[n-1].Refusal != nil || outcomes[n-1].Repeated {
					t.Fatalf("got %v, %v, want new, successful outcomes", outcomes, err)
				}
				_ = s.View()
				next++
			}) / n
			if each > most[hot.kind] {
				t.Errorf("%.1f allocations a command are more than %.0f", each, most[hot.kind])
			}
		})
	}
}

func TestAllocationsOfDecoding(t *testing.T) {
	for _, hot := range hotKinds {
		entry, body := hotEntry(t, hot.body, 0, 256), MustCommand(t, "x", hot.body(0)).Body
		// Decoding allocates the entry, its text, its commands and their list, however many
		// commands there are.
		if n := testing.AllocsPerRun(100, func() { _, _ = fsm.DecodeEntry(entry) }); n > 5 {
			t.Errorf("%s: %.0f allocations for an entry", hot.kind, n)
		}
		// Decoding allocates twice for the kind, and once for each nested message and string.
		if n := testing.AllocsPerRun(100, func() { _, _ = fsm.DecodeBody(body) }); n > 10 {
			t.Errorf("%s: %.0f allocations for a body", hot.kind, n)
		}
	}
}
