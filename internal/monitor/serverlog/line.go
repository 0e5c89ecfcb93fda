package serverlog

import (
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/internal/system/lazy"
)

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
	ok = l.readTimeOfDay(timeOfDay)
	return l, ok
}

// readTimeOfDay sets l.secondOfDay from hours:minutes:seconds, and reports whether the time is valid.
func (l *line) readTimeOfDay(text string) bool {
	clock, n := parseNumbers(text, ':')
	hours, minutes, seconds := clock[0], clock[1], clock[2]
	l.secondOfDay = hour*hours + minute*minutes + seconds
	omitsSeconds := n == 2 && l.isRLM // only RLM may do so
	complete := n == 3 || omitsSeconds
	return complete && hours < 24 && minutes < 60 && seconds <= 60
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
