package main

import (
	"fmt"
	"io"
	"slices"
	"text/tabwriter"
	"time"
)

// series selects one metric from the samples of one system under one load.
type series struct {
	system string
	load   loadSpec
	metric func(sample) float64
}

// ratio is a performance target. It divides two series round by round; without a denominator, it is the numerator's own
// value. It has at most one bound, and is only reported if it has none.
type ratio struct {
	title                  string
	numerator, denominator series
	atLeast, atMost        float64
}

func p50(s sample) time.Duration       { return s.P50 }
func p99(s sample) time.Duration       { return s.P99 }
func processor(s sample) time.Duration { return s.Processor }

func resident(s sample) float64 { return float64(s.Resident) }

// kibibytesPerLease divides the growth of the heap by the leases. Each operation checks out bulkItems leases.
func kibibytesPerLease(s sample) float64 { return float64(s.Heap) / 1024 / float64(s.Done*bulkItems) }

// These stand for the bound that a ratio doesn't have.
const (
	noMinimum = 0
	noMaximum = 0
)

// compareWith returns a target for licet's metric divided by another system's, under the same load.
func compareWith(other, title string, load loadSpec, metric func(sample) float64, atLeast, atMost float64) ratio {
	return ratio{title, series{licetName, load, metric}, series{other, load, metric}, atLeast, atMost}
}

// ratios are licet's performance targets.
var ratios = []ratio{
	compareWith(etcdName, "checkouts of 256 callers, against etcd", checkouts, sample.rate, 1.2, noMaximum),
	compareWith(etcdName, "their p99, against etcd's", checkouts, micros(p99), noMinimum, 1),
	compareWith(etcdName, "a node's memory under that load, against etcd's", checkouts, resident, noMinimum, 2.5),
	{
		title:       "the company's checkouts, against etcd's plain ones",
		numerator:   series{licetName, companyCheckouts, sample.rate},
		denominator: series{etcdName, checkouts, sample.rate},
		atLeast:     0.85,
	},
	{
		title:       "uses, against licet's plain checkouts",
		numerator:   series{licetName, uses, sample.rate},
		denominator: series{licetName, checkouts, sample.rate},
		atLeast:     1,
	},
	compareWith(etcdName, "the company's handovers, against etcd's mutex", companyHandovers, sample.rate, 1, noMaximum),
	compareWith(etcdName, "stale reads, against etcd", staleReads, sample.rate, 1.2, noMaximum),
	compareWith(earlierName, "processor time for a checkout and its return, against the earlier release",
		roundTrips, perOperation(micros(processor)), noMinimum, 1),
	compareWith(earlierName, "the same in bulks", bulkRoundTrips, perOperation(micros(processor)), noMinimum, 1.1),
	compareWith(earlierName, "the same for a stale read",
		staleReads, perOperation(micros(processor)), noMinimum, 1),
	{
		title:     "KiB of a node's live heap for a lease",
		numerator: series{licetName, heapLoad, kibibytesPerLease},
		atMost:    0.8,
	},
	compareWith(etcdName, "a desktop's first checkout, median, against etcd's",
		desktopMorning, micros(p50), noMinimum, 1.25),
	compareWith(etcdName, "processor time for that checkout, against etcd",
		desktopMorning, perOperation(micros(processor)), noMinimum, 1),
	compareWith(etcdName, "processor time for the desktops' day, against etcd",
		desktopDay, sample.processorMillis, noMinimum, 1),
	compareWith(etcdName, "a node's memory on that day, against etcd's", desktopDay, resident, noMinimum, noMaximum),
}

// isCompared reports whether any ratio needs the samples of a system under a load.
func isCompared(system string, spec loadSpec) bool {
	matches := func(s series) bool { return s.system == system && s.load == spec }
	return slices.ContainsFunc(ratios, func(r ratio) bool { return matches(r.numerator) || matches(r.denominator) })
}

// values returns the ratio of each round that has both series.
func (r ratio) values(all results) []float64 {
	values := r.numerator.values(all)
	if r.denominator.system != "" {
		divisors := r.denominator.values(all)
		values = values[:min(len(values), len(divisors))]
		for i := range values {
			values[i] /= divisors[i]
		}
	}
	return values
}

func (s series) values(all results) (list []float64) {
	for _, x := range all.samples(s.system, s.load) {
		list = append(list, s.metric(x))
	}
	return list
}

// printRatios writes a table of the targets and the measured values.
func (r results) printRatios(w io.Writer) {
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	headingPrinted := false
	for _, goal := range slices.Concat(ratios, farRatios()) {
		values := goal.values(r)
		if len(values) == 0 {
			continue
		}
		if !headingPrinted {
			fmt.Fprint(t, "\nratio\twanted\tmedian\trange\trounds\t\n")
			headingPrinted = true
		}
		v := lowerMedian(values)
		wanted, remark := goal.judge(v)
		fmt.Fprintf(t, "%s\t%s\t%.2f\t%.2f to %.2f\t%d\t%s\n",
			goal.title, wanted, v, slices.Min(values), slices.Max(values), len(values), remark)
	}
	_ = t.Flush()
}

// judge describes the target, and says so if a value misses it.
func (r ratio) judge(value float64) (wanted, remark string) {
	if value < r.atLeast || r.atMost != noMaximum && value > r.atMost {
		remark = "not reached"
	}
	switch {
	case r.atMost != noMaximum:
		return fmt.Sprintf("at most %g", r.atMost), remark
	case r.atLeast != noMinimum:
		return fmt.Sprintf("at least %g", r.atLeast), remark
	}
	return "-", remark
}
