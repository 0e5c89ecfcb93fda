package notify

import (
	"strings"
	"testing"
)

// Nothing is dialled: a broken guard must not let a test reach these.
func TestAddressesOfNoReceiver(t *testing.T) {
	for _, address := range []string{"169.254.169.254:443", "[fe80::1]:443", "0.0.0.0:1", "[::ffff:169.254.169.254]:443", "224.0.0.1:443"} {
		if err := checkAddress(address); err == nil || !strings.Contains(err.Error(), "is not allowed as a destination") {
			t.Errorf("checking %s gave %v, want it rejected as a destination", address, err)
		}
	}
}
