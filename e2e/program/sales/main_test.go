// Package sales tests how a vendor sells, and hosts customers.
package sales

import (
	"os"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

func TestMain(m *testing.M) { os.Exit(Main(m)) }
