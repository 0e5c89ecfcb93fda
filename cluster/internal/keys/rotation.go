package keys

import (
	"bytes"
	"cmp"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"encoding/hex"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/gossip"
	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/cluster/internal/raftstore"
	"github.com/licet/licet/cluster/internal/rights"
	"github.com/licet/licet/cluster/internal/signingkey"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/backup"
	"github.com/licet/licet/internal/system/pace"
	"github.com/licet/licet/transport"
)

// SyncKeys brings the keys of all members up to date, unless a rotation is under way.
func (ks *Keys) SyncKeys(ctx context.Context, answers map[string]peers.ProbeResult) {
	if !ks.rotationMu.TryLock() {
		return
	}
	defer ks.rotationMu.Unlock()
	ks.syncGossipKey(ctx, answers)
	ks.syncSigningKey(ctx, answers)
}

// ImportBackupKey distributes the backup's private key to the members, so that the cluster can sign
// with it. It returns nil if the backup has no key, or if the cluster already knows that key.
func (ks *Keys) ImportBackupKey(
	ctx context.Context, b *backup.Backup, view *fsm.View,
) (ed25519.PublicKey, *failure.Error) {
	if b.SigningKey == nil {
		return nil, nil
	}
	public := signingkey.PublicOf(b.SigningKey)
	ks.rotationMu.Lock()
	defer ks.rotationMu.Unlock()
	for i, known := range slices.Concat(view.SigningKeys(), view.RetiredKeys()) {
		if !public.Equal(known) {
			continue
		}
		// A cluster that was created from the recovery file has its current signing key, but not always its token key.
		if i == 0 && len(b.TokenKey) > 0 && !bytes.Equal(b.TokenKey, ks.core.Identity.SigningKeys().TokenKey()) {
			return nil, ks.shareTokenKey(ctx, b)
		}
		return nil, nil
	}

	_, missed, fault := ks.ShareSigningKey(ctx, b.SigningKey)
	switch {
	case fault != nil || len(b.TokenKey) == 0:
		return public, fault
	case len(missed) > 0: // nothing would send them the token key later
		return nil, failure.Errorf(failure.RotationIncomplete,
			"Nothing was restored: node %s is unreachable. Start or remove it first.", missed[0].Node)
	}
	return public, ks.shareTokenKey(ctx, b)
}

// shareTokenKey makes all members derive secrets as the lost cluster did, so that a repeated sale gives the buyer's key
// again (rule M13).
func (ks *Keys) shareTokenKey(ctx context.Context, b *backup.Backup) *failure.Error {
	text, err := signed.EncodePrivateKey(b.SigningKey)
	request := &clusterpb.PutSigningKeyRequest{SigningKey: text, TokenKey: b.TokenKey}
	put := func(ctx context.Context, node clusterpb.NodeClient) (struct{}, error) {
		reply, err := node.PutSigningKey(ctx, request)
		return struct{}{}, callError(reply.GetFault(), err)
	}
	for _, result := range callMembers(ctx, ks, put) {
		err = cmp.Or(err, result.err)
	}
	if err == nil { // this node comes last, so that a retry sees what is left to do
		err = ks.core.Identity.SaveDerivationKeys(nil, b.TokenKey)
	}
	if err != nil {
		return failure.Errorf(failure.RotationIncomplete,
			"Nothing was restored: a node failed to store the recovery file's keys: %v.", err)
	}
	return nil
}

// A rotation of the gossip key has three steps, so that nodes can read each other's gossip throughout: all nodes accept
// the new key, then encrypt with it, and then drop the old key. A node's keyring has the keys that it accepts.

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

// GossipKeys asks all members which gossip keys they have.
func (ks *Keys) GossipKeys(ctx context.Context) ([]MemberKeys, error) {
	if fault := ks.core.CheckHasCluster(); fault != nil {
		return nil, fault
	}
	own := ks.KeyringState()
	answers := ks.core.ProbeMembers(ctx)
	var list []MemberKeys
	for _, m := range ks.core.Members() {
		probe, answered := answers[string(m.Address)]
		state := probe.Reply.GetKeyring()
		if string(m.ID) == ks.core.Options.ID {
			answered = true
			state = own
		}
		list = append(list, MemberKeys{
			ID:         string(m.ID),
			Answered:   answered,
			Key:        state.GetPrimary(),
			Other:      state.GetOther(),
			Generation: state.GetGeneration(),
		})
	}
	slices.SortFunc(list, func(a, b MemberKeys) int { return strings.Compare(a.ID, b.ID) })
	return list, nil
}

