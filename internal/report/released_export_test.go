package report

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"
)

// DayRecordText describes a stored day record: a line for its index, and then each page with a line for each event.
func DayRecordText(path string) (string, error) {
	x, err := Open(path, new([]byte), groupMask(nil), func(_, _ []byte, _ int) bool { return true })
	if err != nil {
		return "", err
	}
	defer x.close()
	var pages []string
	for of, p := range x.pages {
		encoded, err := x.readPage(of, nil)
		if err != nil {
			return "", err
		}
		text := fmt.Sprintf("pool %s, page %d, products %q, denied %t\n", of.pool, of.kind, p.products, p.hasDenials)
		err = new(decoder).decode(encoded, x.date, func(e *Event) { text += eventText(e, x.date) })
		if err != nil {
			return "", err
		}
		pages = append(pages, text)
	}
	slices.Sort(pages)
	head := fmt.Sprintf("%s, after row %d, unusual %t\n", x.date.Format(time.DateOnly), x.startsAfter, x.hasRemarks)
	return head + strings.Join(pages, ""), nil
}

// eventText names the kind, because a day record stores its number, and leaves out the fields that are empty.
func eventText(e *Event, date time.Time) string {
	kinds := map[Kind]string{
		Granted: "granted", Denied: "denied", Queued: "queued", Returned: "returned", Defined: "defined",
		Dequeued: "dequeued", seatTimeUsed: "used", serverQueued: "queued-there", serverDequeued: "dequeued-there",
	}
	text := fmt.Sprintf("  %s %s", e.At.Sub(date), kinds[e.Kind])
	fields := []any{
		"lease", e.Lease, "ticket", e.Ticket, "repeats", e.Repeats, "ms", e.Seats, "cost", e.cost, "code", e.Code,
		"size", e.definition.GetPool().GetSize(), "site", e.definition.GetPool().GetSite(),
		"product", e.Product, "user", e.User, "client", e.Client, "count", e.checkout.GetCount(),
		"groups", e.checkout.GetGroups(), "centre", e.checkout.GetCostCentre(), "seat", e.checkout.GetSeat(), "job", e.checkout.GetJob(),
		"numbers", e.leaseRecord.GetSeatNumbers(),
	}
	for field := range slices.Chunk(fields, 2) {
		if !reflect.ValueOf(field[1]).IsZero() {
			text += fmt.Sprintf(" %s=%v", field[0], field[1])
		}
	}
	return text + "\n"
}

// Observed returns the parts of an hour in which a monitored pool was stale and full, and the hour's origin.
func Observed(h *Hour) (stale, full time.Duration, source string) {
	sources := map[origin]string{originLicet: "granted", originMonitored: "observed", originStale: "lost"}
	return h.staleTime(), time.Duration(h.fullMs&mask48) * time.Millisecond, sources[h.origin]
}

// Logged returns the part of an hour in which licet read the monitored servers' logs.
func Logged(h *Hour) time.Duration { return time.Duration(h.loggedMs&mask48) * time.Millisecond }
