package monitoring

import (
	"cmp"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// statusLine is an observed status line, with the number of its seats that are not matched with a lease yet.
type statusLine struct {
	*fsmpb.ObservedLine
	unmatchedSeats uint64
}

// job is the lease of a program that checked out from licet, with the status lines matched so far.
type job struct {
	*leases.Lease
	requester      *pools.Requester
	unmatchedSeats uint64
	matchedLines   []*fsmpb.LineSeats
}

// match assigns up to limit seats of a status line to the job, and returns their number.
func (j *job) match(line *statusLine, limit uint64) uint64 {
	n := min(line.unmatchedSeats, j.unmatchedSeats, limit)
	if n > 0 {
		line.unmatchedSeats -= n
		j.unmatchedSeats -= n
		j.matchedLines = append(j.matchedLines, &fsmpb.LineSeats{Key: line.Key, Seats: n})
	}
	return n
}

func (j *job) matchedSeats() uint64 { return j.Held.Count - j.unmatchedSeats }

// syncLeases brings a pool's leases up to date with a feature's status lines and log events. It returns the sorted
// keys of the lines.
func (s *State) syncLeases(p *pools.Pool, f *fsmpb.ObservedFeature, log []*fsmpb.LogEvent) (keys []uint64) {
	all, known, newLines := classifyLines(f.Lines, s.LastObservation(p).GetLines())
	// An expired job's lease ran out while the server still showed its seats. The lease has become external, but has
	// kept its handle, so that the job can take the seats back (rule O4).
	var jobs, expired []*job
	var external []*leases.Lease
	for _, l := range s.LeasesByAge(p) {
		switch {
		case !l.IsExternal():
			jobs = append(jobs, &job{Lease: l, requester: s.HolderOf(p, l), unmatchedSeats: l.Held.Count})
		case l.HandleHash != [leases.HandleHashSize]byte{}:
			expired = append(expired, &job{Lease: l, unmatchedSeats: l.Held.Count})
		default:
			external = append(external, l)
		}
	}

	// Match the lines with licet's own leases.
	matchKnownLines(slices.Concat(jobs, expired), known)
	matchByUser(jobs, newLines)
	s.matchLeftoverLines(p, jobs, all, external)
	unaccounted := f.InUse
	for _, j := range jobs {
		unaccounted -= min(unaccounted, j.matchedSeats())
		s.storeLines(j)
	}
	for _, j := range expired {
		unaccounted -= s.shrinkExpiredJob(p, j, unaccounted)
	}

	// The remaining seats become external leases. The server may count more seats than its status lines show, so a
	// made-up line without a user's name takes the rest (rule O2).
	unnamed := &statusLine{
		ObservedLine:   &fsmpb.ObservedLine{User: pools.UnnamedUser, Client: p.Monitoring.Server},
		unmatchedSeats: unaccounted,
	}
	ending, beginning := diffExternalLeases(external, append(all, unnamed), unaccounted)
	s.replayLog(p, f, log, ending, beginning) // ends and begins these leases, in the order of the log

	keys = lists.Map(f.Lines, (*fsmpb.ObservedLine).GetKey)
	slices.Sort(keys)
	return keys
}

// mergedLines returns up to limit seats of the job's status lines, with one entry for each key.
func (j *job) mergedLines(limit uint64) (lines []*fsmpb.LineSeats) {
	slices.SortFunc(j.matchedLines, func(a, b *fsmpb.LineSeats) int { return cmp.Compare(a.Key, b.Key) })
	for _, line := range j.matchedLines {
		count := min(line.Seats, limit)
		if last := len(lines) - 1; last >= 0 && lines[last].Key == line.Key {
			lines[last].Seats += count
		} else if count > 0 {
			lines = append(lines, &fsmpb.LineSeats{Key: line.Key, Seats: count})
		}
		limit -= count
	}
	return lines
}

// shrinkExpiredJob reduces the external lease that an expired job has left behind to the status lines that are
// still there, and to at most limit seats. It returns the seats that remain.
func (s *State) shrinkExpiredJob(p *pools.Pool, j *job, limit uint64) uint64 {
	lines := j.mergedLines(limit)
	count := pools.SeatsOfLines(lines)
	if count == j.Held.Count {
		s.storeLines(j)
		return count
	}
	s.EndLease(j.Lease, leases.CauseReturned, leases.ByHolder)
	if count > 0 {
		s.AddExternalLease(p, &leases.Lease{User: j.User, Client: j.Client, HandleHash: j.HandleHash}, lines...)
	}
	return count
}

// storeLines stores the status lines of a job in its lease, if they have changed.
func (s *State) storeLines(j *job) {
	lines := j.mergedLines(j.Held.Count)
	equal := func(a, b *fsmpb.LineSeats) bool { return a.Key == b.Key && a.Seats == b.Seats }
	if slices.EqualFunc(lines, j.StatusLines(), equal) {
		return
	}
	next := store.Edit(j.Lease)
	next.SetStatusLines(lines)
	s.PutLease(j.Lease, next)
}

// externalHolder identifies an external lease. If any field changes, the lease ends and a new one begins.
type externalHolder struct {
	key, seats   uint64
	user, client string
}

// diffExternalLeases returns the external leases that must end and begin, so that they match the seats that are
// left of the status lines, up to a total (rule O2).
func diffExternalLeases(
	old []*leases.Lease, lines []*statusLine, total uint64,
) (ending []*leases.Lease, beginning []externalHolder) {
	var wanted []externalHolder
	// missing counts the wanted leases that don't exist yet. Identical status lines result in identical holders.
	missing := map[externalHolder]int{}
	for _, line := range lines {
		if count := min(line.unmatchedSeats, total); count > 0 {
			holder := externalHolder{key: line.Key, seats: count, user: plain.Lower(line.User), client: line.Client}
			wanted = append(wanted, holder)
			missing[holder]++
			total -= count
		}
	}
	for _, l := range old {
		holder := externalHolder{key: l.StatusLines()[0].Key, seats: l.Held.Count, user: l.User, client: l.Client}
		if missing[holder] > 0 {
			missing[holder]--
		} else {
			ending = append(ending, l)
		}
	}
	for _, holder := range wanted {
		if missing[holder] > 0 {
			missing[holder]--
			beginning = append(beginning, holder)
		}
	}
	return ending, beginning
}

// beginExternalLease adds an external lease that began at the given wall time.
func (s *State) beginExternalLease(p *pools.Pool, holder externalHolder, sinceMs int64) *leases.Lease {
	l := &leases.Lease{User: strings.Clone(holder.user), Client: strings.Clone(holder.client), SinceMs: sinceMs}
	s.AddExternalLease(p, l, &fsmpb.LineSeats{Key: holder.key, Seats: holder.seats})
	return l
}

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
		first, _ := slices.BinarySearch(previous, line.Key)
		if i := first + len(known[line.Key]); i < len(previous) && previous[i] == line.Key {
			known[line.Key] = append(known[line.Key], line)
		} else {
			newLines = append(newLines, line)
		}
	}
	return all, known, newLines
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
			if line := j.rematch(previous, known); line != nil {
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
func (s *State) matchLeftoverLines(p *pools.Pool, jobs []*job, all []*statusLine, external []*leases.Lease) {
	if !s.HasRule(rules.ObservationsSayMore) {
		// Earlier revisions of the rules give leftover lines only to jobs that have lost a line.
		keptItsLines := func(j *job) bool { return pools.SeatsOfLines(j.StatusLines()) <= j.matchedSeats() }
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

// maxNameWords is how many words a user's name can have, and still be found at the start of a line.
const maxNameWords = 6

// matchByUser matches status lines with the jobs of their user: first those on the same host, and then any.
func matchByUser(jobs []*job, lines []*statusLine) {
	if len(jobs) > 0 {
		matchByUserAndPlace(jobs, lines, plain.ShortHostName)
		matchByUserAndPlace(jobs, lines, func(string) string { return "" })
	}
}

// matchByUserAndPlace matches status lines with the jobs that have the same user and place, the oldest job first.
// place maps a host's name to the part of it that must be equal.
func matchByUserAndPlace(jobs []*job, lines []*statusLine, place func(host string) string) {
	type origin struct{ login, place string }
	unmatchedJobs := map[origin][]*job{}
	for _, j := range jobs {
		if j.unmatchedSeats > 0 && !j.Lingering {
			key := origin{person.Login(j.User), place(j.requester.Machine)}
			unmatchedJobs[key] = append(unmatchedJobs[key], j)
		}
	}
	for _, line := range lines {
		// A user's name can have spaces, but line.User is only the first word. The following words are in Words, or in
		// Client if there is just one. So for "ann lee pc7", try the user "ann" on the host "lee", and then the user
		// "ann lee" on the host "pc7".
		user := plain.Lower(line.User)
		following := plain.Lower(cmp.Or(line.Words, line.Client))
		for _, word := range strings.SplitN(following, " ", maxNameWords+1) {
			key := origin{person.Login(user), place(word)}
			if candidates := unmatchedJobs[key]; len(candidates) > 0 {
				unmatchedJobs[key] = matchJobsOfUser(candidates, user, line)
			}
			user += " " + word
		}
	}
}

// matchJobsOfUser matches a status line with those of the jobs that belong to a user, until the line is used up. It
// drops completely matched jobs from the front of the list, so that later lines skip them, and returns the rest.
func matchJobsOfUser(jobs []*job, user string, line *statusLine) []*job {
	rest := jobs
	for _, j := range jobs {
		if j.requester.IsOneOf([]string{user}) {
			j.match(line, line.unmatchedSeats)
		}
		if rest[0].unmatchedSeats == 0 {
			rest = rest[1:]
		}
		if line.unmatchedSeats == 0 {
			break
		}
	}
	return rest
}
