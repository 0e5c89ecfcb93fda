package command

import (
	"cmp"
	"io"
	"math"
	"os"

	"golang.org/x/term"
)

// Colours of a terminal. They are of one length: what aligns tables counts them.
const (
	usual  = "\x1b[39m"
	red    = "\x1b[31m"
	yellow = "\x1b[33m"
)

// striking are the cells that stand out, by the header of their column: red is what is wrong, yellow what may be meant so.
var striking = map[string]map[string]string{
	"READY":   {"no": red},
	"HEALTHY": {"no": red},
	"CLOCK":   {"not believed": red, "not in sync": red},
	"STATE":   {"ended": red, "inactive": yellow, "deleting": yellow},
}

func shade(text, colour string) string { return cmp.Or(colour, usual) + text + usual }

// colours tells whether what goes to w is to have them: that is a terminal, and nobody has asked for none (no-color.org).
func (s Streams) colours(w io.Writer) bool { return s.Terminal(w) != nil && s.Getenv("NO_COLOR") == "" }

// Terminal returns the terminal that w writes to. It returns nil if w is something else, or if the terminal can't move its cursor.
func (s Streams) Terminal(w io.Writer) *os.File {
	file, ok := w.(*os.File)
	if !ok || s.Getenv("TERM") == "dumb" || !term.IsTerminal(int(file.Fd())) || !s.acceptsEscapes(file) {
		return nil
	}
	return file
}

// Height is how many rows the terminal has. Without a terminal, there is no limit.
func (s Streams) Height() int {
	if file := s.Terminal(s.Out); file != nil {
		if _, rows, err := term.GetSize(int(file.Fd())); err == nil && rows > 0 {
			return rows
		}
	}
	return math.MaxInt
}
