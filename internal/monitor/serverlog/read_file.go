package serverlog

import (
	"io"
	"strings"
	"time"

	"github.com/licet/licet/internal/input/text"
)

// This file reads one file of a FlexNet or RLM license server into a Reader. A debug log lists checkouts and denials, a
// report log records the same events in more detail for one vendor's daemon, and a license file says how many seats
// there are. A log's entries are split at gaps in time, into pieces that the Reader merges later.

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

// parseAllLines parses the file's content, and fails if that exceeds the Reader's limits.
func (f *inputFile) parseAllLines(content io.Reader) error {
	allowedBytes := f.limit.bytes - f.consumed.bytes + 1 // one extra byte reveals that the limit is exceeded
	limited := &io.LimitedReader{R: content, N: allowedBytes}
	const includeUnfinishedLine = true // read the last line even if it has no line end
	err := eachLine(text.NewReader(limited), includeUnfinishedLine, f.parseLine)
	bytesRead := allowedBytes - limited.N
	f.consumed.bytes += bytesRead
	if sizeErr := f.checkSize(); sizeErr != nil {
		return sizeErr
	}
	return err
}

// parseLine passes a line to the parser of debug logs, or to that of report logs once such a log has begun.
func (f *inputFile) parseLine(raw string, _ int64) error {
	f.lines++
	f.consumed.lines++
	if f.firstLine == "" {
		f.firstLine = raw
	}
	formatUnknown := f.report == nil && f.debug.recognisedLines == 0
	if formatUnknown {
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
		f.addReportLog()
	case f.debug.recognisedLines == 0 && f.firstLine != "": // not a log, so it must be a license file
		if !f.log.readLicenseFile(f.name, f.licenseText.String()) {
			return notALogError(f.name, f.firstLine)
		}
		f.consumed.licenseBytes += f.licenseText.Len()
		return f.checkSize()
	default: // a debug log, or an empty file
		f.addDebugLog(written)
	}
	f.log.Lines += f.lines
	f.log.Unreadable = f.unreadable
	return nil
}

// addReportLog adds the entries of a report log, and remembers the log if it is its daemon's latest.
func (f *inputFile) addReportLog() {
	f.reportPieces = append(f.reportPieces, splitAtGaps(f.report.entries)...)
	f.report.entries = nil
	daemon := toPrintable(f.report.daemon)
	var latestEnd time.Time
	if latest := f.log.latestReportLogs[daemon]; latest != nil {
		latestEnd = latest.lastLineTime
	}
	if f.report.lastLineTime.After(latestEnd) {
		f.log.latestReportLogs[daemon] = f.report
	}
}

// addDebugLog adds the entries of a debug log. If the log has no dates, they are guessed from written.
func (f *inputFile) addDebugLog(written time.Time) {
	debug := &f.debug
	if !debug.seenFullDate && len(debug.entries) > 0 {
		f.log.FilesWithGuessedDates = append(f.log.FilesWithGuessedDates, f.name)
	}
	debug.guessMissingDates(written)
	f.hasTimestamps = f.hasTimestamps || debug.hasTimestamps
	f.hasRLMFile = f.hasRLMFile || debug.isRLM
	f.pieces = append(f.pieces, splitAtGaps(debug.entries)...)
}
