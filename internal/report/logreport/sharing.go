package logreport

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/licet/licet/internal/monitor/serverlog"
	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/internal/phrase"
	"github.com/licet/licet/internal/report/recommend"
	"github.com/licet/licet/internal/report/replay"
)

// A debug log has a line for each session, even if several sessions share a seat. The license file has the rule.
// Without that file, the log itself may prove or disprove sharing, and otherwise the recommendation is a range.

// usualSharing is the rule that licet tries if it knows of none.
var usualSharing = serverlog.Sharing{Shared: true, User: true, Host: true}

// sessionGroup is a set of sessions that share their seats. The seats count for the holder of the first session.
type sessionGroup struct {
	holder uint32
	// sizes has the seats that each session asked for, in ascending order.
	sizes []uint64
}

// seats returns the seats that the group takes: those of its largest session, once for every rule.Limit sessions.
func (g *sessionGroup) seats(rule serverlog.Sharing) uint64 {
	sessions := uint64(len(g.sizes))
	switch {
	case sessions == 0:
		return 0
	case rule.Limit == 0:
		return g.sizes[sessions-1]
	}
	return g.sizes[sessions-1] * ((sessions-1)/rule.Limit + 1)
}

// apply adds a session, or changes the session whose size is closest to the entry's.
func (g *sessionGroup) apply(entry serverlog.Entry) {
	size := uint64(entry.Seats)
	if entry.Kind != serverlog.Out && len(g.sizes) > 0 {
		// Pick the largest session that is no larger than the entry, or else the smallest.
		i, _ := slices.BinarySearch(g.sizes, size+1)
		i = max(i-1, 0)
		if entry.Kind == serverlog.In {
			size = calc.SubOrZero(g.sizes[i], size)
		} else {
			size += g.sizes[i]
		}
		g.sizes = slices.Delete(g.sizes, i, i+1)
	}
	if size > 0 {
		i, _ := slices.BinarySearch(g.sizes, size+1)
		g.sizes = slices.Insert(g.sizes, i, size)
	}
}

// applySharing turns a session's checkout or check-in into the change of its group's seats.
func (p *logPlayer) applySharing(entry serverlog.Entry) (holder uint32, seats uint64) {
	if !p.sharing.Shared {
		return entry.Holder, uint64(entry.Seats)
	}
	var key serverlog.Holder
	if p.sharing.User {
		key.User = p.log.Holders[entry.Holder].User
	}
	if p.sharing.Host {
		key.Host = p.log.Holders[entry.Holder].Host
	}
	group := p.groups[key]
	if len(group.sizes) == 0 {
		if entry.Kind == serverlog.In {
			return entry.Holder, uint64(entry.Seats)
		}
		group.holder = entry.Holder
	}
	before := group.seats(p.sharing)
	group.apply(entry)
	p.groups[key] = group
	after := group.seats(p.sharing)
	return group.holder, max(before, after) - min(before, after)
}

// sharingEvidence is what the last 12 months of a log look like under one rule.
type sharingEvidence struct {
	peak uint64
	// lastExcess is when more seats were last in use than the server has today. lastDenial is the time of the last
	// denial for lack of seats.
	lastExcess, lastDenial int64
	// denialsByUsage counts those denials by the seats in use, and holdersDenied those of holders who had a seat.
	denialsByUsage map[uint64]int
	holdersDenied  int
	// parallel is true if a holder had several checkouts, and multiSeat if a checkout took several seats.
	parallel, multiSeat bool
}

// gatherEvidence goes through the feature's entries as if a sharing rule applied.
func (f *loggedFeature) gatherEvidence(rule serverlog.Sharing, until time.Time) sharingEvidence {
	evidence := sharingEvidence{denialsByUsage: map[uint64]int{}}
	variant := *f
	variant.sharing = rule
	player := &logPlayer{loggedFeature: &variant}
	player.visitEntry = func(entry serverlog.Entry, used uint64) {
		switch {
		case entry.At < f.year.From.Unix():
		case entry.Kind == serverlog.NoSeat:
			evidence.lastDenial = entry.At
			evidence.denialsByUsage[used]++
			evidence.holdersDenied += min(len(player.held[entry.Holder].checkouts), 1)
		case entry.Kind == serverlog.Out:
			evidence.peak = max(evidence.peak, used)
			evidence.multiSeat = evidence.multiSeat || entry.Seats > 1
			if f.Seats > 0 && used > f.Seats {
				evidence.lastExcess = entry.At
			}
			evidence.parallel = evidence.parallel || len(player.held[entry.Holder].checkouts) > 1
		}
	}
	player.play(until.Add(-time.Second))
	return evidence
}

// impossible reports whether the rule would mean more seats in use than the server has. Only a recent excess counts,
// because the server may have had more seats in the past.
func (e sharingEvidence) impossible(until time.Time) bool {
	excess := time.Unix(e.lastExcess, 0)
	return until.Sub(excess) < 2*calc.Week && time.Unix(e.lastDenial, 0).Sub(excess) < calc.Day
}