// MemberKeys holds the ids of one member's gossip keys.
type MemberKeys struct {
	ID string
	// Answered is false if the member didn't answer. The fields below are then unset.
	Answered bool
	// Key is the key that encrypts, or empty if gossip is not encrypted. Other is a second accepted key, if any.
	Key, Other string
	Generation uint64
}

// RotateGossipKey asks the leader to switch all members to a new gossip key and drop the old one. An interrupted
// rotation is resumed with the key that it had created. The leader checks the caller's rights and logs who asked.
//
// RotationIncomplete means that a reachable member couldn't take a step. Gossip keeps working, and a retry is safe.
func (ks *Keys) RotateGossipKey(ctx context.Context, principal roles.Principal) (GossipKey, error) {
	var reply *clusterpb.RotateKeyringReply
	rotateHere := func() (fault *failure.Error) {
		reply, fault = ks.RotateGossipKeyAsLeader(ctx, principal)
		return fault
	}
	forwardToLeader := func(ctx context.Context, leader clusterpb.NodeClient) (_ *clusterpb.Fault, err error) {
		request := &clusterpb.RotateKeyringRequest{Principal: rights.PrincipalProto(principal)}
		reply, err = leader.RotateKeyring(ctx, request)
		return reply.GetFault(), err
	}
	if err := ks.core.RunOnLeader(ctx, rotateHere, forwardToLeader); err != nil {
		return GossipKey{}, err
	}
	return GossipKey{
		ID:         reply.Keyring.GetPrimary(),
		Generation: reply.Keyring.GetGeneration(),
		Reached:    reply.Reached,
		Missed:     reasonsByNode(reply.Missed),
	}, nil
}

func reasonsByNode(missed []*clusterpb.MissedNode) map[string]string {
	reasons := map[string]string{}
	for _, m := range missed {
		reasons[m.Node] = m.Reason
	}
	return reasons
}

// OpenKeyring reads the gossip keys, if gossip is encrypted.
func (ks *Keys) OpenKeyring() error {
	o := ks.core.Options
	if o.Gossip.Key == nil {
		return nil
	}
	keys, superseded, err := gossip.OpenKeyring(o.DataDir, o.Gossip.Key)
	if err != nil {
		return raftstore.WithAdvice(err)
	}
	if superseded {
		ks.core.Log.Info("gossip.key_file is no longer used, because the gossip key was rotated",
			"key", gossip.DescribeKeyring(keys.Current()).Primary)
	}
	ks.Keyring = keys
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
	if err := ks.core.Barrier(); err != nil {
		return nil, failure.FromRaft(err)
	}
	return ks.rotateKeyring(ctx, principal.Actor())
}

// ServeGetKeyring returns this node's gossip keys to another member.
func (ks *Keys) ServeGetKeyring(ctx context.Context) *clusterpb.GetKeyringReply {
	if fault := ks.checkKeyringAccess(ctx); fault != nil {
		return &clusterpb.GetKeyringReply{Fault: fault.Proto()}
	}
	return &clusterpb.GetKeyringReply{Keyring: ks.Keyring.Current()}
}

