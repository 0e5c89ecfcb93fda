package text

import (
	"bytes"
	"slices"

	"github.com/licet/licet/internal/system/lazy"
)

// dashes are what programs that correct texts make of hyphens.
const dashes = `[-\x{2010}-\x{2015}\x{2212}]+`

// blocks are those of PEM, whatever has happened to their lines. Blocks with headers have a hyphen, and are left alone.
var blocks = lazy.Regexp(`(?s)` + dashes + `[\s\x{a0}]*BEGIN[\s\x{a0}]+([A-Z0-9 \x{a0}]+?)[\s\x{a0}]*` + dashes +
	`([^-\x{2010}-\x{2015}\x{2212}]*)` + dashes + `[\s\x{a0}]*END[\s\x{a0}]+[A-Z0-9 \x{a0}]+?[\s\x{a0}]*` + dashes)

// escapes stand in the place of line ends and "=" where a text went through JSON, an environment or a mail.
var escapes = lazy.Regexp(`\\[nrt]|=3D|=20|=0A|=0D|=\n`)

// ReadPEM is PEM of a file.
func ReadPEM(name string) ([]byte, error) {
	saved, err := ReadFile(name)
	if err != nil {
		return nil, err
	}
	return PEM(saved), nil
}

// PEM decodes a text file, and normalises its PEM blocks so that encoding/pem can read them. That package
// silently skips a block that is indented, quoted or preceded by other characters.
func PEM(saved []byte) []byte {
	decoded := Decode(saved)
	if !bytes.Contains(decoded, []byte("BEGIN")) {
		return decoded
	}
	return blocks().ReplaceAllFunc(decoded, func(block []byte) []byte {
		parts := blocks().FindSubmatch(block)
		body := bytes.Map(func(c rune) rune {
			if 'A' <= c && c <= 'Z' || 'a' <= c && c <= 'z' || '0' <= c && c <= '9' || c == '+' || c == '/' {
				return c
			}
			return -1
		}, escapes().ReplaceAll(parts[2], nil))
		for len(body)%4 != 0 {
			body = append(body, '=')
		}
		label := bytes.Join(bytes.FieldsFunc(parts[1], func(c rune) bool { return c == ' ' || c == '\u00a0' }), []byte(" "))
		begin := slices.Concat([]byte("\n-----BEGIN "), label, []byte("-----\n"))
		end := slices.Concat([]byte("\n-----END "), label, []byte("-----\n"))
		return slices.Concat(begin, body, end)
	})
}
