package humanize

import (
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
	"unicode"
)

// unnamedZone is what package time calls the system's zone. Here it stands for any zone without an IANA name.
const unnamedZone = "Local"

// StartOfDay returns the first moment of a date in a zone. Like [time.Date], it accepts months and days out of range.
func StartOfDay(year int, month time.Month, day int, zone *time.Location) time.Time {
	const noon = 12
	at := time.Date(year, month, day, 0, 0, 0, 0, zone)
	switch {
	case at.Hour() > noon: // the clocks skip midnight, and this is the evening before
		return at.Add(time.Hour)
	case at.Add(-time.Second).Hour() == 0: // midnight comes twice, and this is the second one
		return at.Add(-time.Hour)
	}
	return at
}

// AddDays returns the start of the day that is n days after t's, in t's zone.
func AddDays(t time.Time, n int) time.Time {
	return StartOfDay(t.Year(), t.Month(), t.Day()+n, t.Location())
}

// HasName reports whether other machines know a zone by its name. IANA names begin with a capital letter, unlike
// those of files such as localtime.
func HasName(zone *time.Location) bool {
	return zone.String() != unnamedZone && strings.IndexFunc(zone.String(), unicode.IsUpper) == 0
}

// ZoneName names the zone of a time, such as Europe/Paris, or CET if the zone has no name.
func ZoneName(at time.Time) string {
	if HasName(at.Location()) {
		return at.Location().String()
	}
	return ZoneAbbreviation(at)
}

// ZoneAbbreviation returns a text such as CET or UTC+03 for the zone of a time.
func ZoneAbbreviation(at time.Time) string {
	// Many zones have no abbreviation, and the POSIX rule UTC+3 has a misleading one.
	switch name, offset := at.Zone(); {
	case name != "" && (name[0] == '+' || name[0] == '-'):
		return "UTC" + name
	case offset != 0 && (name == "UTC" || name == "GMT"):
		return at.Format("UTC-07:00")
	default:
		return name
	}
}

// LoadZone finds a time zone by its IANA name.
func LoadZone(name string) (*time.Location, error) {
	zone, err := time.LoadLocation(name)
	if err != nil || name == "" || !HasName(zone) {
		return nil, fmt.Errorf("%.40q is not a time zone such as Europe/Paris or UTC", name)
	}
	return zone, nil
}

// UserZone returns the zone that a value of the variable TZ stands for: a name, a file or a POSIX rule, each with an
// optional colon. Any other value leaves the choice to package time, which also knows the zone of Windows.
func UserZone(tz string) *time.Location {
	tz = strings.TrimPrefix(tz, ":")
	if tz == "" && time.Local.String() == unnamedZone {
		tz = "/etc/localtime" // it is often a link, which has the zone's name
	}
	if filepath.IsAbs(tz) {
		return zoneInFile(tz)
	}
	if zone, err := time.LoadLocation(tz); err == nil {
		return zone
	}
	// Package time ignores a rule that it can't read, and the zone then has no abbreviation.
	zone, err := NewZone([]ZoneOffset{{}}, tz)
	if err != nil || ZoneAbbreviation(time.Now().In(zone)) == "" {
		return time.Local
	}
	return zone
}

func zoneInFile(path string) *time.Location {
	target, _ := filepath.EvalSymlinks(path) // reading the file fails too
	_, name, _ := strings.Cut(target, "zoneinfo/")
	if zone, err := LoadZone(name); err == nil {
		return zone
	}
	data, _ := os.ReadFile(path) //nolint:gosec // G304: the user has named the file; without data, parsing fails
	if zone, err := time.LoadLocationFromTZData(unnamedZone, data); err == nil {
		return zone
	}
	return time.Local
}

// ZoneOffset says how many seconds a zone is ahead of UTC, from a Unix time on.
type ZoneOffset struct {
	From    int64
	Seconds int32
}

// NewZone makes a zone from up to 255 offsets in order of time, of which the first applies from the beginning. A POSIX
// rule, if there is one, applies after the last. Package time only reads such a zone from a file's data (RFC 8536).
//
//nolint:gosec // G115: the format has signed numbers in two's complement
func NewZone(offsets []ZoneOffset, rule string) (*time.Location, error) {
	const unusedBytes, counts = 15, 6
	header := append([]byte("TZif2"), make([]byte, unusedBytes)...)
	data := append(append(header, make([]byte, counts*4)...), header...) // the part for version 1 is empty
	for _, count := range [counts]int{0, 0, 0, len(offsets) - 1, len(offsets), 1} {
		data = binary.BigEndian.AppendUint32(data, uint32(count))
	}
	for _, offset := range offsets[1:] {
		data = binary.BigEndian.AppendUint64(data, uint64(offset.From))
	}
	for i := range offsets[1:] {
		data = append(data, byte(i+1))
	}
	for _, offset := range offsets {
		data = append(binary.BigEndian.AppendUint32(data, uint32(offset.Seconds)), 0, 0)
	}
	return time.LoadLocationFromTZData(unnamedZone, append(data, "\x00\n"+rule+"\n"...))
}
