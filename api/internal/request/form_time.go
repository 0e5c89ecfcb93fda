package request

import (
	"fmt"
	"time"

	"github.com/licet/licet/fsm/signed"
)

// OptionalMillis reads an optional RFC 3339 time and returns it in Unix milliseconds, or 0 if it is absent.
func (f *Form) OptionalMillis(name string) int64 {
	if !f.Has(name) {
		return 0
	}
	return f.Time(name).UnixMilli()
}

// Time reads a required RFC 3339 time.
func (f *Form) Time(name string) (at time.Time) {
	f.Text(name, func(field, text string) (err error) {
		at, err = parseTime(field, text)
		return err
	})
	return at
}

// neverText is the expiry of a contract without an end. The command line sends it for 9999-12-31.
var neverText = signed.Never.Format(time.RFC3339)

// OptionalEndMillis is like OptionalMillis for an end time. It treats neverText like an absent field.
func (f *Form) OptionalEndMillis(name string) int64 {
	if f.Has(name) && f.Fields[name] == neverText {
		return 0
	}
	return f.OptionalMillis(name)
}

// parseTime parses an RFC 3339 time. The year must be in the range that the state can store.
func parseTime(field, text string) (time.Time, error) {
	at, err := time.Parse(time.RFC3339, text)
	if err != nil || at.Year() < 1970 || at.UTC().Year() > 9000 || at.UnixMilli() <= 0 {
		return time.Time{}, fmt.Errorf("%s: %.40q is not a time such as 2026-12-31T18:00:00Z, "+
			"with a year from 1970 to 9000", field, text)
	}
	return at.UTC(), nil
}
