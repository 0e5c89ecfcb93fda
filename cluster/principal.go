package cluster

import (
	"context"
	"strconv"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/names"
)

// formerOperator is the only actor in old versions, which forward commands without a principal.
const formerOperator = "operator"

func principalProto(p fsm.Principal) *clusterpb.Principal {
	return &clusterpb.Principal{Kind: string(p.Kind), Id: p.ID, Role: string(p.Role), Scope: p.Scope.Proto()}
}

// sentBy returns the principal that another node authenticated. Old versions send none, and only
// know formerOperator. Any other actor without a principal gets no rights.
func sentBy(actor string, p *clusterpb.Principal) fsm.Principal {
	if p == nil {
		if actor != formerOperator {
			return fsm.Principal{}
		}
		return fsm.Principal{Kind: fsm.ByFile, ID: formerOperator, Role: fsm.Root}
	}
	return principalFrom(p)
}

// principalFrom is the reverse of principalProto. For nil it returns a principal without rights.
func principalFrom(p *clusterpb.Principal) fsm.Principal {
	return fsm.Principal{Kind: fsm.Proof(p.GetKind()), ID: p.GetId(), Role: fsm.Role(p.GetRole()), Scope: fsm.ScopeFromProto(p.GetScope())}
}

// verifiedPrincipal is the leader's own check of a principal that this or another node
// authenticated. For an API token, it takes the role and scope from the leader's state and ignores
// the sender's. It refuses revoked or expired tokens, and unknown kinds of authentication.
func (n *Node) verifiedPrincipal(who fsm.Principal) (fsm.Principal, *failure.Error) {
	switch who.Kind {
	case fsm.ByProcess, fsm.ByFile:
		return who, nil
	case fsm.ByToken:
		if who.Role == fsm.Root {
			return who, forbiddenTo(who, "no token has that role")
		}
		id, err := strconv.ParseUint(who.ID, 10, 64)
		token := n.core.View().Token(id)
		if err != nil || token == nil || token.Expired(n.timekeeper.Wall().UnixMilli()) {
			return who, forbiddenTo(who, "its token was revoked, or has ended")
		}
		return token.Principal(), nil
	case fsm.ByLicenseKey:
		return fsm.LicenseeOf(who.Scope.Instance), nil
	case fsm.ByCertificate, fsm.ByIssuer:
		if err := who.Check(); err != nil {
			return who, forbiddenTo(who, err.Error())
		}
		return who, nil
	}
	return who, forbiddenTo(who, "this node can't verify the caller")
}

// mayAdminister authorises the operations that are not commands: changes of members, leadership and
// gossip keys. It fails if this node is not the leader.
func (n *Node) mayAdminister(who fsm.Principal) *failure.Error {
	if n.core.Raft.State() != raft.Leader {
		return failure.Errorf(failure.NotLeader, "Node %s does not lead.", n.core.Options.ID)
	}
	is, fault := n.verifiedPrincipal(who)
	if fault == nil && !is.Role.Has(fsm.MayAdminister) {
		fault = forbiddenTo(is, "it lacks the right "+string(fsm.MayAdminister))
	}
	if fault != nil && n.core.LeadsTerm.Load() == 0 {
		// A new leader may not have applied the caller's token yet, so let the caller retry.
		return failure.Errorf(failure.NotLeader, "Node %s does not lead yet.", n.core.Options.ID)
	}
	return fault
}

// judge checks on the leader that a principal may run a command. The leader's state is
// final here, so unknown objects are treated as missing. The command's actor must match the
// principal, except for the nodes' own commands.
func (n *Node) judge(who fsm.Principal, command *fsmpb.Command) *failure.Error {
	if who.Kind == fsm.ByProcess {
		return nil
	}
	if command.GetActor() != who.Actor() {
		return forbiddenTo(who, "the command names another caller")
	}
	who, fault := n.verifiedPrincipal(who)
	if fault != nil {
		return fault
	}
	if who.Role == fsm.Root {
		return nil
	}
	body, fault := n.decodeCommand(command)
	if fault != nil {
		return fault
	}
	if who.Scope.User != "" {
		who.Users = names.Spellings(who.Scope.User)
	}
	if verdict, reason := n.core.View().Judge(who, body); verdict != fsm.Granted {
		return forbiddenTo(who, reason)
	}
	return nil
}

func forbiddenTo(p fsm.Principal, reason string) *failure.Error {
	if p.Role == "" {
		return failure.Errorf(failure.Forbidden, "The caller may not do this (%s).", reason)
	}
	return failure.Errorf(failure.Forbidden, "The role %s may not do this (%s).", p.Role, reason)
}

// Note proposes a command on the node's own behalf. Errors are *Error. It is safe for concurrent
// use.
func (n *Node) Note(ctx context.Context, body *fsmpb.Body) error {
	c, err := fsm.NewCommand("", "", body)
	if err == nil {
		_, err = n.Propose(ctx, c)
	}
	return err
}

// TokenSecret derives the secret for the API token that a request creates. As with a lease's
// handle, a retry through any node gets the same secret (rule E1), and it is never stored.
func (n *Node) TokenSecret(actor, requestID string) ([]byte, error) {
	secret, ok := n.core.Identity.SigningKeys().TokenSecret(actor, requestID)
	if !ok {
		return nil, n.keyless()
	}
	return secret, nil
}

// SessionKey returns the key that encrypts the console's cookies. It is the same on every node. It
// can't equal a token's secret, because actor names contain no spaces.
func (n *Node) SessionKey() ([]byte, error) { return n.TokenSecret("console sessions", "v1") }
