package chart

import (
	"cmp"
	"fmt"
	"time"

	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/report"
)

// Denials has the requests of each group that got no seat at once.
func Denials(counts []*report.DenialCount, by string) *Bars {
	c := &Bars{
		Label:  "Requests that were denied or had to wait, by " + by,
		Unit:   "requests",
		inTime: by == "hour" || by == "day",
	}
	name := func(x *report.DenialCount) string { return cmp.Or(x.Of, noun.Spoken(x.Reason)) }
	var requests uint64
	for i, x := range counts {
		requests += x.Requests
		if i+1 == len(counts) || name(counts[i+1]) != name(x) {
			c.Add(name(x), requests, 0)
			requests = 0
		}
	}
	if !c.inTime {
		c.sort()
	}
	return c
}

// Denied compares how many checkouts each number of seats would have denied.
func Denied(pool string, list []report.Scenario) *Bars {
	c := &Bars{Label: pool + ": checkouts that would have been denied", Unit: "denials"}
	for _, x := range list {
		c.Add(fmt.Sprintf("%d seats (%+d)", x.Size, x.More), x.Denials, 0)
	}
	return c
}

// Unmet compares how many would have gone without a seat. Unlike Denied, it counts somebody who asks again only once.
func Unmet(list []report.Scenario) *Bars {
	c := &Bars{Label: "Unserved requests", Unit: "requests"}
	for _, x := range list {
		c.Add(noun.Count(x.Size, "seat"), x.Unmet, 0)
	}
	return c
}

// Held compares for how long seats have been held at a time.
func Held(list []report.Holder, at time.Time) *Bars {
	c := &Bars{Label: "Hours since checkout", Unit: "hours"}
	for _, x := range list {
		c.Add(x.User, uint64(max(0, at.Sub(x.Since).Hours())), 0)
	}
	return c
}

// Busiest compares the peaks of pools with their sizes.
func Busiest(pools []report.Point) *Bars {
	c := &Bars{Label: "Peak usage", Unit: "peak"}
	for _, x := range pools {
		c.Add(x.Pool, x.Peak, x.Size)
	}
	return c
}
