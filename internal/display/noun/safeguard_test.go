package noun

import (
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// A backup or a copy that has never worked must not also be reported as fine and yet to come.
func TestSafeguardsBeforeTheFirstSuccess(t *testing.T) {
	now := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		state    apiv1.Safeguards
		fine     string
		warnings int
	}{
		{apiv1.Safeguards{}, "there is no backup yet", 0},
		{apiv1.Safeguards{BackupFault: "disk full"}, "", 1},
		{apiv1.Safeguards{Backup: &now, Copies: true}, "no backup has been copied yet", 0},
		{apiv1.Safeguards{Backup: &now, Copies: true, CopyFault: "no such directory"}, "", 1},
	} {
		c.state.BackupEverySeconds = 3600
		fine, warnings := "", 0
		for _, line := range CheckSafeguards([]apiv1.Member{{ID: "lyon", Safeguards: &c.state}}, now) {
			switch {
			case line.Next != "":
				warnings++
			case strings.Contains(line.What, " yet"):
				fine, _, _ = strings.Cut(line.What, ";")
			}
		}
		if fine != c.fine || warnings != c.warnings {
			t.Errorf("%+v: got %q and %d warnings, want %q and %d", c.state, fine, warnings, c.fine, c.warnings)
		}
	}
}
