package command

import (
	"fmt"
	"io"
	"os"
	"time"
)

const redrawInterval = 200 * time.Millisecond

// Progress shows a running count on one line of the terminal. A nil Progress is valid, and shows nothing.
type Progress struct {
	w      io.Writer
	label  string
	total  int64
	format func(int64) string

	count     int64
	lastShown time.Time
}

// NewByteProgress makes a Progress that counts bytes. It returns nil if there is no terminal.
func (s *Session) NewByteProgress(label string, total int64) *Progress {
	return s.NewProgress(label, total, FormatMebibytes)
}

// NewProgress returns a Progress that prints its numbers with format. It returns nil if there is no terminal.
func (s *Session) NewProgress(label string, total int64, format func(int64) string) *Progress {
	file, ok := s.Err.(*os.File)
	if !ok || s.JSON() {
		return nil
	}
	if info, err := file.Stat(); err != nil || info.Mode()&os.ModeCharDevice == 0 {
		return nil
	}
	return &Progress{w: file, label: label, total: total, format: format}
}

// Write counts the bytes and discards them, so that a Progress can follow a copy through io.MultiWriter.
func (p *Progress) Write(b []byte) (int, error) {
	p.Add(int64(len(b)))
	return len(b), nil
}

// Add increases the count, and redraws the line at most five times a second.
func (p *Progress) Add(n int64) {
	if p == nil {
		return
	}
	p.count += n
	if now := time.Now(); now.Sub(p.lastShown) >= redrawInterval {
		p.lastShown = now
		p.draw()
	}
}

func (p *Progress) draw() {
	suffix := ""
	if p.total > 0 {
		suffix = " of " + p.format(p.total)
	}
	fmt.Fprintf(p.w, "\r%s: %s%s ", p.label, p.format(p.count), suffix)
}

// Done ends the line.
func (p *Progress) Done() {
	if p != nil {
		p.draw()
		fmt.Fprintln(p.w)
	}
}

// Erase removes the line, for work whose result speaks for itself.
func (p *Progress) Erase() {
	if p != nil {
		const longestCount = 20
		fmt.Fprintf(p.w, "\r%*s\r", len(p.label)+longestCount, "")
	}
}

// FormatMebibytes formats a number of bytes, such as "1.5 MiB".
func FormatMebibytes(n int64) string { return fmt.Sprintf("%.1f MiB", float64(n)/(1<<20)) }