// ServePutKeyring installs the gossip keys that another member sends, unless this node has newer ones.
func (ks *Keys) ServePutKeyring(ctx context.Context, request *clusterpb.PutKeyringRequest) *failure.Error {
	if fault := ks.checkKeyringAccess(ctx); fault != nil {
		return fault
	}
	caller, _ := transport.CallerNodeID(ctx)
	before := ks.KeyringState()
	accepted, err := ks.Keyring.Replace(request.Keyring, caller == ks.core.Leader.ID())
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

// SigningKeyRotation is the result of rotating the cluster's signing key.
type SigningKeyRotation struct {
	// ID is the id of the new key.
	ID string
	// Reached lists the members that have the private key. Missed maps those that didn't answer to
	// the reason. They get the key over the node port when they are back.
	Reached []string
	Missed  map[string]string
}

// RotateSigningKey asks the leader to switch the cluster to a new signing key. Existing signatures stay valid. The
// leader checks the principal's rights. If a rotation is interrupted, simply start another.
//
// RotationIncomplete means that a reachable member couldn't store the key, and SigningKeyLimitReached that there are
// too many keys. In both cases the old key stays current, and a retry is safe.
func (ks *Keys) RotateSigningKey(ctx context.Context, p roles.Principal, requestID string) (SigningKeyRotation, error) {
	var reply *clusterpb.RotateSigningKeyReply
	rotateHere := func() (fault *failure.Error) {
		reply, fault = ks.RotateSigningKeyAsLeader(ctx, p, requestID)
		return fault
	}
	askLeader := func(ctx context.Context, leader clusterpb.NodeClient) (_ *clusterpb.Fault, err error) {
		request := &clusterpb.RotateSigningKeyRequest{Principal: rights.PrincipalProto(p), RequestId: requestID}
		reply, err = leader.RotateSigningKey(ctx, request)
		return reply.GetFault(), err
	}
	if err := ks.core.RunOnLeader(ctx, rotateHere, askLeader); err != nil {
		return SigningKeyRotation{}, err
	}
	return SigningKeyRotation{ID: reply.Key, Reached: reply.Reached, Missed: reasonsByNode(reply.Missed)}, nil
}

// SigningKeyHolder lists the private signing keys that one member has.
type SigningKeyHolder struct {
	ID string
	// Answered is false if the member didn't answer. Keys is then unset.
	Answered bool
	// Keys holds the key ids.
	Keys []string
}

// SigningKeyHolders asks all members which private signing keys they have, and sorts them by member id.
func (ks *Keys) SigningKeyHolders(ctx context.Context) ([]SigningKeyHolder, error) {
	if fault := ks.core.CheckHasCluster(); fault != nil {
		return nil, fault
	}
	answers := ks.core.ProbeMembers(ctx)
	var list []SigningKeyHolder
	for _, m := range ks.core.Members() {
		probe, answered := answers[string(m.Address)]
		holder := SigningKeyHolder{ID: string(m.ID), Answered: answered, Keys: probe.Reply.GetSigningKeys()}
		if holder.ID == ks.core.Options.ID {
			holder.Answered = true
			holder.Keys = ks.core.Identity.SigningKeys().IDs()
		}
		list = append(list, holder)
	}
	slices.SortFunc(list, func(a, b SigningKeyHolder) int { return strings.Compare(a.ID, b.ID) })
	return list, nil
}

// RotateSigningKeyAsLeader rotates the signing key on the leader, one rotation at a time. The members save
// the private key before the public key goes into the state. If the leader dies in between, that
// key is never used, and the next rotation creates another.
func (ks *Keys) RotateSigningKeyAsLeader(
	ctx context.Context, principal roles.Principal, requestID string,
) (*clusterpb.RotateSigningKeyReply, *failure.Error) {
	ks.rotationMu.Lock()
	defer ks.rotationMu.Unlock()
	term := ks.core.LeaderTerm.Load()
	if term == 0 {
		return nil, ks.core.NotLeaderError()
	}
	// A deposed leader that hasn't noticed yet must not distribute keys.
	if err := ks.core.Barrier(); err != nil {
		return nil, failure.FromRaft(err)
	}
	_, key, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return nil, failure.Errorf(failure.StorageFailed, "Failed to generate a key: %v.", err)
	}
	command, fault := ks.signingKeyCommand(key, principal, requestID)
	if fault != nil {
		return nil, fault
	}
	id := signed.KeyID(signingkey.PublicOf(key))
	reached, missed, fault := ks.ShareSigningKey(ctx, key)
	if fault != nil {
		ks.core.Log.Warn("rotation of the signing key stopped", "key", id, "reason", fault)
		return nil, fault
	}
	committed, fault := ks.writer.Commit(term, []*fsmpb.Command{command}, nil)
	if fault != nil {
		return nil, fault
	}
	if r := committed.Outcomes[0].Refusal; r != nil {
		return nil, rejectedKeyError(r)
	}
	ks.core.Log.Info("signing key rotated", "key", id, "nodes", reached, "missed", len(missed), "by", principal.Actor())
	return &clusterpb.RotateSigningKeyReply{Key: id, Reached: reached, Missed: missed}, nil
}

