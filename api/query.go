package api

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/oklog/ulid/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/trail"
)

// Default and maximum page size of lists.
const (
	defaultLimit = 100
	maxLimit     = 1000
)

// maxTimeout is the largest accepted Licet-Timeout-Ms. A larger value is probably a mistake.
const maxTimeout = time.Hour

// query reads a request's query parameters and collects their faults.
type query struct {
	values url.Values
	faults []fault
}

// parseQuery parses a query string and rejects repeated parameters. It also rejects unknown ones,
// unless lenient is set, as SCIM requires (RFC 7644, section 3.4.2).
func parseQuery(raw string, allowed []string, lenient bool) (*query, error) {
	if raw == "" {
		return new(query), nil
	}
	values, err := url.ParseQuery(raw)
	if err != nil {
		return nil, malformedField("query", "the query is not well-formed")
	}
	q := &query{values: values}
	for name := range values {
		if lenient && !slices.Contains(allowed, name) {
			continue
		}
		if !slices.Contains(allowed, name) {
			q.fault(name, strconv.QuoteToASCII(clip(name))+" is not a parameter of this path")
		} else if n := len(values[name]); n > 1 {
			q.fault(name, name+": it appears "+strconv.Itoa(n)+" times")
		}
	}
	slices.SortFunc(q.faults, func(a, b fault) int { return strings.Compare(a.field, b.field) })
	return q, malformed(q.faults)
}

// clip cuts input to 80 bytes for quoting in a message.
func clip(text string) string { return text[:min(len(text), 80)] }

func (q *query) fault(name, text string) { q.faults = append(q.faults, fault{name, text}) }

func (q *query) number(name string, least, most, absent uint64) uint64 {
	if !q.values.Has(name) {
		return absent
	}
	n, err := parseWhole(q.values.Get(name), least, most)
	if err != nil {
		q.fault(name, name+": "+err.Error())
	}
	return n
}

// small reads an optional 32-bit integer from 1 to most. It returns 0 if the parameter is absent.
func (q *query) small(name string, most uint32) uint32 {
	return uint32(q.number(name, 1, uint64(most), 0)) //nolint:gosec // G115: the maximum is a uint32
}

// name reads a string and validates it with check. It returns "" if the parameter is absent.
func (q *query) name(name string, check func(field, text string) error) string {
	if !q.values.Has(name) {
		return ""
	}
	text := q.values.Get(name)
	if err := check(name, text); err != nil {
		q.fault(name, fmt.Sprintf("%.200s", err.Error()))
	}
	return text
}

// needed is like name, for a parameter that must be there.
func (q *query) needed(name string, check func(field, text string) error) string {
	if !q.values.Has(name) {
		q.fault(name, name+": the value is missing")
	}
	return q.name(name, check)
}

// moment reads an optional RFC 3339 time. For "to", it treats never like an absent parameter.
func (q *query) moment(name string, absent time.Time) time.Time {
	at := absent
	q.name(name, func(field, text string) (err error) {
		if name != "to" || text != never {
			at, err = parseTime(field, text)
		}
		return err
	})
	return at
}

// limit reads the page size.
func (q *query) limit() int {
	return int(q.number("limit", 1, maxLimit, defaultLimit)) //nolint:gosec // G115: at most maxLimit
}

// wait reads a duration in seconds, up to maxWait.
func (q *query) wait(name string, least, absent uint64) time.Duration {
	n := q.number(name, least, uint64(maxWait/time.Second), absent)
	return time.Duration(n) * time.Second //nolint:gosec // G115: at most maxWait
}

// choice reads a parameter that must be one of words. The first word is the default.
func (q *query) choice(name string, words ...string) string {
	if !q.values.Has(name) {
		return words[0]
	}
	word := q.values.Get(name)
	if !slices.Contains(words, word) {
		q.fault(name, name+": "+strconv.QuoteToASCII(clip(word))+" is neither "+words[0]+" nor "+words[1])
	}
	return word
}

// readConsistency reads consistency and min_index, which all read routes accept.
func readConsistency(q *query) Read {
	const linearizable, stale = string(apiv1.ConsistencyLinearizable), string(apiv1.ConsistencyStale)
	return Read{
		Stale:    q.choice("consistency", linearizable, stale) == stale,
		MinIndex: q.number("min_index", 0, maxSerial, 0),
	}
}

