// Package clients tests jobs and desktops: `licet run`, licet-seat, borrowing, activation and isolated sites.
package clients

import (
	"os"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

func TestMain(m *testing.M) { os.Exit(Main(m)) }
