package cluster

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/internal/clock"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/history"
	"github.com/licet/licet/cluster/internal/identity"
	"github.com/licet/licet/cluster/internal/inspection"
	"github.com/licet/licet/cluster/internal/raftstore"
	"github.com/licet/licet/cluster/internal/replica"
	"github.com/licet/licet/internal/audit"
)

// Inspect reads the data directory of a stopped node without changing it. entries says how many of
// the last log entries to list.
func Inspect(dir string, entries int) (*Inspection, error) {
	return inspection.Read(Options{DataDir: dir}, entries)
}

// Recover makes a stopped node the only member of its cluster, for use when the majority is lost
// for good. It takes the node's log as it is: entries that only the others had are lost, and
// uncommitted ones become committed. It skips the ids that the others may have issued, and bars
// those members from this node. After an error, the directory is either unchanged or ready for
// another attempt.
//
// Recover uses only these options: ID, DataDir, Advertise, Clock, Log, OpenStore, TrailFileBytes
// and TrailTotalBytes.
func Recover(o Options) (dropped []string, err error) {
	if o.Clock == nil {
		o.Clock = clock.System{}
	}
	before, err := inspection.Read(o, 0)
	if err != nil {
		return nil, err
	}
	if before.Cluster == "" || before.LastIndex == 0 && len(before.Snapshots) == 0 {
		return nil, fmt.Errorf("%s: %w: it contains no cluster data", o.DataDir, inspection.ErrNoData)
	}
	others := slices.DeleteFunc(slices.Clone(before.Members), func(m identity.Member) bool { return m.ID == o.ID })
	for _, m := range others {
		dropped = append(dropped, m.ID)
	}
	own, err := identity.Lock(o.DataDir, o.ID)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, own.Close()) }()
	if left, yielded := own.HasLeft(); left && !yielded {
		return nil, own.MayVote()
	}
	now, _ := o.Clock.Now()
	last := own.Recovery().AtMs
	if err := own.Fork(identity.Recovery{AtMs: max(now.UnixMilli(), last+1), AfterMs: last, End: before.End}, others); err != nil {
		return nil, err
	}
	var faults []error
	err = recoverAlone(o, own.Admission(), before.Broken, func(err error) { faults = append(faults, err) })
	if err := errors.Join(err, errors.Join(faults...)); err != nil {
		return dropped, err
	}
	own.ForgetLeaving()
	return dropped, own.Claim()
}

func recoverAlone(o Options, admission uint64, broken []InspectedEntry, fail func(error)) (err error) {
	s, err := core.OpenStore(o, fail)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	log := o.Log.Named("raft")
	snapshots, err := raft.NewFileSnapshotStoreWithLogger(o.DataDir, raftstore.RetainSnapshots, log)
	if err != nil {
		return err
	}
	rows, err := history.Start(audit.Options{
		Dir: audit.Directory(o.DataDir), Node: o.ID, FileBytes: o.TrailFileBytes, TotalBytes: o.TrailTotalBytes,
	}, o.Log.Named("trail"), fail, nil)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, rows.Close()) }()
	now := clock.New(o.Clock, o.MaxClockSkew)
	r := replica.New(now.Steady, fail)
	r.Trail = rows
	r.SnapshotDir = filepath.Join(o.DataDir, raftstore.SnapshotDir)
	c := raft.DefaultConfig()
	c.LocalID = raft.ServerID(o.ID)
	c.Logger = log
	id, address := core.RaftServer(o.ID, o.Advertise, admission)
	_, trans := raft.NewInmemTransport(address)
	defer func() { err = errors.Join(err, trans.Close()) }()
	skip := func(index uint64) bool {
		return slices.ContainsFunc(broken, func(e InspectedEntry) bool { return e.Index == index })
	}
	alone := raft.Configuration{Servers: []raft.Server{{ID: id, Address: address}}}
	return raft.RecoverCluster(c, r.ForRecovery(now.Wall, skip), s, s, snapshots, trans, alone)
}

// ForgetAdmission frees the directory of a stopped node that a cluster has admitted, but never sent its log.
func ForgetAdmission(dir string) error {
	found, err := Inspect(dir, 0)
	if err != nil {
		return err
	}
	if found.LastIndex > 0 || len(found.Snapshots) > 0 {
		return fmt.Errorf("%s already contains data of cluster %s", dir, found.Cluster)
	}
	is, err := identity.Lock(dir, found.Node)
	if err != nil {
		return err
	}
	return errors.Join(is.Release(found.Cluster), is.Close())
}
