package report

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/stats"
)

// This file stores a node's hourly statistics in one file for each day. The data passes through these fields:
//
//	h.run         reads the audit trail; its remarks describe flaws in the history, such as missing periods (gaps)
//	h.aggregator  sums up the run's events by the hour
//	h.today       collects the hours and remarks of one day, until saveToday writes them
//
// When the run passes 10:00, the aggregator calls addHour with the statistics from 9:00 of each series, such as one
// pool's. It then calls finishHour once. Before a run starts, loadNewestDay reads back what has been counted already.

// addHour puts an hour into its day.
func (h *HourlyStats) addHour(hour *stats.Hour) {
	h.switchDay(hour.From.Truncate(time.Hour))
	h.today.Add(hour)
}

// switchDay begins a new day if the hour is not in the current one.
func (h *HourlyStats) switchDay(hour time.Time) {
	if !hour.Truncate(calc.Day).Equal(h.today.From.Truncate(calc.Day)) {
		// The aggregator calls this function, so an error is stored there for readNewEntries to find.
		h.aggregator.Err = cmp.Or(h.aggregator.Err, h.saveToday())
		h.today = &stats.DayWriter{DayHeader: stats.DayHeader{From: calc.Later(hour, h.run.From)}}
	}
}

// finishHour extends the current day to the end of an hour that is now complete.
func (h *HourlyStats) finishHour(end time.Time) error {
	h.switchDay(end.Add(-time.Hour)) // addHour may have had nothing to add
	h.today.To = end
	h.todayUnsaved = true
	h.copyRemarksToDay(end)
	// The run goes on indefinitely, so free what it no longer needs. h.recent lists single changes of seats for
	// detailed reports, and keeps only the net result of older ones. Only reports use the list of gaps.
	recentFrom := end.Add(-stats.RecentPeriod)
	h.recent.CollapseBefore(recentFrom)
	h.run.remarks = slices.DeleteFunc(h.run.remarks, func(r core.Remark) bool { return r.To.Before(recentFrom) })
	h.run.gaps = nil
	h.run.ledger.ForgetDeletedPools()
	const percentDone = 0 // nobody shows the progress; OnProgress only lets the node pause or stop the run
	return cmp.Or(h.aggregator.Err, h.run.source.OnProgress(percentDone))
}

// copyRemarksToDay adds the run's remarks about the current day up to end, unless the day has them already.
func (h *HourlyStats) copyRemarksToDay(end time.Time) {
	for _, remark := range h.run.remarks {
		sameText := func(other core.Remark) bool { return remark.Text == other.Text }
		if remark.Overlaps(h.today.From, end) && !slices.ContainsFunc(h.today.Remarks, sameText) {
			h.today.Remarks = append(h.today.Remarks, remark)
		}
	}
}

// saveToday writes the current day if it has changed, and deletes the days beyond MaxDays.
func (h *HourlyStats) saveToday() error {
	if !h.todayUnsaved {
		return nil
	}
	// A setback corrects the cluster's clock to an earlier time. Record the latest one that the file allows for, so
	// that loadNewestDay applies only later ones.
	h.today.LastSetbackSeq = h.setbackSeq
	h.todayUnsaved = false
	err := h.today.Write(h.dir)
	days := stats.StoredDays(h.dir)
	for _, date := range days[:max(0, len(days)-MaxDays)] {
		err = errors.Join(err, os.Remove(stats.DayPath(h.dir, date)))
	}
	return err
}

// loadNewestDay loads the newest day's file into h.today. If the cluster's clock was set back, it discards the hours
// after the corrected time.
func (h *HourlyStats) loadNewestDay(setbacks base.ClockSetbacks) error {
	h.today = new(stats.DayWriter)
	// Remove the temporary files of a crash. It does no harm if they can't be listed.
	unfinished, _ := filepath.Glob(filepath.Join(h.dir, stats.Directory, ".*"))
	for _, path := range unfinished {
		if err := os.Remove(path); err != nil {
			return err
		}
	}
	allSeries := func(*stats.Label) bool { return true }
	for _, date := range slices.Backward(stats.StoredDays(h.dir)) {
		stored, err := h.readDay(h.dir, date, stats.AllLevels, nil, allSeries) // nil: the pools of all customers
		if err != nil {
			continue // the day is counted again if its audit entries are still there
		}
		// If the clock was set back after the file was written, the file is valid only up to the time that was set.
		end := calc.TimeFromMs(setbacks.CorrectedMs(stored.LastSetbackSeq, stored.To.UnixMilli())).Truncate(time.Hour)
		if !end.After(stored.From) { // none of the day's hours is valid
			if err := os.Remove(stats.DayPath(h.dir, date)); err != nil {
				return err
			}
			continue
		}
		stored.VisitHours(stored.From, end, h.today.Add)
		h.today.DayHeader = stored.DayHeader
		h.today.To = end
		h.todayUnsaved = !end.Equal(stored.To)
		break
	}
	return h.saveToday()
}
