package install

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cluster"
	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cmd/licet/server"
	"github.com/licet/licet/internal/humanize"
)

// This file has the steps of `licet cluster revoke-node` that replace the secrets which a stolen node knew, on all
// remaining members.

// switchToNewCA switches to a new CA in three steps: trust both CAs, use the new key, and trust only the new CA.
// Each step completes on all members before the next, so they can still connect after an interruption. Another run
// starts over with another CA.
func (r *revocation) switchToNewCA() error {
	if !r.replacesCA() {
		return nil
	}
	certificates, err := server.LoadCertificates(r.config, nil)
	if err != nil {
		return err
	}
	// Clients look up a CA by its name, so the name must be unique.
	name := "licet " + humanize.FormatTime(time.Now()) + " " + rand.Text()[:6]
	newCA, err := certificates.NewSuccessorCA(name, caValidity())
	if err != nil {
		return err
	}
	for _, m := range r.remainingMembers {
		trusted := slices.Concat(r.trustedCAsByNode[m.ID], []byte("\n"), newCA.Certificate)
		if _, err := r.sendSecrets(m, fileRequest(server.CASetting, trusted)); err != nil {
			return err
		}
	}
	if err := r.broadcastSecrets(fileRequest(server.CAKeySetting, newCA.Key)); err != nil {
		return err
	}
	return r.broadcastSecrets(fileRequest(server.CASetting, newCA.Certificate))
}

func fileRequest(setting string, content []byte) *clusterpb.PutSecretsRequest {
	return &clusterpb.PutSecretsRequest{Files: map[string][]byte{setting: content}}
}

// replaceTokenFiles replaces the operator and metrics tokens, and the key from which a node can derive every API
// token and session.
func (r *revocation) replaceTokenFiles() error {
	secrets := &clusterpb.PutSecretsRequest{TokenKey: newKey()}
	if !r.Bool("keep-files") {
		secrets.Files = map[string][]byte{
			server.OperatorTokenSetting: newToken(), server.MetricsTokenSetting: newToken(),
		}
	}
	if err := r.broadcastSecrets(secrets); err != nil {
		return err
	}
	return r.connect() // with the new operator token
}

// rotateKeys replaces the gossip key, unless gossip is unencrypted, and then the signing key.
func (r *revocation) rotateKeys() error {
	return r.retryChange(func() error {
		_, err := r.api.RotateGossipKey(r.Ctx())
		if err != nil && client.CodeOf(err) != apiv1.CodeGossipPlain {
			return err
		}
		_, err = r.api.RotateSigningKey(r.Ctx())
		return err
	})
}

func (r *revocation) broadcastSecrets(secrets *clusterpb.PutSecretsRequest) error {
	for _, m := range r.remainingMembers {
		if _, err := r.sendSecrets(m, secrets); err != nil {
			return err
		}
	}
	return nil
}

// sendSecrets sends secrets to one member, authenticated as this machine's node. It loads the certificates each time,
// because an earlier step may have replaced them.
func (r *revocation) sendSecrets(
	m apiv1.Member,
	secrets *clusterpb.PutSecretsRequest,
) (*clusterpb.PutSecretsReply, error) {
	certificates, err := server.LoadCertificates(r.config, nil)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(r.Ctx(), nodeRequestTimeout)
	defer cancel()
	reply, err := cluster.PutSecrets(ctx, certificates, m.ID, m.Address, secrets)
	if err != nil {
		return nil, fmt.Errorf("member %s at %s can't accept new secrets: %w", m.ID, m.Address, err)
	}
	return reply, nil
}