// explainsDenials reports whether the denials happened at the peak far more often than under the other rule.
func (e sharingEvidence) explainsDenials(other sharingEvidence) bool {
	const factor, margin = 3, 10
	return e.denialsByUsage[e.peak] >= factor*other.denialsByUsage[other.peak]+margin
}

// chooseSharing sets the likeliest rule. It returns another rule that the log allows too, or nil.
func (f *loggedFeature) chooseSharing(until time.Time) (other *serverlog.Sharing) {
	var noSharing serverlog.Sharing
	rule := f.license.Sharing
	switch {
	case f.log.CountsSeats(f.daemon.name):
		return nil
	case rule != nil && rule.Shared:
		f.sharing = *rule
		if rule.Display && f.gatherEvidence(noSharing, until).lastExcess == 0 {
			return &noSharing
		}
		return nil
	}
	// A program can ask for sharing even if its license doesn't mention it.
	unshared := f.gatherEvidence(noSharing, until)
	f.exceedsSeats = unshared.impossible(until)
	licenseFitsLog := rule != nil && !f.exceedsSeats
	if !unshared.parallel || licenseFitsLog {
		return nil
	}
	shared := f.gatherEvidence(usualSharing, until)
	likely, certain := f.compareSharing(unshared, shared, until)
	other = &usualSharing
	if likely {
		f.sharing = usualSharing
		other = &noSharing
		f.exceedsSeats = shared.impossible(until)
	}
	if certain {
		return nil
	}
	return other
}

// compareSharing says whether sharing is likely, and whether that conclusion is certain, from the evidence without
// sharing and with the usual rule.
func (f *loggedFeature) compareSharing(unshared, shared sharingEvidence, until time.Time) (likely, certain bool) {
	switch {
	case unshared.impossible(until), shared.explainsDenials(unshared):
		return true, true
	case unshared.holdersDenied >= minEvidence && !unshared.multiSeat, unshared.explainsDenials(shared),
		unshared.peak == shared.peak:
		return false, true
	case f.Seats > 0:
		return unshared.lastExcess > shared.lastExcess, false
	}
	return len(f.daemon.parallelUsers) >= minEvidence && !unshared.multiSeat, false
}

// minEvidence is how many users or denials it takes to rule out coincidence.
const minEvidence = 3

// findParallelUsers looks for users with parallel sessions. Many people open several windows, whereas parallel jobs
// come from a few accounts. A vendor's features usually have the same rule, so the result is for the whole daemon.
func (f *loggedFeature) findParallelUsers() {
	open := map[uint32]uint64{}
	for _, i := range f.entries {
		entry := f.log.Entries[i]
		daemon := f.daemon
		if entry.Kind == serverlog.Out {
			open[entry.Holder]++
		}
		if entry.Kind == serverlog.In {
			open[entry.Holder] = calc.SubOrZero(open[entry.Holder], 1)
		}
		if len(daemon.parallelUsers) >= minEvidence {
			return
		}
		user := f.log.Holders[entry.Holder].User
		if open[entry.Holder] > 1 && !slices.Contains(daemon.parallelUsers, user) {
			daemon.parallelUsers = append(daemon.parallelUsers, user)
		}
	}
}

// addSharingAlternative adds the recommendation under another rule to the range.
func (f *loggedFeature) addSharingAlternative(
	ctx context.Context, rule serverlog.Sharing, target replay.Target, until time.Time,
) error {
	variant := *f
	variant.sharing = rule
	variant.usage = recommend.NewPoolUsage(f.Feature)
	if err := variant.computeStatistics(f.year.From, until, time.UTC); err != nil {
		return err
	}
	variant.makeRecommendation(ctx, target, until)
	if variant.Needed == nil {
		return nil
	}
	condition := "each session takes its own seat"
	if rule.Shared {
		condition = "a user's sessions on one host share a seat"
	}
	nextStep := "The vendor's license file would settle that, so add it to the logs."
	if f.license.Seats > 0 {
		nextStep = "The license file doesn't settle that, so check whether the server's status counts each session."
	}
	why := fmt.Sprintf("If %s, you need %s. %s", condition, phrase.CountOf(*variant.Needed, "seat"), nextStep)
	f.usage.AddAlternative(*variant.Needed, why, "sharing")
	return nil
}

// sharingSentence says how the sessions were counted, unless each took its own seat.
func (f *loggedFeature) sharingSentence() string {
	if !f.sharing.Shared {
		return ""
	}
	whose := "all sessions"
	switch {
	case f.sharing.User && f.sharing.Host:
		whose = "a user's sessions on one host"
	case f.sharing.User:
		whose = "a user's sessions"
	case f.sharing.Host:
		whose = "the sessions on one host"
	}
	if rule := f.license.Sharing; rule != nil && rule.Shared {
		return "The license file lets " + whose + " share a seat."
	}
	return "licet has counted " + whose + " as one seat."
}
