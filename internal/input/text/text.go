// Package text reads text files as editors and shells save them: in UTF-8, in UTF-16 with a byte-order mark (BOM), and
// with any line endings. It returns UTF-8 without a BOM, and with LF line endings.
package text

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	utf "golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/licet/licet/internal/atomicfile"
	"github.com/licet/licet/internal/system/lazy"
)

// bom is the byte-order mark in UTF-8.
const bom = "\ufeff"

// ErrNUL is the error for an input that Decode can't turn into text.
var ErrNUL = errors.New("the input contains NUL bytes, so it is binary data, UTF-32, " +
	"or UTF-16 without a byte-order mark; save it as UTF-8 text")

// Check returns ErrNUL if a result of Decode is not text.
func Check(decoded []byte) error {
	if bytes.IndexByte(decoded, 0) >= 0 {
		return ErrNUL
	}
	return nil
}

// LineWithNUL returns the number of the first line that fails Check, or 0 if there is none.
func LineWithNUL(decoded []byte) int {
	before, _, found := bytes.Cut(decoded, []byte{0})
	if !found {
		return 0
	}
	return 1 + bytes.Count(before, []byte("\n"))
}

// Decode converts a text to UTF-8 with LF line endings. An input with a NUL character, such as a workbook, is returned
// unchanged, and fails Check. Code pages are not converted, so the caller must check that the result is valid UTF-8.
func Decode(content []byte) []byte {
	// Most texts need no change: they have no CR, and no first byte of a BOM.
	occurs := func(b byte) bool { return bytes.IndexByte(content, b) >= 0 }
	if !slices.ContainsFunc([]byte{'\r', bom[0], 0xfe, 0xff}, occurs) {
		return content
	}

	decoded, _, err := transform.Bytes(newDecoder(), content)
	if err != nil || Check(decoded) != nil {
		return content
	}
	return decoded
}

// Word decodes a file with a single value, such as a token, and trims white space and invisible characters.
func Word(content []byte) string { return Trim(string(Decode(content))) }

// Password decodes a file with a password. It removes final line endings, but keeps spaces.
func Password(content []byte) string { return strings.TrimRight(string(Decode(content)), "\n") }

// NewReader is like Decode, for a stream. It passes NUL characters on, because a log may have holes.
func NewReader(r io.Reader) io.Reader { return transform.NewReader(r, newDecoder()) }

func newDecoder() transform.Transformer {
	return transform.Chain(utf.BOMOverride(transform.Nop), &lineNormaliser{})
}

// lineNormaliser converts CR LF and CR to LF. It also removes a BOM at the start of a line, which occurs where files
// were concatenated.
type lineNormaliser struct {
	midLine bool
}

// Reset implements transform.Transformer.
func (l *lineNormaliser) Reset() { l.midLine = false }

// Transform implements transform.Transformer.
func (l *lineNormaliser) Transform(dst, src []byte, atEOF bool) (written, read int, err error) {
	for read < len(src) {
		rest := src[read:]
		if !l.midLine && rest[0] == bom[0] {
			if !atEOF && len(rest) < len(bom) && strings.HasPrefix(bom, string(rest)) {
				return written, read, transform.ErrShortSrc
			}
			if bytes.HasPrefix(rest, []byte(bom)) {
				read += len(bom)
				continue
			}
		}
		if written == len(dst) {
			return written, read, transform.ErrShortDst
		}
		c := rest[0]
		width := 1
		if c == '\r' {
			if len(rest) == 1 && !atEOF {
				return written, read, transform.ErrShortSrc
			}
			c = '\n'
			if len(rest) > 1 && rest[1] == '\n' {
				width = 2
			}
		}
		l.midLine = c != '\n'
		dst[written] = c
		written++
		read += width
	}
	return written, read, nil
}

// MaxFile bounds a file of keys, certificates or a secret. A system's whole list of CAs has about 250 KB.
const MaxFile = 4 << 20

// ReadFile reads a file that a configuration names. A wrong name may lead to a log or a device, so
// it refuses more than MaxFile bytes.
func ReadFile(name string) ([]byte, error) {
	f, err := atomicfile.Open(name)
	if err != nil {
		return nil, err
	}
	content, err := io.ReadAll(io.LimitReader(f, MaxFile+1))
	if err := errors.Join(err, f.Close()); err != nil {
		return nil, err
	}
	if len(content) > MaxFile {
		tooLarge := fmt.Errorf("the file is larger than %d MiB; check that it is the right file", MaxFile>>20)
		return nil, &fs.PathError{Op: "read", Path: name, Err: tooLarge}
	}
	return content, nil
}

// ReadText is ReadFile for a file that a person has saved. It decodes the file, and fails unless it is text.
func ReadText(name string) ([]byte, error) {
	content, err := ReadFile(name)
	if err != nil {
		return nil, err
	}

	content = Decode(content)
	if err := Check(content); err != nil {
		return nil, &fs.PathError{Op: "read", Path: name, Err: err}
	}
	return content, nil
}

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
	content, err := ReadText(name)
	switch {
	case errors.Is(err, ErrNUL):
		return nil, fmt.Errorf("%w in PEM format", err)
	case err != nil:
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
	body := bytes.Map(keepBase64, escapes().ReplaceAll(parts[2], nil))
	// Restore the padding, which keepBase64 has dropped.
	for len(body)%4 != 0 {
		body = append(body, '=')
	}
	words := bytes.FieldsFunc(parts[1], func(c rune) bool { return c == ' ' || c == '\u00a0' })
	label := bytes.Join(words, []byte(" "))
	return fmt.Appendf(nil, "\n-----BEGIN %s-----\n%s\n-----END %s-----\n", label, body, label)
}

// Trim takes spaces of any kind and invisible characters off both ends of a text.
func Trim(pasted string) string {
	return strings.TrimFunc(pasted, func(r rune) bool { return unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) })
}

// NormaliseSpaces replaces tabs and typographic spaces with plain spaces, and drops invisible characters such as soft
// hyphens. It keeps line endings, and returns invalid UTF-8 unchanged.
func NormaliseSpaces(pasted string) string {
	if !utf8.ValidString(pasted) {
		return pasted
	}
	return strings.Map(func(r rune) rune {
		switch {
		case r == '\t' || unicode.Is(unicode.Zs, r):
			return ' '
		case unicode.Is(unicode.Cf, r):
			return -1
		}
		return r
	}, pasted)
}
