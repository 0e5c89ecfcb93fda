package install

import (
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cluster"
	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/server"
	"github.com/licet/licet/config"
	"github.com/licet/licet/internal/health"
)

// revocation is one run of `licet cluster revoke-node`, which removes a stolen node and replaces the secrets that it
// knew. inspectCluster fills in the fields before anything is changed.
type revocation struct {
	*command.Session
	config config.Config
	api    *client.Client
	// revokedNode is the id of the node to revoke. It is empty with --no-member and --finish.
	revokedNode string
	// isStillMember is true if that node has not been removed from the cluster yet.
	isStillMember    bool
	remainingMembers []apiv1.Member
	trustedCAsByNode map[string][]byte

	// A revocation records its progress in the cluster by creating special API tokens, called markers. markers are
	// those of earlier runs, and lastMarker is the newest.
	markers    []apiv1.Token
	lastMarker apiv1.Token
	tokens     []apiv1.Token
	contracts  []apiv1.Contract
	// signingKeys are the signing keys that are not retired, the current one first.
	signingKeys               []string
	hasInstances, hasWebhooks bool
}

// oldSigningKeys returns the signing keys that were replaced, but are not retired yet.
func (r *revocation) oldSigningKeys() []string { return r.signingKeys[1:] }

// replacesCA reports whether this run replaces the cluster's CA. It does if the node has the CA's key, unless
// the operator replaces the files themselves (--keep-files).
func (r *revocation) replacesCA() bool {
	return r.config.TLS.CaKey != "" && !r.Bool("keep-files")
}

// connect creates a client for the local node, with the token and the CA that are in its files now.
func (r *revocation) connect() error {
	r.disconnect()
	local, err := server.LocalConnection(r.config)
	if err == nil {
		r.api, err = newLocalClient(r.Session, local, stepTimeout)
	}
	return err
}

func (r *revocation) disconnect() {
	if r.api != nil {
		r.api.Close()
	}
}

// inspectCluster reads the cluster's state, and checks that the revocation can succeed.
func (r *revocation) inspectCluster() (err error) {
	if r.config, err = server.LoadConfig(r.Session, r.String("config")); err != nil {
		return err
	}
	if r.revokedNode == r.config.Node.ID {
		return command.Failf(command.ExitRefused, "Run the command on another node.",
			"this machine is node %s itself. Nothing was changed.", r.revokedNode)
	}
	for _, step := range []func() error{r.connect, r.findMembers, r.probeMembers, r.loadAffectedObjects} {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// findMembers lists the remaining members. It rejects an unknown node name, because after a typo the stolen node
// would get the new secrets.
func (r *revocation) findMembers() error {
	answer, err := r.api.Members(r.Ctx())
	if err != nil {
		return err
	}
	r.remainingMembers = filter(answer.Value.Members, func(m apiv1.Member) bool { return m.ID != r.revokedNode })
	r.isStillMember = len(r.remainingMembers) < len(answer.Value.Members)
	// The local data directory remembers the former members, so a node that was already removed is known too.
	identity, err := cluster.DirectoryOf(r.config.Node.DataDir)
	if err != nil {
		return err
	}
	if r.revokedNode == "" || r.isStillMember || slices.Contains(identity.FormerMembers, r.revokedNode) {
		return nil
	}
	return command.Failf(command.ExitRefused,
		"Correct the name. If the machine is not one of these members, use --no-member instead of a name.",
		"node %s knows of no current or former member %s; the members are %s. Nothing was changed.", r.config.Node.ID,
		r.revokedNode, r.formatMembers())
}

// probeMembers verifies that each member can accept new secrets. A member that is down could not get them later,
// because it would be indistinguishable from the stolen machine.
func (r *revocation) probeMembers() error {
	r.trustedCAsByNode = map[string][]byte{}
	for _, m := range r.remainingMembers {
		// An empty request changes nothing, and only asks whether the member could replace its files.
		reply, err := r.sendSecrets(m, new(clusterpb.PutSecretsRequest))
		switch {
		case err != nil:
			return command.Failf(command.ExitRefused,
				"Start that member with this version of licet. "+
					"If you can't, run `licet cluster remove "+m.ID+"`, and let it join again afterwards.",
				"%v. Nothing was changed.", strings.TrimSuffix(err.Error(), "."))
		case r.Bool("keep-files"):
			// No files will be replaced, so the member only has to respond.
		case reply.Obstacle != "":
			return command.Failf(command.ExitRefused,
				"Fix this, or replace the files yourself and add --keep-files, as described in docs/stolen-node.md.",
				"member %s can't accept new secrets: %s. Nothing was changed.", m.ID, reply.Obstacle)
		case reply.HasAuthority != r.replacesCA():
			// The member has the CA key and this node lacks it, or the other way round.
			return command.Failf(command.ExitRefused,
				"Run `licet cluster convert` on the nodes that don't have the CA key.",
				"only one of %s and %s has the CA key. Nothing was changed.", r.config.Node.ID, m.ID)
		default:
			r.trustedCAsByNode[m.ID] = reply.Authorities
		}
	}
	return nil
}

// loadAffectedObjects reads what the revocation affects: tokens, contracts, signing keys, instances and webhooks.
func (r *revocation) loadAffectedObjects() (err error) {
	ctx := r.Ctx()
	if r.tokens, err = health.AllTokens(ctx, r.api.Tokens); err != nil {
		return err
	}
	if r.markers, err = health.RevocationMarkers(ctx, r.api); err != nil {
		return err
	}
	r.lastMarker = health.LastMarker(r.markers)
	contracts, err := command.FetchAllPages(func(after string) (*client.Answer[apiv1.ContractList], error) {
		return r.api.Contracts(ctx, client.ContractPage{After: after})
	}, func(l *apiv1.ContractList) string { return l.Next })
	if err != nil {
		return err
	}
	keys, err := r.api.SigningKeys(ctx)
	if err != nil {
		return err
	}
	for _, key := range keys.Value.Keys {
		if key.State != apiv1.SigningKeyStateRetired {
			r.signingKeys = append(r.signingKeys, key.ID)
		}
	}
	instances, err := r.api.Instances(ctx, client.InstancePage{Limit: 1})
	if err != nil {
		return err
	}
	webhooks, err := r.api.Webhooks(ctx)
	if err != nil {
		return err
	}
	r.contracts = contracts.Value.Contracts
	r.hasInstances = len(instances.Value.Instances) > 0
	r.hasWebhooks = len(webhooks.Value.Webhooks) > 0
	return nil
}

func filter[T any](list []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(list), func(x T) bool { return !keep(x) })
}
