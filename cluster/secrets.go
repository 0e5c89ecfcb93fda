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
// a node's certificate, but no running node. The errors call the member "it", because the caller adds its name.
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
	message := status.Convert(err).Message()
	dialFailed := strings.Contains(message, "while dial") // part of the error text of gRPC
	switch {
	case status.Code(err) == codes.Unimplemented:
		return nil, errors.New("it runs an older version")
	case status.Code(err) == codes.DeadlineExceeded, dialFailed:
		return nil, errors.New("it is unreachable")
	case err != nil:
		return nil, errors.New(message)
	}
	return reply, nil
}
