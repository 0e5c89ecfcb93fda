package serverstatus

import (
	"strings"

	"github.com/licet/licet/internal/system/lazy"
)

// RLM's rlmstat prints two sections for each vendor's server (an "ISV server"):
//
//	loom license pool status on server (port 5053)
//	    solver v2.0
//	        count: 10, # reservations: 0, inuse: 2, exp: 31-dec-2026
//	loom license usage status on server (port 5053)
//	    solver v2.0: ann@ws-1 2/0 at 03/02 09:05  (handle: 41)

var (
	rlmHeading = lazy.Regexp(`^(\S+) license (pool|usage) status on (\S+)`)
	rlmProduct = lazy.Regexp(`^(\S+) v\d[^\s:,]*(?:,.*| \(.*| pool.*)?$`)
	rlmCounts  = lazy.Regexp(`^count: (\d+),.* in ?use: (\d+)`)
	rlmReserve = lazy.Regexp(`# ?res\w*: (\d+)`)
	rlmNoCount = lazy.Regexp(`(?i)^(count: )?(uncounted|unlimited|single|token|meter|alias)`)
	// A user name may contain an @, but a host name can't. Old versions print the handle before the seats.
	rlmHolder = lazy.Regexp(`^(\S+) (v[^\s:,]*)(?:, pool: \d+)?: (.+)@([^@(]*?) ?(\(.*\))? ` +
		`(\d+)/(\d+) at ([^:]*:\d\d)(.*)`)
	rlmHandle = lazy.Regexp(`\(handle: \w+\)`)
)

// rlm is the parser's state for RLM's output.
type rlm struct {
	vendors map[string]*vendor // all ISV servers so far, by name and host
	vendor  *vendor            // the one whose section is being read
	// previous is the last line outside any section.
	previous string
}

// headlessVendorKey is the key "NAME HOST" of an ISV server whose first heading is missing, so both parts are empty.
const headlessVendorKey = " "

// vendor is an ISV server. It lists its pools, and later, unless it is idle, its holders.
type vendor struct {
	name, host      string
	products        map[string]*product
	pendingProduct  *product // the product whose line of counts comes next
	inUsageSection  bool     // the usage section has begun, so all pools are known
	hasHolders      bool     // at least one holder has been read
	holdersComplete bool     // an empty line has followed the last holder
	truncated       bool     // the output ends in the middle of a line of this server
}

// product adds up the RLM license pools that have the same product name.
type product struct {
	entry
	counted     bool  // at least one pool has a seat count
	unreadPools int   // pools whose counts haven't been read
	free        int64 // the sum of what each pool has free
}

// parseRLMLine reads a line of RLM's output, and reports whether it has consumed the line. truncated is set if the
// output ends in the middle of this line.
func (p *parser) parseRLMLine(line string, truncated bool) bool {
	if m := rlmHeading().FindStringSubmatch(line); m != nil {
		name := m[1]
		isUsageSection := m[2] == "usage"
		host := strings.ToLower(m[3])
		p.beginSection(name, host, isUsageSection)
		return true
	}
	switch v := p.vendor; {
	case v == nil:
		return p.beginWithoutHeading(line, truncated)
	case line == "" && !truncated:
		v.holdersComplete = v.hasHolders
	case strings.HasPrefix(line, "---"), strings.HasPrefix(line, "rlmutil v"), strings.HasPrefix(line, "rlmstat v"):
		p.vendor = nil // a separator or a new banner ends the section
	case v.inUsageSection:
		return v.parseHolderLine(line, truncated)
	case truncated:
		v.truncated = !strings.Contains(line, "total checkouts: ") // this is a pool's last field, so no count was lost
	default:
		return p.parsePoolLine(v, line)
	}
	return false
}

// beginWithoutHeading handles output whose first heading is missing. If the previous line names a product and this one
// has its counts, it opens a pool section and reads both lines. It reports whether it has consumed the line.
func (p *parser) beginWithoutHeading(line string, truncated bool) bool {
	previous := p.previous
	p.previous = line
	if len(p.vendors) > 0 || !rlmCounts().MatchString(line) || !rlmProduct().MatchString(previous) {
		return false
	}
	const noName, noHost, notUsageSection = "", "", false
	p.beginSection(noName, noHost, notUsageSection)
	p.parsePoolLine(p.vendor, previous)
	return p.parseRLMLine(line, truncated)
}

