package main

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// A ratio of loads that nobody runs would not be in the table, and nobody would miss it.
func TestEveryRatioIsMeasured(t *testing.T) {
	measured := append(slices.Concat(groups...), desktopMorning, desktopDay)
	for _, r := range ratios {
		for _, s := range []series{r.numerator, r.denominator} {
			if s.system != "" && !slices.Contains(measured, s.load) {
				t.Errorf("%s: nothing measures %s of %s", r.title, s.load, s.system)
			}
		}
	}
}

// A ratio is taken within each round, so that a machine that is slower in one does not count.
func TestRatioOfRounds(t *testing.T) {
	var all results
	load := checkouts
	for round, rates := range [][2]int{{200, 100}, {30, 10}, {4000, 1000}} {
		all = append(all, result{licetName, round, load, sample{Done: rates[0], Elapsed: time.Second}},
			result{etcdName, round, load, sample{Done: rates[1], Elapsed: time.Second}})
	}
	r := compareWith(etcdName, "x", load, sample.rate, 3.5, 0)
	if got := r.values(all); !slices.Equal(got, []float64{2, 3, 4}) {
		t.Errorf("the rounds have the ratios %v, want 2, 3 and 4", got)
	}
	var text strings.Builder
	all.printRatios(&text)
	if !strings.Contains(text.String(), "3.00    2.00 to 4.00  3") {
		t.Errorf("the table lacks the median, the range and the number of rounds:\n%s", &text)
	}
	alone := ratio{title: "x", numerator: r.numerator, atLeast: 1}
	if v := lowerMedian(alone.values(all)); v != 200 {
		t.Errorf("%v, want the median 200", v)
	}
}

func TestVerdicts(t *testing.T) {
	var text strings.Builder
	all := results{
		{licetName, 1, staleReads, sample{Done: 110, Elapsed: time.Second, Processor: time.Second}},
		{earlierName, 1, staleReads, sample{Done: 100, Elapsed: time.Second, Processor: time.Second}},
		{etcdName, 1, staleReads, sample{Done: 100, Elapsed: time.Second}},
		{licetName, 1, heapLoad, sample{Done: 1, Heap: 81 << 10}},
	}
	all.printRatios(&text)
	for line, want := range map[string]bool{"stale reads": true, "for a stale read": false, "for a lease": true} {
		i := strings.Index(text.String(), line)
		if i < 0 {
			t.Fatalf("%q is not there:\n%s", line, &text)
		}
		row, _, _ := strings.Cut(text.String()[i:], "\n")
		if got := strings.Contains(row, "not reached"); got != want {
			t.Errorf("%s: not reached is %v", row, got)
		}
	}
}

func TestOnlyWhatIsComparedRunsUnasked(t *testing.T) {
	all := slices.Concat(groups...)
	if got := (settings{}).selectLoads(earlierName, all...); len(got) > 0 {
		t.Errorf("without an earlier release, it runs %v", got)
	}
	s := settings{programs: map[string]string{earlierName: "licet"}}
	for system, want := range map[string][]loadSpec{
		licetName:   {companyCheckouts, checkouts, companyHandovers, staleReads, heapLoad, roundTrips, bulkRoundTrips},
		earlierName: {staleReads, roundTrips, bulkRoundTrips},
		etcdName:    {checkouts, companyHandovers, staleReads},
	} {
		if got := s.selectLoads(system, all...); !slices.Equal(got, want) {
			t.Errorf("%s runs %v, want %v", system, got, want)
		}
	}
}
