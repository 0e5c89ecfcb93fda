package notify

import (
	"strings"
	"testing"

	"github.com/licet/licet/fsm/notices"
)

// I8, I10: a notification doesn't announce the end of an instance that has other contracts.
func TestWordingWhenOtherContractsContinue(t *testing.T) {
	for kind, want := range map[notices.NoticeKind]string{
		notices.ContractExpires: "keep working, with the 7 named users",
		notices.GraceBegun:      "keep working, with the 7 named users",
		notices.ContractOver:    "keep working, with the 7 named users",
		notices.AreaLimit:       "The trial has ended, so the newest 7 users",
	} {
		if got := Compose(&notices.Notice{Kind: kind, Size: 7}).Detail; !strings.Contains(got, want) {
			t.Errorf("%s: got detail %q, want it to contain %q", kind, got, want)
		}
	}
}
