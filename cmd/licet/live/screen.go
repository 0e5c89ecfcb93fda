package live

import (
	"context"
	"fmt"
	"os"
	"strings"

	"golang.org/x/term"

	"github.com/licet/licet/cmd/licet/command"
)

// Escape sequences that all modern terminals understand.
const (
	// screenOpen switches to the alternate screen, hides the cursor and turns line wrapping off. screenClose undoes
	// that.
	screenOpen  = "\x1b[?1049h\x1b[?25l\x1b[?7l"
	screenClose = "\x1b[?7h\x1b[?25h\x1b[?1049l"
	screenHome  = "\x1b[H"
	lineRest    = "\x1b[K"
	screenRest  = "\x1b[J"
)

// screen is a full-screen display on a terminal, where each view replaces the previous one.
type screen struct {
	command.Streams
	file *os.File
	// keyboard is the input in raw mode, and oldState is its mode before. Both are nil if the input is not a
	// terminal.
	keys  *os.File
	typed *term.State
}

// openScreen switches the terminal to its alternate screen. It calls stop when the user presses q or Ctrl-C.
func openScreen(s command.Streams, file *os.File, stop context.CancelFunc) *screen {
	x := &screen{Streams: s, file: file}
	if keys, ok := s.In.(*os.File); ok && term.IsTerminal(int(keys.Fd())) {
		if typed, err := term.MakeRaw(int(keys.Fd())); err == nil {
			x.keys = keys
			x.typed = typed
			go x.listen(stop)
		}
	}
	fmt.Fprint(x.file, screenOpen+screenHome+"Connecting to the cluster ...")
	return x
}

// waitForQuitKey calls stop after q or Ctrl-C. The read can't be cancelled, so it may block until the process exits.
func (x *screen) listen(stop context.CancelFunc) {
	const interrupt = 3
	key := make([]byte, 1)
	for {
		n, err := x.keys.Read(key)
		if err != nil || n == 1 && (key[0] == 'q' || key[0] == interrupt) {
			stop()
			return
		}
	}
}

func (x *screen) close() {
	fmt.Fprint(x.file, screenClose)
	if x.typed != nil {
		_ = term.Restore(int(x.keys.Fd()), x.typed) // it fails only if the terminal is gone
	}
}

// draw shows as many lines as there is room for, notes first.
func (x *screen) draw(view, notes string, _ bool) error {
	lines := strings.Split(strings.TrimRight(notes+view, "\n"), "\n")
	rows := x.Height()
	if more := len(lines) - rows; more > 0 {
		lines = append(lines[:rows-1:rows-1], fmt.Sprintf("... and %d more lines: the window is too small", more+1))
	}
	_, err := x.file.WriteString(screenHome + strings.Join(lines, lineRest+"\r\n") + lineRest + screenRest)
	return err
}
