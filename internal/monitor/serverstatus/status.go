// Package serverstatus reads what FlexNet's "lmutil lmstat -a" and RLM's "rlmstat -a" print. Neither marks
// the end of its output, so a feature that may be truncated is skipped: it is better to report nothing than
// too many free seats. flexnet.go and rlm.go parse the formats, and observation.go turns a status into API requests.
package serverstatus

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/monitoring"
	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/input/text"
	"github.com/licet/licet/internal/monitor/serverlog"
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
	// NeedsDaemonPrefix is true if another daemon has a feature of the same name.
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
		p.parseLine(normaliseLine(raw), !strings.HasSuffix(raw, "\n"))
	}
	p.endSection()
	for _, v := range p.isvServers {
		v.finish()
	}
	status := p.status()
	if len(status.Features) == 0 {
		if err := text.Check(input); err != nil && !p.looksLikeStatus {
			return Status{}, err
		}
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
	if p.parseTableLine(line, truncated) || p.parseFlexNetLine(line, truncated) || p.parseRLMLine(line, truncated) {
		return
	}
	switch {
	case bannerPattern().MatchString(line):
		p.endSection()
		p.earlierServerDown = p.earlierServerDown || p.isDown()
		p.looksLikeStatus = true
		p.serverUp = false
		p.serverError = ""
	case serverUpPattern().MatchString(line):
		p.serverUp = true
	case failurePattern().MatchString(line), errorCodePattern().MatchString(line):
		p.endSection()
		p.serverError = cmp.Or(p.serverError, line)
	}
}

// endSection finishes the FlexNet feature or the RLM section that is being read.
func (p *parser) endSection() {
	if p.seemsTruncated() {
		p.feature.skipReason = reasonTruncated
	}
	p.endFeature()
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
			words[i], _ = charmap.Windows1252.NewDecoder().String(word) // every byte has a character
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

// Command converts an observation, which reports a monitored server's status through the API, to a command for the
// state machine. The features must be sorted.
func Command(observation apiv1.Observation) *fsmpb.Body {
	cmd := &fsmpb.Observe{
		Server:   observation.Server,
		ValidFor: cmp.Or(observation.ValidFor, monitoring.DefaultValidFor),
		From:     observation.From,
		Before:   observation.Before,
		Partial:  observation.Partial,
	}
	for _, f := range observation.Features {
		feature := &fsmpb.ObservedFeature{
			Name: f.Name, Issued: f.Issued, InUse: f.InUse, Reserved: f.Reserved,
			Queued: f.Queued, Dated: f.Dated || len(f.Expiries) > 0, Logged: f.Logged, Ignored: f.Ignored,
		}
		for _, h := range f.Holders {
			feature.Lines = append(feature.Lines, holderToProto(h))
		}
		for _, e := range f.Expiries {
			feature.Expiries = append(feature.Expiries, &fsmpb.Expiry{EndsMs: e.Ends.UnixMilli(), Seats: e.Seats})
		}
		cmd.Features = append(cmd.Features, feature)
	}
	if observation.Log != nil {
		cmd.Log = &fsmpb.ObservedLog{From: observation.Log.From, To: observation.Log.To}
		for _, e := range observation.Log.Events {
			cmd.Log.Events = append(cmd.Log.Events, eventToProto(e))
		}
	}
	return &fsmpb.Body{Kind: &fsmpb.Body_Observe{Observe: cmd}}
}

func eventToProto(e apiv1.LogEvent) *fsmpb.LogEvent {
	return &fsmpb.LogEvent{
		Feature: e.Feature, Kind: e.Kind, AtMs: e.At.UnixMilli(), User: names.Person(e.User), Client: e.Client,
		Seats: e.Seats,
	}
}

// holderToProto normalises a holder's names like those of a checkout, so that the state machine can compare them
// (rule N1).
func holderToProto(h apiv1.ObservedHolder) *fsmpb.ObservedLine {
	line := &fsmpb.ObservedLine{
		Key:    hashOf(h.User, h.Client, h.Rest, h.Mark), // Mark tells a user's checkouts apart
		Seats:  h.Seats,
		User:   names.Person(h.User),
		Client: h.Client,
	}
	// The server prints "USER HOST ...", so "Ann Adler ws-1 /dev/tty" arrives as the User "Ann", the Client "Adler" and
	// the Rest "ws-1 /dev/tty". Words keeps "Adler ws-1", so that the full name can still be matched. The slash begins
	// the display, since no user or host has one.
	rest, _, _ := strings.Cut(h.Rest, "/")
	if words := truncateName(names.Person(h.Client + " " + rest)); words != h.Client {
		line.Words = words
	}
	return line
}

func (f *Feature) addExpiry(day time.Time, seats int64) {
	if f.SeatsByLastDay == nil {
		f.SeatsByLastDay = map[time.Time]int64{}
	}
	f.SeatsByLastDay[day] = min(f.SeatsByLastDay[day]+seats, maxSeats)
}

// parseExpiry notes the date that follows a label in a line, if there is one.
func (f *Feature) parseExpiry(label, line string, seats int64) {
	_, rest, _ := strings.Cut(line, label)
	if day, ok := serverlog.ParseLicenseDate(rest); ok {
		f.addExpiry(day, seats)
	}
}

// expiryTable is what `lmstat -i` prints: a row for each license in the license file, used or not.
type expiryTable struct {
	// columns are the headings, whose order varies. They are nil outside the table.
	columns []string
	// rowsByFeature has the rows by the feature's name in lower case.
	rowsByFeature map[string][]expiryRow
}

type expiryRow struct {
	daemon  string
	lastDay time.Time
	seats   int64
}

// parseTableLine reads a line of the expiry table, and reports whether it has consumed the line.
func (p *parser) parseTableLine(line string, truncated bool) bool {
	if strings.HasPrefix(line, "NOTE: lmstat -i") {
		p.endSection()
		return true
	}
	if strings.HasPrefix(line, "Feature Version ") {
		p.endSection()
		p.columns = strings.Fields(strings.Replace(line, "# licenses", "#licenses", 1))
		return true
	}
	if p.columns == nil || line == "" || strings.HasPrefix(line, "___") {
		return false
	}
	cells := strings.Fields(strings.Replace(line, "(no expiration date)", "", 1))
	cell := func(heading string) string {
		if i := slices.Index(p.columns, heading); i >= 0 && len(cells) == len(p.columns) {
			return cells[i]
		}
		return ""
	}
	day, ok := serverlog.ParseLicenseDate(cell("Expires"))
	yearMayBeCutOff := truncated && day.IsZero() // a partial year, as in 31-dec-20, would be read as "never"
	if !ok || yearMayBeCutOff {
		return false
	}
	if p.rowsByFeature == nil {
		p.rowsByFeature = map[string][]expiryRow{}
	}
	name := strings.ToLower(cells[0])
	p.rowsByFeature[name] = append(p.rowsByFeature[name], expiryRow{cell("Vendor"), day, parseSeats(cell("#licenses"))})
	return true
}

// applyExpiries replaces a feature's expiry dates with those of the table, if it has any. The dates in the rest of
// the status only cover the licenses in use.
func (t *expiryTable) applyExpiries(e *parsedFeature) {
	var dated Feature
	for _, row := range t.rowsByFeature[strings.ToLower(e.Name)] {
		if !e.NeedsDaemonPrefix || row.daemon == e.Daemons[0] {
			dated.addExpiry(row.lastDay, row.seats)
		}
	}
	if dated.SeatsByLastDay != nil {
		e.SeatsByLastDay = dated.SeatsByLastDay
	}
}
