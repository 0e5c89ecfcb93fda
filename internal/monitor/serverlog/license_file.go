package serverlog

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/internal/system/lazy"
)

// licenseLine is a FEATURE, INCREMENT or PACKAGE line of FlexNet, or a LICENSE line of RLM. UPGRADE lines only change
// the versions of existing seats, so licet ignores them.
type licenseLine struct {
	Feature
	keyword string
	version float64
	// seats is 0 for an uncounted license.
	seats                  uint64
	issued, start, lastDay time.Time
	// options has the optional fields by their names in upper case.
	options map[string]string
	// files has the names of the files that contain the line.
	files map[string]bool
}

var (
	licenseKeyword = lazy.Regexp(`(?i)^(SERVER|HOST|VENDOR|DAEMON|ISV|FEATURE|INCREMENT|LICENSE|UPGRADE|PACKAGE)\s`)
	licenseCount   = lazy.Regexp(`(?i)^(\d+|uncounted|single|meter|token\w*)$`)
	licenseDate    = lazy.Regexp(`(?i)^(?:permanent|(\d\d?-[a-z]{3})-(\d{1,4})\b)`)
)

// ParseLicenseDate reads a date such as 31-dec-2026 at the start of a text. It returns the zero time for never.
func ParseLicenseDate(text string) (time.Time, bool) {
	m := licenseDate().FindStringSubmatch(text)
	if m == nil {
		at, err := time.Parse("2006-1-2", text) // the other allowed form, as in 2026-12-31
		return at, err == nil
	}
	date := m[0]
	year := parseCount(m[2])
	// Vendors write "never" as the year 0 or 1900, or as a year in the far future. The word "permanent" has no year,
	// and so gives 0 too.
	if year < 1970 || year > 2199 {
		return time.Time{}, true
	}
	at, err := time.Parse("2-Jan-2006", date)
	return at, err == nil
}

// eachStatement joins the continued lines of a license file, and visits each result with its line number. FlexNet ends
// a continued line with a backslash, while RLM continues until the next keyword.
func eachStatement(text string, visit func(number int, fields []string)) {
	lines := strings.Split(text, "\n")
	continues := func(i int) bool {
		if strings.HasSuffix(lines[i-1], `\`) {
			return true
		}
		return lines[i] != "" && lines[i][0] != '#' && !licenseKeyword().MatchString(lines[i])
	}
	for i := 0; i < len(lines); i++ {
		if !licenseKeyword().MatchString(lines[i]) {
			continue
		}
		first := i
		for i+1 < len(lines) && continues(i+1) {
			i++
		}
		statement := strings.Join(lines[first:i+1], " ")
		statement = strings.ReplaceAll(statement, `\`, " ")
		visit(first+1, quotedFields(toPrintable(statement)))
	}
}

// readLicenseFile adds the licenses in a text, and reports whether there were any.
func (l *Log) readLicenseFile(name, text string) (found bool) {
	rlm := false
	eachStatement(text, func(number int, fields []string) {
		keyword := strings.ToUpper(fields[0])
		rlm = rlm || fields[0] == "ISV" // only RLM has this keyword
		if rlm && keyword == "FEATURE" {
			// In an RLM file, a FEATURE line has the fields of a LICENSE line.
			keyword = "LICENSE"
		}
		if !slices.Contains([]string{"FEATURE", "INCREMENT", "LICENSE", "PACKAGE"}, keyword) {
			return
		}
		license, ok := readLicenseLine(keyword, fields)
		statement := strings.Join(fields, " ")
		// An invalid line is reported only if its keyword is in capitals. Others are probably prose from an e-mail.
		exactKeyword := keyword == fields[0]
		// This is the same map as licenseLine.files, so adding to it updates the earlier line.
		filesWithStatement := l.filesByStatement[statement]
		switch {
		case !ok && exactKeyword:
			l.Unreadable.add(name, "line", int64(number), statement)
		case filesWithStatement != nil: // a duplicate: only record that this file has it too
			filesWithStatement[name] = true
		case ok:
			license.files = map[string]bool{name: true}
			l.filesByStatement[statement] = license.files
			l.licenseLines = append(l.licenseLines, license)
		}
		found = found || ok
	})
	return found
}

// readLicenseLine parses the fields of a statement, which has one of these forms:
//
//	FEATURE|INCREMENT name daemon version expiry seats [KEY=value ...]
//	LICENSE daemon name version expiry seats [key=value ...]
//	PACKAGE name daemon [version] COMPONENTS="..." [KEY=value ...]
func readLicenseLine(keyword string, fields []string) (license licenseLine, ok bool) {
	const nameField, daemonField, versionField, expiryField, seatsField = 1, 2, 3, 4, 5
	if len(fields) <= versionField || max(len(fields[nameField]), len(fields[daemonField])) > maxNameBytes {
		return license, false
	}
	license = licenseLine{Feature: Feature{Name: fields[nameField], Daemon: fields[daemonField]}, keyword: keyword}
	license.options = map[string]string{}
	if keyword == "LICENSE" {
		license.Name, license.Daemon = license.Daemon, license.Name // RLM has them in the opposite order
	}
	for _, field := range fields[versionField:] {
		key, value, _ := strings.Cut(field, "=")
		license.options[strings.ToUpper(key)] = strings.Trim(value, `"`)
	}
	license.version, _ = strconv.ParseFloat(fields[versionField], 64) // a package needs no version
	license.start, _ = ParseLicenseDate(license.options["START"])
	license.issued, _ = ParseLicenseDate(cmp.Or(license.options["ISSUED"], license.options["START"]))
	if keyword == "PACKAGE" || len(fields) <= seatsField {
		// A line without an expiry and seats is valid only if it lists the components of a package.
		return license, license.options["COMPONENTS"] != ""
	}
	license.seats = uint64(parseSeats(fields[seatsField]))
	license.lastDay, ok = ParseLicenseDate(fields[expiryField])
	return license, ok && licenseCount().MatchString(fields[seatsField])
}

// supersedes returns the features whose earlier licenses the line replaces.
func (license licenseLine) supersedes() []string {
	option := "SUPERSEDE"
	if license.keyword == "LICENSE" {
		option = "REPLACE"
	}
	names, found := license.options[option]
	if !found || license.keyword == "PACKAGE" {
		return nil
	}
	// An option without a list of names refers to the line's own feature.
	return strings.Fields(strings.ReplaceAll(cmp.Or(names, license.Name), ",", " "))
}

// sharing parses the rule by which sessions share a seat, such as "UH:4": up to 4 sessions of one user on one host. It
// returns nil if the rule depends only on details that a log doesn't have, such as the display.
func (license licenseLine) sharing() *Sharing {
	options := license.options
	rule := strings.ToUpper(cmp.Or(options["SUITE_DUP_GROUP"], options["DUP_GROUP"], options["SHARE"], "NONE"))
	letters, limit, _ := strings.Cut(rule, ":")
	s := &Sharing{
		Shared: letters != "NONE", MaxSessionsPerSeat: uint64(parseSeats(limit)),
		SameUser: strings.Contains(letters, "U"), SameHost: strings.Contains(letters, "H"),
		SameDisplay: strings.Contains(letters, "D"),
	}
	canApplyToLog := s.SameUser || s.SameHost || letters == "SITE" // with SITE, all sessions share
	if s.Shared && !canApplyToLog {
		return nil
	}
	return s
}
