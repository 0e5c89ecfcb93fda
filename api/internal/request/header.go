package request

import (
	"context"
	"fmt"
	"math"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/oklog/ulid/v2"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/trail"
)

// maxTimeout is the largest accepted Licet-Timeout-Ms. A larger value is probably a mistake.
const maxTimeout = time.Hour

// IdempotencyKey returns a write's request id from the Idempotency-Key header, or a new id if there is
// none (rule E1). The id may be quoted, like a structured field string (RFC 9651). This is
// unambiguous, because an id can't contain quotes.
func IdempotencyKey(h http.Header) (string, error) {
	const name = "Idempotency-Key"
	keys := h[name]
	if len(keys) == 0 {
		return ulid.Make().String(), nil
	}
	if len(keys) > 1 {
		return "", malformedHeaderf(name, "it appears %d times", len(keys))
	}
	key := keys[0]
	if quoted, ok := strings.CutPrefix(key, `"`); ok {
		// Ignore any parameters after the string.
		if text, rest, closed := strings.Cut(quoted, `"`); closed && (rest == "" || rest[0] == ';') {
			key = text
		}
	}
	if err := trail.CheckRequestID(key); err != nil {
		return "", malformedHeaderf(name, "%.200s", err.Error())
	}
	return key, nil
}

func malformedHeaderf(name, format string, args ...any) error {
	return MalformedField(name, name+": "+fmt.Sprintf(format, args...))
}

// IfMatch returns the revision in the If-Match header (RFC 9110), or 0 for any revision. It rejects the header on
// routes that don't support it, because ignoring it would make a conditional change unconditional.
func IfMatch(h http.Header, supported bool) (uint64, error) {
	const name = "If-Match"
	tags := h[name]
	switch {
	case len(tags) == 0:
		return 0, nil
	case !supported:
		return 0, malformedHeaderf(name, "this route doesn't support the header")
	case len(tags) > 1:
		return 0, malformedHeaderf(name, "it appears %d times", len(tags))
	case tags[0] == "*":
		return 0, nil
	}
	digits, opened := strings.CutPrefix(tags[0], `"`)
	digits, closed := strings.CutSuffix(digits, `"`)
	n, err := ParseUint(digits, 1, MaxID)
	if !opened || !closed || err != nil {
		return 0, malformedHeaderf(name, `%s is not a single entity tag from an earlier read, such as "1742"`,
			Quote(tags[0]))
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
		return false, malformedHeaderf(name, "it appears %d times", len(values))
	case values[0] != "true" && values[0] != "false":
		return false, malformedHeaderf(name, "%s is neither true nor false", Quote(values[0]))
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
		return 0, malformedHeaderf("Licet-Seen", "%s is not a single index from an earlier response", Quote(values[0]))
	}
	return n, nil
}

// ProofVersion reads the Licet-Proof-Version header. A later client may name a version that this node doesn't know.
func ProofVersion(h http.Header) (uint64, error) {
	const name = "Licet-Proof-Version"
	values := h[name]
	if len(values) == 0 {
		return 1, nil
	}
	n, err := ParseUint(values[0], 1, math.MaxUint32)
	if err != nil || len(values) > 1 {
		return 0, malformedHeaderf(name, "%s is not a single version number, such as 2",
			Quote(strings.Join(values, ", ")))
	}
	return n, nil
}

// Timeout returns how long a request may take: the value of Licet-Timeout-Ms, but no more than limit.
func Timeout(h http.Header, limit time.Duration) (time.Duration, error) {
	values := h["Licet-Timeout-Ms"]
	if len(values) == 0 {
		return limit, nil
	}
	ms, err := ParseUint(values[0], 1, uint64(maxTimeout/time.Millisecond))
	if err != nil || len(values) > 1 {
		return 0, malformedHeaderf("Licet-Timeout-Ms", "%s is not a single whole number from 1 to 3600000",
			Quote(values[0]))
	}
	return min(limit, time.Duration(ms)*time.Millisecond), nil //nolint:gosec // G115: at most maxTimeout
}

// ClientAddress returns the IP address that a request came from, or "" if it is unknown (rule W1). A trusted proxy
// appends its client to X-Forwarded-For, so the header is read backwards up to the first untrusted address.
// Earlier entries could be forged.
func ClientAddress(r *http.Request, proxies []netip.Prefix) string {
	ip := ParseAddress(r.RemoteAddr)
	if header := r.Header["X-Forwarded-For"]; len(header) > 0 && len(proxies) > 0 {
		hops := strings.Split(strings.Join(header, ","), ",")
		for _, hop := range slices.Backward(hops) {
			// ip is the address that reported this hop.
			if !slices.ContainsFunc(proxies, func(proxy netip.Prefix) bool { return proxy.Contains(ip) }) {
				break
			}
			ip = ParseAddress(strings.TrimSpace(hop))
		}
	}
	if !ip.IsValid() {
		return ""
	}
	return ip.String()
}

