package client

import "time"

// term tells where the cluster's times are on the client's clock.
type term struct {
	// ends is the end that the cluster gave last.
	ends time.Time
	// zero and before are the cluster's time at the clock's zero, or earlier. They come from the last
	// two answers that moved the end, because the last may have been cut short.
	zero, before time.Time
}

// endBy brings the seat's end forward if its pool or contract ends within the TTL (rule C5). since is
// a time that the cluster's clock has passed. The machine's wall clock may be wrong, so it has no say.
func (s *Seat) endBy(ends, since time.Time, ttl time.Duration) {
	if ends.IsZero() {
		return
	}
	now := s.c.clock()
	t := &s.term
	if !ends.Equal(t.ends) {
		t.ends = ends
		t.before = t.zero
		t.zero = later(since, ends.Add(-ttl)).Add(-now)
	}
	// An end that has passed means that the cluster's clock was set back.
	if final := ends.Sub(later(t.zero, t.before)); final > now {
		s.due = min(s.due, final)
		s.ends = min(s.ends, final+lastWord)
		s.until.Store(int64(s.ends))
	}
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
