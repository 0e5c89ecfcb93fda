package report

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/licet/licet/fsm/trail"
)

// This file maintains the stored day records, which save a report from reading the audit entries of whole days. Day
// records contain names, so they are kept no longer than the audit entries. A missing or damaged one only costs time.
const (
	// sheetDir is where 552d427 keeps its own format. Each version deletes what it can't read there, so no name
	// stays behind.
	sheetDir = "seat-hours"
	// maxSheets bounds the files, also when a wrong clock jumps by years.
	maxSheets = 5 * 366
)

// sheetPath includes the number of the clock's setbacks, because each one moves rows to other days.
func (s Source) sheetPath(date time.Time) string {
	return filepath.Join(s.Path, sheetDir, fmt.Sprintf("%s.%d.sheet", date.Format(time.DateOnly), len(s.Setbacks)))
}

// sheetDays lists the days with a sheet, the oldest first. A report without a node uses none, because
// only rows can be verified.
func (s Source) sheetDays() (days []time.Time) {
	if s.Last == 0 {
		return nil
	}
	for _, path := range sheetFiles(s.Path) {
		name, _, _ := strings.Cut(filepath.Base(path), ".")
		if date, err := time.Parse(time.DateOnly, name); err == nil && s.sheetPath(date) == path {
			days = append(days, date)
		}
	}
	return days
}

func sheetFiles(trail string) (paths []string) {
	entries, _ := os.ReadDir(filepath.Join(trail, sheetDir)) // without sheets, reports read the rows
	for _, e := range entries {
		paths = append(paths, filepath.Join(trail, sheetDir, e.Name()))
	}
	return paths
}

// KeepSheets stores the events of each whole day that has no sheet yet, and deletes the sheets
// whose rows are gone. The files must have all rows up to s.Last, and s.Now is that row's time. It
// must not run beside EraseSheets or audit.Erase.
func KeepSheets(s Source) error {
	today := s.Now.UTC().Truncate(day)
	first := &reading{source: s}
	if err := first.begin(time.Time{}); lacksRows(err) {
		return nil
	} else if err != nil {
		return err
	}
	firstWholeDay := first.From.Add(day - 1).Truncate(day)
	from := later(firstWholeDay, today.Add(-maxSheets*day))
	keep := map[string]bool{}
	for _, date := range s.sheetDays() {
		keep[s.sheetPath(date)] = !date.Before(from) && date.Before(today)
	}
	for _, path := range sheetFiles(s.Path) {
		if keep[path] {
			continue
		}
		if err := os.Remove(path); err != nil {
			return err
		}
	}
	for keep[s.sheetPath(from)] {
		from = from.Add(day)
	}
	if !from.Before(today) {
		return nil
	}
	if err := os.MkdirAll(filepath.Join(s.Path, sheetDir), 0o700); err != nil {
		return err
	}
	r := &reading{source: s, q: Question{Span: Span{From: from}}, covered: map[string]bool{}}
	k, err := r.newSheetBuilder(func(x *sheet) error {
		if x.day.Before(r.From) || !x.day.Before(today) || keep[s.sheetPath(x.day)] {
			return nil
		}
		return x.write(s.sheetPath(x.day))
	})
	if err != nil {
		return err
	}
	return k.follow()
}

// EraseSheets takes forgotten names out of a trail's sheets (rule R4), and deletes the sheets that
// begin before a time (rule R3).
func EraseSheets(trail string, names *trail.Eraser, beforeMs int64, yield func() error) error {
	for _, path := range sheetFiles(trail) {
		if err := cmp.Or(eraseSheet(path, names, beforeMs, yield), yield()); err != nil {
			return err
		}
	}
	return nil
}

func eraseSheet(path string, names *trail.Eraser, beforeMs int64, yield func() error) error {
	x, err := openSheet(path, new([]byte), groupsOf(nil), func(_, _ []byte, _ int) bool { return true })
	if err != nil {
		return os.Remove(path)
	}
	defer x.close()
	if x.day.UnixMilli() < beforeMs {
		return os.Remove(path)
	}
	if x.after >= names.Last() {
		return nil
	}
	changed := false
	for of, p := range x.pages {
		var erased []byte
		erase, sure := names.ForPool(of.pool, x.after)
		named := false
		events, err := x.unpack(of, nil)
		decodeErr := new(eventReader).read(events, x.day, func(e *Event) {
			named = erase(e.ask) || erase(e.definition) || named
			erased = appendEvent(erased, x.day, e)
		})
		if err != nil || decodeErr != nil || named && !sure {
			return os.Remove(path)
		}
		p.packed = pack(erased)
		changed = changed || named
		x.pages[of] = p
		if yield() != nil {
			return yield()
		}
	}
	if !changed {
		return nil
	}
	return x.write(path)
}
