package noun

import (
	"cmp"
	"fmt"
	"math"
	"reflect"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/system/lazy"
)

// A cell knows what kind of value it has. FormatValue writes it for a script, and a Reader for a person. Besides the
// following types, a cell can be nil, a string, a list of strings, a number, a boolean, a time or a duration. Any other
// type of string, such as apiv1.PoolState, is a code.
type (
	// Usage is the used part of a capacity. A script gets only the used part.
	Usage struct{ Used, Size uint64 }
	// Code is a value with two wordings: Code for scripts, and Words for people.
	Code struct{ Code, Words string }
	// Person is a name that the console links to the person's history.
	Person string
	// Prose is one of licet's own sentences, which may contain times and durations in the notation for scripts.
	Prose string
	// Since is a time in the past, to which the console adds how long ago it was.
	Since time.Time
	// Day is a time of which only the date in the reader's time zone matters.
	Day time.Time
	// Hour is the start of an hour in a series. It is never shown relative to the present.
	Hour time.Time
	// Seconds is a duration that somebody has set. People see it with a suitable unit.
	Seconds uint64
	// Decimal is a number that scripts get with two decimals.
	Decimal float64
	// Money is an amount. Scripts get it without its currency.
	Money struct {
		Amount   float64
		Currency string
	}
	// Text is a phrase that contains other values; see [Textf].
	Text struct {
		format string
		values []any
		// released is what scripts get instead, if it isn't empty.
		released string
	}
)

// Textf returns a phrase with a %s for each value. Each reader sees the values in their own notation.
func Textf(format string, values ...any) Text { return Text{format: format, values: values} }

func (t Text) fill(format func(any) string) string {
	texts := make([]any, len(t.values))
	for i, value := range t.values {
		texts[i] = format(value)
	}
	return fmt.Sprintf(t.format, texts...)
}

// words is exact, unless that takes a long number.
func (s Seconds) words() string {
	const longNumber = 4 // digits
	exact := InSeconds.Format(uint64(s), 0)
	if strings.Index(exact, " ") < longNumber {
		return exact
	}
	return "about " + Reader{}.Format(time.Duration(min(s, math.MaxInt32))*time.Second)
}

// codeWords has the words for the codes that don't read well with only their underscores replaced.
var codeWords = map[string]string{
	"user_barred":       "no access",
	"borrow_barred":     "may not borrow",
	"queue_ahead":       "others are waiting",
	"quantity_reached":  "contract used up",
	"ttl_out_of_bounds": "lease time not allowed",
	"over_allocated":    "over-allocated",
	"over_allocation":   "over its limit",
	"head_start":        "priority",
	"ttl":               "lease time",
	"ride_out":          "partition grace period",
}

// Words returns a code of the API, such as pool_full, with its words.
func Words[S ~string](code S) Code {
	return Code{string(code), cmp.Or(codeWords[string(code)], humanize.CodeToWords(code))}
}

// Elapsed is a measured number of seconds, which people see rounded.
func Elapsed(seconds uint32) Code {
	return Code{FormatValue(Seconds(seconds)), humanize.FormatElapsed(time.Duration(seconds) * time.Second)}
}

// FirstDay is the start of a contract or of a period, which people see as a date in UTC.
func FirstDay(start time.Time) Code {
	return Code{humanize.FormatTime(start), humanize.FirstDay(start)}
}

// LastDay is the end of a contract or of a period, which people see as its last day in UTC.
func LastDay(end time.Time) Code { return Code{humanize.FormatTime(end), humanize.LastDay(end)} }

// Date is the day of t in its own zone, whatever the reader's.
func Date(t time.Time) Code { return Code{t.Format(time.DateOnly), t.Format(humanize.DayLayout)} }

// FormatValue formats a cell for a pipe or a file. Scripts parse this notation, so it must not change.
func FormatValue(value any) string { //nolint:cyclop // one case for each kind of value
	switch x := value.(type) {
	case nil:
		return ""
	case string:
		return x
	case uint64:
		return humanize.FormatUint(x)
	case []string:
		return strings.Join(x, ", ")
	case bool:
		return humanize.YesNo(x)
	case float64:
		return strconv.FormatFloat(x, 'f', 1, 64)
	case Decimal:
		return strconv.FormatFloat(float64(x), 'f', 2, 64)
	case Money:
		return FormatValue(Decimal(x.Amount))
	case time.Time:
		return humanize.FormatTime(x)
	case Since:
		return humanize.FormatTime(time.Time(x))
	case Hour:
		return humanize.FormatTime(time.Time(x))
	case Day:
		return time.Time(x).Format(time.DateOnly)
	case Seconds:
		return humanize.FormatUint(uint64(x)) + " s"
	case Text:
		return cmp.Or(x.released, x.fill(FormatValue))
	case Usage:
		return humanize.FormatUint(x.Used)
	case Code:
		return x.Code
	}
	return fmt.Sprint(value)
}

