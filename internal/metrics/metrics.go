// Package metrics defines a node's Prometheus metrics, which docs/reference/metrics.md lists. Some are updated as
// requests are handled (request.go), some are reported by libraries, and the rest are read from the node
// and its state at each scrape (node.go, seat.go).
//
// A scrape reads an immutable view, and counters that the state keeps anyway. It blocks no writes and doesn't iterate
// over leases. The number of series is bounded.
package metrics

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"sort"
	"strings"
	"sync"
	"sync/atomic"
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
	node     atomic.Pointer[nodeCollector]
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

// Gatherer returns all metrics, for tests.
func (m *Metrics) Gatherer() prometheus.Gatherer {
	return prometheus.Gatherers{m.registry, m.nodeRegistry(context.Background())}
}

// nodeRegistry returns a registry for one scrape, because a collector has no other way to learn of the scrape's end.
func (m *Metrics) nodeRegistry(ctx context.Context) *prometheus.Registry {
	registry := prometheus.NewRegistry()
	if c := m.node.Load(); c != nil {
		registry.MustRegister(&nodeCollector{descs: c.descs, read: c.read, cancelled: ctx.Err})
	}
	return registry
}

// Text returns the current values of all metrics in Prometheus' text format. It gives up when ctx ends.
func (m *Metrics) Text(ctx context.Context) ([]byte, error) {
	all, err := m.registry.Gather()
	ofNode, nodeErr := m.nodeRegistry(ctx).Gather()
	all = append(all, ofNode...)
	sort.Slice(all, func(i, j int) bool { return all[i].GetName() < all[j].GetName() })
	err = errors.Join(err, nodeErr, ctx.Err())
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

// The Prometheus metric types.
const (
	counter   = "counter"
	gauge     = "gauge"
	histogram = "histogram"
)

// Family describes a metric, with all of its labelled series. docs/reference/metrics.md has a row for each.
type Family struct {
	Name, Type string
	Labels     []string
	Unit, Help string
}

// Families returns a new slice with all of licet's own metrics, in the order of docs/reference/metrics.md.
func Families() []Family {
	return slices.Concat(nodeFamilies, seatFamilies, requestFamilies, raftFamilies)
}

func newCounter(name, help string) Family   { return newFamily(name, counter, help) }
func newGauge(name, help string) Family     { return newFamily(name, gauge, help) }
func newHistogram(name, help string) Family { return newFamily(name, histogram, help) }

// newFamily takes a time's or a size's unit from the name, where Prometheus' conventions put it.
func newFamily(name, kind, help string) Family {
	f := Family{Name: name, Type: kind, Help: help}
	switch {
	case strings.Contains(name, "_timestamp_seconds"):
		f.Unit = "seconds since 1970"
	case strings.Contains(name, "_seconds"):
		f.Unit = "seconds"
	case strings.Contains(name, "_bytes"):
		f.Unit = "bytes"
	}
	return f
}

func (f Family) by(labels ...string) Family {
	f.Labels = labels
	return f
}

func (f Family) in(unit string) Family {
	f.Unit = unit
	return f
}

func findFamily(list []Family, name string) Family {
	i := slices.IndexFunc(list, func(f Family) bool { return f.Name == name })
	if i < 0 {
		panic("metrics: " + name + " is in no table")
	}
	return list[i]
}

// The buckets of the histograms.
var (
	// latencyBuckets range from the latency of an idle node to the request timeout, in seconds.
	latencyBuckets = []float64{.0001, .00025, .0005, .001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10}
	// snapshotBuckets are for operations that write or transfer the whole state.
	snapshotBuckets = []float64{.001, .01, .1, .5, 1, 5, 10, 30, 60, 300, 1800}
	// queueWaitBuckets are for users who wait for a seat, from a second to a day.
	queueWaitBuckets = []float64{1, 5, 15, 60, 300, 900, 3600, 4 * 3600, 24 * 3600}
	batchBuckets     = []float64{1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1024, 4096}
	byteBuckets      = []float64{256, 1 << 10, 4 << 10, 16 << 10, 64 << 10, 256 << 10, 1 << 20, 4 << 20}
)

// factory creates and registers the metrics in a list of families. It panics if a name is not in the list, or has
// another type.
type factory struct {
	families []Family
	registry *prometheus.Registry
}

func (m factory) family(name, kind string) Family {
	f := findFamily(m.families, name)
	if f.Type != kind {
		panic("metrics: " + name + " is no " + kind)
	}
	return f
}

func (m factory) histogramVec(name string, buckets []float64) *prometheus.HistogramVec {
	f := m.family(name, histogram)
	v := prometheus.NewHistogramVec(prometheus.HistogramOpts{Name: f.Name, Help: f.Help, Buckets: buckets}, f.Labels)
	m.registry.MustRegister(v)
	return v
}

func (m factory) histogram(name string, buckets []float64) prometheus.Observer {
	return m.histogramVec(name, buckets).WithLabelValues()
}

func (m factory) counterVec(name string) *prometheus.CounterVec {
	f := m.family(name, counter)
	v := prometheus.NewCounterVec(prometheus.CounterOpts{Name: f.Name, Help: f.Help}, f.Labels)
	m.registry.MustRegister(v)
	return v
}

func (m factory) counter(name string) prometheus.Counter { return m.counterVec(name).WithLabelValues() }

func (m factory) gaugeVec(name string) *prometheus.GaugeVec {
	f := m.family(name, gauge)
	v := prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: f.Name, Help: f.Help}, f.Labels)
	m.registry.MustRegister(v)
	return v
}

