package keys

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/transport"
)

// ServePutSecrets replaces this node's secret files and derivation keys with those that a member sends, as `licet
// cluster revoke-node` does after a node was stolen. The reply lists the CAs that this node trusts, and any
// obstacle to replacing its secrets. An empty request changes nothing.
func (ks *Keys) ServePutSecrets(
	ctx context.Context, request *clusterpb.PutSecretsRequest,
) (*clusterpb.PutSecretsReply, error) {
	if fault := ks.guard.CheckCallerIsMember(ctx); fault != nil {
		return nil, fault
	}
	files := ks.core.Options.SecretFiles
	if files == nil {
		return nil, errors.New("the node has no secret files")
	}
	caller, _ := transport.CallerNodeID(ctx)
	if len(request.Files) > 0 {
		if err := files.Replace(request.Files); err != nil {
			return nil, err
		}
		ks.core.Log.Warn("secrets replaced", "settings", slices.Sorted(maps.Keys(request.Files)), "from", caller)
	}
	if len(request.HandleKey)+len(request.TokenKey) > 0 {
		if err := ks.core.Identity.SaveDerivationKeys(request.HandleKey, request.TokenKey); err != nil {
			return nil, err
		}
		ks.core.Log.Warn("derivation keys replaced",
			"for_handles", len(request.HandleKey) > 0, "for_tokens", len(request.TokenKey) > 0, "from", caller)
	}
	authorities, obstacle := files.Describe()
	reply := &clusterpb.PutSecretsReply{
		Authorities:  authorities,
		HasAuthority: ks.core.Options.Certificates.AuthorityKey() != nil,
	}
	if obstacle != nil {
		reply.Obstacle = obstacle.Error()
	}
	return reply, nil
}
