package client

import (
	"errors"
	"fmt"
	"time"
)

// A user could turn the clock back to keep using an expired license. To detect that, a Verifier saves the latest time
// that it has seen. This saved time is called the mark.

// advanceClockMark returns the time to check documents against, and any problem with the clock. It first advances the
// mark to the clock and to signedAt, which is a time from a signed document, or zero.
func (v *Verifier) advanceClockMark(signedAt time.Time) (time.Time, error) {
	now := time.Now
	if v.Now != nil {
		now = v.Now
	}
	tolerance := v.Tolerance
	if tolerance == 0 {
		tolerance = DefaultTolerance
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	clockTime := now()
	if err := v.loadMark(); err != nil {
		return clockTime, err
	}
	if signedAt.After(v.latestTime) {
		v.latestTime = signedAt
	}
	var clockErr error
	if back := v.latestTime.Sub(clockTime); back > tolerance {
		clockErr = fmt.Errorf("%w: it shows %s, which is %s before the last known time, %s", ErrClockTurnedBack,
			clockTime.UTC().Format(time.RFC3339), back.Round(time.Second), v.latestTime.UTC().Format(time.RFC3339))
	}
	if clockTime.After(v.latestTime) {
		v.latestTime = clockTime
	}
	return v.latestTime, errors.Join(clockErr, v.storeMark())
}

// Trust sets the mark to a time from a trusted source, such as the cluster. It works even if that
// time is earlier or the mark is unreadable. Use it to recover from a clock that was ahead, or from
// a damaged mark.
func (v *Verifier) Trust(now time.Time) error {
	if err := v.checkRequiredFields(); err != nil {
		return err
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	v.latestTime = now
	v.storedTime = time.Time{} // forces storeMark to write
	v.markLoaded = true
	return v.storeMark()
}

func (v *Verifier) loadMark() error {
	if v.markLoaded {
		return nil
	}
	mark, err := v.Mark.Load()
	if err == nil && mark != nil {
		v.latestTime, err = decodeMark(mark)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", ErrMarkUnreadable, err)
	}
	v.storedTime = v.latestTime
	v.markLoaded = true
	return nil
}

// storeMark saves v.latestTime, unless it has advanced by less than minMarkAdvance since it was last saved.
func (v *Verifier) storeMark() error {
	if !v.storedTime.IsZero() && v.latestTime.Sub(v.storedTime) < minMarkAdvance {
		return nil
	}
	if err := v.Mark.Store(encodeMark(v.latestTime)); err != nil {
		return fmt.Errorf("%w: %w", ErrMarkNotKept, err)
	}
	v.storedTime = v.latestTime
	return nil
}
