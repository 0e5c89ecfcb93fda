package notify

import (
	"testing"

	"github.com/licet/licet/fsm/notices"
)

// X6: a subject says that the uses have run out only if none is left.
func TestSubjectsAboutUses(t *testing.T) {
	for want, n := range map[string]notices.Notice{
		"92 % of the uses of export are spent":            {Kind: notices.UsesLow, Used: 92, Percent: 80},
		"Only 15 uses of export left":                     {Kind: notices.UsesSpent, Used: 85},
		"Only 10 uses of export left, with the overdraft": {Kind: notices.UsesSpent, Used: 100, Allocation: 10},
		"The uses of export have run out":                 {Kind: notices.UsesSpent, Used: 100},
	} {
		n.Product, n.Size = "export", 100
		if got := usesText(&n).Subject; got != want {
			t.Errorf("subject = %q, want %q", got, want)
		}
	}
}
