package signing

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// Verify is `licet verify`.
func Verify() *cli.Command {
	return command.Verb{
		Name: "verify", Usage: "verify a license key, a borrowed seat or a signed usage report offline",
		Args: []string{"KEY"}, Run: runVerify,
		Flags: []cli.Flag{
			command.StringFlag("public-key",
				"`FILE` with the cluster's public keys (from `licet cluster keys --out FILE`), "+
					"or with the vendor's public key if KEY includes a proof"),
			command.StringFlag("user", "`USER` who borrowed the seats; required for a borrowed seat"),
			command.StringFlag("client", "`HOST` or device that borrowed the seats; required for a borrowed seat"),
			command.StringFlag("mark", "record the latest time seen in `FILE`, "+
				"to detect a clock that was turned back by more than five minutes"),
			command.StringFlag("at", "verify as of `TIME` instead of now, such as 2026-12-31, or 7d for a week ahead"),
		},
		About: "KEY is a license key, or a file with a license key, a borrowed seat's handle or a report (- reads\n" +
			"standard input). For a contract, use `licet vendor verify`.\n" +
			"A license key is reported as valid, in grace (expired, but within its grace period) or ended.\n" +
			"Exits with status 3 if KEY is not genuine, has expired or belongs to another user or host, or\n" +
			"if the clock was turned back.\n" +
			"An offline check can't tell whether there is a newer key, or whether a borrowed seat was\n" +
			"returned. Only the cluster knows that.",
	}.Command()
}

// licenseKeyResult is the output for a genuine license key.
type licenseKeyResult struct {
	State client.Phase `json:"state"`
	At    time.Time    `json:"at"`
	Ends  time.Time    `json:"ends"`
	*signed.LicenseKey
}

// borrowResult is the output for a genuine borrow token.
type borrowResult struct {
	Valid bool      `json:"valid"`
	At    time.Time `json:"at"`
	*signed.Borrow
	UpdatesUntil *time.Time        `json:"updates_until,omitempty"`
	Values       map[string]string `json:"values,omitempty"`
}

func runVerify(s *command.Session) error {
	verifier, err := newVerifier(s)
	if err != nil {
		return err
	}
	text, err := s.ReadInlineOrFile("KEY", s.Args[0])
	if err != nil {
		return err
	}
	// The text may be a whole e-mail. The document in it begins with its kind, which selects the check. Each check
	// gets the whole text, which may also include a proof.
	document, err := s.ExtractDocument("KEY", text, signed.LicenseKeyKind, signed.BorrowKind, signed.UsageKind)
	if err != nil {
		return err
	}
	isBorrowToken := strings.HasPrefix(document, signed.BorrowKind+".")
	switch {
	case isBorrowToken && (verifier.User == "" || verifier.Client == ""):
		return s.Usagef("--user and --client are missing: a borrow token is for one user on one host or device")
	case isBorrowToken:
		return verifyBorrow(s, text, verifier)
	case s.IsSet("user") || s.IsSet("client"):
		return s.Usagef("--user and --client are only for borrow tokens")
	case strings.HasPrefix(document, signed.UsageKind+"."):
		return verifyUsage(s, text, verifier)
	case document == "":
		return command.Failf(command.ExitRefused, "Ask the sender for a new copy.", "%s is empty", s.Args[0])
	}
	return verifyKey(s, text, verifier)
}

// newVerifier creates a verifier from the flags. Its clock stands still.
func newVerifier(s *command.Session) (v *client.Verifier, err error) {
	at := time.Now().UTC()
	if s.IsSet("at") {
		if s.IsSet("mark") {
			return nil, s.Usagef("use either --mark, which checks the clock, or --at, which replaces it")
		}
		if at, err = s.TimeFlag("at", humanize.Reading{Ahead: true}); err != nil { // a date means the start of that day
			return nil, err
		}
	}
	v = &client.Verifier{
		User:   s.String("user"),
		Client: s.String("client"),
		Mark:   noMark{},
		Now:    func() time.Time { return at },
	}
	if mark := s.String("mark"); mark != "" {
		v.Mark = client.FileMark(mark)
	}
	v.Keys, err = readTrustedKeys(s, client.ParsePublicKeys)
	return v, err
}