// Reader formats cells for a person, at a terminal or in the console.
type Reader struct {
	Zone *time.Location
	Now  time.Time
	// FormatTime writes a date with the time of day.
	FormatTime func(time.Time) string
}

// Format formats a cell.
func (r Reader) Format(value any) string {
	switch x := value.(type) {
	case nil, string, Person:
		return FormatValue(x)
	case Prose:
		return r.Rewrite(string(x))
	case Code:
		return x.Words
	case Text:
		return x.fill(r.Format)
	case Usage:
		return fmt.Sprintf("%d of %d", x.Used, x.Size)
	case Decimal:
		return humanize.GroupThousands(strconv.FormatFloat(float64(x), 'f', 1, 64))
	case Money:
		return humanize.JoinNonEmpty(" ", humanize.GroupThousands(FormatValue(x)), x.Currency)
	case time.Time:
		return r.FormatTime(x)
	case Hour:
		return r.FormatTime(time.Time(x))
	case Since:
		return r.FormatTime(time.Time(x)) + " (" + humanize.FormatElapsed(r.Now.Sub(time.Time(x))) + ")"
	case Day:
		return time.Time(x).In(r.Zone).Format(humanize.DayLayout)
	case Seconds:
		return x.words()
	case time.Duration:
		return strings.TrimSuffix(humanize.FormatElapsed(x), " 0 min")
	}
	if v := reflect.ValueOf(value); v.Kind() == reflect.String {
		return Words(v.String()).Words
	}
	return FormatValue(value)
}

// notation matches a time, a long number of seconds or a duration such as 1h5m30s, with what precedes it in a sentence.
// It matches quotations, commands and flags too, so that they are skipped.
var notation = lazy.Regexp("`[^`]*`" + `|"[^"]*"|“[^”]*”|--[a-z-]+ \S+|(?:^| at |[ (])` +
	`(?:\d{4}-\d\d-\d\d(?:T[\d:.]+Z| \d\d:\d\d UTC)|\d{3,} s|(?:\d+h)?\d+m\d+s)\b`)

// Rewrite formats the times and durations in a sentence. It leaves alone what a user has written or is meant to type.
func (r Reader) Rewrite(sentence string) string {
	return notation().ReplaceAllStringFunc(sentence, func(found string) string {
		text := strings.TrimLeft(strings.TrimPrefix(found, " at "), " (")
		before := strings.TrimSuffix(found, text)
		for _, layout := range []string{time.RFC3339, "2006-01-02 15:04 UTC"} {
			if at, err := time.Parse(layout, text); err == nil {
				return strings.Replace(before, " at ", " on ", 1) + r.Format(at)
			}
		}
		if n, err := humanize.ParseUint(strings.TrimSuffix(text, " s"), 0, math.MaxUint32); err == nil {
			return before + r.Format(Seconds(n))
		}
		if d, err := time.ParseDuration(text); err == nil {
			return before + r.Format(d)
		}
		return found
	})
}

// FieldValue is the cell for the value of a field in a change, whose path says what the text stands for.
func FieldValue(path, text string) any {
	field := path[strings.LastIndexByte(path, '.')+1:]
	at, timeErr := time.Parse(time.RFC3339, text)
	n, numberErr := strconv.ParseUint(text, 10, 64)
	scale, hasUnit := Scales[field]
	switch {
	case numberErr == nil && strings.HasPrefix(path, "prices."):
		const centsPerUnit = 100
		return Code{text, Reader{}.Format(Money{Amount: float64(n) / centsPerUnit})}
	case field == "note":
	case timeErr == nil && field == "valid_until":
		return LastDay(at)
	case timeErr == nil:
		return at
	case numberErr == nil && hasUnit:
		return Code{text, scale.Format(n, neverDays)}
	}
	return text
}

// stateLevels gives the colour of each state.
var stateLevels = map[string]string{
	"active": "ok", "answered": "ok", "free": "ok", "healthy": "ok", "got a seat": "ok", "ready": "ok",

	"expires soon": "warn", "idle": "warn", "open": "warn", "out of service": "warn", "stopped": "warn",
	"blocked": "warn", "suspended": "warn", "inactive": "warn", "deleting": "warn", "stale": "warn",
	"has a problem": "warn", "withheld": "warn",

	"ended": "fail", "expired": "fail", "grace period": "fail", "over its limit": "fail", "over-allocated": "fail",
	"revoked": "fail", "unhealthy": "fail", "no seat": "fail", "not ready": "fail", "no response": "fail",
	"no license": "fail", "can't work": "fail",
}

// SplitState splits a text such as "blocked as dormant" or "out of service: no fan" into the state and the rest. level
// is ok, warn or fail, or empty for a state that is neither good nor bad.
func SplitState(text string) (state, rest, level string) {
	state = text
	if first, more, _ := strings.Cut(text, " "); stateLevels[first] != "" {
		state, rest = first, more
	} else if i := strings.IndexAny(text, ":,"); i > 0 {
		state, rest = text[:i], strings.TrimSpace(text[i+1:])
	}
	return state, rest, stateLevels[state]
}
