// Package serverlog reads the files of FlexNet and RLM license servers. Read takes whole debug logs, RLM report logs
// and license files, for a report on the past. Follow takes the lines that a live debug log has gained.
//
// These servers run a daemon for each vendor, which grants the seats of its features (RLM's products). A suite is a
// bundle of features. A session is one program's checkout or queued request.
//
// Debug logs weren't made for this. FlexNet's lines have no date and RLM's have no year, so the package works the
// dates out (clock.go). Rotated files can come in any order and can overlap, so it merges them by time (merge.go).
package serverlog

import (
	"bufio"
	"bytes"
	"cmp"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"slices"
	"sort"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"

	"github.com/licet/licet/fsm/monitoring"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/text"
	"github.com/licet/licet/internal/system/lazy"
)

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

// ErrNoLicenses means that a license file grants nothing.
var ErrNoLicenses = errors.New("no valid FEATURE, INCREMENT or LICENSE line")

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
	FilesWithGuessedDates, TruncatedFiles, EmptyFiles []string
	// SupersededDebugEntries were left out, because their daemon has a report log.
	SupersededDebugEntries int

	// licenseLines has the distinct lines of the license files.
	licenseLines []licenseLine
	// filesByStatement maps the text of each such line to the set of files that contain it.
	filesByStatement map[string]map[string]bool
	// declaredDaemons has the names in VENDOR lines, in lower case.
	declaredDaemons   map[string]bool
	componentsBySuite map[Feature]map[string]bool
	// latestReportLogs has the latest report log of each daemon.
	latestReportLogs map[string]*reportParser
}

// HasReportLog reports whether a daemon has a report log. Such a log counts seats, whereas a debug log counts sessions,
// several of which may share a seat.
func (l *Log) HasReportLog(daemon string) bool { return l.latestReportLogs[daemon] != nil }

// Between returns the entries after from, up to and including until.
func (l *Log) Between(from, until time.Time) []Entry {
	indexAfter := func(at time.Time) int {
		return sort.Search(len(l.Entries), func(i int) bool { return l.Entries[i].At > at.Unix() })
	}
	return l.Entries[indexAfter(from):indexAfter(until)]
}

// Flaws says what was wrong with the files, and what the reader did about it.
func (l *Log) Flaws() (notes []string) {
	noteIf := func(when bool, format string, args ...any) {
		if when {
			notes = append(notes, fmt.Sprintf(format, args...))
		}
	}
	noteIf(l.Unreadable.Lines > 0, "%d of %s could not be read, and were left out",
		l.Unreadable.Lines, humanize.Plural(l.Lines, "line"))
	noteIf(l.SupersededDebugEntries > 0, "licet left out the debug log of each ISV server that also has a report log")
	noteIf(len(l.TruncatedFiles) > 0, "compressed data ends early, and the rest is missing: %s",
		humanize.AbbreviateList(l.TruncatedFiles))
	noteIf(len(l.EmptyFiles) > 0, "these files are empty, so check that they were copied completely: %s",
		humanize.AbbreviateList(l.EmptyFiles))
	noteIf(l.DuplicateEntries > 0, "the files overlap; licet counted %s only once",
		humanize.Plural(l.DuplicateEntries, "repeated line"))
	noteIf(len(l.FilesWithGuessedDates) > 0, "the dates in %s are incomplete, so licet took the rest from the time "+
		"at which the file was last written", humanize.AbbreviateList(l.FilesWithGuessedDates))
	return notes
}

// Period is a time without a gap in the log, in seconds since 1970.
type Period struct{ From, Until int64 }

// Reader collects the files of a Log. The zero value is ready to use.
type Reader struct {
	// Zone is the server's time zone. Without it, entries have the server's local time as if that were UTC.
	Zone *time.Location

	log Log
	// pieces are continuous runs of entries. Those of debug logs wait in debugPieces until all files are known.
	pieces, debugPieces [][]Entry
	// limit is how much input is allowed, and consumed is how much has been read.
	limit, consumed limits
	// hasTimestamps is true if any file has FlexNet's TIMESTAMP lines.
	hasTimestamps, hasRLMFile bool
}

