package web

import (
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/licet/licet/internal/oidc"
)

// Nobody has to sign in again after an upgrade.
func TestSessionOfReleases(t *testing.T) {
	cookie, err := os.ReadFile("testdata/released/84722eb/session-cookie.txt")
	if err != nil {
		t.Fatal(err)
	}
	signedIn := time.Date(2027, 1, 4, 18, 0, 0, 0, time.UTC)
	req := &Request{
		Server: &Server{Options: Options{CookieKey: func() ([]byte, error) { return make([]byte, 32), nil }}},
		HTTP:   httptest.NewRequest("GET", "/", nil), Now: signedIn,
	}
	req.HTTP.Header.Set("Cookie", strings.TrimSpace(string(cookie)))

	var got session
	if !req.readSealedCookie(sessionCookie, &got) {
		t.Fatal("the cookie doesn't open")
	}
	want := session{
		ID: "session-1", Token: "an.id.token", Customer: "Bolt",
		Refresh: "refresh-token", Scope: "openid email offline_access",
		Until: signedIn.Add(8 * time.Hour).Unix(), Due: signedIn.Add(10 * time.Minute).Unix(),
		Identity: &oidc.Identity{
			Subject: "ann", Ends: signedIn.Add(time.Hour).Unix(), Key: "key-1",
			Claims: map[string]any{"email": "ann@acme.example"}, Groups: []string{"wings"},
		},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
}
