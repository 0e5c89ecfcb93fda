// Package inspection reads the data directory of a stopped node without changing it.
package inspection

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/gofrs/flock"
	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/identity"
	"github.com/licet/licet/cluster/internal/raftstore"
	"github.com/licet/licet/cluster/internal/replica"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/trail"
)

// Errors of Read, which cluster.Inspect and cluster.Recover pass on. They are wrapped with what was found.
var (
	// ErrNoData means that the directory is not a node's data directory.
	ErrNoData = errors.New("it is not the data directory of a node")
	// ErrInUse means that a running node has locked the directory.
	ErrInUse = errors.New("a running node is using it; stop the node first")
)

// Inspection describes the data directory of a stopped node.
type Inspection struct {
	// Node is the directory's owner. Cluster is empty if the node never belonged to one. Left is
	// set if it has left its cluster.
	Node, Cluster string
	Left          bool
	// Term is the node's latest term. Its last vote was for VotedFor in VotedTerm.
	Term, VotedTerm uint64
	VotedFor        string
	Snapshots       []raftstore.SnapshotFile
	// FirstIndex and LastIndex give the range of the log. Both are 0 if it is empty.
	FirstIndex, LastIndex uint64
	// Members comes from the newest configuration in the snapshots and the log.
	Members []identity.Member
	// View is the state after the whole log. The last entries may be uncommitted, so the node may
	// discard them when it rejoins.
	View *fsm.View
	// Entries holds the last entries of the log.
	Entries []Entry
	// BrokenEntries lists the entries that hit a bug in this version. View and Recover skip them.
	BrokenEntries []Entry

	// Servers holds Members in Raft's form.
	Servers []raft.Server
	// LogEnd is the term and index of the newest entry, whether that is in the log or in a snapshot.
	LogEnd identity.LogPosition
}

func (i *Inspection) setMembers(c raft.Configuration) {
	i.Servers = c.Servers
	i.Members = nil
	for _, m := range core.WithoutAdmissions(c.Servers) {
		i.Members = append(i.Members, identity.Member{
			ID:      string(m.ID),
			Address: string(m.Address),
			Voter:   m.Suffrage == raft.Voter,
		})
	}
}

// Entry is an entry of the log.
type Entry struct {
	Index, Term uint64
	// Type is Raft's entry type, such as LogCommand.
	Type string
	// Stamp is the leader's timestamp. It is zero for Raft's own entries.
	Stamp    time.Time
	Commands []Command
}

// Command is a command in an entry.
type Command struct{ Kind, Actor, RequestID string }

// Read reads a data directory, and lists the given number of entries from the end of the log. It uses only the
// options DataDir and OpenStore.
func Read(o core.Options, entriesToList int) (i *Inspection, err error) {
	dir := o.DataDir
	// Raft and its database panic on some kinds of damaged data.
	defer func() {
		if p := recover(); p != nil {
			i = nil
			err = fmt.Errorf("%s is damaged: %v", dir, p)
		}
	}()
	lock, err := lockForReading(dir)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, lock.Close()) }()
	i = new(Inspection)
	if err := i.readIdentity(dir); err != nil {
		return nil, err
	}
	if i.Snapshots, err = raftstore.SnapshotFiles(dir); err != nil {
		return nil, err
	}
	open := o.OpenStore
	if open == nil {
		open = func() (core.Store, error) { return raftstore.OpenReadOnly(dir) }
	}
	store, err := open()
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, store.Close()) }()
	return i, errors.Join(i.readVotes(store), i.readLog(dir, store, entriesToList))
}

// lockForReading locks a data directory, so that no node can start with it. It fails if a node is running.
func lockForReading(dir string) (*flock.Flock, error) {
	path := filepath.Join(dir, identity.LockFile)
	if _, err := os.Stat(path); err != nil {
		return nil, fmt.Errorf("%s: %w: %w", dir, ErrNoData, err)
	}
	lock := flock.New(path)
	if locked, err := lock.TryRLock(); err != nil || !locked {
		return nil, errors.Join(fmt.Errorf("%s: %w", dir, ErrInUse), err)
	}
	return lock, nil
}

func (i *Inspection) readIdentity(dir string) error {
	text, err := os.ReadFile(filepath.Join(dir, identity.File))
	if err != nil {
		return err
	}
	var doc identity.Document
	if err := json.Unmarshal(text, &doc); err != nil {
		return fmt.Errorf("%s is damaged: %w", identity.File, err)
	}
	i.Node = doc.Node
	i.Cluster = doc.Cluster
	i.Left = doc.Left
	return nil
}

