package report

import (
	"cmp"
	"fmt"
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
	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/stats"
)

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
