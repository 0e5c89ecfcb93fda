package report

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/dayrecord"
	"github.com/licet/licet/internal/report/events"
)

// ResourceHistory says how one shared resource has fared. The answer's Sessions are its jobs.
type ResourceHistory struct {
	// Busy is the share of its time in service for which the resource was checked out.
	Busy float64 `json:"busy"`
	// Outages are those that overlap the period, by their beginning.
	Outages []*Outage `json:"outages"`
}

// Outage is a time in which a shared resource was out of service (rules V7, V14, V15).
type Outage struct {
	// From is zero if the resource was disabled before the period, and Until is zero if it still is.
	From  time.Time `json:"from,omitzero"`
	Until time.Time `json:"until,omitzero"`
	// Cause is one of the following constants. It is empty if From is zero.
	Cause  string `json:"cause,omitempty"`
	Reason string `json:"reason"`
	// Window is the id of the maintenance window, if that is the cause.
	Window uint64 `json:"window,omitempty"`
}

// The causes of an Outage.
const (
	ByOperator    = "operator"
	ByJob         = "job"
	ByMaintenance = "maintenance"
)

// answerResource follows a resource by its identity, whatever name and number it had at the time (rule V12).
func (r *reportRun) answerResource() error {
	return r.withDayReader(dayrecord.RequestsPage, func(reader *dayReader) error {
		f := &resourceFollower{id: r.question.Resource, load: r.newResourceLoad(), readFrom: reader.readFrom}
		tally := f.load.track(func(*pools.Pool) pools.ResourceSet { return pools.SetOf(f.number) })
		err := reader.readSessions(f.add)
		f.load.finish()

		outages := slices.DeleteFunc(append([]*Outage{}, f.outages...), func(x *Outage) bool {
			return x.From.After(r.Until) || !x.Until.IsZero() && !x.Until.After(core.Later(x.From, r.From))
		})
		slices.SortStableFunc(outages, func(a, b *Outage) int { return a.From.Compare(b.From) })
		r.Resource = &ResourceHistory{Busy: tally.busy(), Outages: outages}
		return err
	})
}

// resourceFollower finds one resource in each definition of its pool.
type resourceFollower struct {
	id       uint64
	number   uint32 // 0 while the pool lacks the resource
	load     *resourceLoad
	readFrom time.Time
	outages  []*Outage
	current  []*Outage // those that the latest definition has
}

// add reports whether an event is the grant of a lease on the resource.
func (f *resourceFollower) add(event *events.Event) bool {
	isNew := event.Kind == events.Granted && f.load.leases[event.LeaseID] == nil
	f.load.add(event) // first, because the time until now counts for the old number
	if event.Kind == events.PoolDefined {
		f.number = 0
		var outages []*Outage
		for _, x := range f.load.pool.ListResources() {
			if pools.ResourceID(x) == f.id {
				f.number, outages = x.Number, f.outagesOf(x, event)
			}
		}
		f.replaceOutages(outages, event.At)
	}
	return isNew && slices.Contains(event.LeaseRecord.GetSeatNumbers(), f.number)
}

// outagesOf returns the current and planned outages that a definition gives a resource.
func (f *resourceFollower) outagesOf(x *fsmpb.OwnSeat, event *events.Event) (list []*Outage) {
	var since time.Time // unknown for the definition with which reading begins
	if event.At.After(f.readFrom) {
		since = event.At
	}
	if x.OutOfService != nil {
		outage := &Outage{From: since, Reason: *x.OutOfService}
		if event.Reason == events.CodeFaultReported {
			outage.Cause = ByJob
		} else if !since.IsZero() {
			outage.Cause = ByOperator
		}
		list = append(list, outage)
	}

	for _, window := range f.load.windows {
		if f.load.pool.CoveredBy(window).Has(x.Number) {
			list = append(list, &Outage{
				From: core.Later(since, core.TimeFromMs(window.FromMs)), Until: core.TimeFromMs(window.UntilMs),
				Cause: ByMaintenance, Reason: window.Reason, Window: window.Id,
			})
		}
	}
	return list
}

// replaceOutages continues the outages that a new definition still has, ends the others, and adds the new ones.
func (f *resourceFollower) replaceOutages(next []*Outage, at time.Time) {
	for i, x := range next {
		isSame := func(old *Outage) bool { return old.Window == x.Window && old.Reason == x.Reason }
		if j := slices.IndexFunc(f.current, isSame); j >= 0 {
			next[i] = f.current[j]
		} else {
			f.outages = append(f.outages, x)
		}
	}
	for _, old := range f.current {
		if !slices.Contains(next, old) && !cmp.Or(old.Until, at).Before(at) {
			old.Until = at
		}
	}
	f.current = next
}

