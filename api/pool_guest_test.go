package api_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
)

// P13
func TestGuestKeepsToTheirProduct(t *testing.T) {
	f := newFixture(t)
	five := signed.Product{Model: signed.Floating, Quantity: 5}
	f.putContract("acme", 1, nil, func(c *signed.Contract) {
		c.Products = map[string]signed.Product{"cad": five, "sim": five}
	})
	root := visitor{f: f, token: token}
	pool := func(name, products, more string) string {
		return fmt.Sprintf(`{"name":%q,"contract":"acme","size":5,"shared":true,"products":{%s}%s}`,
			name, products, more)
	}
	wantUses := func(user, want string) {
		t.Helper()
		var got []string
		for _, product := range []string{"cad", "sim"} {
			body := fmt.Sprintf(`{"pool":"team","product":%q,"user":%q,"client":"ws"}`, product, user)
			if into[apiv1.Explanation](root.ask("POST", "checkouts/explain", body).want(200)).Granted {
				got = append(got, product)
			}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s may use %q, want %q", user, got, want)
		}
	}
	const both, staff = `"cad":{},"sim":{}`, `,"restriction":{"include_users":["ann"]}`
	f.pool(pool("open", `"sim":{}`, ""))
	f.pool(pool("team", `"cad":{}`, staff))

	guest := `,"guests":[{"product":"cad","users":["Kim"]}]`
	root.ask("PUT", "pools/team", pool("team", `"cad":{}`, staff+guest)).warns(t, "kim can still use pool open")
	root.wantWarnings("POST", "pools", pool("later", `"sim":{}`, ""), "guests of other pools: kim")
	root.wantWarnings("PUT", "pools/team", pool("team", both, staff)) // a client that knows nothing of guests
	wantUses("kim", "cad")
	wantUses("ann", "cad sim")
	wantUses("eve", "")

	root.wantWarnings("PUT", "pools/team", pool("team", `"sim":{}`, ""), "is open", "has no product cad")
	wantUses("kim", "")
	root.ask("PUT", "pools/team", pool("team", both, `,"restriction":{"exclude_users":["kim"]}`)).want(200)
	wantUses("kim", "")
	root.ask("PUT", "pools/team", pool("team", both, `,"guests":[]`)).want(200)
	wantUses("kim", "cad sim")
}

// U5
func TestWarningOfReleasesOutOfReach(t *testing.T) {
	f := newFixture(t)
	for _, id := range []string{"new", "old"} {
		f.putContract(id, 1, nil, func(c *signed.Contract) {
			c.Products = map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: 2}}
			if id == "old" {
				c.Updates = map[string]time.Time{"cad": time.Date(2025, 4, 1, 0, 0, 0, 0, time.UTC)}
			}
		})
	}
	root := visitor{f: f, token: token}
	pool := func(name, more string) string {
		return `{"name":"` + name + `","contract":"new","more_contracts":["old"],"size":2,"products":{"cad":{}}` +
			more + `}`
	}
	root.wantWarnings("POST", "pools", pool("east", ""))
	root.wantWarnings("POST", "pools", pool("west", ""), "Pool east can't serve releases of cad after 31 Mar 2025")
	root.wantWarnings("PUT", "pools/west", pool("west", `,"note":"the same seats"`))
	root.wantWarnings("PUT", "pools/west", pool("west", `,"shared":true`))
}

// P2
func TestWarningOfCapZero(t *testing.T) {
	x := newFixture(t).sellTo("alder")
	x.wantWarnings("POST", "pools", x.lab("", `"cap":1`))
	x.wantWarnings("PUT", "pools/lab", x.lab("", `"cap":0`), "A cap of 0 is no cap")
	x.wantWarnings("PUT", "pools/lab", x.lab("", ""))
}

// P5, P13
func TestWarningsOfGuestsAndAccessLists(t *testing.T) {
	f := newSeatsFixture(t)
	root := visitor{f: f, token: token}
	pool := func(product, more string) string {
		return `{"name":"lab","contract":"acme","size":2,"products":{"cad":{"restriction":{` + product + `}}}` +
			more + `}`
	}
	const noBob, noKim = `,"restriction":{"exclude_users":["bob"]}`, `"exclude_users":["kim"]`
	const guests, onlyMe = `,"guests":[{"product":"cad","users":["bob","kim"]}]`, `"include_users":["me"]`
	f.pool(pool(noKim, noBob))

	root.wantWarnings("PUT", "pools/lab", pool("", noBob+guests),
		"exclusion of bob from pool lab also applies", "ends the exclusion of kim from cad in pool lab")
	root.wantWarnings("PUT", "pools/lab", pool("", ""))
	root.wantWarnings("PUT", "pools/lab", pool(onlyMe, ""), "not on it, except its guests (bob")
	root.wantWarnings("PUT", "pools/lab", pool("", ""), "is open")
	root.wantWarnings("PUT", "pools/lab", pool(onlyMe+`,"exclude_users":["bob","kim"]`, ""), "who is not on it.")
}
