package report

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"
	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/dayrecord"
	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/stats"
)

const (
	// maxCachedSpan is the longest period whose records are cached together.
	maxCachedSpan    = 2 * core.Day
	maxCachedPeriods = 16
	// A report tries lockAttempts times to lock currentDays, and waits for lockWait each time.
	lockAttempts, lockWait = 300, 100 * time.Millisecond
)

// ClearCaches empties the caches that reports share. Erasing a person requires that, because day records have names.
func (h *HourlyStats) ClearCaches() {
	cache, _ := lru.New[periodKey, *cachedPeriod](maxCachedPeriods) // it fails only for sizes below one
	// A report that is still running adds to the old cache, so erased names don't come back.
	h.periodCache.Store(cache)
	h.currentDays.Store(nil)
	h.renames.Store(new(renameLog))
	h.levelCache.Purge()
}

// periodKey identifies a past period for which no stored record can be used: the first day of the audit trail, a day
// with a gap, or a part of a day. Many reports ask for the same periods.
type periodKey struct {
	fromMs, toMs int64
	// setbackCount is how often the cluster's clock has been set back, which changes the times of earlier entries.
	setbackCount int
}

type cachedPeriod struct {
	records []*dayrecord.Record
	remarks []core.Remark
	until   time.Time
}

// canCache reports whether the records of a period should be built once for all reports.
func (r *dayReader) canCache(from, to time.Time) bool {
	return r.source.Stats != nil && r.source.State != nil &&
		from.Before(to) && to.Sub(from) <= maxCachedSpan && to.Before(r.source.State.Clock().Wall())
}

// sharedDayRecords returns the day records of a run's period, for the pools of all customers. It builds them only
// once. It also sets the run's remarks and Until, as if the run had read the entries itself.
func (h *HourlyStats) sharedDayRecords(run *reportRun) ([]*dayrecord.Record, error) {
	cache := h.periodCache.Load()
	key := periodKey{run.question.From.UnixMilli(), run.question.To.UnixMilli(), len(run.source.ClockSetbacks)}
	cached, known := cache.Get(key)
	if !known {
		span := core.Span{From: run.question.From, To: run.question.To}
		sharedRun := run.source.unrestricted(run.reportProgress).runFor(span)
		list, err := sharedRun.buildDayRecords(nil)
		if err != nil {
			return nil, err
		}
		cached = &cachedPeriod{list, sharedRun.remarks, sharedRun.Until}
		cache.Add(key, cached)
	}
	run.remarks = cached.remarks
	run.Until = cached.until
	return cached.records, nil
}

// unrestricted returns the source without anything that depends on the user, for results that all users share.
func (s Source) unrestricted(pauseOrStop func() error) Source {
	return Source{
		Path: s.Path, LastSeq: s.LastSeq, Now: s.Now, ClockSetbacks: s.ClockSetbacks, Stats: s.Stats,
		State: s.stateOfAllCustomers(), OnProgress: func(int) error { return pauseOrStop() },
	}
}

// WarmCaches fills the caches that all hosted customers share, so that the first customer needn't wait for that.
// It does so by running the reports of a customer without pools. source is as for UpdateToday.
func (h *HourlyStats) WarmCaches(source Source, view *fsm.View) {
	const noSuchCustomer = "\x00"
	source.Stats = h
	source.State = view.ForCustomer(noSuchCustomer)
	source.MaySeePool = func(*fsmpb.Pool, time.Time) bool { return false }
	for _, q := range []Question{
		{Kind: "usage", SplitBy: stats.ByPool},
		{Kind: "usage", SplitBy: stats.ByPoolProduct},
		{Kind: "denials"},
	} {
		q.From = core.YearBefore(source.Now)
		_, _ = source.Answer(q) // a customer's report will return the same error
	}
}

// currentDays caches the records of the last day or two, which are not stored yet. Each report continues where the
// previous one stopped, so that a node reads today's audit entries only once.
type currentDays struct {
	from time.Time
	// setbackCount is as in periodKey, so another setback invalidates the cache.
	setbackCount int
	// semaphore guards the fields below. Unlike with a mutex, a wait for it can time out.
	semaphore chan struct{}
	// builder is nil before the first update and after a failed one.
	builder          *dayBuilder
	lastUpdateFailed bool
}

func newCurrentDays(from time.Time, source Source) *currentDays {
	return &currentDays{from: from, setbackCount: len(source.ClockSetbacks), semaphore: make(chan struct{}, 1)}
}

