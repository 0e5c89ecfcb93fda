// Package enclosing tells a request which seats are held by the jobs of `licet run` around it. Those seats can't be
// released while the request waits.
package enclosing

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/desktop/rig"
)

// Variable is the environment variable that lists the seats, as results of Format with commas in between.
const Variable = "LICET_HELD"

const (
	format = "%d %d %s %s %d %s"
	// maxSeats is how many entries licet reads.
	maxSeats = 64
)

// Seat is a lease of an enclosing job.
type Seat struct {
	// pid is the process of the `licet run` that holds the lease.
	pid           int
	LeaseID       uint64
	Pool, Product string
	Weight        uint64
	// resources lists the numbers and names of the lease's shared resources between slashes, as in "/2/rig-b/".
	resources string
}

// Format returns the entry of Variable for a lease of this process.
func Format(l apiv1.Lease) string {
	resources := "/" + strings.Join(rig.NumbersAndNames(l), "/") + "/"
	return fmt.Sprintf(format, os.Getpid(), l.ID, l.Pool, l.Product, Weight(l), resources)
}

// Weight is how much of a pool a lease takes: its seats, or its units if the pool's products draw on a common supply.
func Weight(l apiv1.Lease) uint64 { return max(l.Count, l.Units, 1) }

// Seats reads Variable. It may name seats of another cluster, or of a job that has ended.
func Seats() (list []Seat) {
	entries := strings.Split(os.Getenv(Variable), ",")
	for _, entry := range entries[max(0, len(entries)-maxSeats):] {
		var s Seat
		_, err := fmt.Sscanf(entry, format, &s.pid, &s.LeaseID, &s.Pool, &s.Product, &s.Weight, &s.resources)
		if err == nil {
			list = append(list, s)
		}
	}
	return list
}

// HasResource reports whether the lease has the shared resource with this name or number.
func (s Seat) HasResource(name string) bool { return strings.Contains(s.resources, "/"+name+"/") }

// JobRuns reports whether the job's `licet run` still exists.
func (s Seat) JobRuns() bool {
	p, err := os.FindProcess(s.pid)
	if err != nil || s.pid <= 0 {
		return false
	}
	defer func() { _ = p.Release() }() // it was only looked at
	return !errors.Is(p.Signal(syscall.Signal(0)), os.ErrProcessDone)
}

type ownLeasesKey struct{}

// WithOwnLeases returns the context for a request of a job that also holds other leases.
func WithOwnLeases(ctx context.Context, current func() []apiv1.Lease) context.Context {
	return context.WithValue(ctx, ownLeasesKey{}, current)
}

// OwnLeases returns the leases that the job of WithOwnLeases has now.
func OwnLeases(ctx context.Context) []apiv1.Lease {
	if current, ok := ctx.Value(ownLeasesKey{}).(func() []apiv1.Lease); ok {
		return current()
	}
	return nil
}
