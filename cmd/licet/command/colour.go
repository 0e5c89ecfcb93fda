package command

import (
	"cmp"
	"io"
	"math"
	"os"

	"golang.org/x/term"
)

// ANSI colour sequences. They must have the same length, because tabwriter counts them when it aligns columns.
const (
	defaultColour = "\x1b[39m"
	red           = "\x1b[31m"
	yellow        = "\x1b[33m"
)

// cellColours maps a column heading and a cell's text to a colour. Red marks a problem, and yellow marks an unusual
// state that may be intended.
var cellColours = map[string]map[string]string{
	"READY":   {"no": red},
	"HEALTHY": {"no": red},
	"CLOCK":   {"not believed": red, "not in sync": red},
	"STATE":   {"ended": red, "inactive": yellow, "deleting": yellow},
}

func colourise(text, colour string) string {
	return cmp.Or(colour, defaultColour) + text + defaultColour
}

// usesColour reports whether w is a terminal and the user has not turned colours off (no-color.org).
func (s Streams) usesColour(w io.Writer) bool {
	return s.Terminal(w) != nil && s.Getenv("NO_COLOR") == ""
}

// Terminal returns the terminal that w writes to. It returns nil if w is not a terminal, or if the terminal can't
// move its cursor.
func (s Streams) Terminal(w io.Writer) *os.File {
	file, ok := w.(*os.File)
	if !ok || s.Getenv("TERM") == "dumb" || !term.IsTerminal(int(file.Fd())) || !s.acceptsEscapes(file) {
		return nil
	}
	return file
}

// TerminalHeight returns the number of rows of the terminal, or math.MaxInt without a terminal.
func (s Streams) TerminalHeight() int {
	if file := s.Terminal(s.Out); file != nil {
		if _, rows, err := term.GetSize(int(file.Fd())); err == nil && rows > 0 {
			return rows
		}
	}
	return math.MaxInt
}
