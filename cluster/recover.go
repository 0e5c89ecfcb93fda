package cluster

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/internal/clock"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/history"
	"github.com/licet/licet/cluster/internal/identity"
	"github.com/licet/licet/cluster/internal/inspection"
	"github.com/licet/licet/cluster/internal/raftstore"
	"github.com/licet/licet/cluster/internal/replica"
	"github.com/licet/licet/internal/audit"
	"github.com/licet/licet/transport"
)

// Recover makes a stopped node the only member of its cluster, for use when the majority is lost
// for good. It takes the node's log as it is: entries that only the others had are lost, and
// uncommitted ones become committed. It skips the ids that the others may have issued, and bars
// those members from this node. After an error, the directory is either unchanged or ready for
// another attempt.
//
// Recover uses only these options: ID, DataDir, Advertise, Clock, Log, OpenStore, TrailFileBytes
// and TrailTotalBytes.
func Recover(o core.Options) (dropped []string, err error) {
	if o.Clock == nil {
		o.Clock = clock.System{}
	}
	before, err := inspection.Read(o, 0)
	if err != nil {
		return nil, err
	}
	if before.Cluster == "" || before.LastIndex == 0 && len(before.Snapshots) == 0 {
		return nil, fmt.Errorf("%s: %w: it has no data of a cluster", o.DataDir, inspection.ErrNoData)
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
	if err := errors.Join(recoverAlone(o, own.Admission(), before.Broken, func(err error) { faults = append(faults, err) }), errors.Join(faults...)); err != nil {
		return dropped, err
	}
	own.ForgetLeaving()
	return dropped, own.Claim()
}

func recoverAlone(o core.Options, admission uint64, broken []inspection.Entry, fail func(error)) (err error) {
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
	r.Trail, r.SnapshotDir = rows, filepath.Join(o.DataDir, raftstore.SnapshotDir)
	c := raft.DefaultConfig()
	c.LocalID, c.Logger = raft.ServerID(o.ID), log
	id, address := core.RaftServer(o.ID, o.Advertise, admission)
	_, trans := raft.NewInmemTransport(address)
	defer func() { err = errors.Join(err, trans.Close()) }()
	skip := func(index uint64) bool {
		return slices.ContainsFunc(broken, func(e inspection.Entry) bool { return e.Index == index })
	}
	return raft.RecoverCluster(c, r.ForRecovery(now.Wall, skip), s, s, snapshots, trans, raft.Configuration{Servers: []raft.Server{{ID: id, Address: address}}})
}

// guardedStream is a Raft stream layer that drops connections from unwanted nodes. For example, two
// members removed by a recovery could restart and elect a leader, and Raft would follow it.
type guardedStream struct {
	*transport.RaftLayer[raft.ServerAddress]
	hears func(net.Conn) bool
	// foreign reports whether a node of another cluster answers at a member's address.
	foreign func(node string) bool
}

// guardStream returns the node's Raft connections, without the unwanted ones.
func (n *Node) guardStream() raft.StreamLayer {
	return guardedStream{n.core.Stream, n.acceptsRaftFrom, n.outsiders.isForeign}
}

// Dial implements raft.StreamLayer.
func (w guardedStream) Dial(address raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	if node, _, _ := strings.Cut(string(address), "@"); w.foreign(node) {
		return nil, fmt.Errorf("node %s belongs to another cluster", node)
	}
	return w.RaftLayer.Dial(address, timeout)
}

// Accept implements raft.StreamLayer.
func (w guardedStream) Accept() (net.Conn, error) {
	for {
		conn, err := w.RaftLayer.Accept()
		if err != nil || w.hears(conn) {
			return conn, err
		}
		_ = conn.Close() // nothing was sent on it
	}
}

// nodeOf returns the node id from the peer's verified certificate, and the greeting that it sent as
// the TLS server name.
func nodeOf(conn net.Conn) (id, hello string) {
	secure, ok := conn.(interface{ ConnectionState() tls.ConnectionState })
	if !ok {
		return "", ""
	}
	state := secure.ConnectionState()
	if len(state.PeerCertificates) == 0 {
		return "", ""
	}
	holder, err := transport.IdentityOf(state.PeerCertificates[0])
	if err != nil {
		return "", ""
	}
	return holder.Name, state.ServerName
}
