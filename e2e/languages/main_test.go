//go:build suites

// Package languages tests the libraries for other languages, and the Windows builds: `make languages`.
// Its applications are in e2e/testdata/languages, where it also finds those of each release.
package languages

import (
	"os"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

func TestMain(m *testing.M) { os.Exit(Main(m)) }
