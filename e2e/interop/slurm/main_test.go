//go:build suites && linux

// Package slurm keeps jobs pending in Slurm: `make slurm`.
package slurm

import (
	"os"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

func TestMain(m *testing.M) { os.Exit(Main(m)) }
