package serverlog

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"
)

// This file reads the files of a FlexNet or RLM license server, and merges them into one Log. There are three kinds:
// debug logs, which list checkouts and denials; report logs, which record the same events in more detail; and license
// files, which say how many seats there are. A server runs one "daemon" for each vendor, and calls its products
// "features".

// maxYears is the longest time that a log can cover. Anything longer comes from wrong dates.
const maxYears = 40

// limits bounds the input of one report. The bytes are counted after unpacking.
type limits struct {
	bytes                                  int64
	lines, holders, features, licenseBytes int
}

var defaultLimits = limits{
	bytes:        4 << 30,
	lines:        20_000_000,
	holders:      1_000_000,
	features:     20_000,
	licenseBytes: 8 << 20,
}

// ErrTooLarge means that the files together exceed a limit.
var ErrTooLarge = errors.New("the input is too large for one report")

// Log is the merged content of a license server's logs and license files, with the entries in order of time.
type Log struct {
	Names
	Entries []Entry
	// PeriodsByDaemon has the times that the files cover.
	PeriodsByDaemon map[string][]Period
	// Lines counts all lines. DuplicateEntries were left out because two files have them.
	Lines, DuplicateEntries int
	Unreadable              UnreadableLines
	// If a file lacks dates or years, they are guessed from the time at which it was last written.
	FilesWithGuessedDates, TruncatedFiles []string
	// SupersededDebugEntries were left out, because their daemon has a report log.
	SupersededDebugEntries int

	// licenseLines has the distinct lines of the license files.
	licenseLines []licenseLine
	// filesByStatement maps the text of each such line to the set of files that contain it.
	filesByStatement map[string]map[string]bool
	// A suite is a bundle of features.
	componentsBySuite map[Feature]map[string]bool
	// latestReportLogs has the latest report log of each daemon.
	latestReportLogs map[string]*reportParser
}

// HasReportLog reports whether a daemon has a report log. Such a log counts seats, whereas a debug log counts sessions,
// several of which may share a seat.
func (l *Log) HasReportLog(daemon string) bool { return l.latestReportLogs[daemon] != nil }

// Period is a time without a gap in the log, in seconds since 1970.
type Period struct{ From, Until int64 }

// Reader collects the files of a Log. The zero value is ready to use.
type Reader struct {
	// Zone is the server's time zone. Without it, entries have the server's local time as if that were UTC.
	Zone *time.Location

	log Log
	// pieces are continuous runs of entries from debug logs, and reportPieces are those from report logs.
	pieces, reportPieces [][]Entry
	// limit is how much input is allowed, and consumed is how much has been read.
	limit, consumed limits
	// hasTimestamps is true if any file has FlexNet's TIMESTAMP lines.
	hasTimestamps, hasRLMFile bool
}

// Read adds a log or a license file, which may be compressed with gzip. written is when it was last written. An empty
// file adds nothing.
func (r *Reader) Read(name string, file io.Reader, written time.Time) error {
	content, _, err := decompress(file)
	if err != nil {
		return fmt.Errorf("%s can't be read: %w", name, err)
	}
	if r.log.componentsBySuite == nil { // this is the first file
		r.limit = cmp.Or(r.limit, defaultLimits)
		r.log.componentsBySuite = map[Feature]map[string]bool{}
		r.log.filesByStatement = map[string]map[string]bool{}
		r.log.latestReportLogs = map[string]*reportParser{}
	}
	f := &inputFile{Reader: r, name: name, unreadable: r.log.Unreadable}
	f.debug = debugParser{names: &r.log.Names, suites: r.log.componentsBySuite, announcementsSeenBy: map[uint32]int{}}
	err = f.parseAllLines(content)
	switch {
	case errors.Is(err, io.ErrUnexpectedEOF): // the file is cut short, so use the part that was read
		r.log.TruncatedFiles = append(r.log.TruncatedFiles, fmt.Sprintf("%s, after line %d", name, f.lines))
	case err != nil:
		return fmt.Errorf("%s can't be read after line %d: %w", name, f.lines, err)
	}
	return f.finish(written)
}

func (r *Reader) checkSize() error {
	switch {
	case r.consumed.bytes > r.limit.bytes:
		return fmt.Errorf("%w: it has more than %d GiB", ErrTooLarge, r.limit.bytes>>30)
	case r.consumed.lines > r.limit.lines:
		return fmt.Errorf("%w: it has more than %d lines", ErrTooLarge, r.limit.lines)
	case len(r.log.Holders) > r.limit.holders:
		return fmt.Errorf("%w: it has more than %d pairs of user and host", ErrTooLarge, r.limit.holders)
	case len(r.log.Features) > r.limit.features:
		return fmt.Errorf("%w: it has more than %d features", ErrTooLarge, r.limit.features)
	case r.consumed.licenseBytes > r.limit.licenseBytes:
		return fmt.Errorf("%w: it has more than %d MiB of license files", ErrTooLarge, r.limit.licenseBytes>>20)
	}
	return nil
}

// preferReportLogs combines the pieces of both kinds of log in r.pieces. It leaves out the debug log of a daemon that
// has a report log, because both have the same requests.
func (r *Reader) preferReportLogs() {
	hasReportLog := func(e Entry) bool { return r.log.HasReportLog(r.log.Features[e.FeatureIndex].Daemon) }
	combined := r.reportPieces
	for _, piece := range r.pieces {
		kept := slices.DeleteFunc(piece, hasReportLog)
		r.log.SupersededDebugEntries += len(piece) - len(kept)
		if len(kept) > 0 {
			combined = append(combined, kept)
		}
	}
	r.pieces = combined
	r.reportPieces = nil
}

// Log merges the files. Call it once, after the last Read.
func (r *Reader) Log() (*Log, error) {
	r.preferReportLogs()
	if len(r.pieces) == 0 && len(r.log.licenseLines) > 0 {
		return nil, errors.New("a license file shows no usage; add the server's log")
	}
	if len(r.pieces) == 0 {
		return nil, errors.New("the log is empty")
	}
	for _, piece := range r.pieces {
		normaliseTimes(piece, r.Zone)
	}
	r.log.PeriodsByDaemon = r.periods()
	r.log.Entries, r.log.DuplicateEntries = merge(r.pieces, r.log.Features)
	r.pieces = nil
	markSubstitutedDenials(r.log.Entries) // denials after which the program got another feature instead
	from, until := r.log.Span()
	if until.Year()-from.Year() > maxYears || from.Unix() <= 0 {
		return nil, fmt.Errorf("the log's dates reach from the year %d to %d, so some of them must be wrong",
			from.Year(), until.Year())
	}
	return &r.log, nil
}

// Span returns the times of the first and the last line.
func (l *Log) Span() (from, until time.Time) {
	for _, periods := range l.PeriodsByDaemon {
		first := time.Unix(periods[0].From, 0).UTC()
		last := time.Unix(periods[len(periods)-1].Until, 0).UTC()
		if from.IsZero() || first.Before(from) {
			from = first
		}
		if until.IsZero() || last.After(until) {
			until = last
		}
	}
	return from, until
}
