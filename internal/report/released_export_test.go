package report

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"
)

// SheetText describes a stored sheet: a line for its index, and then each page with a line for each event.
func SheetText(path string) (string, error) {
	x, err := openSheet(path, new([]byte), groupsOf(nil), func(_, _ []byte, _ int) bool { return true })
	if err != nil {
		return "", err
	}
	defer x.close()
	var pages []string
	for of, p := range x.pages {
		events, err := x.unpack(of, nil)
		if err != nil {
			return "", err
		}
		text := fmt.Sprintf("pool %s, page %d, products %q, denied %t\n", of.pool, of.kind, p.products, p.denied)
		err = new(eventReader).read(events, x.day, func(e *Event) { text += eventText(e, x.day) })
		if err != nil {
			return "", err
		}
		pages = append(pages, text)
	}
	slices.Sort(pages)
	head := fmt.Sprintf("%s, after row %d, unusual %t\n", x.day.Format(time.DateOnly), x.after, x.unusual)
	return head + strings.Join(pages, ""), nil
}

// eventText names the kind, because a sheet stores its number, and leaves out the fields that are empty.
func eventText(e *Event, date time.Time) string {
	kinds := map[Kind]string{
		Granted: "granted", Denied: "denied", Queued: "queued", Returned: "returned", Defined: "defined",
		Dequeued: "dequeued", used: "used", queuedThere: "queued-there", dequeuedThere: "dequeued-there",
	}
	text := fmt.Sprintf("  %s %s", e.At.Sub(date), kinds[e.Kind])
	fields := []any{
		"lease", e.Lease, "ticket", e.Ticket, "repeats", e.Repeats, "ms", e.Seats, "cost", e.cost, "code", e.Code,
		"size", e.definition.GetPool().GetSize(), "site", e.definition.GetPool().GetSite(),
		"product", e.Product, "user", e.User, "client", e.Client, "count", e.ask.GetCount(),
		"groups", e.ask.GetGroups(), "centre", e.ask.GetCostCentre(), "seat", e.ask.GetSeat(), "job", e.ask.GetJob(),
		"numbers", e.lease.GetSeatNumbers(),
	}
	for field := range slices.Chunk(fields, 2) {
		if !reflect.ValueOf(field[1]).IsZero() {
			text += fmt.Sprintf(" %s=%v", field[0], field[1])
		}
	}
	return text + "\n"
}

// Observed returns the parts of an hour in which a monitored pool was stale and full, and what the hour rests on.
func (h *Hour) Observed() (stale, full time.Duration, source string) {
	sources := map[sight]string{granted: "granted", observed: "observed", lost: "lost"}
	return h.unknown(), time.Duration(h.fullMs&smallMask) * time.Millisecond, sources[h.sight]
}

// Logged returns the part of an hour in which licet read the monitored servers' logs.
func (h *Hour) Logged() time.Duration { return time.Duration(h.loggedMs&smallMask) * time.Millisecond }
