package auditfile

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
)

const (
	// MaxLineBytes is more than any line takes, because a Raft entry has at most 4 MiB.
	MaxLineBytes = 16 << 20
	// BufferBytes is how much is read or written at once. A binary search for an entry stops at this size.
	BufferBytes = 64 << 10
)

// LineScanner reads a file line by line. Unlike bufio.Scanner, it reports offsets and an unfinished last line.
type LineScanner struct {
	source *bufio.Reader
	// Text is the current line without its newline.
	Text []byte
	// LineNumber counts the lines from 1.
	LineNumber int
	// HasNewline is false for a last line that was truncated or is still being written.
	HasNewline bool
	// NextOffset is where the next line begins.
	NextOffset int64
}

// NewLineScanner returns a scanner that is positioned before the first line.
func NewLineScanner(source io.Reader) *LineScanner {
	return &LineScanner{source: bufio.NewReaderSize(source, BufferBytes)}
}

// Scan advances to the next line. It returns io.EOF if there is none.
func (s *LineScanner) Scan() error {
	s.Text = s.Text[:0]
	s.LineNumber++
	for {
		part, err := s.source.ReadSlice('\n')
		s.Text = append(s.Text, part...)
		s.NextOffset += int64(len(part))
		switch {
		case err == nil:
			s.Text = s.Text[:len(s.Text)-1]
			s.HasNewline = true
			return nil
		case errors.Is(err, io.EOF) && len(s.Text) > 0:
			s.HasNewline = false
			return nil
		case !errors.Is(err, bufio.ErrBufferFull):
			return err
		case len(s.Text) > MaxLineBytes:
			return fmt.Errorf("line %d has more than %d bytes", s.LineNumber, MaxLineBytes)
		}
		// The line is longer than the buffer, so read its next part.
	}
}

// CompleteLines returns a text without its unfinished last line.
func CompleteLines(text []byte) []byte { return text[:bytes.LastIndexByte(text, '\n')+1] }
