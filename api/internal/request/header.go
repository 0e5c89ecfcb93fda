package request

import (
	"fmt"
	"math"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/oklog/ulid/v2"

	"github.com/licet/licet/fsm/trail"
)

// maxTimeout is the largest accepted Licet-Timeout-Ms. A larger value is probably a mistake.
const maxTimeout = time.Hour

// IdempotencyKey returns a write's request id from the Idempotency-Key header, or a new id if there is
// none (rule E1). The id may be quoted, like a structured field string (RFC 9651). This is
// unambiguous, because an id can't contain quotes.
func IdempotencyKey(h http.Header) (string, error) {
	keys := h["Idempotency-Key"]
	switch len(keys) {
	case 0:
		return ulid.Make().String(), nil
	case 1:
		key := keys[0]
		if quoted, ok := strings.CutPrefix(key, `"`); ok {
			// Ignore any parameters after the string.
			text, rest, closed := strings.Cut(quoted, `"`)
			validSuffix := rest == "" || rest[0] == ';'
			if closed && validSuffix {
				key = text
			}
		}
		if err := trail.CheckRequestID(key); err != nil {
			return "", MalformedField("Idempotency-Key", fmt.Sprintf("Idempotency-Key: %.200s", err.Error()))
		}
		return key, nil
	}
	return "", MalformedField("Idempotency-Key", "Idempotency-Key: it appears "+strconv.Itoa(len(keys))+" times")
}

// IfMatch returns the revision in the If-Match header (RFC 9110), or 0 for any revision. It rejects
// the header on routes that don't support it, because ignoring it would make a conditional change
// unconditional.
func IfMatch(h http.Header, supported bool) (uint64, error) {
	tags := h["If-Match"]
	reject := func(why string) (uint64, error) {
		return 0, MalformedField("If-Match", "If-Match: "+why)
	}
	switch {
	case len(tags) == 0:
		return 0, nil
	case !supported:
		return reject("this route doesn't support the header")
	case len(tags) > 1:
		return reject("it appears " + strconv.Itoa(len(tags)) + " times")
	case tags[0] == "*":
		return 0, nil
	}
	digits, opened := strings.CutPrefix(tags[0], `"`)
	digits, closed := strings.CutSuffix(digits, `"`)
	n, err := ParseUint(digits, 1, MaxID)
	if !opened || !closed || err != nil {
		return reject(strconv.QuoteToASCII(ClipInput(tags[0])) +
			` is not a single entity tag from an earlier read, such as "1742"`)
	}
	return n, nil
}

// BoolHeader reads a header that is true or false. The name must be in its canonical form.
func BoolHeader(h http.Header, name string) (bool, error) {
	values := h[name]
	switch {
	case len(values) == 0:
		return false, nil
	case len(values) > 1:
		return false, MalformedField(name, name+": it appears "+strconv.Itoa(len(values))+" times")
	case values[0] != "true" && values[0] != "false":
		quoted := strconv.QuoteToASCII(ClipInput(values[0]))
		return false, MalformedField(name, name+": "+quoted+" is neither true nor false")
	}
	return values[0] == "true", nil
}

// SeenIndex reads the Licet-Seen header: the highest log index that the client has seen.
func SeenIndex(h http.Header) (uint64, error) {
	values := h["Licet-Seen"]
	if len(values) == 0 {
		return 0, nil
	}
	n, err := ParseUint(values[0], 1, MaxID)
	if err != nil || len(values) > 1 {
		return 0, MalformedField("Licet-Seen", "Licet-Seen: "+strconv.QuoteToASCII(ClipInput(values[0]))+
			" is not a single index from an earlier response")
	}
	return n, nil
}

// ProofVersion reads the Licet-Proof-Version header. A later client may name a version that this
// node doesn't know.
func ProofVersion(h http.Header) (uint64, error) {
	const name = "Licet-Proof-Version"
	values := h[name]
	if len(values) == 0 {
		return 1, nil
	}
	n, err := ParseUint(values[0], 1, math.MaxUint32)
	if err != nil || len(values) > 1 {
		return 0, MalformedField(name, name+": "+strconv.QuoteToASCII(ClipInput(strings.Join(values, ", ")))+
			" is not a single version number, such as 2")
	}
	return n, nil
}

// Timeout returns how long a request may take: the value of Licet-Timeout-Ms, but no more than
// limit.
func Timeout(h http.Header, limit time.Duration) (time.Duration, error) {
	values := h["Licet-Timeout-Ms"]
	if len(values) == 0 {
		return limit, nil
	}
	ms, err := ParseUint(values[0], 1, uint64(maxTimeout/time.Millisecond))
	if err != nil || len(values) > 1 {
		return 0, MalformedField("Licet-Timeout-Ms", "Licet-Timeout-Ms: "+strconv.QuoteToASCII(ClipInput(values[0]))+
			" is not a single whole number from 1 to 3600000")
	}
	return min(limit, time.Duration(ms)*time.Millisecond), nil //nolint:gosec // G115: at most maxTimeout
}
