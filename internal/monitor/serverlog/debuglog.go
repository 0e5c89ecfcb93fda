package serverlog

import (
	"cmp"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/internal/system/lazy"
)

// debugParser turns the lines of one FlexNet or RLM debug log into entries.
type debugParser struct {
	// clock holds the entries so far.
	clock
	names *Names
	// recognisedLines counts the lines that begin like those of a debug log.
	recognisedLines int
	isRLM           bool
	// hasTimestamps is true if the file has one of FlexNet's six-hourly TIMESTAMP lines.
	hasTimestamps bool
	// awaitsDenialReason is true if the last entry is an RLM denial, whose reason comes in the next line.
	awaitsDenialReason bool
	// suites, unless it is nil, collects the components of each suite. currentSuite's list is being read.
	suites       map[Feature]map[string]bool
	currentSuite Feature
	// announcements counts FlexNet's start-up banners and "Rereading license" lines. announcementsSeenBy has, for each
	// daemon, the value of that count at the daemon's last "Server started on" line. See trackDaemonStart.
	announcements       int
	announcementsSeenBy map[uint32]int
}

// matchesFormat reports whether a line has the same format as the file's earlier lines.
func (p *debugParser) matchesFormat(l line) bool {
	if p.recognisedLines == 0 {
		return true
	}
	// In an RLM log, either all dates have a year or none has.
	return l.isRLM == p.isRLM && (!l.isRLM || (l.date.year == 0) == p.datesLackYear)
}

// parseLine adds at most one entry for a line. It reports false if the line can't be read.
func (p *debugParser) parseLine(raw string) bool {
	l, ok := splitLine(raw)
	if !ok || !p.matchesFormat(l) {
		return raw == "" || strings.HasPrefix(raw, "Shut down FlexNet ")
	}
	p.recognisedLines++
	p.isRLM = l.isRLM
	if p.awaitsDenialReason && strings.Contains(raw, "All licenses in use") {
		p.entries[len(p.entries)-1].Kind = DeniedNoSeat
	}
	p.awaitsDenialReason = false
	kind, rest := l.kind()
	if kind == otherLine {
		p.parseServerLine(l)
		return true
	}
	r, ok := l.readRequest(rest)
	if !ok {
		return false
	}
	// A line without a number of seats means one seat, unless it is a denial or adds seats to an earlier checkout.
	if !kind.IsDenial() && kind != SeatsAdded {
		r.seats = max(r.seats, 1)
	}
	at := p.advanceClock(l.date, l.secondOfDay)
	p.entries = append(p.entries, Entry{
		At: at, Kind: kind,
		FeatureIndex: p.names.featureIndex(l.daemon, r.feature),
		HolderIndex:  p.names.holderIndex(r.user, r.host),
		Seats:        uint32(r.seats), //nolint:gosec // G115: at most maxSeats
	})
	p.awaitsDenialReason = l.isRLM && kind == Denied
	return true
}

// parseServerLine handles a line that isn't about a request. It may have a date, a reservation or a daemon's start.
func (p *debugParser) parseServerLine(l line) {
	if l.date.month == 0 {
		l.date = l.dateInText()
	}
	p.hasTimestamps = p.hasTimestamps || strings.HasPrefix(l.text, "TIMESTAMP ")
	p.parseComponents(l)
	at := p.advanceClock(l.date, l.secondOfDay)
	switch match := reservationPattern().FindStringSubmatch(l.text); {
	case match != nil && len(l.text) <= maxNameBytes:
		seats, feature, reservedFor := match[1], match[2], match[3]
		p.entries = append(p.entries, Entry{
			At:           at,
			Kind:         Reserved,
			Seats:        max(parseSeats(seats), 1),
			HolderIndex:  p.names.holderIndex(reservedFor, ""),
			FeatureIndex: p.names.featureIndex(l.daemon, feature),
		})
	case p.trackDaemonStart(l):
		p.entries = append(p.entries, Entry{At: at, Kind: DaemonStarted, FeatureIndex: p.daemonIndexOf(l)})
	case len(p.entries) == 0 || p.entries[len(p.entries)-1].At != at:
		// An entry without a Kind shows only that the server was running. One for each timestamp is enough.
		p.entries = append(p.entries, Entry{At: at, FeatureIndex: p.daemonIndexOf(l)})
	}
}

