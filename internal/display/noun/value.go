package noun

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/internal/humanize"
)

// The types in this file are values of table cells, which the command line and the web console render differently.

// Usage is the used part of a capacity. A terminal shows the number, and the console shows a bar.
type Usage struct{ Used, Size uint64 }

// Code is a value with two wordings. A terminal shows Code, as the API has it, and the console shows
// Words.
type Code struct{ Code, Words string }

// Person is a name that the console links to the person's history.
type Person string

// Since is a time in the past, to which the console adds how long ago it was.
type Since time.Time

// Day is a time of which only the date matters.
type Day time.Time

// Until is a phrase followed by a time, which the console shows in the reader's time zone.
type Until struct {
	Words string
	At    time.Time
}

// AtTheLatest is a phrase followed by a time and the words "at the latest".
type AtTheLatest Until

// FormatValue formats a cell for a terminal or a CSV file. It accepts the types above, strings, string slices,
// numbers, booleans, times and nil.
func FormatValue(value any) string {
	switch x := value.(type) {
	case nil:
		return ""
	case []string:
		return strings.Join(x, ", ")
	case bool:
		return humanize.YesNo(x)
	case float64:
		return strconv.FormatFloat(x, 'f', 1, 64)
	case time.Time:
		return humanize.FormatTime(x)
	case Since:
		return humanize.FormatTime(time.Time(x))
	case Day:
		return time.Time(x).Format(time.DateOnly)
	case Until:
		return x.Words + humanize.FormatTime(x.At)
	case AtTheLatest:
		return x.Words + humanize.FormatTime(x.At) + " at the latest"
	case Usage:
		return humanize.FormatUint(x.Used)
	case Code:
		return x.Code
	}
	return fmt.Sprint(value)
}

// valueOr returns *value, or fallback if value is nil.
func valueOr[T any](value *T, fallback any) any {
	if value == nil {
		return fallback
	}
	return *value
}

// showIf returns value if the condition holds, and otherwise nil, which is an empty cell.
func showIf(condition bool, value any) any {
	if !condition {
		return nil
	}
	return value
}
