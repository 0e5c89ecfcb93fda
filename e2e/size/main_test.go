//go:build suites

// Package size measures nodes with the history of a large company: `make size`.
package size

import (
	"os"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

func TestMain(m *testing.M) { os.Exit(Main(m)) }