// resourceLoad sums up how long sets of a pool's resources were in use. Values, faults and maintenance change, so it
// does that for one stretch of time without such a change after the other.
type resourceLoad struct {
	tallies   []*resourceTally
	pool      *pools.Pool // it has no resources while there is none
	windows   []*fsmpb.Maintenance
	at, until time.Time // at is when the stretch began, or when the period does
	leases    map[uint64]*heldResources
	lastEnd   time.Time                // of any lease
	inUse     map[uint32]time.Duration // since at, without the current leases
}

// resourceTally has the sums for the resources that choose returns.
type resourceTally struct {
	choose                         func(*pools.Pool) pools.ResourceSet
	inService                      pools.ResourceSet // in the latest stretch
	secondsInUse, secondsInService float64           // a large lab would overflow a Duration
}

func (t *resourceTally) busy() float64 {
	if t.secondsInService == 0 {
		return 0
	}
	return t.secondsInUse / t.secondsInService
}

type heldResources struct {
	numbers []uint32
	since   time.Time
}

func (r *reportRun) newResourceLoad() *resourceLoad {
	return &resourceLoad{
		pool: pools.WithResources(new(fsmpb.Pool)), at: r.From, until: r.Until,
		leases: map[uint64]*heldResources{}, inUse: map[uint32]time.Duration{},
	}
}

func (l *resourceLoad) track(choose func(*pools.Pool) pools.ResourceSet) *resourceTally {
	tally := &resourceTally{choose: choose}
	l.tallies = append(l.tallies, tally)
	return tally
}

func (l *resourceLoad) add(event *events.Event) {
	l.followMaintenance(event.At)
	switch lease := l.leases[event.LeaseID]; {
	case event.Kind == events.PoolDefined:
		l.settle(event.At)
		l.pool, l.windows = pools.WithResources(event.Definition.Pool), event.Definition.Maintenance
		if event.PoolDeleted {
			l.pool = pools.WithResources(new(fsmpb.Pool))
		}
	case event.Kind == events.Granted && lease == nil:
		since := core.Later(event.At, l.lastEnd) // a lease that a restore begins again has its original start
		l.leases[event.LeaseID] = &heldResources{event.LeaseRecord.GetSeatNumbers(), since}
	case event.Kind == events.Released && lease != nil:
		l.count(lease, event.At)
		l.lastEnd = event.At
		delete(l.leases, event.LeaseID)
	}
}

// followMaintenance ends a stretch whenever a window has begun or ended by now, because no event says so.
func (l *resourceLoad) followMaintenance(now time.Time) {
	for len(l.windows) > 0 {
		nextMs := int64(math.MaxInt64)
		for _, window := range l.windows {
			if window.FromMs > l.at.UnixMilli() {
				nextMs = min(nextMs, window.FromMs)
			} else if window.UntilMs > l.at.UnixMilli() {
				nextMs = min(nextMs, window.UntilMs)
			}
		}
		if nextMs > min(now.UnixMilli(), l.until.UnixMilli()) {
			return
		}
		l.settle(core.TimeFromMs(nextMs))
	}
}

func (l *resourceLoad) count(lease *heldResources, to time.Time) {
	for _, n := range lease.numbers {
		l.inUse[n] += max(0, min(to.Sub(l.at), l.until.Sub(l.at))-max(0, lease.since.Sub(l.at)))
	}
}

// settle adds the current stretch to each tally.
func (l *resourceLoad) settle(to time.Time) {
	elapsed := max(0, min(to.Sub(l.at), l.until.Sub(l.at)))
	for _, lease := range l.leases {
		l.count(lease, to)
	}
	inService := l.pool.InService()
	for _, window := range l.windows {
		if window.FromMs <= l.at.UnixMilli() && l.at.UnixMilli() < window.UntilMs {
			inService = inService.Without(l.pool.CoveredBy(window))
		}
	}

	for _, tally := range l.tallies {
		tally.inService = tally.choose(l.pool).And(inService)
		for n := range tally.inService.Numbers {
			tally.secondsInService += elapsed.Seconds()
			tally.secondsInUse += l.inUse[n].Seconds()
		}
	}
	l.at = l.at.Add(elapsed)
	clear(l.inUse)
}

func (l *resourceLoad) finish() {
	l.followMaintenance(l.until)
	l.settle(l.until)
}