// Read adds a log or a license file, which may be compressed with gzip. written is when it was last written.
func (r *Reader) Read(name string, file io.Reader, written time.Time) error {
	content, _, err := decompress(file)
	if err != nil {
		return fmt.Errorf("%s can't be read: %w", name, err)
	}
	if r.log.componentsBySuite == nil { // this is the first file
		r.limit = cmp.Or(r.limit, defaultLimits)
		r.log.componentsBySuite = map[Feature]map[string]bool{}
		r.log.filesByStatement = map[string]map[string]bool{}
		r.log.declaredDaemons = map[string]bool{}
		r.log.latestReportLogs = map[string]*reportParser{}
	}
	f := &inputFile{Reader: r, name: name, unreadable: r.log.Unreadable}
	f.debug = debugParser{names: &r.log.Names, suites: r.log.componentsBySuite, announcementsSeenBy: map[uint32]int{}}
	allowedBytes := r.limit.bytes - r.consumed.bytes + 1 // one extra byte reveals that the limit is exceeded
	limited := &io.LimitedReader{R: content, N: allowedBytes}
	err = eachLine(text.NewReader(limited), f.parseLine)
	r.consumed.bytes += allowedBytes - limited.N
	err = cmp.Or(r.checkSize(), err)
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

// Log merges the files. Call it once, after the last Read.
func (r *Reader) Log() (*Log, error) {
	// Leave out the debug log of a daemon that has a report log, because both have the same requests.
	hasReportLog := func(e Entry) bool { return r.log.HasReportLog(r.log.Features[e.FeatureIndex].Daemon) }
	for _, piece := range r.debugPieces {
		kept := slices.DeleteFunc(piece, hasReportLog)
		r.log.SupersededDebugEntries += len(piece) - len(kept)
		if len(kept) > 0 {
			r.pieces = append(r.pieces, kept)
		}
	}
	r.debugPieces = nil
	if len(r.pieces) == 0 && len(r.log.licenseLines) > 0 {
		return nil, errors.New("a license file shows no usage; add the server's log")
	}
	if len(r.pieces) == 0 {
		return nil, errors.New("the log is empty")
	}
	for _, piece := range r.pieces {
		normaliseTimes(piece, r.Zone)
	}
	r.log.assignToCommonDaemons()
	r.log.PeriodsByDaemon = r.periods()
	r.log.Entries, r.log.DuplicateEntries = merge(r.pieces, r.log.Features)
	r.pieces = nil
	markSubstitutedDenials(r.log.Entries)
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

// inputFile is the state of reading one file. Its content shows whether it is a debug log, a report log or a
// license file.
type inputFile struct {
	*Reader
	name, firstLine string
	lines           int
	// unreadable is a copy of Log.Unreadable, with this file's lines added. finish discards the copy for a license
	// file, whose lines the log parsers can't read.
	unreadable UnreadableLines
	debug      debugParser
	// report is nil unless the file is a report log.
	report *reportParser
	// licenseText has the text for as long as the file may be a license file.
	licenseText strings.Builder
}

// parseLine passes a line to the parser of debug logs, or to that of report logs once such a log has begun.
func (f *inputFile) parseLine(raw string, _ int64, _ bool) error {
	f.lines++
	f.consumed.lines++
	f.firstLine = cmp.Or(f.firstLine, raw)
	if f.report == nil && f.debug.recognisedLines == 0 { // the format is still unknown
		if beginsReportLog(raw) {
			f.report = newReportParser(&f.log.Names)
		} else if f.licenseText.Len() <= f.limit.licenseBytes {
			f.licenseText.WriteString(raw + "\n")
		}
	}
	parse := f.debug.parseLine
	if f.report != nil {
		parse = f.report.parseLine
	}
	if !parse(raw) {
		f.unreadable.add(f.name, "line", int64(f.lines), raw)
	}
	return f.checkSize()
}

// finish adds the file's content to the Reader, according to the kind of file that it turned out to be.
func (f *inputFile) finish(written time.Time) error {
	switch {
	case f.report != nil:
		f.pieces = append(f.pieces, splitAtGaps(f.report.entries)...)
		f.report.entries = nil
		daemon := toPrintable(f.report.daemon)
		latest := cmp.Or(f.log.latestReportLogs[daemon], new(reportParser))
		if f.report.lastLineTime.After(latest.lastLineTime) {
			f.log.latestReportLogs[daemon] = f.report
		}
	case f.firstLine == "":
		f.log.EmptyFiles = append(f.log.EmptyFiles, f.name)
	case f.debug.recognisedLines == 0: // not a log, so it must be a license file
		if !f.log.readLicenseFile(f.name, f.licenseText.String()) {
			return notALogError(f.name, f.firstLine)
		}
		f.consumed.licenseBytes += f.licenseText.Len()
		return f.checkSize()
	default:
		if !f.debug.seenFullDate && len(f.debug.entries) > 0 {
			f.log.FilesWithGuessedDates = append(f.log.FilesWithGuessedDates, f.name)
		}
		f.debug.guessMissingDates(written)
		f.hasTimestamps = f.hasTimestamps || f.debug.hasTimestamps
		f.hasRLMFile = f.hasRLMFile || f.debug.isRLM
		f.debugPieces = append(f.debugPieces, splitAtGaps(f.debug.entries)...)
	}
	f.log.Lines += f.lines
	f.log.Unreadable = f.unreadable
	return nil
}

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

// eachLine visits the lines of a text, with the offset after each and whether it has a line end. It stops at the first
// error of visit.
func eachLine(r io.Reader, visit func(raw string, end int64, finished bool) error) error {
	buffered := bufio.NewReaderSize(r, maxLineBytes)
	end := int64(0)
	for {
		raw, err := buffered.ReadSlice('\n')
		end += int64(len(raw))
		atEOF := errors.Is(err, io.EOF)
		switch {
		case errors.Is(err, bufio.ErrBufferFull):
			// Skip the start of an overlong line. A log that was truncated while the server had it open begins with a
			// long run of NULs, which its first line follows.
			continue
		case err != nil && !atEOF:
			return err
		case len(raw) > 0:
			if err := visit(strings.Trim(string(raw), "\x00 \t\r\n"), end, !atEOF); err != nil {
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
			"let the server write the log itself, instead of redirecting its output", name)
	case licenseKeyword().MatchString(firstLine):
		return fmt.Errorf("%s looks like a license file, but has %w", name, ErrNoLicenses)
	case beginsReportLog(firstLine):
		what = "is a report log, which only `licet report logs` can read"
	case strings.Contains(firstLine, "Report Log"), strings.Contains(firstLine, "REPORT_LOG"):
		what = "is a report log of FlexNet, which is encrypted"
	case strings.HasPrefix(firstLine, "lmutil"), strings.HasPrefix(firstLine, "rlmutil"):
		return fmt.Errorf("%s is a server's status, and not its debug log; for a report, put --status before it", name)
	case strings.Contains(firstLine, "\x00"):
		return fmt.Errorf("%s %s: %w", name, what, text.ErrNUL)
	}
	return fmt.Errorf("%s %s: line 1 is %.60q, and no line looks like "+
		`'9:05:01 (daemon) OUT: "solver" ann@ws-1'`, name, what, toPrintable(firstLine))
}

// Kind says what a line of a log reports.
type Kind uint8

// The kinds of entries.
const (
	// otherLine is a line without an event. It only shows that the server was running.
	otherLine Kind = iota
	// DaemonStarted means that a vendor daemon has started, and so has no seats checked out.
	DaemonStarted
	// Reserved is a reservation that a daemon lists when it reads its options. The holder says whom it is for.
	Reserved
	// Checkout and all later kinds are about a user's request.
	Checkout
	CheckIn
	// SeatsAdded means that a checkout has grown by some seats, or continues from the previous report log.
	SeatsAdded
	Queued
	Dequeued
	// DeniedNoSeat is a denial for lack of seats, and Denied one for any other reason. Substituted is a denial after
	// which the program got another feature instead.
	DeniedNoSeat
	Denied
	Substituted
)

// Name returns the name under which the kind is reported to the cluster, or "" if it isn't reported.
func (k Kind) Name() string {
	return [...]string{
		Checkout: monitoring.LogOut, CheckIn: monitoring.LogIn,
		Queued: monitoring.LogQueued, Dequeued: monitoring.LogDequeued,
		DeniedNoSeat: monitoring.LogNoSeat, Denied: monitoring.LogDenied, Substituted: monitoring.LogSubstituted,
	}[k]
}

func (k Kind) isRequest() bool { return k >= Checkout }

// IsDenial reports whether the line was a DENIED line.
func (k Kind) IsDenial() bool { return k >= DeniedNoSeat }

// Entry is one line of a log. It has no pointers, because there can be millions.
type Entry struct {
	// At is in seconds since 1970.
	At int64
	// The indexes refer to Names. For DaemonStarted, only the feature's daemon is set.
	FeatureIndex, HolderIndex uint32
	// Seats is 0 for a denial whose line doesn't say how many seats it was for.
	Seats uint32
	Kind  Kind
	// source tells the entries of overlapping files apart while they are merged.
	source uint16
}

// Feature is a feature of FlexNet or a product of RLM.
type Feature struct{ Daemon, Name string }

// Holder is a user on a host.
type Holder struct{ User, Host string }

// Names has the names that entries refer to. They are valid UTF-8 without control characters.
type Names struct {
	Features []Feature
	Holders  []Holder

	indexByFeature map[Feature]uint32
	indexByHolder  map[Holder]uint32
}

// featureIndex returns the index of a feature in n.Features, and adds the feature if it is new.
func (n *Names) featureIndex(daemon, name string) uint32 {
	i, known := n.indexByFeature[Feature{daemon, name}]
	if !known {
		if n.indexByFeature == nil {
			n.indexByFeature = map[Feature]uint32{}
		}
		i = uint32(len(n.Features)) //nolint:gosec // G115: memory runs out first
		n.indexByFeature[Feature{strings.Clone(daemon), strings.Clone(name)}] = i
		n.Features = append(n.Features, Feature{toPrintable(daemon), toPrintable(name)})
	}
	return i
}

// holderIndex returns the index of a holder in n.Holders, and adds the holder if it is new.
func (n *Names) holderIndex(user, host string) uint32 {
	i, known := n.indexByHolder[Holder{user, host}]
	if !known {
		if n.indexByHolder == nil {
			n.indexByHolder = map[Holder]uint32{}
		}
		i = uint32(len(n.Holders)) //nolint:gosec // G115: memory runs out first
		n.indexByHolder[Holder{strings.Clone(user), strings.Clone(host)}] = i
		n.Holders = append(n.Holders, Holder{toPrintable(user), toPrintable(host)})
	}
	return i
}

// toPrintable converts a name to UTF-8 without control characters. Each name is decoded separately, because clients
// send names in their own encodings.
func toPrintable(text string) string {
	if !utf8.ValidString(text) {
		text, _ = charmap.Windows1252.NewDecoder().String(text) // every byte has a character
	}
	return strings.Clone(strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, text))
}
