package monitoring

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
)

// A job is a program that has both a lease from licet and seats on a monitored license server, where it appears as
// lines in the server's status. This file keeps a job matched with the same lines from one reading of the status (an
// observation) to the next. A line is recognised by its key, a number that need not be unique.

// classifyLines compares status lines with the sorted keys of the previous observation. It returns all lines, those
// that were there before by their keys, and the new ones.
func classifyLines(observed []*fsmpb.ObservedLine, previous []uint64) (
	all []*statusLine, known map[uint64][]*statusLine, newLines []*statusLine,
) {
	known = map[uint64][]*statusLine{}
	for _, o := range observed {
		line := &statusLine{ObservedLine: o, unmatchedSeats: o.Seats}
		all = append(all, line)
		// If several lines have the same key, only as many are known as there were last time.
		alreadyKnown := len(known[line.Key])
		if keyOccursMoreThan(previous, line.Key, alreadyKnown) {
			known[line.Key] = append(known[line.Key], line)
		} else {
			newLines = append(newLines, line)
		}
	}
	return all, known, newLines
}

// keyOccursMoreThan reports whether a key occurs more than n times in a sorted list.
func keyOccursMoreThan(sorted []uint64, key uint64, n int) bool {
	first, _ := slices.BinarySearch(sorted, key)
	return first+n < len(sorted) && sorted[first+n] == key
}

// matchKnownLines matches each job with the status lines that it had in the previous observation, if they still
// exist. A line can have gained seats since then. The job gets the additional seats in a second pass, after every job
// has got its previous seats back.
func matchKnownLines(jobs []*job, known map[uint64][]*statusLine) {
	type pair struct {
		job  *job
		line *statusLine
	}
	var withSeatsLeft []pair
	for _, j := range jobs {
		for _, previous := range j.StatusLines() {
			line := j.rematch(previous, known)
			if line != nil {
				withSeatsLeft = append(withSeatsLeft, pair{j, line})
			}
		}
	}
	for _, m := range withSeatsLeft {
		m.job.match(m.line, m.line.unmatchedSeats)
	}
}

// rematch gives the job back the seats that it previously had from the lines with one key. It removes the lines that it
// uses up from known. It returns the last line that it used if that has seats left, and otherwise nil.
func (j *job) rematch(previous *fsmpb.LineSeats, known map[uint64][]*statusLine) *statusLine {
	missing := previous.Seats
	for missing > 0 && len(known[previous.Key]) > 0 {
		// If several lines have the same key, take the last. The job's line was added after the others.
		sameKey := known[previous.Key]
		line := sameKey[len(sameKey)-1]
		missing -= j.match(line, missing)
		if line.unmatchedSeats > 0 {
			return line
		}
		known[previous.Key] = sameKey[:len(sameKey)-1]
	}
	return nil
}

// matchLeftoverLines corrects earlier wrong matches. If a user starts jobs A and B together, B's status line may be
// matched with A. When A ends, that line is left over, and is now matched with B. A job that is newer than the
// previous observation gets no such line, and the lines of external leases are not reassigned.
func (s *State) matchLeftoverLines(p *seats.Pool, jobs []*job, all []*statusLine, external []*seats.Lease) {
	if !s.HasRule(rules.ObservationsSayMore) {
		// Earlier revisions of the rules give leftover lines only to jobs that have lost a line.
		keptItsLines := func(j *job) bool { return seats.SeatsOfLines(j.StatusLines()) <= j.matchedSeats() }
		jobs = slices.DeleteFunc(slices.Clone(jobs), keptItsLines)
	}
	if s.HasRule(rules.OldLinesFillNoNewJobs) {
		lastLease := s.LastObservation(p).GetLastLease()
		jobs = slices.DeleteFunc(slices.Clone(jobs), func(j *job) bool { return j.ID > lastLease })
	}
	// An external lease stands for a checkout that was made without licet, so its line belongs to no job.
	wasExternal := map[uint64]bool{}
	for _, l := range external {
		wasExternal[l.StatusLines()[0].Key] = true // each of these leases has exactly one line
	}
	leftover := slices.DeleteFunc(slices.Clone(all), func(x *statusLine) bool {
		return x.unmatchedSeats == 0 || wasExternal[x.Key]
	})
	matchByUser(jobs, leftover)
}
