package company

import (
	"crypto/ed25519"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster"
	"github.com/licet/licet/config"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/audit"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
	"github.com/licet/licet/internal/report"
)

// Fill gives a new cluster the simulated history of a company's seat usage. dirs are the data directories of all its
// nodes, which must be stopped. Each gets the files that it would have written during that history. After an error, the
// directories are unusable.
func Fill(o Options, dirs ...string) (*History, error) {
	var nodes []*node
	for _, dir := range dirs {
		n, err := openNode(dir)
		if err != nil {
			return nil, err
		}
		nodes = append(nodes, n)
	}
	for _, n := range nodes {
		go func() {
			defer close(n.ended)
			n.err = n.writeHistory()
		}()
	}
	// The simulation produces a series of views (immutable states), and each node's goroutine receives them all.
	history, err := simulate(o, nodes[0].inspection.View, func(v *fsm.View) error {
		for _, n := range nodes {
			select {
			case n.views <- v:
			case <-n.ended:
				return fmt.Errorf("%s could not be filled", n.dir)
			}
		}
		return nil
	})
	for _, n := range nodes {
		close(n.views)
	}
	for _, n := range nodes {
		<-n.ended
		err = errors.Join(err, n.err)
	}
	return history, err
}

// node writes the audit trail, the statistics and the snapshot of one stopped node.
type node struct {
	dir        string
	inspection *cluster.Inspection
	key        ed25519.PrivateKey
	packer     audit.Packer // compresses old audit files; its Options also serve for writing them
	stats      *report.HourlyStats
	// views delivers the simulation's states, and view is the last one received.
	views chan *fsm.View
	view  *fsm.View
	// ended is closed when writeHistory has returned, and err is its result.
	ended chan struct{}
	err   error
}

func openNode(dir string) (*node, error) {
	const logEntriesToList = 0
	inspection, err := cluster.Inspect(dir, logEntriesToList)
	if err != nil {
		return nil, err
	}
	hasContracts := len(inspection.View.Contracts("", 1)) > 0
	if inspection.View.ClusterID() == "" || hasContracts {
		return nil, fmt.Errorf("%s: only a newly founded cluster without contracts can be filled", dir)
	}
	n := &node{dir: dir, inspection: inspection, views: make(chan *fsm.View, 16), ended: make(chan struct{})}
	limits := config.Defaults().Audit
	trail := auditdir.Directory(dir)
	n.packer.Options = auditdir.Options{
		Dir:           trail,
		Node:          inspection.Node,
		MaxFileBytes:  int64(limits.FileBytes),
		MaxTotalBytes: int64(limits.TotalBytes),
		SignPack:      n.signCheckpoint,
	}
	n.stats = report.NewHourlyStats(trail)
	pem, err := os.ReadFile(filepath.Join(dir, "signing.key"))
	if err == nil {
		n.key, err = signed.ParsePrivateKey(pem)
	}
	return n, err
}

// signCheckpoint signs the audit trail up to entry number row, as the running node would. index is the position in
// Raft's log. chain is the hash of all entries so far, and kept is the hash of those that remain in a packed file.
func (n *node) signCheckpoint(row, index uint64, chain, kept auditfile.Hash) (string, error) {
	c := &signed.Checkpoint{
		Cluster: n.inspection.Cluster, Node: n.inspection.Node, Issued: n.view.Clock().Wall().Truncate(time.Second),
		Index: index, Row: row, Chain: hex.EncodeToString(chain[:]), Kept: hex.EncodeToString(kept[:]),
	}
	return c.Sign(n.key)
}

// writeHistory replaces the audit trail with the entries of the views that it receives, and the state with the last
// view.
func (n *node) writeHistory() (err error) {
	if err := os.RemoveAll(n.packer.Dir); err != nil {
		return err
	}
	trail, _, err := audit.Open(n.packer.Options)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, trail.Close()) }()
	var lastMaintenance time.Time
	for view := range n.views {
		n.view = view
		if _, err := trail.Append(n.view); err != nil {
			return err
		}
		// Maintain the files once a day, after 02:00, because the previous day's file can't be packed before 01:00.
		const maintenanceTime = 2 * time.Hour
		date := n.view.Clock().Wall().Add(-maintenanceTime).Truncate(day)
		if date.After(lastMaintenance) {
			lastMaintenance = date
			if err := n.maintainFiles(); err != nil {
				return err
			}
		}
	}
	if n.view == nil {
		return nil // the simulation has produced nothing
	}
	if err := n.maintainFiles(); err != nil {
		return err
	}
	if err := n.writeDayRecords(); err != nil {
		return err
	}
	return n.writeSnapshot()
}

// writeDayRecords writes the daily files that reports derive from the audit trail.
func (n *node) writeDayRecords() error {
	lastEntry, _, _ := n.view.Chain()
	return report.UpdateDayRecords(report.Source{
		Path:       n.packer.Dir,
		LastSeq:    lastEntry,
		Now:        n.view.Clock().Wall(),
		OnProgress: func(int) error { return nil },
	})
}

// maintainFiles saves the seats in use, packs old audit files and updates the statistics, as a running node would.
func (n *node) maintainFiles() error {
	neverPause := func() error { return nil }
	lastEntry, _, _ := n.view.Chain()
	_, saveErr := audit.SaveSeatSnapshot(n.packer.Dir, n.view, neverPause)
	packErr := n.packer.Pack(n.view.Clock().WallMs, neverPause)
	statsErr := n.stats.Update(n.view, lastEntry, nil, neverPause)
	return errors.Join(saveErr, packErr, statsErr)
}

// writeSnapshot stores the state as a snapshot that is newer than the node's log.
func (n *node) writeSnapshot() error {
	const snapshotsToKeep = 1
	store, err := raft.NewFileSnapshotStore(n.dir, snapshotsToKeep, io.Discard)
	if err != nil {
		return err
	}
	var members raft.Configuration
	for _, m := range n.inspection.Members {
		members.Servers = append(
			members.Servers,
			raft.Server{ID: raft.ServerID(m.ID), Address: raft.ServerAddress(m.Address)},
		)
	}
	// The store uses the transport only to encode the members' addresses.
	_, transport := raft.NewInmemTransport("")
	const membersIndex = 1 // the log entry that lists a new cluster's members
	sink, err := store.Create(raft.SnapshotVersionMax, n.view.Index(), n.view.Term(), members, membersIndex, transport)
	if err != nil {
		return err
	}
	if err := n.view.Snapshot(sink); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	return sink.Close()
}
