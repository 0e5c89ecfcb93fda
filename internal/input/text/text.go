// Package text reads text files however they were saved: with a byte-order mark (BOM), in UTF-16, or with any line
// endings. It returns UTF-8 without a BOM, and with LF line endings.
package text

import (
	"bufio"
	"bytes"
	"io"
	"slices"
	"strings"

	"golang.org/x/text/encoding"
	utf "golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// bom is the byte-order mark in UTF-8.
const bom = "\ufeff"

// Decode converts a text to UTF-8 with LF line endings. Binary data, recognised by a NUL, is returned unchanged.
// Encodings other than UTF-16 are not converted, so the caller must check that the result is valid UTF-8.
func Decode(content []byte) []byte {
	// Most texts need no change: they have no NUL, no CR, and no first byte of a BOM.
	occurs := func(b byte) bool { return bytes.IndexByte(content, b) >= 0 }
	if !slices.ContainsFunc([]byte{0, '\r', bom[0], 0xfe, 0xff}, occurs) {
		return content
	}
	decoded, _, err := transform.Bytes(detectEncoding(content), content)
	if err != nil || bytes.IndexByte(decoded, 0) >= 0 {
		return content
	}
	if decoded, _, err = transform.Bytes(&lineNormaliser{}, decoded); err != nil {
		return content
	}
	return decoded
}

// Word decodes a file with a single value, such as a token, and trims white space and invisible characters.
func Word(content []byte) string { return Trim(string(Decode(content))) }

// Password decodes a file with a password. It removes final line endings, but keeps spaces.
func Password(content []byte) string { return strings.TrimRight(string(Decode(content)), "\n") }

// NewReader is like Decode, for a stream.
func NewReader(r io.Reader) io.Reader {
	buffered := bufio.NewReader(r)
	start, _ := buffered.Peek(sniffBytes) // an error comes again when the text is read
	return transform.NewReader(buffered, transform.Chain(detectEncoding(start), &lineNormaliser{}))
}

// sniffBytes is how much of a text is examined to detect its encoding.
const sniffBytes = 512

// detectEncoding returns a decoder for the text's BOM. Without a BOM, it assumes UTF-16 if most even or most odd bytes
// are NUL, as they are for ASCII letters in UTF-16.
func detectEncoding(start []byte) transform.Transformer {
	start = start[:min(len(start), sniffBytes)]
	var nuls [2]int
	for i, b := range start {
		if b == 0 {
			nuls[i%2]++
		}
	}
	fallback := transform.Transformer(encoding.Nop.NewDecoder())
	evenNULs, oddNULs := nuls[0], nuls[1]
	threshold := len(start) / 3 // two thirds of the even, or of the odd, bytes
	const minRatio = 8          // binary data has NULs at both even and odd offsets
	switch {
	case evenNULs > threshold && evenNULs > minRatio*oddNULs:
		fallback = utf.UTF16(utf.BigEndian, utf.IgnoreBOM).NewDecoder()
	case oddNULs > threshold && oddNULs > minRatio*evenNULs:
		fallback = utf.UTF16(utf.LittleEndian, utf.IgnoreBOM).NewDecoder()
	}
	return utf.BOMOverride(fallback)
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
