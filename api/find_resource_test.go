package api_test

import (
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// R5, R6, V12: the search and a rig's page show each role only what the pool, its leases and the reports would.
func TestWhoSeesARig(t *testing.T) {
	f := newSeatsFixture(t)
	f.node.setNow(time.Now()) // the console chooses the period by its own clock
	const rigs = `{"name":"rig-a","id":7,"values":{"address":"192.0.2.50"}},` +
		`{"name":"rig-b","values":{"address":"192.0.2.5"}}`
	operator := visitor{f: f, token: token}
	pool := strings.Replace(fmt.Sprintf(labPool, 2, rigs), "{", `{"site":"lyon",`, 1)
	operator.ask("POST", "pools", pool).want(201)
	operator.ask("POST", "pools", `{"name":"spare","contract":"own:spare","size":1,"products":{"rig":{}}}`).want(201)
	operator.ask("PUT", "groups/rig-owners", `{"users":["ann"]}`).want(200)
	f.returned(f.askRig(`,"seat":"rig-a","job":"nightly"`).want(201)).want(200)
	f.askRig(`,"seat":"rig-a","job":"weekly"`).want(201)

	send := f.browser()
	const all, byValue = "[{ rig-a lab} { rig-b lab}]", "[{address=192.0.2.5 rig-b lab} {address=192.0.2.50 rig-a lab}]"
	for role, want := range map[string]struct{ byName, byValue, groups, page string }{
		`"auditor"`:                      {all, byValue, "[rig-owners]", "rig-a 192.0.2.50 weekly nightly"},
		`"site-operator","site":"lyon"`:  {all, byValue, "[]", "rig-a 192.0.2.50 weekly person-"},
		`"client","pools":["lab"]`:       {all, "[]", "[]", "rig-a"},
		`"site-operator","site":"paris"`: {"[]", "[]", "[]", ""},
		`"auditor","only":"reports"`:     {"[]", "[]", "[]", ""},
		`"client","pools":["spare"]`:     {"[]", "[]", "[]", ""},
	} {
		x := operator.makes(`"role":` + role)
		list := func(found apiv1.Found) string { return fmt.Sprint(found.Resources) }
		got := want
		got.byName, got.byValue = list(x.finds("rig-")), list(x.finds("192.0.2.5"))
		got.groups = fmt.Sprint(x.finds("owners").Groups)

		session := send("POST", "/sign-in", "token="+url.QueryEscape(x.token), nil).Result()
		_ = session.Body.Close()
		page := send("GET", "/pools/lab/resources/1", "", session.Cookies()).Body.String()
		var shown []string
		for _, text := range []string{"rig-a", "192.0.2.50", "weekly", "nightly", "person-"} {
			if strings.Contains(page, text) {
				shown = append(shown, text)
			}
		}
		got.page = strings.Join(shown, " ")
		if got != want {
			t.Errorf("%s sees %+v, want %+v", role, got, want)
		}
	}

	for _, query := range []string{"resource?pool=lab", "resource?resource=7", "usage?resource=7"} {
		f.get("/v1/reports/" + query).want(400)
	}
}
