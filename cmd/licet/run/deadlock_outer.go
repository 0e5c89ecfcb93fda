package run

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/display/noun"
)

// A job that `licet run` has started can call `licet run` again. The inner job must not wait for seats that the outer
// jobs hold, so it learns of them through an environment variable.

const (
	// heldVariable tells a nested `licet run` which seats the enclosing jobs hold. It is a comma-separated list of
	// outerSeat values in heldFormat.
	heldVariable = "LICET_HELD"
	heldFormat   = "%d %d %s %s %d %s"
	// maxOuterSeats is how many entries licet reads.
	maxOuterSeats = 64
)

// outerSeat is a lease of an enclosing job. It can't be released while this job waits.
type outerSeat struct {
	// pid is the process of the `licet run` that holds the lease.
	pid           int
	leaseID       uint64
	pool, product string
	weight        uint64
	// resourceNames is for a pool of shared resources, such as test rigs. It lists the numbers and the names of the
	// lease's resources between slashes, as in "/2/rig-b/".
	resourceNames string
}

func newOuterSeat(l apiv1.Lease) outerSeat {
	names := strings.ReplaceAll(noun.SeatNumbers(l)+","+noun.SeatNames(l), ",", "/")
	return outerSeat{
		pid:           os.Getpid(),
		leaseID:       l.ID,
		pool:          l.Pool,
		product:       l.Product,
		weight:        weightOfLease(l),
		resourceNames: "/" + names + "/",
	}
}

// weightOfLease returns how much of its pool a lease takes: its units if the pool counts units, and otherwise its
// seats.
func weightOfLease(l apiv1.Lease) uint64 { return max(l.Count, l.Units, 1) }

func (o outerSeat) String() string {
	return fmt.Sprintf(heldFormat, o.pid, o.leaseID, o.pool, o.product, o.weight, o.resourceNames)
}

// outerSeats returns the seats of the jobs around this one.
func outerSeats(ctx context.Context, s *command.Session, c *client.Client) []outerSeat {
	return slices.DeleteFunc(parseOuterSeats(s), func(o outerSeat) bool { return !o.isHeld(ctx, c) })
}

// parseOuterSeats returns the seats that the environment names.
func parseOuterSeats(s *command.Session) (list []outerSeat) {
	entries := strings.Split(s.Getenv(heldVariable), ",")
	if len(entries) > maxOuterSeats {
		entries = entries[len(entries)-maxOuterSeats:]
	}
	for _, entry := range entries {
		var o outerSeat
		_, err := fmt.Sscanf(entry, heldFormat, &o.pid, &o.leaseID, &o.pool, &o.product, &o.weight, &o.resourceNames)
		if err == nil {
			list = append(list, o)
		}
	}
	return list
}

// isHeld reports whether the enclosing job still holds the seat in this cluster. The environment can also name a seat
// of another cluster, or of a job that has ended and left a background process behind.
func (o outerSeat) isHeld(ctx context.Context, c *client.Client) bool {
	lease, err := c.Lease(ctx, o.leaseID)
	switch client.CodeOf(err) {
	case "": // success, or an error that has no code
		return err == nil && lease.Value.Pool == o.pool && lease.Value.Product == o.product
	case apiv1.CodeLeaseEnded:
		// A job that was suspended gets a new lease, so it holds the seat as long as its process exists.
		return processExists(o.pid)
	}
	// The cluster responds with "forbidden" only for a lease that exists, so that error shows that the seat is held.
	return client.CodeOf(err) == apiv1.CodeForbidden
}

func processExists(pid int) bool {
	p, err := os.FindProcess(pid)
	if err != nil || pid <= 0 {
		return false
	}
	defer func() { _ = p.Release() }() // it was only looked at
	return !errors.Is(p.Signal(syscall.Signal(0)), os.ErrProcessDone)
}