// addCurrentDays gives a reader the cached records from a time until now, and reports whether it could. h may be nil.
func (h *HourlyStats) addCurrentDays(reader *dayReader, from time.Time) bool {
	if h == nil || !reader.canUseCurrentDays(from) {
		return false
	}
	current := h.currentDays.Load()
	if current == nil || !current.from.Equal(from) || current.setbackCount != len(reader.source.ClockSetbacks) {
		current = newCurrentDays(from, reader.source)
		h.currentDays.Store(current)
	}
	if !current.tryLock(lockAttempts, reader.reportProgress) {
		return false
	}
	defer current.unlock()
	if !current.update(reader.source.unrestricted(reader.reportProgress)) {
		return false
	}
	builder := current.builder
	reader.records = append(reader.records, builder.finishedDays...)
	reader.records = append(reader.records, builder.buildRecord(builder.Until, reader))
	reader.Until = builder.Until
	// Count the newly read entries for this report alone, and keep no reference to the report in the cache.
	reader.Rows += builder.Rows
	builder.Rows = 0
	builder.source = Source{}
	return true
}

// canUseCurrentDays reports whether the records from a time until now can be cached. The time must be recent, and be
// midnight or the time at which the cluster was created.
func (r *dayReader) canUseCurrentDays(from time.Time) bool {
	isRecent := !from.After(r.source.Now) && r.source.Now.Sub(from) <= maxCachedSpan
	return isRecent && (from.Equal(from.Truncate(core.Day)) || from.Equal(r.clusterCreated))
}

// UpdateToday adds the new audit entries to today's record. Otherwise a hosted customer's report would first have to
// read what all customers have done since the last report. The audit files must have all entries up to source.LastSeq,
// and source.Now must be that entry's time.
func (h *HourlyStats) UpdateToday(source Source) {
	h.currentDays.CompareAndSwap(nil, newCurrentDays(source.Now.UTC().Truncate(core.Day), source))
	current := h.currentDays.Load()
	if current == nil {
		return // ClearCaches has run in between
	}
	// The next report replaces an outdated cache.
	isOutdated := current.setbackCount != len(source.ClockSetbacks) || source.Now.Sub(current.from) > maxCachedSpan
	if isOutdated || !current.tryLock(0, nil) {
		return
	}
	defer current.unlock()
	isBehind := current.builder == nil || current.builder.ledger.LastSeq < source.LastSeq
	// After a failure, the next report tries again and reports the error.
	if isBehind && !current.lastUpdateFailed && current.update(source) {
		current.builder.Rows = 0 // these entries were read for no report
	}
}

// update reads the new audit entries. It returns false after an error, or if the history has a flaw such as a gap. The
// report then reads the entries itself, and reports the problem.
func (c *currentDays) update(source Source) bool {
	if c.builder == nil {
		c.builder = &dayBuilder{reportRun: source.runFor(core.Span{From: c.from})}
	} else if source.LastSeq <= c.builder.ledger.LastSeq+maxEntriesBehind {
		// Only a few entries are new. Read them all even if this report is cancelled, because an error discards the
		// builder, and the next report would have to read the whole day.
		source.OnProgress = func(int) error { return nil }
	}
	c.builder.source = source
	c.lastUpdateFailed = c.builder.readNewEntries() != nil || len(c.builder.remarks) > 0
	if c.lastUpdateFailed {
		c.builder = nil
	}
	return !c.lastUpdateFailed
}

// tryLock waits for the lock up to the given number of times, and stops early if pauseOrStop fails. It doesn't wait for
// ever, because the report that has the lock may be blocked by a slow client.
func (c *currentDays) tryLock(waits int, pauseOrStop func() error) bool {
	for ; waits > 0 && pauseOrStop() == nil; waits-- {
		select {
		case c.semaphore <- struct{}{}:
			return true
		case <-time.After(lockWait):
		}
	}
	select {
	case c.semaphore <- struct{}{}:
		return true
	default:
		return false
	}
}

func (c *currentDays) unlock() { <-c.semaphore }

const (
	// dayRecordDir is the subdirectory with the records. An older release wrote files in another format there. Each
	// version deletes the files that it can't read, so that no names stay behind.
	dayRecordDir = "seat-hours"
	// maxDayRecords bounds the files, also when a wrong clock jumps by years.
	maxDayRecords = 5 * 366
)

// UpdateDayRecords stores a record for each whole day that has none yet, and deletes the records whose audit entries
// are gone, because they contain names. The files must have all entries up to source.LastSeq, and source.Now is that
// entry's time. It must not run at the same time as EraseDayRecords or audit.Erase.
func UpdateDayRecords(source Source) error {
	today := source.Now.UTC().Truncate(core.Day)
	trailStart, _, err := source.trailStart(time.Time{})
	if core.IsNoEntries(err) {
		return nil
	}
	if err != nil {
		return err
	}
	from := core.Later(core.CeilDay(trailStart), today.Add(-maxDayRecords*core.Day))
	// Keep the records of the days in [from, today), and delete all other files.
	stored := map[string]bool{}
	for _, date := range source.daysWithRecord() {
		stored[source.dayRecordPath(date)] = !date.Before(from) && date.Before(today)
	}
	for _, path := range dayRecordFiles(source.Path) {
		if stored[path] {
			continue
		}
		if err := os.Remove(path); err != nil {
			return err
		}
	}
	return source.writeMissingDayRecords(from, today, stored)
}

