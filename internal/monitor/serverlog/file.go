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

// maxLine is how many bytes of a line are read. Servers write a few hundred.
const maxLine = 64 << 10

// MaxExamples is how many unreadable lines are quoted.
const MaxExamples = 5

// UnreadableLines describes the lines that could not be read.
type UnreadableLines struct {
	Lines int
	// Examples quotes the first few lines, each with its file and position.
	Examples []string
}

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
	buffered := bufio.NewReaderSize(r, maxLine)
	end := int64(0)
	for {
		raw, err := buffered.ReadSlice('\n')
		end += int64(len(raw))
		switch {
		case errors.Is(err, bufio.ErrBufferFull):
			// A file that was truncated under the server begins with NULs, and its first line follows them.
			continue
		case err != nil && !errors.Is(err, io.EOF):
			return err
		case err == nil || complete && len(raw) > 0:
			if err := visit(strings.Trim(string(raw), "\x00 \t\r\n"), end); err != nil {
				return err
			}
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
	}
}

// debugParser turns the lines of one FlexNet or RLM debug log into entries. line.go has examples of both formats.
type debugParser struct {
	clock
	names *Names
	// recognised counts the lines that begin like those of a debug log. rlm is true if they are in RLM's format.
	recognised int
	rlm        bool
	// hasTimestamps is true if the file has one of FlexNet's six-hourly TIMESTAMP lines.
	hasTimestamps bool
	// pendingDenial is 1 plus the index of an RLM denial whose reason comes in the next line, or 0.
	pendingDenial int
	// suites, unless it is nil, collects the components of each suite (a bundle of features). currentSuite is the
	// suite whose list is being read.
	suites       map[Feature]map[string]bool
	currentSuite Feature
	// announcements counts FlexNet's banners and rereads. listedAfter has that count at each daemon's last list of
	// features.
	announcements int
	listedAfter   map[uint32]int
}

// matchesFormat reports whether a line has the same format as the file's earlier lines.
func (p *debugParser) matchesFormat(l line) bool {
	if p.recognised == 0 {
		return true
	}
	yearless := l.date.year == 0
	return l.rlm == p.rlm && (!l.rlm || yearless == p.yearless)
}

// parseLine adds at most one entry for a line. It reports false if the line can't be read.
func (p *debugParser) parseLine(raw string) bool {
	l, ok := splitLine(raw)
	if !ok || !p.matchesFormat(l) {
		return raw == "" || strings.HasPrefix(raw, "Shut down FlexNet ")
	}
	p.recognised++
	p.rlm = l.rlm
	if p.pendingDenial > 0 && strings.Contains(raw, "All licenses in use") {
		p.entries[p.pendingDenial-1].Kind = NoSeat
	}
	p.pendingDenial = 0
	kind, rest := l.kind()
	if kind == otherLine {
		p.parseOther(l)
		return true
	}
	r, ok := l.readRequest(rest)
	if !ok {
		return false
	}
	p.addRequest(l, kind, r)
	return true
}

// parseOther handles a line that isn't about a request. It may have a date, a reservation or a daemon's start.
func (p *debugParser) parseOther(l line) {
	if l.date.month == 0 {
		l.date = l.dateInText()
	}
	p.hasTimestamps = p.hasTimestamps || strings.HasPrefix(l.text, "TIMESTAMP ")
	p.parseComponents(l)
	e := Entry{At: p.advance(l.date, l.second)}
	var feature string
	if m := reservation().FindStringSubmatch(l.text); m != nil && len(l.text) <= maxName {
		e.Kind = Reserved
		feature = m[2]
		e.Seats = max(parseSeats(m[1]), 1)
		e.Holder = p.names.holderIndex(m[3], "")
	} else if p.startsDaemon(l) {
		e.Kind = Started
	} else if n := len(p.entries); n > 0 && p.entries[n-1].At == e.At {
		return
	}
	e.Feature = p.names.featureIndex(l.daemon, feature)
	p.entries = append(p.entries, e)
}

// startsDaemon reports whether a line is the first sign of a vendor daemon's start. FlexNet also writes "Server started
// on" after it has reread the license file, which frees no seats.
func (p *debugParser) startsDaemon(l line) bool {
	isBanner := banner().MatchString(l.text)
	if isBanner || strings.HasPrefix(l.text, "Rereading license") {
		p.announcements++
	}
	if !strings.HasPrefix(l.text, "Server started on") {
		return isBanner
	}
	daemon := p.names.featureIndex(l.daemon, "")
	announced := p.listedAfter[daemon] < p.announcements
	p.listedAfter[daemon] = p.announcements
	return l.rlm || !announced
}

// parseComponents reads the lists that FlexNet writes when it starts, as in "suite (consisting of: a b)". A list can
// take several lines.
func (p *debugParser) parseComponents(l line) {
	before, text, begins := strings.Cut(l.text, " (consisting of:")
	switch {
	case p.suites == nil, !begins && (p.currentSuite.Name == "" || p.currentSuite.Daemon != l.daemon):
		return
	case begins:
		suite := before[strings.LastIndexAny(before, " \t")+1:]
		p.currentSuite = p.names.Features[p.names.featureIndex(l.daemon, suite)]
	default:
		text = l.text
	}
	if p.suites[p.currentSuite] == nil {
		p.suites[p.currentSuite] = map[string]bool{}
	}
	text, _, ends := strings.Cut(text, ")")
	for name := range strings.FieldsSeq(text) {
		component := p.names.Features[p.names.featureIndex(l.daemon, name)]
		p.suites[p.currentSuite][component.Folded().Name] = true
	}
	if ends {
		p.currentSuite = Feature{}
	}
}

func (p *debugParser) addRequest(l line, kind Kind, r request) {
	if !kind.IsDenial() && kind != Added {
		r.seats = max(r.seats, 1)
	}
	at := p.advance(l.date, l.second)
	p.entries = append(p.entries, Entry{
		At: at, Kind: kind, Feature: p.names.featureIndex(l.daemon, r.feature), Holder: p.names.holderIndex(r.user, r.host),
		Seats: uint32(r.seats), //nolint:gosec // G115: at most maxSeats
	})
	if l.rlm && kind == Denied {
		p.pendingDenial = len(p.entries)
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
		return fmt.Errorf("%s is in UTF-16, which only `licet report logs` can read; let the server write the log itself, "+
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

const (
	// substituteWithin is how soon a program checks out another feature if it can use that instead.
	substituteWithin = 2
	// retryWithin is how soon a user asks again if the other feature was no substitute after all.
	retryWithin = 10 * minute
)

// markSubstitutes finds the denials that kept nobody from working: the program tries several features, such as a
// product and then a suite that contains it, and stops at the first that it gets.
func markSubstitutes(entries []Entry) {
	type requester struct{ holder, feature uint32 }
	nextOut := map[uint32]Entry{}
	nextDenial := map[requester]int64{}
	for i := len(entries) - 1; i >= 0; i-- {
		e := &entries[i]
		if e.Kind == Out {
			nextOut[e.Holder] = *e
		}
		if !e.Kind.IsDenial() {
			continue
		}
		out, served := nextOut[e.Holder]
		retryAt, retried := nextDenial[requester{e.Holder, e.Feature}]
		gotOtherFeature := served && out.Feature != e.Feature && out.At-e.At <= substituteWithin
		retriedSoon := retried && retryAt-e.At <= retryWithin
		if gotOtherFeature && !retriedSoon {
			e.Kind = Substituted
		} else {
			nextDenial[requester{e.Holder, e.Feature}] = e.At
		}
	}
}
