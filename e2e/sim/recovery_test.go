package sim

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/cluster"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
)

// recoverOne ends every third run with a recovery from any member. The others come back with
// their old data, or wiped. It comes last because it forks the log that the witness follows.
func (w *world) recoverOne() {
	rng, list := w.draws("recovery"), w.members()
	if w.over() || rng.IntN(3) > 0 {
		return
	}
	w.count("recover")
	w.forked.Store(true)
	survivor := list[rng.IntN(len(list))]
	others := slices.DeleteFunc(list, func(s *site) bool { return s == survivor })
	survivor.crash(true)
	lost := w.writeThrough(others)
	for _, s := range others {
		s.crash(true)
	}
	w.note("%s is recovered", survivor.id)
	if _, err := cluster.Recover(cluster.Options{
		ID: survivor.id, DataDir: survivor.dir, Advertise: survivor.id, Clock: survivor.clock, Log: hclog.NewNullLogger(),
		TrailFileBytes: 64 << 10, TrailTotalBytes: 64 << 20,
		OpenStore: func() (cluster.Store, error) { return survivor.disk.open(func() {}), nil },
	}); err != nil {
		w.violate("%s can't be recovered: %v", survivor.id, err)
	}
	survivor.start()
	w.within(recovery, survivor.id+" does not serve after its recovery", survivor.votes)
	if rng.IntN(3) > 0 {
		w.powerReturns(survivor, others, time.Duration(rng.IntN(3))*4*time.Second)
		if lost != nil {
			w.keepsItsLog(lost)
		}
	}
	w.bringBack(survivor, others)
}

// writeThrough returns a site that has applied one more write, or nil if the sites are no majority.
func (w *world) writeThrough(list []*site) *site {
	body := &fsmpb.Body{Kind: &fsmpb.Body_CreateInstance{CreateInstance: &fsmpb.CreateInstance{Contract: "c", Name: "lost"}}}
	command, err := fsm.NewCommand("lost", "lost", body)
	for end := time.Now().Add(recovery); err == nil && time.Now().Before(end) && !w.over(); w.wait(100 * time.Millisecond) {
		if s := w.leader(); slices.Contains(list, s) {
			if _, err := s.node().Propose(w.ctx, command); err == nil {
				return s
			}
		}
	}
	return nil
}

// powerReturns starts the sites that were left behind. They may be cut off at first, and elect a leader.
func (w *world) powerReturns(survivor *site, others []*site, apart time.Duration) {
	links := between([]*site{survivor}, others, true, true)
	w.network.SetBlocked(true, links...)
	for _, s := range others {
		s.start()
	}
	w.wait(apart)
	w.network.SetBlocked(false, links...)
	w.within(recovery, "nodes that the recovery left behind go on", func() bool {
		return !slices.ContainsFunc(others, func(s *site) bool { return s.isMember() || s.node() != nil })
	})
}

// keepsItsLog starts a site with cluster.rejoin that has a write which the recovered cluster lacks.
func (w *world) keepsItsLog(s *site) {
	s.rejoins.Store(true)
	defer s.rejoins.Store(false)
	s.mutex <- struct{}{}
	_, err := s.launch()
	<-s.mutex
	if err == nil && !w.over() {
		w.violate("%s deleted a log that had more than the recovered one", s.id)
	}
}

// bringBack wipes the sites and starts them at once: they may be all the founders.
func (w *world) bringBack(survivor *site, others []*site) {
	if w.over() {
		return
	}
	for _, s := range others {
		s.stop()
		s.wipe()
	}
	var back sync.WaitGroup
	for _, s := range others {
		back.Go(func() {
			s.start()
			w.wait(2 * cluster.DefaultCreateAfter)
			n := s.node()
			if !s.isMember() || n != nil && n.Status().LastIndex != 0 && n.View().ClusterID() != "" &&
				n.View().ClusterID() != survivor.node().View().ClusterID() {
				w.violate("%s founded a second cluster", s.id)
			}
			w.replace(s)
		})
	}
	back.Wait()
	w.within(recovery, fmt.Sprintf("the others differ from %s", survivor.id), func() bool {
		return !slices.ContainsFunc(others, func(s *site) bool {
			return s.node() == nil || s.node().View().Digest() != survivor.node().View().Digest()
		})
	})
}

// within waits for a condition, and ends the run if it does not come in time.
func (w *world) within(d time.Duration, otherwise string, condition func() bool) {
	for end := time.Now().Add(d); !w.over() && !condition(); w.wait(100 * time.Millisecond) {
		if time.Now().After(end) {
			w.violate("%s, %s later", otherwise, d)
		}
	}
}
