package api_test

import (
	"testing"
)

// E5.
func TestCallersLearnTheMembers(t *testing.T) {
	f := newFixture(t)
	ask := request{method: "GET", path: "/v1/tokens/self"}
	told := func(r request, status int, cluster, endpoints string) *reply {
		t.Helper()
		a := f.do(r).want(status)
		if c, e := a.header.Get("Licet-Cluster"), a.header.Get("Licet-Endpoints"); c != cluster || e != endpoints {
			t.Errorf("%v got %q and %q instead of %q and %q", r.header, c, e, cluster, endpoints)
		}
		return a
	}
	fresh := ask.with("Licet-Cluster", "unknown")
	told(fresh, 200, "", "") // the node has no list yet

	f.node.endpoints = []string{"https://a:1", "https://b:1"}
	told(ask, 200, "", "")
	told(fresh, 200, clusterID+"/2", "https://a:1, https://b:1")
	told(ask.with("Licet-Cluster", clusterID+"/2"), 200, "", "")
	f.node.endpoints = []string{"", "https://a:1", "https://b:1"}
	told(ask.with("Licet-Cluster", clusterID+"/2"), 200, clusterID+"/3", "unknown, https://a:1, https://b:1")

	stranger := fresh
	stranger.usual = "not-the-token"
	told(stranger, 401, "", "")
	a := told(ask.with("Licet-Cluster", "another/3"), 401, "", "")
	if facts := into[struct{ Facts map[string]string }](a).Facts; facts["meant_for"] != "another" {
		t.Errorf("the facts are %v", facts)
	}
}

// M7: a customer learns the addresses only if they already use one of them.
func TestCustomerBehindProxyLearnsNoMembers(t *testing.T) {
	alder, _ := hostedPair(t)
	f := alder.f
	alder.open("desk", "")
	desktops := alder.makes(`"role":"client","pools":["desk"]`)
	for _, x := range []visitor{alder, desktops} {
		ask := request{method: "GET", path: "/v1/tokens/self", usual: x.token}.with("Licet-Cluster", "unknown")
		f.node.endpoints = []string{"https://lyon.internal"}
		if got := f.do(ask).want(200).header.Get("Licet-Endpoints"); got != "" {
			t.Errorf("through a proxy: %s", got)
		}
		// The fixture's requests are for this host.
		f.node.endpoints = []string{"https://licet.example", "https://two.licet.example"}
		if got := f.do(ask).want(200).header.Get("Licet-Endpoints"); got == "" {
			t.Error("a customer's desktop would not follow the cluster")
		}
	}
}
