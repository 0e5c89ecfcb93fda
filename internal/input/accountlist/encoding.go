package accountlist

import (
	"bytes"
	"cmp"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"

	"github.com/licet/licet/internal/input/text"
	"github.com/licet/licet/internal/system/lazy"
)

// resave is the advice for a file whose encoding can't be detected.
const resave = `save the list as "CSV UTF-8"`

// decode makes UTF-8 of a file. Spreadsheets save CSV in the code page of their machine, and don't say which: where it is not UTF-8,
// it is taken for Windows-1252, that of western Europe and America, and foreign is true.
func decode(file []byte) (decoded string, foreign bool, err error) {
	file = text.Decode(file)
	if utf8.Valid(file) {
		return string(file), false, nil
	}
	var proper, other, n int
	for line := range bytes.Lines(file) {
		n++
		switch {
		case !utf8.Valid(line):
			other = cmp.Or(other, n)
		case bytes.ContainsFunc(line, func(r rune) bool { return r > unicode.MaxASCII }):
			proper = cmp.Or(proper, n)
		}
	}
	if proper != 0 {
		return "", false, faultf(other, "this line is not UTF-8, but line %d is: %s", proper, resave)
	}
	if at := bytes.IndexByte(file, 0); at >= 0 {
		return "", false, faultf(1+bytes.Count(file[:at], []byte("\n")), "the file contains binary data")
	}
	file, err = charmap.Windows1252.NewDecoder().Bytes(file)
	return string(file), true, err
}

// western reports whether a word that was decoded as Windows-1252 looks plausible. Letters of another code
// page come out as symbols, as capitals within a word, or as a run of accented letters.
func western(word string) bool { return !elsewhere().MatchString(word) }

var elsewhere = lazy.Regexp(`[^\x00-\x7f\p{L}\x{2019}\x{a0}]|[ªºµƒ]|[^\x00-\x7f\x{2019}\x{a0}]{3}|\p{Ll}[À-ÞŒŠŽŸ]|\p{L}[À-ÞŒŠŽŸ]\p{Ll}`)
