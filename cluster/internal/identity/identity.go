// Package identity ties a data directory to its node and cluster. It keeps what a node must
// remember beside Raft's log: its admission number, former members, the last recovery and the
// signing keys.
//
// A cluster begins when one node, the founder, has collected a promise to join from each of the others. A node that
// joins later gets an admission number from the leader. In a recovery, an operator restarts a cluster that has lost its
// quorum, and drops the missing members.
package identity

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"github.com/gofrs/flock"

	"github.com/licet/licet/cluster/internal/raftstore"
	"github.com/licet/licet/cluster/internal/signingkey"
	"github.com/licet/licet/internal/atomicfile"
)

// The files in a data directory.
const (
	LockFile    = "LOCK"
	File        = "identity.json"
	signingFile = "signing.key"
)

// Identity records which node and cluster a data directory belongs to. It holds a lock on the
// directory while the node runs. It is safe for concurrent use.
type Identity struct {
	dir       string
	lock      *flock.Flock
	lockInode uint64

	mu          sync.Mutex
	doc         Document
	signingKeys signingkey.Set
}

// Document is the content of identity.json.
type Document struct {
	Node string `json:"node"`
	// LockInode detects a copied directory, whose lock file has a different inode.
	LockInode uint64 `json:"directory"`
	// Cluster is empty until the node is promised to a cluster or joins one.
	Cluster string `json:"cluster,omitempty"`
	// Founder is the node that creates the cluster.
	Founder string `json:"founder,omitempty"`
	// Admission distinguishes this node from earlier nodes with the same id. It is 0 for the nodes that created the
	// cluster. If it is set while Cluster is empty, a leader has offered the number but not yet added the node.
	Admission uint64 `json:"admission,omitempty"`
	// Left is set when the node left or was removed.
	Left bool `json:"left,omitempty"`
	// SupersededReason is set together with Left if the node stopped because it found that another cluster takes
	// precedence over its own: a recovered one, or an older one. It holds the message of that error.
	SupersededReason string `json:"yielded,omitempty"`
	// Recovery is the last recovery that the node's data went through.
	Recovery          Recovery          `json:"recovery,omitzero"`
	DroppedByRecovery []string          `json:"dropped,omitempty"`
	DroppedAddresses  map[string]string `json:"dropped_at,omitempty"`
	// Members lists the members in the last configuration known to be committed. MembersIndex is
	// its log index.
	Members      []string `json:"members,omitempty"`
	MembersIndex uint64   `json:"members_index,omitempty"`
	// Removed lists the ids of former members.
	Removed []string `json:"removed,omitempty"`
}

// Open is like Lock, and also checks that the directory is fit to take part in
// Raft.
func Open(dir, node string) (*Identity, error) {
	i, err := Lock(dir, node)
	if err != nil {
		return nil, err
	}
	if err := i.CheckMayVote(); err != nil {
		return nil, errors.Join(err, i.Close())
	}
	return i, nil
}

// CheckMayVote returns an error if the directory is a copy, or its node is no longer a member.
func (i *Identity) CheckMayVote() error {
	switch node := i.doc.Node; {
	case i.doc.Left && i.doc.SupersededReason != "":
		// The saved text already ends with ErrNotMember's, which wrapping would repeat.
		reason := strings.TrimSuffix(i.doc.SupersededReason, ": "+ErrNotMember.Error())
		return fmt.Errorf("%s: %w", reason, ErrNotMember)
	case i.doc.Left:
		return fmt.Errorf("node %q left its cluster or was removed from it; to rejoin, %s: %w",
			node, RejoinAdvice(node, i.dir), ErrNotMember)
	case i.isCopiedDirectory():
		return fmt.Errorf("data directory %s is a copy of another one, and running both would corrupt the cluster. "+
			"Start the node with the original directory. If the original is gone, set cluster.rejoin to true and "+
			"start the node. If the other nodes still have a leader, also run `licet cluster replace %s`", i.dir, node)
	}
	return nil
}

// isCopiedDirectory reports whether the lock file is a different file from the one that the identity has recorded.
func (i *Identity) isCopiedDirectory() bool { return i.doc.LockInode != i.lockInode }

// MarkAsOriginal makes CheckMayVote accept a copied directory. Use it only if the cluster has no leader. With a leader,
// the safe way is to remove the original node from the cluster, so that the two can never both vote.
func (i *Identity) MarkAsOriginal() error {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.doc.LockInode = i.lockInode
	return i.save()
}

// Lock locks the directory and checks that it belongs to this node.
func Lock(dir, node string) (*Identity, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("data directory: %w", err)
	}
	lock := flock.New(filepath.Join(dir, LockFile), flock.SetPermissions(0o600))
	held, err := lock.TryLock()
	if err != nil {
		return nil, fmt.Errorf("lock data directory %s: %w", dir, err)
	}
	if !held {
		return nil, fmt.Errorf("data directory %s is in use by another process; each node needs its own", dir)
	}
	i := &Identity{dir: dir, lock: lock}
	if err := i.load(node); err != nil {
		return nil, errors.Join(err, lock.Close())
	}
	return i, nil
}

