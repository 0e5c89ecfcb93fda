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
	// By is how to group the results, such as by day or by user. Per is what to report separately, such as each
	// pool or each product.
	By, Per string
	// Within is how soon a request must get a seat to count as served. Idle is the time after which a seat is
	// reported as possibly idle. Both are rounded up to whole seconds.
	Within, Idle time.Duration
	// Seats lists the changes in the number of seats that the "what-if" report simulates.
	Seats []int64
	// Names shows real names instead of pseudonyms (rule R5).
	Names bool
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
	ctx context.Context, question ReportQuestion, w io.Writer, options ...ReadOption,
) (*Answer[struct{}], error) {
	r := routeGetReport.read(options, question.Kind)
	r.accept = "application/x-ndjson"
	r.downloadTo = w
	r.setTime("from", question.From)
	r.setTime("to", question.To)
	// Turn "[10 20 30]" into "10,20,30".
	seats := strings.ReplaceAll(strings.Trim(fmt.Sprint(question.Seats), "[]"), " ", ",")
	r.set("pool", question.Pool)
	r.set("product", question.Product)
	r.set("by", question.By)
	r.set("per", question.Per)
	r.set("seats", seats)
	r.set("zone", question.Zone)
	r.set("vendor", question.Vendor)
	r.set("server", question.Server)
	for name, d := range map[string]time.Duration{"within": question.Within, "idle": question.Idle} {
		if d != 0 {
			r.query.Set(name, strconv.Itoa(int(math.Ceil(d.Seconds()))))
		}
	}
	if question.Names {
		r.query.Set("names", "true")
	}
	return call[struct{}](ctx, c, r)
}
