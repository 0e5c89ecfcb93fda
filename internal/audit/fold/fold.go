// Package fold decides which audit entries compaction drops: heartbeats, such as lease renewals, and repeated denials.
// Dropping them is called folding, because the next entry that is kept records them in a trail.Fold.
package fold

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditfile"
	"github.com/licet/licet/internal/input/names"
)

// denialCodes returns the code and the pool of each denial in an outcome, or "" unless everything was denied.
func denialCodes(outcome *fsmpb.Outcome) (codes string) {
	for _, item := range OutcomeItems(outcome) {
		if item.GetRefusal() == nil || len(item.SeatChanges) > 0 {
			return ""
		}
		codes += item.Refusal.Code + " " + item.GetAsk().GetPool() + " "
	}
	return codes
}

// OutcomeItems returns the items of a bulk outcome, or else the outcome itself.
func OutcomeItems(outcome *fsmpb.Outcome) []*fsmpb.Outcome {
	if bulk := outcome.GetBulk(); bulk != nil {
		return bulk.Outcomes
	}
	return []*fsmpb.Outcome{outcome}
}

// IsFoldable reports whether any node may have folded an entry.
func IsFoldable(entry *trail.Write) bool {
	if IsHeartbeat(entry) {
		return true
	}
	outcome, err := entry.DecodeOutcome()
	return err == nil && denialCodes(outcome) != ""
}

// Folder drops heartbeats and repeated denials from a stream of audit entries. Each entry that it keeps records in a
// trail.Fold how many entries were dropped before it.
type Folder struct {
	// Emit receives the entries and gaps that are kept.
	Emit func(auditfile.Record) error
	// NextSeq is the first entry number that no emitted record covers yet.
	NextSeq uint64
	repeats RepeatDetector
	pending []*pendingEntry
}

// pendingEntry is an entry that is kept unless a later repeat of the same denial replaces it.
type pendingEntry struct {
	entry      *trail.Write // nil once it was replaced
	hashBefore auditfile.Hash
	repeats    uint64 // how many earlier denials the entry replaces
}

// AddEntry adds the next entry, with the hash chain before it. If keep is set, the entry is never dropped.
func (f *Folder) AddEntry(entry *trail.Write, hashBefore auditfile.Hash, keep bool) error {
	// The hash chain can't verify an entry whose names were erased, so dropping such an entry could hide a forgery.
	keep = keep || entry.Erased()
	isHeartbeat := IsHeartbeat(entry)
	if isHeartbeat && !keep {
		return nil
	}
	p := &pendingEntry{entry: entry, hashBefore: hashBefore}
	f.pending = append(f.pending, p)
	if !isHeartbeat {
		if series := f.repeats.trackEntry(entry); series != nil {
			if previous := series.newestRepeat; previous != nil {
				p.repeats = previous.repeats + 1
				previous.entry = nil
			}
			series.newestRepeat = p
			if keep {
				series.newestRepeat = nil // so that the next repeat doesn't drop this entry
			}
		}
	}
	if len(f.pending) >= maxPending {
		return f.Flush()
	}
	return nil
}

// AddGap adds a gap. The entry before the gap must have been kept.
func (f *Folder) AddGap(g *auditfile.Gap) error {
	if err := f.Flush(); err != nil {
		return err
	}
	f.NextSeq = g.To + 1
	return f.Emit(auditfile.Record{Gap: g})
}

// Flush emits the pending entries, and ends all series of denials.
func (f *Folder) Flush() error {
	for _, p := range f.pending {
		if p.entry == nil {
			continue
		}
		if p.entry.Seq > f.NextSeq || p.repeats > 0 {
			p.entry.Fold = &trail.Fold{
				OmittedRows:   p.entry.Seq - f.NextSeq,
				PreviousChain: p.hashBefore,
				Repeats:       p.repeats,
			}
		}
		f.NextSeq = p.entry.Seq + 1
		if err := f.Emit(auditfile.Record{Entry: p.entry}); err != nil {
			return err
		}
	}
	f.pending = nil
	f.repeats = RepeatDetector{}
	return nil
}

// maxOutcomes bounds the cache. It counts outcomes, items of bulks and seat changes, which take up to 1 KiB each.
const maxOutcomes = 50_000

