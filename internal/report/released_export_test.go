package report

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/dayrecord"
	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/stats"
)

// DayRecordText describes a stored day record: a line for its index, and then each page with a line for each event.
func DayRecordText(path string) (string, error) {
	x, err := dayrecord.Open(path, new([]byte), dayrecord.GroupMask(nil), func(_, _ []byte, _ int) bool { return true })
	if err != nil {
		return "", err
	}
	defer x.Close()
	var pages []string
	for of, p := range x.Pages {
		encoded, err := x.ReadPage(of, nil)
		if err != nil {
			return "", err
		}
		text := fmt.Sprintf("pool %s, page %d, products %q, denied %t\n", of.Pool, of.Kind, p.Products, p.HasDenials)
		err = new(dayrecord.Decoder).Decode(encoded, x.Date, func(e *events.Event) { text += eventText(e, x.Date) })
		if err != nil {
			return "", err
		}
		pages = append(pages, text)
	}
	slices.Sort(pages)
	head := fmt.Sprintf("%s, after row %d, unusual %t\n", x.Date.Format(time.DateOnly), x.StartsAfterSeq, x.HasRemarks)
	return head + strings.Join(pages, ""), nil
}

// eventText names the kind, because a day record stores its number, and leaves out the fields that are empty.
func eventText(e *events.Event, date time.Time) string {
	kinds := map[events.Kind]string{
		events.Granted:        "granted",
		events.Denied:         "denied",
		events.Queued:         "queued",
		events.Released:       "returned",
		events.PoolDefined:    "defined",
		events.Dequeued:       "dequeued",
		events.SeatTimeUsed:   "used",
		events.ServerQueued:   "queued-there",
		events.ServerDequeued: "dequeued-there",
	}
	text := fmt.Sprintf("  %s %s", e.At.Sub(date), kinds[e.Kind])
	fields := []any{
		"lease",
		e.LeaseID,
		"ticket",
		e.TicketID,
		"repeats",
		e.Repeats,
		"ms",
		e.Seats,
		"cost",
		e.UnitsPerSeat,
		"code",
		e.Reason,
		"size",
		e.Definition.GetPool().GetSize(),
		"site",
		e.Definition.GetPool().GetSite(),
		"product",
		e.Product,
		"user",
		e.User,
		"client",
		e.Host,
		"count",
		e.Checkout.GetCount(),
		"groups",
		e.Checkout.GetGroups(),
		"centre",
		e.Checkout.GetCostCentre(),
		"seat",
		e.Checkout.GetSeat(),
		"job",
		e.Checkout.GetJob(),
		"numbers",
		e.LeaseRecord.GetSeatNumbers(),
	}
	for field := range slices.Chunk(fields, 2) {
		if !reflect.ValueOf(field[1]).IsZero() {
			text += fmt.Sprintf(" %s=%v", field[0], field[1])
		}
	}
	return text + "\n"
}

// Observed returns the parts of an hour in which a monitored pool was stale and full, and the hour's origin.
func Observed(h *stats.Hour) (stale, full time.Duration, source string) {
	sources := map[stats.Origin]string{
		stats.OriginLicet:     "granted",
		stats.OriginMonitored: "observed",
		stats.OriginStale:     "lost",
	}
	return h.StaleTime(), time.Duration(h.FullMs&core.Mask48) * time.Millisecond, sources[h.Origin]
}

// Logged returns the part of an hour in which licet read the monitored servers' logs.
func Logged(h *stats.Hour) time.Duration {
	return time.Duration(h.LoggedMs&core.Mask48) * time.Millisecond
}
