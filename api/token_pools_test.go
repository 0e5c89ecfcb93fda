package api_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// R1: a token for all pools, or for all of a vendor, covers later ones, and its pools can change under one secret.
func TestTokensForManyPools(t *testing.T) {
	f := newSeatsFixture(t)
	f.do(request{method: "POST", path: "/v1/pools", body: `{"name":"design","contract":"acme","size":4,"products":{"cad":{}}}`}).want(201)
	f.do(request{method: "POST", path: "/v1/pools/design/activate"}).want(200)
	own := func(name string) bool {
		return into[apiv1.PoolChange](f.send("POST", "/v1/pools", client.OwnPool(name, 9)).want(201)).NoClient
	}
	create := func(pools ...string) apiv1.Token {
		return into[apiv1.Token](f.send("POST", "/v1/tokens",
			apiv1.TokenCreation{Name: "desktops", Role: "client", Pools: pools}).want(201))
	}
	takes := func(x apiv1.Token, pool, product string, status int) {
		t.Helper()
		ask := asJSON(apiv1.Checkout{Pool: pool, Product: product, User: "ann", Client: "ws"})
		f.do(request{method: "POST", path: "/v1/checkouts", usual: x.Token, body: ask}).want(status)
	}
	bought := create("first:*")
	if !own("rigs") {
		t.Error("no token has the pool, and the answer doesn't say so")
	}
	all, lab := create("*"), create("own:*")
	if own("phones") {
		t.Error("two tokens have the pool, and the answer says that none has")
	}
	for _, x := range []apiv1.Token{all, lab} {
		takes(x, "phones", "phones", 201)
		takes(x, "", "rigs", 201)
	}
	takes(all, "typo", "rigs", 404)
	takes(lab, "design", "cad", 403)
	takes(bought, "design", "cad", 201)
	takes(bought, "rigs", "rigs", 403)
	takes(bought, "", "rigs", 404)
	// Released programs read each of these pools by its name.
	who := into[apiv1.Principal](f.do(request{method: "GET", path: "/v1/tokens/self", usual: lab.Token}).want(200))
	if fmt.Sprint(who.Pools, who.Token.Pools) != "[phones rigs] [own:*]" {
		t.Errorf("pools of the principal and the token = %v, %v, want [phones rigs], [own:*]",
			who.Pools, who.Token.Pools)
	}

	path := fmt.Sprint("/v1/tokens/", bought.ID)
	f.send("PATCH", path, apiv1.TokenLimits{Pools: &[]string{"rigs", "typo"}}).want(404)
	f.send("PATCH", path, apiv1.TokenLimits{Pools: &[]string{"nobody:*"}}).want(404)
	f.send("PATCH", path, apiv1.TokenLimits{Pools: &[]string{strings.Repeat("v", 62) + ":*"}}).want(404)
	f.do(request{method: "PATCH", path: path, body: `{"pools":["` + strings.Repeat("v", 63) + `:*"]}`, faulty: true}).want(400)
	takes(bought, "design", "cad", 201)
	if x := into[apiv1.Token](f.send("PATCH", path, apiv1.TokenLimits{Pools: &[]string{"rigs"}}).want(200)); x.Revision == bought.Revision {
		t.Error("the revision has stayed")
	}
	takes(bought, "rigs", "rigs", 201)
	takes(bought, "design", "cad", 403)
	f.node.fail = codedError{code: "not_ready", text: "it catches up", after: time.Second}
	takes(bought, "design", "cad", 503)
	f.node.fail = nil

	f.do(request{method: "DELETE", path: "/v1/pools/design?force=true"}).want(200)
	f.do(request{method: "DELETE", path: "/v1/vendors/first"})
	f.send("PATCH", path, apiv1.TokenLimits{Pools: &[]string{"first:*"}}).refused(apiv1.CodeVendorRemoved)
}