// flag reads a parameter that is true or false. The default is false.
func (q *query) flag(name string) bool { return q.choice(name, "false", "true") == "true" }

func (q *query) done() error { return malformed(q.faults) }

// requestKey returns a write's request id from the Idempotency-Key header, or a new id if there is
// none (rule E1). The id may be quoted, like a structured field string (RFC 9651). This is
// unambiguous, because an id can't contain quotes.
func requestKey(h http.Header) (string, error) {
	keys := h["Idempotency-Key"]
	switch len(keys) {
	case 0:
		return ulid.Make().String(), nil
	case 1:
		key := keys[0]
		if quoted, ok := strings.CutPrefix(key, `"`); ok {
			// Ignore any parameters after the string.
			if text, rest, closed := strings.Cut(quoted, `"`); closed && (rest == "" || rest[0] == ';') {
				key = text
			}
		}
		if err := trail.CheckRequestID(key); err != nil {
			return "", malformedField("Idempotency-Key", fmt.Sprintf("Idempotency-Key: %.200s", err.Error()))
		}
		return key, nil
	}
	return "", malformedField("Idempotency-Key", "Idempotency-Key: it appears "+strconv.Itoa(len(keys))+" times")
}

// ifMatch returns the revision in the If-Match header (RFC 9110), or 0 for any revision. It rejects
// the header on routes that don't support it, because ignoring it would make a conditional change
// unconditional.
func ifMatch(h http.Header, has bool) (uint64, error) {
	tags := h["If-Match"]
	refused := func(why string) (uint64, error) {
		return 0, malformedField("If-Match", "If-Match: "+why)
	}
	switch {
	case len(tags) == 0:
		return 0, nil
	case !has:
		return refused("this route doesn't support the header")
	case len(tags) > 1:
		return refused("it appears " + strconv.Itoa(len(tags)) + " times")
	case tags[0] == "*":
		return 0, nil
	}
	digits, opened := strings.CutPrefix(tags[0], `"`)
	digits, closed := strings.CutSuffix(digits, `"`)
	n, err := parseWhole(digits, 1, maxSerial)
	if !opened || !closed || err != nil {
		return refused(strconv.QuoteToASCII(clip(tags[0])) +
			` is not a single entity tag from an earlier read, such as "1742"`)
	}
	return n, nil
}

// flagHeader reads a header that is true or false. The name must be in its canonical form.
func flagHeader(h http.Header, name string) (bool, error) {
	values := h[name]
	switch {
	case len(values) == 0:
		return false, nil
	case len(values) > 1:
		return false, malformedField(name, name+": it appears "+strconv.Itoa(len(values))+" times")
	case values[0] != "true" && values[0] != "false":
		return false, malformedField(name, name+": "+strconv.QuoteToASCII(clip(values[0]))+" is neither true nor false")
	}
	return values[0] == "true", nil
}

// seenIndex reads the Licet-Seen header: the highest log index that the client has seen.
func seenIndex(h http.Header) (uint64, error) {
	values := h["Licet-Seen"]
	if len(values) == 0 {
		return 0, nil
	}
	n, err := parseWhole(values[0], 1, maxSerial)
	if err != nil || len(values) > 1 {
		return 0, malformedField("Licet-Seen", "Licet-Seen: "+strconv.QuoteToASCII(clip(values[0]))+
			" is not a single index from an earlier response")
	}
	return n, nil
}

// etag formats a revision as an entity tag.
func etag(revision uint64) string { return `"` + strconv.FormatUint(revision, 10) + `"` }

// timeout returns how long a request may take: the value of Licet-Timeout-Ms, but no more than
// limit.
func timeout(h http.Header, limit time.Duration) (time.Duration, error) {
	values := h["Licet-Timeout-Ms"]
	if len(values) == 0 {
		return limit, nil
	}
	ms, err := parseWhole(values[0], 1, uint64(maxTimeout/time.Millisecond))
	if err != nil || len(values) > 1 {
		return 0, malformedField("Licet-Timeout-Ms", "Licet-Timeout-Ms: "+strconv.QuoteToASCII(clip(values[0]))+
			" is not a single whole number from 1 to 3600000")
	}
	return min(limit, time.Duration(ms)*time.Millisecond), nil //nolint:gosec // G115: at most maxTimeout
}
