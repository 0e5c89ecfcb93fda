package serverlog

import "time"

const (
	minute, hour, day = 60, 3600, 24 * 3600
	// maxStepBack is how far a clock can go back without that being midnight. Summer time ends with an hour.
	maxStepBack = 2 * hour
	// monthDays and yearDays make up the calendar in which dates wait until their year is known.
	monthDays, yearDays = 31, 12 * 31
)

// clock gives the lines of one file their times, in the server's local time. It counts midnights between the lines
// that have a date, and corrects the entries that it has already made when it learns better.
type clock struct {
	entries []Entry
	// today is the day of the last line, and second is its time of day.
	today  int64
	second int
	// dated is true once a line has had a full date. The entries from unconfirmed on came after the last such line.
	dated       bool
	unconfirmed int
	// yearless is true for RLM's dates, which have no year. today is then in the calendar of yearDays.
	yearless bool
}

func (d date) unixDays() int64 {
	return time.Date(d.year, time.Month(d.month), d.day, 0, 0, 0, 0, time.UTC).Unix() / day
}

// advance moves on to a line, and returns its time.
func (c *clock) advance(d date, second int) int64 {
	step := second - c.second
	c.second = second
	switch {
	case d.year == 0 && d.month != 0:
		c.advanceYearless(d)
	case len(c.entries) == 0:
	case step < -maxStepBack:
		c.today++
	case step > day-minute:
		c.today-- // two daemons wrote their lines out of order at midnight
	}
	if d.year != 0 {
		c.confirmDate(d.unixDays())
	}
	return c.now()
}

func (c *clock) now() int64 { return c.today*day + int64(c.second) }

func (c *clock) advanceYearless(d date) {
	next := c.today - c.today%yearDays + int64((d.month-1)*monthDays+d.day-1)
	if c.yearless && next < c.today-yearDays/2 {
		next += yearDays
	}
	c.today = next
	c.yearless = true
}

// confirmDate takes the real date of the current line. If the count of midnights was off, the server was stopped for days,
// or two files were joined. That most likely happened at the longest pause since the last date.
func (c *clock) confirmDate(today int64) {
	if drift := today - c.today; drift != 0 && c.dated {
		shiftTimes(c.entries[c.longestPause():], drift*day)
	} else if !c.dated {
		shiftTimes(c.entries, drift*day)
	}
	c.today = today
	c.dated = true
	c.unconfirmed = len(c.entries)
}

// longestPause returns the index of the entry after that pause. The current line has no entry yet.
func (c *clock) longestPause() int {
	found := len(c.entries)
	longest := int64(-1)
	next := c.now()
	for i := len(c.entries) - 1; i >= max(c.unconfirmed-1, 0); i-- {
		pause := next - c.entries[i].At
		if pause < -minute {
			pause += day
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

// finish dates the entries of a file that never gave a full date, by when the file was last written. The server's
// time zone is unknown, so that can be most of a day off.
func (c *clock) finish(written time.Time) {
	switch {
	case c.yearless:
		c.addYears(written.Unix() + day)
	case !c.dated:
		days := (written.Unix() - int64(c.second) + day/2) / day
		shiftTimes(c.entries, (days-c.today)*day)
	}
}

// addYears chooses the latest years with which the last line is no later than a time.
func (c *clock) addYears(latest int64) {
	first := time.Unix(latest, 0).UTC().Year() - int(c.today/yearDays)
	withYear := func(at int64) int64 {
		days := int(at / day)
		return date{first + days/yearDays, days%yearDays/monthDays + 1, days%monthDays + 1}.unixDays()*day + at%day
	}
	if withYear(c.now()) > latest {
		first--
	}
	for i := range c.entries {
		c.entries[i].At = withYear(c.entries[i].At)
	}
}
