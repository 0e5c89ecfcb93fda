//go:build suites

// Package containers tests nodes in containers, and as the pods of the Kubernetes files: `make docker-test`.
package containers

import (
	"os"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

func TestMain(m *testing.M) { os.Exit(Main(m)) }
