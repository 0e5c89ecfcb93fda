//go:build suites

// Package runbook runs the commands in the manual: `make runbook`.
package runbook

import (
	"os"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

func TestMain(m *testing.M) { os.Exit(Main(m)) }