// maxPeers limits how many series a label from a library can create. Such a label is usually the id of a peer, and the
// series of former peers are never deleted. All further peers share one series, with the value otherLabel.
const maxPeers = 32

// Sink passes the values that libraries report to hashicorp/go-metrics on to Prometheus. It drops those that have
// no entry in mappings, so that only documented metrics are exported. It is safe for concurrent use.
type Sink struct{ byName map[string]*libraryMetric }

// recordFunc adds a value to one Prometheus series.
type recordFunc func(value float64)

// recorderFactory returns the recordFunc for the series with the given label values.
type recorderFactory func(values ...string) recordFunc

// libraryMetric connects one metric of a library to its Prometheus series.
type libraryMetric struct {
	mapping
	newRecorder recorderFactory
	// fixedRecorder is set if the mapping uses no label of the library, and so has only one series.
	fixedRecorder recordFunc

	mu        sync.RWMutex
	recorders map[string]recordFunc // by the value of the library's label
}

// newSink registers a Prometheus metric (a family of series) for each entry of mappings.
func newSink(registry *prometheus.Registry) *Sink {
	m := factory{raftFamilies, registry}
	// Several mappings can feed one family, with different label values, but a family must be registered only once.
	registered := map[string]recorderFactory{}
	s := &Sink{byName: make(map[string]*libraryMetric, len(mappings))}
	for key, spec := range mappings {
		if registered[spec.family] == nil {
			registered[spec.family] = m.registerFamily(spec)
		}
		metric := &libraryMetric{
			mapping: spec, newRecorder: registered[spec.family], recorders: map[string]recordFunc{},
		}
		if spec.libraryLabel == "" {
			metric.fixedRecorder = metric.newRecorder(spec.labelValues...)
		}
		s.byName[key] = metric
	}
	return s
}

func (m factory) registerFamily(spec mapping) recorderFactory {
	switch findFamily(m.families, spec.family).Type {
	case counter:
		vec := m.counterVec(spec.family)
		return func(values ...string) recordFunc { return vec.WithLabelValues(values...).Add }
	case gauge:
		vec := m.gaugeVec(spec.family)
		return func(values ...string) recordFunc { return vec.WithLabelValues(values...).Set }
	}
	vec := m.histogramVec(spec.family, spec.buckets)
	return func(values ...string) recordFunc { return vec.WithLabelValues(values...).Observe }
}

// record passes a library's value on to its Prometheus series. It joins the key by hand to avoid an allocation.
func (s *Sink) record(key []string, value float32, labels []hashicorp.Label) {
	name := make([]byte, 0, 64)
	for i, part := range key {
		if i > 0 {
			name = append(name, '.')
		}
		name = append(name, part...)
	}
	metric := s.byName[string(name)]
	if metric == nil {
		return
	}
	recorder := metric.fixedRecorder
	if recorder == nil {
		for _, l := range labels {
			if l.Name == metric.libraryLabel {
				recorder = metric.recorderFor(l.Value)
			}
		}
	}
	// Adding a negative value to a counter would panic.
	if recorder != nil && value >= 0 {
		recorder(float64(value) * metric.scale)
	}
}

// recorderFor returns the recorder for a value of the library's label, and creates its series on first use.
func (metric *libraryMetric) recorderFor(value string) recordFunc {
	metric.mu.RLock()
	recorder := metric.recorders[value]
	metric.mu.RUnlock()
	if recorder != nil {
		return recorder
	}
	metric.mu.Lock()
	defer metric.mu.Unlock()
	if len(metric.recorders) >= maxPeers {
		value = otherLabel
	}
	if metric.recorders[value] == nil {
		metric.recorders[value] = metric.newRecorder(append(slices.Clone(metric.labelValues), value)...)
	}
	return metric.recorders[value]
}

// SetGauge implements hashicorp.MetricSink.
func (s *Sink) SetGauge(key []string, value float32) { s.record(key, value, nil) }

// SetGaugeWithLabels implements hashicorp.MetricSink.
func (s *Sink) SetGaugeWithLabels(key []string, value float32, labels []hashicorp.Label) {
	s.record(key, value, labels)
}

// EmitKey implements hashicorp.MetricSink.
func (s *Sink) EmitKey([]string, float32) {}

// IncrCounter implements hashicorp.MetricSink.
func (s *Sink) IncrCounter(key []string, value float32) { s.record(key, value, nil) }

// IncrCounterWithLabels implements hashicorp.MetricSink.
func (s *Sink) IncrCounterWithLabels(key []string, value float32, labels []hashicorp.Label) {
	s.record(key, value, labels)
}

// AddSample implements hashicorp.MetricSink.
func (s *Sink) AddSample(key []string, value float32) { s.record(key, value, nil) }

// AddSampleWithLabels implements hashicorp.MetricSink.
func (s *Sink) AddSampleWithLabels(key []string, value float32, labels []hashicorp.Label) {
	s.record(key, value, labels)
}
