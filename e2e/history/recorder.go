package history

import (
	"math"
	"sync"
	"time"

	"github.com/anishathalye/porcupine"
)

const (
	// MaxOperations limits each part of a history, because the check needs memory in proportion to its square.
	MaxOperations = 20_000
	// MaxUnknown limits the unknown outcomes in each part, because each one makes more orders possible.
	MaxUnknown = 8
)

// Recorder records the requests and responses of concurrent clients for a linearizability check. A history has two
// independent parts: the operations on the pool, and those on instances. It is safe for concurrent use.
type Recorder struct {
	setup Setup
	clock func() time.Duration

	mu                     sync.Mutex
	sequence               int64
	calls                  []*Call
	done                   int
	poolPart, instancePart partCounts
}

// partCounts counts the operations of one part of a history: all that have begun, and those that were given up.
type partCounts struct{ begun, unknown int }

// partOf returns the counts of the part to which an operation belongs. The caller holds the lock.
func (r *Recorder) partOf(in Input) *partCounts {
	if in.Kind.OfInstances() {
		return &r.instancePart
	}
	return &r.poolPart
}

// Call is an operation that has begun. Its outcome is unknown until End or Drop is called.
type Call struct {
	recorder *Recorder
	client   int
	in       Input
	out      Output
	// called and returned are the recorder's sequence numbers; began and ended are the times on its clock.
	called, returned int64
	began, ended     time.Duration
	dropped          bool
}

// New returns a recorder of operations on a setup. The clock only labels operations for the reader. Their order is
// that of the calls to the recorder.
func New(s Setup, clock func() time.Duration) *Recorder {
	return &Recorder{setup: s, clock: clock}
}

// Setup returns the contract and the pool that the operations use.
func (r *Recorder) Setup() *Setup { return &r.setup }

// Begin records the start of a request. Clients are numbered from 0. It returns nil if the history is full, and the
// client must then not send the request.
func (r *Recorder) Begin(client int, in Input) *Call {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.partOf(in).begun >= MaxOperations {
		return nil
	}
	r.partOf(in).begun++
	r.sequence++
	c := &Call{
		recorder: r,
		client:   client,
		in:       in,
		out:      Output{Unknown: true},
		called:   r.sequence,
		returned: math.MaxInt64, // without a response, the operation may take effect at any later time
		began:    r.clock(),
	}
	r.calls = append(r.calls, c)
	return c
}

// End records the response.
func (c *Call) End(out Output) {
	r := c.recorder
	r.mu.Lock()
	defer r.mu.Unlock()
	r.sequence++
	r.done++
	c.out = out
	c.returned = r.sequence
	c.ended = r.clock()
}

// Drop records that the request was certainly not applied.
func (c *Call) Drop() {
	c.recorder.mu.Lock()
	defer c.recorder.mu.Unlock()
	c.dropped = true
}

// GiveUp records that the client has given up without knowing the outcome.
func (c *Call) GiveUp() {
	c.recorder.mu.Lock()
	defer c.recorder.mu.Unlock()
	c.recorder.done++
	c.recorder.partOf(c.in).unknown++
}

// MayGiveUp reports whether the client may leave the outcome unknown. Too many unknown outcomes make the check too
// slow.
func (c *Call) MayGiveUp() bool {
	c.recorder.mu.Lock()
	defer c.recorder.mu.Unlock()
	return c.recorder.partOf(c.in).unknown < MaxUnknown
}

// Done returns how many operations have ended, including those with an unknown outcome.
func (r *Recorder) Done() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.done
}

// Unknown returns how many operations have ended with an unknown outcome.
func (r *Recorder) Unknown() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.instancePart.unknown + r.poolPart.unknown
}

// operations returns the operations on instances, or those on the pool.
func (r *Recorder) operations(instances bool) (list []porcupine.Operation) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, c := range r.calls {
		// A read without a response doesn't constrain the order.
		unansweredRead := c.out.Unknown && c.in.Kind.Reads()
		if c.in.Kind.OfInstances() != instances || c.dropped || unansweredRead {
			continue
		}
		list = append(list, porcupine.Operation{
			ClientId: c.client,
			Input:    c.in,
			Output:   c.out,
			Call:     c.called,
			Return:   c.returned,
			Metadata: span{c.began, c.ended},
		})
	}
	return list
}

// span is the time during which an operation ran. It appears only in failure messages.
type span struct{ began, ended time.Duration }

// String leaves out an end that was not seen.
func (s span) String() string {
	if s.ended == 0 {
		return s.began.Round(time.Microsecond).String() + " to ?"
	}
	return s.began.Round(time.Microsecond).String() + " to " + s.ended.Round(time.Microsecond).String()
}
