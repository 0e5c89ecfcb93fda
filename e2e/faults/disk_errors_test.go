//go:build suites && linux

package faults

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"unsafe"

	. "github.com/licet/licet/e2e/harness"
)

// fiveNodes are three that found and two that can take a place.
var fiveNodes = []string{"bordeaux", "lyon", "paris", "quimper", "rennes"}

// onOwnDisk gives a node a file system of its own, in a file, that becomes read-only when the kernel finds an error in it: what
// Debian sets up.
func onOwnDisk(n *Node) {
	t := n.Cluster.T
	t.Helper()
	err := os.Mkdir(n.DataDir(), 0o700)
	if err == nil {
		err = os.WriteFile(diskImage(n), nil, 0o600)
	}
	if err == nil {
		err = os.Truncate(diskImage(n), 256<<20)
	}
	if err != nil {
		t.Fatal(err)
	}
	runTool(n, "mkfs.ext4", "-q", "-F", diskImage(n))
	mount(n)
	t.Cleanup(func() { _ = syscall.Unmount(n.DataDir(), syscall.MNT_DETACH) })
}

func diskImage(n *Node) string { return n.Cluster.Path(n.ID + ".img") }

func mount(n *Node) {
	n.Cluster.T.Helper()
	runTool(n, "mount", "-o", "loop,errors=remount-ro", diskImage(n), n.DataDir())
	if err := os.Chmod(n.DataDir(), 0o700); err != nil {
		n.Cluster.T.Fatal(err)
	}
}

func runTool(n *Node, args ...string) {
	n.Cluster.T.Helper()
	if out, err := exec.Command(args[0], args[1:]...).CombinedOutput(); err != nil {
		n.Cluster.T.Fatalf("running %s: %v\n%s", strings.Join(args, " "), err, out)
	}
}

// diskDevice is the block device below the node's file system.
func diskDevice(n *Node) string {
	n.Cluster.T.Helper()
	mounts, err := os.ReadFile("/proc/self/mounts")
	if err != nil {
		n.Cluster.T.Fatal(err)
	}
	for line := range strings.Lines(string(mounts)) {
		if f := strings.Fields(line); f[1] == n.DataDir() {
			return strings.TrimPrefix(f[0], "/dev/")
		}
	}
	n.Cluster.T.Fatalf("%s is not mounted", n.DataDir())
	return ""
}

// awaitEnd wants the node to end by itself, with exit code 1 and reasons in its log.
func awaitEnd(n *Node, from int, reasons ...string) {
	n.Cluster.T.Helper()
	Eventually(n.Cluster.T, n.ID+" has ended by itself", n.EndedOrNot)
	if code := n.ExitCode(); code != 1 {
		n.Cluster.T.Errorf("the exit code of %s is %d instead of 1", n.ID, code)
	}
	for _, reason := range reasons {
		if !Contains(n.Log()[from:], reason) {
			n.Cluster.T.Errorf("the log of %s does not say %q:\n%s", n.ID, reason, LastLines(n.Log(), 5))
		}
	}
}

// startsOrEnds starts a node, and reports whether it has got ready. Otherwise it has ended.
func startsOrEnds(n *Node) bool {
	n.Cluster.T.Helper()
	n.Start()
	var unready error
	Eventually(n.Cluster.T, n.ID+" is ready, or has ended", func() error {
		_, unready = n.Probe.Ready(n.Cluster.T.Context())
		if !n.Alive() {
			return nil
		}
		return unready
	})
	return unready == nil
}

// TestFaultDiskReadOnly: the kernel makes a node's disk read-only, a follower's and then the leader's. The node ends, the others
// go on. If nothing was lost on the way to the disk, the node comes back with its data once the disk is mended; otherwise it says
// that another one has to take its place, and that is done. A node does not start on a disk that was mounted read-only.
func TestFaultDiskReadOnly(t *testing.T) {
	u := startUnderFaults(t, Setup{Nodes: fiveNodes, Expect: 3, Prepare: onOwnDisk})
	for i, which := range []func() *Node{u.c.Follower, u.c.Leader} {
		n := which()
		from := len(n.Log())
		breakDisk(n)
		awaitEnd(n, from)
		u.goesOn()
		mendDisk(n)
		switch said := Grep(n.Log()[from:], "licet: "); {
		case Contains(said, "read-only file system; the data directory is not writable: "+
			"check the disk, its mount and the permissions, then start the node again"):
			// While the file system gives up, it can lose a page that it has confirmed. Only the next start finds that out.
			from = len(n.Log())
			if !startsOrEnds(n) {
				awaitEnd(n, from, "raft.db: it is damaged", WipeAdvice)
				u.replaceNode(n, u.c.Nodes[3+i])
			}
		case Contains(said, "input/output error; "+WipeAdvice):
			u.replaceNode(n, u.c.Nodes[3+i])
		default:
			t.Errorf("%s said %q", n.ID, said)
		}
		u.members(3)
		u.goesOn()
	}
	n := u.c.Follower()
	n.Stop()
	runTool(n, "mount", "-o", "remount,ro", n.DataDir())
	from := len(n.Log())
	n.Start()
	awaitEnd(n, from, "read-only file system")
	runTool(n, "mount", "-o", "remount,rw", n.DataDir())
	n.Start()
	u.c.WaitReady(n)
	u.end()
}