// daemonIndexOf returns the index for the daemon that wrote a line. A daemon is stored as a feature without a name.
func (p *debugParser) daemonIndexOf(l line) uint32 { return p.names.featureIndex(l.daemon, "") }

// trackDaemonStart reports whether a line is the first sign that a daemon has started. In an RLM log, that is every
// line "Server started on". FlexNet writes that line in three situations:
//
//   - after a start-up banner, which has already counted as the start;
//   - after "Rereading license", when the daemon has not restarted at all;
//   - without either of these announcements, and only then does the line count as a start.
//
// To tell them apart, the function counts the announcements, and remembers how many each daemon has seen.
func (p *debugParser) trackDaemonStart(l line) bool {
	isBanner := bannerPattern().MatchString(l.text)
	if isBanner || strings.HasPrefix(l.text, "Rereading license") {
		p.announcements++
	}
	if !strings.HasPrefix(l.text, "Server started on") {
		return isBanner
	}
	daemon := p.daemonIndexOf(l)
	followsAnnouncement := p.announcementsSeenBy[daemon] < p.announcements
	p.announcementsSeenBy[daemon] = p.announcements
	return l.isRLM || !followsAnnouncement
}

// parseComponents reads the lists that FlexNet writes when it starts, as in "suite (consisting of: a b)". A list can
// take several lines.
func (p *debugParser) parseComponents(l line) {
	if p.suites == nil {
		return
	}
	before, list, beginsList := strings.Cut(l.text, " (consisting of:")
	switch {
	case beginsList:
		lastWord := before[strings.LastIndexAny(before, " \t")+1:]
		p.currentSuite = p.names.Features[p.names.featureIndex(l.daemon, lastWord)]
	case p.currentSuite.Name != "" && p.currentSuite.Daemon == l.daemon:
		list = l.text
	default:
		return
	}
	if p.suites[p.currentSuite] == nil {
		p.suites[p.currentSuite] = map[string]bool{}
	}
	names, _, endsList := strings.Cut(list, ")")
	for name := range strings.FieldsSeq(names) {
		component := p.names.Features[p.names.featureIndex(l.daemon, name)]
		p.suites[p.currentSuite][component.LowerCase().Name] = true
	}
	if endsList {
		p.currentSuite = Feature{}
	}
}

// The debug logs of FlexNet (the first two lines) and RLM (the others) look like this. The lines are split by hand,
// because regular expressions would take most of a report's time.
//
//	 9:05:01 (daemon) OUT: "solver" ann@ws-1  (4 licenses)
//	2026-03-02 09:05:01 (daemon) DENIED: "solver" bob@ws-2  (Licensed number of users already reached. (-4,342))
//	03/02 09:05 (isv) OUT: solver v2.0 by ann@ws-1 (4 licenses)
//	03/02 09:05 (isv) DENIED: (1) solver v2.0 to bob@ws-2
//	03/02 09:05 (isv)         All licenses in use

const (
	maxSeats = 1_000_000_000
	// maxNameBytes bounds the names of daemons, features, users and hosts. A longer one means that a line is damaged.
	maxNameBytes = 256
)

// date is the date of a line. The parts that the line lacks are 0.
type date struct{ year, month, day int }

func (d date) valid() bool {
	validYear := d.year == 0 || (d.year >= 1990 && d.year < 2100)
	return validYear && d.month >= 1 && d.month <= 12 && d.day >= 1 && d.day <= 31
}

// line is a line of a log, split into its time, its daemon and the rest.
type line struct {
	date         date
	secondOfDay  int
	daemon, text string
	isRLM        bool
}

// parseNumbers reads up to three numbers of up to four digits, as in "9:05:01" or "2026-03-02". count is how many it
// found, or 0 if the text has any other form.
func parseNumbers(text string, separator byte) (numbers [3]int, count int) {
	const maxDigits = 4
	current := 0 // the index of the number that is being read
	digits := 0  // how many digits that number has so far
	for i := range len(text) {
		switch c := text[i]; {
		case c >= '0' && c <= '9' && digits < maxDigits:
			numbers[current] = 10*numbers[current] + int(c-'0')
			digits++
		case c == separator && digits > 0 && current+1 < len(numbers):
			current++
			digits = 0
		default:
			return numbers, 0
		}
	}
	if digits == 0 {
		return numbers, 0
	}
	return numbers, current + 1
}

