package humanize

import (
	"strings"
	"testing"
	"time"
)

// inTokyo is a Sunday in March 2027 in UTC, but already Monday in Tokyo.
var inTokyo = time.Date(2027, 3, 29, 1, 30, 0, 5e8, time.FixedZone("JST", 9*3600))

func wantPeriod(t *testing.T, r Reading, now time.Time, input, start, end string) {
	t.Helper()
	for isEnd, want := range map[bool]string{false: start, true: end} {
		r.End = isEnd
		at, _, err := r.Parse(input, now)
		if got := at.Format(time.RFC3339Nano); err != nil || got != want+"Z" {
			t.Errorf("%+v reads %q as %s, %v; want %sZ", r, input, got, err, want)
		}
	}
}

func TestPeriods(t *testing.T) {
	t.Parallel()
	for input, want := range map[string][2]string{
		"now":          {"2027-03-28T16:30:00", "2027-03-28T16:30:01"},
		"today":        {"2027-03-28T15:00:00", "2027-03-29T15:00:00"},
		"Yesterday":    {"2027-03-27T15:00:00", "2027-03-28T15:00:00"},
		"tomorrow":     {"2027-03-29T15:00:00", "2027-03-30T15:00:00"},
		"this-week":    {"2027-03-28T15:00:00", "2027-04-04T15:00:00"},
		"last week":    {"2027-03-21T15:00:00", "2027-03-28T15:00:00"},
		"last-month":   {"2027-01-31T15:00:00", "2027-02-28T15:00:00"},
		"next-month":   {"2027-03-31T15:00:00", "2027-04-30T15:00:00"},
		"this-quarter": {"2026-12-31T15:00:00", "2027-03-31T15:00:00"},
		"last-quarter": {"2026-09-30T15:00:00", "2026-12-31T15:00:00"},
		"last-year":    {"2025-12-31T15:00:00", "2026-12-31T15:00:00"},
		"2026-12":      {"2026-11-30T15:00:00", "2026-12-31T15:00:00"},
		"Feb 2028":     {"2028-01-31T15:00:00", "2028-02-29T15:00:00"},
		"2026-12-31":   {"2026-12-30T15:00:00", "2026-12-31T15:00:00"},
		"2 Jan 2027":   {"2027-01-01T15:00:00", "2027-01-02T15:00:00"},
	} {
		wantPeriod(t, Reading{Zone: inTokyo.Location()}, inTokyo, input, want[0], want[1])
	}

	// Summer time begins on this Sunday, which has 23 hours.
	paris, err := time.LoadLocation("Europe/Paris")
	if err != nil {
		t.Fatal(err)
	}
	wantPeriod(t, Reading{Zone: paris}, inTokyo, "today", "2027-03-27T23:00:00", "2027-03-28T22:00:00")
	wantPeriod(t, Reading{Zone: paris}, inTokyo, "this-week", "2027-03-21T23:00:00", "2027-03-28T22:00:00")
}

func TestDaysWhoseMidnightIsSkippedOrRepeated(t *testing.T) {
	t.Parallel()
	for name, want := range map[string][3]string{
		"America/Santiago": {"2026-09-06", "2026-09-06T04:00:00", "2026-09-07T03:00:00"},
		"Africa/Cairo":     {"2026-04-24", "2026-04-23T22:00:00", "2026-04-24T21:00:00"},
		"America/Havana":   {"2026-11-01", "2026-11-01T04:00:00", "2026-11-02T05:00:00"},
		"Asia/Amman":       {"2021-10-29", "2021-10-28T21:00:00", "2021-10-29T22:00:00"},
	} {
		wantPeriod(t, Reading{Zone: UserZone(name)}, inTokyo, want[0], want[1], want[2])
	}
}

