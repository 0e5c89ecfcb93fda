package serverlog

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/licet/licet/internal/text"
)

// maxYears is the longest time that a log can cover. Anything longer comes from wrong dates.
const maxYears = 40

// Log is the content of some files, in order of time.
type Log struct {
	Names
	Entries []Entry
	// Periods has the times that the files cover, for each vendor daemon.
	Periods map[string][]Period
	// Lines counts all lines. Repeated counts the entries that were left out because two files have them.
	Lines, Repeated int
	Unreadable      Damage
	// Guessed has the files whose dates or years come from the time at which they were last written. Truncated has
	// those that could only be read in part.
	Guessed, Truncated []string
}

// Period is a time without a gap in the log, in seconds since 1970.
type Period struct{ From, Until int64 }

// Reader collects the files of a Log. The zero value is ready to use.
type Reader struct {
	// Zone is the server's time zone. Without it, entries have the server's local time as if that were UTC.
	Zone *time.Location

	log    Log
	pieces [][]Entry
	// stamped and rlm are true if they are for any file's parser.
	stamped, rlm bool
}

// Read adds a file, which may be compressed with gzip. written is when it was last written. An empty file adds nothing.
func (r *Reader) Read(name string, file io.Reader, written time.Time) error {
	content, _, err := unpacked(file)
	if err != nil {
		return fmt.Errorf("%s can't be read: %w", name, err)
	}
	p, lines, first := &parser{names: &r.log.Names}, 0, ""
	err = eachLine(text.NewReader(content), true, func(raw string, _ int64) {
		lines++
		first = cmp.Or(first, raw)
		if !p.take(raw) {
			r.log.Unreadable.add(fmt.Sprintf("%s, line %d", name, lines), raw)
		}
	})
	switch {
	case errors.Is(err, io.ErrUnexpectedEOF):
		r.log.Truncated = append(r.log.Truncated, fmt.Sprintf("%s, after line %d", name, lines))
	case err != nil:
		return fmt.Errorf("%s can't be read after line %d: %w", name, lines, err)
	case p.recognised == 0 && first != "":
		return notALog(name, first)
	}
	if !p.dated && len(p.entries) > 0 {
		r.log.Guessed = append(r.log.Guessed, name)
	}
	p.finish(written)
	r.log.Lines += lines
	r.stamped, r.rlm = r.stamped || p.stamped, r.rlm || p.rlm
	r.pieces = append(r.pieces, split(p.entries)...)
	return nil
}

// Log merges the files. Call it once, after the last Read.
func (r *Reader) Log() (*Log, error) {
	if len(r.pieces) == 0 {
		return nil, errors.New("the log is empty")
	}
	for _, piece := range r.pieces {
		settle(piece, r.Zone)
	}
	r.log.Periods = r.periods()
	r.log.Entries, r.log.Repeated = merge(r.pieces)
	r.pieces = nil
	markSubstitutes(r.log.Entries)
	from, until := r.log.Span()
	if until.Year()-from.Year() > maxYears || from.Unix() <= 0 {
		return nil, fmt.Errorf("the log's dates reach from the year %d to %d, so some of them must be wrong",
			from.Year(), until.Year())
	}
	return &r.log, nil
}

// Span returns the times of the first and the last line.
func (l *Log) Span() (from, until time.Time) {
	for _, periods := range l.Periods {
		first, last := time.Unix(periods[0].From, 0).UTC(), time.Unix(periods[len(periods)-1].Until, 0).UTC()
		if from.IsZero() || first.Before(from) {
			from = first
		}
		if until.IsZero() || last.After(until) {
			until = last
		}
	}
	return from, until
}
