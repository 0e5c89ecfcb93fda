package server

import (
	"context"

	"github.com/licet/licet/fsm/roles"
)

// RemoveMember implements api.Node.
func (n Node) RemoveMember(ctx context.Context, id string, who roles.Principal) error {
	return n.Node.Remove(ctx, id, who)
}

// ReplaceMember implements api.Node.
func (n Node) ReplaceMember(ctx context.Context, id string, who roles.Principal) error {
	return n.Node.Replace(ctx, id, who)
}

// TransferLeadership implements api.Node.
func (n Node) TransferLeadership(ctx context.Context, to string, who roles.Principal) error {
	return n.Node.Transfer(ctx, to, who)
}
