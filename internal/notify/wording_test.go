package notify

import (
	"fmt"
	"strings"
	"testing"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/notices"
)

// A6: notices are whole sentences, and only those for operators mention commands.
func TestWording(t *testing.T) {
	for _, kind := range notices.NoticeKinds() {
		for _, n := range []notices.Notice{{}, {Active: 2, Blocked: 1, State: accounts.RequestAnswered}, {Answer: "Too many"}} {
			n.Kind, n.Contract, n.Instance, n.Area, n.Pool, n.Product, n.Node, n.TokenName = kind, "c", "i", "a", "p", "x", "n", "t"
			n.Server, n.Customer = "s", "b"
			words := Compose(&n)
			forOperators := kind == notices.NodeLost || kind == notices.TokenExpires || kind == notices.CertificateExpires ||
				kind == notices.ServerDown || kind == notices.RequestOpened
			if strings.Contains(fmt.Sprint(words), "licet") != forOperators {
				t.Errorf("%s: got text %s, want a mention of licet: %t", kind, words, forOperators)
			}
			for _, x := range []string{words.Detail, words.Next} {
				if !strings.HasSuffix(x, ".") || strings.Contains(x, "%!") || strings.Contains(x, "  ") {
					t.Errorf("%s reads %q", kind, x)
				}
			}
		}
	}
}

// A7: the notice about a request names its product or area, if it has one.
func TestWordingOfRequests(t *testing.T) {
	for want, n := range map[string]notices.Notice{"for": {}, "for product f of": {Product: "f"}, "for area a of": {Area: "a"}} {
		n.Kind, n.Request, n.Contract = notices.RequestDone, 1, "acme"
		if got := Compose(&n).Detail; !strings.Contains(got, "request 1 "+want+" contract acme") {
			t.Errorf("got detail %q, want %q between the request and the contract", got, want)
		}
	}
}
