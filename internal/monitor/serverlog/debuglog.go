package serverlog

import (
	"strings"
)

// debugParser turns the lines of one FlexNet or RLM debug log into entries. line.go has examples of both formats.
type debugParser struct {
	clock
	names *Names
	// recognisedLines counts the lines that begin like those of a debug log. rlm is true if they are in RLM's format.
	recognisedLines int
	rlm             bool
	// hasTimestamps is true if the file has one of FlexNet's six-hourly TIMESTAMP lines.
	hasTimestamps bool
	// pendingDenial is 1 plus the index of an RLM denial whose reason comes in the next line, or 0.
	pendingDenial int
	// suites, unless it is nil, collects the components of each suite (a bundle of features). currentSuite is the
	// suite whose list is being read.
	suites       map[Feature]map[string]bool
	currentSuite Feature
	// announcements counts FlexNet's start-up banners and "Rereading license" lines. listedAfter has, for each daemon,
	// the value of that count at the daemon's last "Server started on" line. See trackDaemonStart.
	announcements int
	listedAfter   map[uint32]int
}

// matchesFormat reports whether a line has the same format as the file's earlier lines.
func (p *debugParser) matchesFormat(l line) bool {
	if p.recognisedLines == 0 {
		return true
	}
	if l.rlm != p.rlm {
		return false
	}
	// In an RLM log, either all dates have a year or none has.
	yearless := l.date.year == 0
	return !l.rlm || yearless == p.yearless
}

// parseLine adds at most one entry for a line. It reports false if the line can't be read.
func (p *debugParser) parseLine(raw string) bool {
	l, ok := splitLine(raw)
	if !ok || !p.matchesFormat(l) {
		ignorable := raw == "" || strings.HasPrefix(raw, "Shut down FlexNet ")
		return ignorable
	}
	p.recognisedLines++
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
	// An entry whose Kind is not set below shows only that the server was running.
	entry := Entry{At: p.advance(l.date, l.second)}
	var feature string
	if m := reservation().FindStringSubmatch(l.text); m != nil && len(l.text) <= maxName {
		entry.Kind = Reserved
		seats, name, reservedFor := m[1], m[2], m[3]
		feature = name
		entry.Seats = max(parseSeats(seats), 1)
		entry.Holder = p.names.holderIndex(reservedFor, "")
	} else if p.trackDaemonStart(l) {
		entry.Kind = Started
	} else if n := len(p.entries); n > 0 && p.entries[n-1].At == entry.At {
		return // the previous entry already shows that the server was running at this time
	}
	entry.Feature = p.names.featureIndex(l.daemon, feature)
	p.entries = append(p.entries, entry)
}

// trackDaemonStart updates the count of announcements, and reports whether a line is the first sign of a vendor
// daemon's start. FlexNet's "Server started on" counts only if no announcement preceded it: after a banner, the start
// is already recorded, and after rereading the license file, the daemon has not restarted.
func (p *debugParser) trackDaemonStart(l line) bool {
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
	if p.suites == nil {
		return
	}
	before, list, beginsList := strings.Cut(l.text, " (consisting of:")
	continuesList := p.currentSuite.Name != "" && p.currentSuite.Daemon == l.daemon
	if beginsList {
		lastWord := before[strings.LastIndexAny(before, " \t")+1:]
		p.currentSuite = p.names.Features[p.names.featureIndex(l.daemon, lastWord)]
		p.addComponents(l.daemon, list)
	} else if continuesList {
		p.addComponents(l.daemon, l.text)
	}
}

// addComponents adds the names in one line of a list to the current suite. A closing parenthesis ends the list.
func (p *debugParser) addComponents(daemon, list string) {
	if p.suites[p.currentSuite] == nil {
		p.suites[p.currentSuite] = map[string]bool{}
	}
	names, _, endsList := strings.Cut(list, ")")
	for name := range strings.FieldsSeq(names) {
		component := p.names.Features[p.names.featureIndex(daemon, name)]
		p.suites[p.currentSuite][component.Folded().Name] = true
	}
	if endsList {
		p.currentSuite = Feature{}
	}
}

// addRequest adds the entry for a line about a request. A line without a number of seats means one seat, unless it is
// a denial or adds seats to an earlier checkout.
func (p *debugParser) addRequest(l line, kind Kind, r request) {
	if !kind.IsDenial() && kind != Added {
		r.seats = max(r.seats, 1)
	}
	at := p.advance(l.date, l.second)
	p.entries = append(p.entries, Entry{
		At: at, Kind: kind,
		Feature: p.names.featureIndex(l.daemon, r.feature),
		Holder:  p.names.holderIndex(r.user, r.host),
		Seats:   uint32(r.seats), //nolint:gosec // G115: at most maxSeats
	})
	if l.rlm && kind == Denied {
		p.pendingDenial = len(p.entries)
	}
}
