package fold

import (
	"cmp"
	"slices"
	"sync"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/trail"
)

// maxOutcomes bounds the cache. It counts outcomes, items of bulks and seat changes, which take up to 1 KiB each.
const maxOutcomes = 50_000

// OutcomeCache holds the state machine's decoded outcomes until the index and the hourly statistics have processed
// them, which saves decoding them from the audit entries. The zero value is ready. It is safe for concurrent use.
type OutcomeCache struct {
	mu      sync.Mutex
	entries []logEntryOutcomes
	size    int
}

// logEntryOutcomes has the outcomes of a log entry, by the position of their commands.
type logEntryOutcomes struct {
	index    uint64
	outcomes []*fsmpb.Outcome
	size     int
}

// Add caches the outcomes of the next Raft log entry, if there is room. Nobody may change them afterwards.
func (c *OutcomeCache) Add(index uint64, outcomes []*fsmpb.Outcome) {
	e := logEntryOutcomes{index: index, outcomes: outcomes}
	for _, o := range outcomes {
		e.size += max(1, len(o.SeatChanges), len(o.GetBulk().GetOutcomes()))
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if e.size > 0 && c.size+e.size <= maxOutcomes {
		c.entries = append(c.entries, e)
		c.size += e.size
	}
}

// DropUpTo drops the outcomes of the log entries up to an index. It returns how many there were.
func (c *OutcomeCache) DropUpTo(index uint64) (dropped int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.entries = slices.DeleteFunc(c.entries, func(e logEntryOutcomes) bool {
		if e.index <= index {
			dropped += e.size
		}
		return e.index <= index
	})
	c.size -= dropped
	return dropped
}

// OutcomeOf returns the outcome of an audit entry, and decodes it if it isn't cached or the cache is nil. The caller
// must not change the result.
func (c *OutcomeCache) OutcomeOf(entry *trail.Write) (*fsmpb.Outcome, error) {
	// A cached outcome still has the names that were erased from its entry.
	if c != nil && !entry.Erased() {
		if o := c.lookUp(entry); o != nil {
			return o, nil
		}
	}
	return entry.DecodeOutcome()
}

func (c *OutcomeCache) lookUp(entry *trail.Write) *fsmpb.Outcome {
	c.mu.Lock()
	defer c.mu.Unlock()
	i, found := slices.BinarySearchFunc(c.entries, entry.Index, func(e logEntryOutcomes, index uint64) int {
		return cmp.Compare(e.index, index)
	})
	if !found || int(entry.Position) >= len(c.entries[i].outcomes) {
		return nil
	}
	return c.entries[i].outcomes[entry.Position]
}
