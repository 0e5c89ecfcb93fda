package ui

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/internal/system/lazy"
)

var (
	datePattern = lazy.Regexp(`\b\d{1,2} [A-Z][a-z]{2,8} \d{4}\b`)
	// durationPattern captures a number, its unit and optional minutes, as in "2 h 30 min".
	durationPattern = lazy.Regexp(`\b(\d+) (days?|h|min|s)\b(?: (\d+) min\b)?`)
	numberPattern   = lazy.Regexp(`(^-)?\d+(,\d{3})*(\.\d+)?`)
	unitSeconds     = map[string]int{"day": 86400, "days": 86400, "h": 3600, "min": 60, "s": 1}
)

// SortKey converts a cell's text to a key that sorts naturally: dates by the calendar, 9 before 10, and 50 min before
// 2 h.
func SortKey(text string) string {
	text = datePattern().ReplaceAllStringFunc(text, func(date string) string {
		for _, layout := range []string{"2 Jan 2006", "2 January 2006"} {
			if t, err := time.Parse(layout, date); err == nil {
				return t.Format("20060102")
			}
		}
		return date
	})
	text = durationPattern().ReplaceAllStringFunc(text, func(duration string) string {
		found := durationPattern().FindStringSubmatch(duration)
		n, _ := strconv.Atoi(found[1]) // the pattern lets only digits through
		minutes, _ := strconv.Atoi(found[3])
		return strconv.Itoa(n*unitSeconds[found[2]] + minutes*60)
	})
	return numberPattern().ReplaceAllStringFunc(strings.ToLower(text), func(digits string) string {
		// The offset makes negative numbers positive, and padding with zeros makes numbers sort as text.
		const offset = 1e12
		n, _ := strconv.ParseFloat(strings.ReplaceAll(digits, ",", ""), 64)
		return fmt.Sprintf("%024.2f", n+offset)
	})
}
