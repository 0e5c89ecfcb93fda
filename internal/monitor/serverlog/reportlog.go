package serverlog

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// reportLayout has the positions of a line's fields in an RLM report log, or 0 for the fields that the line lacks. The
// host always follows the user. RLM's "detailed" format only appends fields, so it needs no layouts of its own.
type reportLayout struct {
	keyword   string
	kind      Kind
	minFields int
	// totalInUse is the server's count of the product's seats in use. handle identifies the session, and sharedHandle
	// is the handle of the session whose seat it shares.
	product, user, seats, totalInUse, handle, sharedHandle int
}

// reportLayouts has the longer layout of each keyword first.
var reportLayouts = []reportLayout{
	{
		keyword: "OUT", kind: Checkout, minFields: 14,
		product: 1, user: 4, seats: 7, totalInUse: 8, handle: 10, sharedHandle: 11,
	},
	{keyword: "OUT", kind: Checkout, minFields: 10, product: 1, user: 3, seats: 6, handle: 7, sharedHandle: 8},
	{keyword: "IN", kind: CheckIn, minFields: 13, product: 2, user: 4, seats: 7, handle: 10},
	{keyword: "IN", kind: CheckIn, minFields: 5, seats: 2, handle: 3},
	{keyword: "INUSE", kind: SeatsAdded, minFields: 13, product: 1, user: 4, seats: 7, handle: 8, sharedHandle: 9},
	{keyword: "INUSE", kind: SeatsAdded, minFields: 12, product: 1, user: 4, seats: 7, handle: 8},
	{keyword: "DENY", kind: Denied, minFields: 11, product: 1, user: 3, seats: 6},
	{keyword: "QUE", kind: Queued, minFields: 9, product: 1, user: 3, seats: 6, handle: 7},
	{keyword: "DEQUE", kind: Dequeued, minFields: 11, product: 2, user: 4, seats: 7, handle: 8},
	{keyword: "DEQUE", kind: Dequeued, minFields: 5, seats: 2, handle: 3},
}

// reportParser turns the lines of an RLM report log into entries. Each line begins with a keyword: OUT for a checkout,
// IN for a check-in, INUSE for a checkout that is already open, DENY for a denial, and QUE and DEQUE for the queue.
// A handle identifies each session. Sessions can share a seat, so an entry has only the seats that one adds or frees.
type reportParser struct {
	names   *Names
	entries []Entry
	daemon  string
	// lastLineTime is zero until a line has had a full date.
	lastLineTime time.Time
	// seatsByHandle has the open checkouts and the queued requests.
	seatsByHandle  map[string]*reportedSeat
	inUseByFeature map[uint32]int64
	// licensedSeats has the seats that the server listed when it last read its license files.
	licensedSeats map[Feature]reportedLicense
}

// reportedLicense adds up the PRODUCT lines of a feature. named is the part of its seats that is for named users.
type reportedLicense struct {
	seats uint64
	named Named
}

func beginsReportLog(line string) bool {
	return strings.HasPrefix(line, "RLM Report Log Format") || strings.HasPrefix(line, "SWITCH from ")
}

func newReportParser(names *Names) *reportParser {
	return &reportParser{
		names: names, daemon: "rlm",
		seatsByHandle: map[string]*reportedSeat{}, inUseByFeature: map[uint32]int64{},
		licensedSeats: map[Feature]reportedLicense{},
	}
}

// parseLine reports false if a line about a request can't be read. It ignores the lines that it doesn't know.
func (p *reportParser) parseLine(raw string) bool {
	fields := quotedFields(raw)
	if len(fields) == 0 {
		return true
	}
	tooShort := false
	for _, layout := range reportLayouts {
		if fields[0] != layout.keyword {
			continue
		}
		if len(fields) >= layout.minFields {
			return p.parseRequest(layout, fields)
		}
		tooShort = true // unless a shorter layout follows
	}
	if tooShort {
		return false
	}
	if len(fields) > 1 && len(fields[1]) <= maxNameBytes {
		p.parseServerLine(fields)
	}
	return true
}

