package sim

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/cluster"
)

// backWithin is how soon a node whose disk was replaced votes again, however much goes wrong meanwhile.
const backWithin = 5 * time.Minute

// loseDisk has a voter lose its data, and an operator have it back under its name. One disk at a time is lost: more could be a majority.
func (w *world) loseDisk(f fault, s *site) {
	select {
	case w.repairs <- struct{}{}:
		defer func() { <-w.repairs }()
	default:
		return
	}
	if !s.votes() || !w.twoVoteBesides(s) {
		return
	}
	w.losing.Store(s)
	defer w.losing.Store(nil)
	switch f.kind {
	case "lose-disk", "lose-member":
		s.crash(f.by < 0.5)
	case "lose-log":
		s.crash(f.by < 0.5)
		s.disk.put(newDisk(nil))
		if s.starts() {
			w.violate("%s starts although its log was lost", s.id)
		}
	case "old-disk":
		w.turnBack(s, 5*time.Second+f.lasts)
	}
	s.wipe()
	w.note("%s has an empty disk", s.id)
	w.wait(f.lasts / 4)
	s.start()
	if f.kind == "lose-member" {
		w.removeLost(s)
	}
	w.replace(s)
}

// twoVoteBesides reports whether two voters stay without some sites. A cluster of two voters has no majority once one
// of them loses its disk, and only `licet cluster recover` helps then.
func (w *world) twoVoteBesides(gone ...*site) bool {
	staying := slices.DeleteFunc(w.members(), func(s *site) bool {
		return slices.Contains(gone, s) || s.removed.Load() || !s.votes() && !s.voted.Load()
	})
	return len(staying) >= 2
}

// removeLost removes a site while it asks to join, which nobody allows: it stays out.
func (w *world) removeLost(s *site) {
	leader := w.leader()
	if leader == nil || leader == s || w.remove(leader, s) != nil {
		return
	}
	for range 10 {
		w.wait(100 * time.Millisecond)
		if n := s.node(); n != nil && n.Status().LastIndex != 0 {
			w.violate("%s was removed, and is a member again", s.id)
			return
		}
	}
}

// turnBack puts an older copy of a disk in its place. That is noticed, unless nobody could be asked who knew of what came after it.
func (w *world) turnBack(s *site, age time.Duration) {
	quiesce()
	files, err := readFiles(s.dir)
	older := s.disk.copy()
	w.wait(age)
	seen := uint64(0)
	if n := s.node(); n != nil {
		seen = n.Status().View.Index()
	}
	leader := w.leader()
	var leads *cluster.Node
	if leader != nil {
		leads = leader.node()
	}
	w.wait(3 * time.Second) // the leader asks every second
	s.crash(false)
	s.disk.put(older)
	if err := errors.Join(err, writeFiles(s.dir, files)); err != nil {
		w.violate("the data directory of %s: %v", s.id, err)
	}
	knows := func() bool {
		// One that started anew may not have asked since, and it knows nothing of a node that was removed.
		return !s.removed.Load() && seen > older.last && leads != nil && leader != s && leader == w.leader() &&
			leader.node() == leads && w.network.IsHealthy(s.id, leader.id)
	}
	// A packet that is lost may keep it from being told in time.
	for range 5 {
		if !s.starts() || !knows() {
			return
		}
	}
	w.violate("%s starts with an older copy of its disk", s.id)
}

// replace has an operator want a site back until it votes, or another one removes it.
func (w *world) replace(s *site) {
	for end := time.Now().Add(backWithin); !w.over(); w.wait(500 * time.Millisecond) {
		switch n := s.node(); {
		case s.votes():
			w.note("%s is back", s.id)
			return
		case !slices.Contains(w.members(), s):
			w.note("%s was removed before it was back", s.id)
			return
		case time.Now().After(end):
			w.violate("%s does not vote %s after its disk was replaced", s.id, backWithin)
		case n != nil && n.Status().LastIndex == 0:
			w.askFor(s)
		}
	}
}

// askFor asks one site after the other to have another one taken in again.
func (w *world) askFor(s *site) {
	for _, asked := range w.members() {
		n := asked.node()
		if n == nil || asked == s {
			continue
		}
		ctx, cancel := context.WithTimeout(w.ctx, 2*time.Second)
		err := n.ReplaceMember(ctx, s.id, theOperator)
		cancel()
		if err == nil {
			return
		}
		w.note("%s does not have %s back: %v", asked.id, s.id, err)
	}
}

// votes reports whether a site serves as a voter.
func (s *site) votes() bool {
	n := s.node()
	if n == nil {
		return false
	}
	is := n.Status()
	return is.Voter && is.Fault == nil
}

// wipe leaves nothing on the disk of a site that is down. Without its data a site that was removed can start, to be brought back.
func (s *site) wipe() {
	s.world.mu.Lock()
	s.retired = false
	s.world.mu.Unlock()
	s.removed.Store(false)
	s.voted.Store(false)
	s.disk.put(newDisk(nil))
	if err := os.RemoveAll(s.dir); err != nil {
		s.world.violate("the data directory of %s: %v", s.id, err)
	}
}

// starts reports whether the node takes what its disk has. It ends at once if it does.
func (s *site) starts() bool {
	s.mutex <- struct{}{}
	_, err := s.launch()
	<-s.mutex
	if err == nil {
		s.crash(true)
		return true
	}
	if !strings.Contains(err.Error(), "rolled back to an older state") && !s.world.diskFaults(err) {
		s.world.violate("%s does not start: %v", s.id, err)
	}
	return false
}
