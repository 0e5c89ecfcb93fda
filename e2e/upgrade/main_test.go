//go:build suites

// Package upgrade upgrades nodes of a release to this build, and rolls them back: `make upgrade`.
package upgrade

import (
	"os"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

func TestMain(m *testing.M) { os.Exit(Main(m)) }
