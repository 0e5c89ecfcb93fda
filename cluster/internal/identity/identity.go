// Package identity ties a data directory to its node and cluster. It keeps what a node must remember beside Raft's log:
// its admission number, former members, the last recovery and the signing keys.
//
// A cluster begins when one node, the founder, has collected a promise to join from each of the others. A node that
// joins later gets an admission number from the leader. In a recovery, an operator restarts a cluster that has lost its
// quorum, and drops the missing members.
package identity

import (
	"cmp"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/gofrs/flock"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/raftstore"
	"github.com/licet/licet/cluster/internal/signingkey"
	"github.com/licet/licet/fsm"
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
	// Members lists the members in the last configuration known to be committed. MembersIndex is its log index.
	Members      []string `json:"members,omitempty"`
	MembersIndex uint64   `json:"members_index,omitempty"`
	// Removed lists the ids of former members.
	Removed []string `json:"removed,omitempty"`
}

// Open is like Lock, and also checks that the directory is fit to take part in Raft.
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
	case i.doc.LockInode != i.lockInode:
		return fmt.Errorf("data directory %s is a copy of another one, and running both would corrupt the cluster. "+
			"Start the node with the original directory. If the original is gone, set cluster.rejoin to true and "+
			"start the node. If the other nodes still have a leader, also run `licet cluster replace %s`", i.dir, node)
	}
	return nil
}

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
		if _, err := os.Stat(filepath.Join(i.dir, raftstore.File)); err == nil { // the owner of that data is unknown
			return fmt.Errorf(
				"data directory %s is incomplete: it has a Raft log but no %s; restore the directory or wipe it",
				i.dir, File)
		}
		i.doc = Document{Node: node, LockInode: inode}
		if err := i.save(); err != nil {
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

func (i *Identity) save() error {
	text, err := json.MarshalIndent(i.doc, "", "  ")
	if err != nil {
		return err
	}
	return atomicfile.Write(filepath.Join(i.dir, File), append(text, '\n'))
}

// document returns a copy of the document. The copy shares its slices and maps, so the caller must not read those.
func (i *Identity) document() Document {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.doc
}

// Node returns the id of the node that owns the directory.
func (i *Identity) Node() string { return i.document().Node }

// Cluster returns the cluster that the node belongs or is promised to, and the founder that got the promise.
func (i *Identity) Cluster() (id, founder string) {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.doc.Cluster, i.doc.Founder
}

// ClusterID returns the cluster that the node belongs or is promised to, or "".
func (i *Identity) ClusterID() string {
	id, _ := i.Cluster()
	return id
}

// MembersIndex returns the log index of the last configuration known to be committed.
func (i *Identity) MembersIndex() uint64 { return i.document().MembersIndex }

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

// UnbindFromCluster undoes BindToCluster for a cluster that was never formed. The key stays for the next attempt.
func (i *Identity) UnbindFromCluster(cluster string) error {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.doc.Cluster != cluster {
		return nil
	}
	i.doc.Cluster = ""
	i.doc.Founder = ""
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

// Directory says which node and cluster a data directory belongs to.
type Directory struct {
	Node, Cluster string
	// Left is true once the node left its cluster or was removed from it.
	Left bool
	// IsCopy is true if the directory was copied from where the node last ran.
	IsCopy bool
	// JoinIncomplete is true if a leader has added the node, but no list of members has reached it since.
	JoinIncomplete bool
	// FormerMembers lists the former members that the node knows of.
	FormerMembers []string
}

// DirectoryOf reads a data directory's identity without locking it. It returns the zero value if
// the directory has no identity yet.
func DirectoryOf(dir string) (Directory, error) {
	text, err := os.ReadFile(filepath.Join(dir, File))
	if errors.Is(err, fs.ErrNotExist) {
		return Directory{}, nil
	}
	var doc Document
	if err == nil {
		err = json.Unmarshal(text, &doc)
	}
	inode, _ := inodeOf(filepath.Join(dir, LockFile)) // a copy may lack the file
	return Directory{
		Node:           doc.Node,
		Cluster:        doc.Cluster,
		Left:           doc.Left,
		IsCopy:         inode != doc.LockInode,
		JoinIncomplete: doc.Cluster != "" && doc.Admission != 0 && doc.MembersIndex == 0,
		FormerMembers:  append(doc.Removed, doc.DroppedByRecovery...),
	}, err
}

// SigningKeyFile returns the path of the cluster's private signing keys in a data directory.
func SigningKeyFile(dir string) string { return filepath.Join(dir, signingFile) }

// Member is a member in a configuration.
type Member struct {
	ID, Address string
	Voter       bool
}

// maxRemoved limits how many removed members a node remembers. The oldest are forgotten first.
const maxRemoved = 1000

// SaveMembers saves the configuration committed at index, unless a newer one is known. It returns the
// members that this removes.
func (i *Identity) SaveMembers(index uint64, members []string) (newlyRemoved []string, err error) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if index <= i.doc.MembersIndex {
		return nil, nil
	}
	isMember := func(node string) bool { return slices.Contains(members, node) }
	newlyRemoved = slices.DeleteFunc(slices.Clone(i.doc.Members), isMember)
	// Removed is ordered by age, so the newly removed nodes go to its end.
	removed := slices.DeleteFunc(slices.Clone(i.doc.Removed), func(node string) bool {
		return isMember(node) || slices.Contains(newlyRemoved, node)
	})
	removed = append(removed, newlyRemoved...)
	i.doc.Removed = removed[max(0, len(removed)-maxRemoved):]

	// Some of the members that a recovery dropped may have rejoined.
	i.doc.DroppedByRecovery = slices.DeleteFunc(i.doc.DroppedByRecovery, isMember)
	hasRejoined := func(node, _ string) bool { return !slices.Contains(i.doc.DroppedByRecovery, node) }
	maps.DeleteFunc(i.doc.DroppedAddresses, hasRejoined)
	i.doc.Members = members
	i.doc.MembersIndex = index
	return newlyRemoved, i.save()
}

// IsFormerMember reports whether a node must be refused, because it was removed or was dropped by a recovery.
func (i *Identity) IsFormerMember(node string) bool {
	i.mu.Lock()
	defer i.mu.Unlock()
	return slices.Contains(i.doc.Removed, node) || slices.Contains(i.doc.DroppedByRecovery, node)
}

// ReinstateMembers stops excluding the former members that appear in a newer configuration than this node's.
func (i *Identity) ReinstateMembers(index uint64, members []string) error {
	i.mu.Lock()
	defer i.mu.Unlock()
	isMember := func(node string) bool { return slices.Contains(members, node) }
	if index <= i.doc.MembersIndex ||
		!slices.ContainsFunc(slices.Concat(i.doc.Removed, i.doc.DroppedByRecovery), isMember) {
		return nil
	}
	i.doc.Removed = slices.DeleteFunc(i.doc.Removed, isMember)
	i.doc.DroppedByRecovery = slices.DeleteFunc(i.doc.DroppedByRecovery, isMember)
	return i.save()
}

// Admission returns the number that tells this node from earlier ones with the same id. It is 0 for the nodes that
// created the cluster, and for a node without a cluster.
func (i *Identity) Admission() uint64 {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.doc.Cluster == "" {
		return 0
	}
	return i.doc.Admission
}

// OfferedAdmission returns the admission number that a leader has offered, or 0.
func (i *Identity) OfferedAdmission() uint64 { return i.document().Admission }

// SaveOfferedAdmission saves an offered admission number before it is used.
func (i *Identity) SaveOfferedAdmission(admission uint64) error {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.doc.Admission = admission
	return i.save()
}

// LogPosition is the end of a log.
type LogPosition struct {
	Term  uint64 `json:"term"`
	Index uint64 `json:"index"`
}

// Compare orders logs as Raft's elections do.
func (p LogPosition) Compare(other LogPosition) int {
	return cmp.Or(cmp.Compare(p.Term, other.Term), cmp.Compare(p.Index, other.Index))
}

func (p LogPosition) String() string { return fmt.Sprintf("entry %d of term %d", p.Index, p.Term) }

// Recovery describes the last `licet cluster recover` in a node's history, or is zero. A recovery
// keeps the cluster's id but forks its history. When two forks meet, the later recovery wins.
type Recovery struct {
	// AtMs is the time of the recovery, in Unix milliseconds. PreviousAtMs is the time of the previous one.
	AtMs         int64 `json:"at_ms"`
	PreviousAtMs int64 `json:"after_ms,omitempty"`
	// End is where the recovered log ended, or zero if that is unknown.
	End LogPosition `json:"end"`
}

// legacyRecovery stands for a recovery by an older version, which only recorded the dropped members.
// Its time is unknown, so it gets the earliest one that doesn't mean "no recovery".
var legacyRecovery = Recovery{AtMs: 1}

// Proto converts the recovery to its form between nodes. That is nil if there was none.
func (r Recovery) Proto() *clusterpb.Recovery {
	if r.AtMs == 0 {
		return nil
	}
	return &clusterpb.Recovery{AtMs: r.AtMs, AfterMs: r.PreviousAtMs, Term: r.End.Term, Index: r.End.Index}
}

// RecoveryFromProto is the reverse of Recovery.Proto.
func RecoveryFromProto(r *clusterpb.Recovery) Recovery {
	return Recovery{AtMs: r.GetAtMs(), PreviousAtMs: r.GetAfterMs(), End: LogPosition{r.GetTerm(), r.GetIndex()}}
}

// Recovery returns the last recovery that the node's data went through.
func (i *Identity) Recovery() Recovery { return i.document().Recovery }

// AdoptRecovery saves a recovery that another node made.
func (i *Identity) AdoptRecovery(r Recovery) error {
	i.mu.Lock()
	defer i.mu.Unlock()
	if r == i.doc.Recovery {
		return nil
	}
	i.doc.Recovery = r
	return i.save()
}

// MarkSuperseded records that a later recovery has won over this node's history, so that the node can't start again.
// It returns reason, joined with any error from saving. Unlike a removed member's data directory, this one can still
// be recovered, in case the operator chose the wrong survivor.
func (i *Identity) MarkSuperseded(reason error) error {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.doc.Left = true
	i.doc.SupersededReason = reason.Error()
	return errors.Join(reason, i.save())
}

// WasDroppedByRecovery reports whether a recovery removed the node.
func (i *Identity) WasDroppedByRecovery(node string) bool {
	i.mu.Lock()
	defer i.mu.Unlock()
	return slices.Contains(i.doc.DroppedByRecovery, node)
}

// WasRemoved reports whether a node was removed normally, and not by a recovery.
func (i *Identity) WasRemoved(node string) bool {
	return i.IsFormerMember(node) && !i.WasDroppedByRecovery(node)
}

// DroppedAddresses returns the last addresses of the members that a recovery left behind.
func (i *Identity) DroppedAddresses() (list []string) {
	i.mu.Lock()
	defer i.mu.Unlock()
	for _, node := range i.doc.DroppedByRecovery {
		if address := i.doc.DroppedAddresses[node]; address != "" {
			list = append(list, address)
		}
	}
	return list
}

// SaveRecovery saves a recovery and the members that it leaves behind.
func (i *Identity) SaveRecovery(r Recovery, dropped []Member) error {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.doc.DroppedAddresses == nil {
		i.doc.DroppedAddresses = map[string]string{}
	}
	for _, m := range dropped {
		if !slices.Contains(i.doc.DroppedByRecovery, m.ID) {
			i.doc.DroppedByRecovery = append(i.doc.DroppedByRecovery, m.ID)
		}
		i.doc.DroppedAddresses[m.ID] = m.Address
	}
	i.doc.Recovery = r
	return i.save()
}

func (i *Identity) loadSigningKeys() error {
	path := SigningKeyFile(i.dir)
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if i.signingKeys, err = signingkey.Decode(text); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}

// writeSigningKeys saves the keys and then switches to them. The caller holds i.mu.
func (i *Identity) writeSigningKeys(keys signingkey.Set) error {
	text, err := keys.Encode()
	if err != nil {
		return err
	}
	if err := atomicfile.Write(SigningKeyFile(i.dir), text); err != nil {
		return err
	}
	i.signingKeys = keys
	return nil
}

// SigningKeys returns the node's keys. There are none until it belongs to a cluster.
func (i *Identity) SigningKeys() signingkey.Set {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.signingKeys
}

// SaveSigningKey saves a new private key, and drops all others except the one that is current in v.
// It ignores a key that v lists as a former one.
func (i *Identity) SaveSigningKey(key ed25519.PrivateKey, v *fsm.View) error {
	i.mu.Lock()
	defer i.mu.Unlock()
	keys, changed, err := i.signingKeys.WithNextKey(key, v)
	if err != nil || !changed {
		return err
	}
	return i.writeSigningKeys(keys)
}

// DeleteObsoleteKeys deletes obsolete private keys, once the node has the current one. Every key received before the
// current one is obsolete, even if its rotation never finished and the state doesn't list it.
func (i *Identity) DeleteObsoleteKeys(v *fsm.View) (forgotten []string, err error) {
	i.mu.Lock()
	defer i.mu.Unlock()
	keys, forgotten := i.signingKeys.WithoutObsolete(v)
	if len(forgotten) == 0 {
		return nil, nil
	}
	return forgotten, i.writeSigningKeys(keys)
}

// SaveDerivationKeys replaces the keys for deriving handles and token secrets.
func (i *Identity) SaveDerivationKeys(handles, tokens []byte) error {
	i.mu.Lock()
	defer i.mu.Unlock()
	keys, err := i.signingKeys.WithDerivationKeys(handles, tokens)
	if err != nil {
		return err
	}
	return i.writeSigningKeys(keys)
}
