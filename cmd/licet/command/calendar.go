package command

import (
	"cmp"
	"slices"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/internal/humanize"
)

// ZoneFlag is for a command that looks at history. Only such a command has a calendar other than UTC's.
func ZoneFlag() cli.Flag {
	return StringFlag("zone", "days and months are in `ZONE`, such as Europe/Paris, or local for yours "+
		"(default: yours on a terminal, and otherwise UTC)")
}

// Calendar returns the zone of all days and months that the command reads and shows. With [ZoneFlag], it is the zone
// of the output's times. Bills are in UTC, as is whatever the other commands store.
func (s *Session) Calendar() *time.Location {
	hasFlag := slices.ContainsFunc(s.Command.Flags, func(f cli.Flag) bool { return f.Names()[0] == "zone" })
	if hasFlag && !s.IsSet("month") && (s.IsSet("zone") || s.AtTerminal()) {
		return s.Now().Location()
	}
	return time.UTC
}

// Now returns when the command started, in the zone of --zone or else in the user's.
func (s *Session) Now() time.Time {
	if s.namedZone == nil {
		return s.started.In(humanize.UserZone(s.Getenv("TZ")))
	}
	return s.started.In(s.namedZone)
}

// UseWallClock makes the command read its flags as if the user's local time were UTC.
func (s *Session) UseWallClock() {
	_, offset := s.Now().Zone()
	s.started, s.namedZone = s.started.Add(time.Duration(offset)*time.Second), time.UTC
}

// applyZoneFlag makes --zone replace the user's zone, also for the times on their terminal.
func (s *Session) applyZoneFlag() (err error) {
	if !s.IsSet("zone") || s.String("zone") == "local" {
		return nil
	}
	if s.namedZone, err = humanize.LoadZone(s.String("zone")); err != nil {
		return s.Usagef("--zone: %v", err)
	}
	for _, x := range []*screen{s.outScreen, s.errScreen} {
		cmp.Or(x, new(screen)).zone = s.namedZone
	}
	return nil
}

// NameCalendar says on a terminal that the days above are in the zone of at, unless everything is in UTC.
func (p *Page) NameCalendar(at time.Time) {
	if p.AtTerminal() && (humanize.ZoneAbbreviation(at) != "UTC" || p.typesetter.zoneAt(at) != "UTC") {
		p.Gap()
		p.Line("Days are in %s.", humanize.ZoneName(at))
	}
}
