package server

import (
	"context"
	"io"
	"maps"
	"slices"
	"time"

	"github.com/licet/licet/api"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cluster"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/audit/export"
)

// Node adapts a cluster.Node to the api.Node interface, so that neither package imports the other. Its methods
// convert the cluster's types to the API's.
type Node struct {
	*cluster.Node
	// OnLeave is called once the node has left its cluster.
	OnLeave func()
	// APICertificateNotAfter returns the expiry of the API's certificate, or zero for plain HTTP.
	APICertificateNotAfter func() time.Time
	// AuditCopiers has the exporters of the audit trail, by target name.
	AuditCopiers map[string]*export.Copier
	backups      *backupScheduler
}

var _ api.Node = Node{}

// Read implements api.Node.
func (n Node) Read(ctx context.Context, r api.ReadConsistency) (*fsm.View, time.Duration, error) {
	return n.Node.Read(ctx, cluster.Consistency(r))
}

// SignLicenseKey implements api.Node.
func (n Node) SignLicenseKey(_ context.Context, k *signed.LicenseKey) (string, error) {
	return n.Node.SignLicenseKey(k)
}

// SignBorrow implements api.Node.
func (n Node) SignBorrow(_ context.Context, b *signed.Borrow) (string, error) {
	return n.Node.SignBorrow(b)
}

// GossipKeys implements api.Node.
func (n Node) GossipKeys(ctx context.Context) (apiv1.GossipKeyList, error) {
	members, err := n.Node.GossipKeys(ctx)
	list := apiv1.GossipKeyList{Members: []apiv1.MemberGossipKey{}}
	for _, m := range members {
		list.Members = append(list.Members, apiv1.MemberGossipKey{
			ID:         m.ID,
			Answers:    m.Answered,
			Key:        m.Key,
			Other:      m.Other,
			Generation: m.Generation,
		})
	}
	return list, err
}

// RotateGossipKey implements api.Node.
func (n Node) RotateGossipKey(ctx context.Context, caller roles.Principal) (apiv1.GossipKeyRotation, error) {
	key, err := n.Node.RotateGossipKey(ctx, caller)
	return apiv1.GossipKeyRotation{
		Key:        key.ID,
		Generation: key.Generation,
		Reached:    key.Reached,
		Missed:     missedMembers(key.Missed),
	}, err
}

// SigningKeys implements api.Node.
func (n Node) SigningKeys(ctx context.Context) (apiv1.SigningKeyList, error) {
	v := n.View()
	list := apiv1.SigningKeyList{Keys: []apiv1.SigningKey{}, Members: []apiv1.SigningKeyHolder{}}
	for i, key := range v.SigningKeys() {
		state := apiv1.SigningKeyStateFormer
		if i == 0 {
			state = apiv1.SigningKeyStateCurrent
		}
		list.Keys = append(list.Keys, apiv1.SigningKey{ID: signed.KeyID(key), State: state})
	}
	for _, key := range v.RetiredKeys() {
		list.Keys = append(list.Keys, apiv1.SigningKey{ID: signed.KeyID(key), State: apiv1.SigningKeyStateRetired})
	}
	holders, err := n.SigningKeyHolders(ctx)
	for _, h := range holders {
		hasCurrentKey := len(list.Keys) > 0 && slices.Contains(h.Keys, list.Keys[0].ID)
		holder := apiv1.SigningKeyHolder{ID: h.ID, Answers: h.Answered, Current: hasCurrentKey}
		list.Members = append(list.Members, holder)
	}
	return list, err
}

// RotateSigningKey implements api.Node.
func (n Node) RotateSigningKey(
	ctx context.Context,
	caller roles.Principal,
	requestID string,
) (apiv1.SigningKeyRotation, error) {
	r, err := n.Node.RotateSigningKey(ctx, caller, requestID)
	return apiv1.SigningKeyRotation{Key: r.ID, Reached: r.Reached, Missed: missedMembers(r.Missed)}, err
}

// missedMembers lists members that did not answer, sorted by id.
func missedMembers(missed map[string]string) (list []apiv1.MissedMember) {
	for _, id := range slices.Sorted(maps.Keys(missed)) {
		list = append(list, apiv1.MissedMember{ID: id, Reason: missed[id]})
	}
	return list
}

// SignJoinToken implements api.Node.
func (n Node) SignJoinToken(_ context.Context, id string, ttl time.Duration) (string, time.Time, error) {
	return n.Node.SignJoinToken(id, ttl)
}

// Leave implements api.Node.
func (n Node) Leave(ctx context.Context, caller roles.Principal) error {
	err := n.Node.Leave(ctx, caller)
	if err == nil {
		n.OnLeave()
	}
	return err
}

// Restore implements api.Node.
func (n Node) Restore(
	ctx context.Context,
	backup io.Reader,
	into, from, actor, requestID string,
) (apiv1.Restored, error) {
	r, err := n.Node.Restore(
		ctx,
		backup,
		cluster.RestoreRequest{TargetCluster: into, SourceCluster: from, Actor: actor, RequestID: requestID},
	)
	if err != nil {
		return apiv1.Restored{}, err
	}
	return apiv1.Restored{
		Cluster: r.Cluster, Node: r.Node, Created: r.Created, Index: r.Index, Digest: r.Digest,
		NowIndex: r.View.Index(), NowDigest: r.View.Digest().String(),
	}, nil
}
