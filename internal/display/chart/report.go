package chart

import (
	"cmp"
	"fmt"
	"time"

	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/replay"
	"github.com/licet/licet/internal/report/stats"
)

const noCapacity = 0

// Denials charts the requests that got no seat at once, with a bar for each group. counts must be sorted by group.
func Denials(counts []*replay.DenialCount, by string) *Bars {
	bars := &Bars{
		Label:         "Requests that were denied or had to wait, by " + by,
		Unit:          "requests",
		chronological: by == "hour" || by == "day",
	}
	name := func(c *replay.DenialCount) string { return cmp.Or(c.Group, humanize.CodeToWords(c.Reason)) }
	var requests uint64
	for i, count := range counts {
		requests += count.Attempts
		isLastOfGroup := i+1 == len(counts) || name(counts[i+1]) != name(count)
		if isLastOfGroup {
			bars.Add(name(count), requests, noCapacity)
			requests = 0
		}
	}
	if !bars.chronological {
		bars.sortByValue()
	}
	return bars
}

// DenialsBySeats compares how many checkouts each number of seats would have denied.
func DenialsBySeats(pool string, list []replay.Scenario) *Bars {
	bars := &Bars{Label: pool + ": checkouts that would have been denied", Unit: "denials"}
	for _, scenario := range list {
		bars.Add(fmt.Sprintf("%d seats (%+d)", scenario.Size, scenario.SeatChange), scenario.Denials, noCapacity)
	}
	return bars
}

// UnservedBySeats compares the unserved requests for each number of seats. Unlike DenialsBySeats, it counts a user who
// retries only once.
func UnservedBySeats(list []replay.Scenario) *Bars {
	bars := &Bars{Label: "Unserved requests", Unit: "requests"}
	for _, scenario := range list {
		bars.Add(humanize.Plural(scenario.Size, "seat"), scenario.Unserved, noCapacity)
	}
	return bars
}

// HoursHeld compares for how long each holder has had their seat at a given time.
func HoursHeld(list []report.Holder, at time.Time) *Bars {
	bars := &Bars{Label: "Hours since checkout", Unit: "hours"}
	for _, holder := range list {
		bars.Add(holder.User, uint64(max(0, at.Sub(holder.Since).Hours())), noCapacity)
	}
	return bars
}

// PoolPeaks compares the peaks of pools with their sizes.
func PoolPeaks(pools []stats.Point) *Bars {
	bars := &Bars{Label: "Peak usage", Unit: "peak"}
	for _, point := range pools {
		bars.Add(point.Pool, point.Peak, point.Size)
	}
	return bars
}
