package accountlist

import (
	"encoding/hex"
	"fmt"
	"strings"
	"unicode/utf8"
)

// fromHex reads X'7a6fc3ab'. That is how csvde writes binary values, and texts that are not ASCII.
func fromHex(cell string) (value []byte, ok bool) {
	digits, opened := strings.CutPrefix(cell, "X'")
	digits, closed := strings.CutSuffix(digits, "'")
	if !opened || !closed {
		return nil, false
	}
	value, err := hex.DecodeString(digits)
	return value, err == nil
}

func hexText(cell string) string {
	if value, ok := fromHex(cell); ok && utf8.Valid(value) {
		return string(value)
	}
	return cell
}

func hexGUID(cell string) string {
	if value, ok := fromHex(cell); ok && len(value) == 16 {
		return GUID([16]byte(value))
	}
	return cell
}

// GUID writes an objectGUID as PowerShell does, so that a person has the same id from every source.
func GUID(g [16]byte) string {
	return fmt.Sprintf("%x-%x-%x-%x-%x", []byte{g[3], g[2], g[1], g[0]}, []byte{g[5], g[4]}, []byte{g[7], g[6]}, g[8:10], g[10:])
}
