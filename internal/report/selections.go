package report

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/selection"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/dayrecord"
	"github.com/licet/licet/internal/report/events"
)

// BySelection is the grouping of the report on denials whose answer has Selections.
const BySelection = "selection"

// SelectionUse says how the requests for one selection of a pool's shared resources have fared.
type SelectionUse struct {
	Pool string `json:"pool"`
	// Where has the conditions, and Seat the resource that the requests named. Both are empty if any would do.
	Where string `json:"where,omitempty"`
	Seat  string `json:"seat,omitempty"`
	// Requests counts those that were granted or queued, Waited those that were queued, and GaveUp those that left
	// the queue without a lease. Denied counts all other checkouts.
	Requests uint64 `json:"requests"`
	Waited   uint64 `json:"waited"`
	GaveUp   uint64 `json:"gave_up"`
	Denied   uint64 `json:"denied"`
	// The mean is over the requests that waited, because a job with several products releases resources while it
	// waits, and checks them out again. A request that is still queued counts with its wait so far.
	MeanWaitSeconds    float64 `json:"mean_wait_seconds"`
	LongestWaitSeconds float64 `json:"longest_wait_seconds"`
	// Resources counts the matching resources that are in service at the end. It is 0 if one of several parts has none.
	Resources uint64 `json:"resources"`
	// Busy is the share of their time in service for which the matching resources were checked out, by any job. Of
	// several parts, the busiest counts, because that is the one for which jobs wait.
	Busy float64 `json:"busy"`

	waited float64 // in seconds, because a large lab would overflow a Duration
	parts  []*resourceTally
}

type selectionKey struct{ where, seat string }

func (r *reportRun) answerSelections() error {
	r.Selections = []*SelectionUse{}
	return r.withDayReader(dayrecord.RequestsPage, func(reader *dayReader) error {
		return reader.eachPool(func(pool string) error {
			// A selection's resources count from the start of the period, so all selections must be known first.
			waits := &selectionWaits{pool: pool, from: r.From, until: r.Until, tickets: map[uint64]*waitingJob{}}
			if err := reader.visitEvents(pool, waits.add); err != nil || len(waits.uses) == 0 {
				return err
			}
			uses, load := waits.finish(), r.newResourceLoad()
			for _, use := range uses {
				use.trackParts(load)
			}
			err := reader.visitEvents(pool, load.add)
			load.finish()
			for _, use := range uses {
				use.sumUpParts()
			}
			r.Selections = append(r.Selections, uses...)
			return err
		})
	})
}

func (x *SelectionUse) trackParts(load *resourceLoad) {
	parts := selection.Selection(x.Where).Parts()
	if parts == nil {
		parts = []selection.Part{{Seat: x.Seat, Where: selection.Selection(x.Where)}}
	}
	for _, part := range parts {
		ask := &fsmpb.Checkout{Seat: part.Seat, Where: string(part.Where)}
		x.parts = append(x.parts, load.track(func(p *pools.Pool) pools.ResourceSet { return p.Matching(ask) }))
	}
}

func (x *SelectionUse) sumUpParts() {
	var inService pools.ResourceSet
	for _, part := range x.parts {
		x.Busy = max(x.Busy, part.busy())
		inService = inService.Or(part.inService)
	}
	if !slices.ContainsFunc(x.parts, func(part *resourceTally) bool { return len(part.inService) == 0 }) {
		x.Resources = inService.Len()
	}
}

// selectionWaits counts one pool's requests by selection.
type selectionWaits struct {
	pool         string
	hasResources bool
	from, until  time.Time
	uses         map[selectionKey]*SelectionUse
	tickets      map[uint64]*waitingJob
	lastLease    uint64
}

type waitingJob struct {
	use         *SelectionUse
	since, left time.Time
}

func (w *selectionWaits) add(event *events.Event) {
	event = event.AsQueued()
	job := w.tickets[event.TicketID]
	// A restore ends all leases, and begins those again that go on. Under earlier rules, it does the same to tickets.
	if event.Kind == events.Granted {
		if event.LeaseID <= w.lastLease {
			return
		}
		w.lastLease = event.LeaseID
	}

	switch {
	case event.Kind == events.PoolDefined:
		w.hasResources = pools.IsResourcePool(event.Definition.Pool, event.Definition.Watch)
	case job != nil:
		w.followTicket(job, event)
	case !event.CarriedOver && w.hasResources:
		w.addRequest(event)
	}
}

func (w *selectionWaits) followTicket(job *waitingJob, event *events.Event) {
	switch {
	case event.Kind == events.Queued:
		job.left = time.Time{}
	case event.Kind == events.Dequeued && event.Reason == events.CodeMoved:
		delete(w.tickets, event.TicketID) // it counts in the pool to which it moves
	case event.Kind == events.Dequeued:
		job.left = event.At
	case event.Kind == events.Granted:
		job.use.addWait(event.At.Sub(job.since))
		delete(w.tickets, event.TicketID)
	}
}

func (w *selectionWaits) addRequest(event *events.Event) {
	switch {
	case event.At.Before(w.from), event.At.After(w.until):
	case event.Kind == events.Queued:
		w.tickets[event.TicketID] = &waitingJob{use: w.useOf(event.Checkout), since: event.At}
	case event.Kind == events.Granted && event.TicketID == 0 && event.Checkout.Replaces == nil:
		w.useOf(event.Checkout).Requests++
	case event.Kind == events.Denied:
		w.useOf(event.Checkout).Denied += 1 + event.Repeats
	}
}

func (w *selectionWaits) useOf(ask *fsmpb.Checkout) *SelectionUse {
	use := core.Entry(&w.uses, selectionKey{ask.Where, ask.Seat})
	use.Pool, use.Where, use.Seat = w.pool, ask.Where, ask.Seat
	return use
}

func (x *SelectionUse) addWait(wait time.Duration) {
	x.Requests++
	x.Waited++
	x.waited += wait.Seconds()
	x.LongestWaitSeconds = max(x.LongestWaitSeconds, wait.Seconds())
}

// finish returns the selections, those with the longest total wait first.
func (w *selectionWaits) finish() []*SelectionUse {
	for _, job := range w.tickets {
		job.use.addWait(cmp.Or(job.left, w.until).Sub(job.since))
		job.use.GaveUp += core.OneIf(!job.left.IsZero())
	}
	for _, use := range w.uses {
		use.MeanWaitSeconds = use.waited / float64(max(use.Waited, 1))
	}
	return slices.SortedFunc(maps.Values(w.uses), func(a, b *SelectionUse) int {
		return cmp.Or(cmp.Compare(b.waited, a.waited), cmp.Compare(a.Where, b.Where), cmp.Compare(a.Seat, b.Seat))
	})
}
