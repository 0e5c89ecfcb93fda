// Package text reads texts as people and their programs save them: with a byte-order mark, in UTF-16, and with
// any line ends. What it returns is UTF-8 without a mark, with lines that end with LF.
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

// mark is the byte-order mark in UTF-8.
const mark = "\ufeff"

// Decode decodes a whole text. What has a NUL is no text and stays as it is, and so do bytes that are neither marked nor in UTF-16, so that
// the caller judges whether they are UTF-8.
func Decode(saved []byte) []byte {
	// Most texts have nothing to change: no NUL, no CR, and no first byte of a mark.
	if !slices.ContainsFunc([]byte{0, '\r', mark[0], 0xfe, 0xff}, func(b byte) bool { return bytes.IndexByte(saved, b) >= 0 }) {
		return saved
	}
	decoded, _, err := transform.Bytes(decoder(saved), saved)
	if err != nil || bytes.IndexByte(decoded, 0) >= 0 {
		return saved
	}
	if decoded, _, err = transform.Bytes(&lineEnds{}, decoded); err != nil {
		return saved
	}
	return decoded
}

// Word is what a text of one word has, such as a token: without the spaces and line ends around it, and what can't be seen.
func Word(saved []byte) string { return Trim(string(Decode(saved))) }

// Password is what a file with a password has. Spaces may be meant; a line end at its end is not.
func Password(saved []byte) string { return strings.TrimRight(string(Decode(saved)), "\n") }

// NewReader is Decode for a text that is too long to be held whole.
func NewReader(r io.Reader) io.Reader {
	buffered := bufio.NewReader(r)
	start, _ := buffered.Peek(look) // an error comes again when the text is read
	return transform.NewReader(buffered, transform.Chain(decoder(start), &lineEnds{}))
}

// look is how much of a text shows how it is encoded.
const look = 512

// decoder follows a mark. Without one it takes for UTF-16 what has a NUL in most of every other place: letters of ASCII have it there. No
// text that is meant has a NUL.
func decoder(saved []byte) transform.Transformer {
	saved = saved[:min(len(saved), look)]
	var nuls [2]int
	for i, b := range saved {
		if b == 0 {
			nuls[i%2]++
		}
	}
	unmarked := transform.Transformer(encoding.Nop.NewDecoder())
	switch many := len(saved) / 3; {
	case nuls[0] > many && nuls[0] > 8*nuls[1]:
		unmarked = utf.UTF16(utf.BigEndian, utf.IgnoreBOM).NewDecoder()
	case nuls[1] > many && nuls[1] > 8*nuls[0]:
		unmarked = utf.UTF16(utf.LittleEndian, utf.IgnoreBOM).NewDecoder()
	}
	return utf.BOMOverride(unmarked)
}

// lineEnds makes LF of CR LF, and of a CR alone. It takes marks from the beginnings of lines: they stand there where files were joined.
type lineEnds struct {
	within bool
}

// Reset implements transform.Transformer.
func (l *lineEnds) Reset() { l.within = false }

// Transform implements transform.Transformer.
func (l *lineEnds) Transform(dst, src []byte, atEOF bool) (written, read int, err error) {
	for read < len(src) {
		rest := src[read:]
		if !l.within && rest[0] == mark[0] {
			if !atEOF && len(rest) < len(mark) && strings.HasPrefix(mark, string(rest)) {
				return written, read, transform.ErrShortSrc
			}
			if bytes.HasPrefix(rest, []byte(mark)) {
				read += len(mark)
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
		l.within = c != '\n'
		dst[written] = c
		written++
		read += width
	}
	return written, read, nil
}
