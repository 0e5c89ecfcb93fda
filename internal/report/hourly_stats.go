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
	"github.com/licet/licet/internal/audit/fold"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/stats"
)

// This part caches the unpacked files of hourly statistics. Each day's file has several levels, such as by pool and by
// site. With 30 pools, the level "by pool" has 30 series of hours. One entry of the cache is one level of one day.
//
// Small levels are always cached. A large one is cached only for the report of a hosted customer, one of many on a
// vendor's cluster, because all these customers read their few series from the same large levels.

const (
	// maxCachedLevels is the capacity of h.levelCache, an LRU cache: two levels for each day of a year. A level is
	// small if it has at most maxSeriesPerLevel series. A cache full of small levels takes 100 MB at most.
	maxCachedLevels, maxSeriesPerLevel = 2 * 370, 400
	// maxHostedSeries is the number of series in the whole cache (250 MB) beyond which no large level is added.
	maxHostedSeries = 750_000
)

// readDay returns the series that pass keep, from some levels of a stored day. customerPools is nil unless a hosted
// customer asks, who gets only the series of those pools. h may be nil, and nothing is then cached.
func (h *HourlyStats) readDay(
	dir string, date time.Time, levels stats.Level, customerPools core.CustomerPools, keep func(*stats.Label) bool,
) (*stats.StoredDay, error) {
	info, err := os.Stat(stats.DayPath(dir, date))
	if err != nil {
		return nil, err
	}
	result := new(stats.StoredDay)
	for level := range levels.All {
		version := levelKey{dir, date.Unix(), info.ModTime().UnixNano(), info.Size(), level}
		unpacked, err := h.readCached(version, customerPools != nil)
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
func (h *HourlyStats) readCached(key levelKey, hosted bool) (*stats.StoredDay, error) {
	if h == nil {
		return key.read()
	}
	if stored, cached := h.levelCache.Get(key); cached {
		return stored, nil
	}
	stored, err := key.read()
	if err != nil {
		return stored, err
	}
	// At maxHostedSeries, skip a large level instead of making room for it. Reports read the days in order, so making
	// room would evict the very day with which the next report begins.
	hasRoom := h.cachedSeriesCount.Load()+int64(len(stored.Series)) <= maxHostedSeries
	isSmall := len(stored.Series) <= maxSeriesPerLevel
	mayCacheLarge := hosted && hasRoom
	if isSmall || mayCacheLarge {
		// At maxCachedLevels, this evicts an entry. The cache's callback then lowers cachedSeriesCount.
		if known, _ := h.levelCache.ContainsOrAdd(key, stored); !known {
			h.cachedSeriesCount.Add(int64(len(stored.Series)))
		}
	}
	return stored, nil
}

func (k levelKey) read() (*stats.StoredDay, error) {
	return stats.ReadLevel(k.dir, time.Unix(k.date, 0), k.level)
}

const (
	// maxSilence is the longest time without audit entries that gets statistics. A clock that jumps years ahead must
	// not fill the directory with empty days.
	maxSilence = 35 * calc.Day
	// MaxDays is how many days of statistics a node keeps: five years with two leap days, and room for one such jump.
	MaxDays = 5*365 + 2 + int(maxSilence/calc.Day)
	// maxEntriesBehind is how many audit entries a cache may be behind for a report to update and use it. A report does
	// without a cache that is further behind.
	maxEntriesBehind = 20_000
)

// HourlyStats follows a node's audit trail, and stores its hourly statistics in one file for each day. It also holds
// the caches that the node's reports share. Everything in memory can be rebuilt from the files. It is safe for
// concurrent use.
//
// Counting starts at the cluster's first audit entry, or at a seat snapshot, which has all pools, leases and tickets as
// of a later entry. From there, a reportRun reads the entries, its ledger tracks the seats and emits events, and the
// aggregator sums the events up by the hour. A setback is a correction of the cluster's clock to an earlier time.
type HourlyStats struct {
	// Outcomes caches decoded outcomes. It may be set before the first update.
	Outcomes *fold.OutcomeCache

	dir                               string
	lastCountedSeq, neededSnapshotSeq atomic.Uint64

	// The caches that reports share.
	currentDays       atomic.Pointer[currentDays]
	levelCache        *lru.Cache[levelKey, *stats.StoredDay]
	cachedSeriesCount atomic.Int64
	periodCache       atomic.Pointer[lru.Cache[periodKey, *cachedPeriod]]

	firstEntryCache auditdir.FirstEntryCache

	mu sync.Mutex
	// run reads the audit trail. It is nil before the first update and after an error.
	run        *reportRun
	aggregator *stats.Aggregator
	// recent has the latest changes of seats one by one, for reports that need more detail than whole hours.
	recent *stats.RecentChanges
	// today is the day that is being counted.
	today        *stats.DayWriter
	todayUnsaved bool
	// setbackSeq is the newestSetbackSeq at the time when run started. Another setback makes the run start again.
	setbackSeq uint64
}

// NewHourlyStats returns the statistics of the audit trail in a directory.
func NewHourlyStats(dir string) *HourlyStats {
	h := &HourlyStats{dir: dir}
	onEvict := func(_ levelKey, evicted *stats.StoredDay) { h.cachedSeriesCount.Add(-int64(len(evicted.Series))) }
	h.levelCache, _ = lru.NewWithEvict(maxCachedLevels, onEvict) // it fails only for sizes below one
	h.ClearCaches()
	return h
}

// NeededSnapshot returns the number of an audit entry if the statistics can't go on until there is a seat snapshot at
// or after that entry.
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
	if err := h.catchUp(source, view); err != nil {
		h.run = nil
		h.lastCountedSeq.Store(0)
		return fmt.Errorf("hourly statistics: %w", err)
	}
	return nil
}

// catchUp counts the source's new entries. It first starts a run if there is none, or if the clock was set back.
func (h *HourlyStats) catchUp(source Source, view *fsm.View) error {
	if h.run == nil || h.setbackSeq != newestSetbackSeq(source.ClockSetbacks) {
		if err := h.startRun(source); err != nil {
			return err
		}
	}
	if h.run == nil {
		return nil // the run can't start yet
	}
	return h.readNewEntries(source, view)
}

// readNewEntries processes the new audit entries. It stops before an audit entry that needs a seat snapshot which
// doesn't exist yet.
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
			h.advance(calc.TimeFromMs(entry.WallMs))
			h.lastCountedSeq.Store(entry.Seq)
		}
		failure = cmp.Or(failure, h.aggregator.Err)
		return failure == nil && entry.Seq < source.LastSeq
	})
	if err := cmp.Or(failure, err); err != nil {
		return err
	}
	run.ledger.FlushPendingChange()
	if run.ledger.CanSwitchToTotals(view) {
		// The ledger has caught up. From now on it needs only the totals, and can forget the single leases.
		run.ledger.SwitchToTotals(view)
	}
	return h.saveToday()
}

