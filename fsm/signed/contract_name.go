package signed

import (
	"cmp"
	"fmt"
	"strings"
)

// CheckContractName validates a contract's name within a cluster, which is either its id or VENDOR:ID.
// Signed documents contain only the id. Errors begin with the field's name.
func CheckContractName(field, name string) error {
	vendor, id, qualified := strings.Cut(name, ":")
	if !qualified || vendor == "" || id == "" {
		return CheckName(field, name)
	}
	if err := cmp.Or(CheckName(field, vendor), CheckName(field, id)); err != nil || len(name) <= MaxName {
		return err
	}
	// Programs for earlier releases have no room for more.
	return fmt.Errorf("%s: %s has %d bytes, but the limit is %d", field, name, len(name), MaxName)
}
