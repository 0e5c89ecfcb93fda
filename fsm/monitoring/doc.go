// Package monitoring applies observations of other license servers, such as FlexNet and RLM (rules O1 to O11).
// It is not a stable API.
//
// An observation is one status of a server. It lists the server's features, and for each feature a status line per
// holder. Each feature has a monitored pool, and each holder has a lease in that pool:
//
//   - A job is a program that checks out from licet first, and then from the server. It already has a lease, so its
//     status line is matched with that lease, and the job counts once.
//   - Every other status line becomes an external lease, which lasts until an observation no longer has the line.
//
// An observation may also carry the new events of the server's log. They give the exact times of checkouts and
// check-ins, the checkouts that were too short for any status to show, and the denials.
//
// The package has no tables of its own. It uses ordinary pools and leases, so counts, queues and reports
// work as in any other pool. [State] wraps the state of that package, and [State.Observe] is the only command.
//
// Start reading in observe.go, which creates and resizes the pools. Then line.go matches status lines with leases,
// and log.go replays the log. delta.go keeps an observation short in Raft's log.
package monitoring

import (
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/seats"
)

// State applies observations to the seats. It is not safe for concurrent use.
type State struct{ *seats.State }

func (s *State) pools() *pools.State { return pools.NewState(s.PoolTables(), s.Current) }
