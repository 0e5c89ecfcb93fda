package command

import (
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/internal/humanize"
)

// AppliesFromFlag is the flag that [Session.AppliesFrom] reads.
func AppliesFromFlag(what string) cli.Flag {
	return StringFlag("from",
		"apply "+what+" from `TIME`, such as 2027-01-01 or next-month; a past time corrects charges (default: now)")
}

// AppliesFrom returns when a price or a similar value begins to apply, or nil without the flag.
func (s *Session) AppliesFrom() (*time.Time, error) {
	from, err := s.TimeFlag("from", humanize.Reading{Ahead: true})
	if !s.IsSet("from") {
		return nil, err
	}
	return &from, err
}
