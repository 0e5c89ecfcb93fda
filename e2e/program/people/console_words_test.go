package people

import (
	"strings"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

func TestJargonIsFound(t *testing.T) {
	page := `<p class="a_b">offer_ttl: no (not_included), 36500 is never.</p><input name="c_d" value="268435456"> <code>e_f</code> 1 Jan 2027`
	if got := strings.Join(Jargon(page), " "); got != "offer_ttl not_included 36500 268435456" {
		t.Errorf("jargon found %q, want the page's two identifiers and two raw numbers", got)
	}
}
