package cluster

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/transport"
)

// PutSecrets sends new secrets to one member, as `licet cluster revoke-node` does after a node was stolen. It needs
// a node's certificate, but no running node.
func PutSecrets(
	ctx context.Context, certificates *transport.Certificates, id, address string, secrets *clusterpb.PutSecretsRequest,
) (*clusterpb.PutSecretsReply, error) {
	locate := func(string) peers.Peer { return peers.Peer{Address: address, ID: id} }
	pool := peers.New(certificates, peers.NewRefusals(hclog.NewNullLogger()), locate, time.Now)
	defer func() { _ = pool.Close() }() // the call has finished by then
	member, err := pool.ClientAt(address)
	if err != nil {
		return nil, err
	}
	reply, err := member.PutSecrets(ctx, secrets)
	switch {
	case status.Code(err) == codes.Unimplemented:
		return nil, errors.New("it runs an older version")
	case status.Code(err) == codes.DeadlineExceeded, strings.Contains(status.Convert(err).Message(), "while dial"):
		return nil, errors.New("it is unreachable")
	case err != nil:
		return nil, errors.New(status.Convert(err).Message())
	}
	return reply, nil
}