// advance moves the statistics forward to a time, which completes the hours before it.
func (h *HourlyStats) advance(to time.Time) {
	h.aggregator.SkipSilence(to, maxSilence)
	h.aggregator.AdvanceTo(to.UnixMilli())
	h.recent.LastEntryAt = calc.Later(h.recent.LastEntryAt, to)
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

// This part stores a node's hourly statistics in one file for each day. The data passes through these fields:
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

// HourlyStats sums up a node's audit trail by the hour, and stores one statistics file for each day. This file resumes
// that work after a restart, an error, or a setback of the cluster's clock.
//
// A run reads the audit entries. It must know which seats are in use, so it begins either at the cluster's first entry
// or at a seat snapshot, a file with all seats as of a later entry. Suppose that the stored statistics end at 14:00
// (storedUntil). The run then begins at the last snapshot before 12:00, say at 9:30, and feeds two consumers:
//
//	h.aggregator   from 14:00   sums up the hours that are not stored yet
//	h.recent       from 9:30    keeps recent changes in memory, for reports that need more detail than hours

// startRun starts a run that continues where the stored statistics end. There are three cases:
//
//	there is a suitable snapshot             begin at the snapshot
//	there is none, but the trail is whole    begin at the cluster's first entry
//	there is none, and old entries are gone  ask for a snapshot, and leave h.run nil
//
// h.run also stays nil while the audit trail is empty.
func (h *HourlyStats) startRun(source Source) error {
	h.run = nil
	h.todayUnsaved = false
	h.setbackSeq = newestSetbackSeq(source.ClockSetbacks) // lets the caller detect a further setback
	// lastCountedSeq is the audit entry after which reading continues. It stays 0 unless a run starts.
	h.lastCountedSeq.Store(0)
	if err := h.loadNewestDay(source.ClockSetbacks); err != nil {
		return err
	}
	// loadNewestDay has put the newest stored day into h.today, so that counting continues in it.
	storedUntil := h.today.To
	run := &reportRun{source: source}
	// Go back two hours, so that h.recent amply covers a report of the last hour. seek sets:
	//
	//	run.pendingSnapshot  the snapshot of 9:30, or nil
	//	run.startAfterSeq    the last entry that is not read, because the snapshot includes it or it is gone
	//	run.From             how far back the audit trail reaches, which may be months before the snapshot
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
	// Only the first two cases are left, so a run without a snapshot sees every change since the cluster was created.
	coversWholeHistory := !hasSnapshot
	h.recent = stats.NewRecentChanges(run.From, coversWholeHistory)
	if hasSnapshot {
		// The run sees no changes up to 9:30, so h.recent is complete only after that time, and not from run.From.
		h.recent.From = calc.TimeFromMs(run.pendingSnapshot.WallMs).Add(time.Millisecond)
	}
	if hasStoredDays := !storedUntil.IsZero(); hasStoredDays {
		// Remarks tell a report's reader about missing data. Drop those from seek, because the statistics files cover
		// the time up to storedUntil. There is a gap only if the audit trail begins later, say at 16:00, and has lost
		// entries. If it still has the cluster's first entry, nothing is missing.
		run.remarks = nil
		if run.From.After(storedUntil) && !startsAtFirstEntry {
			run.addGapf(storedUntil, run.From,
				"this node has no rows from %s to %s; the report leaves that time out. Another node may have them",
				calc.FormatTime(storedUntil), calc.FormatTime(run.From))
		}
	}
	h.attachRun(run, storedUntil)
	return run.loadDueSnapshot(run.startAfterSeq) // loads run.pendingSnapshot, if there is one
}

// attachRun makes run the source of the statistics for the time after storedUntil.
func (h *HourlyStats) attachRun(run *reportRun, storedUntil time.Time) {
	h.aggregator = &stats.Aggregator{
		Span:      core.Span{From: storedUntil},
		Levels:    stats.AllLevels,
		VisitHour: h.addHour,
		AfterHour: h.finishHour,
	}
	run.ledger = events.NewLedger(func(event *events.Event) {
		if change, ok := stats.ChangeOf(event); ok {
			h.advance(event.At)
			h.aggregator.AddChange(&change)
			h.recent.Add(&change)
		}
	})
	h.run = run
	run.ledger.OutcomeCache = h.Outcomes
	h.lastCountedSeq.Store(run.startAfterSeq)
}

// newestSetbackSeq returns the number of the audit entry at which the cluster's clock was last set back, or 0.
func newestSetbackSeq(list base.ClockSetbacks) uint64 {
	if len(list) == 0 {
		return 0
	}
	return list[len(list)-1].Row
}
