package audit

import (
	"slices"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/input/names"
)

const (
	// seriesSpan is the longest series of equal denials. Series end on the quarter hour, so that
	// counts by the hour are exact in every time zone.
	seriesSpan = 15 * time.Minute
	// maxPending bounds the entries and series that folding holds in memory.
	maxPending = 20_000
)

// IsHeartbeat reports whether an entry only kept leases, tickets or an observation alive.
func IsHeartbeat(entry *trail.Write) bool { return IsHeartbeatCached(entry, nil) }

// IsHeartbeatCached is like IsHeartbeat, but takes the decoded outcome from a cache, which may be nil.
func IsHeartbeatCached(entry *trail.Write, outcomes *OutcomeCache) bool {
	switch entry.KindName() {
	case "renew", "keep_ticket":
		return OutcomeCode(entry) == "ok" && !changesSeats(entry.Outcome())
	case "observe":
		outcome, err := outcomes.Of(entry)
		return err == nil && outcome.Refusal == nil && len(outcome.SeatChanges)+len(outcome.Watched) == 0
	case "bulk":
		// The body of a long bulk is not in the entry, but only a renewal answers with a renewed lease.
		outcome, err := outcomes.Of(entry)
		items := outcome.GetBulk().GetOutcomes()
		return err == nil && len(items) > 0 && !slices.ContainsFunc(items, func(item *fsmpb.Outcome) bool {
			return item.GetLease().GetLease().GetRenewals() == 0 || len(item.SeatChanges)+len(item.Followed) > 0
		})
	}
	return false
}

// changesSeats reports whether an encoded outcome has changed seats or pools. Most entries are renewals, so it
// decodes nothing.
func changesSeats(outcome []byte) bool {
	// Field numbers of fsmpb.Outcome.
	const (
		seatChanges = 6
		followed    = 211
	)
	for {
		number, _, n := protowire.ConsumeField(outcome)
		if n < 0 || number == seatChanges || number == followed {
			return n > 0
		}
		outcome = outcome[n:]
	}
}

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
	outcome, err := entry.DecodeOutcome()
	return IsHeartbeat(entry) || err == nil && denialCodes(outcome) != ""
}

// denialSeries is a request that is denied again and again for the same reason.
type denialSeries struct {
	// last is the newest repeat, which the next one may replace.
	last *pendingEntry
}

// RepeatDetector recognises repeated denials in consecutive audit entries, such as those of a client that polls for a
// seat. The zero value is ready.
type RepeatDetector struct {
	quarterHour int64
	series      map[string]*denialSeries
	// grants counts the grants to each user and product that had a denial. A grant ends the series, because reports
	// need to know whether somebody got a seat soon after a denial.
	grants map[[2]string]uint64
}

// findSeries returns the series that an entry continues, or nil if the entry is no repeat.
func (r *RepeatDetector) findSeries(entry *trail.Write) *denialSeries {
	outcome, _ := entry.DecodeOutcome() // an entry that can't be read is no repeat
	return r.findSeriesByOutcome(entry, outcome)
}

// IsRepeat records an entry with its outcome, and reports whether it repeats an earlier denial.
func (r *RepeatDetector) IsRepeat(entry *trail.Write, outcome *fsmpb.Outcome) bool {
	return r.findSeriesByOutcome(entry, outcome) != nil
}

// CanSkip records an entry, and reports whether it is a heartbeat or repeats an earlier denial.
func (r *RepeatDetector) CanSkip(entry *trail.Write) bool {
	return IsHeartbeat(entry) || r.findSeries(entry) != nil
}

