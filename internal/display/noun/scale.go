package noun

import (
	"fmt"
	"maps"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/internal/humanize"
)

// unit is a name for a number of seconds or bytes.
type unit struct {
	name string
	size uint64
}

const secondsPerDay = 86400

// The units of durations and sizes, the largest first.
var (
	timeUnits = []unit{
		{"year", 365 * secondsPerDay},
		{"day", secondsPerDay},
		{"hour", 3600},
		{"minute", 60},
		{"second", 1},
	}
	sizeUnits = []unit{{"GB", 1 << 30}, {"MB", 1 << 20}, {"KB", 1 << 10}, {"byte", 1}}
)

// Scale is the unit in which the API stores a duration or a size. It converts between the stored number
// and the text that people read and type, such as 14400 and "4 hours".
type Scale struct {
	// units is timeUnits or sizeUnits.
	units []unit
	// each is how many seconds or bytes a stored 1 stands for. For example, it is 3600 for a field that counts hours.
	each uint64
	// Never is true if the largest value means "never".
	Never bool
}

// The scales of durations that are stored as seconds or as days.
var (
	InSeconds = Scale{units: timeUnits, each: 1}
	InDays    = Scale{units: timeUnits, each: secondsPerDay}
)

// neverDays is the largest value of the settings that can be "never". It equals base.ForEver.
const neverDays = 36_500

// Scales has the fields that are durations or sizes, by name. It includes fieldScales, which is generated from the
// `unit` keys in api/spec.
var Scales = func() map[string]Scale {
	all := map[string]Scale{
		"offline_hours":       {units: timeUnits, each: 3600},
		"usage_hours":         {units: timeUnits, each: 3600},
		"job_wait_minutes":    {units: timeUnits, each: 60},
		"retention_days":      {units: timeUnits, each: secondsPerDay, Never: true},
		"pseudonym_days":      {units: timeUnits, each: secondsPerDay, Never: true},
		"request_ttl_seconds": InSeconds,
		"request_bytes":       {units: sizeUnits, each: 1},
	}
	maps.Copy(all, fieldScales)
	return all
}()

func (s Scale) isDuration() bool { return s.units[0] == timeUnits[0] }

// Format formats a value in the largest unit that divides it. maximum is the field's largest value.
func (s Scale) Format(n, maximum uint64) string {
	if s.Never && n == maximum {
		return humanize.Never
	}
	amount := n * s.each
	for _, u := range s.units {
		if amount == 0 && u.size != s.each {
			continue // every unit divides 0, so use the stored unit
		}
		if amount%u.size != 0 {
			continue
		}
		if strings.HasSuffix(u.name, "B") { // KB, MB and GB have no plural
			return fmt.Sprint(amount/u.size, " ", u.name)
		}
		return humanize.Plural(amount/u.size, u.name)
	}
	return "" // not reached, because the last unit divides every amount
}

// ParseWithUnit parses a value that has a unit, such as 30m, 1h30m, 7d or "10 min". It fails if the unit is
// missing, or if the value is not a multiple of the stored unit.
func (s Scale) ParseWithUnit(input string, maximum uint64) (n uint64, ok bool) {
	input = strings.ToLower(input)
	if input == humanize.Never {
		return maximum, s.Never
	}
	amount, ok := parseAmount(input, s.units)
	if !ok && s.isDuration() {
		d, err := time.ParseDuration(input) // Go's syntax, such as 1h30m
		amount = uint64(max(d, 0) / time.Second)
		ok = err == nil && d >= 0 && d%time.Second == 0
	}
	return amount / s.each, ok && amount%s.each == 0
}

// Parse reads a value with a unit, or a bare number, which counts the scale's own unit.
func (s Scale) Parse(input string, minimum, maximum uint64) (uint64, error) {
	n, err := humanize.ParseUint(input, 0, humanize.MaxSafeInteger)
	ok := err == nil
	if !ok {
		n, ok = s.ParseWithUnit(input, maximum)
	}
	if ok && minimum <= n && n <= maximum {
		return n, nil
	}
	kind := "a duration"
	example := "2h"
	switch {
	case !s.isDuration():
		kind = "a size"
		example = "64MB"
	case s.each >= secondsPerDay:
		example = "30d"
	}
	return 0, fmt.Errorf("%.40q is not %s from %s to %s, such as %s",
		input, kind, s.Format(minimum, maximum), s.Format(maximum, maximum), example)
}

// parseAmount reads a number with a unit, such as "7d" or "10 min", and returns seconds or bytes.
func parseAmount(input string, units []unit) (uint64, bool) {
	const maxDigits = 9 // so that the product can't overflow
	word := strings.TrimLeft(input, "0123456789")
	digits := strings.TrimSuffix(input, word)
	word = strings.TrimLeft(word, " ")
	n, err := strconv.ParseUint(digits, 10, 64)
	if err != nil || len(digits) > maxDigits || word == "" {
		return 0, false
	}
	for _, u := range units {
		if u.isWrittenAs(word) {
			return n * u.size, true
		}
	}
	return 0, false
}

// isWrittenAs reports whether a word in lower case means this unit, as "m", "min", "mins" and "minutes" do.
func (u unit) isWrittenAs(word string) bool {
	name := strings.ToLower(u.name)
	if strings.HasPrefix(name+"s", word) {
		return true
	}
	// An abbreviation can have a plural too, unless it is a single letter: "ms" doesn't mean minutes.
	return len(word) > len("ms") && strings.HasPrefix(name, strings.TrimSuffix(word, "s"))
}

// ParseDuration reads a duration that can be finer than a second. A bare number counts seconds.
func ParseDuration(input string, minimum, maximum time.Duration) (time.Duration, error) {
	d, err := time.ParseDuration(input)
	if err != nil {
		// Go's syntax lacks bare numbers, and forms such as "7d" and "10 min".
		var seconds uint64
		seconds, err = InSeconds.Parse(input, 0, math.MaxUint32)
		d = time.Duration(seconds) * time.Second //nolint:gosec // G115: it has at most 32 bits
	}
	if err == nil && minimum <= d && d <= maximum {
		return d, nil
	}
	bounds := "up to " + formatBound(maximum)
	if minimum >= time.Second {
		bounds = "from " + formatBound(minimum) + " to " + formatBound(maximum)
	}
	return 0, fmt.Errorf("%.40q is not a duration %s, such as 90s or 10m", input, bounds)
}

func formatBound(d time.Duration) string {
	return InSeconds.Format(uint64(d/time.Second), 0) //nolint:gosec // G115: bounds are not negative
}
