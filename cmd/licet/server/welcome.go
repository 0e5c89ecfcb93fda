package server

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/licet/licet/cluster"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/config"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/system/pace"
	"github.com/licet/licet/transport"
)

// joinTokenTTL is how long a machine has to start its node after `licet join`.
const joinTokenTTL = 24 * time.Hour

// Welcome is a node's response to `licet join`. It has the settings and secrets that the new node needs.
type Welcome struct {
	Cluster string `json:"cluster"`
	config.Shared
	// Peers are the members' node addresses.
	Peers     []string `json:"peers"`
	JoinToken string   `json:"join_token"`
}

// newJoinHandler returns the handler for machines that present an invitation at the node port. started is nil until
// this node runs.
func newJoinHandler(c config.Config, started *atomic.Pointer[cluster.Node]) transport.Welcome {
	var mu sync.Mutex
	return func(ctx context.Context, invitation, name string) (json.RawMessage, error) {
		node := started.Load()
		switch {
		case !command.IsNodeID(name):
			return nil, fmt.Errorf("%.80q is not a valid node id", name)
		case node == nil:
			return nil, errors.New("it is starting")
		}
		mu.Lock()
		defer mu.Unlock()
		var w Welcome
		fill := func() error { return w.fill(ctx, c, node, name) }
		if err := InvitationDirOf(c).redeem(invitation, name, fill); err != nil {
			return nil, err
		}
		return json.Marshal(w)
	}
}

// fill builds the response for a new node with the given name, and records that in the audit trail.
func (w *Welcome) fill(ctx context.Context, c config.Config, node *cluster.Node, name string) error {
	if err := awaitReady(ctx, node); err != nil {
		return err
	}
	w.Cluster = node.View().ClusterID()
	members, err := node.Members(ctx)
	if err != nil {
		return err
	}
	for _, m := range members {
		runsWithData := m.LastIndex > 0
		if m.ID == name && runsWithData {
			return fmt.Errorf("the cluster has a running member %s at %s; choose another name with --name",
				name, m.Address)
		}
		if m.ID != name {
			w.Peers = append(w.Peers, m.Address)
		}
	}
	if w.JoinToken, _, err = node.SignJoinToken(name, joinTokenTTL); err != nil {
		return err
	}
	if w.Shared, err = c.Shared(); err != nil {
		return err
	}
	return auditJoin(ctx, node, name)
}

// awaitReady waits for a leader election to finish. It uses at most half of the handshake's timeout, which leaves
// time to respond.
func awaitReady(ctx context.Context, node *cluster.Node) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	for {
		if err := node.Ready(); err == nil || !pace.Sleep(ctx, 50*time.Millisecond) {
			return err
		}
	}
}

// auditJoin records that a machine fetches the cluster's secrets. They must not be sent without this audit entry
// (rule R2).
func auditJoin(ctx context.Context, node *cluster.Node, name string) error {
	cmd, err := fsm.NewCommand("invitation", rand.Text(), &fsmpb.Body{
		Kind: &fsmpb.Body_NoteAccess{NoteAccess: &fsmpb.NoteAccess{What: trail.AccessJoin, Of: name}},
	})
	if err != nil {
		return err
	}
	outcome, err := node.Propose(ctx, cmd)
	if err == nil && outcome.Refusal != nil {
		return errors.New(refusals.Detail(outcome.Refusal))
	}
	return err
}
