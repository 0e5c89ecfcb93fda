// Package cli tests the command line: its scripts, wrong calls, terminals, and the examples in the manual.
package cli

import (
	"os"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

func TestMain(m *testing.M) { os.Exit(Main(m)) }
