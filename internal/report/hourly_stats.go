package report

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditindex"
	"github.com/licet/licet/internal/audit/fold"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/stats"
)

const (
	// maxCachedLevels is the capacity of HourlyStats.levelCache: two levels for each day of a year. A level of up to
	// maxLevelBytes is always cached, which takes 100 MB at most.
	maxCachedLevels, maxLevelBytes = 2 * 370, 135_000
	// A larger level is cached only for hosted customers, who all read their few series from the same levels, and only
	// while the whole cache is below maxHostedBytes.
	maxHostedBytes = 250_000_000
)

// readDay returns the series that pass keep and belong to customerPools, from some levels of a stored day. h may be
// nil, and nothing is then cached.
func (h *HourlyStats) readDay(
	dir string, date time.Time, levels stats.Level, customerPools core.CustomerPools, keep func(*stats.Label) bool,
) (*stats.StoredDay, error) {
	info, err := os.Stat(stats.DayPath(dir, date))
	if err != nil {
		return nil, err
	}
	result := new(stats.StoredDay)
	hosted := customerPools != nil
	for level := range levels.All {
		version := levelKey{dir, date.Unix(), info.ModTime().UnixNano(), info.Size(), level}
		unpacked, err := h.readCached(version, hosted, hosted || levels&stats.WithSteps != 0)
		if err != nil {
			return nil, err
		}
		result.DayHeader = unpacked.DayHeader
		series := stats.CustomerSeries(customerPools, unpacked.Series)
		for i := range series {
			if keep(&series[i].Label) {
				result.Series = append(result.Series, series[i])
			}
		}
	}
	return result, nil
}

// levelKey identifies a level in one version of a day's file.
type levelKey struct {
	dir                  string
	date, modified, size int64
	level                stats.Level
}

// readCached reads a level through the cache, because a product's page in the console reads each day four times.
func (h *HourlyStats) readCached(key levelKey, hosted, withSteps bool) (*stats.StoredDay, error) {
	if h != nil {
		if stored, cached := h.levelCache.Get(key); cached && (stored.WithSteps || !withSteps) {
			return stored, nil
		}
	}
	stored, err := stats.ReadLevel(key.dir, time.Unix(key.date, 0), key.level, withSteps)
	if err != nil || h == nil {
		return stored, err
	}
	// Skip a large level instead of making room for it. Reports read the days in order, so making room would evict the
	// very day with which the next report begins.
	if stored.Bytes <= maxLevelBytes || (hosted && h.cachedBytes.Load()+stored.Bytes <= maxHostedBytes) {
		h.levelCache.Remove(key) // it may be there without steps
		if known, _ := h.levelCache.ContainsOrAdd(key, stored); !known {
			h.cachedBytes.Add(stored.Bytes)
		}
	}
	return stored, nil
}

const (
	// maxSilence is the longest time without audit entries that gets statistics. A clock that jumps years ahead must
	// not fill the directory with empty days.
	maxSilence = 35 * core.Day
	// MaxDays is how many days of statistics a node keeps: five years with two leap days, and room for one such jump.
	MaxDays = 5*365 + 2 + int(maxSilence/core.Day)
	// maxEntriesBehind is how many audit entries a cache may be behind for a report to update and use it.
	maxEntriesBehind = 20_000
)

// HourlyStats follows a node's audit trail, and stores its hourly statistics in one file for each day. It also holds
// the caches that the node's reports share. Everything in memory can be rebuilt from the files. It is safe for
// concurrent use.
type HourlyStats struct {
	// Outcomes caches decoded outcomes. It may be set before the first update.
	Outcomes *fold.OutcomeCache
	// Index speeds up the search for renames. It may be set before the first report.
	Index *auditindex.Index

	dir                               string
	lastCountedSeq, neededSnapshotSeq atomic.Uint64

	// The caches that reports share.
	currentDays atomic.Pointer[currentDays]
	levelCache  *lru.Cache[levelKey, *stats.StoredDay]
	cachedBytes atomic.Int64
	periodCache atomic.Pointer[lru.Cache[periodKey, *cachedPeriod]]
	renames     atomic.Pointer[renameLog]

	firstEntryCache auditdir.FirstEntryCache
	coverageByDay   map[levelKey]dayCoverage
	fetchingBefore  atomic.Pointer[time.Time]

	mu sync.Mutex
	// run reads the audit trail. It is nil before the first update and after an error.
	run          *reportRun
	aggregator   *stats.Aggregator
	recent       *stats.RecentChanges
	today        *stats.DayWriter
	todayUnsaved bool
	// setbackSeq is the newestSetbackSeq at the time when run started. Another setback makes the run start again.
	setbackSeq uint64
}

