package server

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracehttp"
	"go.opentelemetry.io/otel/sdk/resource"
	sdk "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/trace"

	"github.com/licet/licet/config"
	"github.com/licet/licet/internal/system/trust"
)

// Limits for exporting spans. Spans are dropped if the queue is full or an export fails, so requests never wait.
const (
	maxQueuedSpans   = 2048
	maxSpansPerBatch = 512
	traceInterval    = time.Second
	traceTimeout     = 5 * time.Second
	// traceFlushTimeout limits how long a shutdown waits for the queued spans to be sent.
	traceFlushTimeout = 3 * time.Second
)

// startTracing sends spans to an OpenTelemetry collector, without waiting for it. The tracer is nil if the
// configuration names none. stop sends the queued spans, for up to traceFlushTimeout.
func startTracing(
	ctx context.Context, c config.Config, version string, log hclog.Logger,
) (_ trace.Tracer, stop func(), _ error) {
	if c.Tracing.Endpoint == "" {
		return nil, func() {}, nil
	}
	// Without a handler, the library prints its errors to standard error.
	otel.SetErrorHandler(otel.ErrorHandlerFunc(func(err error) { log.Warn("tracing", "reason", err) }))
	options := []otlptracehttp.Option{
		otlptracehttp.WithEndpointURL(c.Tracing.Endpoint),
		otlptracehttp.WithTimeout(traceTimeout),
		otlptracehttp.WithCompression(otlptracehttp.GzipCompression),
		otlptracehttp.WithRetry(otlptracehttp.RetryConfig{Enabled: false}),
	}
	// If Go's default CAs are the right ones, leave the choice to the library, which has variables for it.
	if tls := trust.Config(nil); tls.RootCAs != nil && strings.HasPrefix(c.Tracing.Endpoint, "https:") {
		options = append(options, otlptracehttp.WithTLSClientConfig(tls))
	}
	sender, err := otlptracehttp.New(ctx, options...)
	if err != nil {
		return nil, nil, fmt.Errorf("tracing.endpoint: %w", err)
	}
	provider := sdk.NewTracerProvider(
		sdk.WithSampler(sdk.ParentBased(sdk.TraceIDRatioBased(c.Tracing.Ratio))),
		sdk.WithResource(resource.NewSchemaless(
			attribute.String("service.name", "licet"), attribute.String("service.version", version),
			attribute.String("service.instance.id", c.Node.ID), attribute.String("licet.site", c.Node.Site),
		)),
		sdk.WithBatcher(
			&loggingExporter{SpanExporter: sender, endpoint: c.Tracing.Endpoint, log: log},
			sdk.WithMaxQueueSize(maxQueuedSpans),
			sdk.WithMaxExportBatchSize(maxSpansPerBatch),
			sdk.WithBatchTimeout(traceInterval),
			sdk.WithExportTimeout(traceTimeout),
		),
	)
	return provider.Tracer("licet"), func() {
		ctx, cancel := context.WithTimeout(context.Background(), traceFlushTimeout)
		defer cancel()
		if err := provider.Shutdown(ctx); err != nil {
			log.Warn("the last spans were not sent", "reason", err)
		}
	}, nil
}

// loggingExporter wraps an exporter. It logs once when exports begin to fail, and once when they work again.
type loggingExporter struct {
	sdk.SpanExporter
	endpoint string
	log      hclog.Logger

	mu sync.Mutex
	// droppedSpans counts the spans that were dropped since the last successful export.
	droppedSpans int
}

// maxLoggedReason limits the length of a logged error, which can contain a remote server's response.
const maxLoggedReason = 300

// ExportSpans implements sdk.SpanExporter. It logs failures itself, and always returns nil.
func (s *loggingExporter) ExportSpans(ctx context.Context, spans []sdk.ReadOnlySpan) error {
	err := s.SpanExporter.ExportSpans(ctx, spans)
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case err != nil && s.droppedSpans == 0:
		s.log.Warn("traces can't be sent; spans are dropped until the collector accepts them again",
			"endpoint", s.endpoint, "reason", fmt.Sprintf("%.*s", maxLoggedReason, err.Error()))
		s.droppedSpans = len(spans)
	case err != nil:
		s.droppedSpans += len(spans)
	case s.droppedSpans > 0:
		s.log.Info("sending traces has resumed", "endpoint", s.endpoint, "lost", s.droppedSpans)
		s.droppedSpans = 0
	}
	return nil
}
