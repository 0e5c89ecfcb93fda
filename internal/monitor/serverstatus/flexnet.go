package serverstatus

import (
	"cmp"
	"strings"

	"github.com/licet/licet/internal/system/lazy"
)

// FlexNet's lmstat prints a section like this for each feature:
//
//	Users of solver:  (Total of 10 licenses issued;  Total of 3 licenses in use)
//	  "solver" v2.0, vendor: loom, expiry: 31-dec-2026
//	    ann ws-1 /dev/tty (v2.0) (server/27000 101), start Mon 3/2 9:05, 2 licenses
//	    1 RESERVATION for USER bob (server/27000)
//
// The first line is the heading. The second begins a license block, which lists the holders of one license. A holder's
// line has the user, the machine, the display, the version, and the server with its handle for the checkout (101).
//
// The output can be cut off anywhere, and a feature with missing lines must be skipped. To notice that, the parser
// subtracts each line's seats from the total in use, which leaves the feature's unlistedSeats.

var (
	flexHeading = lazy.Regexp(`^Users of (\S+?):(?: |$)(.*)`)
	flexTotals  = lazy.Regexp(`^\(Total of (\d+) licenses? issued[^;]*; ` +
		`Total of (\d+) (floating non-reserved )?licenses? in use.*\)`)
	// The groups are the holder with the version, the handle, the start time and the rest. A display can look like
	// anything, so the first group is greedy.
	flexHolder     = lazy.Regexp(`^(.+) \([^() ]+ ?([^()]*)\), start ([^,(:]*:\d\d)(.*)`)
	displayPattern = lazy.Regexp(`^/dev/|^\S*:\d+(\.\d+)?$`)
	flexSeats      = lazy.Regexp(`, (\d+) licenses?\b`)
	flexReserved   = lazy.Regexp(`^(?:(\d+) RESERVATIONs? for |\(Total of .* (\d+) licenses? reserved)`)
)

// flexNetState is the parser's state within the section of one FlexNet feature.
type flexNetState struct {
	feature               *parsedFeature
	totalExcludesReserved bool
	awaitsHolder          bool // a license block or a line has begun, but no complete holder has followed
	blankLines            int  // consecutive empty lines so far
	omitsHolders          bool // the previous feature with seats in use listed no holders
}

// parseFlexNetLine reads a line of a feature's section, and reports whether it has consumed the line. truncated is set
// if the output ends in the middle of this line.
func (p *parser) parseFlexNetLine(line string, truncated bool) bool {
	if m := flexHeading().FindStringSubmatch(line); m != nil {
		p.beginFeature(m[1], m[2], truncated)
		return true
	}
	if p.feature == nil {
		return false
	}
	if line == "" && !truncated {
		p.blankLines++
		return true
	}
	p.blankLines = 0
	if seats, ok := p.parseUsageLine(line); ok {
		p.feature.unlistedSeats -= seats
		// A truncated line may have lost its number of seats. It counts as complete only if the seats now add up.
		p.awaitsHolder = truncated && p.feature.unlistedSeats != 0
		return true
	}
	// A license block begins with the feature's name in quotes, and lists the holders of one license.
	beginsLicenseBlock := strings.HasPrefix(line, `"`)
	if beginsLicenseBlock && !truncated {
		p.feature.parseExpiry("expiry: ", line, 0) // the line doesn't say how many seats expire
	}
	p.awaitsHolder = p.awaitsHolder || beginsLicenseBlock || truncated && line != ""
	// The caller looks for error messages in unconsumed lines, and the vendor's free text could be mistaken for one.
	return strings.HasPrefix(line, "vendor_string:")
}

// beginFeature starts a feature at its heading. rest is the text after the name, which normally has the totals.
func (p *parser) beginFeature(name, rest string, truncated bool) {
	p.endFeature()
	parsed := &parsedFeature{Name: name, Daemons: p.daemons, host: p.host}
	p.daemonList.followedByFeature = true // lmstat lists a server's vendor daemons before its features
	p.parsedFeatures = append(p.parsedFeatures, parsed)
	switch totals := flexTotals().FindStringSubmatch(rest); {
	case p.isDown():
		parsed.skipReason = "the license server reports " + quote(p.serverError)
	case totals != nil:
		parsed.Issued = parseSeats(totals[1])
		parsed.InUse = parseSeats(totals[2])
		parsed.unlistedSeats = parsed.InUse
		p.flexNetState = flexNetState{
			feature: parsed, totalExcludesReserved: totals[3] != "", omitsHolders: p.omitsHolders,
		}
	case strings.HasPrefix(strings.ToLower(rest), "(uncounted"):
		parsed.skipReason = reasonUncounted
	case truncated:
		parsed.skipReason = reasonTruncated
	default:
		parsed.skipReason = "the license server reports " + quote(rest)
		p.featureError = cmp.Or(p.featureError, rest)
	}
}