// NewHourlyStats returns the statistics of the audit trail in a directory.
func NewHourlyStats(dir string) *HourlyStats {
	h := &HourlyStats{dir: dir}
	onEvict := func(_ levelKey, evicted *stats.StoredDay) { h.cachedBytes.Add(-evicted.Bytes) }
	h.levelCache, _ = lru.NewWithEvict(maxCachedLevels, onEvict) // it fails only for sizes below one
	h.ClearCaches()
	return h
}

// NeededSnapshot returns the number of an audit entry if reports need a seat snapshot at or after that entry.
func (h *HourlyStats) NeededSnapshot() uint64 { return h.neededSnapshotSeq.Load() }

// Update counts the audit entries up to last, and stores the hours that are complete. setbacks must include all clock
// setbacks up to that entry. view may be nil; it saves reading recent entries from the files. pauseOrStop is called
// regularly, and can pause the work or stop it with an error.
func (h *HourlyStats) Update(view *fsm.View, last uint64, setbacks base.ClockSetbacks, pauseOrStop func() error) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if last <= h.lastCountedSeq.Load() {
		return nil
	}
	source := Source{
		Path:          h.dir,
		LastSeq:       last,
		ClockSetbacks: setbacks,
		OnProgress:    func(int) error { return pauseOrStop() },
	}
	var err error
	if h.run == nil || h.setbackSeq != newestSetbackSeq(setbacks) {
		err = h.startRun(source)
	}
	if err == nil && h.run != nil {
		err = h.readNewEntries(source, view)
	}
	if err != nil {
		h.stopRun()
		return fmt.Errorf("hourly statistics: %w", err)
	}
	return nil
}

// readNewEntries stops before an audit entry that needs a seat snapshot which doesn't exist yet.
func (h *HourlyStats) readNewEntries(source Source, view *fsm.View) error {
	run := h.run
	snapshotsListed := false
	run.source = source
	var failure error
	err := auditdir.WalkWithView(h.dir, view, h.lastCountedSeq.Load(), func(entry *trail.Write) bool {
		if entry.Seq > source.LastSeq {
			return false
		}
		// After a gap or a restored backup, only a snapshot can say which seats are in use.
		if seq := run.neededSnapshotSeq(entry); seq > 0 {
			if !snapshotsListed {
				run.listSnapshots()
				snapshotsListed = true
			}
			if run.firstSnapshotFrom(seq) == nil {
				h.neededSnapshotSeq.Store(seq)
				return false
			}
		}
		entry = auditdir.WithCorrectedTime(entry, source.ClockSetbacks)
		failure = run.applyEntry(entry)
		if failure == nil {
			h.advance(core.TimeFromMs(entry.WallMs))
			h.lastCountedSeq.Store(entry.Seq)
		}
		failure = cmp.Or(failure, h.aggregator.Err)
		return failure == nil && entry.Seq < source.LastSeq
	})
	if err := cmp.Or(failure, err); err != nil {
		return err
	}
	run.ledger.FlushPendingChange()
	run.ledger.TrySwitchToTotals(view)
	return h.saveToday()
}

func (h *HourlyStats) advance(to time.Time) {
	h.aggregator.SkipSilence(to, maxSilence)
	h.aggregator.AdvanceTo(to.UnixMilli())
	h.recent.LastEntryAt = core.Later(h.recent.LastEntryAt, to)
}

