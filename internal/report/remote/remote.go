// Package remote asks a cluster for reports.
package remote

import (
	"bytes"
	"context"
	"encoding/json"

	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/report"
)

// Ask has a node make a report, and calls progress with the percentage done. Its errors are a
// *report.Fault, or the client's.
func Ask(
	ctx context.Context, c *client.Client, q report.Question, progress func(percent int), options ...client.ReadOption,
) (*report.Answer, error) {
	in := &lines{progress: progress}
	zone := ""
	if q.Zone != nil {
		zone = q.Zone.String()
	}
	_, err := c.Report(ctx, client.ReportQuestion{
		Kind:    q.Kind,
		Pool:    q.Pool,
		Product: q.Product,
		From:    q.From,
		To:      q.To,
		By:      q.By,
		Per:     q.Per,
		Within:  q.Within,
		Idle:    q.Idle,
		Seats:   q.More,
		Names:   q.Names,
		Zone:    zone,
		Vendor:  q.Vendor,
		Server:  q.Server,
	}, in, options...)
	switch {
	case err != nil:
		return nil, err
	case in.all.Fault != nil:
		return nil, in.all.Fault
	case in.all.Answer == nil:
		return nil, &report.Fault{Code: report.Unreadable, Detail: "the node's report is incomplete"}
	}
	in.all.Answer.Points = append([]report.Point{}, in.all.Points...)
	in.all.Answer.Holders = append([]report.Holder{}, in.all.Holders...)
	in.all.Answer.Verdicts = append([]report.Recommendation{}, in.all.Verdicts...)
	in.all.Answer.Charges = append([]report.Charge{}, in.all.Charges...)
	return in.all.Answer, nil
}

// lines puts the lines of a report together as they come.
type lines struct {
	progress func(percent int)
	rest     []byte
	all      report.Line
}

func (l *lines) Write(b []byte) (int, error) {
	for part := range bytes.Lines(b) {
		l.rest = append(l.rest, part...)
		if !bytes.HasSuffix(part, []byte("\n")) {
			break
		}
		var x report.Line
		if err := json.Unmarshal(l.rest, &x); err != nil {
			return 0, err
		}
		x.Points = append(l.all.Points, x.Points...)
		x.Holders = append(l.all.Holders, x.Holders...)
		x.Verdicts = append(l.all.Verdicts, x.Verdicts...)
		x.Charges = append(l.all.Charges, x.Charges...)
		l.all = x
		l.rest = l.rest[:0]
		l.progress(x.Percent)
	}
	return len(b), nil
}
