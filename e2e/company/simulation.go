package company

import (
	"bytes"
	"cmp"
	"container/heap"
	"fmt"
	"math/rand/v2"
	"os"
	"time"

	"github.com/oklog/ulid/v2"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
)

const (
	day = 24 * time.Hour
	// publishInterval is shorter than the hour for which the state keeps its audit entries.
	publishInterval = 30 * time.Minute
)

// company is a discrete-event simulation. It runs scheduled events in order of time, and applies their commands to a
// real state machine. The first error ends the simulation.
type company struct {
	Options
	history History
	// random determines the demand. secrets is a separate generator for ids and handles, so that retries after a denial
	// don't change the demand.
	random, secrets *rand.Rand
	now             time.Time
	events          eventQueue
	planned         int // counts the scheduled events, to order those with the same time
	err             error

	state *fsm.State
	// index and term are those of the last Raft log entry.
	index, term uint64

	people []*person
	hired  int
	// farmPools serve the batch jobs of a compute farm, and rarePools have the products that are seldom used.
	farmPools, rarePools []*Pool
	// sitePools holds the other pools, by site.
	sitePools map[string][]*Pool
}

// simulate creates a state with the template's cluster id and keys, and runs the history on it. It passes views to
// publish often enough that no audit entry is missed. The last view is the final state.
func simulate(o Options, template *fsm.View, publish func(*fsm.View) error) (*History, error) {
	c := &company{
		Options: o,
		// The fixed seeds are arbitrary, and make each run repeatable.
		random:    rand.New(rand.NewPCG(1+o.Seed, 2)),
		secrets:   rand.New(rand.NewPCG(3, 4)),
		now:       o.From.UTC().Truncate(time.Millisecond),
		sitePools: map[string][]*Pool{},
		state:     fsm.New(),
		// Start well after the last log entry of any node.
		index: template.Index() + 1000,
		term:  template.Term(),
	}
	c.initialiseLike(template)
	switch {
	case c.Customers > 0:
		c.setUpCustomers() // a vendor who hosts customers
	case c.People == 0:
		c.startFlexNet() // nothing but a monitored FlexNet server
	default:
		c.setUpCompany()
	}
	c.runScheduledEvents(publish)
	if c.err == nil {
		c.fail(publish(c.state.View())) // a state drops its audit entries after some hours
		c.now = c.Until
		if isCompany := c.Customers == 0 && c.People > 0; isCompany {
			c.setPrices()
			c.requestMoreSeats()
		}
		c.fail(publish(c.state.View()))
	}
	c.history.template = template
	c.history.options = o
	return new(c.history), c.err
}

// initialiseLike gives the empty state the cluster id and the keys of the template.
func (c *company) initialiseLike(template *fsm.View) {
	initialise := &fsmpb.Initialise{
		ClusterId:  template.ClusterID(),
		SigningKey: template.SigningKeys()[0],
		Rules:      rules.Newest,
	}
	for _, k := range template.VendorKeys() {
		if !k.Revoked() {
			initialise.VendorKeys = append(initialise.VendorKeys, k.Key)
		}
	}
	const noActor, noRequestID = "", ""
	c.must(c.send(noActor, noRequestID, &fsmpb.Body{Kind: &fsmpb.Body_Initialise{Initialise: initialise}}))
}

// runScheduledEvents runs events until none is left or one fails, and publishes a view after each publishInterval.
func (c *company) runScheduledEvents(publish func(*fsm.View) error) {
	for published := c.now; c.err == nil && len(c.events) > 0; {
		e := heap.Pop(&c.events).(event)
		c.now = time.UnixMilli(e.ms).UTC()
		if c.now.Sub(published) > publishInterval {
			c.fail(publish(c.state.View()))
			published = c.now
		}
		e.do()
	}
}

func (c *company) setUpCompany() {
	c.planPools()
	c.createPeople()
	c.sizePools()
	c.setUp()
	c.syncDirectory()
	c.planDays()
	for _, p := range c.farmPools {
		c.runFarm(p)
	}
	// licet monitors a FlexNet server for the last part of the history. Watched is the length of that part.
	c.scheduleAt(c.Until.Add(-c.Watched), c.startFlexNet)
}

// Replay repeats the simulation with the same demand and other pool sizes. It writes no files.
func (h *History) Replay(sizes map[string]uint64) (*History, error) {
	o := h.options
	o.Sizes = sizes
	if o.Log != "" {
		// Discard the FlexNet server's log. Log must stay set, because it also affects the simulated demand.
		o.Log = os.DevNull
	}
	return simulate(o, h.template, func(*fsm.View) error { return nil })
}

// planDays schedules each day's work, and a sync with the user directory at 2:00.
func (c *company) planDays() {
	regularDaysEnd := c.Until
	if c.Busy {
		const gapBeforeLastDay = 10 * time.Hour
		lastDayStart := c.planBusyEnding()
		regularDaysEnd = lastDayStart.Add(-gapBeforeLastDay)
	}
	firstMidnight := c.now.Add(day - time.Nanosecond).Truncate(day)
	for date := firstMidnight; date.Before(c.Until); date = date.Add(day) {
		c.scheduleAt(date.Add(2*time.Hour), c.syncDirectory)
		if date.Before(regularDaysEnd) {
			c.scheduleAt(date, func() { c.planWorkday(c.attendance(date)) })
		}
	}
}

