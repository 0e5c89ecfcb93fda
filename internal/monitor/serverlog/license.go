package serverlog

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/internal/system/lazy"
)

// In a license file, FEATURE, INCREMENT and LICENSE lines grant seats. An "uncounted" line sets no limit, and has 0
// seats here. A PACKAGE line defines a feature as a bundle of other features, its components.

// Sharing says which sessions share a seat. With the zero value, each session takes its own.
type Sharing struct {
	Shared bool
	// These say what the sessions must have in common.
	SameUser, SameHost, SameDisplay bool
	// MaxSessionsPerSeat is 0 if there is no limit.
	MaxSessionsPerSeat uint64
}

// Named describes the seats that only listed users or hosts may use.
type Named struct {
	// Names is how many can be listed. It may differ from Seats, for example if each user may work on two hosts.
	Seats, Names uint64
	ByHost       bool
}

// License sums up the seats of one feature, from the license files and logs of a FlexNet or RLM server.
type License struct {
	Feature
	// Seats is 0 if the number is unknown, or if all licenses have expired.
	Seats          uint64
	PermanentSeats uint64
	// Overdraft is how many seats the server grants beyond Seats.
	Overdraft uint64
	// Named describes the valid licenses, or else those that expired last.
	Named, expiredNamed Named
	// ChangedOn is the latest day on which one of the licenses was issued, started or ended, or zero.
	ChangedOn time.Time
	// SeatsByFile has the seats that each license file would give by itself.
	SeatsByFile map[string]uint64
	// SeatsByLastDay has the seats that aren't permanent, by their last day.
	SeatsByLastDay map[time.Time]uint64
	// LastExpiredOn is the last day of the most recently expired licenses, or zero. They had ExpiredSeats.
	LastExpiredOn time.Time
	ExpiredSeats  uint64
	// Sharing is nil if the rule is unknown.
	Sharing *Sharing
	// Components has a package's features in lower case, each with the seats that one license of the package gives it.
	Components map[string]uint64
	// IsSuite is true if a checkout of a component also takes a seat of the package.
	IsSuite bool
	// AwaitsRenewal is true for an expired package, unless one of its components has a later license.
	AwaitsRenewal bool
}

// LowerCase returns the feature in lower case, because servers ignore the case of names.
func (f Feature) LowerCase() Feature {
	return Feature{strings.ToLower(f.Daemon), strings.ToLower(f.Name)}
}

type licenseSet map[Feature]*License

func (set licenseSet) getOrAdd(f Feature) *License {
	if set[f.LowerCase()] == nil {
		set[f.LowerCase()] = &License{
			Feature: f, SeatsByLastDay: map[time.Time]uint64{}, Components: map[string]uint64{},
			SeatsByFile: map[string]uint64{},
		}
	}
	return set[f.LowerCase()]
}

// Licenses returns the counted licenses at a time, in order of name. A license file overrides what the logs list.
func (l *Log) Licenses(at time.Time) []*License {
	set := licenseSet{}
	for _, line := range l.effectiveLines(at) {
		set.getOrAdd(line.Feature).add(line, at)
	}
	for _, license := range set {
		if license.Seats == 0 {
			license.Named = license.expiredNamed // a renewal will have the same terms
		}
	}
	// Add the packages that the logs mention.
	for suite, components := range l.componentsBySuite {
		license := set.getOrAdd(suite)
		if len(license.Components) == 0 {
			// No license file describes this package, so assume that it is a suite.
			license.IsSuite = true
		}
		for name := range components {
			license.Components[name] = max(license.Components[name], 1)
		}
	}
	// Report logs state the seats and the named users too. Use them where the license files give none.
	for _, reported := range l.latestReportLogs {
		for product, listed := range reported.licensedSeats {
			if license := set.getOrAdd(product); license.Seats == 0 {
				license.Seats, license.Named = listed.seats, listed.named
			}
		}
	}
	set.markPackagesToRenew(at)
	return slices.SortedFunc(maps.Values(set), func(a, b *License) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Daemon, b.Daemon))
	})
}

func (set licenseSet) markPackagesToRenew(at time.Time) {
	licensedUntil := map[Feature]int64{}
	for key, license := range set {
		end := license.LastExpiredOn
		if license.Seats > 0 {
			end = at
		}
		for _, name := range append(slices.Collect(maps.Keys(license.Components)), key.Name) {
			feature := Feature{key.Daemon, name}
			licensedUntil[feature] = max(licensedUntil[feature], end.Unix())
		}
	}
	for key, license := range set {
		license.AwaitsRenewal = len(license.Components) > 0
		for name := range license.Components {
			if licensedUntil[Feature{key.Daemon, name}] > license.LastExpiredOn.Unix() {
				license.AwaitsRenewal = false
			}
		}
	}
}

