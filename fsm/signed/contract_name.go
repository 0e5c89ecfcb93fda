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
	if err := cmp.Or(CheckName(field, vendor), CheckName(field, id)); err != nil {
		return err
	}
	if len(name) <= MaxName {
		return nil
	}
	// The limit also applies to both parts together, because clients of earlier releases can't hold a longer name.
	return fmt.Errorf("%s: %s has %d bytes, but the limit is %d", field, name, len(name), MaxName)
}
