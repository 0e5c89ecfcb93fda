// Package concurrent tests nodes that do many things at once, such as serving a load while they are killed,
// reloaded or replaced. `make race` also runs these tests, so a test of one request after the other belongs elsewhere.
package concurrent

import (
	"os"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

func TestMain(m *testing.M) { os.Exit(Main(m)) }
