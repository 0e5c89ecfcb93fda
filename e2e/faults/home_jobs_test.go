//go:build suites && linux

package faults

import (
	"strings"

	"github.com/licet/licet/api/apiv1"
	. "github.com/licet/licet/e2e/harness"
)

// Beside "no seat is in use twice", there is a second invariant: a program that can reach its home node keeps running,
// whatever happens to the rest of the cluster (rule S2). Of the guards that may refuse an extension, the pairs of
// faults trigger only one: a home node that was down.

// jobAtHome runs on the host of its home node, where no network fault separates the two.
type jobAtHome struct {
	*runningJob
	home *Node
	// homeStart tells the home node's process from a later one.
	homeStart int
}

// startJobsAtHome starts a job beside each member. They have the shortest lease time, and hold shared resources, so
// that licet ends them instead of pausing them.
func (r *faultRun) startJobsAtHome() (jobs []jobAtHome) {
	const pool = "{name: benches, contract: 'own:benches', size: 50, products: {benches: {}}, " +
		"ttl_min: 10, ttl_default: 10, ride_out: 14400}"
	r.c.Fails(0, "pool", "apply", r.c.Write("benches.yaml", pool))
	for _, n := range r.in {
		site := apiv1.GroupMembers{Networks: []string{n.Host.Address + "/32"}}
		_, err := r.c.Client.PutGroup(r.t.Context(), "site-"+n.ID, site)
		r.must(err)
	}

	for _, n := range r.in {
		endpoints := n.URL() + "," + strings.Join(endpointsBut(r.c, n), ",")
		j := r.programs.launch(n.Host, "benches", "--user", "at-"+n.ID, "--endpoints", endpoints)
		jobs = append(jobs, jobAtHome{j, n, r.from[n]})
	}
	for _, j := range jobs {
		r.programs.awaitStart(j.runningJob)
	}
	return jobs
}

// finishJobsAtHome fails if a job was stopped although its home node ran all the time.
func (r *faultRun) finishJobsAtHome(jobs []jobAtHome) {
	for _, j := range jobs {
		if r.from[j.home] != j.homeStart {
			j.excuses = []string{"Not renewed"}
		}
		r.c.Write(j.name+".quit", "")
	}
	for _, j := range jobs {
		r.programs.judge(j.runningJob)
	}
}
