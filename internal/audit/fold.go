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
	// seriesSpan is the longest series of equal refusals. Series end on the quarter hour, so that
	// counts by the hour are exact in every time zone.
	seriesSpan = 15 * time.Minute
	// maxPending bounds the rows and series that folding holds in memory.
	maxPending = 20_000
)

// Heartbeat reports whether a row only kept leases, tickets or an observation alive.
func Heartbeat(w *trail.Write) bool { return heartbeat(w, nil) }

func heartbeat(w *trail.Write, outcomes *Outcomes) bool {
	switch w.KindName() {
	case "renew", "keep_ticket":
		return outcomeOf(w) == "ok" && !changesSeats(w.Outcome())
	case "observe":
		o, err := outcomes.Of(w)
		return err == nil && o.Refusal == nil && len(o.SeatChanges)+len(o.Watched) == 0
	case "bulk":
		// The body of a long bulk is not in the row, but only a renewal answers with a renewed lease.
		o, err := outcomes.Of(w)
		items := o.GetBulk().GetOutcomes()
		return err == nil && len(items) > 0 && !slices.ContainsFunc(items, func(x *fsmpb.Outcome) bool {
			return x.GetLease().GetLease().GetRenewals() == 0 || len(x.SeatChanges)+len(x.Followed) > 0
		})
	}
	return false
}

// changesSeats reports whether an encoded outcome has changed seats or pools. Most rows are renewals, so it
// decodes nothing.
func changesSeats(outcome []byte) bool {
	const seatChanges, followed = 6, 211
	for {
		number, _, n := protowire.ConsumeField(outcome)
		if n < 0 || number == seatChanges || number == followed {
			return n > 0
		}
		outcome = outcome[n:]
	}
}

// refusalsOf returns the codes of an outcome that refused everything, with the pools that licet
// chose; otherwise it is empty.
func refusalsOf(o *fsmpb.Outcome) (codes string) {
	for _, x := range itemsOf(o) {
		if x.GetRefusal() == nil || len(x.SeatChanges) > 0 {
			return ""
		}
		codes += x.Refusal.Code + " " + x.GetAsk().GetPool() + " "
	}
	return codes
}

func itemsOf(o *fsmpb.Outcome) []*fsmpb.Outcome {
	if bulk := o.GetBulk(); bulk != nil {
		return bulk.Outcomes
	}
	return []*fsmpb.Outcome{o}
}

// foldable reports whether any node may have folded a row.
func foldable(w *trail.Write) bool {
	o, err := w.DecodeOutcome()
	return Heartbeat(w) || err == nil && refusalsOf(o) != ""
}

// series is a request that is refused again and again for the same reason.
type series struct {
	// last is the newest repeat, which the next one may replace.
	last *pending
}

// repeats finds the series in consecutive rows. The zero value is ready.
type repeats struct {
	span   int64
	series map[string]*series
	// grants counts the leases of each user and product that was refused. A grant ends their series,
	// because reports ask whether somebody got a seat soon after a refusal.
	grants map[[2]string]uint64
}

// of returns the series that a row continues, or nil if the row is no repeat.
func (r *repeats) of(w *trail.Write) *series {
	o, _ := w.DecodeOutcome() // a row that can't be read is no repeat
	return r.ofDecided(w, o)
}

// ofDecided is like of, for a row whose outcome is at hand.
func (r *repeats) ofDecided(w *trail.Write, o *fsmpb.Outcome) *series {
	if span := w.WallMs / seriesSpan.Milliseconds(); r.series == nil || span != r.span || len(r.series)+len(r.grants) >= maxPending {
		*r = repeats{span: span, series: map[string]*series{}, grants: map[[2]string]uint64{}}
	}
	codes := refusalsOf(o)
	if codes == "" {
		for _, x := range itemsOf(o) {
			if lease := x.GetLease().GetLease(); lease != nil && len(r.grants) > 0 {
				key := [2]string{names.Key(lease.User), lease.Product}
				if n, refused := r.grants[key]; refused {
					r.grants[key] = n + 1
				}
			}
		}
		return nil
	}
	key := codes + w.Actor() + "\x00" + r.request(w)
	s := r.series[key]
	if s == nil {
		r.series[key] = new(series)
	}
	return s
}

// request is the same for two rows that ask for the same thing.
func (r *repeats) request(w *trail.Write) string {
	body := new(fsmpb.Body)
	if len(w.Body()) == 0 || body.UnmarshalVT(w.Body()) != nil {
		return string(w.Fingerprint[:])
	}
	var grants uint64
	for _, item := range append([]*fsmpb.Body{body}, body.GetBulk().GetItems()...) {
		if ask := item.GetCheckout(); ask != nil {
			ask.Holder = nil // each attempt has its own
			key := [2]string{names.Key(ask.User), ask.Product}
			n := r.grants[key]
			r.grants[key], grants = n, grants+n
		}
	}
	text, err := proto.MarshalOptions{Deterministic: true}.Marshal(body)
	if err != nil {
		return string(w.Fingerprint[:])
	}
	return string(protowire.AppendVarint(text, grants))
}

// pending is a row that stays unless a later repeat replaces it.
type pending struct {
	// row is nil once it was replaced.
	row     *trail.Write
	before  Hash
	repeats uint64
}

// folder passes on the rows that stay, each with what was folded before it.
type folder struct {
	put func(line) error
	// next is the first row that is not accounted for yet.
	next    uint64
	repeats repeats
	pending []*pending
}

// row takes the next row and the chain before it. With keep, the row stays whatever it is.
func (f *folder) row(w *trail.Write, before Hash, keep bool) error {
	// The chain does not prove what an erased row says, so folding it could hide a forgery.
	keep = keep || w.Erased()
	beat := Heartbeat(w)
	if beat && !keep {
		return nil
	}
	p := &pending{row: w, before: before}
	f.pending = append(f.pending, p)
	if !beat {
		f.repeats.of(w).add(p, keep)
	}
	if len(f.pending) >= maxPending {
		return f.flush()
	}
	return nil
}

// add makes a row the newest repeat. A nil series takes nothing.
func (s *series) add(p *pending, keep bool) {
	if s == nil {
		return
	}
	if s.last != nil {
		p.repeats = s.last.repeats + 1
		s.last.row = nil
	}
	s.last = p
	if keep {
		s.last = nil
	}
}

// gap takes a gap. The row before it must have been kept.
func (f *folder) gap(g *Gap) error {
	if err := f.flush(); err != nil {
		return err
	}
	f.next = g.To + 1
	return f.put(line{gap: g})
}

func (f *folder) flush() error {
	for _, p := range f.pending {
		if p.row == nil {
			continue
		}
		if p.row.Seq > f.next || p.repeats > 0 {
			p.row.Fold = &trail.Fold{Rows: p.row.Seq - f.next, Before: p.before, Repeats: p.repeats}
		}
		f.next = p.row.Seq + 1
		if err := f.put(line{row: p.row}); err != nil {
			return err
		}
	}
	f.pending = nil
	f.repeats = repeats{}
	return nil
}
