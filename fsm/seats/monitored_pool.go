package seats

import (
	"errors"
	"fmt"
	"iter"
	"strings"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/store"
)

// A monitored pool mirrors a feature of another license server (rules O1 to O10). licet makes up a built-in contract of
// the feature's size, and a lease for each of the other server's holders. So counts, queues and reports work as in any
// pool. Package monitoring keeps the pool up to date.
//
// Pool.Monitoring, whose protobuf type is Watch, names the server and has the feature's other properties.

// PoolsOfServer yields the monitored pools of a server, by name.
func (t *Tables) PoolsOfServer(server string) iter.Seq[*Pool] {
	withPrefix := store.RowsWithPrefix(t.PoolTable, MonitoredPoolName(server, ""))
	return lists.Where(withPrefix, func(p *Pool) bool { return p.Monitoring.GetServer() == server })
}

// AddMonitoredPool creates and stores the pool for a server's feature. The caller must have validated f.
func (s *State) AddMonitoredPool(server string, f *fsmpb.ObservedFeature, watch *fsmpb.Watch) *Pool {
	name := MonitoredPoolName(server, f.Name)
	// Package monitoring has checked all that can be wrong here.
	spec, _ := NormalisePool(&fsmpb.Pool{
		Name:              name,
		Contract:          contracts.ResourceContractKey(name),
		Size:              f.Issued,
		QueueLimit:        MaxQueue,
		TrustCallerGroups: new(false),
		Products:          []*fsmpb.PoolProduct{{Name: strings.Clone(f.Name)}},
	})
	s.Counters.LastPool++
	p := &Pool{
		Pool:       spec,
		ID:         s.Counters.LastPool,
		Active:     true,
		CreatedMs:  s.Now.WallMs,
		Revision:   s.Counters.LastAuditRow + 1, // the number of this command's audit entry
		Monitoring: watch,
	}
	// nil means that there is no earlier contract or pool to replace.
	s.swapContract(nil, builtInContractOf(spec))
	s.ReplacePool(nil, p)
	s.recordMonitoredPool(p.Proto())
	return p
}

// UpdateMonitoredPool gives a pool the size and monitoring data from an observation, and returns the updated pool.
// The settings that an operator has made stay as they are.
func (s *State) UpdateMonitoredPool(old *Pool, size uint64, watch *fsmpb.Watch) *Pool {
	p := store.Edit(old)
	p.Monitoring = watch
	if size != old.Size {
		p.Pool = store.Clone(old.Pool)
		p.Revision = s.Counters.LastAuditRow + 1
		p.Size = size
		s.swapContract(s.LastContract(old), builtInContractOf(p.Pool))
	}
	s.ReplacePool(old, p)
	if old.Monitoring.Ignored {
		// Monitoring resumes after the feature was ignored. Reports are built from the commands' outcomes, and have
		// dropped the pool, so they need its whole definition again.
		s.recordMonitoredPool(p.Proto())
	} else {
		s.recordMonitoredPool(&fsmpb.PoolRecord{Pool: &fsmpb.Pool{Name: p.Name, Size: size}, Watch: watch})
	}
	return p
}

// recordMonitoredPool adds a new or changed monitored pool to the command's outcome.
func (s *State) recordMonitoredPool(x *fsmpb.PoolRecord) {
	if o := s.Recorder.Outcome; o != nil {
		o.Watched = append(o.Watched, x)
	}
}

// checkMonitoredChange rejects settings that only the monitored server can decide.
func checkMonitoredChange(old *Pool, next *fsmpb.Pool) error {
	product := next.Products[0] // a monitored pool has one product: the feature
	setsIdleTime := next.IdleAfter+product.IdleAfter != 0
	switch {
	case old.Product(product.Name) == nil || len(next.Seats) > 0:
		return fmt.Errorf("products, seats: the pool mirrors server %s, so you can't change its product "+
			"or name its seats", old.Monitoring.Server)
	case next.Size != old.Size:
		return fmt.Errorf("size: the pool mirrors server %s, which has %d seats; set a cap to use fewer",
			old.Monitoring.Server, old.Size)
	case product.MaxCheckoutDays != 0:
		return errors.New("the seats of a monitored pool can only be borrowed from the monitored server")
	case product.Seat != "" || setsIdleTime:
		return errors.New("in a monitored pool, the monitored server decides which sessions share a seat, " +
			"and when an idle seat is reclaimed")
	}
	return nil
}

// MonitoredPoolName returns the name of the pool for a server's feature.
func MonitoredPoolName(server, feature string) string { return server + "." + feature }