// parseServerLine handles the lines about the server itself. If a short line ends in a date and a time, parseServerLine
// also advances the clock and adds an entry.
func (p *reportParser) parseServerLine(fields []string) {
	kind := otherLine
	switch fields[0] {
	case "ISV:":
		p.daemon = strings.TrimSuffix(fields[1], ",")
	case "PRODUCT":
		p.parseProduct(fields)
	case "REREAD":
		clear(p.licensedSeats)
	case "START":
		// After a rotation, INUSE lines list the checkouts that continue.
		kind = DaemonStarted
		clear(p.seatsByHandle)
		clear(p.inUseByFeature)
		clear(p.licensedSeats)
	}
	const maxDatedFields = 5
	dateAndTime := fields[len(fields)-2:]
	if len(fields) > maxDatedFields || !strings.Contains(dateAndTime[0], "/") {
		return
	}
	if p.advanceClock(dateAndTime) {
		daemonIndex := p.names.featureIndex(p.daemon, "")
		p.entries = append(p.entries, Entry{At: p.lastLineTime.Unix(), Kind: kind, FeatureIndex: daemonIndex})
	}
}

// parseProduct reads a line of the form "PRODUCT name version pool unreserved-seats reserved-seats ...". A later
// field has the number of named users, which is 0 for floating seats.
func (p *reportParser) parseProduct(fields []string) {
	if len(fields) < 6 || len(fields[3]) > maxNameBytes {
		return
	}
	name, pool, unreserved, reserved := fields[1], fields[3], fields[4], fields[5]
	e := Entry{At: p.lastLineTime.Unix(), Kind: Reserved, FeatureIndex: p.names.featureIndex(p.daemon, name)}
	e.Seats = parseSeats(reserved)
	e.HolderIndex = p.names.holderIndex(pool, "") // the pool counts as the holder of its reserved seats
	if e.Seats > 0 && !p.lastLineTime.IsZero() {
		p.entries = append(p.entries, e)
	}

	const namedUserCount = 16
	feature, seats := p.names.Features[e.FeatureIndex], uint64(parseSeats(unreserved)+e.Seats)
	license := p.licensedSeats[feature]
	license.seats = min(license.seats+seats, maxSeats)
	if len(fields) > namedUserCount && parseSeats(fields[namedUserCount]) > 0 {
		license.named.addSeats(seats, uint64(parseSeats(fields[namedUserCount])))
	}
	p.licensedSeats[feature] = license
}

// parseRequest adds the entry for a line that has a layout, and reports whether the line is valid. A field that the
// layout lacks has position 0, so it reads as the keyword, which is neither a number nor a known handle.
func (p *reportParser) parseRequest(layout reportLayout, fields []string) bool {
	product := fields[layout.product]
	user := fields[layout.user]
	host := fields[layout.user+1]
	handle := fields[layout.handle]
	if max(len(product), len(user), len(host), len(handle)) > maxNameBytes {
		return false
	}
	if !p.advanceClock(fields[layout.seats:]) { // the time comes somewhere after the seats
		return false
	}
	entry := Entry{At: p.lastLineTime.Unix(), Kind: layout.kind, Seats: parseSeats(fields[layout.seats])}
	if layout.product > 0 {
		entry.FeatureIndex = p.names.featureIndex(p.daemon, product)
		entry.HolderIndex = p.names.holderIndex(strings.Trim(user, `"`), strings.Trim(host, `"`))
	}
	p.trackSession(entry, layout, fields)
	return true
}

// reportedSeat is a checkout, with the number of sessions that share it.
type reportedSeat struct {
	Entry
	sessions int
}

// trackSession begins or ends the session that a line's handle names, completes the entry from that session, and
// appends the entry.
func (p *reportParser) trackSession(entry Entry, layout reportLayout, fields []string) {
	handle := fields[layout.handle]
	seat := p.seatsByHandle[handle] // nil for a session that this file has not mentioned yet
	switch layout.kind {
	case Denied:
		const allInUse = "-22"
		status, isLastAttempt := fields[layout.seats+1], fields[layout.seats+2]
		if isLastAttempt == "0" {
			entry.Kind = Substituted // the program went on to another server or license
		} else if status == allInUse {
			entry.Kind = DeniedNoSeat
		}
	case CheckIn, Dequeued:
		switch {
		case seat != nil:
			delete(p.seatsByHandle, handle)
			seat.endSession(&entry)
		case layout.product == 0:
			return // the session is older than the file, and this short line doesn't name its product
		case layout.kind == CheckIn:
			entry.HolderIndex = p.unknownHolder() // the checkout is older than the file
		}
	default: // OUT, INUSE or QUE
		if layout.kind == SeatsAdded && seat != nil {
			return // an INUSE line at the file's end lists a known checkout again
		}
		p.beginSession(&entry, handle, fields[layout.sharedHandle])
	}
	serverTotal := int64(parseSeats(fields[layout.totalInUse])) // 0 if the line has none
	p.appendEntry(entry, serverTotal)
}

