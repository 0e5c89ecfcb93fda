//go:build suites

// Package packages installs and upgrades the Debian package on three machines: `make package-test`.
package packages

import (
	"os"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

func TestMain(m *testing.M) { os.Exit(Main(m)) }
