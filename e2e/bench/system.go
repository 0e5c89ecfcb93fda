package main

import (
	"context"
	"errors"
	"fmt"
)

// Names of systems in what is printed.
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

// system is three nodes that are measured.
type system interface {
	// operation is what the system does for a load, or errNotComparable.
	operation(of loadName) (operation, error)
	// desktops prepares for so many, whose leases last for the given seconds.
	desktops(ctx context.Context, count int, ttl uint32) (desktops, error)
	// count is how many of the load's operations had an effect that is there.
	count(ctx context.Context, of loadName) (int, error)
	// pids are the processes whose processor time and writes count.
	pids() []int
	stop()
}

// errNotComparable says that a system has nothing like a load.
var errNotComparable = errors.New("this system does nothing like it")

// kind is what operations do.
type kind string

const (
	// arrival starts a desktop, which connects and takes a seat; of etcd: a lease.
	arrival kind = "morning of desktops"
	// hold has desktops keep their seats through the Go client; of etcd: keep leases alive through its client.
	hold kind = "day of desktops"
	// checkout takes a seat; of a store of keys and values: puts a key that must not be there.
	checkout kind = "checkout"
	// proven takes a seat whose answer leads back to the vendor (rule C6).
	proven kind = "checkout with its proof"
	// bulk takes bulkItems seats with one request.
	bulk kind = "bulk of 100 checkouts"
	// kept is the same, until a number of leases are out whose memory is weighed.
	kept kind = "bulk of 100 leases to weigh"
	// visit takes a seat and returns it, bulkVisit bulkItems seats with two requests.
	visit     kind = "checkout and return"
	bulkVisit kind = "bulk of 100 checkouts and returns"
	// renewal renews a lease of the caller's, renewals bulkItems of them with one request.
	renewal  kind = "renewal"
	renewals kind = "bulk of 100 renewals"
	// turn waits in a queue for one of queueSeats seats, takes it and returns it.
	turn kind = "turn in a queue for 10 seats"
	// read is a linearizable read, staleRead one of what the node has.
	read      kind = "linearizable read"
	staleRead kind = "stale read"
	// listed brings an instance to a directory's list of syncAccounts accounts.
	listed kind = "sync of 50,000 accounts"
)

const (
	bulkItems    = 100
	queueSeats   = 10
	syncAccounts = 50_000
)

// place is which node is asked.
type place string

const (
	leader   place = "leader"
	follower place = "follower"
	// everywhere is all nodes alike.
	everywhere place = "all nodes"
)

// loadName names a load of one run.
type loadName struct {
	what    kind
	at      place
	callers int
}

func (n loadName) String() string {
	if n.at == everywhere {
		return string(n.what)
	}
	return fmt.Sprintf("%s/%s/%d", n.what, n.at, n.callers)
}

func pidsOf(processes []*process) []int {
	var pids []int
	for _, p := range processes {
		pids = append(pids, p.pid())
	}
	return pids
}