// load reads the identity and the signing keys. In a new directory, it creates the identity.
func (i *Identity) load(node string) error {
	inode, err := inodeOf(i.lock.Path())
	if err != nil {
		return err
	}
	i.lockInode = inode
	path := filepath.Join(i.dir, File)
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		if err := i.create(node, inode); err != nil {
			return err
		}
		// An operator may have put a lost cluster's signing key here, to create its replacement.
		return i.loadSigningKeys()
	}
	if err != nil {
		return err
	}
	if err := json.Unmarshal(text, &i.doc); err != nil {
		return fmt.Errorf("%s is damaged: %w; %s", path, err, RejoinAdvice(node, i.dir))
	}
	if i.doc.Recovery.AtMs == 0 && len(i.doc.DroppedByRecovery) > 0 {
		// An older version recovered this node, and recorded only the dropped members.
		i.doc.Recovery = legacyRecovery
	}
	if i.doc.Node != node {
		return fmt.Errorf("data directory %s belongs to node %q, not to %q; correct node.id or node.data_dir",
			i.dir, i.doc.Node, node)
	}
	return i.loadSigningKeys()
}

// create writes the identity of a new directory. It refuses a directory with Raft data, because the
// owner of that data is unknown.
func (i *Identity) create(node string, inode uint64) error {
	if _, err := os.Stat(filepath.Join(i.dir, raftstore.File)); err == nil {
		return fmt.Errorf(
			"data directory %s is incomplete: it has a Raft log but no %s; restore the directory or wipe it",
			i.dir, File)
	}
	i.doc = Document{Node: node, LockInode: inode}
	return i.save()
}

func (i *Identity) save() error {
	text, err := json.MarshalIndent(i.doc, "", "  ")
	if err != nil {
		return err
	}
	return atomicfile.Write(filepath.Join(i.dir, File), append(text, '\n'))
}

// Node returns the id of the node that owns the directory.
func (i *Identity) Node() string {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.doc.Node
}

// Cluster returns the cluster that the node belongs or is promised to, and the founder that got the
// promise.
func (i *Identity) Cluster() (id, founder string) {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.doc.Cluster, i.doc.Founder
}

// MembersIndex returns the log index of the last configuration known to be committed.
func (i *Identity) MembersIndex() uint64 {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.doc.MembersIndex
}

// BindToCluster ties the directory to a cluster, and saves that before it returns.
func (i *Identity) BindToCluster(cluster, founder string, admission uint64, signing signingkey.Set) error {
	i.mu.Lock()
	defer i.mu.Unlock()
	if err := i.writeSigningKeys(signing); err != nil {
		return err
	}
	i.doc.Cluster = cluster
	i.doc.Founder = founder
	i.doc.Admission = admission
	return i.save()
}

// UnbindFromCluster undoes BindToCluster for a cluster that was never formed.
func (i *Identity) UnbindFromCluster(cluster string) error {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.doc.Cluster != cluster {
		return nil
	}
	i.doc.Cluster = ""
	i.doc.Founder = ""
	i.signingKeys = signingkey.Set{}
	return i.save()
}

// MarkLeft records in the directory that the node is no longer a member.
func (i *Identity) MarkLeft() error {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.doc.Left = true
	return i.save()
}

// HasLeft reports whether the node is no longer a member, and whether that is because it gave way to a recovered or
// older cluster.
func (i *Identity) HasLeft() (left, superseded bool) {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.doc.Left, i.doc.SupersededReason != ""
}

// ClearLeft undoes MarkLeft and MarkSuperseded in memory. The next save writes the change to disk.
func (i *Identity) ClearLeft() {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.doc.Left = false
	i.doc.SupersededReason = ""
}

// Close unlocks the directory.
func (i *Identity) Close() error { return i.lock.Close() }

func inodeOf(path string) (uint64, error) {
	info, err := os.Stat(path)
	if err != nil {
		return 0, err
	}
	return inode(info)
}

// ErrNotMember is wrapped by the errors of a node that has left its cluster or was removed, both
// while it runs and at its next start. To rejoin, the node needs an empty data directory, and
// either an operator's permission or a join token.
var ErrNotMember = errors.New("no longer a member of its cluster")

// RejoinAdvice returns instructions for bringing back a node with unusable data.
func RejoinAdvice(node, dir string) string {
	return fmt.Sprintf("wipe %s, start the node and run `licet cluster replace %s`", dir, node)
}

// IsOtherCluster reports whether two cluster ids are both known, and differ.
func IsOtherCluster(own, other string) bool { return own != "" && other != "" && own != other }
