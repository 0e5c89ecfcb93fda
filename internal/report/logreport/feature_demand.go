package logreport

import (
	"maps"
	"slices"
	"time"

	"github.com/licet/licet/internal/monitor/serverlog"
	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/replay"
)

// A feature is a product in the log of another vendor's license server. This file collects its requests. A logPlayer
// supplies them, by turning the log's lines into events like those of licet's own audit trail.

// collectDemand collects the year's requests for a replay, which simulates them with other numbers of seats. If there
// are too many, it collects only the latest.
func (f *loggedFeature) collectDemand(size uint64, until time.Time) *replay.Demand {
	demand := &replay.Demand{Span: f.lastYear, AllowedWait: replay.DefaultAllowedWait}
	demand.From = f.demandStart(until)
	// Seats that were checked out before the start and are still in use count too. Their grants are held back, by
	// lease, until the start is reached.
	openGrants := map[uint64]events.Event{}
	visit := func(event *events.Event) {
		if !event.At.Before(demand.From) {
			flushOpenGrants(demand, openGrants)
			demand.Add(event)
			return
		}
		switch event.Kind {
		case events.Granted:
			openGrants[event.LeaseID] = *event
		case events.Released:
			delete(openGrants, event.LeaseID)
		case events.PoolDefined: // the pool's definition still applies after the start
			demand.Add(event)
		}
	}
	player := &logPlayer{loggedFeature: f, poolSize: size, visitEvent: visit}
	player.play(lastSecondBefore(until))
	flushOpenGrants(demand, openGrants)
	return demand
}

// demandStart returns the start of the year, or a later time if the year has too many requests for a replay.
func (f *loggedFeature) demandStart(until time.Time) time.Time {
	const maxRequests = replay.MaxRequests * 3 / 4 // stay well below the number at which a replay fails
	requests := 0
	for _, i := range slices.Backward(f.entryIndexes) {
		entry := f.log.Entries[i]
		if entry.At < until.Unix() && entry.Kind != serverlog.CheckIn {
			requests++
		}
		if requests > maxRequests {
			return calc.Later(f.lastYear.From, time.Unix(entry.At+1, 0).UTC())
		}
	}
	return f.lastYear.From
}

// flushOpenGrants moves the grants that were held back into a Demand, in the order of their leases.
func flushOpenGrants(demand *replay.Demand, pending map[uint64]events.Event) {
	if len(pending) == 0 {
		return
	}
	for _, lease := range slices.Sorted(maps.Keys(pending)) {
		demand.Add(new(pending[lease]))
	}
	clear(pending)
}
