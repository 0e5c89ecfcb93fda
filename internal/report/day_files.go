package report

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/dayrecord"
	"github.com/licet/licet/internal/report/internal/calc"
)

// This file maintains the stored day records, which save a report from reading the audit entries of whole days. Day
// records contain names, so they are kept no longer than the audit entries. A missing or damaged one only costs time.
const (
	// dayRecordDir is the subdirectory with the records. An older release wrote files in another format there. Each
	// version deletes the files that it can't read, so that no names stay behind.
	dayRecordDir = "seat-hours"
	// maxDayRecords bounds the files, also when a wrong clock jumps by years.
	maxDayRecords = 5 * 366
)

// UpdateDayRecords stores a record for each whole day that has none yet, and deletes the records whose audit entries
// are gone. The files must have all entries up to source.LastSeq, and source.Now is that entry's time. It must not run
// at the same time as EraseDayRecords or audit.Erase.
func UpdateDayRecords(source Source) error {
	today := source.Now.UTC().Truncate(calc.Day)
	firstWholeDay, err := source.firstWholeDayOfTrail()
	if core.IsNoEntries(err) {
		return nil
	}
	if err != nil {
		return err
	}
	from := calc.Later(firstWholeDay, today.Add(-maxDayRecords*calc.Day))
	stored, err := source.pruneDayRecords(from, today)
	if err != nil {
		return err
	}
	return source.writeMissingDayRecords(from, today, stored)
}

// dayRecordPath returns the file of a day's record. The name includes how often the cluster's clock has been set
// back. A setback can move audit entries to other days, so the records from before it must no longer be found.
func (s Source) dayRecordPath(date time.Time) string {
	return filepath.Join(
		s.Path,
		dayRecordDir,
		fmt.Sprintf("%s.%d.sheet", date.Format(time.DateOnly), len(s.ClockSetbacks)),
	)
}

// daysWithRecord lists the days that have a stored record, the oldest first. A report without a running node uses
// none, because only audit entries can be verified.
func (s Source) daysWithRecord() (days []time.Time) {
	if s.isOfflineReport() {
		return nil
	}
	for _, path := range dayRecordFiles(s.Path) {
		name, _, _ := strings.Cut(filepath.Base(path), ".")
		if date, err := time.Parse(time.DateOnly, name); err == nil && s.dayRecordPath(date) == path {
			days = append(days, date)
		}
	}
	return days
}

func dayRecordFiles(dir string) (paths []string) {
	entries, _ := os.ReadDir(filepath.Join(dir, dayRecordDir)) // without day records, reports read the audit entries
	for _, e := range entries {
		paths = append(paths, filepath.Join(dir, dayRecordDir, e.Name()))
	}
	return paths
}

// firstWholeDayOfTrail returns the first day that the audit trail covers from midnight on.
func (s Source) firstWholeDayOfTrail() (time.Time, error) {
	// Seeking to the zero time sets run.From to the earliest time that the audit trail covers.
	run := &reportRun{source: s}
	if err := run.seek(time.Time{}); err != nil {
		return time.Time{}, err
	}
	return run.From.Add(calc.Day - time.Nanosecond).Truncate(calc.Day), nil // rounded up to midnight
}

// pruneDayRecords keeps the records of the days in [from, today), and deletes all other files. stored is true for the
// paths that remain.
func (s Source) pruneDayRecords(from, today time.Time) (stored map[string]bool, err error) {
	stored = map[string]bool{}
	for _, date := range s.daysWithRecord() {
		stored[s.dayRecordPath(date)] = !date.Before(from) && date.Before(today)
	}
	for _, path := range dayRecordFiles(s.Path) {
		if stored[path] {
			continue
		}
		if err := os.Remove(path); err != nil {
			return nil, err
		}
	}
	return stored, nil
}

// writeMissingDayRecords reads the audit entries, and writes a record for each day in [from, today) that has none.
func (s Source) writeMissingDayRecords(from, today time.Time, stored map[string]bool) error {
	firstMissing := from
	for stored[s.dayRecordPath(firstMissing)] {
		firstMissing = firstMissing.Add(calc.Day)
	}
	if !firstMissing.Before(today) {
		return nil
	}
	if err := os.MkdirAll(filepath.Join(s.Path, dayRecordDir), 0o700); err != nil {
		return err
	}
	question := Question{Span: core.Span{From: firstMissing}}
	run := &reportRun{source: s, question: question, visiblePools: map[string]bool{}}
	builder, err := run.newDayBuilder(func(record *dayrecord.Record) error {
		isWholeDay := !record.Date.Before(run.From) && record.Date.Before(today)
		if !isWholeDay || stored[s.dayRecordPath(record.Date)] {
			return nil
		}
		return record.Write(s.dayRecordPath(record.Date))
	})
	if err != nil {
		return err
	}
	return builder.readNewEntries()
}
