package command

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/humanize"
)

// FromExamples ends the help of a flag that says where a period of history begins.
const FromExamples = "such as 2026-12-31, 2026-12, yesterday, last-month or 7d"

// ExpiryExamples ends the help of a flag that [Session.Expiry] reads.
const ExpiryExamples = "such as 30d, 2026-12-31T18:00:00Z, or 2026-12-31 for the end of that day"

// TimeFlag parses a flag as a time, a period or a duration, in the command's [Session.Calendar]. It returns zero if
// the flag is not set.
func (s *Session) TimeFlag(flag string, reading humanize.Reading) (time.Time, error) {
	if !s.IsSet(flag) {
		return time.Time{}, nil
	}
	text := s.String(flag)
	reading.Zone = s.Calendar()
	at, isRelative, err := reading.Parse(text, s.Now())
	if !isRelative || !reading.Ahead { // a time ahead is for a change, which may have to be retried
		return at, s.labelError("--"+flag, err)
	}

	if s.IsSet("request-id") {
		return at, Usagef("Write a date or a time. For a retry, take it from the message of the first attempt.",
			"%s: --%s %s can't be used with --request-id, because a retry would mean a later time",
			s.Name(), flag, humanize.ShellQuote(text))
	}
	s.relativeTimes[flag] = at
	return at, nil
}

// StartTime parses a flag as the start of a period of history. It returns zero if the flag is not set.
func (s *Session) StartTime(flag string) (time.Time, error) {
	return s.TimeFlag(flag, humanize.Reading{})
}

// EndTime parses a flag as the end of a period of history. It returns zero if the flag is not set.
func (s *Session) EndTime(flag string) (time.Time, error) {
	return s.TimeFlag(flag, humanize.Reading{End: true})
}

// Expiry parses a flag as the time when something ends. It returns zero if the flag is not set.
func (s *Session) Expiry(flag string) (time.Time, error) {
	at, err := s.TimeFlag(flag, humanize.Reading{End: true, Ahead: true})
	if _, isRelative := s.relativeTimes[flag]; isRelative && at.Before(s.started.Truncate(time.Second)) {
		return at, s.Usagef("--%s: %s is in the past", flag, s.String(flag))
	}
	return at, err
}

// Period reads --from and --to. Each is zero without its flag.
func (s *Session) Period() (from, to time.Time, err error) {
	if from, err = s.StartTime("from"); err != nil {
		return from, to, err
	}
	to, err = s.EndTime("to")
	if err == nil && s.IsSet("to") && !from.Before(to) {
		err = s.Usagef("--from must be before --to")
	}
	s.noteIfUnfinished("to", to)
	return from, to, err
}

// Month parses a flag as a month, and returns its start. It returns zero if the flag is not set.
func (s *Session) Month(flag string) (time.Time, error) {
	if !s.IsSet(flag) {
		return time.Time{}, nil
	}
	month, err := humanize.ParseMonth(s.String(flag), s.Now())
	s.noteIfUnfinished(flag, month.AddDate(0, 1, 0))
	return month, s.labelError("--"+flag, err)
}

// noteIfUnfinished says so if a period such as last-month is over for the user, but not yet in UTC.
func (s *Session) noteIfUnfinished(flag string, end time.Time) {
	if text := s.String(flag); strings.HasPrefix(strings.ToLower(text), "last") && end.After(s.started) {
		s.Note("%s is not over in UTC for another %s, so the numbers can still change",
			text, humanize.FormatElapsed(end.Sub(s.started)))
	}
}

// withRetryTimes adds to the error of a change whose outcome is unknown what its relative times have meant, because a
// retry must send the same request. It returns other errors unchanged.
func (s *Session) withRetryTimes(err error) error {
	if len(s.relativeTimes) == 0 || client.CodeOf(err) != apiv1.CodeOutcomeUnknown {
		return err
	}

	retry, _ := errors.AsType[RetryFlagsError](err)
	for _, flag := range slices.Sorted(maps.Keys(s.relativeTimes)) {
		retry.Flags = humanize.JoinNonEmpty(" ", retry.Flags, fmt.Sprintf("--%s %s (instead of %s)",
			flag, s.relativeTimes[flag].Format(time.RFC3339), s.String(flag)))
	}
	return RetryFlagsError{Err: err, Flags: retry.Flags}
}
