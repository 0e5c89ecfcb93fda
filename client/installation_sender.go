package client

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/licet/licet/fsm/signed"
)

// senderOf names a copy of an application by its host and directory. The name is never stored, because a staging
// copy would then inherit it.
func senderOf(dir string) string {
	// Whatever is missing here only makes the name less distinctive.
	host, _ := os.Hostname()
	machine, _ := os.ReadFile("/etc/machine-id")
	dir, _ = filepath.Abs(dir)
	sum := signed.Sum(fmt.Appendln(machine, host, dir))
	label, _, _ := strings.Cut(host, ".")
	if signed.CheckName("host", label) != nil {
		label = "host"
	}
	return fmt.Sprintf("%.50s-%.8s", label, sum)
}
