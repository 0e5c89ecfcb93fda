package cluster

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"encoding/hex"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/rights"
	"github.com/licet/licet/cluster/internal/signingkey"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/pace"
)

// SigningKeyRotation is the result of rotating the cluster's signing key.
type SigningKeyRotation struct {
	// ID is the id of the new key.
	ID string
	// Reached lists the members that have the private key. Missed maps those that didn't answer to
	// the reason. They get the key over the node port when they are back.
	Reached []string
	Missed  map[string]string
}

// RotateSigningKey asks the leader to switch the cluster to a new signing key. Existing signatures
// stay valid. The leader checks the principal's rights. If a rotation is interrupted, simply start
// another.
//
// Errors are *Error. RotationIncomplete means that a reachable member couldn't store the key, and
// SigningKeyLimitReached that there are too many keys. In both cases the old key stays current, and
// a retry is safe. RotateSigningKey is safe for concurrent use.
func (n *Node) RotateSigningKey(ctx context.Context, p fsm.Principal, requestID string) (SigningKeyRotation, error) {
	var reply *clusterpb.RotateSigningKeyReply
	err := n.core.OnLeader(ctx,
		func() *failure.Error {
			var fault *failure.Error
			reply, fault = n.rotateSigningHere(ctx, p, requestID)
			return fault
		},
		func(ctx context.Context, leader clusterpb.NodeClient) (*clusterpb.Fault, error) {
			var err error
			reply, err = leader.RotateSigningKey(ctx, &clusterpb.RotateSigningKeyRequest{Principal: rights.PrincipalProto(p), RequestId: requestID})
			return reply.GetFault(), err
		})
	if err != nil {
		return SigningKeyRotation{}, err
	}
	r := SigningKeyRotation{ID: reply.Key, Reached: reply.Reached, Missed: map[string]string{}}
	for _, m := range reply.Missed {
		r.Missed[m.Node] = m.Reason
	}
	return r, nil
}

// SigningKeyHolder lists the private signing keys that one member has.
type SigningKeyHolder struct {
	ID string
	// Answered is false if the member didn't answer. Keys is then unset.
	Answered bool
	// Keys holds the key ids.
	Keys []string
}

// SigningKeyHolders asks all members which private signing keys they have, and sorts them by member
// id. Errors are *Error. It is safe for concurrent use.
func (n *Node) SigningKeyHolders(ctx context.Context) ([]SigningKeyHolder, error) {
	if !n.core.Formed() {
		return nil, failure.Errorf(failure.NotReady, "Node %s does not belong to a cluster yet.", n.core.Options.ID)
	}
	answers := n.core.ProbeMembers(ctx, 0)
	var list []SigningKeyHolder
	for _, m := range n.core.Members() {
		holder := SigningKeyHolder{ID: string(m.ID)}
		if a, ok := answers[string(m.Address)]; ok {
			holder.Answered, holder.Keys = true, a.Reply.SigningKeys
		}
		if holder.ID == n.core.Options.ID {
			holder.Answered, holder.Keys = true, n.core.Identity.SigningKeys().IDs()
		}
		list = append(list, holder)
	}
	slices.SortFunc(list, func(a, b SigningKeyHolder) int { return strings.Compare(a.ID, b.ID) })
	return list, nil
}

// rotateSigningHere rotates the signing key on the leader, one rotation at a time. The members save
// the private key before the public key goes into the state. If the leader dies in between, that
// key is never used, and the next rotation creates another.
func (n *Node) rotateSigningHere(ctx context.Context, who fsm.Principal, requestID string) (*clusterpb.RotateSigningKeyReply, *failure.Error) {
	n.rotating.Lock()
	defer n.rotating.Unlock()
	term := n.core.LeadsTerm.Load()
	if term == 0 {
		return nil, failure.Errorf(failure.NotLeader, "Node %s does not lead.", n.core.Options.ID)
	}
	// A deposed leader that hasn't noticed yet must not distribute keys.
	if err := n.core.Raft.VerifyLeader().Error(); err != nil {
		return nil, failure.FromRaft(err)
	}
	_, key, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return nil, failure.Errorf(failure.StorageFailed, "No key could be made: %v.", err)
	}
	command, fault := n.signingKeyCommand(key, who, requestID)
	if fault != nil {
		return nil, fault
	}
	reached, missed, fault := n.shareSigningKey(ctx, key)
	if fault != nil {
		n.core.Log.Warn("rotation of the signing key stopped", "key", signed.KeyID(signingkey.PublicOf(key)), "reason", fault)
		return nil, fault
	}
	done, fault := n.writer.Commit(term, []*fsmpb.Command{command}, nil)
	if fault != nil {
		return nil, fault
	}
	if r := done.Outcomes[0].Refusal; r != nil {
		return nil, refusedHere(r)
	}
	reply := &clusterpb.RotateSigningKeyReply{Key: signed.KeyID(signingkey.PublicOf(key)), Reached: reached, Missed: missed}
	n.core.Log.Info("signing key rotated", "key", reply.Key, "nodes", reached, "missed", len(missed), "by", who.Actor())
	return reply, nil
}

