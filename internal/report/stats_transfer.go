package report

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/licet/licet/internal/atomicfile"
	"github.com/licet/licet/internal/audit/auditfile"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/stats"
)

// This file lets a node take over statistics from another node or a backup, and count the audit entries that it has
// got late. A set of times is in Unix milliseconds.

// Millis returns the times from one moment up to, but without, another.
func Millis(from, to time.Time) auditfile.Ranges {
	return auditfile.Union(auditfile.Gap{From: uint64(max(from.UnixMilli(), 1)), To: uint64(max(to.UnixMilli()-1, 0))})
}

// DayCoverage returns the times that a day's file covers, and where the file ends. It unpacks all levels if
// thorough is set, and so finds any damage.
func DayCoverage(dir string, date time.Time, thorough bool) (covered auditfile.Ranges, end time.Time, err error) {
	levels := stats.PerSite // the smallest
	if thorough {
		levels = stats.AllLevels | stats.WithSteps
	}
	day, err := (*HourlyStats)(nil).readDay(dir, date, levels, nil, func(*stats.Label) bool { return false })
	if err != nil {
		return nil, end, err
	}
	covered = Millis(day.From, day.To)
	for _, remark := range day.Remarks {
		if remark.IsGap {
			covered = covered.Without(Millis(remark.From, remark.To))
		}
	}
	return covered, day.To, nil
}

// Coverage returns the times that the node's files of statistics cover, and where the newest ends. A damaged file
// covers nothing. Calls must not overlap.
func (h *HourlyStats) Coverage() (covered auditfile.Ranges, end time.Time) {
	var all []auditfile.Gap
	known := map[levelKey]dayCoverage{}
	for _, date := range stats.StoredDays(h.dir) {
		info, err := os.Stat(stats.DayPath(h.dir, date))
		if err != nil {
			continue
		}
		key := levelKey{date: date.Unix(), modified: info.ModTime().UnixNano(), size: info.Size()}
		day, isKnown := h.coverageByDay[key]
		if !isKnown {
			day.covered, day.end, _ = DayCoverage(h.dir, date, false) // another node's file then replaces it
		}
		known[key] = day
		all = append(all, day.covered...)
		end = core.Later(end, day.end)
	}
	h.coverageByDay = known
	return auditfile.Union(all...), end
}

type dayCoverage struct {
	covered auditfile.Ranges
	end     time.Time
}

// AddDay moves a day's file here from another directory on the same disk.
func (h *HourlyStats) AddDay(fromDir string, date time.Time) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.today == nil || !date.Add(core.Day).Before(h.today.From) {
		h.stopRun()
	}
	path := stats.DayPath(h.dir, date)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	return atomicfile.RenameDurably(stats.DayPath(fromDir, date), path)
}

// stopRun makes the next update continue from the files.
func (h *HourlyStats) stopRun() {
	h.run = nil
	h.todayUnsaved = false
	h.lastCountedSeq.Store(0)
}

// Recount is for audit entries that have arrived late. It deletes the day records from one day on, and the statistics
// from another, as far as the audit entries can replace them. The next updates then build both again.
func (h *HourlyStats) Recount(source Source, recordsFrom, statisticsFrom time.Time) error {
	start, isWhole, err := source.trailStart(time.Time{})
	if err != nil {
		return err
	}
	if !isWhole {
		statisticsFrom = core.Later(statisticsFrom, core.CeilDay(start))
	}
	for _, date := range source.daysWithRecord() {
		if date.Add(core.Day).After(recordsFrom) {
			err = errors.Join(err, os.Remove(source.dayRecordPath(date)))
		}
	}
	return errors.Join(err, h.DeleteFrom(statisticsFrom))
}

// DeleteFrom deletes the statistics from the day of a time on.
func (h *HourlyStats) DeleteFrom(from time.Time) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	defer h.ClearCaches()
	h.stopRun()
	days := stats.StoredDays(h.dir)
	// The newest goes first, because counting continues after the newest that is left.
	for i := len(days) - 1; i >= 0 && days[i].Add(core.Day).After(from); i-- {
		if err := os.Remove(stats.DayPath(h.dir, days[i])); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// SetFetching makes reports say that history from before a time is still on its way. The zero time ends that.
func (h *HourlyStats) SetFetching(before time.Time) { h.fetchingBefore.Store(&before) }

// fetchingNote returns a note if history after a time is still on its way, and otherwise "".
func (s Source) fetchingNote(from time.Time) string {
	if s.Stats == nil {
		return ""
	}
	before := s.Stats.fetchingBefore.Load()
	if before == nil || !from.Before(*before) {
		return ""
	}
	return "this node lacks some history from before " + humanize.FormatTime(*before) +
		", and is fetching it; ask again later, or ask another node"
}
