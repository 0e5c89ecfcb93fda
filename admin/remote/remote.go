// Package remote asks a cluster for reports and whole lists, on behalf of a user. It is not a stable API.
package remote

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"time"

	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/recommend"
	"github.com/licet/licet/internal/report/stats"
)

// Ask runs a report on a node, and calls progress with the percentage done. It returns a *core.Fault, or an error of
// the client.
func Ask(
	ctx context.Context, c *client.Client, question report.Question, progress func(percent int),
	options ...client.ReadOption,
) (*report.Answer, error) {
	stream := &lineMerger{progress: progress}
	zone := ""
	if question.Calendar() != time.UTC {
		zone = report.FormatZone(question.Zone, time.Now())
	}
	if question.Resource != 0 {
		options = append(options, func(query url.Values) { query.Set("resource", fmt.Sprint(question.Resource)) })
	}
	_, err := c.Report(ctx, client.ReportQuestion{
		Kind:    question.Kind,
		Pool:    question.Pool,
		Product: question.Product,
		From:    question.From,
		To:      question.To,
		By:      question.GroupBy,
		Per:     question.SplitBy,
		Within:  question.AllowedWait,
		Idle:    question.IdleAfter,
		Seats:   question.SeatChanges,
		Names:   question.ShowRealNames,
		Zone:    zone,
		Vendor:  question.Vendor,
		Server:  question.Server,
		User:    question.User,
		Own:     question.Own,

		Contract: question.Contract,
	}, stream, options...)
	switch {
	case err != nil:
		return nil, err
	case stream.merged.Fault != nil:
		return nil, stream.merged.Fault
	case stream.merged.Answer == nil:
		return nil, &core.Fault{Code: core.Unreadable, Detail: "the node's report is incomplete"}
	}
	// The long lists arrive apart from the answer. Copy them into it, so that even an empty one is not nil.
	answer := stream.merged.Answer
	answer.Points = append([]stats.Point{}, stream.merged.Points...)
	answer.Holders = append([]report.Holder{}, stream.merged.Holders...)
	answer.Recommendations = append([]recommend.Recommendation{}, stream.merged.Recommendations...)
	answer.Charges = append([]report.Charge{}, stream.merged.Charges...)
	answer.Sessions = append([]*report.Session{}, stream.merged.Sessions...)
	return answer, nil
}

// lineMerger is an io.Writer that merges the JSON lines of a streamed report as they arrive.
type lineMerger struct {
	progress func(percent int)
	// partial is the beginning of a line whose end has not arrived yet.
	partial []byte
	// merged is the latest line, with the lists of all lines so far. Only the last line has an Answer or a Fault.
	merged report.Line
}

func (l *lineMerger) Write(b []byte) (int, error) {
	for part := range bytes.Lines(b) {
		l.partial = append(l.partial, part...)
		if !bytes.HasSuffix(part, []byte("\n")) {
			break
		}
		var line report.Line
		if err := json.Unmarshal(l.partial, &line); err != nil {
			return 0, err
		}
		line.Points = append(l.merged.Points, line.Points...)
		line.Holders = append(l.merged.Holders, line.Holders...)
		line.Recommendations = append(l.merged.Recommendations, line.Recommendations...)
		line.Charges = append(l.merged.Charges, line.Charges...)
		line.Sessions = append(l.merged.Sessions, line.Sessions...)
		l.merged = line
		l.partial = l.partial[:0]
		l.progress(line.Percent)
	}
	return len(b), nil
}
