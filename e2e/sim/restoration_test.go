package sim

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/licet/licet/cluster"
)

// mostRestoring is about how long a restoration takes that nobody cuts short.
const mostRestoring = 25 * time.Millisecond

// restore has the leader restore a backup that was taken a while ago. Mostly it is cut short at some moment: the leader
// is cut off, is killed, loses power or loses its office. Half of those who don't know then what came of it ask again,
// with the same request id.
func (w *world) restore(f fault, _ *site) {
	backup, err := w.backup()
	if err != nil {
		w.note("no backup: %v", err)
		return
	}
	w.wait(f.lasts)
	s := w.leader()
	if s == nil {
		return
	}
	id := fmt.Sprint("restoration-", f.number)
	done := make(chan error, 1)
	go func() { done <- w.restoreAt(s, backup, id) }()
	w.wait(time.Duration(f.by * float64(mostRestoring)))
	w.cutShort(f, s)
	select {
	case err = <-done:
	case <-time.After(recovery):
		err = errGivenUp // a process that has crashed answers nobody
	}
	for until := time.Now().Add(recovery); err != nil && f.pick%2 == 0 && time.Now().Before(until) && !w.over(); {
		w.wait(100 * time.Millisecond)
		if s := w.leader(); s != nil {
			err = w.restoreAt(s, backup, id)
		}
	}
	if err == nil {
		w.count("restorations acknowledged")
	}
}

// cutShort disturbs a leader, and sees that all is well again.
func (w *world) cutShort(f fault, s *site) {
	switch f.other % 5 {
	case 0:
		w.transfer(f, s)
	case 1, 2:
		links := between([]*site{s}, w.members(), true, true)
		w.network.SetBlocked(true, links...)
		w.wait(f.lasts)
		w.network.SetBlocked(false, links...)
	case 3:
		w.crash(fault{kind: "power", lasts: f.lasts / 4}, s)
	case 4:
		w.crash(fault{kind: "kill", lasts: f.lasts / 4}, s)
	}
}

// backup is one of the present state, by any node.
func (w *world) backup() ([]byte, error) {
	s := w.leader()
	if s == nil {
		return nil, errors.New("no node leads")
	}
	n := s.node()
	if n == nil {
		return nil, errors.New("the leader is down")
	}
	ctx, cancel := context.WithTimeout(w.ctx, 2*time.Second)
	defer cancel()
	v, _, err := n.Read(ctx, cluster.Consistency{})
	if err != nil {
		return nil, err
	}
	var text bytes.Buffer
	err = n.Backup(&text, v, false)
	return text.Bytes(), err
}

func (w *world) restoreAt(s *site, backup []byte, id string) error {
	n := s.node()
	if n == nil {
		return errors.New("it is down")
	}
	ctx, cancel := context.WithTimeout(w.ctx, 5*time.Second)
	defer cancel()
	floor := w.witness.atLeast()
	r, err := n.Restore(
		ctx,
		bytes.NewReader(backup),
		cluster.RestoreRequest{TargetCluster: n.Status().View.ClusterID(), Actor: "operator", RequestID: id},
	)
	w.note("%s restores: %v", s.id, err)
	if err != nil {
		if fault, ok := errors.AsType[*cluster.Error](err); ok && fault.Code() == string(cluster.BackupInvalid) {
			w.violate("%s does not restore a backup of this cluster: %v", s.id, err)
		}
		return err
	}
	w.witness.read(s.id, floor, r.View)
	return nil
}

// restored notes that an entry had the contents go back: requests from before may be carried out again, and nobody can
// count on what he was told. Only what the entry itself says is looked at; all that must grow still does.
func (x *witness) restored(index uint64) {
	x.world.count("restorations decided")
	x.restorations = append(x.restorations, index)
	clear(x.used)
	clear(x.most)
	for _, p := range x.view.Pools("", "", 100) {
		x.used[p.Name], x.most[p.Name] = p.Use.Used, p.Size
		for _, use := range p.Use.Products {
			x.used[p.Name+"/"+use.Name] = use.Used
		}
	}
}

// since reports whether a restoration came after one entry and not after another.
func (x *witness) since(after, to uint64) bool {
	for _, index := range x.restorations {
		if index > after && index <= to {
			return true
		}
	}
	return false
}

// unlessRestored says what must not be, unless a restoration came after one entry and not after another. The witness
// need not have come there yet.
func (x *witness) unlessRestored(after, to uint64, format string, args ...any) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.check(claim{index: to, after: after, fault: fmt.Sprintf(format, args...)})
}
