package api

import (
	"cmp"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// This file manages the keys with which the cluster signs license keys, borrow tokens and proofs.

// listSigningKeys handles GET /v1/cluster/signing-key. It lists the cluster's signing keys, and which members can
// sign with the current one.
func (s *service) listSigningKeys(c *call) (*response, error) {
	list, err := s.Node.SigningKeys(c.ctx)
	if err != nil {
		return nil, err
	}
	return okResponse(list), nil
}

// rotateSigningKey handles POST /v1/cluster/signing-key/rotate. It rotates the cluster's signing key.
func (s *service) rotateSigningKey(c *call) (*response, error) {
	rotated, err := s.Node.RotateSigningKey(c.ctx, c.principal, c.exchange.id)
	if err != nil {
		return nil, problems.AsUnknownOutcome(err,
			"Run `licet cluster signing-key show` to see which key is current, "+
				"and rotate again if it is still the old one.")
	}
	return okResponse(rotated), nil
}

// retireSigningKey handles DELETE /v1/cluster/signing-key/{key}. It retires a former signing key of the cluster.
func (s *service) retireSigningKey(c *call) (*response, error) {
	id := c.PathValue("key")
	// Find the contracts whose proofs depend on the key. If the read fails, use this node's own state: the
	// write below then fails too, with a more useful error.
	view, _, _ := s.Node.Read(c.ctx, ReadConsistency{})
	affectedContracts := cmp.Or(view, s.Node.View()).ContractsProvenBy(id)
	command := &fsmpb.RetireSigningKey{Key: id}
	outcome, err := s.runCommand(c, &fsmpb.Body{Kind: &fsmpb.Body_RetireSigningKey{RetireSigningKey: command}})
	if err != nil {
		return nil, err
	}
	retired := apiv1.SigningKey{ID: signed.KeyID(outcome.GetSigningKey().GetKey()), State: apiv1.SigningKeyStateRetired}
	if affectedContracts != nil {
		// The vendors' programs will reject the seats of these contracts until the vendors sign them again.
		retired.Stops = &affectedContracts
	}
	return okResponse(retired), nil
}

// recordKeyExport records in the audit trail who asked for a backup that includes the private key. Call it before
// the key is sent.
func (s *service) recordKeyExport(c *call) error {
	body := &fsmpb.Body{Kind: &fsmpb.Body_ExportSigningKey{ExportSigningKey: &fsmpb.ExportSigningKey{}}}
	// This audit entry needs its own request id, because the entry about the backup uses c.exchange.id.
	c.requestID = c.exchange.id + "-key"
	_, err := s.runCommand(c, body)
	// runCommand has put that internal id in the response's headers, but it doesn't identify the caller's request.
	c.responseHeader.Del("Idempotency-Key")
	return err
}
