package cluster

import (
	"context"
	"slices"
	"strings"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/gossip"
	"github.com/licet/licet/cluster/internal/raftstore"
	"github.com/licet/licet/cluster/internal/rights"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/transport"
)

// GossipKey describes a gossip key without revealing it.
type GossipKey struct {
	// ID is a prefix of the key's hash.
	ID string
	// Generation increases with each step of a rotation, so by three from one key to the next.
	Generation uint64
	// Reached lists the members that have the key. Missed maps those that didn't answer to the
	// reason. They get the key over the node port when they are back.
	Reached []string
	Missed  map[string]string
}

// GossipKeys asks all members which gossip keys they have. Errors are *Error. It is safe for
// concurrent use.
func (n *Node) GossipKeys(ctx context.Context) ([]MemberKeys, error) {
	if !n.core.Formed() {
		return nil, failure.Errorf(failure.NotReady, "Node %s does not belong to a cluster yet.", n.core.Options.ID)
	}
	own := n.keyringState()
	answers := n.core.ProbeMembers(ctx, 0)
	var list []MemberKeys
	for _, m := range n.core.Members() {
		keys, a := MemberKeys{ID: string(m.ID)}, answers[string(m.Address)]
		state := a.Reply.GetKeyring()
		if string(m.ID) == n.core.Options.ID {
			state = own
		}
		keys.Answered = string(m.ID) == n.core.Options.ID || a.Reply != nil
		keys.Generation, keys.Key, keys.Other = state.GetGeneration(), state.GetPrimary(), state.GetOther()
		list = append(list, keys)
	}
	slices.SortFunc(list, func(a, b MemberKeys) int { return strings.Compare(a.ID, b.ID) })
	return list, nil
}

// MemberKeys holds the ids of one member's gossip keys.
type MemberKeys struct {
	ID string
	// Answered is false if the member didn't answer. The fields below are then unset.
	Answered bool
	// Key is the key that encrypts, or empty if gossip is not encrypted. Other is a second accepted
	// key, if any.
	Key, Other string
	Generation uint64
}

// RotateGossipKey asks the leader to switch all members to a new gossip key and drop the old one.
// An interrupted rotation is resumed with the key that it had created. The leader checks the
// caller's rights and logs who asked.
//
// Errors are *Error. RotationIncomplete means that a reachable member couldn't take a step. Gossip
// keeps working then, and a retry is safe. RotateGossipKey is safe for concurrent use.
func (n *Node) RotateGossipKey(ctx context.Context, who fsm.Principal) (GossipKey, error) {
	var reply *clusterpb.RotateKeyringReply
	err := n.core.OnLeader(ctx,
		func() *failure.Error {
			var fault *failure.Error
			reply, fault = n.rotateFor(ctx, who)
			return fault
		},
		func(ctx context.Context, leader clusterpb.NodeClient) (*clusterpb.Fault, error) {
			var err error
			reply, err = leader.RotateKeyring(ctx, &clusterpb.RotateKeyringRequest{Principal: rights.PrincipalProto(who)})
			return reply.GetFault(), err
		})
	if err != nil {
		return GossipKey{}, err
	}
	key := GossipKey{ID: reply.Keyring.GetPrimary(), Generation: reply.Keyring.GetGeneration(), Reached: reply.Reached, Missed: map[string]string{}}
	for _, m := range reply.Missed {
		key.Missed[m.Node] = m.Reason
	}
	return key, nil
}

// openKeyring reads the gossip keys, if gossip is encrypted.
func (n *Node) openKeyring() error {
	o := n.core.Options
	if first := o.Gossip.Key; first != nil {
		keys, superseded, err := gossip.OpenKeyring(o.DataDir, first)
		if err != nil {
			return raftstore.Advise(err)
		}
		if superseded {
			n.core.Log.Info("the gossip key was rotated: gossip.key_file is not used any more", "key", gossip.Describe(keys.Current()).Primary)
		}
		n.keyring = keys
	}
	return nil
}

// keyringState describes the node's gossip keys. It returns nil if gossip is not encrypted.
func (n *Node) keyringState() *clusterpb.KeyringState {
	if n.keyring == nil {
		return nil
	}
	return gossip.Describe(n.keyring.Current())
}

// rotateFor rotates the gossip key on the leader. Only one rotation runs at a time.
func (n *Node) rotateFor(ctx context.Context, who fsm.Principal) (*clusterpb.RotateKeyringReply, *failure.Error) {
	if err := n.rights.MayAdminister(who); err != nil {
		return nil, err
	}
	if n.keyring == nil {
		return nil, failure.Errorf(failure.GossipPlain, "Gossip of node %s is not encrypted, so it has no key to rotate.", n.core.Options.ID)
	}
	n.rotating.Lock()
	defer n.rotating.Unlock()
	// A deposed leader that hasn't noticed yet must not create a key.
	if err := n.core.Raft.VerifyLeader().Error(); err != nil {
		return nil, failure.FromRaft(err)
	}
	reply, fault := n.rotator().RotateGossipKey(ctx, who.Actor())
	return reply, rotationFault(fault)
}

// serveGetKeyring answers another node's call.
func (n *Node) serveGetKeyring(ctx context.Context, _ *clusterpb.GetKeyringRequest) (*clusterpb.GetKeyringReply, error) {
	if fault := n.keyringFault(ctx); fault != nil {
		return &clusterpb.GetKeyringReply{Fault: fault.Proto()}, nil
	}
	return &clusterpb.GetKeyringReply{Keyring: n.keyring.Current()}, nil
}

// servePutKeyring answers another node's call.
func (n *Node) servePutKeyring(ctx context.Context, request *clusterpb.PutKeyringRequest) (*clusterpb.PutKeyringReply, error) {
	fault := n.keyringFault(ctx)
	if fault == nil {
		caller, _ := transport.PeerNode(ctx)
		before := n.keyringState()
		done, err := n.keyring.Replace(request.Keyring, caller == n.core.Leader.ID())
		switch {
		case err != nil:
			fault = failure.Errorf(failure.RotationIncomplete, "%v.", err)
		case !done:
			fault = failure.Errorf(failure.RotationIncomplete, "Node %s has generation %d already; another rotation is going on.", n.core.Options.ID, before.Generation)
		case before.Primary != gossip.KeyID(request.Keyring.Primary):
			n.core.Log.Info("gossip key changed", "key", gossip.KeyID(request.Keyring.Primary), "generation", request.Keyring.Generation, "from", caller)
		}
	}
	return &clusterpb.PutKeyringReply{Fault: fault.Proto()}, nil
}

func (n *Node) keyringFault(ctx context.Context) *failure.Error {
	if fault := n.guard.MemberFault(ctx); fault != nil {
		return fault
	}
	if n.keyring == nil {
		return failure.Errorf(failure.GossipPlain, "Gossip of node %s is not encrypted.", n.core.Options.ID)
	}
	return nil
}
