package accountlist

import (
	"encoding/hex"
	"fmt"
	"strings"
	"unicode/utf8"
)

// decodeHexCell decodes a cell such as X'7a6fc3ab'. csvde, the export tool of Active Directory, writes binary values
// and non-ASCII text in this form.
func decodeHexCell(cell string) (value []byte, ok bool) {
	digits, opened := strings.CutPrefix(cell, "X'")
	digits, closed := strings.CutSuffix(digits, "'")
	if !opened || !closed {
		return nil, false
	}
	value, err := hex.DecodeString(digits)
	return value, err == nil
}

// decodeHexText returns the text in a hexadecimal cell, and any other cell unchanged.
func decodeHexText(cell string) string {
	if value, ok := decodeHexCell(cell); ok && utf8.Valid(value) {
		return string(value)
	}
	return cell
}

// decodeHexGUID returns the GUID in a hexadecimal cell, and any other cell unchanged.
func decodeHexGUID(cell string) string {
	if value, ok := decodeHexCell(cell); ok && len(value) == 16 {
		return FormatGUID([16]byte(value))
	}
	return cell
}

// FormatGUID writes an objectGUID as PowerShell does, so that a person has the same id from every source.
func FormatGUID(g [16]byte) string {
	// The first three groups are little-endian.
	return fmt.Sprintf("%x-%x-%x-%x-%x",
		[]byte{g[3], g[2], g[1], g[0]}, []byte{g[5], g[4]}, []byte{g[7], g[6]}, g[8:10], g[10:])
}
