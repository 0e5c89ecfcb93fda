package serverstatus

import (
	"strings"

	"github.com/licet/licet/internal/system/lazy"
)

// RLM's rlmstat prints two sections for each vendor's server (an "ISV server"). The first lists its pools of seats,
// and the second the users who hold seats:
//
//	loom license pool status on server (port 5053)
//	    solver v2.0
//	        count: 10, # reservations: 0, inuse: 2, exp: 31-dec-2026
//	loom license usage status on server (port 5053)
//	    solver v2.0: ann@ws-1 2/0 at 03/02 09:05  (handle: 41)

var (
	// rlmHeading captures the vendor, the kind of section and the host.
	rlmHeading = lazy.Regexp(`^(\S+) license (pool|usage) status on (\S+)`)
	// rlmProduct matches a pool's first line, such as "solver v2.0", and captures the product.
	rlmProduct = lazy.Regexp(`^(\S+) v\d[^\s:,]*(?:,.*| \(.*| pool.*)?$`)
	// These match a pool's second line, which has either its seat counts or a word such as "uncounted".
	rlmCounts  = lazy.Regexp(`^count: (\d+),.* in ?use: (\d+)`)
	rlmReserve = lazy.Regexp(`# ?res\w*: (\d+)`)
	rlmNoCount = lazy.Regexp(`(?i)^(count: )?(uncounted|unlimited|single|token|meter|alias)`)
	// rlmHolder matches a line of the usage section:
	//
	//	PRODUCT VERSION: USER@HOST UNRESERVED/RESERVED at START REST
	//
	// A user name may contain an @, but a host name can't. Old versions print the handle before the seats.
	rlmHolder = lazy.Regexp(`^(\S+) (v[^\s:,]*)(?:, pool: \d+)?: (.+)@([^@(]*?) ?(\(.*\))? ` +
		`(\d+)/(\d+) at ([^:]*:\d\d)(.*)`)
	rlmHandle = lazy.Regexp(`\(handle: \w+\)`)
)

// rlmState is the parser's state for RLM's output.
type rlmState struct {
	isvServers map[string]*isvServer // all ISV servers so far, by name and host
	currentISV *isvServer            // the one whose section is being read
	// previousLine is the last line outside any section.
	previousLine string
}

// headlessServerKey is the key "NAME HOST" of an ISV server whose first heading is missing, so both parts are empty.
const headlessServerKey = " "

// isvServer is one vendor's server. It lists its pools, and later, unless it is idle, its holders.
type isvServer struct {
	name, host      string
	products        map[string]*productTotals
	pendingProduct  *productTotals // the product whose line of counts comes next
	inUsageSection  bool           // the usage section has begun, so all pools are known
	hasHolders      bool           // at least one holder has been read
	holdersComplete bool           // an empty line has followed the last holder
	truncated       bool           // the output ends in the middle of a line, and data may have been lost
}

// productTotals adds up the RLM license pools that have the same product name. Its unlistedSeats are the seats that the
// pools report as in use, minus the seats of the holders that have been read so far.
type productTotals struct {
	parsedFeature
	hasSeatCount bool  // at least one pool has a seat count
	unreadPools  int   // pools whose counts haven't been read
	freeSeats    int64 // the sum of what each pool has free
}

// parseRLMLine reads a line of RLM's output. It returns true for a heading, a pool or a holder, and false for any other
// line, which the caller then examines further. truncated is set if the output ends in the middle of this line.
func (p *parser) parseRLMLine(line string, truncated bool) bool {
	if m := rlmHeading().FindStringSubmatch(line); m != nil {
		p.beginSection(m[1], strings.ToLower(m[3]), m[2])
		return true
	}
	switch v := p.currentISV; {
	case v == nil:
		return p.beginWithoutHeading(line, truncated)
	case line == "" && !truncated:
		v.holdersComplete = v.hasHolders // an empty line ends the list of holders, if that has begun
	case strings.HasPrefix(line, "---"), strings.HasPrefix(line, "rlmutil v"), strings.HasPrefix(line, "rlmstat v"):
		p.currentISV = nil // a separator or a new banner ends the section
	case v.inUsageSection:
		return v.parseHolderLine(line, truncated)
	case truncated:
		reachedLastField := strings.Contains(line, "total checkouts: ") // if so, none of the pool's counts was lost
		v.truncated = !reachedLastField
	default:
		return p.parsePoolLine(v, line)
	}
	return false
}

// beginWithoutHeading handles output whose first heading is missing. If the previous line names a product and this one
// has its counts, it opens a pool section and reads both lines. It reports whether it has consumed the line.
func (p *parser) beginWithoutHeading(line string, truncated bool) bool {
	previous := p.previousLine
	p.previousLine = line
	if len(p.isvServers) > 0 || !rlmCounts().MatchString(line) || !rlmProduct().MatchString(previous) {
		return false
	}
	p.beginSection("", "", "pool")
	p.parsePoolLine(p.currentISV, previous)
	return p.parseRLMLine(line, truncated)
}

