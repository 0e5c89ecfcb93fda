// Package reports tests reports and recommendations against the history of a simulated company.
package reports

import (
	"os"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

func TestMain(m *testing.M) { os.Exit(Main(m)) }
