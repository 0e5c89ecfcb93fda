package console

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/display/noun"
)

// P11
func TestPoolFormFollows(t *testing.T) {
	for _, x := range []struct {
		followed          bool
		typed, sent, page string
	}{
		{false, "size=3&follow=on", "0 true", "The pool will have 8 seats"},
		{false, "follow=on", "0 true", "The pool will have 8 seats"},
		{false, "size=", "", "Enter a size, or"},
		{true, "size=3", "3 false", ""},
		{true, "size=2&follow=on", "2 true", "It no longer follows.<"},
	} {
		var sent string
		pool := func(w http.ResponseWriter, r *http.Request) {
			var d apiv1.PoolDefinition
			if json.NewDecoder(r.Body).Decode(&d) != nil {
				const stored = `{"definition":{"name":"p","contract":"c","size":3,"follow":%t,"products":{"cad":{}}},"revision":7}`
				answers(200, fmt.Sprintf(stored, x.followed))(w, r)
				return
			}
			sent = fmt.Sprint(d.Size, noun.FollowsContracts(d))
			const changed = `{"pool":{"definition":{"size":8,"follow":true}},"warnings":[%q]}`
			answers(200, fmt.Sprintf(changed, "It no longer follows. Run `licet`."))(w, r)
		}
		send := scripted(t, map[string]http.HandlerFunc{"/v1/pools/p": pool})
		page := send("POST", "/pools/p/change", "revision=7&products.cad=on&"+x.typed).Body.String()
		if sent != x.sent || !strings.Contains(page, x.page) {
			t.Errorf("%+v: sent %q, and shows %s", x, sent, page)
		}
	}
}

func TestOverviewShowsShortfalls(t *testing.T) {
	send := scripted(t, map[string]http.HandlerFunc{"/v1/contracts": answers(200, `{"contracts":[
		{"id":"b","customer":"Bolt","customer_id":"Bolt","shortfalls":[
			{"product":"cad","bought":8,"usable":5,"cause":"size","pool":"small"},
			{"product":"cam","bought":9,"usable":1,"cause":"fixed","pool":"monthly"}]}]}`)})
	page := send("GET", "/", "")
	wantPage(t, page, 200, "Customer Bolt: pools can grant only 5 of 8 purchased seats of cad", "/pools/small/change")
	if strings.Contains(page.Body.String(), "monthly") {
		t.Error("the overview warns about a fixed pool")
	}
}

func TestOverviewIgnoresDroppedProduct(t *testing.T) {
	const pools = `{"pools":[{"state":"active","definition":{"name":"p","size":9,"products":{"cad":{},"cam":{}}},
		"use":{"products":{"cad":{"free":9},"cam":{"none_free":"not_granted","dropped":%t}}}}]}`
	for dropped, want := range map[bool][]string{
		true:  {"Nobody is blocked", ">Active<"},
		false: {"Some users are blocked", ">No seats<"},
	} {
		send := scripted(t, map[string]http.HandlerFunc{"/v1/pools": answers(200, fmt.Sprintf(pools, dropped))})
		wantPage(t, send("GET", "/", ""), 200, want[0])
		wantPage(t, send("GET", "/pools", ""), 200, want[1])
	}
}