// beginSection selects or creates the ISV server whose section begins. kind is "pool" or "usage".
func (p *parser) beginSection(name, host, kind string) {
	isUsageSection := kind == "usage"
	key := name + " " + host
	p.endSection()
	p.looksLikeStatus = true
	// If the pools came without a heading, the first usage section of an unknown server belongs to them.
	headless := p.isvServers[headlessServerKey]
	if isUsageSection && p.isvServers[key] == nil && headless != nil && !headless.inUsageSection {
		key = headlessServerKey
	}
	if earlier := p.isvServers[key]; earlier != nil {
		if isUsageSection && !earlier.inUsageSection {
			p.currentISV = earlier
			earlier.inUsageSection = true
			return
		}
		// The output lists this server twice. Start another listing, so that seats aren't added up.
		earlier.finish()
	}
	products := map[string]*productTotals{}
	p.currentISV = &isvServer{name: name, host: host, products: products, inUsageSection: isUsageSection}
	p.isvServers[key] = p.currentISV
}

// parsePoolLine reads either of a pool's two lines: first the product's name, then its counts. It reports whether the
// line was one of those.
func (p *parser) parsePoolLine(v *isvServer, line string) bool {
	if m := rlmProduct().FindStringSubmatch(line); m != nil {
		name := m[1]
		if v.products[name] == nil {
			// The vendor's name is empty if its heading was missing.
			feature := Feature{Name: name, Daemons: strings.Fields(v.name)}
			v.products[name] = &productTotals{Feature: feature, host: v.host}
			p.parsedFeatures = append(p.parsedFeatures, &v.products[name].parsedFeature)
		}
		v.pendingProduct = v.products[name]
		v.pendingProduct.unreadPools++
		return true
	}
	if v.pendingProduct == nil || !v.pendingProduct.addPool(line) {
		return false
	}
	v.pendingProduct.unreadPools--
	v.pendingProduct = nil
	return true
}

// addPool adds a pool's seat counts. It reports false if the line is not a pool's line of counts.
func (p *productTotals) addPool(line string) bool {
	m := rlmCounts().FindStringSubmatch(line)
	if m == nil {
		return rlmNoCount().MatchString(line) // an uncounted pool has nothing to add
	}
	count := parseSeats(m[1])
	used := parseSeats(m[2])
	left := max(0, count-used)
	var reserved int64
	if r := rlmReserve().FindStringSubmatch(line); r != nil {
		reserved = min(parseSeats(r[1]), left)
	}
	p.hasSeatCount = true
	p.Issued += count
	p.InUse += used
	p.unlistedSeats += used
	p.Reserved += reserved
	p.freeSeats += left - reserved
	p.parseExpiry("exp: ", line, count)
	return true
}

// parseHolderLine reads a line of the usage section, and reports whether it names a holder or a queued request.
func (v *isvServer) parseHolderLine(line string, truncated bool) bool {
	match := rlmHolder().FindStringSubmatch(line)
	if match == nil {
		v.truncated = truncated && !v.holdersComplete // after the list of holders, nothing is lost
		return false
	}
	name, version, user, host, oldStyleHandle := match[1], match[2], match[3], match[4], match[5]
	unreserved, reserved, start, rest := match[6], match[7], match[8], match[9]
	handle := oldStyleHandle + rlmHandle().FindString(rest)
	v.hasHolders = true
	v.holdersComplete = false
	v.truncated = truncated && handle == "" // a line that has its handle counts as complete
	switch totals := v.products[name]; {
	case totals == nil: // no pool was listed for this product
	case strings.Contains(strings.ToLower(rest), "queued"):
		totals.Queued++
	default:
		seats := min(parseSeats(unreserved)+parseSeats(reserved), maxSeats)
		totals.Holders = append(totals.Holders, HolderLine{
			User: user, Machine: host, RawHolder: user + " " + host,
			CheckoutID: version + " " + handle + " " + start,
			Seats:      seats,
		})
		totals.unlistedSeats -= seats
	}
	return true
}

// lacksPools reports whether the output was cut off before the usage section, so that any product may have more pools
// than were read.
func (v *isvServer) lacksPools() bool {
	if v.inUsageSection {
		return false
	}
	for _, totals := range v.products {
		// With seats in use, the complete output would have a usage section.
		if totals.InUse > 0 {
			return true
		}
	}
	return v.truncated || v.pendingProduct != nil
}

// finish computes the final counts of the server's products, and marks those that must be skipped.
func (v *isvServer) finish() {
	lacksPools := v.lacksPools()
	for _, totals := range v.products {
		lacksHolders := totals.unlistedSeats > 0 && !v.holdersComplete
		mayLackHolders := v.truncated && totals.InUse+totals.Reserved > 0
		switch {
		case lacksPools, lacksHolders, mayLackHolders:
			totals.skipReason = reasonTruncated
		case totals.unreadPools > 0:
			totals.skipReason = "its seat counts can't be read"
		case !totals.hasSeatCount:
			totals.skipReason = reasonUncounted
		case totals.freeSeats > 0:
			// A pool may have more seats in use than it has. With 12 of 10 in use in one pool and 0 of 5 in another, 5
			// seats are free, not 3, so raise Issued to 17. Otherwise more seats would look free whenever the first
			// pool is missing from the output.
			totals.Issued = totals.InUse + totals.Reserved + totals.freeSeats
		}
		// If holders have more seats than the pools report as in use, the excess seats are reserved ones.
		held := min(totals.Reserved, max(0, -totals.unlistedSeats))
		totals.InUse += held
		totals.Reserved -= held
	}
}
