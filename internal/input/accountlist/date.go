package accountlist

import (
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/internal/system/lazy"
)

// calendar reads the dates at which accounts end, as one column has them.
type calendar struct {
	now time.Time
	// epoch is the day that the number 0 stands for.
	epoch time.Time
	// dayFirst and monthFirst: the column has a date such as 31/3/2024, or 3/31/2024.
	dayFirst, monthFirst bool
}

// The days from which programs count.
var (
	unixEpoch  = time.Unix(0, 0).UTC()
	excelEpoch = time.Date(1899, 12, 30, 0, 0, 0, 0, time.UTC)
	macEpoch   = time.Date(1904, 1, 1, 0, 0, 0, 0, time.UTC)
)

var (
	// numbered is a date in numbers with the year last, which countries read differently.
	numbered = lazy.Regexp(`^(\d\d?)([./-]) ?(\d\d?)[./-] ?(\d{4}|\d\d)$`)
	// timeOfDay is left off where it names no zone: the account then counts for all of that day.
	timeOfDay = lazy.Regexp(`(,? +|T)\d\d?[:.]\d\d([:.]\d\d.*| ?[AaPp].*|Z)?$`)
	// moments are the layouts with a zone, and days those without a time.
	moments = []string{time.RFC3339, "20060102150405Z0700", "200601021504Z0700", "2006-01-02 15:04:05Z07:00"}
	days    = []string{
		"2006-1-2", "2006/1/2", "2006.1.2", "20060102", "2-Jan-2006", "2-Jan-06", "2 Jan 2006", "2 January 2006",
		"Jan 2, 2006", "January 2, 2006",
		"Monday, January 2, 2006", "Monday, 2 January 2006",
	}
)

// ends returns each moment that a cell can mean: none if it is no date, and two if day and month could change places.
func (c *calendar) ends(cell string) (ends []time.Time) {
	cell = storedNumber(cell)
	if len(cell) > maxState {
		return nil
	}
	for _, layout := range moments {
		if at, err := time.Parse(layout, cell); err == nil {
			return []time.Time{at}
		}
	}
	day := timeOfDay().ReplaceAllString(strings.Join(strings.Fields(cell), " "), "")
	for _, layout := range days {
		if at, err := time.Parse(layout, day); err == nil {
			return []time.Time{c.endOf(at)}
		}
	}
	m := numbered().FindStringSubmatch(day)
	if m == nil {
		return c.counted(cell)
	}
	if m[2] == "-" && len(m[4]) == 2 {
		return nil // the year may as well be first
	}
	year := "2006"[4-len(m[4]):]
	dayFirst, notDay := time.Parse("2 1 "+year, m[1]+" "+m[3]+" "+m[4])
	monthFirst, notMonth := time.Parse("1 2 "+year, m[1]+" "+m[3]+" "+m[4])
	if m[4] == "99" { // what a spreadsheet leaves of 9999
		dayFirst, monthFirst = unixEpoch, unixEpoch
	}
	switch {
	case notDay != nil && notMonth != nil:
		return nil
	case notDay != nil:
		c.monthFirst = true
		return []time.Time{c.endOf(monthFirst)}
	case notMonth != nil:
		c.dayFirst = true
		return []time.Time{c.endOf(dayFirst)}
	}
	return c.either(c.endOf(dayFirst), c.endOf(monthFirst), m[2] == ".")
}

// either chooses as the column's other dates do. With dots, the day is first everywhere.
func (c *calendar) either(dayFirst, monthFirst time.Time, dots bool) []time.Time {
	switch {
	case (dots || c.dayFirst) && !c.monthFirst:
		return []time.Time{dayFirst}
	case c.monthFirst && !c.dayFirst:
		return []time.Time{monthFirst}
	}
	return []time.Time{dayFirst, monthFirst}
}

// counted reads a date that is a number. The unit is inferred from the number's size.
func (c *calendar) counted(cell string) []time.Time {
	const windowsEpoch = -11644473600 // 1601, in seconds
	n, err := strconv.ParseFloat(strings.Replace(cell, ",", ".", 1), 64)
	switch {
	case err != nil:
	case n >= 1e16 && n < 1e19: // Active Directory counts 100 ns
		return []time.Time{time.Unix(int64(n/1e7)+windowsEpoch, 0)}
	case n >= 1e11 && n < 1e13:
		return []time.Time{time.UnixMilli(int64(n))}
	case n >= 1e8 && n < 1e10:
		return []time.Time{time.Unix(int64(n), 0)}
	case n >= 1 && n < 1e7 && c.epoch.Equal(unixEpoch): // shadowExpire is the first day without the account
		return []time.Time{c.epoch.AddDate(0, 0, int(n))}
	case n >= 2e4 && n < 3e6: // a smaller number is more likely a year, or a count of days
		return []time.Time{c.endOf(c.epoch.AddDate(0, 0, int(n)))}
	}
	return nil
}

// endOf is when a day is over. Programs write the first day that they know, 1970-01-01 or an earlier one, for "never".
func (c *calendar) endOf(day time.Time) time.Time {
	if !day.After(unixEpoch) {
		return unixEpoch
	}
	return time.Date(day.Year(), day.Month(), day.Day()+1, 0, 0, 0, 0, c.now.Location())
}

// passed reports whether a date has passed. ok is false if the cell is not a date, or if the date is
// ambiguous and the answer depends on how it is read.
func (c *calendar) passed(cell string) (passed, ok bool) {
	ends := c.ends(cell)
	if len(ends) == 0 {
		return false, false
	}
	over := func(end time.Time) bool { return end.After(unixEpoch) && !end.After(c.now) }
	return over(ends[0]), over(ends[0]) == over(ends[len(ends)-1])
}
