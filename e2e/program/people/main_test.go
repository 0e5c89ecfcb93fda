// Package people tests sign-in, the console, lists and directories of users, and erasing a name.
package people

import (
	"os"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

func TestMain(m *testing.M) { os.Exit(Main(m)) }
