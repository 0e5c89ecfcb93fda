package report

import (
	"cmp"
	"os"

	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/report/dayrecord"
	"github.com/licet/licet/internal/report/events"
)

// A day record is a file with one day's events, in compressed pages for each pool. It saves reports from reading the
// audit trail. When licet forgets a user, their name must be erased from these files too. Deleting a record is always
// safe, because it can be rebuilt from the audit trail.

// EraseDayRecords removes the names of forgotten users from the day records (rule R4), and deletes the records that
// start before a time (rule R3). dir is the audit directory. pauseOrStop is called between steps; it may pause, and its
// error ends the work.
func EraseDayRecords(dir string, eraser *trail.Eraser, beforeMs int64, pauseOrStop func() error) error {
	for _, path := range dayRecordFiles(dir) {
		eraseErr := eraseDayRecord(path, eraser, beforeMs, pauseOrStop)
		stopErr := pauseOrStop()
		if err := cmp.Or(eraseErr, stopErr); err != nil {
			return err
		}
	}
	return nil
}

// eraseDayRecord rewrites one file without the forgotten names. It deletes the file if it is too old, is damaged, or
// can't be erased with certainty.
func eraseDayRecord(path string, eraser *trail.Eraser, beforeMs int64, pauseOrStop func() error) error {
	allPages := func(_, _ []byte, _ int) bool { return true }
	allPools := dayrecord.GroupMask(nil)
	scratch := new([]byte)
	record, err := dayrecord.Open(path, scratch, allPools, allPages)
	if err != nil {
		return os.Remove(path)
	}
	defer record.Close()
	if record.Date.UnixMilli() < beforeMs {
		return os.Remove(path)
	}
	// Both are numbers of audit entries: one from before this day, and the last one that forgot a user.
	forgottenSinceDayBegan := record.StartsAfterSeq < eraser.Last()
	if !forgottenSinceDayBegan {
		return nil
	}
	changed := false
	for key, page := range record.Pages {
		erased, hadName, ok := eraseDayPage(record, key, eraser)
		if !ok {
			return os.Remove(path)
		}
		page.Compressed = dayrecord.Compress(erased)
		changed = changed || hadName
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

// eraseDayPage returns the encoded events of one page of a record without the forgotten names, and whether it had any.
// ok is false if the page is damaged. It is also false if a name was erased although the pool's customer is unknown,
// because the name might belong to a namesake at another customer, who has not been forgotten.
func eraseDayPage(record *dayrecord.Record, key dayrecord.PageKey, eraser *trail.Eraser) (
	erased []byte, hadName, ok bool,
) {
	erase, customerKnown := eraser.ForPool(key.Pool, record.StartsAfterSeq)
	encoded, err := record.ReadPage(key, nil)
	if err != nil {
		return nil, false, false
	}
	err = new(dayrecord.Decoder).Decode(encoded, record.Date, func(event *events.Event) {
		// erase changes the message, and reports whether it had a forgotten name.
		if erase(event.Checkout) || erase(event.Definition) {
			hadName = true
		}
		erased = dayrecord.AppendEvent(erased, record.Date, event)
	})
	uncertain := hadName && !customerKnown
	return erased, hadName, err == nil && !uncertain
}