// planBusyEnding makes the history end with full pools, a queue, and a program that somebody has left running for days.
// It shifts the last working day so that Until is 14:00 for the simulated people, and returns when that day starts.
func (c *company) planBusyEnding() (lastDayStart time.Time) {
	lastDayStart = c.Until.Add(-14 * time.Hour)
	const fullAttendance = 1
	c.scheduleAt(lastDayStart, func() { c.planWorkday(fullAttendance) })
	c.scheduleAt(c.Until.Add(-10*time.Minute), c.overloadFarm)
	c.scheduleAt(c.Until.Add(-6*day), c.startForgottenProgram)
	return lastDayStart
}

// sendsHeartbeats reports whether a program that starts now renews its lease. To save time, programs do so only in the
// last part of the history, whose length is Heartbeats.
func (c *company) sendsHeartbeats() bool { return c.Until.Sub(c.now) <= c.Heartbeats }

func (c *company) recordSeat(r Request) *Seat {
	seat := &Seat{Request: r, From: c.now}
	if c.Record {
		c.history.Seats = append(c.history.Seats, seat)
	}
	return seat
}

func (c *company) recordDenial(r Request, queued bool) {
	if c.Record {
		c.history.Denials = append(c.history.Denials, Denial{Request: r, At: c.now, Queued: queued})
	}
}

// send applies a command in an entry of its own. It returns nil after an error.
func (c *company) send(actor, id string, body *fsmpb.Body) *fsmpb.Outcome {
	return c.apply(c.newCommand(actor, id, body))
}

func (c *company) newCommand(actor, id string, body *fsmpb.Body) *fsmpb.Command {
	command, err := fsm.NewCommand(actor, id, body)
	c.fail(err)
	return command
}

func (c *company) apply(command *fsmpb.Command) *fsmpb.Outcome {
	if c.err != nil {
		return nil
	}
	entry, err := fsm.EncodeEntry(
		&fsmpb.Entry{Term: c.term, WallMs: c.now.UnixMilli(), Commands: []*fsmpb.Command{command}},
	)
	c.fail(err)
	c.index++
	c.history.Rows++
	outcomes, err := c.state.Apply(c.index, c.term, entry)
	c.fail(err)
	if c.err != nil {
		return nil
	}
	return outcomes[0]
}

func (c *company) sendAsProgram(body *fsmpb.Body) *fsmpb.Outcome {
	return c.send("programs", c.requestID(), body)
}

// sendAsOperator sends a command of the administrator. Its request id is setup-N, where N numbers all commands
// (History.Rows).
func (c *company) sendAsOperator(body *fsmpb.Body) {
	c.must(c.send("operator", fmt.Sprint("setup-", c.history.Rows+1), body))
}

// must fails the simulation if a command was denied.
func (c *company) must(o *fsmpb.Outcome) *fsmpb.Outcome {
	if o.GetRefusal() != nil {
		c.fail(fmt.Errorf("row %d of %s was refused: %v", c.history.Rows, c.now.Format(time.RFC3339), o.Refusal))
	}
	return o
}

// fail records the first error, which ends the simulation. It does nothing if err is nil.
func (c *company) fail(err error) { c.err = cmp.Or(c.err, err) }

// requestID is as random as a client's, so that the trail compresses no better than a real one.
func (c *company) requestID() string {
	const entropyBytes = 10
	return ulid.MustNew(ulid.Timestamp(c.now), bytes.NewReader(c.randomBytes(entropyBytes))).String()
}

func (c *company) randomBytes(size int) []byte {
	b := make([]byte, size)
	for i := range b {
		b[i] = byte(c.secrets.Uint32())
	}
	return b
}

func (c *company) chance(p float64) bool { return c.random.Float64() < p }

func (c *company) randomBetween(shortest, longest time.Duration) time.Duration {
	return (shortest + time.Duration(c.random.Int64N(int64(longest-shortest)))).Truncate(time.Millisecond)
}

// scheduleAt plans an event, unless the history has ended by then.
func (c *company) scheduleAt(when time.Time, do func()) {
	if when.Before(c.Until) {
		c.planned++
		heap.Push(&c.events, event{ms: max(when.UnixMilli(), c.now.UnixMilli()), order: c.planned, do: do})
	}
}

func (c *company) scheduleAfter(d time.Duration, do func()) { c.scheduleAt(c.now.Add(d), do) }

type event struct {
	ms    int64
	order int
	do    func()
}

// eventQueue is a heap of events, the earliest first.
type eventQueue []event

func (q *eventQueue) Len() int      { return len(*q) }
func (q *eventQueue) Swap(i, j int) { (*q)[i], (*q)[j] = (*q)[j], (*q)[i] }
func (q *eventQueue) Push(e any)    { *q = append(*q, e.(event)) }

func (q *eventQueue) Less(i, j int) bool {
	x, y := &(*q)[i], &(*q)[j]
	if x.ms != y.ms {
		return x.ms < y.ms
	}
	return x.order < y.order
}

func (q *eventQueue) Pop() any {
	e := (*q)[len(*q)-1]
	*q = (*q)[:len(*q)-1]
	return e
}
