package cluster

import (
	"context"

	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/rights"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/names"
)

// judge checks on the leader that a principal may run a command. The leader's state is
// final here, so unknown objects are treated as missing. The command's actor must match the
// principal, except for the nodes' own commands.
func (n *Node) judge(who fsm.Principal, command *fsmpb.Command) *failure.Error {
	if who.Kind == fsm.ByProcess {
		return nil
	}
	if command.GetActor() != who.Actor() {
		return rights.ForbiddenTo(who, "the command names another caller")
	}
	who, fault := n.rights.VerifiedPrincipal(who)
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
		return rights.ForbiddenTo(who, reason)
	}
	return nil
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
