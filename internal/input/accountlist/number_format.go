package accountlist

import (
	"math"
	"strconv"
	"strings"

	"github.com/licet/licet/internal/system/lazy"
)

// numberFormat shows a cell as its format does (ECMA-376, 18.8.31), as far as logins need it: whole
// numbers with leading zeros and fixed text, such as 000000 or "E-"0000. Dates, decimals and
// thousands depend on the reader's country, so they are left unshown.
type numberFormat struct {
	// sections are for positive numbers, negative ones, zero and text. In them, the marks below
	// stand for the value and all else is fixed text. nil: licet can't show numbers in this format.
	sections []string
	// forText: the last section has an @, and applies to texts.
	forText bool
}

// The marks are control characters, which XML can't carry.
const (
	markDigit    = '\x01' // 0: a digit, or else a zero
	markOptional = '\x02' // # and ?: a digit, or else nothing
	markValue    = '\x03' // General and @
	// maxFormat is Excel's limit on the length of a format.
	maxFormat = 255
	// exactBelow is from where a spreadsheet drops digits of a whole number.
	exactBelow = 1e15
)

var (
	general     = &numberFormat{sections: []string{string(markValue)}}
	wholeNumber = &numberFormat{sections: []string{string(markDigit)}}
	unknown     = &numberFormat{}
)

func builtInFormat(id int) *numberFormat {
	switch id {
	case 0, 49:
		return general
	case 1:
		return wholeNumber
	}
	return unknown
}

// formatToken matches quoted text, an escape, padding, a part in brackets, General, or a character.
var formatToken = lazy.Regexp(`(?is)"[^"]*"|[\\_*].|\[[^\]]*\]|general|.`)

func parseFormat(code string) *numberFormat {
	if len(code) > maxFormat {
		return unknown
	}
	var marked strings.Builder
	forText := false
	for _, token := range formatToken().FindAllString(code, -1) {
		text, ok := markOf(token)
		if !ok {
			return unknown
		}
		marked.WriteString(text)
		forText = token == "@" || forText && token != ";"
	}
	if marked.Len() == 0 {
		return general
	}
	return &numberFormat{strings.SplitN(marked.String(), "\x00", 4), forText}
}

var formatMarks = map[string]rune{"0": markDigit, "#": markOptional, "?": markOptional, "@": markValue, "general": markValue, ";": 0}

func markOf(token string) (text string, ok bool) {
	if mark, ok := formatMarks[strings.ToLower(token)]; ok {
		return string(mark), true
	}
	switch first := token[0]; {
	case len(token) == 1:
		return token, !strings.ContainsAny(strings.ToLower(token), `.,%/"[abdeghmsy`)
	case first == '"':
		return token[1 : len(token)-1], true
	case first == '\\':
		return token[1:], true
	case first == '_', first == '*':
		return "", true
	case first == '[':
		// A colour or a language changes no character; a condition, a currency or a time does.
		return "", strings.HasPrefix(token, "[$-") || len(token) > len("[hh]") && !strings.ContainsAny(token, "<=>$")
	}
	return token, true
}

// text shows a text: a format may put something around it.
func (f *numberFormat) text(stored string) string {
	if !f.forText || stored == "" {
		return stored
	}
	return strings.Replace(f.sections[len(f.sections)-1], string(markValue), stored, 1)
}

// number shows a number, which Google Sheets stores as 100234.0 or 1.0023456E7.
func (f *numberFormat) number(stored string) string {
	n, err := strconv.ParseFloat(stored, 64)
	if err != nil {
		return stored
	}
	digits := digitsOf(stored, n)
	var section string
	switch {
	case len(f.sections) == 0 || n < 0 && f != general:
		return unshown(digits, "the cell is formatted as a date, or with decimals or thousands: format the column as text")
	case n == 0 && len(f.sections) > 2:
		section = f.sections[2]
	default:
		section = f.sections[0]
	}
	switch {
	case strings.Contains(digits, "E"):
		return digits
	case strings.ContainsRune(section, markValue):
		return strings.Replace(section, string(markValue), digits, 1)
	case math.Round(n) == 0:
		digits = ""
	case n != math.Trunc(n):
		digits = strconv.FormatFloat(math.Round(n), 'f', 0, 64)
	}
	return fill(section, digits)
}

// digitsOf writes a number with the 15 digits that spreadsheets keep. One that has lost digits
// keeps its exponent, by which it is refused as a name.
func digitsOf(stored string, n float64) string {
	switch {
	case strings.Trim(stored, "0123456789") == "" && stored[0] != '0':
		return stored
	case math.Abs(n) >= exactBelow:
		return strconv.FormatFloat(n, 'E', 5, 64)
	}
	return strconv.FormatFloat(n, 'G', 15, 64)
}

// fill puts digits into the places of a section, from the right. The first place takes the rest.
func fill(section, digits string) string {
	first := strings.IndexAny(section, string(markDigit)+string(markOptional))
	shown := make([]byte, len(section)+len(digits))
	at := len(shown)
	put := func(text string) { at -= copy(shown[at-len(text):], text) }
	for i := len(section) - 1; i >= 0; i-- {
		switch mark := section[i]; {
		case mark != markDigit && mark != markOptional:
			put(section[i : i+1])
		case digits != "" && i == first:
			put(digits)
		case digits != "":
			put(digits[len(digits)-1:])
			digits = digits[:len(digits)-1]
		case mark == markDigit:
			put("0")
		}
	}
	return string(shown[at:])
}
