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

// This file collects the hours that the aggregator of HourlyStats completes in h.today, and stores each day in a file.
// A day also keeps its remarks, which tell a report's reader about missing data.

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

// finishHour notes that an hour is complete, and forgets what is no longer recent.
func (h *HourlyStats) finishHour(end time.Time) error {
	h.switchDay(end.Add(-time.Hour))
	h.today.To = end
	h.todayUnsaved = true
	h.copyRemarksToDay(end)
	recentFrom := end.Add(-stats.RecentPeriod)
	h.recent.CollapseBefore(recentFrom)
	h.run.remarks = slices.DeleteFunc(h.run.remarks, func(r core.Remark) bool { return r.To.Before(recentFrom) })
	h.run.gaps = nil
	h.run.ledger.ForgetDeletedPools()
	const percentDone = 0 // Update's pauseOrStop function ignores the progress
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
		stored, err := h.readDay(h.dir, date, stats.AllLevels, nil, allSeries)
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
