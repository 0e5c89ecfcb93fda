//go:build suites

// Package browser tests the console in Chromium: `make browser`.
package browser

import (
	"os"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

func TestMain(m *testing.M) { os.Exit(Main(m)) }
