package clients

import (
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

// The messages about company proxies, with a proxy in Go. TestSquid does the same with a real one.
func TestCompanyProxies(t *testing.T) {
	t.Parallel()
	TryProxies(t, StartGoProxy)
}
