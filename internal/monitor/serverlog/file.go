package serverlog

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/licet/licet/internal/system/lazy"
)

// maxLineBytes is how many bytes of a line are read. Servers write a few hundred.
const maxLineBytes = 64 << 10

// MaxExamples is how many unreadable lines are quoted.
const MaxExamples = 5

// UnreadableLines describes the lines that could not be read.
type UnreadableLines struct {
	Lines int
	// Examples quotes the first few lines, each with its file and position.
	Examples []string
}

// add counts an unreadable line. unit says what the position is: "line" or "at byte".
func (d *UnreadableLines) add(file, unit string, position int64, raw string) {
	d.Lines++
	if len(d.Examples) < MaxExamples {
		d.Examples = append(d.Examples, fmt.Sprintf("%s, %s %d: %.100q", file, unit, position, toPrintable(raw)))
	}
}

// decompress returns a file's content, and whether it was compressed with gzip.
func decompress(file io.Reader) (io.Reader, bool, error) {
	buffered := bufio.NewReader(file)
	gzipMagic := []byte{0x1f, 0x8b}
	start, _ := buffered.Peek(len(gzipMagic)) // the next read reports any error again
	if !bytes.Equal(start, gzipMagic) {
		return buffered, false, nil
	}
	content, err := gzip.NewReader(buffered)
	return content, true, err
}

// eachLine visits the lines of a text, with the offset after each. A last line without a line end may still be
// growing, so it is only visited if the text is complete. It stops at the first error of visit.
func eachLine(r io.Reader, complete bool, visit func(raw string, end int64) error) error {
	buffered := bufio.NewReaderSize(r, maxLineBytes)
	end := int64(0)
	for {
		raw, err := buffered.ReadSlice('\n')
		end += int64(len(raw))
		atEOF := errors.Is(err, io.EOF)
		isWholeLine := err == nil || (atEOF && complete && len(raw) > 0)
		switch {
		case errors.Is(err, bufio.ErrBufferFull):
			// Skip the start of an overlong line. A log that was truncated while the server had it open begins with a
			// long run of NULs, which its first line follows.
			continue
		case err != nil && !atEOF:
			return err
		case isWholeLine:
			if err := visit(strings.Trim(string(raw), "\x00 \t\r\n"), end); err != nil {
				return err
			}
		}
		if atEOF {
			return nil
		}
	}
}

// otherArchive matches the beginning of a file in zip, bzip2, 7z or xz format.
var otherArchive = lazy.Regexp(`^(PK\x03|BZh\d|7z|.7zXZ)`)

// notALogError returns the error for a file in which no line is one of a debug log.
func notALogError(name, firstLine string) error {
	what := "is not a debug log of FlexNet or RLM"
	switch {
	case otherArchive().MatchString(firstLine):
		return fmt.Errorf("%s is compressed, and licet can only unpack gzip; unpack it first", name)
	case strings.HasPrefix(firstLine, "\xff\xfe"):
		return fmt.Errorf("%s is in UTF-16, which only `licet report logs` can read; "+
			"let the server write the log itself, "+
			"instead of redirecting its output", name)
	case beginsReportLog(firstLine):
		what = "is a report log, which only `licet report logs` can read"
	case strings.Contains(firstLine, "Report Log"), strings.Contains(firstLine, "REPORT_LOG"):
		what = "is a report log of FlexNet, which is encrypted"
	case strings.HasPrefix(firstLine, "lmutil"), strings.HasPrefix(firstLine, "rlmutil"):
		return fmt.Errorf("%s is a server's status, and not its debug log; for a report, put --status before it", name)
	}
	return fmt.Errorf("%s %s: line 1 is %.60q, and no line looks like "+
		`'9:05:01 (daemon) OUT: "solver" ann@ws-1'`, name, what, toPrintable(firstLine))
}
