package desktop

import (
	"bytes"
	"encoding/hex"
	"slices"
	"strings"
)

// placeholderUUIDs are default values that mainboard makers leave in the firmware of many machines.
var placeholderUUIDs = []string{strings.Repeat("00", 16), strings.Repeat("ff", 16), "00020003000400050006000700080009"}

// systemUUID returns the machine's UUID from a table of SMBIOS structures, in hex. It is empty if there is no real one.
func systemUUID(table []byte) string {
	const (
		headerSize        = 4
		systemInformation = 1 // the type of the structure that has the UUID
		uuidStart         = 8
		uuidEnd           = 24
	)
	for len(table) >= headerSize {
		kind := table[0]
		length := int(table[1])
		if length < headerSize || length > len(table) {
			break
		}
		if kind == systemInformation && length >= uuidEnd {
			if id := hex.EncodeToString(table[uuidStart:uuidEnd]); !slices.Contains(placeholderUUIDs, id) {
				return id
			}
		}
		// A structure's strings follow it, and end with two zeros.
		_, table, _ = bytes.Cut(table[length:], []byte{0, 0})
	}
	return ""
}
