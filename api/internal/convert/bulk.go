package convert

import (
	"bytes"
	"encoding/json"
	"strconv"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// BulkJSON returns the same text as a json.Encoder that doesn't escape HTML. Reflection over the many optional fields
// of a lease would take a tenth of a bulk checkout's time, so it writes the usual results itself.
func BulkJSON(results []apiv1.BulkResult) ([]byte, error) {
	usualBytes := 64
	if len(results) > 0 && results[0].Lease != nil {
		usualBytes = 288
	}
	text := bytes.NewBuffer(make([]byte, 0, usualBytes*len(results)))
	encoder := json.NewEncoder(text)
	encoder.SetEscapeHTML(false)
	text.WriteString(`{"results":[`)
	for i := range results {
		if i > 0 {
			text.WriteByte(',')
		}
		switch r := &results[i]; {
		case *r == apiv1.BulkResult{Lease: r.Lease} && isUsualLease(r.Lease):
			text.Write(appendGranted(text.AvailableBuffer(), r.Lease))
		case *r == apiv1.BulkResult{Returned: r.Returned} && isUsualReturn(r.Returned):
			b := append(text.AvailableBuffer(), `{"returned":{"already":false,"lease":`...)
			text.Write(append(strconv.AppendUint(b, r.Returned.Lease, 10), "}}"...))
		default:
			if err := encoder.Encode(r); err != nil {
				return nil, err
			}
			text.Truncate(text.Len() - len("\n"))
		}
	}
	text.WriteString("]}\n")
	return text.Bytes(), nil
}

func isUsualReturn(x *apiv1.LeaseEnded) bool {
	return x != nil && *x == apiv1.LeaseEnded{Lease: x.Lease}
}

// isUsualLease reports whether a lease has exactly the fields that appendGranted writes, and no text to escape.
func isUsualLease(l *apiv1.Lease) bool {
	if l == nil || l.Handle == "" || l.TTL == 0 {
		return false
	}
	for _, text := range [...]string{l.Client, l.Handle, l.Pool, l.Product, l.User} {
		for _, c := range []byte(text) {
			if c < ' ' || c > '~' || c == '"' || c == '\\' {
				return false
			}
		}
	}
	return *l == apiv1.Lease{
		Client: l.Client, Count: l.Count, Ends: l.Ends, Handle: l.Handle, ID: l.ID, Pool: l.Pool, Product: l.Product,
		Since: l.Since, TTL: l.TTL, User: l.User,
	}
}

func appendGranted(b []byte, l *apiv1.Lease) []byte {
	b = append(append(b, `{"lease":{"borrow":false,"client":"`...), l.Client...)
	b = strconv.AppendUint(append(b, `","count":`...), l.Count, 10)
	b = l.Ends.AppendFormat(append(b, `,"ends":"`...), time.RFC3339Nano)
	b = append(append(b, `","handle":"`...), l.Handle...)
	b = strconv.AppendUint(append(b, `","id":`...), l.ID, 10)
	b = append(append(b, `,"lingering":false,"pool":"`...), l.Pool...)
	b = append(append(b, `","product":"`...), l.Product...)
	b = l.Since.AppendFormat(append(b, `","renewals":0,"since":"`...), time.RFC3339Nano)
	b = strconv.AppendUint(append(b, `","ttl":`...), uint64(l.TTL), 10)
	b = append(append(b, `,"user":"`...), l.User...)
	return append(b, `"}}`...)
}
