package seats

import (
	"os"
	"testing"
)

// A job may check in with a later release than it checked out with.
func TestHandleFilesOfReleases(t *testing.T) {
	for file, want := range map[string]savedHandle{
		"07c36b9/lease.handle":  {kindLease, 2, "QPOvFn7AQC3nhZBEbkQjO-x4o-gfIN4V"},
		"07c36b9/ticket.handle": {kindTicket, 1, "yPNnoJGvpQkuD8i40_XYQNokcZBqTko3"},
		"07c36b9/none.handle":   {kind: kindNone},
	} {
		content, err := os.ReadFile("testdata/released/" + file)
		if got := parseHandle(content); err != nil || got != want {
			t.Errorf("%s: got %+v, %v; want %+v", file, got, err, want)
		}
	}
}
