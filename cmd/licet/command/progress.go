package command

import (
	"fmt"
	"io"
	"os"
	"time"
)

// Progress shows a running count on one line of the terminal. A nil Progress is valid, and shows nothing.
type Progress struct {
	w     io.Writer
	what  string
	total int64
	// format formats the count and the total.
	show func(int64) string

	n         int64
	lastShown time.Time
}

// ProgressOn makes a Progress that counts bytes. It returns nil if there is no terminal.
func (s *Session) ProgressOn(what string, total int64) *Progress {
	return s.ProgressOf(what, total, Mebibytes)
}

// ProgressOf returns a Progress that prints its numbers with format. It returns nil if there is no terminal.
func (s *Session) ProgressOf(what string, total int64, show func(int64) string) *Progress {
	file, ok := s.Err.(*os.File)
	if !ok || s.JSON() {
		return nil
	}
	if info, err := file.Stat(); err != nil || info.Mode()&os.ModeCharDevice == 0 {
		return nil
	}
	return &Progress{w: file, what: what, total: total, show: show}
}

func (p *Progress) Write(b []byte) (int, error) {
	p.Add(int64(len(b)))
	return len(b), nil
}

// Add increases the count, and redraws the line at most five times a second.
func (p *Progress) Add(n int64) {
	if p == nil {
		return
	}
	p.n += n
	if now := time.Now(); now.Sub(p.lastShown) >= 200*time.Millisecond {
		p.lastShown = now
		p.say()
	}
}

func (p *Progress) say() {
	of := ""
	if p.total > 0 {
		of = fmt.Sprintf(" of %s", p.show(p.total))
	}
	fmt.Fprintf(p.w, "\r%s: %s%s ", p.what, p.show(p.n), of)
}

// Done ends the line.
func (p *Progress) Done() {
	if p != nil {
		p.say()
		fmt.Fprintln(p.w)
	}
}

// Mebibytes formats a number of bytes, such as "1.5 MiB".
func Mebibytes(n int64) string { return fmt.Sprintf("%.1f MiB", float64(n)/(1<<20)) }
