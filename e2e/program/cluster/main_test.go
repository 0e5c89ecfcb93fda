// Package cluster tests how a cluster forms, starts, rejects bad input and recovers from a disaster.
package cluster

import (
	"os"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

func TestMain(m *testing.M) { os.Exit(Main(m)) }