// HasLicenseFile reports whether a license file was among the files.
func (l *Log) HasLicenseFile() bool { return len(l.licenseLines) > 0 }

// hasExpired reports whether a time is after the line's last day. It compares only the dates, as text.
func (license licenseLine) hasExpired(at time.Time) bool {
	return !license.lastDay.IsZero() && at.Format(time.DateOnly) > license.lastDay.Format(time.DateOnly)
}

// effectiveLines leaves out the lines that are uncounted, superseded or yet to start, and all but one FEATURE line of
// each feature. It keeps superseded PACKAGE lines, because the log may still have their components.
func (l *Log) effectiveLines(at time.Time) []licenseLine {
	lines := l.startedLines(at)
	supersededBefore := supersessionTimes(lines)
	// Like FlexNet, prefer the FEATURE line with the highest version, and then the one that was issued last.
	slices.SortStableFunc(lines, func(a, b licenseLine) int {
		return cmp.Or(cmp.Compare(b.version, a.version), b.issued.Compare(a.issued))
	})
	var kept []licenseLine
	hasFeatureLine := map[Feature]bool{}
	for _, line := range lines {
		f := line.LowerCase()
		if line.keyword == "PACKAGE" {
			kept = append(kept, line)
			continue
		}
		issued := max(line.issued.Unix(), 0) // 0 for a line without a date
		if line.seats == 0 || issued < supersededBefore[f] {
			continue
		}
		// Only one valid FEATURE line counts for a feature, whereas other lines, such as INCREMENT, add up.
		if line.keyword == "FEATURE" && !line.hasExpired(at) {
			if hasFeatureLine[f] {
				continue
			}
			hasFeatureLine[f] = true
		}
		kept = append(kept, line)
	}
	return kept
}

// supersessionTimes returns, for each feature, the issue date of the newest line that supersedes it, in Unix seconds.
// Such a line cancels all licenses of the feature that were issued earlier.
func supersessionTimes(lines []licenseLine) map[Feature]int64 {
	superseded := map[Feature]int64{}
	for _, line := range lines {
		option := "SUPERSEDE"
		if line.keyword == "LICENSE" {
			option = "REPLACE"
		}
		names, found := line.options[option]
		if !found || line.keyword == "PACKAGE" {
			continue
		}
		// An option without a list of names refers to the line's own feature.
		for name := range strings.FieldsSeq(strings.ReplaceAll(cmp.Or(names, line.Name), ",", " ")) {
			f := Feature{line.Daemon, name}.LowerCase()
			superseded[f] = max(superseded[f], line.issued.Unix())
		}
	}
	return superseded
}

// startedLines leaves out the licenses that start after a time, unless a feature would then have none. For example, a
// user may pass last year's log with this year's license file. The feature's earliest unexpired licenses are then kept.
func (l *Log) startedLines(at time.Time) []licenseLine {
	earliestStart := map[Feature]time.Time{}
	for _, line := range l.licenseLines {
		if line.seats == 0 || line.hasExpired(at) {
			continue
		}
		if start, found := earliestStart[line.LowerCase()]; !found || line.start.Before(start) {
			earliestStart[line.LowerCase()] = line.start
		}
	}
	return slices.DeleteFunc(slices.Clone(l.licenseLines), func(line licenseLine) bool {
		return line.start.After(at) && line.start.After(earliestStart[line.LowerCase()])
	})
}

// addPackage records the components that a PACKAGE line lists. A component gets one seat unless the line gives a
// number. If several lines list the same component, the first counts.
func (l *License) addPackage(line licenseLine) {
	l.IsSuite = l.IsSuite || strings.HasPrefix(strings.ToUpper(line.options["OPTIONS"]), "SUITE")
	for component := range strings.FieldsSeq(strings.ToLower(line.options["COMPONENTS"])) {
		parts := strings.Split(component+"::", ":") // name[:version[:seats]], padded to three parts
		name, seats := parts[0], parts[2]
		if l.Components[name] == 0 {
			l.Components[name] = cmp.Or(uint64(parseSeats(seats)), 1)
		}
	}
}