// ParseAddress reads an IP address with or without a port. The result is invalid if it is neither.
func ParseAddress(text string) netip.Addr {
	addrPort, err := netip.ParseAddrPort(text)
	ip := addrPort.Addr()
	if err != nil {
		ip, _ = netip.ParseAddr(strings.Trim(text, "[]"))
	}
	return ip.Unmap().WithZone("")
}

// CheckAddress validates an IP address, with or without a port.
func CheckAddress(field, text string) error {
	if !ParseAddress(text).IsValid() {
		return fmt.Errorf("%s: %.50q is not an IP address", field, text)
	}
	return nil
}

// DeadlineContext is like the context of context.WithDeadline, but starts its timer only on first use. A stale
// read never waits, so it needs no timer.
type DeadlineContext struct {
	parent   context.Context
	deadline time.Time

	once   sync.Once
	inner  context.Context
	cancel context.CancelFunc
}

// WithDeadline returns a context that ends at the given time, or with its parent. The caller must call Stop.
func WithDeadline(parent context.Context, at time.Time) *DeadlineContext {
	return &DeadlineContext{parent: parent, deadline: at}
}

func (d *DeadlineContext) startTimer() context.Context {
	d.once.Do(func() { d.inner, d.cancel = context.WithDeadline(d.parent, d.deadline) })
	return d.inner
}

// Stop cancels the context. If the timer has not started, Stop doesn't start it.
func (d *DeadlineContext) Stop() {
	d.once.Do(func() { d.inner, d.cancel = context.WithCancel(context.Background()) })
	d.cancel()
}

// Deadline implements context.Context.
func (d *DeadlineContext) Deadline() (time.Time, bool) {
	if parentDeadline, ok := d.parent.Deadline(); ok && parentDeadline.Before(d.deadline) {
		return parentDeadline, true
	}
	return d.deadline, true
}

// Done implements context.Context.
func (d *DeadlineContext) Done() <-chan struct{} { return d.startTimer().Done() }

// Err implements context.Context.
func (d *DeadlineContext) Err() error { return d.startTimer().Err() }

// Value implements context.Context.
func (d *DeadlineContext) Value(key any) any { return d.startTimer().Value(key) }

// ShortenToDeadline shortens wait so that there is time to respond before the context's deadline.
func ShortenToDeadline(ctx context.Context, wait time.Duration) time.Duration {
	if deadline, ok := ctx.Deadline(); ok {
		remaining := time.Until(deadline)
		timeToRespond := min(remaining/4, time.Second)
		return min(wait, remaining-timeToRespond)
	}
	return wait
}

// PutPoolCommands returns the pools that a command defines.
func PutPoolCommands(body *fsmpb.Body) []*fsmpb.PutPool {
	if put := body.GetPutPool(); put != nil {
		return []*fsmpb.PutPool{put}
	}
	return body.GetPutPools().GetPools()
}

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
		switch isAllowed := slices.Contains(allowed, name); {
		case !isAllowed && !lenient:
			q.Reject(name, Quote(name)+" is not a parameter of this path")
		case isAllowed && len(values[name]) > 1:
			q.Reject(name, fmt.Sprintf("%s: it appears %d times", name, len(values[name])))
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

// ID reads the id of an object. It returns 0 if the parameter is absent.
func (q *Query) ID(name string) uint64 { return q.Number(name, 1, MaxID, 0) }

// AfterID reads the id after which a page begins.
func (q *Query) AfterID() uint64 { return q.Number("after", 0, MaxID, 0) }

// Text reads a string and validates it with check. It returns "" if the parameter is absent.
func (q *Query) Text(name string, check Check) string {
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
func (q *Query) RequiredText(name string, check Check) string {
	if !q.Values.Has(name) {
		q.Reject(name, name+": the value is missing")
	}
	return q.Text(name, check)
}

// Name reads the name of a pool, a product or a similar object. It returns "" if the parameter is absent.
func (q *Query) Name(parameter string) string { return q.Text(parameter, signed.CheckName) }

// Time reads an RFC 3339 time. It returns fallback if the parameter is absent, or if it is "to", the end of a period,
// and has the value neverText, which the command line sends for 9999-12-31.
func (q *Query) Time(name string, fallback time.Time) time.Time {
	at := fallback
	q.Text(name, func(field, text string) (err error) {
		if name != "to" || text != neverText {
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
		q.Reject(name, name+": "+Quote(word)+" is neither "+words[0]+" nor "+words[1])
	}
	return word
}

// Bool reads a parameter that is true or false. The default is false.
func (q *Query) Bool(name string) bool { return q.OneOf(name, "false", "true") == "true" }

// Err returns one error for all faults so far, or nil.
func (q *Query) Err() error { return Malformed(q.faults) }
