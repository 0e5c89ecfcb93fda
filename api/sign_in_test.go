package api_test

import (
	"context"
	"net/url"
	"testing"

	"github.com/licet/licet/api"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/oidc"
)

// fakeSignIns fails whenever the fixture's node does.
type fakeSignIns struct{ f *fixture }

func (x fakeSignIns) Relay(ctx context.Context, _ oidc.Endpoint, _ url.Values) (oidc.Reply, error) {
	return oidc.Reply{Status: 200, Body: "{}"}, x.f.node.fault(ctx, "relay")
}

func (x fakeSignIns) LoginToken(ctx context.Context, _ oidc.Tokens, _ func(string) bool) (string, bool, error) {
	return "a.login.token", true, x.f.node.fault(ctx, "login token")
}

func TestLoginReturnsTheClustersToken(t *testing.T) {
	f, all := newSampleFixture(t)
	wantText(t, into[apiv1.CompletedLogin](f.do(all["completeLogin"]).want(200)).Token, "a.login.token")
}

func TestLoginWithoutProvider(t *testing.T) {
	f, all := newSampleFixture(t)
	var err error
	if f.handler, err = api.New(api.Options{Node: f.node}); err != nil {
		t.Fatal(err)
	}
	f.do(all["completeLogin"]).refused(apiv1.CodeUnauthorized)
	f.do(all["relayLogin"]).refused(apiv1.CodeUnauthorized)
}
