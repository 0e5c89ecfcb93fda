package humanize

import (
	"fmt"
	"time"

	"github.com/licet/licet/fsm/signed"
)

// Never is shown as the expiry of something that doesn't expire.
const Never = "never"

// FormatTime formats a time as RFC 3339 in UTC. The end of a perpetual contract is shown as [Never].
func FormatTime(t time.Time) string {
	if !t.Before(signed.Never) {
		return Never
	}
	return t.UTC().Format(time.RFC3339)
}

// FormatTimeOr formats an optional time, and returns fallback for nil.
func FormatTimeOr(t *time.Time, fallback string) string {
	if t == nil {
		return fallback
	}
	return FormatTime(*t)
}

// ParseTime parses an RFC 3339 time or a date. If end is true, a date means the end of that day, and the
// result is at most [signed.Never], because people write 9999-12-31 for something that doesn't expire.
func ParseTime(input string, end bool) (time.Time, error) {
	parsed, err := time.Parse(time.DateOnly, input)
	isDate := err == nil
	if !isDate {
		parsed, err = time.Parse(time.RFC3339, input)
	}
	if err != nil {
		return parsed, fmt.Errorf("%.40q is neither a date (2026-12-31) nor a time (2026-12-31T18:00:00Z)", input)
	}
	if end && isDate {
		parsed = parsed.AddDate(0, 0, 1)
	}
	if end && parsed.After(signed.Never) {
		return signed.Never, nil
	}
	return parsed.UTC(), nil
}

// FormatDuration formats a duration in a single unit, such as "3 days", "90 minutes" or "1.5 s".
func FormatDuration(d time.Duration) string {
	const day = 24 * time.Hour
	switch {
	case d >= 2*day:
		return fmt.Sprintf("%d days", d/day)
	case d >= 2*time.Hour:
		return fmt.Sprintf("%d hours", d/time.Hour)
	case d >= 2*time.Minute:
		return fmt.Sprintf("%d minutes", d/time.Minute)
	case d >= time.Second:
		return fmt.Sprintf("%.1f s", d.Seconds())
	default:
		return fmt.Sprintf("%d ms", d.Milliseconds())
	}
}

// FormatOffset formats a clock offset in milliseconds with its sign, such as "+1.5 s".
func FormatOffset(ms int64) string {
	offset := time.Duration(ms) * time.Millisecond
	if ms < 0 {
		return "-" + FormatDuration(-offset)
	}
	return "+" + FormatDuration(offset)
}

// FormatElapsed formats how long somebody has waited or worked, such as "2 h 5 min".
func FormatElapsed(d time.Duration) string {
	const day = 24 * time.Hour
	switch {
	case d >= 2*day:
		return Plural(int(d/day), "day")
	case d >= time.Hour:
		return fmt.Sprintf("%d h %d min", d/time.Hour, d%time.Hour/time.Minute)
	case d >= time.Minute:
		return fmt.Sprintf("%d min", d/time.Minute)
	}
	return fmt.Sprintf("%d s", max(0, d/time.Second))
}
