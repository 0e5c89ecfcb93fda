package accountlist

import (
	"math"
	"strconv"
	"strings"

	"github.com/licet/licet/internal/system/lazy"
)

// numberFormat renders a cell as Excel displays it (ECMA-376, 18.8.31). It supports what logins need: whole numbers
// with leading zeros and fixed text, such as 000000 or "E-"0000. Dates, decimals and thousands separators depend on the
// reader's country, so such cells are marked as unreadable.
type numberFormat struct {
	// sections are the templates for positive numbers, negative numbers, zero and text. The marks below stand for the
	// value, and all else is fixed text. It is nil for an unsupported format.
	sections []string
	// hasTextSection is set if the last section has an @, and so applies to text.
	hasTextSection bool
}

// A mark replaces a placeholder of Excel's format code in a section. For example, "E-"00 becomes E- followed by two
// markDigit. Marks are control characters, which a workbook's XML can't contain, so fixed text never looks like a mark.
const (
	markDigit    = '\x01' // 0: a digit, or else a zero
	markOptional = '\x02' // # and ?: a digit, or else nothing
	markValue    = '\x03' // General and @
	markSection  = '\x00' // a semicolon: the end of a section
)

const (
	// maxFormatLength is Excel's limit on the length of a format.
	maxFormatLength = 255
	// exactBelow is the size from which a spreadsheet drops digits of a whole number.
	exactBelow = 1e15
)

// The indexes of numberFormat.sections that are used for numbers, and the most sections that a format has.
const (
	positiveSection = 0
	zeroSection     = 2
	maxSections     = 4
)

var (
	generalFormat     = &numberFormat{sections: []string{string(markValue)}}
	integerFormat     = &numberFormat{sections: []string{string(markDigit)}}
	unsupportedFormat = &numberFormat{}
)

// builtInFormat returns one of Excel's predefined formats, which a workbook names only by id.
func builtInFormat(id int) *numberFormat {
	switch id {
	case 0, 49: // "General" and "@"
		return generalFormat
	case 1: // "0"
		return integerFormat
	}
	return unsupportedFormat
}

// formatToken matches quoted text, an escape, padding, a part in brackets, General, or a character.
var formatToken = lazy.Regexp(`(?is)"[^"]*"|[\\_*].|\[[^\]]*\]|general|.`)

// parseFormat translates a format code, such as "E-"0000, into sections of marks and fixed text.
func parseFormat(code string) *numberFormat {
	if len(code) > maxFormatLength {
		return unsupportedFormat
	}
	var marked strings.Builder
	hasTextSection := false
	for _, token := range formatToken().FindAllString(code, -1) {
		text, ok := translateToken(token)
		if !ok {
			return unsupportedFormat
		}
		marked.WriteString(text)
		switch token {
		case "@":
			hasTextSection = true
		case ";": // a new section begins
			hasTextSection = false
		}
	}
	if marked.Len() == 0 {
		return generalFormat
	}
	return &numberFormat{strings.SplitN(marked.String(), string(markSection), maxSections), hasTextSection}
}

// formatMarks maps tokens to marks.
var formatMarks = map[string]rune{
	"0":       markDigit,
	"#":       markOptional,
	"?":       markOptional,
	"@":       markValue,
	"general": markValue,
	";":       markSection,
}

// translateToken returns the mark or the fixed text for a token of a format. ok is false if the token is unsupported.
func translateToken(token string) (text string, ok bool) {
	if mark, ok := formatMarks[strings.ToLower(token)]; ok {
		return string(mark), true
	}
	switch first := token[0]; {
	case len(token) == 1:
		const unsupported = `.,%/"[abdeghmsy` // decimals, fractions, unclosed quotes and brackets, and parts of dates
		return token, !strings.ContainsAny(strings.ToLower(token), unsupported)
	case first == '"':
		return token[1 : len(token)-1], true
	case first == '\\':
		return token[1:], true
	case first == '_', first == '*': // padding
		return "", true
	case first == '[':
		// A colour or a language doesn't change the displayed text, and is ignored. Anything else in brackets is
		// unsupported: a condition such as [>100], a currency such as [$USD], or a time such as [hh].
		isLanguage := strings.HasPrefix(token, "[$-")
		// The shortest colour, [Red], is longer than any time, such as [hh].
		isColour := len(token) > len("[hh]") && !strings.ContainsAny(token, "<=>$")
		return "", isLanguage || isColour
	}
	return token, true // a character of several bytes is fixed text
}

// renderText adds the format's fixed text, if any, around a text value.
func (f *numberFormat) renderText(stored string) string {
	if !f.hasTextSection || stored == "" {
		return stored
	}
	return strings.Replace(f.sections[len(f.sections)-1], string(markValue), stored, 1)
}

// renderNumber formats a stored number, which Google Sheets may write as 100234.0 or 1.0023456E7.
func (f *numberFormat) renderNumber(stored string) string {
	n, err := strconv.ParseFloat(stored, 64)
	if err != nil {
		return stored
	}
	digits := significantDigits(stored, n)
	section, ok := f.sectionFor(n)
	if !ok {
		return unreadableCell(digits,
			"the cell is formatted as a date, or with decimals or thousands: format the column as text")
	}
	switch {
	case strings.Contains(digits, "E"): // keep the exponent; see significantDigits
		return digits
	case strings.ContainsRune(section, markValue):
		return strings.Replace(section, string(markValue), digits, 1)
	case math.Round(n) == 0:
		digits = "" // zero has no significant digits: the format 0 shows it as "0", and # as nothing
	case n != math.Trunc(n):
		digits = strconv.FormatFloat(math.Round(n), 'f', 0, 64)
	}
	return fillDigits(section, digits)
}

// sectionFor returns the template for a number. ok is false if the format is unsupported. Only the format General
// supports negative numbers.
func (f *numberFormat) sectionFor(n float64) (section string, ok bool) {
	switch {
	case len(f.sections) == 0:
		return "", false
	case n < 0 && f != generalFormat:
		return "", false
	case n == 0 && len(f.sections) > zeroSection:
		return f.sections[zeroSection], true
	}
	return f.sections[positiveSection], true
}

// significantDigits formats a number with the 15 digits that spreadsheets keep. A number that has lost digits keeps its
// exponent, so that it is later rejected as a name.
func significantDigits(stored string, n float64) string {
	isPlainInteger := strings.Trim(stored, "0123456789") == "" && stored[0] != '0'
	switch {
	case isPlainInteger:
		return stored
	case math.Abs(n) >= exactBelow:
		return strconv.FormatFloat(n, 'E', 5, 64)
	}
	return strconv.FormatFloat(n, 'G', 15, 64)
}

// fillDigits replaces the digit marks of a section, from the right. The leftmost mark takes all remaining digits. For
// example, the format 00-00 turns 123 into 01-23, and 12345 into 123-45.
func fillDigits(section, digits string) string {
	first := strings.IndexAny(section, string(markDigit)+string(markOptional))
	// The text grows from the end of result towards its beginning, and is result[start:].
	result := make([]byte, len(section)+len(digits))
	start := len(result)
	prepend := func(text string) {
		start -= len(text)
		copy(result[start:], text)
	}
	for i := len(section) - 1; i >= 0; i-- {
		switch mark := section[i]; {
		case mark != markDigit && mark != markOptional:
			prepend(section[i : i+1])
		case digits != "" && i == first:
			prepend(digits)
		case digits != "":
			prepend(digits[len(digits)-1:])
			digits = digits[:len(digits)-1]
		case mark == markDigit:
			prepend("0")
		}
	}
	return string(result[start:])
}
