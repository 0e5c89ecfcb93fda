//go:build suites && linux

// Package years plays two years of a vendor's sales and chores: `make years`.
package years

import (
	"os"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

func TestMain(m *testing.M) { os.Exit(Main(m)) }
