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

// resaveAdvice is the advice for a file whose encoding can't be detected.
const resaveAdvice = `save the list as "CSV UTF-8"`

// decodeText converts a file to UTF-8. Spreadsheets save CSV in their machine's code page without naming it, so a file
// that is not Unicode is assumed to be Windows-1252, the code page of western Europe and America.
func decodeText(file []byte) (decoded string, windows1252 bool, err error) {
	file = text.Decode(file)
	if utf8.Valid(file) {
		return string(file), false, nil
	}
	var firstUTF8Line, firstInvalidLine, lineNumber int
	for line := range bytes.Lines(file) {
		lineNumber++
		switch {
		case !utf8.Valid(line):
			firstInvalidLine = cmp.Or(firstInvalidLine, lineNumber)
		case bytes.ContainsFunc(line, func(r rune) bool { return r > unicode.MaxASCII }):
			firstUTF8Line = cmp.Or(firstUTF8Line, lineNumber)
		}
	}
	if firstUTF8Line != 0 {
		return "", false, faultf(firstInvalidLine, "this line is not UTF-8, but line %d is: %s", firstUTF8Line,
			resaveAdvice)
	}
	if at := bytes.IndexByte(file, 0); at >= 0 {
		return "", false, faultf(1+bytes.Count(file[:at], []byte("\n")), "the file contains binary data")
	}
	file, err = charmap.Windows1252.NewDecoder().Bytes(file)
	return string(file), true, err
}

// isPlausibleWindows1252 reports whether a word that was decoded as Windows-1252 looks plausible. Letters of another
// code page come out as symbols, as capitals within a word, or as a run of accented letters.
func isPlausibleWindows1252(word string) bool { return !wrongCodePage().MatchString(word) }

var wrongCodePage = lazy.Regexp(`[^\x00-\x7f\p{L}\x{2019}\x{a0}]|[ªºµƒ]|` + // symbols
	`[^\x00-\x7f\x{2019}\x{a0}]{3}|` + // a run of accented letters
	`\p{Ll}[À-ÞŒŠŽŸ]|\p{L}[À-ÞŒŠŽŸ]\p{Ll}`) // a capital within a word
