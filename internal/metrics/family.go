package metrics

import (
	"slices"

	"github.com/prometheus/client_golang/prometheus"
)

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

func findFamily(list []Family, name string) Family {
	i := slices.IndexFunc(list, func(f Family) bool { return f.Name == name })
	if i < 0 {
		panic("metrics: " + name + " is in no table")
	}
	return list[i]
}

func (f Family) desc() *prometheus.Desc {
	return prometheus.NewDesc(f.Name, f.Help, f.Labels, nil)
}

// descsByName returns the descriptors for metrics whose values are read at each scrape.
func descsByName(list []Family) map[string]*prometheus.Desc {
	all := make(map[string]*prometheus.Desc, len(list))
	for _, f := range list {
		all[f.Name] = f.desc()
	}
	return all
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

func (m factory) gauge(name string) prometheus.Gauge { return m.gaugeVec(name).WithLabelValues() }
