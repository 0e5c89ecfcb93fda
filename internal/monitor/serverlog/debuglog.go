package serverlog

import (
	"strings"
)

// debugParser turns the lines of one FlexNet or RLM debug log into entries. line.go has examples of both formats. In
// these license servers, each vendor has a process (a daemon) that grants the seats of its products (features).
type debugParser struct {
	// clock holds the entries so far. It works out each line's timestamp, as most lines lack a date.
	clock
	// names numbers the features and the holders, so that an entry needs only their indexes.
	names *Names
	// recognisedLines counts the lines that begin like those of a debug log.
	recognisedLines int
	isRLM           bool
	// hasTimestamps is true if the file has one of FlexNet's six-hourly TIMESTAMP lines.
	hasTimestamps bool
	// awaitsDenialReason is true if the previous line was an RLM denial, whose reason comes in the next line.
	// denialIndex is then the index of its entry.
	awaitsDenialReason bool
	denialIndex        int
	// suites, unless it is nil, collects the components of each suite (a bundle of features). currentSuite is the
	// suite whose list is being read.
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
	if l.isRLM != p.isRLM {
		return false
	}
	// In an RLM log, either all dates have a year or none has.
	yearless := l.date.year == 0
	return !l.isRLM || yearless == p.datesLackYear
}

// parseLine adds at most one entry for a line. It reports false if the line can't be read.
func (p *debugParser) parseLine(raw string) bool {
	l, ok := splitLine(raw)
	if !ok || !p.matchesFormat(l) {
		ignorable := raw == "" || strings.HasPrefix(raw, "Shut down FlexNet ")
		return ignorable
	}
	p.recognisedLines++
	p.isRLM = l.isRLM
	if p.awaitsDenialReason && strings.Contains(raw, "All licenses in use") {
		p.entries[p.denialIndex].Kind = DeniedNoSeat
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
	p.addRequest(l, kind, r)
	return true
}

// parseServerLine handles a line that isn't about a request. It may have a date, a reservation or a daemon's start.
func (p *debugParser) parseServerLine(l line) {
	if hasDatePrefix := l.date.month != 0; !hasDatePrefix {
		l.date = l.dateInText()
	}
	p.hasTimestamps = p.hasTimestamps || strings.HasPrefix(l.text, "TIMESTAMP ")
	p.parseComponents(l)
	at := p.advanceClock(l.date, l.secondOfDay)
	if entry, ok := p.parseReservationLine(l, at); ok {
		p.entries = append(p.entries, entry)
		return
	}
	started := p.trackDaemonStart(l)
	switch {
	case started:
		p.entries = append(p.entries, Entry{At: at, Kind: DaemonStarted, FeatureIndex: p.daemonIndexOf(l)})
	case !p.lastEntryIsAt(at):
		// An entry without a Kind shows only that the server was running. One for each timestamp is enough.
		p.entries = append(p.entries, Entry{At: at, FeatureIndex: p.daemonIndexOf(l)})
	}
}

func (p *debugParser) lastEntryIsAt(at int64) bool {
	return len(p.entries) > 0 && p.entries[len(p.entries)-1].At == at
}

// daemonIndexOf returns the index for the daemon that wrote a line. A daemon is stored as a feature without a name.
func (p *debugParser) daemonIndexOf(l line) uint32 { return p.names.featureIndex(l.daemon, "") }

// parseReservationLine returns the entry for a line that reserves seats, or false for any other line.
func (p *debugParser) parseReservationLine(l line, at int64) (Entry, bool) {
	match := reservationPattern().FindStringSubmatch(l.text)
	if match == nil || len(l.text) > maxNameBytes {
		return Entry{}, false
	}
	seats, feature, reservedFor := match[1], match[2], match[3]
	const noHost = ""
	return Entry{
		At:           at,
		Kind:         Reserved,
		Seats:        max(parseSeats(seats), 1),
		HolderIndex:  p.names.holderIndex(reservedFor, noHost),
		FeatureIndex: p.names.featureIndex(l.daemon, feature),
	}, true
}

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
		p.suites[p.currentSuite][component.LowerCase().Name] = true
	}
	if endsList {
		p.currentSuite = Feature{}
	}
}

// addRequest adds the entry for a line about a request. A line without a number of seats means one seat, unless it is
// a denial or adds seats to an earlier checkout.
func (p *debugParser) addRequest(l line, kind Kind, r request) {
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
	if l.isRLM && kind == Denied {
		p.awaitsDenialReason = true
		p.denialIndex = len(p.entries) - 1
	}
}
