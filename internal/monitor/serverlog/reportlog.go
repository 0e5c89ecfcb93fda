package serverlog

import (
	"strings"
	"time"
)

// This file reads the report log of an RLM license server. Each line begins with a keyword: OUT for a checkout, IN for
// a check-in, INUSE for a checkout that is already open, DENY for a denial, and QUE and DEQUE for the queue.
//
// A session is one program's checkout or queued request. RLM's products are called features in the rest of this
// package.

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

// reportParser turns the lines of an RLM report log into entries. Such a log says which sessions share a seat, so an
// entry has only the seats that its session adds or frees.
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
	licensedSeats map[Feature]uint64
}

func beginsReportLog(line string) bool {
	return strings.HasPrefix(line, "RLM Report Log Format") || strings.HasPrefix(line, "SWITCH from ")
}

func newReportParser(names *Names) *reportParser {
	return &reportParser{
		names: names, daemon: "rlm",
		seatsByHandle: map[string]*reportedSeat{}, inUseByFeature: map[uint32]int64{},
		licensedSeats: map[Feature]uint64{},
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
	validTime := p.advanceClock(dateAndTime)
	if validTime {
		daemonIndex := p.names.featureIndex(p.daemon, "")
		p.entries = append(p.entries, Entry{At: p.lastLineTime.Unix(), Kind: kind, FeatureIndex: daemonIndex})
	}
}

// parseProduct reads a line of the form "PRODUCT name version pool unreserved-seats reserved-seats ...".
func (p *reportParser) parseProduct(fields []string) {
	if len(fields) < 6 || len(fields[3]) > maxNameBytes {
		return
	}
	name := fields[1]
	pool := fields[3]
	unreserved := fields[4]
	reserved := fields[5]
	e := Entry{At: p.lastLineTime.Unix(), Kind: Reserved, FeatureIndex: p.names.featureIndex(p.daemon, name)}
	e.Seats = parseSeats(reserved)
	e.HolderIndex = p.names.holderIndex(pool, "") // the pool counts as the holder of its reserved seats
	p.licensedSeats[p.names.Features[e.FeatureIndex]] += uint64(parseSeats(unreserved) + e.Seats)
	if e.Seats > 0 && !p.lastLineTime.IsZero() {
		p.entries = append(p.entries, e)
	}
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
	validTime := p.advanceClock(fields[layout.seats:]) // the time comes somewhere after the seats
	if !validTime {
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
