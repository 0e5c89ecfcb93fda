package base

import (
	"encoding/base64"
	"regexp"
	"strings"
)

// ErasedName is the placeholder that replaces an erased name.
const ErasedName = "forgotten"

// IsErased reports whether a user's name is the placeholder for an erased one.
func IsErased(user string) bool { return strings.HasSuffix(user, "@"+ErasedName+".invalid") }

// ContractKey returns the key under which a contract is stored: the id of its vendor, a colon and its own id. The
// first vendor has an empty id, so the key of its contracts is their id alone.
func ContractKey(vendor, id string) string {
	if vendor == "" {
		return id
	}
	return vendor + ":" + id
}

// ProductKey returns a key that distinguishes a product from other vendors' products of the same name (rule V2).
// vendor is a vendor's id. The key has the same form as a ContractKey.
func ProductKey(vendor, product string) string { return ContractKey(vendor, product) }

// NameInDirectoryID extracts a named user's original name from their directory id, which has the name in base64url
// after its first hyphen. It returns "" for a malformed id.
func NameInDirectoryID(id string) string {
	_, coded, _ := strings.Cut(id, "-")
	name, err := base64.RawURLEncoding.DecodeString(coded)
	if err != nil {
		return ""
	}
	return string(name)
}

// URLWithPath matches an HTTPS URL that continues after its host, where a webhook may have a secret. The first
// group is the URL up to the end of the host and port.
var URLWithPath = regexp.MustCompile(`(https://[^/?#\s"\\]+)[/?#](?:[^\s"\\]|\\u)*`)
