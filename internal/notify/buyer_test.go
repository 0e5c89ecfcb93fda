package notify

import (
	"regexp"
	"strings"
	"testing"

	"github.com/licet/licet/fsm/notices"
)

func TestMailToAPrivateBuyer(t *testing.T) {
	jargon := regexp.MustCompile(`(?i)contract|pool|console|instance|administrator|order-17`)
	for _, kind := range []notices.NoticeKind{
		notices.ContractExpires, notices.GraceBegun, notices.ContractOver, notices.PoolExpires, notices.PoolShrinks,
		notices.PoolFilling, notices.SeatsDenied,
	} {
		letter := &notices.Letter{Notice: &notices.Notice{Kind: kind, Contract: "north:order-17", Pool: "order-17"}}
		if got := composeMail(letter); got != Compose(letter.Notice) {
			t.Errorf("%s: a company reads %q", kind, got)
		}
		letter.Bought = []string{"cad"}
		got := composeMail(letter)
		if jargon.MatchString(got.Subject+got.Detail+got.Next) || !strings.Contains(got.Subject, "license for cad") {
			t.Errorf("%s: a private buyer reads %q", kind, got)
		}
	}
}
