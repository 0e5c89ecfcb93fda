package text

import (
	"bytes"
	"slices"

	"github.com/licet/licet/internal/system/lazy"
)

// dashes matches hyphens, and the dashes that autocorrection turns them into.
const dashes = `[-\x{2010}-\x{2015}\x{2212}]+`

// optionalSpace matches any white space, including no-break spaces.
const optionalSpace = `[\s\x{a0}]*`

// pemBlock matches a PEM block even if its lines were reformatted, and captures the label and the body. It doesn't
// match blocks with headers, which contain a hyphen.
var pemBlock = lazy.Regexp(`(?s)` +
	dashes + optionalSpace + `BEGIN[\s\x{a0}]+([A-Z0-9 \x{a0}]+?)` + optionalSpace + dashes +
	`([^-\x{2010}-\x{2015}\x{2212}]*)` + // the body: anything but dashes
	dashes + optionalSpace + `END[\s\x{a0}]+[A-Z0-9 \x{a0}]+?` + optionalSpace + dashes)

// escapes matches what JSON, environment variables and e-mail put in place of line endings and "=".
var escapes = lazy.Regexp(`\\[nrt]|=3D|=20|=0A|=0D|=\n`)

// ReadPEM reads a file, and normalises it with PEM.
func ReadPEM(name string) ([]byte, error) {
	content, err := ReadFile(name)
	if err != nil {
		return nil, err
	}
	return PEM(content), nil
}

// PEM decodes a text file, and normalises its PEM blocks so that encoding/pem can read them. That package
// silently skips a block that is indented, quoted or preceded by other characters.
func PEM(content []byte) []byte {
	decoded := Decode(content)
	if !bytes.Contains(decoded, []byte("BEGIN")) {
		return decoded
	}
	return pemBlock().ReplaceAllFunc(decoded, normaliseBlock)
}

// keepBase64 drops all characters except the digits of Base64, for bytes.Map.
func keepBase64(c rune) rune {
	switch {
	case 'A' <= c && c <= 'Z', 'a' <= c && c <= 'z', '0' <= c && c <= '9', c == '+', c == '/':
		return c
	}
	return -1
}

// normaliseBlock rewrites a match of pemBlock in the standard form.
func normaliseBlock(block []byte) []byte {
	parts := pemBlock().FindSubmatch(block)
	rawLabel := parts[1]
	rawBody := parts[2]
	body := bytes.Map(keepBase64, escapes().ReplaceAll(rawBody, nil))
	// Restore the padding, which keepBase64 has dropped.
	for len(body)%4 != 0 {
		body = append(body, '=')
	}
	words := bytes.FieldsFunc(rawLabel, func(c rune) bool { return c == ' ' || c == '\u00a0' })
	label := bytes.Join(words, []byte(" "))
	begin := slices.Concat([]byte("\n-----BEGIN "), label, []byte("-----\n"))
	end := slices.Concat([]byte("\n-----END "), label, []byte("-----\n"))
	return slices.Concat(begin, body, end)
}