// dayRecordPath returns the file of a day's record. The name includes how often the cluster's clock has been set
// back. A setback can move audit entries to other days, so the records from before it must no longer be found.
// Nor must the .sheet files of releases up to 0.8.0, whose groups can be wrong after an erasure or a rename.
func (s Source) dayRecordPath(date time.Time) string {
	name := fmt.Sprintf("%s.%d.day", date.Format(time.DateOnly), len(s.ClockSetbacks))
	return filepath.Join(s.Path, dayRecordDir, name)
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

func (s Source) writeMissingDayRecords(from, today time.Time, stored map[string]bool) error {
	firstMissing := from
	for stored[s.dayRecordPath(firstMissing)] {
		firstMissing = firstMissing.Add(core.Day)
	}
	if !firstMissing.Before(today) {
		return nil
	}
	if err := os.MkdirAll(filepath.Join(s.Path, dayRecordDir), 0o700); err != nil {
		return err
	}
	builder := &dayBuilder{reportRun: s.runFor(core.Span{From: firstMissing})}
	builder.onDayFinished = func(record *dayrecord.Record) error {
		isWholeDay := !record.Date.Before(builder.From) && record.Date.Before(today)
		if !isWholeDay || stored[s.dayRecordPath(record.Date)] {
			return nil
		}
		return record.Write(s.dayRecordPath(record.Date))
	}
	return builder.readNewEntries()
}

// EraseDayRecords removes the names of forgotten users from the day records (rule R4), and deletes the records that
// start before a time (rule R3). dir is the audit directory. pauseOrStop is called between steps; it may pause, and its
// error ends the work.
func EraseDayRecords(dir string, eraser *trail.Eraser, beforeMs int64, pauseOrStop func() error) error {
	for _, path := range dayRecordFiles(dir) {
		if err := cmp.Or(eraseDayRecord(path, eraser, beforeMs, pauseOrStop), pauseOrStop()); err != nil {
			return err
		}
	}
	return nil
}

// eraseDayRecord rewrites one file, or deletes it if it is too old, is damaged, or can't be erased with certainty.
func eraseDayRecord(path string, eraser *trail.Eraser, beforeMs int64, pauseOrStop func() error) error {
	allPages := func(_, _ []byte, _ int) bool { return true }
	record, err := dayrecord.Open(path, new([]byte), dayrecord.GroupMask(nil), allPages)
	if err != nil {
		return os.Remove(path)
	}
	defer record.Close()
	if record.Date.UnixMilli() < beforeMs {
		return os.Remove(path)
	}
	if record.StartsAfterSeq >= eraser.Last() {
		return nil // nobody has been forgotten since the day began
	}
	changed := false
	for key, page := range record.Pages {
		erase, customerKnown := eraser.ForPool(key.Pool, record.StartsAfterSeq)
		encoded, readErr := record.ReadPage(key, nil)
		var erased []byte
		hadName := false
		err := new(dayrecord.Decoder).Decode(encoded, record.Date, func(event *events.Event) {
			// erase changes the message, and reports whether it had a forgotten name.
			renamed := eraseReservationName(event, erase)
			if erase(event.Checkout) || erase(event.Definition) || renamed {
				hadName = true
				changed = true
			}
			erased = dayrecord.AppendEvent(erased, record.Date, event)
		})
		// If the pool's customer is unknown, the name might belong to a namesake at another customer.
		if cmp.Or(readErr, err) != nil || hadName && !customerKnown {
			return os.Remove(path)
		}
		page.Compressed = dayrecord.Compress(erased)
		record.Pages[key] = page
		if err := pauseOrStop(); err != nil {
			return err
		}
	}
	if !changed {
		return nil
	}
	return record.Write(path)
}

// eraseReservationName handles the seat time of a reservation, which has the reservation's name in place of a group.
func eraseReservationName(event *events.Event, erase func(proto.Message) bool) (changed bool) {
	if event.Kind != events.SeatsReserved && event.Kind != events.ReservationUsed {
		return false
	}
	for i, name := range event.Checkout.VouchedGroups {
		reservation := &fsmpb.Reservation{Name: name}
		changed = erase(reservation) || changed
		event.Checkout.VouchedGroups[i] = reservation.Name
	}
	return changed
}
