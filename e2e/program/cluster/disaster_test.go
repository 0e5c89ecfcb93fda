package cluster

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

func wantInstances(c *Cluster, names ...string) {
	c.T.Helper()
	var have []string
	for _, i := range c.Instances("load") {
		have = append(have, i.Name)
	}
	if !slices.Equal(have, names) {
		c.T.Errorf("the instances are %q instead of %q", have, names)
	}
}

// change alters the file at a place.
func change(t *testing.T, name string, at func(size int) int) {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	text[at(len(text))] ^= 0x20
	if err := os.WriteFile(name, text, 0o600); err != nil {
		t.Fatal(err)
	}
}

// newestSnapshot damages all others, so that no older one can stand in for it.
func newestSnapshot(t *testing.T, dir string) string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "snapshots", "*", "state.bin"))
	if err != nil || len(files) == 0 {
		t.Fatalf("found the snapshots %q (%v), want at least one", files, err)
	}
	for _, name := range files[1:] {
		change(t, name, func(size int) int { return size / 2 })
	}
	return files[0]
}

// TestDisaster: a backup is taken, looked into and restored; what is damaged is refused; nodes are looked into when
// they are stopped; and the cluster comes back from one survivor.
func TestDisaster(t *testing.T) {
	t.Parallel()
	often := maps.Clone(Snapshots)
	often["raft.snapshot_threshold"] = "5"
	c := StartCluster(t, Setup{Nodes: []string{"bordeaux", "lyon", "paris"}, Set: often})
	c.PutContract("load", 1000)
	c.CreateInstances("first", "second")
	state := c.Settled()
	file, public := c.Path("cluster.backup"), c.Path("cluster.pub")
	follower := c.Follower()
	id := follower.MustStatus().Cluster
	c.On(follower, "cluster", "keys", "--out", public)
	if out := c.On(follower, "cluster", "backup", file); !strings.Contains(out, id) || !strings.Contains(out,
		state.Digest) {
		t.Errorf("licet cluster backup said %s", out)
	}
	if info, err := os.Stat(file); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the backup: %v, %v", info, err)
	}
	if left, _ := filepath.Glob(c.Path(".cluster.backup*")); len(left) > 0 {
		t.Errorf("files are left: %q", left)
	}
	out := MustRun(t, "cluster", "debug", "backup", file, "--public-key", public)
	for _, want := range []string{id, state.Digest, "by one of the keys in --public-key", "instances            2"} {
		if !strings.Contains(out, want) {
			t.Errorf("licet cluster debug backup does not say %q:\n%s", want, out)
		}
	}
	if key, err := os.ReadFile(filepath.Join(follower.DataDir(), "signing.key")); err != nil {
		t.Error(err)
	} else if text, _ := os.ReadFile(file); strings.Contains(string(text), strings.Split(string(key), "\n")[1]) {
		t.Error("the backup holds the signing key")
	}
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	short := c.Write("short.backup", string(text[:len(text)/2]))
	altered := c.Write("altered.backup", string(text))
	change(t, altered, func(size int) int { return size / 2 })
	for _, bad := range []string{short, altered} {
		c.Fails(3, "cluster", "debug", "backup", bad)
		c.Fails(3, "cluster", "restore", bad, "--into", id)
	}
	c.Fails(3, "cluster", "restore", file, "--into", "another")
	c.Fails(3, "cluster", "restore", file, "--into", id, "--from", "another")
	c.Fails(3, "cluster", "restore", file, "--into", id, "--public-key", c.Path("vendor.pub"))
	wantInstances(c, "first", "second")

	c.CreateInstances("third")
	wantInstances(c, "first", "second", "third")
	before := c.Settled()
	MustRun(t, "cluster", "restore", file, "--into", id, "--public-key", public, "--endpoints",
		strings.Join(c.Endpoints(), ","),
		"--token-file", c.Path("token"), "--users-as-in-backup")
	wantInstances(c, "first", "second")
	if after := c.Settled(); after.Index <= before.Index || after.Clock.Before(before.Clock) {
		t.Errorf("after %+v came %+v", before, after)
	}
	if out := c.On(follower, "audit", "list", "--kind", "restore_backup"); !strings.Contains(out, "operator") {
		t.Errorf("the audit trail does not tell of the restoration:\n%s", out)
	}
	c.CreateInstances("fourth")
	state = c.Settled()

	bordeaux, lyon, paris := c.Node("bordeaux"), c.Node("lyon"), c.Node("paris")
	if out := c.Fails(3, "cluster", "debug", "data", bordeaux.DataDir()); !strings.Contains(out,
		"a running node is using it") {
		t.Errorf("of a running node: %s", out)
	}
	c.Fails(3, "cluster", "recover", "--config", c.Path("bordeaux.yaml"), "--accept-loss")
	Eventually(t, "lyon has a snapshot", func() error {
		if files, err := filepath.Glob(filepath.Join(lyon.DataDir(), "snapshots", "*", "state.bin")); err != nil ||
			len(files) == 0 {
			return fmt.Errorf("%q, %w", files, err)
		}
		return nil
	})
	// A graceful stop would write: whoever leads next opens its term.
	c.Kill(c.Founders()...)
	for _, n := range c.Founders() {
		out := MustRun(t, "cluster", "debug", "data", n.DataDir(), "--last", "3")
		if !strings.Contains(out, state.Digest) || !strings.Contains(out, "instances            3") ||
			!strings.Contains(out, "create_instance by operator") {
			t.Errorf("of %s:\n%s", n.ID, out)
		}
	}

	out = c.Fails(3, "cluster", "recover", "--config", c.Path("bordeaux.yaml"))
	if !strings.Contains(out, "lyon and paris") || !strings.Contains(out, "are lost") {
		t.Errorf("licet cluster recover does not say what may be lost:\n%s", out)
	}
	// A node whose files are damaged says so in a line, and does not start.
	change(t, newestSnapshot(t, lyon.DataDir()), func(size int) int { return size / 2 })
	c.RefusedStart("lyon.yaml", "a snapshot could not be read", WipeAdvice)
	if err := os.Truncate(filepath.Join(paris.DataDir(), "raft.db"), 20_000); err != nil {
		t.Fatal(err)
	}
	c.RefusedStart("paris.yaml", "raft.db: it is damaged", WipeAdvice)

	MustRun(t, "cluster", "recover", "--config", c.Path("bordeaux.yaml"), "--accept-loss")
	bordeaux.Start()
	c.WaitReady(bordeaux)
	wantInstances(c, "first", "second", "fourth")
	// The others come back under their names, with empty disks.
	for _, n := range []*Node{lyon, paris} {
		n.Wipe()
		n.Start()
		out := c.On(bordeaux, "cluster", "replace", n.ID)
		if !strings.Contains(out, n.ID+" has rejoined the cluster.") {
			t.Errorf("it said %q", out)
		}
	}
	c.CreateInstances("fifth")
	c.Settled()
	wantInstances(c, "first", "second", "fourth", "fifth")
}

// A recovery beside a working cluster would make a second one.
func TestRecoverRefusesBesideALeader(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, Setup{Nodes: []string{"bordeaux", "lyon", "paris"}})
	c.PutContract("load", 1000)
	stopped := c.Follower()
	stopped.Stop()
	c.Leader()
	for _, flags := range [][]string{nil, {"--accept-loss"}} {
		out := c.Fails(3, append([]string{"cluster", "recover", "--config", c.Path(stopped.ID + ".yaml")}, flags...)...)
		if !strings.Contains(out, "needs no recovery") {
			t.Fatalf("with %q, it said: %s", flags, out)
		}
	}
	// Its data is untouched, so it follows the leader again.
	c.CreateInstances("first")
	stopped.Start()
	c.WaitReady(stopped)
	c.Settled()
}
