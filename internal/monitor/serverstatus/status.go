// Package serverstatus reads what FlexNet's "lmutil lmstat -a" and RLM's "rlmstat -a" print. Neither marks
// the end of its output, so a feature that may be truncated is skipped: it is better to report nothing than
// too many free seats.
package serverstatus

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"

	"github.com/licet/licet/internal/input/text"
	"github.com/licet/licet/internal/system/lazy"
)

// MaxBytes is the size of the largest text that Read takes.
const MaxBytes = 16 << 20

const (
	maxSeats     = 1_000_000_000
	maxLineBytes = 4096 // bytes of a line that are looked at; servers print a few hundred

	reasonUncounted = "it is uncounted"
	reasonRepeated  = "it is listed more than once, and only the first entry is used"
	reasonTruncated = "its part of the output is truncated"

	statusCommands = `"lmutil lmstat -a" or "rlmutil rlmstat -a"`
)

// Status is the parsed status of a license server. All its strings are valid UTF-8 without control characters.
type Status struct {
	Features       []Feature // the counted features that were read completely, in the order of the text
	Skipped        []Skipped // all the others, and repeats of a feature
	SomeServerDown bool      // the text covers several servers, and one of them is down
}

// Skipped is a feature without usable seat counts. Why is a clause such as "it is uncounted".
type Skipped struct {
	Name, Why  string
	Unreadable bool // the feature has an error or is truncated, and so is missing from Status.Features
}

// Feature is a feature of FlexNet or a product of RLM. Its numbers count seats, from 0 to 1e9. InUse excludes
// reservations and may exceed Issued. Issued-InUse-Reserved seats are free.
type Feature struct {
	Name                    string
	Issued, InUse, Reserved int64
	Holders                 []HolderLine // in the order of the text; they need not add up to InUse
	Queued                  int64        // requests in the server's own queue
	// Daemons has the feature's vendor daemon. If the output doesn't say which one that is, it has all listed daemons.
	Daemons []string
	// NeedsDaemonPrefix is true if the name needs the daemon as a qualifier, because another daemon has the same
	// feature.
	NeedsDaemonPrefix bool
	// SeatsByLastDay has the seats that expire, by their last day. The zero time stands for never, and 0 seats for an
	// unknown number. It is nil if the text has no date.
	SeatsByLastDay map[time.Time]int64
}

// HolderLine is one checkout that the server lists. Identical lines are separate checkouts.
type HolderLine struct {
	User, Machine string // in FlexNet's lines, a guess if the user's name has spaces
	RawHolder     string // begins with the whole name of the user, which may have spaces
	CheckoutID    string // identifies the checkout from one status to the next: its version, handle and start time
	Seats         int64  // from 0 to 1e9
}

// These patterns match the lines about a server itself. A banner is the heading of a server's status. The others match
// lines such as "lic1: license server UP", "Cannot connect to ..." and "... (-15,570)". RLM has a table instead, in
// which Yes or No says whether a server runs.
var (
	bannerPattern = lazy.Regexp(
		`^(Flexible License Manager|License server status|Vendor daemon status|rlm status on)`)
	serverUpPattern = lazy.Regexp(`^\S+(: (license server )?UP\b| \d+ Yes \d+$)`)
	failurePattern  = lazy.Regexp(`^(Error (getting|connecting|reading)|Communications? error|lmgrd is not running|` +
		`\S+ \S+ No \d+$|(\S+: )?(Cannot (connect|read|find)|The desired vendor|(license server )?DOWN\b))`)
	errorCodePattern = lazy.Regexp(`\(-\d+(,-?\d+.*)?\)$`)
)

// parsedFeature is one entry of the status, before it is merged with other servers' entries for the feature.
type parsedFeature struct {
	Feature
	skipReason    string // why the feature is skipped, or ""
	unlistedSeats int64  // seats in use whose holder hasn't been read yet
	host          string // the server's host, if the output names it
}

// parser tries both formats on each line, because the banner that identifies a server may be missing.
type parser struct {
	// Each embedded type has the state for one kind of section.
	flexNetState
	rlmState
	daemonList
	expiryTable
	parsedFeatures    []*parsedFeature
	firstLine         string
	looksLikeStatus   bool   // a banner or an RLM heading was found
	serverUp          bool   // a server under the latest banner is running; one of three redundant servers may be down
	serverError       string // the first error under the latest banner
	featureError      string // the first error of a feature
	earlierServerDown bool
}

