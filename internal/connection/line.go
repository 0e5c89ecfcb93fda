package connection

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"strings"
	"unicode"
)

// linePrefix begins a connection string: the file's JSON in base64url, a dot, and the CRC-32 of that JSON in hex.
const linePrefix = "licet-connection-v1."

var errDamagedLine = errors.New("the connection string is incomplete or damaged; copy all of it again")

// ConnectionString returns the connection as one line that people can paste.
func (f File) ConnectionString() string {
	content, _ := json.Marshal(f) // texts can always be encoded
	return linePrefix + base64.RawURLEncoding.EncodeToString(content) + "." + checksum(content)
}

func checksum(content []byte) string { return fmt.Sprintf("%08x", crc32.ChecksumIEEE(content)) }

// IsConnectionString reports whether a text is meant as a connection string, even a damaged one.
func IsConnectionString(text string) bool { return strings.HasPrefix(cleanPasted(text), linePrefix) }

// cleanPasted removes what mail programs add to a long line, and the quotes that people copy with it.
func cleanPasted(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.In(r, unicode.White_Space, unicode.Cf, unicode.Quotation_Mark) || r == '>' || r == '`' {
			return -1
		}
		return r
	}, text)
}

func parseLine(text string) (f File, err error) {
	encoded, rest, _ := strings.Cut(strings.TrimPrefix(cleanPasted(text), linePrefix), ".")
	content, err := base64.RawURLEncoding.DecodeString(encoded)
	// Allow a trailing full stop, in case the string was copied from the end of a sentence.
	if err != nil || strings.TrimSuffix(rest, ".") != checksum(content) {
		return f, errDamagedLine
	}
	if json.Unmarshal(content, &f) != nil || len(f.Endpoints) == 0 {
		return File{}, errDamagedLine
	}
	return f, nil
}
