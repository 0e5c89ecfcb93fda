//go:build suites && linux

package faults

import (
	"errors"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	. "github.com/licet/licet/e2e/harness"
)

// fillDisk leaves no room on a disk, or so little that a leader gives its office away.
func (r *faultRun) fillDisk(n *Node) func() {
	fillDisk(n, int64(r.draw.IntN(2))*(32<<20))
	return func() {
		if err := os.Remove(filler(n)); err != nil && !errors.Is(err, os.ErrNotExist) {
			r.t.Fatal(err)
		}
		r.cure(n)
	}
}

// longHang is longer than a node waits for its disk, which is 15 s.
const longHang = 17 * time.Second

// hangs says whether a disk is to hang until the node ends: one of six times, as that takes long.
func (r *faultRun) hangs(f *plannedFault) bool {
	if r.draw.IntN(6) > 0 {
		return false
	}
	f.lasts = longHang
	return true
}

// freezeDisk has the kernel hold up all that is written to a file system.
func freezeDisk(r *faultRun, f *plannedFault) func() {
	long := r.hangs(f)
	return onNode(ownDisk, func(r *faultRun, n *Node) func() {
		runTool(n, "fsfreeze", "--freeze", n.DataDir())
		thaw := func() error { return exec.Command("fsfreeze", "--unfreeze", n.DataDir()).Run() }
		// Nothing that is frozen can be taken away.
		r.t.Cleanup(func() { _ = thaw() })
		return func() {
			r.must(thaw())
			r.thawed(n, long)
		}
	})(r, f)
}

// hangDisk is the same, of reads as well.
func hangDisk(r *faultRun, f *plannedFault) func() {
	long := r.hangs(f)
	return onNode(orderedDisk, func(r *faultRun, n *Node) func() {
		r.fuse[n].hang()
		return func() {
			r.fuse[n].asUsual()
			r.thawed(n, long)
		}
	})(r, f)
}

// thawed is what a node does after its disk has hung: it ends if that was long.
func (r *faultRun) thawed(n *Node, long bool) {
	if long {
		awaitEnd(n, r.from[n], "the disk did not")
		r.start(n)
	}
}

// breakDisk has the kernel find an error in a file system.
func (r *faultRun) breakDisk(n *Node) func() {
	breakDisk(n)
	return func() {
		awaitEnd(n, r.from[n])
		mendDisk(n)
		if Contains(Grep(n.Log()[r.from[n]:], "licet: "), WipeAdvice) {
			r.lost[n] = true
		}
		r.cure(n)
	}
}

// loses is for a node whose disk fails: it ends by itself, says that its data can't be relied upon, and is replaced.
func (r *faultRun) loses(n *Node, reason string) func() {
	awaitEnd(n, r.from[n], reason, WipeAdvice)
	r.lost[n] = true
	return func() { r.cure(n) }
}

// mends handles a disk that refuses writes for a while. The node ends at its next write, and is
// started again once the disk works.
func (r *faultRun) mends(n *Node, reason string) func() {
	return func() {
		// A node that is cut off has nothing to write.
		if err := Poll(5*time.Second, n.EndedOrNot); err == nil {
			awaitEnd(n, r.from[n], reason)
		}
		r.fuse[n].asUsual()
		r.cure(n)
	}
}

// losePower kills a node and takes back what was not flushed.
func (r *faultRun) losePower(nodes ...*Node) func() {
	r.c.Kill(nodes...)
	for _, n := range nodes {
		lost, err := r.fuse[n].losePower(r.draw.IntN)
		r.must(err)
		r.say("%s lost %d writes with its power", n.ID, lost)
	}
	return func() {
		for _, n := range nodes {
			r.start(n)
		}
	}
}

// loseAllPower is the same of all nodes at once.
func (r *faultRun) loseAllPower(*plannedFault) func() {
	for _, n := range r.in {
		if r.fuse[n] == nil {
			return nil
		}
	}
	return r.losePower(slices.Clone(r.in)...)
}

// alter has files of a node altered that does not run.
func (r *faultRun) alter(n *Node, how func(dir string, draw *rand.Rand) (string, error)) (string, error) {
	d := r.fuse[n]
	if d == nil {
		return how(n.DataDir(), r.draw)
	}
	did, err := how(d.below, r.draw)
	// The kernel remembers what was in the files before.
	_, failed := d.losePower(func(all int) int { return all - 1 })
	r.must(failed)
	return did, err
}

// damage alters files of a node while it is stopped: it refuses to start, says what to do, and that brings it back.
func (r *faultRun) damage(n *Node, how func(dir string, draw *rand.Rand) (string, error)) func() {
	n.Kill()
	did, err := r.alter(n, how)
	if errors.Is(err, errNothingToDamage) {
		r.say("%s: %v", n.ID, err)
		return func() { r.start(n) }
	}
	r.must(err)
	r.say("%s: %s", n.ID, did)
	r.start(n)
	awaitEnd(n, r.from[n], WipeAdvice)
	r.lost[n] = true
	return func() { r.cure(n) }
}

// damageTrail alters the audit trail of a node while it is stopped: it says so, and takes the rows from the state.
func (r *faultRun) damageTrail(n *Node) func() {
	n.Kill()
	did, err := r.alter(n, damageTrail)
	if !errors.Is(err, errNothingToDamage) {
		r.must(err)
	}
	r.say("%s: %s (%v)", n.ID, did, err)
	r.start(n)
	return func() {
		// A flipped bit can turn a row's field into an unknown one. The row then looks like a newer
		// build's, and the node refuses to start.
		const newer = "it was written by a newer version of licet"
		Eventually(r.t, n.ID+" is ready, or has ended", func() error {
			if !n.Alive() {
				return nil
			}
			_, err := n.Probe.Ready(r.t.Context())
			return err
		})
		said := n.Log()[r.from[n]:]
		switch {
		case !n.Alive() && Contains(said, newer):
			r.say("%s takes the damaged row for a newer build's", n.ID)
			r.lost[n] = true
			r.cure(n)
		case !n.Alive():
			r.cure(n)
		case err == nil && !Contains(said, "the audit trail was damaged"):
			r.t.Errorf("%s does not say that its audit trail was damaged", n.ID)
		}
	}
}

// turnBack puts an older copy of a node's data in the place of what it has: the others know better.
func (r *faultRun) turnBack(n *Node) func() {
	older := r.c.Path(n.ID + ".older")
	n.Kill()
	runTool(n, "cp", "-a", n.DataDir(), older)
	r.start(n)
	r.ready(n)
	r.load.WaitAcknowledged(100)
	// Until the others have been told how far it is.
	r.lasts(2 * time.Second)
	n.Kill()
	says := "is a copy of another one"
	if r.draw.IntN(3) == 0 {
		r.must(errors.Join(os.RemoveAll(n.DataDir()), os.Rename(older, n.DataDir())))
	} else {
		// As a virtual machine or a file system that was turned back: the same files with what was in them.
		r.must(os.RemoveAll(filepath.Join(n.DataDir(), "snapshots")))
		runTool(n, "cp", "-a", older+"/.", n.DataDir())
		says = "was rolled back to an older state"
	}
	r.start(n)
	awaitEnd(n, r.from[n], says)
	r.lost[n] = true
	return func() { r.cure(n) }
}
