package cluster_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
)

// The founder died after Raft stored the first term, but before the first entry. It resumes
// founding the cluster that the others are promised to.
func TestFounderThatDiedWhileItBootstrapped(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list := sites(t, 3)
		for _, s := range list {
			s.start()
		}
		oneCluster(t, list)
		before := list[0].node.Status().View.ClusterID()
		for _, s := range list {
			s.stop()
			// Go back to the point where all nodes are promised and none has a log.
			for _, name := range []string{"raft.db", "snapshots", "audit", "progress"} {
				if err := os.RemoveAll(filepath.Join(s.options.DataDir, name)); err != nil {
					t.Fatal(err)
				}
			}
			forgetMembers(t, filepath.Join(s.options.DataDir, "identity.json"))
		}
		store, err := raftboltdb.NewBoltStore(filepath.Join(list[0].options.DataDir, "raft.db"))
		if err != nil {
			t.Fatal(err)
		}
		if err := store.SetUint64([]byte("CurrentTerm"), 1); err != nil {
			t.Fatal(err)
		}
		if err := store.Close(); err != nil {
			t.Fatal(err)
		}
		for _, s := range list {
			s.start()
		}
		oneCluster(t, list)
		if after := list[0].node.Status().View.ClusterID(); after != before {
			t.Errorf("the cluster is %s; the others were promised to %s", after, before)
		}
		sameDigests(t, list)
	})
}

// forgetMembers resets a member's identity file to that of a node that has only made a promise.
func forgetMembers(t *testing.T, path string) {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	var is map[string]any
	if err := json.Unmarshal(text, &is); err != nil {
		t.Fatal(err)
	}
	delete(is, "members")
	delete(is, "members_index")
	if text, err = json.Marshal(is); err != nil {
		t.Fatal(err)
	}
	write(t, path, text)
}