// splitLine parses a line of the form "STAMP (DAEMON) TEXT". ok is false for any other line.
func splitLine(raw string) (l line, ok bool) {
	stamp, rest, found := strings.Cut(raw, " (")
	daemon, text, closed := strings.Cut(rest, ")")
	if !found || !closed || len(daemon) > maxNameBytes {
		return l, false
	}
	if strings.HasSuffix(daemon, "]") {
		daemon, _, _ = strings.Cut(daemon, "[") // drop the process id from "daemon[1234]"
	}
	l.daemon = daemon
	l.text = strings.TrimSpace(text)
	// The stamp is a time of day, which may follow a date: "9:05:01", "03/02 09:05" or "2026-03-02T09:05:01Z".
	timeOfDay := stamp
	if i := strings.IndexAny(stamp, " T"); i >= 0 {
		if !l.readDate(stamp[:i]) {
			return l, false
		}
		timeOfDay = strings.TrimSuffix(strings.TrimSpace(stamp[i+1:]), "Z")
	}
	clock, n := parseNumbers(timeOfDay, ':')
	hours, minutes, seconds := clock[0], clock[1], clock[2]
	l.secondOfDay = hour*hours + minute*minutes + seconds
	complete := n == 3 || n == 2 && l.isRLM // only RLM may omit the seconds
	return l, complete && hours < 24 && minutes < 60 && seconds <= 60
}

// readDate sets l.date from FlexNet's year-month-day or RLM's month/day[/year], and sets l.isRLM for the latter. It
// reports whether the date is valid.
func (l *line) readDate(text string) bool {
	if iso, n := parseNumbers(text, '-'); n == 3 {
		l.date = date{iso[0], iso[1], iso[2]}
	} else if american, n := parseNumbers(text, '/'); n >= 2 {
		l.date = date{month: american[0], day: american[1], year: american[2]}
		l.isRLM = true
	}
	return l.date.valid()
}

// Most lines of FlexNet have only a time of day. These patterns match the few whose text has a date, such as
// "TIMESTAMP 3/2/2026" and "Server's System Date and Time: Mon Mar 02 2026".
var (
	numericDate = lazy.Regexp(`^(?:TIMESTAMP |.* started on .*\()(\d\d?/\d\d?/\d{4})\b`)
	spelledDate = lazy.Regexp(`^(?:\(@\S+@\) Time|Server's System Date and Time): \w+ (\w+ +\d+ \d{4})\b`)
)

// dateInText returns the date that a line of FlexNet gives for itself, or the zero date.
func (l *line) dateInText() (d date) {
	switch {
	case strings.HasPrefix(l.text, "TIMESTAMP ") || strings.Contains(l.text, " started on "):
		if m := numericDate().FindStringSubmatch(l.text); m != nil {
			american, _ := parseNumbers(m[1], '/')
			d = date{month: american[0], day: american[1], year: american[2]}
		}
	case strings.Contains(l.text, "Time: "):
		if m := spelledDate().FindStringSubmatch(l.text); m != nil {
			at, _ := time.Parse("Jan 2 2006", m[1]) // an error gives the year 1, which is rejected below
			d = date{at.Year(), int(at.Month()), at.Day()}
		}
	}
	if d.year == 0 || !d.valid() {
		return date{}
	}
	return d
}

// reservationPattern matches "RESERVING 2 solver licenses for USER ann", and "RESERVE solver for USER ann" of old
// versions.
var reservationPattern = lazy.Regexp(`^RESERV(?:ING|E) +(?:(\d+) +)?"?([^\s/:"]+)(.*)`)

// bannerPattern matches the first line that a vendor daemon of FlexNet writes.
var bannerPattern = lazy.Regexp(`(?i)^flex(net licensing|lm) version`)

// kind returns what the line reports about a feature, and the text after its keyword.
func (l *line) kind() (Kind, string) {
	keyword, rest, _ := strings.Cut(l.text, ":")
	switch keyword {
	case "OUT":
		return Checkout, rest
	case "IN":
		return CheckIn, rest
	case "UPGRADE":
		return SeatsAdded, rest
	case "QUEUED":
		return Queued, rest
	case "DEQUEUED", "DE-QUEUED":
		return Dequeued, rest
	case "DENIED":
		if strings.Contains(rest, "(-4,") { // FlexNet's error code for "all seats are in use"
			return DeniedNoSeat, rest
		}
		return Denied, rest
	}
	return otherLine, ""
}