// signingKeyCommand builds the command that adds a signing key. It checks the feature gate and the
// caller's rights, and does a dry run.
func (n *Node) signingKeyCommand(key ed25519.PrivateKey, who fsm.Principal, requestID string) (*fsmpb.Command, *failure.Error) {
	add := &fsmpb.AddSigningKey{Key: signingkey.PublicOf(key)}
	body := &fsmpb.Body{Kind: &fsmpb.Body_AddSigningKey{AddSigningKey: add}}
	if current := n.heldSigningKey(n.core.View()); current != nil {
		var err error
		if add.Successor, err = (&signed.Successor{Key: hex.EncodeToString(add.Key)}).Sign(current); err != nil {
			return nil, failure.Errorf(failure.StorageFailed, "%v.", err)
		}
		if n.upgrade.Gate().Refuse(body) != nil {
			// Older versions can't read the successor statement. They don't need it, because they
			// have no cluster-bound contracts.
			add.Successor = ""
		}
	}
	if fault := n.upgrade.Gate().Refuse(body); fault != nil {
		return nil, fault
	}
	command, err := fsm.NewCommand(who.Actor(), requestID, body)
	if err != nil {
		return nil, failure.Errorf(failure.Unsupported, "%v", err)
	}
	if fault := n.writer.Judge(who, command); fault != nil {
		return nil, fault
	}
	o, err := n.core.View().DryRun(command, n.core.Clock.Wall().UnixMilli())
	if err != nil {
		return nil, failure.Errorf(failure.Unsupported, "%v", err)
	}
	if o.Refusal != nil {
		return nil, refusedHere(o.Refusal)
	}
	return command, nil
}

// refusedHere converts the state machine's refusal of a new signing key to an *Error.
func refusedHere(r *fsmpb.Refusal) *failure.Error {
	if fsm.Code(r.Code) == fsm.SigningKeyLimitReached {
		return failure.Errorf(failure.SigningKeyLimitReached, "%s", fsm.Detail(r))
	}
	return failure.Errorf(failure.RotationIncomplete, "The signing key was not rotated: %s", fsm.Detail(r))
}

// forgetEvery is how often a node checks for obsolete private keys.
const forgetEvery = time.Second

// watchSigningKeys deletes the private keys that the cluster no longer signs with.
func (n *Node) watchSigningKeys() {
	for pace.Beat(n.core.Ctx, forgetEvery) {
		forgotten, err := n.core.Identity.ForgetFormerKeys(n.core.View())
		if err != nil {
			n.core.FailToWrite(err)
			return
		}
		if len(forgotten) > 0 {
			n.core.Log.Info("former signing keys forgotten", "keys", forgotten)
		}
	}
}

// serveGetSigningKey answers another node's call.
func (n *Node) serveGetSigningKey(ctx context.Context, request *clusterpb.GetSigningKeyRequest) (*clusterpb.GetSigningKeyReply, error) {
	if fault := n.guard.MemberFault(ctx); fault != nil {
		return &clusterpb.GetSigningKeyReply{Fault: fault.Proto()}, nil
	}
	for _, key := range n.core.Identity.SigningKeys().Private {
		if signed.KeyID(signingkey.PublicOf(key)) == request.Key {
			text, err := signed.EncodePrivateKey(key)
			return &clusterpb.GetSigningKeyReply{SigningKey: text}, err
		}
	}
	fault := failure.Errorf(failure.NotReady, "Node %s does not have signing key %.40q.", n.core.Options.ID, request.Key)
	return &clusterpb.GetSigningKeyReply{Fault: fault.Proto()}, nil
}

// servePutSigningKey answers another node's call.
func (n *Node) servePutSigningKey(ctx context.Context, request *clusterpb.PutSigningKeyRequest) (*clusterpb.PutSigningKeyReply, error) {
	fault := n.guard.MemberFault(ctx)
	if fault == nil {
		key, err := signed.ParsePrivateKey(request.SigningKey)
		if err == nil {
			err = n.core.Identity.KeepSigningKey(key, n.core.View())
		}
		if err != nil {
			fault = failure.Errorf(failure.RotationIncomplete, "%v.", err)
		}
	}
	return &clusterpb.PutSigningKeyReply{Fault: fault.Proto()}, nil
}
