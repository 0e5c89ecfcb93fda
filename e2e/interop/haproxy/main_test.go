//go:build suites && linux

// Package haproxy keeps a seat through HAProxy: `make haproxy`.
package haproxy

import (
	"os"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

func TestMain(m *testing.M) { os.Exit(Main(m)) }
