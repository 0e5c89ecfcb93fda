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
	screenOpen     = "\x1b[?1049h\x1b[?25l\x1b[?7l"
	screenClose    = "\x1b[?7h\x1b[?25h\x1b[?1049l"
	screenHome     = "\x1b[H"
	clearLineEnd   = "\x1b[K"
	clearScreenEnd = "\x1b[J"
)

// screen is a full-screen display on a terminal, where each view replaces the previous one.
type screen struct {
	command.Streams
	file *os.File
	// keyboard is the input in raw mode, and oldState is its mode before. Both are nil if the input is not a
	// terminal.
	keyboard *os.File
	oldState *term.State
}

// openScreen switches the terminal to its alternate screen. It calls stop when the user presses q or Ctrl-C.
func openScreen(streams command.Streams, file *os.File, stop context.CancelFunc) *screen {
	scr := &screen{Streams: streams, file: file}
	if keyboard, ok := streams.In.(*os.File); ok && term.IsTerminal(int(keyboard.Fd())) {
		if oldState, err := term.MakeRaw(int(keyboard.Fd())); err == nil {
			scr.keyboard = keyboard
			scr.oldState = oldState
			go scr.waitForQuitKey(stop)
		}
	}
	fmt.Fprint(scr.file, screenOpen+screenHome+"Connecting to the cluster ...")
	return scr
}

// waitForQuitKey calls stop after q or Ctrl-C. The read can't be cancelled, so it may block until the process exits.
func (s *screen) waitForQuitKey(stop context.CancelFunc) {
	const ctrlC = 3
	key := make([]byte, 1)
	for {
		n, err := s.keyboard.Read(key)
		isQuitKey := n == 1 && (key[0] == 'q' || key[0] == ctrlC)
		if err != nil || isQuitKey {
			stop()
			return
		}
	}
}

func (s *screen) close() {
	fmt.Fprint(s.file, screenClose)
	if s.oldState != nil {
		_ = term.Restore(int(s.keyboard.Fd()), s.oldState) // it fails only if the terminal is gone
	}
}

// draw shows as many lines as there is room for, notes first. It implements display, and ignores whether the refresh
// failed (the last argument), because notes already has the error.
func (s *screen) draw(view, notes string, _ bool) error {
	lines := strings.Split(strings.TrimRight(notes+view, "\n"), "\n")
	rows := s.TerminalHeight()
	if len(lines) > rows {
		shown := rows - 1 // the last row says how many lines are missing
		notice := fmt.Sprintf("... and %d more lines: the window is too small", len(lines)-shown)
		lines = append(lines[:shown], notice)
	}
	_, err := s.file.WriteString(screenHome + strings.Join(lines, clearLineEnd+"\r\n") + clearLineEnd + clearScreenEnd)
	return err
}
