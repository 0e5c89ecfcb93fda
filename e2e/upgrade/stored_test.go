//go:build suites

package upgrade

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/licet/licet/api/apiv1"
	. "github.com/licet/licet/e2e/harness"
)

var record = flag.Bool("record", false, "let each release without a data directory in testdata/released write one")

var oneNode = []string{"bordeaux"}

// TestStoredDataDirectories: D7: a node starts on the data directory of each release, and has all that the release
// wrote: some of it in a snapshot, and the rest in the log. This needs no release's program.
func TestStoredDataDirectories(t *testing.T) {
	promised, err := os.ReadFile(Source(".ci/promised"))
	if err != nil {
		t.Fatal(err)
	}
	for commit := range strings.FieldsSeq(string(promised)) {
		t.Run(commit[:7], func(t *testing.T) {
			t.Parallel()
			archive := filepath.Join("testdata", "released", commit[:7], "data.tar.gz")
			if _, err := os.Stat(archive); err != nil && *record {
				recordDataDirectory(t, release(t, commit), archive)
			}
			c := StartCluster(t, Setup{Nodes: oneNode, Prepare: func(n *Node) { unpack(t, archive, n.DataDir()) }})
			checkRecordedData(t, c)
		})
	}
}

func recordDataDirectory(t *testing.T, by *Edition, archive string) {
	c := SeatsClusterOf(t, Setup{Nodes: oneNode, Edition: by, Set: Snapshots})
	node := c.Nodes[0]
	c.PutContract("load", 100)
	for i := range 50 {
		c.CreateInstances(fmt.Sprint("early-", i))
	}
	Eventually(t, "the node takes a snapshot", func() error {
		if node.MustStatus().Consensus.SnapshotIndex == 0 {
			return errors.New("it has none")
		}
		return nil
	})
	node.Stop()
	c.Write(node.ID+".yaml", node.Config(map[string]string{"raft.snapshot_threshold": "8192"}))
	node.Start()
	c.WaitReady(node)
	c.CreateInstances("late")
	for _, user := range []string{"ann", "bob", "cid"} {
		c.Takes(apiv1.Checkout{Pool: "busy", Product: "cad", User: user, Client: "ws"}, "")
	}
	node.Stop()

	if err := os.MkdirAll(filepath.Dir(archive), 0o750); err != nil {
		t.Fatal(err)
	}
	tar(t, "--create", "--gzip", "--owner=0", "--group=0", "--file", archive, "--directory", node.DataDir(), ".")
}

func checkRecordedData(t *testing.T, c *Cluster) {
	t.Helper()
	instances := c.Instances("load")
	isLate := func(x apiv1.Instance) bool { return x.Name == "late" }
	if len(instances) != 51 || !slices.ContainsFunc(instances, isLate) {
		t.Errorf("there are %d instances, want 50 early ones and a late one", len(instances))
	}
	// The time without a leader doesn't count against leases, so the three are still there.
	c.Takes(apiv1.Checkout{Pool: "busy", Product: "cad", User: "dan", Client: "ws"}, apiv1.CodePoolFull)
	c.Takes(apiv1.Checkout{Pool: "desk", Product: "cad", User: "dan", Client: "ws"}, "")
	finalise(c)
	c.Settled()
	trailWhole(c)
}

// unpack makes an archive a node's original data directory. A node recognises a copy by the inode of its lock file.
func unpack(t *testing.T, archive, dir string) {
	t.Helper()
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	tar(t, "--extract", "--no-same-owner", "--file", archive, "--directory", dir)

	lock, err := os.Stat(filepath.Join(dir, "LOCK"))
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(dir, "identity.json")
	var identity map[string]json.RawMessage
	text, err := os.ReadFile(path)
	if err := errors.Join(err, json.Unmarshal(text, &identity)); err != nil {
		t.Fatal(err)
	}
	identity["directory"] = fmt.Append(nil, lock.Sys().(*syscall.Stat_t).Ino)
	text, err = json.Marshal(identity)
	if err := errors.Join(err, os.WriteFile(path, text, 0o600)); err != nil {
		t.Fatal(err)
	}
}

func tar(t *testing.T, args ...string) {
	t.Helper()
	if out, err := exec.CommandContext(t.Context(), "tar", args...).CombinedOutput(); err != nil {
		t.Fatalf("tar: %v\n%s", err, out)
	}
}
