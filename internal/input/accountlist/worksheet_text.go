package accountlist

import (
	"strconv"
	"strings"
	"unicode/utf16"

	"github.com/licet/licet/internal/system/lazy"
)

// cellText collects the text of a cell in an Excel workbook from the events of an XML parser. The XML may split the
// text into several differently formatted runs.
type cellText struct {
	buffer []byte
	// inText is set within a text or value element, and inPhonetic within a pronunciation hint, which is skipped.
	inText, inPhonetic bool
}

// phoneticElement is the XML element of a pronunciation hint.
const phoneticElement = "rPh"

func (c *cellText) startElement(name string) {
	c.inText = name == "t" || name == "v"
	if name == phoneticElement {
		c.inPhonetic = true
	}
}

func (c *cellText) endElement(name string) {
	c.inText = false
	if name == phoneticElement {
		c.inPhonetic = false
	}
}

func (c *cellText) add(text []byte) {
	if c.inText && !c.inPhonetic {
		room := maxCellBytes - len(c.buffer)
		c.buffer = append(c.buffer, text[:min(len(text), room)]...)
	}
}

// take returns the collected text, and empties the buffer.
func (c *cellText) take() string {
	text := string(c.buffer)
	c.buffer = c.buffer[:0]
	return trim(unescape(strings.ToValidUTF8(text, "")))
}

var escapes = lazy.Regexp(`(_x[[:xdigit:]]{4}_)+`)

// unescape decodes Excel's escape sequences, such as _x000D_. Each stands for one UTF-16 code unit.
func unescape(text string) string {
	if !strings.Contains(text, "_x") {
		return text
	}
	return escapes().ReplaceAllStringFunc(text, func(run string) string {
		var units []uint16
		for ; run != ""; run = run[len("_x0000_"):] {
			digits := run[len("_x"):len("_x0000")]
			unit, _ := strconv.ParseUint(digits, 16, 16) // the pattern matched
			units = append(units, uint16(unit))
		}
		return string(utf16.Decode(units))
	})
}
