package monitoring

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/store"
)

// The status of a monitored license server, such as FlexNet, has one status line for each holder of a feature (a
// product). Each line has a key, by which licet recognises it the next time that it reads the status.
//
// A job is a program that checks out a seat from licet and then one from that server, so it has both a lease and a
// status line. To count the job only once, this file matches the two. Seats that match no lease were checked out
// without licet, and become external leases (rule O3).

// statusLine is an observed status line, with the number of its seats that are not matched with a lease yet.
type statusLine struct {
	*fsmpb.ObservedLine
	unmatchedSeats uint64
}

// job is the lease of a program that checked out from licet, with the status lines matched so far.
type job struct {
	*seats.Lease
	requester      *seats.Requester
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
func (s *State) syncLeases(p *seats.Pool, f *fsmpb.ObservedFeature, log []*fsmpb.LogEvent) (keys []uint64) {
	all, known, newLines := classifyLines(f.Lines, s.LastObservation(p).GetLines())
	jobs, expired, external := s.leasesByKind(p)

	// Match the lines with licet's own leases.
	matchKnownLines(slices.Concat(jobs, expired), known)
	matchByUser(jobs, newLines)
	s.matchLeftoverLines(p, jobs, all, external)
	unaccounted := s.storeJobMatches(p, jobs, expired, f.InUse)

	// The remaining seats become external leases. The server may count more seats than its status lines show, so a
	// made-up line without a user's name takes the rest (rule O2).
	unnamed := &statusLine{
		ObservedLine:   &fsmpb.ObservedLine{User: seats.UnnamedUser, Client: p.Monitoring.Server},
		unmatchedSeats: unaccounted,
	}
	ending, beginning := diffExternalLeases(external, append(all, unnamed), unaccounted)
	s.replayLog(p, f, log, ending, beginning) // ends and begins these leases, in the order of the log

	for _, line := range f.Lines {
		keys = append(keys, line.Key)
	}
	slices.Sort(keys)
	return keys
}

// leasesByKind divides a pool's leases into three lists, each with the oldest first:
//
//   - jobs has the leases that licet has granted.
//   - expired has the jobs whose lease ran out while the server still showed their seats. Such a lease has become
//     external, but has kept its handle, so that the job can take the seats back (rule O4).
//   - external has the other external leases.
func (s *State) leasesByKind(p *seats.Pool) (jobs, expired []*job, external []*seats.Lease) {
	for _, l := range s.LeasesByAge(p) {
		switch {
		case !l.IsExternal():
			jobs = append(jobs, &job{Lease: l, requester: s.HolderOf(p, l), unmatchedSeats: l.Held.Count})
		case l.HandleHash != [seats.HandleHashSize]byte{}:
			expired = append(expired, &job{Lease: l, unmatchedSeats: l.Held.Count})
		default:
			external = append(external, l)
		}
	}
	return jobs, expired, external
}

// storeJobMatches stores the matched status lines in the jobs' leases. It returns how many of the seats in use on the
// server belong to none of the jobs.
func (s *State) storeJobMatches(p *seats.Pool, jobs, expired []*job, inUse uint64) (unaccounted uint64) {
	unaccounted = inUse
	for _, j := range jobs {
		unaccounted -= min(unaccounted, j.matchedSeats())
		s.storeLines(j)
	}
	for _, j := range expired {
		kept := s.shrinkExpiredJob(p, j, unaccounted)
		unaccounted -= kept
	}
	return unaccounted
}

// mergedLines returns up to limit seats of the job's status lines, with one entry for each key.
func (j *job) mergedLines(limit uint64) (lines []*fsmpb.LineSeats) {
	slices.SortFunc(j.matchedLines, func(a, b *fsmpb.LineSeats) int { return cmp.Compare(a.Key, b.Key) })
	for _, line := range j.matchedLines {
		count := min(line.Seats, limit)
		last := len(lines) - 1
		repeatsKey := last >= 0 && lines[last].Key == line.Key
		if repeatsKey {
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
func (s *State) shrinkExpiredJob(p *seats.Pool, j *job, limit uint64) uint64 {
	lines := j.mergedLines(limit)
	count := seats.SeatsOfLines(lines)
	if count == j.Held.Count {
		s.storeLines(j)
		return count
	}
	s.RemoveLease(p, j.Lease, seats.CauseReturned)
	if count > 0 {
		s.AddExternalLease(p, &seats.Lease{User: j.User, Client: j.Client, HandleHash: j.HandleHash}, lines...)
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
	s.ReplaceLease(j.Lease, next)
}
