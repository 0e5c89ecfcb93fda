package keys

import (
	"context"
	"slices"
	"strings"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/gossip"
	"github.com/licet/licet/cluster/internal/raftstore"
	"github.com/licet/licet/cluster/internal/rights"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/transport"
)

// Nodes discover each other by gossip, which they encrypt with a shared key. This file lists and rotates that key. A
// rotation has three steps, so that nodes can read each other's gossip throughout: all nodes accept the new key, then
// encrypt with it, and then drop the old key. A node's keyring has the keys that it currently accepts.

// GossipKey describes a gossip key without revealing it.
type GossipKey struct {
	// ID is a prefix of the key's hash.
	ID string
	// Generation increases by one with each of the three steps of a rotation.
	Generation uint64
	// Reached lists the members that have the key. Missed maps those that didn't answer to the
	// reason. They get the key over the node port when they are back.
	Reached []string
	Missed  map[string]string
}

// GossipKeys asks all members which gossip keys they have. Errors are *failure.Error. It is safe for
// concurrent use.
func (ks *Keys) GossipKeys(ctx context.Context) ([]MemberKeys, error) {
	if !ks.core.HasClusterData() {
		return nil, failure.Errorf(failure.NotReady, "Node %s does not belong to a cluster yet.", ks.core.Options.ID)
	}
	own := ks.KeyringState()
	answers := ks.core.ProbeMembers(ctx)
	var list []MemberKeys
	for _, m := range ks.core.Members() {
		keys := MemberKeys{ID: string(m.ID)}
		probe := answers[string(m.Address)]
		state := probe.Reply.GetKeyring()
		isSelf := string(m.ID) == ks.core.Options.ID
		if isSelf {
			state = own
		}
		keys.Answered = isSelf || probe.Reply != nil
		keys.Generation = state.GetGeneration()
		keys.Key = state.GetPrimary()
		keys.Other = state.GetOther()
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
// Errors are *failure.Error. RotationIncomplete means that a reachable member couldn't take a step. Gossip
// keeps working then, and a retry is safe. RotateGossipKey is safe for concurrent use.
func (ks *Keys) RotateGossipKey(ctx context.Context, principal roles.Principal) (GossipKey, error) {
	var reply *clusterpb.RotateKeyringReply
	rotateHere := func() *failure.Error {
		var fault *failure.Error
		reply, fault = ks.RotateGossipKeyAsLeader(ctx, principal)
		return fault
	}
	forwardToLeader := func(ctx context.Context, leader clusterpb.NodeClient) (*clusterpb.Fault, error) {
		request := &clusterpb.RotateKeyringRequest{Principal: rights.PrincipalProto(principal)}
		var err error
		reply, err = leader.RotateKeyring(ctx, request)
		return reply.GetFault(), err
	}
	if err := ks.core.RunOnLeader(ctx, rotateHere, forwardToLeader); err != nil {
		return GossipKey{}, err
	}
	key := GossipKey{
		ID:         reply.Keyring.GetPrimary(),
		Generation: reply.Keyring.GetGeneration(),
		Reached:    reply.Reached,
		Missed:     map[string]string{},
	}
	for _, m := range reply.Missed {
		key.Missed[m.Node] = m.Reason
	}
	return key, nil
}

// OpenKeyring reads the gossip keys, if gossip is encrypted.
func (ks *Keys) OpenKeyring() error {
	o := ks.core.Options
	if initialKey := o.Gossip.Key; initialKey != nil {
		keys, superseded, err := gossip.OpenKeyring(o.DataDir, initialKey)
		if err != nil {
			return raftstore.WithAdvice(err)
		}
		if superseded {
			ks.core.Log.Info("gossip.key_file is no longer used, because the gossip key was rotated",
				"key", gossip.DescribeKeyring(keys.Current()).Primary)
		}
		ks.Keyring = keys
	}
	return nil
}

// KeyringState describes the node's gossip keys. It returns nil if gossip is not encrypted.
func (ks *Keys) KeyringState() *clusterpb.KeyringState {
	if ks.Keyring == nil {
		return nil
	}
	return gossip.DescribeKeyring(ks.Keyring.Current())
}

// RotateGossipKeyAsLeader rotates the gossip key on the leader. Only one rotation runs at a time.
func (ks *Keys) RotateGossipKeyAsLeader(
	ctx context.Context, principal roles.Principal,
) (*clusterpb.RotateKeyringReply, *failure.Error) {
	if err := ks.rights.CheckMayAdminister(principal); err != nil {
		return nil, err
	}
	if ks.Keyring == nil {
		return nil, failure.Errorf(failure.GossipPlain,
			"Gossip is not encrypted on node %s, so there is no key to rotate.", ks.core.Options.ID)
	}
	ks.rotationMu.Lock()
	defer ks.rotationMu.Unlock()
	// A deposed leader that hasn't noticed yet must not create a key.
	if err := ks.core.Raft.VerifyLeader().Error(); err != nil {
		return nil, failure.FromRaft(err)
	}
	reply, fault := ks.rotator().RotateGossipKey(ctx, principal.Actor())
	return reply, rotationFault(fault)
}

// ServeGetKeyring returns this node's gossip keys to another member.
func (ks *Keys) ServeGetKeyring(
	ctx context.Context, _ *clusterpb.GetKeyringRequest,
) (*clusterpb.GetKeyringReply, error) {
	if fault := ks.checkKeyringAccess(ctx); fault != nil {
		return &clusterpb.GetKeyringReply{Fault: fault.Proto()}, nil
	}
	return &clusterpb.GetKeyringReply{Keyring: ks.Keyring.Current()}, nil
}

// ServePutKeyring installs the gossip keys that another member sends, unless this node has newer ones.
func (ks *Keys) ServePutKeyring(
	ctx context.Context, request *clusterpb.PutKeyringRequest,
) (*clusterpb.PutKeyringReply, error) {
	fault := ks.installSentKeyring(ctx, request)
	return &clusterpb.PutKeyringReply{Fault: fault.Proto()}, nil
}

func (ks *Keys) installSentKeyring(ctx context.Context, request *clusterpb.PutKeyringRequest) *failure.Error {
	if fault := ks.checkKeyringAccess(ctx); fault != nil {
		return fault
	}
	caller, _ := transport.CallerNodeID(ctx)
	before := ks.KeyringState()
	fromLeader := caller == ks.core.Leader.ID()
	accepted, err := ks.Keyring.Replace(request.Keyring, fromLeader)
	if err != nil {
		return failure.Errorf(failure.RotationIncomplete, "%v.", err)
	}
	if !accepted {
		return failure.Errorf(failure.RotationIncomplete,
			"Node %s already has key generation %d; another rotation is in progress.",
			ks.core.Options.ID, before.Generation)
	}
	if key := gossip.KeyID(request.Keyring.Primary); key != before.Primary {
		ks.core.Log.Info("gossip key changed", "key", key, "generation", request.Keyring.Generation, "from", caller)
	}
	return nil
}

func (ks *Keys) checkKeyringAccess(ctx context.Context) *failure.Error {
	if fault := ks.guard.CheckCallerIsMember(ctx); fault != nil {
		return fault
	}
	if ks.Keyring == nil {
		return failure.Errorf(failure.GossipPlain, "Gossip is not encrypted on node %s.", ks.core.Options.ID)
	}
	return nil
}