// add includes one line of a license file in the feature's totals.
func (l *License) add(line licenseLine, at time.Time) {
	if line.keyword == "PACKAGE" {
		l.addPackage(line)
		return
	}
	if l.Seats == 0 {
		// No valid license has been added yet, so this line sets the sharing rule, even if it has expired.
		l.Sharing = line.sharing()
	}
	l.ChangedOn = slices.MaxFunc([]time.Time{l.ChangedOn, line.issued, line.start}, time.Time.Compare)
	if line.hasExpired(at) {
		l.ChangedOn = slices.MaxFunc([]time.Time{l.ChangedOn, line.lastDay}, time.Time.Compare)
		if line.lastDay.After(l.LastExpiredOn) {
			l.LastExpiredOn, l.ExpiredSeats, l.expiredNamed = line.lastDay, 0, Named{}
		}
		if line.lastDay.Equal(l.LastExpiredOn) {
			l.ExpiredSeats = min(l.ExpiredSeats+line.seats, maxSeats)
			l.expiredNamed.add(line)
		}
		return
	}
	l.Named.add(line)
	l.Overdraft += uint64(parseSeats(line.options["OVERDRAFT"]))
	// The feature's sharing rule is known only if all its valid licenses agree.
	if rule := line.sharing(); rule == nil || l.Sharing == nil || *rule != *l.Sharing {
		l.Sharing = nil
	}
	l.Seats = min(l.Seats+line.seats, maxSeats)
	for name := range line.files {
		l.SeatsByFile[name] += line.seats
	}
	if line.lastDay.IsZero() {
		l.PermanentSeats += line.seats
	} else {
		l.SeatsByLastDay[line.lastDay] += line.seats
	}
}

// add counts a line's seats as named if it has one of the options for that. Without a number, the option allows a
// name for each seat. RLM's named_user can have a time after its number.
func (n *Named) add(line licenseLine) {
	for _, option := range []string{"USER_BASED", "NAMED_USER", "HOST_BASED"} {
		if value, found := line.options[option]; found {
			names, _, _ := strings.Cut(value, " ")
			n.addSeats(line.seats, cmp.Or(uint64(parseSeats(names)), line.seats))
			n.ByHost = option == "HOST_BASED"
			return
		}
	}
}

func (n *Named) addSeats(seats, names uint64) {
	n.Seats = min(n.Seats+seats, maxSeats)
	n.Names = min(n.Names+names, maxSeats)
}

// assignToCommonDaemons renames the daemon of the lines that another daemon serves. A vendor can merge its daemons into
// one, while the signed lines keep the old names. An old name has no VENDOR line, and the log doesn't know it. It
// stands for the daemon that has logged one of its features, or else for the only one with a VENDOR line.
func (l *Log) assignToCommonDaemons() {
	known := maps.Clone(l.declaredDaemons)
	daemonByFeature := map[string]string{}
	for _, logged := range l.Features {
		f := logged.LowerCase()
		known[f.Daemon] = true
		if len(l.declaredDaemons) == 0 || l.declaredDaemons[f.Daemon] {
			daemonByFeature[f.Name] = f.Daemon
		}
	}
	common := map[string]string{}
	for _, line := range l.licenseLines {
		f := line.LowerCase()
		common[f.Daemon] = cmp.Or(common[f.Daemon], daemonByFeature[f.Name])
	}
	var only string
	if len(l.declaredDaemons) == 1 {
		only = slices.Collect(maps.Keys(l.declaredDaemons))[0]
	}
	for i, line := range l.licenseLines {
		if old := line.LowerCase().Daemon; !known[old] {
			l.licenseLines[i].Daemon = cmp.Or(common[old], only, line.Daemon)
		}
	}
}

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
	year := parseCount(m[2])
	// Vendors write "never" as the year 0 or 1900, or as a year in the far future. The word "permanent" has no year,
	// and so gives 0 too.
	if year < 1970 || year > 2199 {
		return time.Time{}, true
	}
	at, err := time.Parse("2-Jan-2006", m[0])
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
		if len(fields) > 1 && slices.Contains([]string{"VENDOR", "DAEMON", "ISV"}, fields[0]) {
			l.declaredDaemons[strings.ToLower(fields[1])] = true
		}
		if !slices.Contains([]string{"FEATURE", "INCREMENT", "LICENSE", "PACKAGE"}, keyword) {
			return
		}
		license, ok := readLicenseLine(keyword, fields)
		statement := strings.Join(fields, " ")
		// This is the same map as licenseLine.files, so adding to it updates the earlier line.
		filesWithStatement := l.filesByStatement[statement]
		switch {
		case !ok && keyword == fields[0]: // a keyword that is not in capitals is probably prose from an e-mail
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
	license = licenseLine{Name: fields[nameField], Daemon: fields[daemonField], keyword: keyword}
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
