package serverstatus

import (
	"cmp"
	"strings"

	"github.com/licet/licet/internal/system/lazy"
)

var (
	flexHeading = lazy.Regexp(`^Users of (\S+?):(?: |$)(.*)`)
	flexTotals  = lazy.Regexp(`^\(Total of (\d+) licenses? issued[^;]*; ` +
		`Total of (\d+) (floating non-reserved )?licenses? in use.*\)`)
	// A display can look like anything, so the first group takes all that it can.
	flexHolder   = lazy.Regexp(`^(.+) \([^() ]+ ?([^()]*)\), start ([^,(:]*:\d\d)(.*)`)
	display      = lazy.Regexp(`^/dev/|^\S*:\d+(\.\d+)?$`)
	flexSeats    = lazy.Regexp(`, (\d+) licenses?\b`)
	flexReserved = lazy.Regexp(`^(?:(\d+) RESERVATIONs? for |\(Total of .* (\d+) licenses? reserved)`)
)

// flexNet is the feature that is being read.
type flexNet struct {
	feature *entry
	apart   bool // its total is without reservations
	owing   bool // a block or a line has begun, and nothing has come of it yet
	blanks  int  // empty lines since the last other one
	terse   bool // the last feature before it that is in use had no lines at all
}

// flexNetLine reports whether it has consumed the line.
func (p *parser) flexNetLine(line string, torn bool) bool {
	if m := flexHeading().FindStringSubmatch(line); m != nil {
		p.beginFeature(m[1], m[2], torn)
		return true
	}
	if p.feature == nil {
		return false
	}
	if line == "" && !torn {
		p.blanks++
		return true
	}
	p.blanks = 0
	if seats, ok := p.claim(line); ok {
		p.feature.unexplained -= seats
		p.owing = torn && p.feature.unexplained != 0
		return true
	}
	if strings.HasPrefix(line, `"`) && !torn {
		p.feature.expireAfter("expiry: ", line, 0)
	}
	p.owing = p.owing || strings.HasPrefix(line, `"`) || torn && line != ""
	return strings.HasPrefix(line, "vendor_string:") // the vendor's own words, even if they look like an error
}

func (p *parser) beginFeature(name, rest string, torn bool) {
	p.endFeature(false)
	e := &entry{Feature: Feature{Name: name, Daemons: p.daemons}, host: p.host}
	p.complete = true
	p.entries = append(p.entries, e)
	switch m := flexTotals().FindStringSubmatch(rest); {
	case p.isDown():
		e.why = "the license server reports " + quote(p.down)
	case m != nil:
		e.Issued = number(m[1])
		e.InUse = number(m[2])
		e.unexplained = number(m[2])
		p.flexNet = flexNet{feature: e, apart: m[3] != "", terse: p.terse}
	case strings.HasPrefix(strings.ToLower(rest), "(uncounted"):
		e.why = uncounted
	case torn:
		e.why = cutOff
	default:
		e.why = "the license server reports " + quote(rest)
		p.fault = cmp.Or(p.fault, rest)
	}
}

// claim takes the line of a holder, a reservation or somebody who waits, and gives the seats that it explains.
func (f *flexNet) claim(line string) (seats int64, ok bool) {
	if m := flexHolder().FindStringSubmatch(line); len(m) > 4 && !strings.Contains(m[4], "queued for") {
		who, version := m[1], ""
		if i := strings.LastIndex(who, " (v"); i >= 0 && strings.HasSuffix(who, ")") {
			who, version = who[:i], who[i+2:len(who)-1]
		}
		user, machine := userAndMachine(who)
		seats = 1
		if count := flexSeats().FindStringSubmatch(m[4]); count != nil {
			seats = number(count[1])
		}
		f.feature.Lines = append(f.feature.Lines, Line{user, machine, who, version + " " + m[2] + " " + m[3], seats})
		return seats, true
	}
	if m := flexReserved().FindStringSubmatch(line); m != nil {
		seats = number(m[1] + m[2])
		f.feature.Reserved += seats
		return seats, true
	}
	if strings.Contains(line, " queued for ") {
		f.feature.Queued++
		return 0, true
	}
	return 0, false
}

// maxNameWords is how many words a user's name can have.
const maxNameWords = 5

// userAndMachine splits the beginning of a holder's line. Any of user, machine and display can have spaces, but the
// display usually looks like one, or repeats the machine.
func userAndMachine(who string) (user, machine string) {
	words := strings.SplitN(who, " ", maxNameWords+3)
	for i := 1; i <= maxNameWords && i+1 < len(words); i++ {
		machine := strings.ToLower(host(words[i]))
		next := strings.ToLower(words[i+1])
		if host(next) == machine || next == machine+"0.0" || display().MatchString(next) {
			return strings.Join(words[:i], " "), words[i]
		}
	}
	return words[0], append(words, "")[1]
}

func host(machine string) string {
	short, _, _ := strings.Cut(machine, ".")
	return short
}

// seemsCut judges a feature that no other follows. Lines need not explain the total, but then the empty line that
// ends them must be there. If reservations may yet take free seats, so must the one that ends the text.
func (f *flexNet) seemsCut() bool {
	if f.feature == nil || f.blanks > 1 {
		return false
	}
	listsNobody := f.terse && len(f.feature.Lines) == 0
	return f.apart || f.owing && f.feature.InUse > 0 || f.feature.unexplained > 0 && f.blanks == 0 && !listsNobody
}

func (f *flexNet) endFeature(cut bool) {
	switch e := f.feature; {
	case cut:
		e.why = cutOff
	case e != nil && !f.apart:
		e.Reserved = min(e.Reserved, e.InUse)
		e.InUse -= e.Reserved
	}
	if e := f.feature; e != nil && e.InUse > 0 {
		f.terse = len(e.Lines) == 0
	}
	*f = flexNet{terse: f.terse}
}