// Read reads a status in UTF-8, UTF-16 or Windows-1252, and refuses more than MaxBytes without reading
// further. Its error tells an administrator what is wrong and what to do. If all features are uncounted or
// truncated, there is neither a Feature nor an error. Read is safe for concurrent use.
func Read(r io.Reader) (Status, error) {
	input, err := io.ReadAll(io.LimitReader(r, MaxBytes+1))
	if len(input) > MaxBytes {
		return Status{}, fmt.Errorf("the input is larger than %d MiB; pass the output of a single run of %s",
			MaxBytes>>20, statusCommands)
	}
	if err == nil {
		// Convert the input to UTF-8. Unlike text.Decode, the reader tolerates stray NUL bytes.
		input, err = io.ReadAll(text.NewReader(bytes.NewReader(input)))
	}
	if err != nil {
		return Status{}, fmt.Errorf("the input can't be read: %w", err)
	}
	p := parser{rlmState: rlmState{isvServers: map[string]*isvServer{}}}
	for raw := range strings.Lines(string(input)) {
		truncated := !strings.HasSuffix(raw, "\n")
		p.parseLine(normaliseLine(raw), truncated)
	}
	p.endSection()
	// RLM calls a vendor's daemon an ISV server.
	for _, v := range p.isvServers {
		v.finish()
	}
	status := p.status()
	if len(status.Features) == 0 {
		if err := p.noFeaturesError(); err != nil {
			return Status{}, err
		}
	}
	return status, nil
}

// parseLine reads the next line. A truncated line has no line end, so part of its text may be missing too.
func (p *parser) parseLine(line string, truncated bool) {
	p.firstLine = cmp.Or(p.firstLine, line)
	p.parseDaemonLine(line)
	consumed := p.parseTableLine(line, truncated) ||
		p.parseFlexNetLine(line, truncated) ||
		p.parseRLMLine(line, truncated)
	if consumed {
		return
	}
	switch {
	case bannerPattern().MatchString(line):
		p.endSection()
		p.beginServerStatus()
	case serverUpPattern().MatchString(line):
		p.serverUp = true
	case failurePattern().MatchString(line), errorCodePattern().MatchString(line):
		p.endSection()
		p.serverError = cmp.Or(p.serverError, line)
	}
}

// beginServerStatus handles a banner. It notes whether the previous server was down, and resets that state.
func (p *parser) beginServerStatus() {
	p.earlierServerDown = p.earlierServerDown || p.isDown()
	p.looksLikeStatus = true
	p.serverUp = false
	p.serverError = ""
}

// endSection finishes the FlexNet feature or the RLM section that is being read.
func (p *parser) endSection() {
	p.endFeature(p.seemsTruncated())
	p.currentISV = nil
}

func (p *parser) isDown() bool { return p.serverError != "" && !p.serverUp }

// noFeaturesError explains why the input had no usable feature. It returns nil if Status.Skipped explains that.
func (p *parser) noFeaturesError() error {
	switch {
	case p.firstLine == "":
		return errors.New("the input is empty; check that " + statusCommands + " runs and prints a status")
	case p.isDown(), p.featureError != "":
		return fmt.Errorf("the license server is down or failing: %s; check that it is running and reachable",
			quote(cmp.Or(p.featureError, p.serverError)))
	case len(p.parsedFeatures) > 0:
		return nil
	case p.looksLikeStatus:
		return errors.New("the status lists no features; use -a, as in " + statusCommands)
	}
	return fmt.Errorf("the input is not a license server status: it begins with %s; pass the output of %s",
		quote(p.firstLine), statusCommands)
}

// normaliseLine gives a line's words with single spaces. Each word is decoded alone, since clients send names in
// their own encodings, and invalid bytes in one name must not change how the other words are read.
func normaliseLine(raw string) string {
	words := strings.FieldsFunc(raw[:min(len(raw), maxLineBytes)], func(r rune) bool {
		return unicode.IsSpace(r) || unicode.IsControl(r)
	})
	for i, word := range words {
		if !utf8.ValidString(word) {
			word, _ = charmap.Windows1252.NewDecoder().String(word) // every byte has a character
			words[i] = word
		}
	}
	return strings.Join(words, " ")
}

// parseSeats returns 0 for an empty text, and at most maxSeats. Vendors write huge counts for "no limit".
func parseSeats(digits string) int64 {
	n, _ := strconv.ParseInt(digits, 10, 64) // on overflow, ParseInt returns the largest int64
	return min(n, maxSeats)
}

func quote(line string) string { return fmt.Sprintf(`"%.160s"`, line) }