// readTrustedKeys reads the file of --public-key.
func readTrustedKeys[K any](s *command.Session, parse func([]byte) (K, error)) (keys K, err error) {
	if s.String("public-key") == "" {
		return keys, s.Usagef("--public-key is missing")
	}
	return readPublicKeys(s, "public-key", parse)
}

// readPublicKeys reads one or several keys from the file that a flag names.
func readPublicKeys[K any](s *command.Session, flag string, parse func([]byte) (K, error)) (keys K, err error) {
	text, err := s.ReadPEM("--"+flag, s.String(flag))
	if err != nil {
		return keys, err
	}
	if keys, err = parse(text); err != nil {
		return keys, s.Usagef("--%s: %s: %v", flag, s.String(flag), err)
	}
	return keys, nil
}

// noMark is used without --mark. It stores no time, so a clock that was turned back goes undetected.
type noMark struct{}

func (noMark) Load() ([]byte, error) { return nil, nil }

func (noMark) Store([]byte) error { return nil }

// judge says what a failed verification shows. A document may well be genuine if licet lacks its signer's key.
func judge(err error) string {
	if errors.Is(err, signed.ErrUnknownKey) {
		return "can't be verified with these keys"
	}
	return "is not genuine"
}

// verifyBorrow verifies and prints a borrow token. A token can be genuine but invalid, for example if it has expired.
// Such a token is printed too, before the command fails.
func verifyBorrow(s *command.Session, token string, v *client.Verifier) error {
	borrow, verifyErr := v.VerifyBorrow(token)
	if borrow == nil {
		return command.Failf(command.ExitRefused, "Fetch the public keys with `licet cluster keys --out FILE`.",
			"the borrow token %s: %v", judge(verifyErr), verifyErr)
	}
	result := borrowResult{Valid: verifyErr == nil, At: v.Now(), Borrow: borrow}
	if grant := borrow.Grant; grant != nil {
		result.UpdatesUntil = grant.UpdatesUntil
		result.Values = grant.Values
	}
	err := s.PrintValue(result, func(p *command.Page) {
		p.Fields(
			"valid", noun.Code{Code: fmt.Sprint(result.Valid), Words: humanize.YesNo(result.Valid)},
			"lease", borrow.Lease,
			"pool", borrow.Pool,
			"product", borrow.Product,
			"user", borrow.User,
			"client|client|host", borrow.Client,
			"count", borrow.Count,
			"cluster", borrow.Cluster,
			"issued", borrow.Issued,
			"expiry", borrow.Expiry,
		)
		if result.UpdatesUntil != nil {
			p.Line("%s", noun.DescribeUpdates(borrow.Product, *result.UpdatesUntil))
		}
		addLines(p, noun.DescribeTerms(borrow.Product, &apiv1.Terms{Values: result.Values}))
	})
	return cmp.Or(err, explainInvalid(verifyErr, fmt.Sprint("lease ", borrow.Lease), "Borrow the seat again."))
}

// verifyKey verifies and prints a license key. As in verifyBorrow, a genuine key is printed even if it is invalid.
func verifyKey(s *command.Session, key string, v *client.Verifier) error {
	license, phase, verifyErr := v.VerifyLicenseKey(key)
	if license == nil {
		const next = "Fetch the instance's key with `licet instance key`, " +
			"and the public keys with `licet cluster keys --out FILE`."
		reason := signed.Explain(verifyErr.Error())
		return command.Failf(command.ExitRefused, next, "the license key %s: %s", judge(verifyErr), reason)
	}
	result := licenseKeyResult{State: phase, At: v.Now(), Ends: license.Ends(), LicenseKey: license}
	err := s.PrintValue(result, func(p *command.Page) {
		p.Fields(
			"state", phase,
			"instance", license.Serial,
			"contract", license.Contract,
			"cluster", license.Cluster,
			"key revision", license.Revision,
			"expiry|expiry|", license.Expiry,
			"grace|grace|", fmt.Sprintf("%d days", license.GraceDays),
			"ends|ends|", result.Ends,
			"||valid until", humanize.LastDayWithGrace(license.Expiry, result.Ends),
		)
		showAreas(p, "ALLOCATION", license.Allocation)
	})
	const next = "Ask the vendor for a contract revision with a later expiry."
	return cmp.Or(err, explainInvalid(verifyErr, fmt.Sprint("instance ", license.Serial), next))
}

