package dial

import (
	"slices"
	"testing"
)

// An upgraded client still finds its nodes while DNS is down.
func TestAddressesOfReleases(t *testing.T) {
	d := Dialer{CacheDir: "testdata/released/07c36b9"}
	if got := d.cachedAddresses("localhost"); !slices.Equal(got, []string{"127.0.0.1"}) {
		t.Errorf("got the addresses %v, want 127.0.0.1", got)
	}
}
