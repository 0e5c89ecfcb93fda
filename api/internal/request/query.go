package request

import (
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
)

// MaxWait is the longest that a request can wait for its ticket to change.
const MaxWait = 60 * time.Second

// Default and maximum page size of lists.
const (
	defaultPageSize = 100
	MaxPageSize     = 1000
)

// Query reads a request's query parameters and collects their faults.
type Query struct {
	Values url.Values
	faults []Fault
}

// ParseQuery parses a query string and rejects repeated parameters. It also rejects unknown ones,
// unless lenient is set, as SCIM requires (RFC 7644, section 3.4.2).
func ParseQuery(raw string, allowed []string, lenient bool) (*Query, error) {
	if raw == "" {
		return new(Query), nil
	}
	values, err := url.ParseQuery(raw)
	if err != nil {
		return nil, MalformedField("query", "the query is not well-formed")
	}
	q := &Query{Values: values}
	for name := range values {
		if lenient && !slices.Contains(allowed, name) {
			continue
		}
		if !slices.Contains(allowed, name) {
			q.Reject(name, strconv.QuoteToASCII(ClipInput(name))+" is not a parameter of this path")
		} else if n := len(values[name]); n > 1 {
			q.Reject(name, name+": it appears "+strconv.Itoa(n)+" times")
		}
	}
	slices.SortFunc(q.faults, func(a, b Fault) int { return strings.Compare(a.Field, b.Field) })
	return q, Malformed(q.faults)
}

// Reject records a fault in a parameter.
func (q *Query) Reject(name, text string) {
	q.faults = append(q.faults, Fault{name, text})
}

// Number reads an integer from minimum to maximum. It returns fallback if the parameter is absent.
func (q *Query) Number(name string, minimum, maximum, fallback uint64) uint64 {
	if !q.Values.Has(name) {
		return fallback
	}
	n, err := ParseUint(q.Values.Get(name), minimum, maximum)
	if err != nil {
		q.Reject(name, name+": "+err.Error())
	}
	return n
}

// Uint32 reads an optional 32-bit integer from 1 to maximum. It returns 0 if the parameter is absent.
func (q *Query) Uint32(name string, maximum uint32) uint32 {
	return uint32(q.Number(name, 1, uint64(maximum), 0)) //nolint:gosec // G115: the maximum is a uint32
}

// Text reads a string and validates it with check. It returns "" if the parameter is absent.
func (q *Query) Text(name string, check func(field, text string) error) string {
	if !q.Values.Has(name) {
		return ""
	}
	text := q.Values.Get(name)
	if err := check(name, text); err != nil {
		q.Reject(name, fmt.Sprintf("%.200s", err.Error()))
	}
	return text
}

// RequiredText is like Text, for a parameter that must be there.
func (q *Query) RequiredText(name string, check func(field, text string) error) string {
	if !q.Values.Has(name) {
		q.Reject(name, name+": the value is missing")
	}
	return q.Text(name, check)
}

// Time reads an RFC 3339 time. It returns fallback if the parameter is absent, or if it is "to", the end of a period,
// and has the value neverText, which the command line sends for 9999-12-31.
func (q *Query) Time(name string, fallback time.Time) time.Time {
	at := fallback
	q.Text(name, func(field, text string) (err error) {
		isOpenEnd := name == "to" && text == neverText
		if !isOpenEnd {
			at, err = parseTime(field, text)
		}
		return err
	})
	return at
}

// PageSize reads the page size.
func (q *Query) PageSize() int {
	return int(q.Number("limit", 1, MaxPageSize, defaultPageSize)) //nolint:gosec // G115: at most MaxPageSize
}

// Seconds reads a duration in seconds, up to MaxWait.
func (q *Query) Seconds(name string, minimum, fallback uint64) time.Duration {
	n := q.Number(name, minimum, uint64(MaxWait/time.Second), fallback)
	return time.Duration(n) * time.Second //nolint:gosec // G115: at most MaxWait
}

// OneOf reads a parameter that must be one of words. The first word is the default.
func (q *Query) OneOf(name string, words ...string) string {
	if !q.Values.Has(name) {
		return words[0]
	}
	word := q.Values.Get(name)
	if !slices.Contains(words, word) {
		q.Reject(name, name+": "+strconv.QuoteToASCII(ClipInput(word))+" is neither "+words[0]+" nor "+words[1])
	}
	return word
}

// Bool reads a parameter that is true or false. The default is false.
func (q *Query) Bool(name string) bool { return q.OneOf(name, "false", "true") == "true" }

// Err returns one error for all faults so far, or nil.
func (q *Query) Err() error { return Malformed(q.faults) }
