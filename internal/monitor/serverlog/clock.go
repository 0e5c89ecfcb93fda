package serverlog

import "time"

const (
	// Times and durations in this package are in seconds.
	minute = 60
	hour   = 60 * minute
	day    = 24 * hour
	// maxStepBack is how far the time of day can go back between two lines before we assume that midnight has
	// passed. It allows for the end of summer time.
	maxStepBack = 2 * hour
	// Dates without a year are counted in a provisional calendar of twelve equal months, until addYears converts them.
	monthDays = 31
	yearDays  = 12 * monthDays
)

// clock works out full timestamps, in the server's local time, for the lines of one debug log.
//
// Most FlexNet lines only have a time of day, so the clock counts the midnights that pass, and corrects the earlier
// entries when a line has a date. RLM lines have a month and a day, so the clock adds the years at the end.
type clock struct {
	entries []Entry
	// today is the day number of the last line.
	today        int64
	secondOfDay  int
	seenFullDate bool
	// firstSinceFullDate is the index of the first entry since the last full date.
	firstSinceFullDate int
	// If datesLackYear is set, today counts in the provisional calendar.
	datesLackYear bool
}

func (d date) unixDays() int64 {
	return time.Date(d.year, time.Month(d.month), d.day, 0, 0, 0, 0, time.UTC).Unix() / day
}

// advanceClock sets the clock to the next line's date, which may be incomplete, and time of day. It returns the
// timestamp.
func (c *clock) advanceClock(d date, second int) int64 {
	step := second - c.secondOfDay
	c.secondOfDay = second
	switch {
	case d.year == 0 && d.month != 0:
		startOfYear := c.today - c.today%yearDays
		next := startOfYear + int64((d.month-1)*monthDays+d.day-1)
		if c.datesLackYear && next < c.today-yearDays/2 {
			next += yearDays // a step back by more than half a year means that a new year has begun
		}
		c.today = next
		c.datesLackYear = true
	case len(c.entries) == 0: // there is no earlier line to compare with
	case step < -maxStepBack:
		c.today++ // midnight has passed
	case step > day-minute:
		c.today-- // two daemons wrote their lines out of order at midnight
	}
	if d.year != 0 {
		c.confirmDate(d.unixDays())
	}
	return c.now()
}

func (c *clock) now() int64 { return c.today*day + int64(c.secondOfDay) }

// confirmDate sets the real date of the current line, and corrects earlier entries. If the count of midnights was
// wrong, the server was stopped for days, or two files were joined. That most likely happened at the longest pause
// since the last date.
func (c *clock) confirmDate(today int64) {
	drift := (today - c.today) * day
	if !c.seenFullDate {
		shiftTimes(c.entries, drift)
	} else if drift != 0 {
		shiftTimes(c.entries[c.indexAfterLongestPause():], drift)
	}
	c.today = today
	c.seenFullDate = true
	c.firstSinceFullDate = len(c.entries)
}

// indexAfterLongestPause returns the index of the entry that follows the longest pause since the last full date. It
// returns len(c.entries) for the current line, which has no entry yet.
func (c *clock) indexAfterLongestPause() int {
	found := len(c.entries)
	longest := int64(-1)
	next := c.now()
	lastConfirmed := max(c.firstSinceFullDate-1, 0)
	for i := len(c.entries) - 1; i >= lastConfirmed; i-- {
		pause := next - c.entries[i].At
		if pause < -minute {
			pause += day // the time went back, so assume an uncounted midnight
		}
		if pause > longest {
			found = i + 1
			longest = pause
		}
		next = c.entries[i].At
	}
	return found
}

func shiftTimes(entries []Entry, by int64) {
	for i := range entries {
		entries[i].At += by
	}
}

// guessMissingDates dates the entries of a file that never gave a full date, by when the file was last written. The
// server's time zone is unknown, so that can be most of a day off.
func (c *clock) guessMissingDates(written time.Time) {
	switch {
	case c.datesLackYear:
		c.addYears(written.Unix() + day) // the extra day allows for a time zone that is ahead of UTC
	case !c.seenFullDate:
		// Choose the day that puts the last line closest to the time of writing.
		days := (written.Unix() - int64(c.secondOfDay) + day/2) / day
		shiftTimes(c.entries, (days-c.today)*day)
	}
}

// addYears converts the entries from the provisional calendar to real dates. It chooses the most recent years that
// don't put the last line after latest.
func (c *clock) addYears(latest int64) {
	firstYear := time.Unix(latest, 0).UTC().Year() - int(c.today/yearDays)
	withYear := func(at int64, firstYear int) int64 {
		days := int(at / day)
		dayOfYear := days % yearDays
		d := date{year: firstYear + days/yearDays, month: dayOfYear/monthDays + 1, day: dayOfYear%monthDays + 1}
		return d.unixDays()*day + at%day
	}
	if withYear(c.now(), firstYear) > latest {
		firstYear--
	}
	for i := range c.entries {
		c.entries[i].At = withYear(c.entries[i].At, firstYear)
	}
}
