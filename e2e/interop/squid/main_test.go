//go:build suites && linux

// Package squid gets a seat through Squid: `make squid`.
package squid

import (
	"os"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

func TestMain(m *testing.M) { os.Exit(Main(m)) }