// explainInvalid returns the failure for a genuine document that is not valid, or nil if err is nil. A problem with the
// clock replaces the next step, because the other results depend on the time.
func explainInvalid(err error, subject, next string) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, client.ErrClockTurnedBack):
		next = "Correct the clock. If it was once set ahead by mistake, delete the --mark file."
	case errors.Is(err, client.ErrMarkUnreadable), errors.Is(err, client.ErrMarkNotKept):
		next = "Check the --mark file and its directory. If the file is damaged, delete it, " +
			"and licet creates a new one."
	}
	return command.Failf(command.ExitRefused, next, "%s: %s", subject, singleLine(err))
}

func singleLine(err error) string { return strings.ReplaceAll(err.Error(), "\n", "; ") }

// showAreas shows a table with a number of users for each area.
func showAreas(p *command.Page, title string, users map[string]uint64) {
	var rows [][]any
	for _, area := range slices.Sorted(maps.Keys(users)) {
		rows = append(rows, []any{area, users[area]})
	}
	p.Line("")
	p.Table([]string{"AREA", title}, rows)
}

func addLines(p *command.Page, lines []string) {
	for _, line := range lines {
		p.Line("%s", line)
	}
}

const (
	secondsPerHour = 60 * 60
	secondsPerDay  = 24 * secondsPerHour
)

// verifyUsage verifies a signed usage report, which a customer sends to the vendor, and prints it.
func verifyUsage(s *command.Session, text string, v *client.Verifier) error {
	report, err := v.VerifyUsage(text)
	if err != nil {
		return command.Failf(command.ExitRefused,
			"Ask the customer for the signed usage report (`licet report billing`) and the cluster's public keys "+
				"(`licet cluster keys --out FILE`).", "the usage report %s: %v", judge(err), err)
	}
	return s.PrintValue(report, func(p *command.Page) {
		usage := apiv1.ContractUsage{
			Contract:     report.Contract,
			From:         report.From,
			Until:        report.Until,
			SetBack:      report.SetBack,
			DetailedFrom: report.DetailedFrom,
			Uses:         noun.MonthsOfUses(report),
			UsesMayBeLow: report.UsesMayBeLow,
		}
		usage.Products = map[string]apiv1.PeakUsage{}
		usage.Areas = map[string]apiv1.PeakUsage{}
		for name, entry := range report.Products {
			usage.Products[name] = apiv1.PeakUsage{
				Peak:            entry.Peak,
				Overdraft:       entry.Overdraft,
				SeatSeconds:     entry.SeatSeconds,
				PeakUnits:       entry.PeakUnits,
				UnitSeconds:     entry.UnitSeconds,
				EarlyReturns:    entry.EarlyReturns,
				ReturnedSeconds: entry.ReturnedSeconds,
				FreedDark:       entry.FreedDark,
			}
		}
		for name, entry := range report.Areas {
			usage.Areas[name] = apiv1.PeakUsage{Peak: entry.Peak, Overdraft: entry.Overdraft}
		}
		ShowUsage(s, p, usage, "signature", "genuine", "cluster", report.Cluster)
	})
}

// ShowUsage prints a contract's usage in one month. extraFields has pairs of names and values for the header.
func ShowUsage(s *command.Session, p *command.Page, usage apiv1.ContractUsage, extraFields ...any) {
	if p.Spreadsheet {
		p.Table(usageTable(usage))
		s.PrintCaveats(p, slices.Concat(describeUnits(usage.Products), usageCaveats(usage))...)
		return
	}
	fields := []any{
		"contract", usage.Contract,
		"from", noun.FirstDay(usage.From),
		"until", noun.LastDay(usage.Until),
	}
	p.Fields(append(fields, extraFields...)...)
	titles := []string{"PRODUCT", "PEAK", "OVERDRAFT"}
	if usage.DetailedFrom != nil {
		titles = append(titles, "SEAT HOURS")
	}
	showPeaks(p, titles, usage.Products)
	showPeaks(p, []string{"AREA", "MOST ACCOUNTS|PEAK USERS", "OVERDRAFT"}, usage.Areas)
	if len(usage.Uses) > 0 {
		p.Line("")
		p.Table([]string{"PRODUCT", "USED", "OVERAGE", "LEFT"}, noun.MonthOfUsesRows(usage))
	}
	addLines(p, usageCaveats(usage))
}

