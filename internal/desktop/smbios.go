package desktop

import (
	"bytes"
	"encoding/hex"
	"slices"
	"strings"
)

// placeholderUUIDs are those that makers of boards leave in the firmware of many machines.
var placeholderUUIDs = []string{strings.Repeat("00", 16), strings.Repeat("ff", 16), "00020003000400050006000700080009"}

// systemUUID returns the machine's UUID from a table of SMBIOS structures, in hex. It is empty if there is no real one.
func systemUUID(table []byte) string {
	const header, systemInformation, from, to = 4, 1, 8, 24
	for len(table) >= header {
		kind := table[0]
		length := int(table[1])
		if length < header || length > len(table) {
			break
		}
		if kind == systemInformation && length >= to {
			if id := hex.EncodeToString(table[from:to]); !slices.Contains(placeholderUUIDs, id) {
				return id
			}
		}
		// A structure's strings follow it, and end with two zeros.
		_, table, _ = bytes.Cut(table[length:], []byte{0, 0})
	}
	return ""
}