// beginSection selects or creates the ISV server whose pool section, or usage section, begins.
func (p *parser) beginSection(name, host string, usage bool) {
	key := name + " " + host
	p.endSection()
	p.isStatus = true
	// If the pools came without a heading, the first usage section of an unknown server belongs to them.
	headless := p.vendors[headlessVendorKey]
	headlessAwaitsUsage := headless != nil && !headless.inUsageSection
	if usage && p.vendors[key] == nil && headlessAwaitsUsage {
		key = headlessVendorKey
	}
	if earlier := p.vendors[key]; earlier != nil {
		if usage && !earlier.inUsageSection {
			p.vendor = earlier
			earlier.inUsageSection = true
			return
		}
		earlier.finish() // the license path names this server twice, so its seats must not be added up
	}
	p.vendor = &vendor{name: name, host: host, products: map[string]*product{}, inUsageSection: usage}
	p.vendors[key] = p.vendor
}

// parsePoolLine reads either of a pool's two lines: first the product's name, then its counts. It reports whether the
// line was one of those.
func (p *parser) parsePoolLine(v *vendor, line string) bool {
	if m := rlmProduct().FindStringSubmatch(line); m != nil {
		v.pendingProduct = v.products[m[1]]
		if v.pendingProduct == nil {
			feature := Feature{Name: m[1], Daemons: strings.Fields(v.name)}
			v.pendingProduct = &product{entry: entry{Feature: feature, host: v.host}}
			v.products[m[1]] = v.pendingProduct
			p.entries = append(p.entries, &v.pendingProduct.entry)
		}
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
func (p *product) addPool(line string) bool {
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
	p.counted = true
	p.Issued += count
	p.InUse += used
	p.unlistedSeats += used
	p.Reserved += reserved
	p.free += left - reserved
	p.parseExpiry("exp: ", line, count)
	return true
}

// parseHolderLine reads a line of the usage section, and reports whether it names a holder or a queued request.
func (v *vendor) parseHolderLine(line string, truncated bool) bool {
	match := rlmHolder().FindStringSubmatch(line)
	if match == nil {
		v.truncated = truncated && !v.holdersComplete
		return false
	}
	name := match[1]
	version := match[2]
	user := match[3]
	host := match[4]
	oldStyleHandle := match[5]
	unreserved := match[6]
	reserved := match[7]
	start := match[8]
	rest := match[9]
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
		totals.Lines = append(totals.Lines, HolderLine{
			User: user, Machine: host, RawHolder: user + " " + host,
			Mark: version + " " + handle + " " + start, Seats: seats,
		})
		totals.unlistedSeats -= seats
	}
	return true
}

// lacksPools reports whether the output was cut off before the usage section, so that any product may have more pools
// than were read. Seats in use are a sign of that, because a usage section would have had to follow.
func (v *vendor) lacksPools() bool {
	if v.inUsageSection {
		return false
	}
	for _, totals := range v.products {
		if totals.InUse > 0 {
			return true
		}
	}
	return v.truncated || v.pendingProduct != nil
}

// finish computes the final counts of the server's products, and marks those that must be skipped.
func (v *vendor) finish() {
	lacksPools := v.lacksPools()
	for _, totals := range v.products {
		// unlistedSeats is the seats in use less those of the holders that were read.
		lacksHolders := totals.unlistedSeats > 0 && !v.holdersComplete
		mayLackHolders := v.truncated && totals.InUse+totals.Reserved > 0
		switch {
		case lacksPools, lacksHolders, mayLackHolders:
			totals.skipReason = reasonTruncated
		case totals.unreadPools > 0:
			totals.skipReason = "its seat counts can't be read"
		case !totals.counted:
			totals.skipReason = reasonUncounted
		case totals.free > 0:
			// An overdrawn pool must not reduce the free seats of the others. Otherwise a pool that is missing from
			// the output would make more seats look free.
			totals.Issued = totals.InUse + totals.Reserved + totals.free
		}
		// If the holders have more seats than the pools report as in use, the excess seats are reserved ones. Move them
		// from Reserved to InUse, which leaves the number of free seats unchanged.
		excess := max(0, -totals.unlistedSeats)
		taken := min(totals.Reserved, excess)
		totals.InUse += taken
		totals.Reserved -= taken
	}
}