// addSigningKeyBody builds the body of the command that adds a signing key. If possible, it includes a key rotation
// record (Successor), in which the current key signs the new one. Contracts that are bound to the current key need it.
func (ks *Keys) addSigningKeyBody(key ed25519.PrivateKey) (*fsmpb.Body, *failure.Error) {
	add := &fsmpb.AddSigningKey{Key: signingkey.PublicOf(key)}
	body := &fsmpb.Body{Kind: &fsmpb.Body_AddSigningKey{AddSigningKey: add}}
	current := ks.SigningKeyOrNil(ks.core.View())
	if current == nil {
		return body, nil
	}
	record := &signed.Successor{Key: hex.EncodeToString(add.Key)}
	var err error
	if add.Successor, err = record.Sign(current); err != nil {
		return nil, failure.Errorf(failure.StorageFailed, "%v.", err)
	}
	return body, nil
}

// signingKeyCommand builds the command that adds a signing key. It checks that all voters can read the command and
// that the caller may send it, and does a dry run. So no key is distributed for a command that is bound to fail.
func (ks *Keys) signingKeyCommand(
	key ed25519.PrivateKey, principal roles.Principal, requestID string,
) (*fsmpb.Command, *failure.Error) {
	body, fault := ks.addSigningKeyBody(key)
	if fault != nil {
		return nil, fault
	}
	if fault := ks.upgrade.Gate().Check(body); fault != nil {
		return nil, fault
	}
	command, err := fsm.NewCommand(principal.Actor(), requestID, body)
	if err != nil {
		return nil, failure.Errorf(failure.Unsupported, "%v", err)
	}
	if fault := ks.writer.Authorise(principal, command, body); fault != nil {
		return nil, fault
	}
	outcome, err := ks.core.View().DryRun(command, ks.core.Clock.Wall().UnixMilli())
	if err != nil {
		return nil, failure.Errorf(failure.Unsupported, "%v", err)
	}
	if outcome.Refusal != nil {
		return nil, rejectedKeyError(outcome.Refusal)
	}
	return command, nil
}

func rejectedKeyError(r *fsmpb.Refusal) *failure.Error {
	if refusals.Code(r.Code) == refusals.SigningKeyLimitReached {
		return failure.Errorf(failure.SigningKeyLimitReached, "%s", refusals.Detail(r))
	}
	return failure.Errorf(failure.RotationIncomplete, "The signing key was not rotated: %s", refusals.Detail(r))
}

// DeleteObsoleteKeysPeriodically deletes the private keys that the cluster no longer signs with.
func (ks *Keys) DeleteObsoleteKeysPeriodically() {
	for pace.SleepUntilBeat(ks.core.Ctx, time.Second) {
		deleted, err := ks.core.Identity.DeleteObsoleteKeys(ks.core.View())
		if err != nil {
			ks.core.FailAfterWriteError(err)
			return
		}
		if len(deleted) > 0 {
			ks.core.Log.Info("deleted previous signing keys", "keys", deleted)
		}
	}
}

// ServeGetSigningKey returns a private signing key to a member that lacks it.
func (ks *Keys) ServeGetSigningKey(
	ctx context.Context, request *clusterpb.GetSigningKeyRequest,
) (*clusterpb.GetSigningKeyReply, error) {
	if fault := ks.guard.CheckCallerIsMember(ctx); fault != nil {
		return &clusterpb.GetSigningKeyReply{Fault: fault.Proto()}, nil
	}
	for _, key := range ks.core.Identity.SigningKeys().Private {
		if signed.KeyID(signingkey.PublicOf(key)) == request.Key {
			text, err := signed.EncodePrivateKey(key)
			return &clusterpb.GetSigningKeyReply{SigningKey: text}, err
		}
	}
	fault := failure.Errorf(failure.NotReady, "Node %s does not have signing key %.40q.",
		ks.core.Options.ID, request.Key)
	return &clusterpb.GetSigningKeyReply{Fault: fault.Proto()}, nil
}

// ServePutSigningKey saves a private signing key that another member sends.
func (ks *Keys) ServePutSigningKey(ctx context.Context, request *clusterpb.PutSigningKeyRequest) *failure.Error {
	if fault := ks.guard.CheckCallerIsMember(ctx); fault != nil {
		return fault
	}
	key, err := signed.ParsePrivateKey(request.SigningKey)
	if err == nil {
		err = ks.core.Identity.SaveSigningKey(key, ks.core.View())
	}
	if err == nil && len(request.TokenKey) > 0 {
		err = ks.core.Identity.SaveDerivationKeys(nil, request.TokenKey)
	}
	if err != nil {
		return failure.Errorf(failure.RotationIncomplete, "%v.", err)
	}
	return nil
}
