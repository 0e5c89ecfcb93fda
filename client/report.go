package client

import (
	"context"
	"fmt"
	"io"
	"math"
	"strconv"
	"strings"
	"time"
)

// ReportQuestion holds the parameters of GET /v1/reports/{report}. Empty fields take their
// defaults.
type ReportQuestion struct {
	// Kind is usage, denials, holders, forecast, what-if, verdict, week or seat-hours.
	Kind          string
	Pool, Product string
	From, To      time.Time
	By, Per       string
	// Within and Idle are rounded up to whole seconds.
	Within, Idle time.Duration
	Seats        []int64
	Names        bool
	// Zone is the time zone for the "week" report, such as Europe/Paris.
	Zone string
	// Vendor limits the report to that vendor's pools.
	Vendor string
	// Server limits the report to the pools of that monitored server.
	Server string
}

// Report runs a report on a node and streams it to w as JSON lines. The node stops working on the
// report when ctx is done.
func (c *Client) Report(
	ctx context.Context, q ReportQuestion, w io.Writer, options ...ReadOption,
) (*Answer[struct{}], error) {
	r := routeGetReport.read(options, q.Kind)
	r.accept = "application/x-ndjson"
	r.sink = w
	r.setTime("from", q.From)
	r.setTime("to", q.To)
	// Turn "[10 20 30]" into "10,20,30".
	seats := strings.ReplaceAll(strings.Trim(fmt.Sprint(q.Seats), "[]"), " ", ",")
	r.set("pool", q.Pool)
	r.set("product", q.Product)
	r.set("by", q.By)
	r.set("per", q.Per)
	r.set("seats", seats)
	r.set("zone", q.Zone)
	r.set("vendor", q.Vendor)
	r.set("server", q.Server)
	for name, d := range map[string]time.Duration{"within": q.Within, "idle": q.Idle} {
		if d != 0 {
			r.query.Set(name, strconv.Itoa(int(math.Ceil(d.Seconds()))))
		}
	}
	if q.Names {
		r.query.Set("names", "true")
	}
	return call[struct{}](ctx, c, r)
}
