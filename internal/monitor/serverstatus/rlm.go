package serverstatus

import (
	"strings"

	"github.com/licet/licet/internal/system/lazy"
)

var (
	rlmHeading = lazy.Regexp(`^(\S+) license (pool|usage) status on (\S+)`)
	rlmProduct = lazy.Regexp(`^(\S+) v\d[^\s:,]*(?:,.*| \(.*| pool.*)?$`)
	rlmFigures = lazy.Regexp(`^count: (\d+),.* in ?use: (\d+)`)
	rlmReserve = lazy.Regexp(`# ?res\w*: (\d+)`)
	rlmNoCount = lazy.Regexp(`(?i)^(count: )?(uncounted|unlimited|single|token|meter|alias)`)
	// A user may have an @, a host can't. Old versions print the handle before the seats.
	rlmHolder = lazy.Regexp(`^(\S+) (v[^\s:,]*)(?:, pool: \d+)?: (.+)@([^@(]*?) ?(\(.*\))? ` +
		`(\d+)/(\d+) at ([^:]*:\d\d)(.*)`)
	rlmHandle = lazy.Regexp(`\(handle: \w+\)`)
)

// rlm is the ISV servers so far, by name and host, and the one whose section is being read.
type rlm struct {
	vendors map[string]*vendor
	vendor  *vendor
	// previous is the last line outside any section.
	previous string
}

// unnamed is the key of an ISV server whose first heading is missing.
const unnamed = " "

// vendor is an ISV server. It lists its pools, and later, unless it is idle, its holders.
type vendor struct {
	name, host string
	products   map[string]*product
	named      *product // has a pool whose figures are still to come
	usage      bool     // the holders have begun, so all pools are known
	holders    bool     // one has come
	closed     bool     // an empty line has followed the last
	torn       bool     // the text ends inside one of its lines
}

// product is the sum of the pools of one name.
type product struct {
	entry
	counted bool
	owed    int   // pools without figures
	free    int64 // the sum of what each pool has free
}

// rlmLine reports whether it has consumed the line.
func (p *parser) rlmLine(line string, torn bool) bool {
	if m := rlmHeading().FindStringSubmatch(line); m != nil {
		p.beginSection(m[1], strings.ToLower(m[3]), m[2] == "usage")
		return true
	}
	switch v := p.vendor; {
	case v == nil:
		return p.beginWithoutHeading(line, torn)
	case line == "" && !torn:
		v.closed = v.holders
	case strings.HasPrefix(line, "---"), strings.HasPrefix(line, "rlmutil v"), strings.HasPrefix(line, "rlmstat v"):
		p.vendor = nil
	case v.usage:
		return v.holder(line, torn)
	case torn:
		v.torn = !strings.Contains(line, "total checkouts: ") // that ends a pool
	default:
		return p.poolLine(v, line)
	}
	return false
}

// beginWithoutHeading opens a section if a text begins with a pool.
func (p *parser) beginWithoutHeading(line string, torn bool) bool {
	previous := p.previous
	p.previous = line
	if len(p.vendors) > 0 || !rlmFigures().MatchString(line) || !rlmProduct().MatchString(previous) {
		return false
	}
	p.beginSection("", "", false)
	p.poolLine(p.vendor, previous)
	return p.rlmLine(line, torn)
}

func (p *parser) beginSection(name, host string, usage bool) {
	key := name + " " + host
	p.breakOff()
	p.isStatus = true
	if first := p.vendors[unnamed]; usage && p.vendors[key] == nil && first != nil && !first.usage {
		key = unnamed
	}
	if earlier := p.vendors[key]; earlier != nil {
		if usage && !earlier.usage {
			p.vendor = earlier
			earlier.usage = true
			return
		}
		earlier.finish() // a server that the license path names twice has no more seats for that
	}
	p.vendor = &vendor{name: name, host: host, products: map[string]*product{}, usage: usage}
	p.vendors[key] = p.vendor
}

func (p *parser) poolLine(v *vendor, line string) bool {
	if m := rlmProduct().FindStringSubmatch(line); m != nil {
		v.named = v.products[m[1]]
		if v.named == nil {
			v.named = &product{entry: entry{Feature: Feature{Name: m[1], Daemons: strings.Fields(v.name)}, host: v.host}}
			v.products[m[1]] = v.named
			p.entries = append(p.entries, &v.named.entry)
		}
		v.named.owed++
		return true
	}
	if v.named == nil || !v.named.addPool(line) {
		return false
	}
	v.named.owed--
	v.named = nil
	return true
}

// addPool takes the figures of a pool, if the line has them.
func (e *product) addPool(line string) bool {
	m := rlmFigures().FindStringSubmatch(line)
	if m == nil {
		return rlmNoCount().MatchString(line)
	}
	count, used := number(m[1]), number(m[2])
	left, reserved := max(0, count-used), int64(0)
	if r := rlmReserve().FindStringSubmatch(line); r != nil {
		reserved = min(number(r[1]), left)
	}
	e.counted = true
	e.Issued += count
	e.InUse += used
	e.unexplained += used
	e.Reserved += reserved
	e.free += left - reserved
	e.expireAfter("exp: ", line, count)
	return true
}

func (v *vendor) holder(line string, torn bool) bool {
	m := rlmHolder().FindStringSubmatch(line)
	if m == nil {
		v.torn = torn && !v.closed
		return false
	}
	handle := m[5] + rlmHandle().FindString(m[9])
	v.holders = true
	v.closed = false
	v.torn = torn && handle == ""
	switch e := v.products[m[1]]; {
	case e == nil:
	case strings.Contains(strings.ToLower(m[9]), "queued"):
		e.Queued++
	default:
		seats := min(number(m[6])+number(m[7]), maxSeats) // unreserved and reserved ones
		e.Lines = append(e.Lines, Line{m[3], m[4], m[3] + " " + m[4], m[2] + " " + handle + " " + m[8], seats})
		e.unexplained -= seats
	}
	return true
}

// lacksPools reports whether the text broke off before the holders. Any product may then have had another
// pool.
func (v *vendor) lacksPools() bool {
	cut := v.torn || v.named != nil
	for _, e := range v.products {
		cut = cut || e.InUse > 0
	}
	return cut && !v.usage
}

func (v *vendor) finish() {
	lacksPools := v.lacksPools()
	for _, e := range v.products {
		switch {
		case lacksPools, e.unexplained > 0 && !v.closed, v.torn && e.InUse+e.Reserved > 0:
			e.why = cutOff
		case e.owed > 0:
			e.why = "its seat counts can't be read"
		case !e.counted:
			e.why = uncounted
		case e.free > 0:
			// A pool that is overdrawn takes nothing from the others. So losing a pool never frees a seat.
			e.Issued = e.InUse + e.Reserved + e.free
		}
		// Holders beyond the total have taken up reservations. What is free never depends on lines, which may be lost.
		taken := min(e.Reserved, max(0, -e.unexplained))
		e.InUse, e.Reserved = e.InUse+taken, e.Reserved-taken
	}
}
