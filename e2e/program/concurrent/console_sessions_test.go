package concurrent

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	. "github.com/licet/licet/e2e/harness"
)

func TestConsoleSessions(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, Setup{})
	n, own := c.Nodes[0], c.TokenFor(apiv1.TokenCreation{Name: "reader", Role: "auditor"})
	bare := &Visitor{T: t, Client: &http.Client{CheckRedirect: RawClient.CheckRedirect}, Base: n.URL()}
	bare.Wants(400, "token is unknown", "/sign-in", "token=wrong")
	for next, want := range map[string]string{
		"/pools": "/pools", "//other.example": "/", "/%5Cother.example": "/", "https://other.example": "/",
		"/a/..//other.example": "/other.example",
	} {
		if got := bare.Send("/sign-in?next="+next, "token="+own.Token).Header.Get("Location"); got != want {
			t.Errorf("%s leads to %s", next, got)
		}
	}
	NewVisitor(n).Wants(200, "Enter the token here", "/sign-in?token="+own.Token, "", "Sec-Fetch-Site", "cross-site")
	forwarded := bare.Send("/sign-in", "token="+own.Token, "X-Forwarded-Proto", "https")
	cookie, err := http.ParseSetCookie(forwarded.Header.Get("Set-Cookie"))
	if err != nil || !cookie.HttpOnly || !cookie.Secure || cookie.SameSite != http.SameSiteLaxMode ||
		strings.Contains(cookie.Value, own.Token) {
		t.Fatalf("session cookie = %v (%v), want HttpOnly, Secure, SameSite=Lax and no token in it", cookie, err)
	}
	sent := cookie.Name + "=" + cookie.Value
	for _, other := range c.Nodes {
		bare.Base = other.URL()
		bare.Wants(200, "reader · auditor", "/", "", "Cookie", sent)
	}
	bare.Wants(401, "unauthorized", "/v1/status", "", "Cookie", sent)
	bare.Wants(303, "/sign-in", "/", "", "Cookie", sent[:len(sent)-4])
	bare.Send("/sign-out", "a=b", "Cookie", sent)
	bare.Wants(303, "/sign-in", "/", "", "Cookie", sent)

	v := SignedIn(n, own.Token)
	v.Wants(200, "data: changed", "/live?index=1", "")
	c.On(n, "token", "revoke", fmt.Sprint(own.ID))
	c.Settled()
	v.Wants(200, "Your token has expired or was revoked", "/pools", "")
}
