package oidc_test

import (
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/oidc"
)

func withLoginKey(key string) func(*oidc.Options) {
	return func(o *oidc.Options) {
		o.UserClaim = "email"
		o.LoginKey = func() ([]byte, error) { return []byte(key), nil }
	}
}

// A login token works only in its own cluster, and no longer than its ID token.
func TestLoginToken(t *testing.T) {
	p := startProvider(t, "ES256")
	i, clock := trusting(t, p, withLoginKey("ours"))
	other, _ := trusting(t, p, withLoginKey("theirs"))
	exchange := func(id string) (string, bool, error) {
		return i.LoginToken(
			t.Context(),
			oidc.Tokens{IDToken: id, AccessToken: "access"},
			func(string) bool { return false },
		)
	}
	if token, _, err := exchange(p.token("ES256", nil)); err != nil || oidc.IsLoginToken(token) {
		t.Errorf("want a sufficient ID token back, got %q, %v", token, err)
	}
	if _, complete, _ := exchange(p.token("ES256", map[string]any{"at_hash": "another"})); complete {
		t.Error("want the access token of another sign-in to be ignored")
	}
	token, _, _ := exchange(p.token("ES256", groups(strings.Fields("ops"+strings.Repeat(" staff", 3000))...)))
	if who, err := i.Principal(t.Context(), token); err != nil || who.Role != roles.Operator {
		t.Fatalf("want an operator despite thousands of groups, got %+v, %v", who, err)
	}
	failures := map[string]error{}
	_, failures["another cluster"] = other.Principal(t.Context(), token)
	_, failures["no signature"] = i.Principal(t.Context(), token[:strings.LastIndex(token, ".")+1])
	_, _, failures["exchanged again"] = exchange(token)
	clock.advance(time.Hour + time.Second)
	_, failures["expired"] = i.Principal(t.Context(), token)
	for name, err := range failures {
		if codeOf(err) != "unauthorized" {
			t.Errorf("%s: want unauthorized, got %v", name, err)
		}
	}
}

func TestRelayIsOnlyForLogins(t *testing.T) {
	p := startProvider(t, "ES256")
	for _, x := range []struct {
		form, loginClient string
		relayed           bool
	}{
		{"grant_type=refresh_token", "", true},
		{"grant_type=refresh_token", "licet-cli", false},
		{"grant_type=authorization_code&redirect_uri=http://127.0.0.1:7250/callback", "", true},
		{"grant_type=authorization_code&redirect_uri=https://lyon.example/sign-in/return", "", false},
		{"grant_type=client_credentials", "", false},
		{"scope=openid", "", false},
	} {
		i, _ := trusting(t, p, func(o *oidc.Options) { o.ClientSecret, o.LoginClientID = "made-up", x.loginClient })
		form, _ := url.ParseQuery(x.form)
		reply, err := i.Relay(t.Context(), oidc.TokenEndpoint, form)
		if err != nil || strings.Contains(reply.Body, "doesn't relay") == x.relayed {
			t.Errorf("want %+v, got %+v, %v", x, reply, err)
		}
	}
}