// OutcomeCache holds the state machine's decoded outcomes until the index and the hourly statistics have processed
// them, which saves decoding them from the audit entries. The zero value is ready. It is safe for concurrent use.
type OutcomeCache struct {
	// InheritedUpTo is the last entry that a rebuilt cluster has from its backup. Those have another log's indexes.
	InheritedUpTo atomic.Uint64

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
	// A cached outcome still has the names that were erased from its entry, and is that of a whole request.
	if c != nil && !entry.Erased() && !entry.IgnoredByRetries && entry.Seq > c.InheritedUpTo.Load() {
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

const (
	// seriesSpan is the longest series of equal denials. Series end on the quarter hour, so that
	// counts by the hour are exact in every time zone.
	seriesSpan = 15 * time.Minute
	// maxPending bounds the entries and series that folding holds in memory.
	maxPending = 20_000
)

// denialSeries is a request that is denied again and again for the same reason.
type denialSeries struct {
	// newestRepeat is dropped when another repeat arrives. It is nil if there is no repeat that may be dropped.
	newestRepeat *pendingEntry
}

// RepeatDetector recognises repeated denials in consecutive audit entries, such as those of a client that polls for a
// seat. The zero value is ready.
type RepeatDetector struct {
	quarterHour int64
	series      map[string]*denialSeries
	// grantsSinceDenial counts the grants to each user and product that had a denial. A grant ends the series, because
	// reports need to know whether somebody got a seat soon after a denial.
	grantsSinceDenial map[userProduct]uint64
}

type userProduct struct{ user, product string }

// trackEntry records an entry, and returns the series that it continues, or nil if the entry is not a repeat.
func (r *RepeatDetector) trackEntry(entry *trail.Write) *denialSeries {
	outcome, _ := entry.DecodeOutcome() // an entry that can't be read is not a repeat
	return r.trackOutcome(entry, outcome)
}

// TrackRepeat records an entry with its outcome, and reports whether it repeats an earlier denial.
func (r *RepeatDetector) TrackRepeat(entry *trail.Write, outcome *fsmpb.Outcome) bool {
	return r.trackOutcome(entry, outcome) != nil
}

// TrackRoutine records an entry, and reports whether it is a heartbeat or repeats an earlier denial.
func (r *RepeatDetector) TrackRoutine(entry *trail.Write) bool {
	return IsHeartbeat(entry) || r.trackEntry(entry) != nil
}

// trackOutcome is like trackEntry, for an entry whose outcome is already decoded.
func (r *RepeatDetector) trackOutcome(entry *trail.Write, outcome *fsmpb.Outcome) *denialSeries {
	quarterHour := entry.WallMs / seriesSpan.Milliseconds()
	if r.series == nil || quarterHour != r.quarterHour || len(r.series)+len(r.grantsSinceDenial) >= maxPending {
		*r = RepeatDetector{
			quarterHour:       quarterHour,
			series:            map[string]*denialSeries{},
			grantsSinceDenial: map[userProduct]uint64{},
		}
	}
	codes := denialCodes(outcome)
	if codes == "" {
		// Count the grants to users who were denied the same product earlier.
		for _, item := range OutcomeItems(outcome) {
			if lease := item.GetLease().GetLease(); lease != nil && len(r.grantsSinceDenial) > 0 {
				key := userProduct{names.Key(lease.User), lease.Product}
				if count, wasDenied := r.grantsSinceDenial[key]; wasDenied {
					r.grantsSinceDenial[key] = count + 1
				}
			}
		}
		return nil
	}
	key := codes + entry.Actor() + "\x00" + r.requestKey(entry)
	existing := r.series[key]
	if existing == nil {
		// The first denial starts a series, but is not a repeat itself.
		r.series[key] = new(denialSeries)
	}
	return existing
}

// requestKey returns the same key for two denials of the same request, unless the user was granted a seat between them.
// The key is the encoded request, followed by the number of grants so far. If the request can't be read, the key is its
// fingerprint.
func (r *RepeatDetector) requestKey(entry *trail.Write) string {
	body := new(fsmpb.Body)
	if len(entry.Body()) == 0 || body.UnmarshalVT(entry.Body()) != nil {
		return string(entry.Fingerprint[:])
	}
	var grants uint64
	for _, item := range append([]*fsmpb.Body{body}, body.GetBulk().GetItems()...) {
		if checkout := item.GetCheckout(); checkout != nil {
			checkout.Holder = nil // this secret differs in each attempt
			key := userProduct{names.Key(checkout.User), checkout.Product}
			count := r.grantsSinceDenial[key]
			grants += count
			r.grantsSinceDenial[key] = count // from now on, trackOutcome counts for this key
		}
	}
	text, err := proto.MarshalOptions{Deterministic: true}.Marshal(body)
	if err != nil {
		return string(entry.Fingerprint[:])
	}
	return string(protowire.AppendVarint(text, grants))
}
