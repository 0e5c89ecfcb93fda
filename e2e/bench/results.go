package main

import (
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"text/tabwriter"
	"time"
)

// result is one sample, with the system, round and load that it measures.
type result struct {
	system string
	round  int
	load   loadSpec
	sample sample
}

// results are all samples of a run.
type results []result

// add records a sample, and prints it as a line of progress.
func (r *results) add(system string, round int, spec loadSpec, s sample) {
	*r = append(*r, result{system, round, spec, s})
	fmt.Fprintf(os.Stderr, "round %d  %-8s %-48s %9.0f/s  p50 %8s  p99 %8s  p99.9 %8s\n",
		round, system, spec, s.rate(), formatDuration(s.P50), formatDuration(s.P99), formatDuration(s.P999))
}

// keys returns each combination of system and load once, in the order of measurement.
func (r results) keys() []result {
	var keys []result
	for _, entry := range r {
		if !slices.ContainsFunc(keys, func(k result) bool { return k.system == entry.system && k.load == entry.load }) {
			keys = append(keys, result{system: entry.system, load: entry.load})
		}
	}
	return keys
}

// samples returns the samples of a system under a load, one for each round.
func (r results) samples(system string, load loadSpec) []sample {
	var list []sample
	for _, entry := range r {
		if entry.system == system && entry.load == load {
			list = append(list, entry.sample)
		}
	}
	return list
}

// median returns the median of a metric over the samples.
func median(list []sample, metric func(sample) float64) float64 {
	values := make([]float64, len(list))
	for i, s := range list {
		values[i] = metric(s)
	}
	return lowerMedian(values)
}

// lowerMedian returns the median, or the lower of the two middle values. It returns 0 for an empty list.
func lowerMedian(values []float64) float64 {
	if len(values) == 0 {
		return 0
	}
	slices.Sort(values)
	return values[(len(values)-1)/2]
}

// micros converts a metric from a duration to microseconds.
func micros(metric func(sample) time.Duration) func(sample) float64 {
	return func(s sample) float64 { return float64(metric(s).Nanoseconds()) / 1000 }
}

// perOperation divides a metric by the number of operations. The result is not finite if there were none.
func perOperation(metric func(sample) float64) func(sample) float64 {
	return func(s sample) float64 { return metric(s) / float64(s.Done) }
}

func bytesWritten(s sample) float64 { return float64(s.Written) }

// print writes a table of medians.
func (r results) print(w io.Writer) {
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(t, "load\tsystem\tper second\tp50 ms\tp99 ms\tp99.9 ms\t"+
		"nodes' CPU µs\tbytes written\tnodes' CPU ms a second\ta node's MiB\tlines' kbit/s\trounds\t")
	for _, key := range r.keys() {
		list := r.samples(key.system, key.load)
		ms := func(d func(sample) time.Duration) float64 { return median(list, micros(d)) / 1000 }
		formatPerOp := func(metric func(sample) float64) string {
			if list[0].Done == 0 {
				return "-"
			}
			return fmt.Sprintf("%.0f", median(list, perOperation(metric)))
		}
		fmt.Fprintf(t, "%s\t%s\t%.0f\t%.2f\t%.2f\t%.2f\t%s\t%s\t%.0f\t%.0f\t%.0f\t%d\t\n",
			key.load, key.system, median(list, sample.rate),
			ms(p50), ms(p99), ms(func(s sample) time.Duration { return s.P999 }),
			formatPerOp(micros(processor)), formatPerOp(bytesWritten), median(list, sample.processorMillis),
			median(list, func(s sample) float64 { return float64(s.Resident >> 20) }),
			median(list, kilobitsPerSecond), len(list))
	}
	_ = t.Flush()
}

// formatDuration writes a duration with three digits or so.
func formatDuration(d time.Duration) string { return d.Round(10 * time.Microsecond).String() }

// writeCSV writes one line a sample.
func (r results) writeCSV(path string) (err error) {
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	w := csv.NewWriter(f)
	lines := [][]string{{
		"system", "round", "load", "place", "callers", "done", "seconds", "p50_us", "p99_us", "p999_us", "longest_us",
		"nodes_cpu_us", "written_bytes", "resident_bytes", "heap_bytes", "sent_bytes",
	}}
	for _, entry := range r {
		s := entry.sample
		us := func(d time.Duration) string { return strconv.FormatInt(d.Microseconds(), 10) }
		lines = append(lines, []string{
			entry.system,
			strconv.Itoa(entry.round),
			string(entry.load.kind),
			string(entry.load.target),
			strconv.Itoa(entry.load.callers),
			strconv.Itoa(s.Done),
			strconv.FormatFloat(s.Elapsed.Seconds(), 'f', 3, 64),
			us(s.P50),
			us(s.P99),
			us(s.P999),
			us(s.Longest),
			us(s.Processor),
			strconv.FormatInt(s.Written, 10),
			strconv.FormatInt(s.Resident, 10),
			strconv.FormatInt(s.Heap, 10),
			strconv.FormatInt(s.Sent, 10),
		})
	}
	return w.WriteAll(lines)
}