// TestFaultDiskFillsDuringStart fills a node's disk at the first write of its start, then at the
// second, and so on, until the node gets ready. It does so for a node that joins, and for a member.
// Each time the node asks for room, and with room it starts on the data that it has.
func TestFaultDiskFillsDuringStart(t *testing.T) {
	var disk *fuseDisk
	_, c := startLabCluster(t, Setup{Nodes: fiveNodes[:4], Expect: 3, Prepare: func(n *Node) {
		if n.ID == fiveNodes[3] {
			disk = onFuse(n)
		}
	}})
	n := c.Nodes[3]
	// start reports whether the node got ready although the disk was full after so many writes.
	start := func(writes int) bool {
		from := len(n.Log())
		disk.set(func(d *fuseDisk) { d.writes, d.torn, d.spared = syscall.ENOSPC, writes%2 == 1, writes })
		defer disk.asUsual()
		if startsOrEnds(n) {
			n.Kill()
			return true
		}
		awaitEnd(n, from, "no space left on device; the disk is full: free up space, then start the node again")
		if said := n.Log()[from:]; Contains(said, "wipe") {
			t.Errorf("after %d writes, %s wants its data wiped:\n%s", writes, n.ID, LastLines(said, 5))
		}
		return false
	}
	for _, as := range []string{"newcomer", "member"} {
		writes := 0
		for !start(writes) {
			writes++
		}
		t.Logf("as a %s, %s was ready after %d writes", as, n.ID, writes)
		if writes == 0 {
			t.Errorf("as a %s, %s never met a full disk", as, n.ID)
		}
	}
	n.Start()
	c.WaitReady(n)
	c.Settled()
}

// breakDisk has the kernel find an error in the file system of a node, and make it read-only.
func breakDisk(n *Node) {
	n.Cluster.T.Helper()
	if err := os.WriteFile("/sys/fs/ext4/"+diskDevice(n)+"/trigger_fs_error", []byte("1"), 0o200); err != nil {
		n.Cluster.T.Fatal(err)
	}
}

// mendDisk repairs the file system of a node that has ended.
func mendDisk(n *Node) {
	n.Cluster.T.Helper()
	runTool(n, "umount", n.DataDir())
	runTool(n, "sh", "-c", "e2fsck -fy "+diskImage(n)+" || [ $? = 1 ]")
	mount(n)
}

// TestFaultDiskFails: a leader's disk fails, so that whatever it writes or flushes is an I/O error. It ends, the others
// go on, and a node with a new disk and a new id takes its place. Then the same of a follower.
func TestFaultDiskFails(t *testing.T) {
	u := startUnderFaults(t, Setup{Nodes: fiveNodes, Expect: 3, Prepare: onOwnDisk})
	for i, which := range []func() *Node{u.c.Leader, u.c.Follower} {
		n := which()
		from := len(n.Log())
		shutDownDisk(n)
		awaitEnd(n, from, "input/output error", WipeAdvice)
		u.goesOn()
		u.replaceNode(n, u.c.Nodes[3+i])
	}
	u.end()
}

// shutDownDisk has the file system answer everything from now on with an I/O error, without writing anything back.
func shutDownDisk(n *Node) {
	n.Cluster.T.Helper()
	const (
		shutDown = 0x8004587d // FS_IOC_SHUTDOWN of linux/fs.h
		noFlush  = 2
	)
	dir, err := os.Open(n.DataDir())
	if err != nil {
		n.Cluster.T.Fatal(err)
	}
	defer dir.Close()
	how := uint32(noFlush)
	if _, _, failed := syscall.Syscall(syscall.SYS_IOCTL, dir.Fd(), shutDown, uintptr(unsafe.Pointer(&how))); failed != 0 {
		n.Cluster.T.Fatalf("shutting down the file system: %v", failed)
	}
}

// TestFaultSyncFails: what is written is taken, and the flush to the disk is an I/O error: of entries on a leader (fdatasync), then of
// audit trail and files that grow on the next one (fsync). Nothing that was acknowledged relies on it; the node ends
// and another takes its place.
func TestFaultSyncFails(t *testing.T) {
	u := startUnderFaults(t, Setup{Nodes: fiveNodes, Expect: 3})
	for i, call := range []string{"fdatasync", "fsync"} {
		n := u.c.Leader()
		from := len(n.Log())
		stop := failCalls(n, call)
		awaitEnd(n, from, "input/output error")
		stop()
		u.goesOn()
		u.replaceNode(n, u.c.Nodes[3+i])
	}
	u.end()
}

// failCalls has a system call of the node's process fail with an I/O error from now on.
func failCalls(n *Node, call string) (stop func()) {
	n.Cluster.T.Helper()
	ctx, cancel := context.WithCancel(n.Cluster.T.Context())
	pid := n.Cmd.Process.Pid
	var said LockedBuffer
	tracer := exec.CommandContext(ctx, "strace", "-f", "-o", "/dev/null", "-e", "trace="+call, "-e",
		"inject="+call+":error=EIO", "-p", strconv.Itoa(pid))
	tracer.Stderr = &said
	if err := tracer.Start(); err != nil {
		n.Cluster.T.Fatal(err)
	}
	Eventually(n.Cluster.T, "strace has attached", func() error {
		status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
		if err == nil && strings.Contains(string(status), "TracerPid:\t0\n") {
			err = errors.New(said.String())
		}
		if errors.Is(err, os.ErrNotExist) {
			// It has ended already, which is what is wanted.
			err = nil
		}
		return err
	})
	return func() {
		cancel()
		// How it ended tells nothing: its process is gone.
		_ = tracer.Wait()
	}
}
