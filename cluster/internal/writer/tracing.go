package writer

import (
	"context"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"

	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/replica"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/trail"
)

// The span names along a write's path (see docs/internals/decisions.md). A node only adds spans to existing
// traces. If a command is not traced, its proposal has no span and this file does nothing.
const (
	// spanForward runs on a follower, from queueing a command until the leader's answer. Each attempt has one.
	spanForward = "forward"
	// spanBatch runs on the leader, from a command's arrival until its batch starts.
	spanBatch = "batch"
	// spanEntry runs from the start of a command's batch until the entry is applied. The first traced command of an
	// entry gets the shared child spans, replicate and apply. The spans of the other commands link to it.
	spanEntry     = "entry"
	spanReplicate = "replicate"
	spanApply     = "apply"
)

// traceparent is the W3C Trace Context header that identifies a span between nodes.
const traceparent = "traceparent"

// spanOf returns the caller's span, or nil if the request is not traced.
func (w *Writer) spanOf(ctx context.Context) trace.Span {
	if w.core.Options.Tracer == nil {
		return nil
	}
	if span := trace.SpanFromContext(ctx); span.SpanContext().IsSampled() {
		return span
	}
	return nil
}

// spanFromTraceparent returns the span for another node's traceparent, or nil if that is empty, invalid or not sampled.
func (w *Writer) spanFromTraceparent(header string) trace.Span {
	if w.core.Options.Tracer == nil || header == "" {
		return nil
	}
	carrier := propagation.MapCarrier{traceparent: header}
	return w.spanOf(propagation.TraceContext{}.Extract(context.Background(), carrier))
}

func (w *Writer) sendToLeaderTraced(ctx context.Context, p *proposal) answer {
	_, p.span = w.core.Options.Tracer.Start(ctx, spanForward, trace.WithSpanKind(trace.SpanKindClient),
		trace.WithAttributes(attribute.String("licet.leader", w.core.Leader.ID())))
	a := w.sendToLeader(ctx, p)
	endSpan(p.span, a.err)
	return a
}

// traceSent adds a "sent" event with the size of the forwarded batch (the "frame") to the span. It returns the
// traceparent for the leader, or "" if the command is not traced.
func (p *proposal) traceSent(commands int) string {
	if p.span == nil {
		return ""
	}
	p.span.AddEvent("sent", trace.WithAttributes(attribute.Int("licet.frame.commands", commands)))
	carrier := propagation.MapCarrier{}
	propagation.TraceContext{}.Inject(p.context(), carrier)
	return carrier[traceparent]
}

// context returns a context with the proposal's span as the parent.
func (p *proposal) context() context.Context {
	return trace.ContextWithSpan(context.Background(), p.span)
}

// traceWait records how long each command waited for its batch, including those that have timed out.
func (w *Writer) traceWait(batch []*proposal) {
	if w.core.Options.Tracer == nil {
		return
	}
	for _, p := range batch {
		if p.span != nil {
			_, span := w.core.Options.Tracer.Start(p.context(), spanBatch, trace.WithTimestamp(p.queuedAt))
			span.End()
		}
	}
}

// entryTrace holds the spans of an entry's commands. It is nil if none of them is traced. It is not
// safe for concurrent use.
type entryTrace struct {
	tracer trace.Tracer
	began  time.Time
	spans  []trace.Span
}

func (w *Writer) traceEntry(batch []*proposal) *entryTrace {
	if w.core.Options.Tracer == nil {
		return nil
	}
	var e *entryTrace
	for _, p := range batch {
		if p.span == nil {
			continue
		}
		if e == nil {
			e = &entryTrace{tracer: w.core.Options.Tracer, began: time.Now()}
		}
		options := []trace.SpanStartOption{
			trace.WithTimestamp(e.began),
			trace.WithAttributes(attribute.Int("licet.entry.commands", len(batch))),
		}
		if len(e.spans) > 0 {
			options = append(options, trace.WithLinks(trace.Link{SpanContext: e.spans[0].SpanContext()}))
		}
		_, span := e.tracer.Start(p.context(), spanEntry, options...)
		e.spans = append(e.spans, span)
	}
	return e
}

// recordApplied adds the entry's index and term to the spans, and records the times for replicating and applying it.
func (e *entryTrace) recordApplied(index, term uint64, a *replica.Applied) {
	if e == nil {
		return
	}
	for _, span := range e.spans {
		//nolint:gosec // G115: indexes and terms never come near 2^63
		span.SetAttributes(
			attribute.Int64("licet.entry.index", int64(index)),
			attribute.Int64("licet.entry.term", int64(term)))
	}
	e.addChildSpan(spanReplicate, e.began, a.Began)
	e.addChildSpan(spanApply, a.Began, a.Ended)
}

func (e *entryTrace) addChildSpan(name string, began, ended time.Time) {
	_, span := e.tracer.Start(trace.ContextWithSpan(context.Background(), e.spans[0]), name, trace.WithTimestamp(began))
	span.End(trace.WithTimestamp(ended))
}

// end ends the spans. err is set if the entry has no outcome.
func (e *entryTrace) end(err *failure.Error) {
	if e == nil {
		return
	}
	for _, span := range e.spans {
		endSpan(span, err)
	}
}

// endSpan ends a span, and records the error's code if there is one. The error's text is left out,
// because it is only meant for the caller.
func endSpan(span trace.Span, err *failure.Error) {
	if err != nil {
		span.SetAttributes(attribute.String("error.type", string(err.Kind)))
		span.SetStatus(codes.Error, string(err.Kind))
	}
	span.End()
}

// recordMetrics updates the metrics with the outcome of a command that was submitted to this node.
func (w *Writer) recordMetrics(c *fsmpb.Command, body *fsmpb.Body, o *fsmpb.Outcome, err *failure.Error) {
	switch {
	case err != nil:
		w.core.Metrics.CountFailure(string(err.Kind))
		return
	case o.GetRepeated():
		return // a retry, which only got the outcome of the first attempt
	}
	// A bulk command counts once itself, and once for each of its items.
	itemOutcomes := o.GetBulk().GetOutcomes()
	items := body.GetBulk().GetItems()
	w.countOutcome(trail.CommandName(c), body, o) // CommandKind would need reflection
	if len(itemOutcomes) != len(items) {
		return // the items have no outcomes of their own, as when the whole command was refused
	}
	for i, item := range items {
		w.countOutcome(core.CommandKind(item), item, itemOutcomes[i])
	}
}

func (w *Writer) countOutcome(kind string, body *fsmpb.Body, o *fsmpb.Outcome) {
	outcome := "ok"
	switch {
	case o.GetRefusal() != nil:
		outcome = o.Refusal.Code
	case body.GetCheckout() != nil && o.GetTicket() != nil:
		outcome = "queued"
	}
	w.core.Metrics.CountOutcome(kind, outcome)
}