func TestDurationsPointTheFlagsWay(t *testing.T) {
	t.Parallel()
	for input, want := range map[string][2]string{ // backwards and ahead
		"7d":          {"2027-03-21T16:30:00", "2027-04-04T16:30:00"},
		"7 days":      {"2027-03-21T16:30:00", "2027-04-04T16:30:00"},
		"2w":          {"2027-03-14T16:30:00", "2027-04-11T16:30:00"},
		"12h":         {"2027-03-28T04:30:00", "2027-03-29T04:30:00"},
		"30m":         {"2027-03-28T16:00:00", "2027-03-28T17:00:00"},
		"1h30m":       {"2027-03-28T15:00:00", "2027-03-28T18:00:00"},
		"3mo":         {"2026-12-28T16:30:00", "2027-06-28T16:30:00"},
		"100y":        {"1927-03-28T16:30:00", "2127-03-28T16:30:00"},
		"7 days ago":  {"2027-03-21T16:30:00", "2027-03-21T16:30:00"},
		"last-7-days": {"2027-03-21T16:30:00", "2027-03-21T16:30:00"},
		"in 1 week":   {"2027-04-04T16:30:00", "2027-04-04T16:30:00"},
	} {
		wantPeriod(t, Reading{}, inTokyo, input, want[0], want[0])
		wantPeriod(t, Reading{Ahead: true}, inTokyo, input, want[1], want[1])
	}
	lastOfMarch := time.Date(2027, 3, 31, 8, 0, 0, 0, time.UTC)
	wantPeriod(t, Reading{}, lastOfMarch, "1 month", "2027-02-28T08:00:00", "2027-02-28T08:00:00")
}

func TestDaysOfContractsAreDates(t *testing.T) {
	t.Parallel()
	r := Reading{Ahead: true, Dates: true}
	wantPeriod(t, r, inTokyo, "yesterday", "2027-03-27T00:00:00", "2027-03-28T00:00:00")
	wantPeriod(t, r, inTokyo, "30d", "2027-04-27T00:00:00", "2027-04-28T00:00:00")
	wantPeriod(t, r, inTokyo.AddDate(0, 0, 3), "last-month", "2027-02-01T00:00:00", "2027-03-01T00:00:00")
	if _, _, err := r.Parse("12m", inTokyo); err == nil || !strings.Contains(err.Error(), "whole days") {
		t.Errorf("12m, which are minutes, gave %v", err)
	}
}

func TestBadPeriodsNameTheForms(t *testing.T) {
	t.Parallel()
	for _, input := range []string{
		"", "7", "0", "d", "7x", "5ms", "101y", "999999d", "9999999999h", "in 7d ago", "2026-13", "last-day",
	} {
		if _, _, err := (Reading{}).Parse(input, inTokyo); err == nil || !strings.Contains(err.Error(), "last-month") {
			t.Errorf("%q gave %v", input, err)
		}
	}
}

func TestFilesTakeNoRelativeTimes(t *testing.T) {
	t.Parallel()
	for input, want := range map[string]bool{
		"now": true, "today": true, "next-year": true, "7d": true, "2026-12": false, "2026-12-31": false,
	} {
		_, isRelative, _ := Reading{}.Parse(input, inTokyo)
		if _, err := ParseTime(input, true); isRelative != want || isRelative && err == nil {
			t.Errorf("%q: relative is %t, and ParseTime gave %v", input, isRelative, err)
		}
	}
}

func TestParseMonth(t *testing.T) {
	t.Parallel()
	newYear := time.Date(2027, 1, 1, 1, 0, 0, 0, inTokyo.Location()) // still December in UTC
	for input, want := range map[string]string{
		"2026-06": "2026-06", "this-month": "2027-01", "last-month": "2026-12",
		"1 month": "", "today": "", "last-year": "", "2026-06-01": "",
	} {
		month, err := ParseMonth(input, newYear)
		if (err != nil) != (want == "") || err == nil && month.Format(time.RFC3339) != want+"-01T00:00:00Z" {
			t.Errorf("%q gave %s, %v; want %q", input, month, err, want)
		}
	}
}
