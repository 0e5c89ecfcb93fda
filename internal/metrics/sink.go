package metrics

import (
	"slices"
	"sync"

	hashicorp "github.com/hashicorp/go-metrics"
	"github.com/prometheus/client_golang/prometheus"
)

// maxPeers limits how many series a label from a library can create. Such a label is usually the id of a peer, and the
// series of former peers are never deleted. All further peers share one series, with the value otherLabel.
const maxPeers = 32

// Sink passes the values that libraries report to hashicorp/go-metrics on to Prometheus. It drops those that have
// no entry in mappings, so that only documented metrics are exported. It is safe for concurrent use.
type Sink struct{ byName map[string]*libraryMetric }

var _ hashicorp.MetricSink = (*Sink)(nil)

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
		if spec.scale == 0 {
			spec.scale = 1 // the value needs no conversion
		}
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

// registerFamily registers the Prometheus metric that a mapping refers to.
func (m factory) registerFamily(spec mapping) recorderFactory {
	switch findFamily(m.families, spec.family).Type {
	case counter:
		vec := m.counterVec(spec.family)
		return func(values ...string) recordFunc { return vec.WithLabelValues(values...).Add }
	case gauge:
		vec := m.gaugeVec(spec.family)
		return func(values ...string) recordFunc { return vec.WithLabelValues(values...).Set }
	}
	vec := m.histogramVec(spec.family, spec.histogramBuckets())
	return func(values ...string) recordFunc { return vec.WithLabelValues(values...).Observe }
}

// histogramBuckets chooses the buckets for a long operation, for any other duration, or for a size.
func (spec mapping) histogramBuckets() []float64 {
	isDuration := spec.scale == secondsPerMs // the libraries report all durations in milliseconds
	switch {
	case spec.isSlow:
		return snapshotBuckets
	case isDuration:
		return latencyBuckets
	}
	return byteBuckets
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
