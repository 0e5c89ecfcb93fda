package core

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"github.com/licet/licet/cluster/internal/raftstore"
)

// OpenStore opens the database for Raft's log and votes. It calls fail when the disk fails later.
func OpenStore(o Options, fail func(error)) (raftstore.Store, error) {
	if o.OpenStore == nil {
		return raftstore.Open(o.DataDir, fail)
	}
	db, err := o.OpenStore()
	if err != nil {
		return raftstore.Store{}, fmt.Errorf("open Raft's store: %w; %s", err, raftstore.AdviceFor(err))
	}
	return raftstore.New(db, fail), nil
}

// The keys under which Raft stores its terms.
const (
	CurrentTermKey  = "CurrentTerm"
	LastVoteTermKey = "LastVoteTerm"
)

// StoredTerm reads a term from Raft's store. It returns 0 if there is none.
func (c *Core) StoredTerm(key string) (uint64, error) {
	term, err := c.Store.GetUint64([]byte(key))
	if errors.Is(err, raftboltdb.ErrKeyNotFound) {
		return 0, nil
	}
	return term, err
}

// SnapshotOnDisk describes the newest snapshot. It is the zero value if there is none.
type SnapshotOnDisk struct {
	Index uint64
	Taken time.Time
	Bytes int64
}

// NewestSnapshot describes the newest snapshot, or is zero if there is none that can be listed.
func (c *Core) NewestSnapshot() SnapshotOnDisk {
	list, err := c.Snapshots.List()
	if err != nil || len(list) == 0 {
		return SnapshotOnDisk{}
	}
	newest := SnapshotOnDisk{Index: list[0].Index, Bytes: list[0].Size}
	// Raft names a snapshot TERM-INDEX-MILLISECONDS, with the time at which it was started.
	if i := strings.LastIndexByte(list[0].ID, '-'); i >= 0 {
		if ms, err := strconv.ParseInt(list[0].ID[i+1:], 10, 64); err == nil {
			newest.Taken = time.UnixMilli(ms)
		}
	}
	return newest
}
