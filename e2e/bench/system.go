package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
)

// The names of the systems in the output.
const (
	licetName = "licet"
	etcdName  = "etcd"
	// earlierName is the release that -beside names.
	earlierName = "earlier"
)

// systems are all that can be measured.
var systems = []string{licetName, earlierName, etcdName}

// nodes is how many nodes every system has.
const nodes = 3

// system is a three-node cluster under measurement: licet or etcd.
type system interface {
	// operation returns the system's operation for a load, or errNotComparable.
	operation(spec loadSpec) (operation, error)
	// desktops prepares count desktops, whose leases last for ttl seconds.
	desktops(ctx context.Context, count int, ttl uint32) (desktops, error)
	// queue prepares a seat for each of the load's callers, and a number of jobs that compete for them.
	queue(ctx context.Context, spec loadSpec, jobs int) (queue, error)
	// count returns how many objects the load has left in the system.
	count(ctx context.Context, spec loadSpec) (int, error)
	// pids are the processes whose processor time and writes count.
	pids() []int
	// traffic returns the bytes that far nodes have sent each other.
	traffic() int64
	stop()
}

// errNotComparable means that a system has no equivalent of a load.
var errNotComparable = errors.New("this system does nothing like it")

// kind is the type of a load's operations.
type kind string

const (
	// arrival starts a desktop, which connects and checks out a seat. In etcd, it gets a lease.
	arrival kind = "morning of desktops"
	// hold has desktops renew their leases through the system's Go client.
	hold kind = "day of desktops"
	// checkout checks out a seat. In etcd, it creates a key.
	checkout kind = "checkout"
	// companyCheckout does so in the configured company, whose queue is full.
	companyCheckout kind = "company's checkout"
	// provenCheckout also asks for the proof that the seat comes from the vendor (rule C6).
	provenCheckout kind = "checkout with its proof"
	// use spends one use of a monthly allowance.
	use kind = "use"
	// bulk takes bulkItems seats with one request.
	bulk kind = "bulk of 100 checkouts"
	// heapBulk is like bulk, but creates a fixed number of leases and measures their memory.
	heapBulk kind = "bulk of 100 leases to weigh"
	// roundTrip checks a seat out and in. bulkRoundTrip does so for bulkItems seats with two requests.
	roundTrip     kind = "checkout and return"
	bulkRoundTrip kind = "bulk of 100 checkouts and returns"
	// renewal renews one lease. bulkRenewal renews bulkItems leases with one request.
	renewal     kind = "renewal"
	bulkRenewal kind = "bulk of 100 renewals"
	// companyHandover passes one of the company's seats to a waiting job. handover does so among handoverJobs jobs in a
	// plain pool. In etcd, both pass a mutex on.
	companyHandover kind = "company's handover"
	handover        kind = "handover"
	// read is a linearizable read. staleRead reads the node's local state.
	read      kind = "linearizable read"
	staleRead kind = "stale read"
	// accountSync synchronises an instance with a list of syncAccounts accounts.
	accountSync kind = "sync of 50,000 accounts"
)

const (
	bulkItems    = 100
	handoverJobs = 200
	syncAccounts = 50_000
)

// target is the node that receives a load's requests.
type target string

const (
	leader   target = "leader"
	follower target = "follower"
	// everywhere spreads the requests over all nodes.
	everywhere target = "all nodes"
)

// choose returns the target's endpoint.
func (t target) choose(endpoints []string, leaderEndpoint, followerEndpoint string) string {
	if site := slices.Index(farTargets, t); site >= 0 {
		return endpoints[site%nodes]
	}
	if t == follower {
		return followerEndpoint
	}
	return leaderEndpoint
}

// loadSpec identifies a load by its operation, its target and its concurrency.
type loadSpec struct {
	kind    kind
	target  target
	callers int
}

func (spec loadSpec) String() string {
	if spec.target == everywhere {
		return string(spec.kind)
	}
	return fmt.Sprintf("%s/%s/%d", spec.kind, spec.target, spec.callers)
}

func pidsOf(processes []*process) []int {
	var pids []int
	for _, p := range processes {
		pids = append(pids, p.pid())
	}
	return pids
}
