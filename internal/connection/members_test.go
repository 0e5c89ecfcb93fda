package connection

import (
	"slices"
	"strings"
	"testing"
)

// E5.
func TestWhichAddressesAreLearned(t *testing.T) {
	for _, x := range []struct{ name, given, listed, want string }{
		{"never without TLS", "https://a:1", "https://a:1 http://b:1 https://c:1", "https://a:1 https://c:1"},
		{"not a node's loopback address", "https://a:1", "https://a:1 https://127.0.0.1:2", "https://a:1"},
		{"loopback on that machine", "http://[::1]", "http://[::1] http://[::1]:2", "http://[::1] http://[::1]:2"},
		{"another spelling", "https://A", "https://a:443 https://b", "https://A https://b"},
		{"only origins", "https://a", "https://a https://u@b https://c/x https://d?x https://[ file://e x", "https://a"},
		{"nothing through a proxy", "https://proxy", "https://a https://b", "https://proxy"},
	} {
		given := strings.Fields(x.given)
		got := Members{}.AfterResponse(given, given[0], "ours", strings.Fields(x.listed)).EndpointsToTry(given)
		if !slices.Equal(got, strings.Fields(x.want)) {
			t.Errorf("%s: got endpoints %v, want %s", x.name, got, x.want)
		}
	}
}
