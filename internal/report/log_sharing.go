package report

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/licet/licet/internal/monitor/serverlog"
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

// take adds a session, or changes the session whose size is closest to the entry's.
func (g *sessionGroup) take(e serverlog.Entry) {
	size := uint64(e.Seats)
	if e.Kind != serverlog.Out && len(g.sizes) > 0 {
		i, _ := slices.BinarySearch(g.sizes, size+1)
		i = max(i-1, 0)
		if e.Kind == serverlog.In {
			size = less(g.sizes[i], size)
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

// share turns a session's checkout or check-in into the change of its group's seats.
func (p *logPlayer) share(e serverlog.Entry) (holder uint32, seats uint64) {
	if !p.sharing.Shared {
		return e.Holder, uint64(e.Seats)
	}
	var key serverlog.Holder
	if p.sharing.User {
		key.User = p.log.Holders[e.Holder].User
	}
	if p.sharing.Host {
		key.Host = p.log.Holders[e.Holder].Host
	}
	g := p.groups[key]
	if len(g.sizes) == 0 {
		if e.Kind == serverlog.In {
			return e.Holder, uint64(e.Seats)
		}
		g.holder = e.Holder
	}
	before := g.seats(p.sharing)
	g.take(e)
	p.groups[key] = g
	after := g.seats(p.sharing)
	return g.holder, max(before, after) - min(before, after)
}

// sharingEvidence is what the last 12 months of a log look like under one rule.
type sharingEvidence struct {
	peak uint64
	// over is when more seats were last in use than the server has today. denied is the time of the last denial for
	// lack of seats.
	over, denied int64
	// deniedAt counts those denials by the seats in use, and holdersDenied those of holders who had a seat.
	deniedAt      map[uint64]int
	holdersDenied int
	// parallel is true if a holder had several checkouts, and tokens if a checkout took several seats.
	parallel, tokens bool
}

func (f *loggedFeature) survey(rule serverlog.Sharing, until time.Time) sharingEvidence {
	x := sharingEvidence{deniedAt: map[uint64]int{}}
	other := *f
	other.sharing = rule
	p := &logPlayer{loggedFeature: &other}
	p.visitEntry = func(e serverlog.Entry, used uint64) {
		switch {
		case e.At < f.year.From.Unix():
		case e.Kind == serverlog.NoSeat:
			x.denied = e.At
			x.deniedAt[used]++
			x.holdersDenied += min(len(p.held[e.Holder].checkouts), 1)
		case e.Kind == serverlog.Out:
			x.peak = max(x.peak, used)
			x.tokens = x.tokens || e.Seats > 1
			if f.Seats > 0 && used > f.Seats {
				x.over = e.At
			}
			x.parallel = x.parallel || len(p.held[e.Holder].checkouts) > 1
		}
	}
	p.play(until.Add(-time.Second))
	return x
}

// impossible reports whether the server had more seats in use than it has, and too recently to have lost seats since.
func (x sharingEvidence) impossible(until time.Time) bool {
	over := time.Unix(x.over, 0)
	return until.Sub(over) < 2*week*day && time.Unix(x.denied, 0).Sub(over) < day
}

// explainsDenials reports whether the denials happened at the peak far more often than under the other rule.
func (x sharingEvidence) explainsDenials(other sharingEvidence) bool {
	return x.deniedAt[x.peak] >= 3*other.deniedAt[other.peak]+10
}

// chooseSharing sets the likeliest rule. It returns another rule that the log allows too, or nil.
func (f *loggedFeature) chooseSharing(until time.Time) (other *serverlog.Sharing) {
	var each serverlog.Sharing
	rule := f.license.Sharing
	switch {
	case f.log.CountsSeats(f.daemon.name):
		return nil
	case rule != nil && rule.Shared:
		f.sharing = *rule
		if rule.Display && f.survey(each, until).over == 0 {
			return &each
		}
		return nil
	}
	// A program can ask for sharing even if its license doesn't mention it.
	apart := f.survey(each, until)
	f.exceeded = apart.impossible(until)
	if !apart.parallel || rule != nil && !f.exceeded {
		return nil
	}
	shared := f.survey(usualSharing, until)
	likely, certain := f.weighSharing(apart, shared, until)
	other = &usualSharing
	if likely {
		f.sharing = usualSharing
		other = &each
		f.exceeded = shared.impossible(until)
	}
	if certain {
		return nil
	}
	return other
}

// weighSharing compares the evidence without sharing, x, with that for the usual rule.
func (f *loggedFeature) weighSharing(x, shared sharingEvidence, until time.Time) (likely, certain bool) {
	switch {
	case x.impossible(until), shared.explainsDenials(x):
		return true, true
	case x.holdersDenied >= several && !x.tokens, x.explainsDenials(shared), x.peak == shared.peak:
		return false, true
	case f.Seats > 0:
		return x.over > shared.over, false
	}
	return len(f.daemon.parallel) >= several && !x.tokens, false
}

// several is how many users or denials are no coincidence.
const several = 3

// findParallelUsers looks for users with parallel sessions. Many people open several windows, whereas parallel jobs
// come from a few accounts. A vendor's features usually have the same rule, so the result is for the whole daemon.
func (f *loggedFeature) findParallelUsers() {
	open := map[uint32]uint64{}
	for _, i := range f.entries {
		e := f.log.Entries[i]
		d := f.daemon
		if e.Kind == serverlog.Out {
			open[e.Holder]++
		}
		if e.Kind == serverlog.In {
			open[e.Holder] = less(open[e.Holder], 1)
		}
		if len(d.parallel) >= several {
			return
		}
		if user := f.log.Holders[e.Holder].User; open[e.Holder] > 1 && !slices.Contains(d.parallel, user) {
			d.parallel = append(d.parallel, user)
		}
	}
}

// considerSharing adds the recommendation under another rule to the range.
func (f *loggedFeature) considerSharing(ctx context.Context, rule serverlog.Sharing, t Target, until time.Time) error {
	other := *f
	other.sharing = rule
	other.use = newPoolUse(f.Feature)
	if err := other.measure(f.year.From, until, time.UTC); err != nil {
		return err
	}
	other.recommend(ctx, t, until)
	if other.Needed == nil {
		return nil
	}
	condition := "each session takes its own seat"
	if rule.Shared {
		condition = "a user's sessions on one host share a seat"
	}
	next := "The vendor's license file would settle that, so add it to the logs."
	if f.license.Seats > 0 {
		next = "The license file doesn't settle that, so check whether the server's status counts each session."
	}
	why := fmt.Sprintf("If %s, you need %s. %s", condition, counted(*other.Needed, "seat"), next)
	f.use.addAlternative(*other.Needed, why, "sharing")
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
