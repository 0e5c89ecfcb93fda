package contracts

import (
	"strings"
	"testing"

	"github.com/licet/licet/internal/input/accountlist"
)

// A3: the refusal of one permanent id in two rows names both lines of the file.
func TestPermanentIDTwice(t *testing.T) {
	list := []accountlist.Account{{Line: 2}, {Line: 3, ExternalID: "7"}, {Line: 4}, {Line: 6, ExternalID: "7"}}
	if err := checkIDs("staff.csv", list[:3]); err != nil {
		t.Error(err)
	}
	if err := checkIDs("staff.csv", list); err == nil || !strings.Contains(err.Error(), "lines 3 and 6") {
		t.Error(err)
	}
}
