package cluster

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
	"github.com/google/renameio/v2"

	"github.com/licet/licet/cluster/internal/raftstore"
	"github.com/licet/licet/cluster/internal/signingkey"
)

// The files in a data directory.
const (
	lockFile     = "LOCK"
	identityFile = "identity.json"
	signingFile  = "signing.key"
)

// identity records which node and cluster a data directory belongs to. It holds a lock on the
// directory while the node runs. It is safe for concurrent use.
type identity struct {
	dir  string
	lock *flock.Flock
	// inode is the inode of the lock file.
	inode uint64

	mu      sync.Mutex
	is      identityDocument
	signing signingkey.Set
}

// identityDocument is the content of identity.json.
type identityDocument struct {
	Node string `json:"node"`
	// Directory is the inode of the lock file. It detects a copied directory, which has a different
	// one.
	Directory uint64 `json:"directory"`
	// Cluster is empty until the node is promised to a cluster or joins one.
	Cluster string `json:"cluster,omitempty"`
	// Founder is the node to which this one is promised.
	Founder string `json:"founder,omitempty"`
	// Admission is the node's admission number, or 0 for a founder. While Cluster is empty, it is
	// only a leader's offer.
	Admission uint64 `json:"admission,omitempty"`
	// Left is set when the node left or was removed.
	Left bool `json:"left,omitempty"`
	// Yielded is set together with Left if the node gave way to a recovered or older cluster. It
	// holds the reason.
	Yielded string `json:"yielded,omitempty"`
	// Recovery is the last recovery that the node's data went through.
	Recovery recovery `json:"recovery,omitzero"`
	// Dropped lists the members that a recovery left behind. DroppedAt holds their addresses.
	Dropped   []string          `json:"dropped,omitempty"`
	DroppedAt map[string]string `json:"dropped_at,omitempty"`
	// Members lists the members in the last configuration known to be committed. MembersIndex is
	// its log index.
	Members      []string `json:"members,omitempty"`
	MembersIndex uint64   `json:"members_index,omitempty"`
	// Removed lists the ids of former members.
	Removed []string `json:"removed,omitempty"`
}

// openIdentity is like lockIdentity, and also checks that the directory is fit to take part in
// Raft.
func openIdentity(dir, node string) (*identity, error) {
	i, err := lockIdentity(dir, node)
	if err != nil {
		return nil, err
	}
	if err := i.mayVote(); err != nil {
		return nil, errors.Join(err, i.close())
	}
	return i, nil
}

func (i *identity) mayVote() error {
	switch node := i.is.Node; {
	case i.is.Left && i.is.Yielded != "":
		return fmt.Errorf("%s: %w", strings.TrimSuffix(i.is.Yielded, ": "+ErrNotMember.Error()), ErrNotMember)
	case i.is.Left:
		return fmt.Errorf("node %q left its cluster or was removed from it; to come back, %s: %w", node, comeBack(node, i.dir), ErrNotMember)
	case i.is.Directory != i.inode:
		return fmt.Errorf("data directory %s is a copy of another one; two nodes with one past would break the cluster. "+
			"Start the original. If it is gone, set cluster.rejoin to true and start the node. If the others still have a leader, also run `licet cluster replace %s`", i.dir, node)
	}
	return nil
}

// claim turns a copied directory into the original. That is only safe if there is no leader that
// could remove the original instead.
func (i *identity) claim() error {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.is.Directory = i.inode
	return i.save()
}

// lockIdentity locks the directory and checks that it belongs to this node.
func lockIdentity(dir, node string) (*identity, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("data directory: %w", err)
	}
	lock := flock.New(filepath.Join(dir, lockFile), flock.SetPermissions(0o600))
	held, err := lock.TryLock()
	if err != nil {
		return nil, fmt.Errorf("lock data directory %s: %w", dir, err)
	}
	if !held {
		return nil, fmt.Errorf("data directory %s is in use by another process; each node needs its own", dir)
	}
	i := &identity{dir: dir, lock: lock}
	if err := i.load(node); err != nil {
		return nil, errors.Join(err, lock.Close())
	}
	return i, nil
}

func (i *identity) load(node string) error {
	inode, err := inodeOf(i.lock.Path())
	if err != nil {
		return err
	}
	i.inode = inode
	path := filepath.Join(i.dir, identityFile)
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		if err := i.create(node, inode); err != nil {
			return err
		}
		// An operator may have put a lost cluster's signing key here, to found its replacement.
		return i.loadSigningKeys()
	}
	if err != nil {
		return err
	}
	if err := json.Unmarshal(text, &i.is); err != nil {
		return fmt.Errorf("%s is damaged: %w; %s", path, err, comeBack(node, i.dir))
	}
	if i.is.Recovery.AtMs == 0 && len(i.is.Dropped) > 0 {
		i.is.Recovery = unrecorded
	}
	if i.is.Node != node {
		return fmt.Errorf("data directory %s belongs to node %q, not to %q; correct node.id or node.data_dir", i.dir, i.is.Node, node)
	}
	return i.loadSigningKeys()
}

// create writes the identity of a new directory. It refuses a directory with Raft data, because the
// owner of that data is unknown.
func (i *identity) create(node string, inode uint64) error {
	if _, err := os.Stat(filepath.Join(i.dir, raftstore.File)); err == nil {
		return fmt.Errorf("data directory %s has a log but no %s; it is not whole, restore it or wipe it", i.dir, identityFile)
	}
	i.is = identityDocument{Node: node, Directory: inode}
	return i.save()
}

func (i *identity) save() error {
	text, err := json.MarshalIndent(i.is, "", "  ")
	if err != nil {
		return err
	}
	return renameio.WriteFile(filepath.Join(i.dir, identityFile), append(text, '\n'), 0o600)
}

// node returns the id of the node that owns the directory.
func (i *identity) node() string {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.is.Node
}

// cluster returns the cluster that the node belongs or is promised to, and the founder that got the
// promise.
func (i *identity) cluster() (id, founder string) {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.is.Cluster, i.is.Founder
}

// membersIndex returns the log index of the last configuration known to be committed.
func (i *identity) membersIndex() uint64 {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.is.MembersIndex
}

// bind ties the directory to a cluster, and saves that before it returns.
func (i *identity) bind(cluster, founder string, admission uint64, signing signingkey.Set) error {
	i.mu.Lock()
	defer i.mu.Unlock()
	if err := i.writeSigningKeys(signing); err != nil {
		return err
	}
	i.is.Cluster, i.is.Founder, i.is.Admission = cluster, founder, admission
	return i.save()
}

// release undoes bind for a cluster that was never formed.
func (i *identity) release(cluster string) error {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.is.Cluster != cluster {
		return nil
	}
	i.is.Cluster, i.is.Founder, i.signing = "", "", signingkey.Set{}
	return i.save()
}

// leave records in the directory that the node is no longer a member.
func (i *identity) leave() error {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.is.Left = true
	return i.save()
}

// hasLeft reports whether the node is no longer a member, and whether that is because it yielded.
func (i *identity) hasLeft() (left, yielded bool) {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.is.Left, i.is.Yielded != ""
}

// forgetLeaving undoes leave and yield. The next save makes that last.
func (i *identity) forgetLeaving() {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.is.Left, i.is.Yielded = false, ""
}

func (i *identity) close() error { return i.lock.Close() }

func inodeOf(path string) (uint64, error) {
	info, err := os.Stat(path)
	if err != nil {
		return 0, err
	}
	return inode(info)
}
