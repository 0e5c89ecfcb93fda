package monitoring

import (
	"cmp"
	"strings"

	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/seats"
)

// A job is a program that has both a lease from licet and seats on a monitored license server, where it appears as
// lines in the server's status. This file finds the job that a line belongs to, by the names of its user and host.

// maxNameWords is how many words a user's name can have, and still be found at the start of a line.
const maxNameWords = 6

// matchByUser matches status lines with the jobs of their user: first those on the same host, and then any.
func matchByUser(jobs []*job, lines []*statusLine) {
	if len(jobs) > 0 {
		matchByUserAndPlace(jobs, lines, seats.ShortHostName)
		anywhere := func(string) string { return "" }
		matchByUserAndPlace(jobs, lines, anywhere)
	}
}

// matchByUserAndPlace matches status lines with the jobs that have the same user and place, the oldest job first.
// place maps a host's name to the part of it that must be equal.
func matchByUserAndPlace(jobs []*job, lines []*statusLine, place func(host string) string) {
	type origin struct{ login, place string }
	unmatchedJobs := map[origin][]*job{}
	for _, j := range jobs {
		if j.unmatchedSeats > 0 && !j.Lingering {
			key := origin{seats.LoginOf(j.User), place(j.requester.Machine())}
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
			key := origin{seats.LoginOf(user), place(word)}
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
