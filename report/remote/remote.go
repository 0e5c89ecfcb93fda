// Package remote asks a cluster for reports.
package remote

import (
	"bytes"
	"context"
	"encoding/json"

	"github.com/licet/licet/client"
	"github.com/licet/licet/report"
)

// Ask has a node make a report, and tells progress how far it is. Its errors are a *report.Fault, or the client's.
func Ask(ctx context.Context, c *client.Client, q report.Question, progress func(percent int), options ...client.ReadOption) (*report.Answer, error) {
	in := &lines{progress: progress}
	_, err := c.Report(ctx, client.ReportQuestion{
		Kind: q.Kind, Pool: q.Pool, Product: q.Product, From: q.From, To: q.To, By: q.By, Per: q.Per, Within: q.Within, Idle: q.Idle, Seats: q.More, Names: q.Names,
	}, in, options...)
	switch {
	case err != nil:
		return nil, err
	case in.all.Fault != nil:
		return nil, in.all.Fault
	case in.all.Answer == nil:
		return nil, &report.Fault{Code: report.Unreadable, Detail: "the node's report has no end"}
	}
	in.all.Answer.Points, in.all.Answer.Holders = append([]report.Point{}, in.all.Points...), append([]report.Holder{}, in.all.Holders...)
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
		if l.rest = append(l.rest, part...); !bytes.HasSuffix(part, []byte("\n")) {
			break
		}
		var x report.Line
		if err := json.Unmarshal(l.rest, &x); err != nil {
			return 0, err
		}
		x.Points, x.Holders = append(l.all.Points, x.Points...), append(l.all.Holders, x.Holders...)
		l.all, l.rest = x, l.rest[:0]
		l.progress(x.Percent)
	}
	return len(b), nil
}