// parseCount returns 0 for a text that is not a number.
func parseCount(text string) int {
	if text == "" || text[0] < '0' || text[0] > '9' {
		return 0
	}
	n, _ := strconv.Atoi(text)
	return min(n, maxSeats)
}

func parseSeats(text string) uint32 { return uint32(parseCount(text)) } //nolint:gosec // G115: at most maxSeats

// quotedFields splits a text at the spaces outside double quotes. The fields keep their quotes.
func quotedFields(text string) []string {
	const expectedFields = 24
	fields := make([]string, 0, expectedFields)
	start := 0
	quoted := false
	for i := range len(text) + 1 { // one step past the end, which finishes the last field
		switch {
		case i == len(text), text[i] == ' ' && !quoted:
			if i > start {
				fields = append(fields, text[start:i])
			}
			start = i + 1
		case text[i] == '"':
			quoted = !quoted
		}
	}
	return fields
}

// request has the details of a checkout, a check-in, a denial or a queued request.
type request struct {
	feature, user, host string
	// seats is 0 if the line has no count.
	seats int
}

// readRequest reads the text after a line's keyword, which has one of these forms:
//
//	"solver" ann@ws-1  (4 licenses)        FlexNet
//	solver v2.0 by ann@ws-1 (4 licenses)   RLM
//	(1) solver v2.0 to bob@ws-2            RLM, for a denial
func (l *line) readRequest(text string) (r request, ok bool) {
	r.seats, text = l.cutLeadingCount(strings.TrimSpace(text))
	r.feature, text, _ = strings.Cut(text, " ")
	r.feature = strings.Trim(r.feature, `"`)
	if l.isRLM {
		_, text, _ = strings.Cut(text, " ") // the version
	}
	if strings.HasPrefix(text, "to ") || strings.HasPrefix(text, "by ") {
		text = text[len("to "):]
	}
	firstAtSign := strings.IndexByte(text, '@')
	if firstAtSign < 0 || strings.Contains(r.feature, "@") {
		return r, false // the line lacks user@host, or the feature before it
	}
	// Unlike a host name, a user name can contain spaces and an @, as in "Ann Adler@ws-1" and "ann@acme.example@ws-1".
	restOfWord, tail, _ := strings.Cut(text[firstAtSign:], " ")
	userAtHost := text[:firstAtSign+len(restOfWord)]
	user, host, _ := strings.CutLast(userAtHost, "@")
	r.user, r.host = strings.TrimSpace(user), host
	r.seats = cmp.Or(seatsIn(tail), r.seats)
	return r, r.feature != "" && max(len(r.feature), len(r.user), len(r.host)) <= maxNameBytes
}

// cutLeadingCount removes what may precede the feature: a denial's count, as in "(1) solver" or FlexNet's "1 solver",
// or the reason for an RLM check-in, in brackets. seats is 0 if there is no count.
func (l *line) cutLeadingCount(text string) (seats int, rest string) {
	if afterBracket, found := strings.CutPrefix(text, "("); found {
		inBrackets, rest, _ := strings.Cut(afterBracket, ") ")
		return parseCount(inBrackets), rest
	}
	if firstWord, rest, _ := strings.Cut(text, " "); !l.isRLM && parseCount(firstWord) > 0 {
		return parseCount(firstWord), rest
	}
	return 0, text
}

// seatsIn finds "(4 licenses)" in a text. For "(4->6 licenses)" it returns the difference. It returns 0 if there is
// none.
func seatsIn(text string) int {
	for {
		before, after, found := strings.Cut(text, " license")
		if !found {
			return 0
		}
		openingBracket := strings.LastIndexByte(before, '(')
		count, newCount, grew := strings.Cut(before[openingBracket+1:], "->")
		closesBracket := strings.HasPrefix(after, ")") || strings.HasPrefix(after, "s)")
		switch {
		case !closesBracket || parseCount(count) == 0:
			text = after // this "license" belongs to some other remark, so look further
		case grew:
			return max(parseCount(newCount)-parseCount(count), 0)
		default:
			return parseCount(count)
		}
	}
}
