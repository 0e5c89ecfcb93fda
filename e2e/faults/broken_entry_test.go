//go:build suites && linux

package faults

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

// buggy builds a program whose state machine panics halfway through two commands: when a pool gets
// the size 5, and when a lease of the user "unlucky" runs out.
func buggy(t *testing.T) *Edition {
	t.Helper()
	dir, replaced := t.TempDir(), map[string]string{}
	for name, bug := range map[string]struct{ after, when string }{
		"seats/pool.go":   {"s.ReplacePool(old, next)\n", "next.Size == 5"},
		"seats/expiry.go": {"l := s.LeaseTable().Row(id)\n", `l.User == "unlucky"`},
	} {
		source := Source("fsm/" + name)
		text, err := os.ReadFile(source)
		if err != nil || strings.Count(string(text), bug.after) != 1 {
			t.Fatalf("%s must have %q once: %v", source, bug.after, err)
		}
		replaced[source] = filepath.Join(dir, filepath.Base(name))
		broken := strings.Replace(string(text), bug.after, fmt.Sprintf("%sif %s {\npanic(\"a bug\")\n}\n", bug.after, bug.when), 1)
		if err := os.WriteFile(replaced[source], []byte(broken), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	overlay, out := filepath.Join(dir, "overlay.json"), filepath.Join(dir, "licet")
	text, err := json.Marshal(map[string]any{"Replace": replaced})
	if err := errors.Join(err, os.WriteFile(overlay, text, 0o600)); err != nil {
		t.Fatal(err)
	}
	// The state machine and all that imports it are compiled anew, which is much faster without optimising.
	const fsm = "github.com/licet/licet/fsm/seats"
	const format = `{{$p := .ImportPath}}{{range .Deps}}{{if eq . "` + fsm + `"}} {{$p}}{{end}}{{end}}`
	importers, err := exec.CommandContext(t.Context(), "go", "list", "-tags", BuildTags, "-deps", "-f", format,
		Source("cmd/licet")).Output()
	if err != nil {
		t.Fatal(err)
	}
	args := []string{"build", "-tags", BuildTags, "-overlay", overlay, "-o", out}
	for name := range strings.FieldsSeq(fsm + string(importers)) {
		args = append(args, "-gcflags="+name+"=-N -l -dwarf=false")
	}
	build := exec.CommandContext(t.Context(), "go", append(args, Source("cmd/licet"))...)
	if said, err := build.CombinedOutput(); err != nil {
		t.Fatalf("building licet: %v\n%s", err, said)
	}
	return &Edition{Path: out}
}

// TestFaultBrokenEntry follows docs/troubleshooting.md after an entry has ended the nodes: first an
// administrator's command, then one that the leader would write again by itself.
func TestFaultBrokenEntry(t *testing.T) {
	newLab(t, 0) // the nodes need only its loopback interface
	bugs := buggy(t)
	c := SeatsClusterOf(t, Setup{Edition: bugs})
	c.Fails(0, "checkout", "desk", "cad", "--user", "ann", "--client", "ws-1")
	c.Fails(5, "pool", "update", "busy", "--size", "5", "--timeout", "3s")
	recoverFromBug(c, bugs, "put_pool by operator")
	if p, err := c.Client.Pool(t.Context(), "busy"); err != nil || p.Value.Definition.Size != 3 {
		t.Errorf("the pool has a part of the change: %+v, %v", p, err)
	}

	c.Fails(0, "pool", "apply", c.Write("busy.yaml",
		"{name: busy, contract: seats, size: 3, products: {cad: {}}, ttl_min: 10}"))
	// The leader tries only its first expiry on a copy, so another lease has to end before.
	c.Fails(0, "checkout", "busy", "cad", "--user", "lucky", "--client", "ws-2", "--ttl", "10")
	c.Fails(0, "checkout", "busy", "cad", "--user", "unlucky", "--client", "ws-2", "--ttl", "15")
	leader := recoverFromBug(c, bugs, "expire")
	leader.WaitLog(0, "is held back")
	// Another leader holds it back too, until the operator removes the cause.
	c.Fails(0, "cluster", "transfer")
	c.Leader().WaitLog(0, "is held back")
	c.Fails(0, "pool", "delete", "busy", "--force")
	c.Fails(0, "checkout", "desk", "cad", "--user", "bob", "--client", "ws-3")
	if leases := c.Open("desk").Leases; len(leases) != 2 || leases[0].User != "ann" {
		t.Errorf("the leases are %+v", leases)
	}
	c.Settled()
}

// recoverFromBug waits until the cluster has lost its majority, recovers it from a node that ended,
// and returns that node.
func recoverFromBug(c *Cluster, bugs *Edition, command string) (survivor *Node) {
	c.T.Helper()
	Eventually(c.T, "most nodes end", func() error {
		if len(c.Up()) > 1 {
			return errors.New("they run")
		}
		return nil
	})
	for _, n := range c.Nodes {
		if !n.Running() && strings.Contains(n.Log(), "`licet cluster recover` skips the entry") {
			survivor = n
		}
	}
	if survivor == nil {
		c.T.Fatal("no node says what to do")
	}
	c.Kill(c.Nodes...)
	if out := MustRunBy(c.T, bugs.Path, "cluster", "debug", "data", survivor.DataDir()); !strings.Contains(out,
		command) {
		c.T.Errorf("licet cluster debug data does not name %s:\n%s", command, out)
	}
	out := MustRunBy(c.T, bugs.Path, "cluster", "recover", "--config", c.Path(survivor.ID+".yaml"), "--accept-loss")
	if !strings.Contains(out, "("+command) {
		c.T.Errorf("licet cluster recover does not say that it left out %s:\n%s", command, out)
	}
	if err := os.Remove(survivor.LogPath); err != nil {
		c.T.Fatal(err)
	}
	survivor.Start()
	c.WaitReady(survivor)
	for _, n := range c.Nodes {
		if n != survivor {
			n.Wipe()
			n.Start()
			c.On(survivor, "cluster", "replace", n.ID)
		}
	}
	return survivor
}
