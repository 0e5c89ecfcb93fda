// Package metrics defines a node's Prometheus metrics, which docs/reference/metrics.md lists. Some are updated as
// requests are handled (request.go), some are reported by libraries (sink.go), and the rest are read from the node
// and its state at each scrape (node.go, seat.go).
//
// A scrape reads an immutable view, and counters that the state keeps anyway. It blocks no writes and doesn't iterate
// over leases. The number of series is bounded.
package metrics

import (
	"bytes"
	"fmt"
	"time"

	hashicorp "github.com/hashicorp/go-metrics"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/common/expfmt"
)

// Metrics has the metrics of one node. It is safe for concurrent use.
type Metrics struct {
	Requests
	// Sink receives the metrics of Raft, its log store and memberlist, once it is installed as the global sink.
	Sink     *Sink
	registry *prometheus.Registry
}

// New creates a separate registry with the metrics of the Go runtime, the process and licet.
func New() *Metrics {
	registry := prometheus.NewRegistry()
	registry.MustRegister(
		collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}),
	)
	return &Metrics{Requests: newRequests(registry), Sink: newSink(registry), registry: registry}
}

// InstallGlobalSink makes Raft, its log store and memberlist report to m. These libraries have one sink for the whole
// process, so if it runs several nodes, the last caller gets the values of all.
func (m *Metrics) InstallGlobalSink() error {
	_, err := hashicorp.NewGlobal(&hashicorp.Config{FilterDefault: true, TimerGranularity: time.Millisecond}, m.Sink)
	return err
}

// Gatherer returns the registry, for tests.
func (m *Metrics) Gatherer() prometheus.Gatherer { return m.registry }

// Text returns the current values of all metrics in Prometheus' text format.
func (m *Metrics) Text() ([]byte, error) {
	all, err := m.registry.Gather()
	if err != nil {
		return nil, fmt.Errorf("metrics: %w", err)
	}
	var out bytes.Buffer
	e := expfmt.NewEncoder(&out, expfmt.NewFormat(expfmt.TypeTextPlain))
	for _, f := range all {
		if err := e.Encode(f); err != nil {
			return nil, fmt.Errorf("metrics: %w", err)
		}
	}
	return out.Bytes(), nil
}
