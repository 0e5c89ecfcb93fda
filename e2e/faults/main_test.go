//go:build suites && linux

// Package faults tests nodes whose hosts, links and disks fail, in a network namespace: `make faults`.
package faults

import (
	"os"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

func TestMain(m *testing.M) { os.Exit(Main(m)) }
