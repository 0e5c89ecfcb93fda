//go:build suites && linux

package faults

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

// onSmallDisk gives a node a disk of 256 MiB.
func onSmallDisk(n *Node) {
	t := n.Cluster.T
	t.Helper()
	if err := os.Mkdir(n.DataDir(), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Mount("tmpfs", n.DataDir(), "tmpfs", 0, "mode=0700,size=256m"); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = syscall.Unmount(n.DataDir(), syscall.MNT_DETACH) })
}

// fillDisk leaves so many bytes on the node's disk.
func fillDisk(n *Node, left int64) {
	n.Cluster.T.Helper()
	var stat syscall.Statfs_t
	if err := syscall.Statfs(n.DataDir(), &stat); err != nil {
		n.Cluster.T.Fatal(err)
	}
	f, err := os.OpenFile(filler(n), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		n.Cluster.T.Fatal(err)
	}
	_, err = f.Write(make([]byte, max(0, int64(stat.Bavail)*stat.Bsize-left)))
	if err = errors.Join(err, f.Close()); err != nil && !errors.Is(err, syscall.ENOSPC) {
		n.Cluster.T.Fatal(err)
	}
}

func filler(n *Node) string { return filepath.Join(n.DataDir(), "filler") }

// A leader whose disk fills up gives its office away while there is room, and ends with one line when there is none;
// the others go on, and with room it comes back, all of its data with it.
func TestFaultDiskFull(t *testing.T) {
	_, c := startLabCluster(t, Setup{Prepare: onSmallDisk})
	c.PutContract("load", 1_000_000)
	l := c.StartLoad("load", 4, true)
	l.WaitAcknowledged(20)
	full := c.Leader()
	from := len(full.Log())
	fillDisk(full, 32<<20)
	full.WaitLog(from, "the disk is almost full")
	Eventually(t, "another node leads", func() error {
		n, err := c.LeaderNow()
		if err == nil && n == full {
			err = errors.New("it still does")
		}
		return err
	})
	l.WaitAcknowledged(20)
	fillDisk(full, 0)
	Eventually(t, full.ID+" has ended by itself", full.EndedOrNot)
	if code := full.ExitCode(); code != 1 {
		t.Errorf("its exit code is %d instead of 1", code)
	}
	if text := full.Log()[from:]; !Contains(text, "the disk is full: free up space, then start the node again") {
		t.Error("its log does not say that the disk is full")
	}
	l.WaitAcknowledged(50)
	if err := os.Remove(filler(full)); err != nil {
		t.Fatal(err)
	}
	full.Start()
	c.WaitReady(full)
	l.Check(l.Stop())
	c.Settled()
	for _, n := range c.Nodes {
		n.Stop()
		if err := syscall.Unmount(n.DataDir(), 0); err != nil {
			t.Error(err)
		}
	}
}