// usageTable has the products and the areas in one table, for a spreadsheet.
func usageTable(usage apiv1.ContractUsage) (header []string, rows [][]any) {
	add := func(kind string, peaks map[string]apiv1.PeakUsage, hasHours bool) {
		for _, row := range peakRows(peaks) {
			if !hasHours {
				row[len(row)-1] = ""
			}
			rows = append(rows, append([]any{usage.Contract, usage.From.Format("2006-01"), kind}, row...))
		}
	}
	add("product", usage.Products, usage.DetailedFrom != nil)
	add("area", usage.Areas, false)
	for _, row := range noun.MonthOfUsesRows(usage) { // PEAK has the uses, and OVERDRAFT the overage
		rows = append(rows, []any{usage.Contract, usage.From.Format("2006-01"), "uses", row[0], row[1], row[2], ""})
	}
	return []string{"CONTRACT", "MONTH", "OF", "NAME", "PEAK", "OVERDRAFT", "SEAT HOURS"}, rows
}

// usageCaveats says what the report leaves out, and why more seats may have been in use than it shows.
func usageCaveats(usage apiv1.ContractUsage) (lines []string) {
	add := func(format string, args ...any) { lines = append(lines, fmt.Sprintf(format, args...)) }
	lines = noun.DescribeExcess(usage)
	for _, name := range slices.Sorted(maps.Keys(usage.Products)) {
		if product := usage.Products[name]; product.EarlyReturns > 0 {
			add("Early returns of %s: %s with %.1f days left in total. "+
				"Copies of their tokens keep working until they expire.",
				name, humanize.Plural(product.EarlyReturns, "borrowed seat"),
				float64(product.ReturnedSeconds)/secondsPerDay)
		}
		if freed := usage.Products[name].FreedDark; freed > 0 {
			add("An operator marked a site as down, which freed %s of %s. "+
				"Programs at that site may have kept using them.", humanize.Plural(freed, "seat"), name)
		}
	}
	switch {
	case usage.DetailedFrom == nil:
		add("This report doesn't include seat hours, named users or early returns.")
	case usage.DetailedFrom.After(usage.From):
		add("Seat hours and named users are counted from %s.", humanize.FormatTime(*usage.DetailedFrom))
	}
	if usage.UsesMayBeLow {
		add("%s", noun.UsesMayBeLowNote)
	}
	if usage.SetBack != nil {
		add("On %s, the cluster's clock was set back, or a program detected that the cluster was running from an "+
			"older copy of its data. More seats may have been in use than this report shows.",
			humanize.FormatTime(*usage.SetBack))
	}
	for _, setback := range usage.ClockSetbacks {
		add("The clock was set back from %s to %s (audit entry %d).",
			humanize.FormatTime(setback.From), humanize.FormatTime(setback.To), setback.Row)
	}
	return lines
}

// showPeaks shows a table of products or areas, with as many columns as there are titles.
func showPeaks(p *command.Page, titles []string, peaks map[string]apiv1.PeakUsage) {
	if len(peaks) > 0 {
		p.Line("")
		p.Table(titles, peakRows(peaks))
	}
	addLines(p, describeUnits(peaks))
}

// peakRows returns the name, the peak, the overdraft and the seat hours of each product or area.
func peakRows(peaks map[string]apiv1.PeakUsage) (rows [][]any) {
	for _, name := range slices.Sorted(maps.Keys(peaks)) {
		usage := peaks[name]
		rows = append(rows, []any{name, usage.Peak, usage.Overdraft, float64(usage.SeatSeconds) / secondsPerHour})
	}
	return rows
}

func describeUnits(peaks map[string]apiv1.PeakUsage) (lines []string) {
	for _, name := range slices.Sorted(maps.Keys(peaks)) {
		if usage := peaks[name]; usage.PeakUnits > 0 {
			lines = append(lines, fmt.Sprintf("The seats of %s used a peak of %s, and %.1f unit hours.",
				name, humanize.Plural(usage.PeakUnits, "unit"), float64(usage.UnitSeconds)/secondsPerHour))
		}
	}
	return lines
}
