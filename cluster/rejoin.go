package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/licet/licet/cluster/clusterpb"
)

// rejoinWithin is how long a node that wants to rejoin looks for a leader before it gives up.
const rejoinWithin = 15 * time.Second

// rejoin turns a directory that must not vote, a copy or a former member's, into that of a new node. A copy may be older than its original, and
// the original may start again. So the cluster first removes the member that both claim to be. Only then is its log deleted; the audit
// trail stays.
func (n *Node) rejoin() (err error) {
	o := n.options
	is, unread := DirectoryOf(o.DataDir)
	if unread != nil || !is.Copy && !is.Left {
		return nil // opening the directory says what is wrong with it
	}
	addresses, needsOthers := n.formerPeers()
	own, err := lockIdentity(o.DataDir, o.ID)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, own.close()) }()
	if !is.Left && (is.Cluster == "" || !needsOthers) {
		return own.claim()
	}
	if o.Expect < 2 {
		return fmt.Errorf("node %s can't rejoin with cluster.expect 1, as it would found another cluster; expect 3, and name the others in cluster.peers", o.ID)
	}
	if err := n.resign(own, addresses); err != nil {
		return fmt.Errorf("node %s can't rejoin, and %s is unchanged: %w", o.ID, o.DataDir, err)
	}
	n.log.Info("rejoining as a new member; the audit trail is kept", "copy", is.Copy)
	// The identity goes last, so that a start that is interrupted here comes here again.
	err = own.leave()
	for _, name := range []string{raftFile, snapshotDir, progressFile, contactFile, identityFile} {
		if err == nil {
			err = os.RemoveAll(filepath.Join(o.DataDir, name))
		}
	}
	return err
}

// formerPeers are where the configuration and the directory's log know of nodes, and whether others vote.
func (n *Node) formerPeers() (addresses []string, others bool) {
	addresses, others = n.known(), true
	if seen, err := Inspect(n.options.DataDir, 0); err == nil && len(seen.Members) > 0 {
		others = false
		for _, m := range seen.Members {
			others = others || m.Voter && m.ID != n.options.ID
			if m.Address != n.options.Advertise {
				addresses = append(addresses, m.Address)
			}
		}
	}
	return addresses, others
}

// resign returns once the cluster has decided to go on without the member whose directory this is.
func (n *Node) resign(own *identity, addresses []string) (err error) {
	others := newPeers(n.options.Certificates, n.refusals, anybody, n.clock.steady)
	others.dial = n.options.Dial
	defer func() { err = errors.Join(err, others.close()) }()
	ctx, cancel := context.WithTimeout(n.ctx, rejoinWithin)
	defer cancel()
	cluster, _ := own.cluster()
	err = errors.New("the other nodes have no leader. Start them; if most of them were moved, too, run `licet cluster recover` on one")
	for pause(ctx, formEvery) {
		var leader *clusterpb.ProbeReply
		asking, done := context.WithTimeout(ctx, probeTimeout)
		answers := others.probe(asking, addresses, &clusterpb.ProbeRequest{Node: n.options.ID, Admission: own.admission()})
		done()
		for _, a := range answers {
			switch r := a.reply; {
			case r.Cluster != cluster:
			case r.Node == n.options.ID:
				return fmt.Errorf("the original still answers at %s; stop it there", a.address)
			case r.Leads:
				leader = r
			case r.LeaderAddress != "" && !slices.Contains(addresses, r.LeaderAddress):
				addresses = append(addresses, r.LeaderAddress)
			}
		}
		if leader == nil {
			continue
		}
		if err = n.resignAt(ctx, others, leader, own.admission()); err == nil || errors.Is(err, ErrNotMember) {
			break
		}
	}
	return err
}

func (n *Node) resignAt(ctx context.Context, others *peers, leader *clusterpb.ProbeReply, admission uint64) error {
	switch {
	case !leader.Member:
		return nil
	case leader.CallerAdmission != admission:
		return fmt.Errorf("another disk has taken the place of this one, says node %s: %w", leader.Node, ErrNotMember)
	case !leader.Admissions:
		return fmt.Errorf("node %s leads with version %s, which takes no name in again; upgrade it", leader.Node, leader.Version)
	}
	fault := call(ctx, others, peer{leader.Address, leader.Node}, func(ctx context.Context, c clusterpb.NodeClient) (*clusterpb.Fault, error) {
		reply, err := c.Remove(ctx, &clusterpb.RemoveRequest{Node: n.options.ID, Actor: n.self().Actor(), Principal: principalProto(n.self())})
		return reply.GetFault(), err
	})
	if fault != nil {
		return fault
	}
	return nil
}