// parseUsageLine reads a holder, a reservation or a queued request, and returns the seats that it accounts for.
func (f *flexNetState) parseUsageLine(line string) (seats int64, ok bool) {
	if holder, ok := parseFlexNetHolder(line); ok {
		f.feature.Holders = append(f.feature.Holders, holder)
		return holder.Seats, true
	}
	if match := flexReserved().FindStringSubmatch(line); match != nil {
		seats = parseSeats(match[1] + match[2]) // one of the two groups is empty
		f.feature.Reserved += seats
		return seats, true
	}
	if strings.Contains(line, " queued for ") {
		f.feature.Queued++
		return 0, true
	}
	return 0, false
}

// seemsTruncated reports whether the output may have been cut off within a server's last feature. Complete output
// has one empty line after the holders, and a second one at its end.
func (f *flexNetState) seemsTruncated() bool {
	if f.feature == nil || f.blankLines > 1 {
		return false
	}
	// A total without the reservations can't reveal a lost line of them, which would make reserved seats look free.
	if f.totalExcludesReserved || f.awaitsHolder && f.feature.InUse > 0 {
		return true
	}
	if f.omitsHolders && len(f.feature.Holders) == 0 {
		// The previous feature listed no holders either, so this output seems to have only totals.
		return false
	}
	// The holders need not add up to the total, but then an empty line must end their list.
	return f.feature.unlistedSeats > 0 && f.blankLines == 0
}

// endFeature finishes the current feature, if there is one, and resets the state for the next.
func (f *flexNetState) endFeature() {
	if feature := f.feature; feature != nil {
		if feature.skipReason == "" && !f.totalExcludesReserved {
			// The server's total includes the reserved seats, which licet counts separately.
			feature.Reserved = min(feature.Reserved, feature.InUse)
			feature.InUse -= feature.Reserved
		}
		if feature.InUse > 0 {
			f.omitsHolders = len(feature.Holders) == 0
		}
	}
	*f = flexNetState{omitsHolders: f.omitsHolders}
}

// parseFlexNetHolder reads the line of somebody who has seats, such as ann's in the example above. It returns false for
// any other line, including a queued request in the same format.
func parseFlexNetHolder(line string) (HolderLine, bool) {
	match := flexHolder().FindStringSubmatch(line)
	if match == nil {
		return HolderLine{}, false
	}
	holder, handle, start, rest := match[1], match[2], match[3], match[4]
	if strings.Contains(rest, "queued for") {
		return HolderLine{}, false
	}
	version := ""
	if before, after, found := strings.CutLast(holder, " (v"); found && strings.HasSuffix(after, ")") {
		holder, version = before, "v"+strings.TrimSuffix(after, ")")
	}
	user, machine := userAndMachine(holder)
	seats := int64(1)
	if count := flexSeats().FindStringSubmatch(rest); count != nil {
		seats = parseSeats(count[1])
	}
	checkoutID := version + " " + handle + " " + start
	return HolderLine{User: user, Machine: machine, RawHolder: holder, CheckoutID: checkoutID, Seats: seats}, true
}

// maxNameWords is how many words a user's name can have.
const maxNameWords = 5

// userAndMachine splits the text "user machine display" of a holder's line. Each part can have spaces, so it looks for
// the display: "desk /dev/tty", "desk :0", or a repeat of the machine's name, as in "desk desk" and "desk desk0.0".
func userAndMachine(holder string) (user, machine string) {
	words := strings.SplitN(holder, " ", maxNameWords+3) // the name, then the machine, the display and the rest
	for i := 1; i <= maxNameWords && i+1 < len(words); i++ {
		host := strings.ToLower(shortHostName(words[i]))
		display := strings.ToLower(words[i+1])
		if shortHostName(display) == host || display == host+"0.0" || displayPattern().MatchString(display) {
			return strings.Join(words[:i], " "), words[i]
		}
	}
	// No display was recognised, so assume a name of one word.
	if len(words) == 1 {
		return words[0], ""
	}
	return words[0], words[1]
}

func shortHostName(machine string) string {
	short, _, _ := strings.Cut(machine, ".")
	return short
}