// unknownHolder returns the holder of all seats that were checked out before the file begins. It has no user or host.
func (p *reportParser) unknownHolder() uint32 { return p.names.holderIndex("", "") }

// appendEntry appends an entry. If the server's total is higher than the log explains, the rest was checked out before
// the file begins, and counts for the unknown holder in a second entry.
func (p *reportParser) appendEntry(e Entry, total int64) {
	used := p.inUseByFeature[e.FeatureIndex]
	switch e.Kind {
	case Checkout, SeatsAdded:
		used += int64(e.Seats)
	case CheckIn:
		used = max(used-int64(e.Seats), 0)
	default:
	}
	p.entries = append(p.entries, e)
	if total > used {
		e.Kind = SeatsAdded
		e.HolderIndex = p.unknownHolder()
		e.Seats = uint32(total - used) //nolint:gosec // G115: at most maxSeats
		p.entries = append(p.entries, e)
	}
	p.inUseByFeature[e.FeatureIndex] = max(used, total)
}

// beginSession records a new session. If sharedHandle names another session whose seat it shares, the entry is reduced
// to the additional seats.
func (p *reportParser) beginSession(e *Entry, handle, sharedHandle string) {
	seat := p.seatsByHandle[sharedHandle]
	switch {
	case seat == nil, sharedHandle == handle, seat.FeatureIndex != e.FeatureIndex, seat.Kind == Queued:
		// There is no other checkout of this feature to share, so the session has its own seats.
		seat = &reportedSeat{Entry: *e}
	case e.Seats > seat.Seats:
		// The session needs more seats than the checkout that it shares, which grows by the difference.
		e.HolderIndex = seat.HolderIndex
		e.Seats -= seat.Seats
		seat.Seats += e.Seats
	default:
		e.Seats = 0 // the shared checkout already covers the session
	}
	seat.sessions++
	p.seatsByHandle[strings.Clone(handle)] = seat
}

// endSession fills in the entry that ends a session. Only the last session on a seat frees it.
func (s *reportedSeat) endSession(e *Entry) {
	e.FeatureIndex = s.FeatureIndex
	e.HolderIndex = s.HolderIndex
	e.Seats = s.Seats
	s.sessions--
	if s.sessions > 0 {
		e.Seats = 0
	}
	if s.Kind == Queued {
		e.Kind = Dequeued
	}
}

// advanceClock sets p.lastLineTime to the first time of day among the fields, and reports whether it is valid. The
// field before the time may have a date, with or without a year.
func (p *reportParser) advanceClock(fields []string) bool {
	isTime := func(field string) bool { return strings.Contains(field, ":") && field[0] != '"' }
	i := slices.IndexFunc(fields, isTime)
	if i < 1 {
		return false // there is no time, or no field before it
	}
	withoutFraction, _, _ := strings.Cut(fields[i], ".")
	clock, count := parseNumbers(withoutFraction, ':') // hours, minutes and optional seconds
	if count < 2 || clock[0] > 23 {
		return false
	}
	var parsed line
	dated := parsed.readDate(fields[i-1])
	// readDate sets isRLM if the field has RLM's form, month/day[/year], even if the date is impossible. Reject such a
	// date, and a date in any other form.
	if dated != parsed.isRLM {
		return false
	}
	if p.lastLineTime.IsZero() && parsed.date.year == 0 {
		return false // the year is unknown
	}
	p.lastLineTime = p.completeTime(parsed.date, dated, clock)
	return true
}

// completeTime returns a line's time, and takes the missing parts of its date from p.lastLineTime. clock has the hours,
// minutes and seconds.
func (p *reportParser) completeTime(given date, dated bool, clock [3]int) time.Time {
	year, month, today := p.lastLineTime.Date()
	year = cmp.Or(given.year, year)
	month = cmp.Or(time.Month(given.month), month)
	dayOfMonth := cmp.Or(given.day, today)
	at := time.Date(year, month, dayOfMonth, clock[0], clock[1], clock[2], 0, time.UTC)
	switch secondsBack := p.lastLineTime.Unix() - at.Unix(); {
	case !dated && secondsBack > maxStepBack:
		at = at.AddDate(0, 0, 1) // midnight has passed
	case given.year == 0:
		// If the date seems to jump back by more than half a year, as from 12/31 to 01/01, it is in the next year. If
		// it jumps forward by that much, it is in the previous year. A smaller jump adds 0 years.
		const halfYear = yearDays * day / 2
		years := int(secondsBack / halfYear)
		at = at.AddDate(years, 0, 0)
	}
	return at
}