// findSeriesByOutcome is like findSeries, for an entry whose outcome is already decoded.
func (r *RepeatDetector) findSeriesByOutcome(entry *trail.Write, outcome *fsmpb.Outcome) *denialSeries {
	quarterHour := entry.WallMs / seriesSpan.Milliseconds()
	if r.series == nil || quarterHour != r.quarterHour || len(r.series)+len(r.grants) >= maxPending {
		*r = RepeatDetector{quarterHour: quarterHour, series: map[string]*denialSeries{}, grants: map[[2]string]uint64{}}
	}
	codes := denialCodes(outcome)
	if codes == "" {
		for _, item := range OutcomeItems(outcome) {
			if lease := item.GetLease().GetLease(); lease != nil && len(r.grants) > 0 {
				key := [2]string{names.Key(lease.User), lease.Product}
				if n, denied := r.grants[key]; denied {
					r.grants[key] = n + 1
				}
			}
		}
		return nil
	}
	key := codes + entry.Actor() + "\x00" + r.requestKey(entry)
	existing := r.series[key]
	if existing == nil {
		r.series[key] = new(denialSeries)
	}
	return existing
}

// requestKey returns the same key for two entries with the same request, unless the user was granted a seat between
// them.
func (r *RepeatDetector) requestKey(entry *trail.Write) string {
	body := new(fsmpb.Body)
	if len(entry.Body()) == 0 || body.UnmarshalVT(entry.Body()) != nil {
		return string(entry.Fingerprint[:])
	}
	var grants uint64
	for _, item := range append([]*fsmpb.Body{body}, body.GetBulk().GetItems()...) {
		if checkout := item.GetCheckout(); checkout != nil {
			checkout.Holder = nil // each attempt has its own
			key := [2]string{names.Key(checkout.User), checkout.Product}
			n := r.grants[key]
			r.grants[key] = n // the key's presence starts the counting
			grants += n
		}
	}
	text, err := proto.MarshalOptions{Deterministic: true}.Marshal(body)
	if err != nil {
		return string(entry.Fingerprint[:])
	}
	return string(protowire.AppendVarint(text, grants))
}

// pendingEntry is an entry that is kept unless a later repeat of the same denial replaces it.
type pendingEntry struct {
	// entry is nil once it was replaced.
	entry   *trail.Write
	before  Hash
	repeats uint64
}

// Folder drops heartbeats and repeated denials from a stream of audit entries. Each entry that it keeps records in a
// trail.Fold how many entries were dropped before it.
type Folder struct {
	// Emit receives the entries and gaps that are kept.
	Emit func(Record) error
	// Next is the first entry that is not accounted for yet.
	Next    uint64
	repeats RepeatDetector
	pending []*pendingEntry
}

// AddEntry adds the next entry, with the hash chain before it. If keep is set, the entry is never dropped.
func (f *Folder) AddEntry(entry *trail.Write, before Hash, keep bool) error {
	// The chain does not prove what an erased entry says, so folding it could hide a forgery.
	keep = keep || entry.Erased()
	isHeartbeat := IsHeartbeat(entry)
	if isHeartbeat && !keep {
		return nil
	}
	p := &pendingEntry{entry: entry, before: before}
	f.pending = append(f.pending, p)
	if !isHeartbeat {
		f.repeats.findSeries(entry).add(p, keep)
	}
	if len(f.pending) >= maxPending {
		return f.Flush()
	}
	return nil
}

// add makes an entry the newest repeat, and drops the previous one. It does nothing on a nil series.
func (s *denialSeries) add(p *pendingEntry, keep bool) {
	if s == nil {
		return
	}
	if s.last != nil {
		p.repeats = s.last.repeats + 1
		s.last.entry = nil
	}
	s.last = p
	if keep {
		s.last = nil
	}
}

// AddGap adds a gap. The entry before the gap must have been kept.
func (f *Folder) AddGap(g *Gap) error {
	if err := f.Flush(); err != nil {
		return err
	}
	f.Next = g.To + 1
	return f.Emit(Record{Gap: g})
}

// Flush emits the pending entries, and ends all series of denials.
func (f *Folder) Flush() error {
	for _, p := range f.pending {
		if p.entry == nil {
			continue
		}
		if p.entry.Seq > f.Next || p.repeats > 0 {
			p.entry.Fold = &trail.Fold{Rows: p.entry.Seq - f.Next, Before: p.before, Repeats: p.repeats}
		}
		f.Next = p.entry.Seq + 1
		if err := f.Emit(Record{Entry: p.entry}); err != nil {
			return err
		}
	}
	f.pending = nil
	f.repeats = RepeatDetector{}
	return nil
}
