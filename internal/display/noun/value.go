package noun

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Use is how much of something is taken. A terminal shows the number, the console a bar.
type Use struct{ Used, Size uint64 }

// Code is a word of the API. A terminal shows it as it is, the console shows Words.
type Code struct{ Code, Words string }

// Person is a name that the console links to the person's history.
type Person string

// Since is a time in the past, to which the console adds how long ago it was.
type Since time.Time

// Day is a time of which only the date matters.
type Day time.Time

// Until is words that end in a time, which the console shows in its reader's zone.
type Until struct {
	Words string
	At    time.Time
}

// Latest is an Until whose time is followed by "at the latest".
type Latest Until

// Text is a value as a terminal or a CSV file has it. It takes the types above, texts, lists of texts, numbers, truths, times and nil.
func Text(value any) string {
	switch x := value.(type) {
	case nil:
		return ""
	case []string:
		return strings.Join(x, ", ")
	case bool:
		return YesNo(x)
	case float64:
		return strconv.FormatFloat(x, 'f', 1, 64)
	case time.Time:
		return When(x)
	case Since:
		return When(time.Time(x))
	case Day:
		return time.Time(x).Format(time.DateOnly)
	case Until:
		return x.Words + When(x.At)
	case Latest:
		return x.Words + When(x.At) + " at the latest"
	case Use:
		return Number(x.Used)
	case Code:
		return x.Code
	}
	return fmt.Sprint(value)
}

// valueOr is a value that may be missing, or else another.
func valueOr[T any](value *T, fallback any) any {
	if value == nil {
		return fallback
	}
	return *value
}

// showIf is a value if it is worth showing, or else nothing.
func showIf(condition bool, value any) any {
	if !condition {
		return nil
	}
	return value
}