// recentChangesOf returns the recent changes of one pool, or of all if pool is empty, at least up to the source's last
// audit entry. It returns nil if the statistics are too far behind. h may be nil.
func (h *HourlyStats) recentChangesOf(source Source, pool string) *stats.RecentChanges {
	if h == nil || source.LastSeq > h.lastCountedSeq.Load()+maxEntriesBehind {
		return nil
	}
	err := h.Update(source.stateOfAllCustomers(), source.LastSeq, source.ClockSetbacks, func() error { return nil })
	if err != nil {
		return nil // the node's upkeep logs the error
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.run == nil || h.lastCountedSeq.Load() < source.LastSeq {
		return nil
	}
	recent := h.recent.CopyFor(pool, source.customerPools)
	recent.Remarks = slices.Clone(h.run.remarks)
	return recent
}

func (h *HourlyStats) addHour(hour *stats.Hour) {
	h.switchDay(hour.From.Truncate(time.Hour))
	h.today.Add(hour)
}

func (h *HourlyStats) switchDay(hour time.Time) {
	if !hour.Truncate(core.Day).Equal(h.today.From.Truncate(core.Day)) {
		// The aggregator calls this function, so an error is stored there for readNewEntries to find.
		h.aggregator.Err = cmp.Or(h.aggregator.Err, h.saveToday())
		h.today = &stats.DayWriter{From: core.Later(hour, h.run.From)}
	}
}

func (h *HourlyStats) finishHour(end time.Time) error {
	h.switchDay(end.Add(-time.Hour)) // addHour may have had nothing to add
	h.today.To = end
	h.todayUnsaved = true
	for _, remark := range h.run.remarks {
		sameText := func(other core.Remark) bool { return remark.Text == other.Text }
		if remark.Overlaps(h.today.From, end) && !slices.ContainsFunc(h.today.Remarks, sameText) {
			h.today.Remarks = append(h.today.Remarks, remark)
		}
	}
	// The run goes on indefinitely, so free what it no longer needs.
	recentFrom := end.Add(-stats.RecentPeriod)
	h.recent.CollapseBefore(recentFrom)
	h.run.remarks = slices.DeleteFunc(h.run.remarks, func(r core.Remark) bool { return r.To.Before(recentFrom) })
	h.run.gaps = nil
	h.run.ledger.ForgetDeletedPools()
	return cmp.Or(h.aggregator.Err, h.run.source.OnProgress(0))
}

func (h *HourlyStats) saveToday() error {
	if !h.todayUnsaved {
		return nil
	}
	h.today.LastSetbackSeq = h.setbackSeq // loadNewestDay applies only later setbacks
	h.todayUnsaved = false
	err := h.today.Write(h.dir)
	days := stats.StoredDays(h.dir)
	for _, date := range days[:max(0, len(days)-MaxDays)] {
		err = errors.Join(err, os.Remove(stats.DayPath(h.dir, date)))
	}
	return err
}

// loadNewestDay loads the newest day's file into h.today, without the hours that a setback of the clock has undone.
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
		stored, err := h.readDay(h.dir, date, stats.AllLevels|stats.WithSteps, nil, allSeries)
		if err != nil {
			continue // the day is counted again if its audit entries are still there
		}
		// If the clock was set back after the file was written, the file is valid only up to the time that was set.
		end := core.TimeFromMs(setbacks.CorrectedMs(stored.LastSetbackSeq, stored.To.UnixMilli())).Truncate(time.Hour)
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

// startRun starts a run that continues where the stored statistics end. It begins at a seat snapshot or at the
// cluster's first entry. If it has neither, it asks for a snapshot, and leaves h.run nil.
func (h *HourlyStats) startRun(source Source) error {
	h.stopRun()
	h.setbackSeq = newestSetbackSeq(source.ClockSetbacks)
	if err := h.loadNewestDay(source.ClockSetbacks); err != nil {
		return err
	}
	storedUntil := h.today.To
	run := source.runFor(core.Span{})
	// Go back two hours, so that h.recent amply covers a report of the last hour.
	if err := run.seek(storedUntil.Add(-2 * time.Hour)); core.IsNoEntries(err) {
		return nil
	} else if err != nil {
		return err
	}
	hasSnapshot := run.pendingSnapshot != nil
	startsAtFirstEntry := run.startAfterSeq == 0
	if !hasSnapshot && !startsAtFirstEntry {
		// The oldest entries are gone, so only a snapshot can say which seats were in use. Ask the node to take one.
		h.neededSnapshotSeq.Store(run.startAfterSeq)
		return nil
	}
	h.recent = stats.NewRecentChanges(run.From, !hasSnapshot)
	if hasSnapshot {
		h.recent.From = core.TimeFromMs(run.pendingSnapshot.WallMs).Add(time.Millisecond)
	}
	if !storedUntil.IsZero() {
		// The files cover the time before, so seek's remarks don't apply. Only lost later entries are a gap.
		run.remarks = nil
		if run.From.After(storedUntil) && !startsAtFirstEntry {
			run.addGapf(storedUntil, run.From,
				"this node has no rows from %s to %s; the report leaves that time out. Another node may have them",
				humanize.FormatTime(storedUntil), humanize.FormatTime(run.From))
		}
	}
	h.aggregator = &stats.Aggregator{
		From:      storedUntil,
		Levels:    stats.AllLevels,
		VisitHour: h.addHour,
		AfterHour: h.finishHour,
	}
	run.ledger = events.NewLedger(func(event *events.Event) {
		if events.OmitsMembers(event.Group) {
			h.neededSnapshotSeq.Store(run.ledger.LastSeq)
		}
		if change, ok := stats.ChangeOf(event); ok {
			h.advance(event.At)
			h.aggregator.AddChange(&change)
			h.recent.Add(&change)
		}
	})
	h.run = run
	run.ledger.OutcomeCache = h.Outcomes
	h.lastCountedSeq.Store(run.startAfterSeq)
	return run.loadDueSnapshot(run.startAfterSeq)
}

func newestSetbackSeq(list base.ClockSetbacks) uint64 {
	if len(list) == 0 {
		return 0
	}
	return list[len(list)-1].Row
}