func (i *Inspection) readVotes(store raft.StableStore) error {
	ignoreMissing := func(err error) error {
		if errors.Is(err, raftboltdb.ErrKeyNotFound) {
			return nil
		}
		return err
	}
	var termErr, votedTermErr error
	i.Term, termErr = store.GetUint64([]byte(core.CurrentTermKey))
	i.VotedTerm, votedTermErr = store.GetUint64([]byte(core.LastVoteTermKey))
	candidate, candidateErr := store.Get([]byte("LastVoteCand"))
	i.VotedFor = string(candidate)
	return errors.Join(ignoreMissing(termErr), ignoreMissing(votedTermErr), ignoreMissing(candidateErr))
}

// readLog rebuilds the state from the newest intact snapshot and the log, as the node would. In the same pass, it
// copies the last entriesToList entries to i.Entries.
func (i *Inspection) readLog(dir string, store raft.LogStore, entriesToList int) error {
	var firstErr, lastErr error
	i.FirstIndex, firstErr = store.FirstIndex()
	i.LastIndex, lastErr = store.LastIndex()
	state, snapshotIndex, err := i.loadSnapshot(dir)
	if err := errors.Join(firstErr, lastErr, err); err != nil {
		return err
	}
	// Either range can start first: the entries to apply follow snapshotIndex, and those to list follow listAfter.
	listCount := min(i.LastIndex, uint64(max(entriesToList, 0)))
	listAfter := i.LastIndex - listCount
	firstNeeded := min(snapshotIndex, listAfter) + 1
	for index := max(firstNeeded, i.FirstIndex); index <= i.LastIndex; index++ {
		isInSnapshot := index <= snapshotIndex
		entry := new(raft.Log)
		err := store.GetLog(index, entry)
		if errors.Is(err, raft.ErrLogNotFound) && isInSnapshot {
			continue // the entry was only wanted for the list
		}
		if err != nil {
			return fmt.Errorf("entry %d: %w", index, err)
		}
		if !isInSnapshot {
			if state, err = i.apply(state, entry); err != nil {
				return err
			}
		}
		if index > listAfter {
			i.Entries = append(i.Entries, inspectEntry(entry))
		}
	}
	i.View = state.View()
	return nil
}

// apply returns the state after an entry, or the state before it if the entry is broken. It also updates i.LogEnd,
// i.Members and i.BrokenEntries.
func (i *Inspection) apply(state *fsm.State, entry *raft.Log) (*fsm.State, error) {
	i.LogEnd = identity.LogPosition{Term: entry.Term, Index: entry.Index}
	if entry.Type == raft.LogConfiguration {
		i.setMembers(raft.DecodeConfiguration(entry.Data))
	}
	if entry.Type != raft.LogCommand {
		return state, nil
	}
	before := state.View()
	_, err := replica.ApplyEntry(state, entry)
	if _, broken := errors.AsType[*replica.BrokenEntryError](err); broken {
		i.BrokenEntries = append(i.BrokenEntries, inspectEntry(entry))
		// The entry may be half applied, so continue with a copy of the earlier state.
		return before.Fork(), nil
	}
	return state, err
}

// loadSnapshot returns the state and index of the newest intact snapshot, or an empty state if there is no
// snapshot. It also sets i.Members and i.LogEnd from the snapshot.
func (i *Inspection) loadSnapshot(dir string) (*fsm.State, uint64, error) {
	for _, f := range i.Snapshots {
		if f.Fault != "" {
			continue
		}
		file, err := f.Open(dir)
		if err != nil {
			return nil, 0, err
		}
		state, err := fsm.Restore(file)
		_ = file.Close() // the file was only read
		i.setMembers(f.Configuration)
		i.LogEnd = identity.LogPosition{Term: f.Term, Index: f.Index}
		return state, f.Index, err
	}
	if len(i.Snapshots) > 0 {
		return nil, 0, fmt.Errorf("none of the snapshots is intact: %s: %s", i.Snapshots[0].ID, i.Snapshots[0].Fault)
	}
	return fsm.New(), 0, nil
}

func inspectEntry(entry *raft.Log) Entry {
	result := Entry{Index: entry.Index, Term: entry.Term, Type: entry.Type.String()}
	if entry.Type != raft.LogCommand {
		return result
	}
	decoded, err := fsm.DecodeEntry(entry.Data)
	if err != nil {
		result.Type += " (" + err.Error() + ")"
		return result
	}
	result.Stamp = time.UnixMilli(decoded.WallMs).UTC()
	for _, c := range decoded.Commands {
		result.Commands = append(result.Commands, Command{
			Kind:      trail.CommandName(c),
			Actor:     c.Actor,
			RequestID: c.RequestId,
		})
	}
	return result
}
