package people

import (
	"net/http"
	"regexp"
	"strings"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

func TestConsoleWithIssuer(t *testing.T) {
	t.Parallel()
	p := StartOpenID(t)
	c := ConsoleCluster(t, p.Setup())
	n := c.Follower()
	for _, x := range []struct {
		group   string
		claims  map[string]any
		altered string
		status  int
		words   string
	}{
		{"ops", map[string]any{"long": strings.Repeat("x", 8000)}, "", 200, "ann@acme.example · operator"},
		{"staff", nil, "", 200, "You have 2 seats"},
		{"staff", map[string]any{"email_verified": false}, "", 403, "no role"},
		{"ops", map[string]any{"aud": "other"}, "", 401, "not a currently valid token"},
		{"ops", nil, "state", 401, "wasn't started in this browser"},
		{"ops", nil, "nonce", 401, "another sign-in"},
		{"ops", nil, "code_challenge", 401, "invalid_grant"},
	} {
		p.SignsIn(t, "ann", x.group, x.claims)
		v := NewVisitor(n)
		v.Transport = p.Client().Transport
		v.CheckRedirect = func(r *http.Request, _ []*http.Request) error {
			if q := r.URL.Query(); q.Has(x.altered) {
				q.Set(x.altered, "another")
				r.URL.RawQuery = q.Encode()
			}
			return nil
		}
		v.Wants(x.status, x.words, "/sign-in/issuer", "")
	}

	env := []string{"LICET_ENDPOINTS=" + n.URL(), "LICET_TOKEN=" + p.Token(t, "Ann", "staff", nil)}
	for _, x := range []struct {
		args  string
		code  int
		words string
	}{
		{"lease mine", 0, `(?m)^3 .*of-paris`},
		{"lease mine --free", 0, "of-lyon +cad +no +2 +1"},
		{"lease mine --return 2", 3, "not yours"},
		{"lease list", 3, "no role"},
		{"lease mine --leave 1", 0, "Ticket 1 has left the queue"},
		{"lease mine --return 1", 0, "Lease 1 has ended"},
		{"lease mine --return 1", 0, "had already ended"},
		{"lease mine --free", 0, "of-lyon +cad +yes +1 +0"},
	} {
		code, out, errs := RunLicet(t, env, strings.Fields(x.args)...)
		if code != x.code || !regexp.MustCompile(x.words).MatchString(out+errs) {
			t.Errorf("licet %s: exit code %d: %s%s", x.args, code, out, errs)
		}
	}
}
