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

// shutOut is one run of `licet cluster revoke-node`, with what it has found before it changes anything.
type shutOut struct {
	*command.Session
	config config.Config
	api    *client.Client
	// node is the one to revoke. It may be empty.
	node     string
	isMember bool
	// members are those that stay, and authorities is the tls.ca of each.
	members     []apiv1.Member
	authorities map[string][]byte

	// marks are the tokens that earlier runs have left, and last is the newest of them.
	marks     []apiv1.Token
	last      apiv1.Token
	tokens    []apiv1.Token
	contracts []apiv1.Contract
	// keys are the signing keys that are not retired, the current one first.
	keys                      []string
	hasInstances, hasWebhooks bool
}

func (x *shutOut) replacesAuthority() bool { return x.config.TLS.CaKey != "" && !x.Bool("keep-files") }

// connect reads the node's files anew.
func (x *shutOut) connect() error {
	x.disconnect()
	own, err := server.OwnConnection(x.config)
	if err == nil {
		x.api, err = ownClient(x.Session, own, stepTimeout)
	}
	return err
}

func (x *shutOut) disconnect() {
	if x.api != nil {
		x.api.Close()
	}
}

func (x *shutOut) survey() (err error) {
	if x.config, err = server.LoadConfig(x.Session, x.String("config")); err != nil {
		return err
	}
	if x.node == x.config.Node.ID {
		return command.Failf(command.ExitRefused, "Run the command on another node.",
			"this machine is node %s itself. Nothing was changed.", x.node)
	}
	for _, step := range []func() error{x.connect, x.findMembers, x.askMembers, x.readCluster} {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// findMembers refuses a mistyped name, because the stolen node would then get the new secrets.
func (x *shutOut) findMembers() error {
	a, err := x.api.Members(x.Ctx())
	if err != nil {
		return err
	}
	x.members = only(a.Value.Members, func(m apiv1.Member) bool { return m.ID != x.node })
	x.isMember = len(x.members) < len(a.Value.Members)
	is, err := cluster.DirectoryOf(x.config.Node.DataDir)
	if err != nil || x.node == "" || x.isMember || slices.Contains(is.Former, x.node) {
		return err
	}
	return command.Failf(command.ExitRefused,
		"Correct the name. If the machine is not one of these members, use --no-member instead of a name.",
		"node %s knows of no current or former member %s; the members are %s. Nothing was changed.", x.config.Node.ID,
		x.node, x.memberList())
}

// askMembers sees that each member can take new secrets. One that is down could not get them later, because
// nothing would tell it from the stolen machine.
func (x *shutOut) askMembers() error {
	x.authorities = map[string][]byte{}
	for _, m := range x.members {
		switch reply, err := x.put(m, new(clusterpb.PutSecretsRequest)); {
		case err != nil:
			return command.Failf(command.ExitRefused,
				"Start that member with this version of licet. "+
					"If you can't, run `licet cluster remove "+m.ID+"`, and let it join again afterwards.",
				"%v. Nothing was changed.", strings.TrimSuffix(err.Error(), "."))
		case x.Bool("keep-files"):
		case reply.Obstacle != "":
			return command.Failf(command.ExitRefused,
				"Fix this, or replace the files yourself and add --keep-files, as described in docs/stolen-node.md.",
				"member %s can't accept new secrets: %s. Nothing was changed.", m.ID, reply.Obstacle)
		case reply.HasAuthority != x.replacesAuthority():
			return command.Failf(command.ExitRefused,
				"Run `licet cluster convert` on the nodes that don't have the CA key.",
				"only one of %s and %s has the CA key. Nothing was changed.", x.config.Node.ID, m.ID)
		default:
			x.authorities[m.ID] = reply.Authorities
		}
	}
	return nil
}

func (x *shutOut) readCluster() (err error) {
	ctx := x.Ctx()
	if x.tokens, err = health.AllTokens(ctx, x.api.Tokens); err != nil {
		return err
	}
	if x.marks, err = health.RevocationMarkers(ctx, x.api); err != nil {
		return err
	}
	x.last = health.LastMarker(x.marks)
	contracts, err := command.Pages(func(after string) (*client.Answer[apiv1.ContractList], error) {
		return x.api.Contracts(ctx, client.ContractPage{After: after})
	}, func(l *apiv1.ContractList) string { return l.Next })
	if err != nil {
		return err
	}
	keys, err := x.api.SigningKeys(ctx)
	if err != nil {
		return err
	}
	for _, key := range keys.Value.Keys {
		if key.State != apiv1.SigningKeyStateRetired {
			x.keys = append(x.keys, key.ID)
		}
	}
	instances, err := x.api.Instances(ctx, client.InstancePage{Limit: 1})
	if err != nil {
		return err
	}
	webhooks, err := x.api.Webhooks(ctx)
	if err != nil {
		return err
	}
	x.contracts = contracts.Value.Contracts
	x.hasInstances = len(instances.Value.Instances) > 0
	x.hasWebhooks = len(webhooks.Value.Webhooks) > 0
	return nil
}

func only[T any](list []T, keeps func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(list), func(x T) bool { return !keeps(x) })
}
