package api

import (
	"maps"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// This part signs responses. The vendor signs a binding, which ties a contract to this cluster's key, and the cluster
// signs the response. That chain is a proof, so a contract without a binding has none.

// withProof completes a response about a lease, a queued request or a project. It adds:
//
//   - the validity, which says when the license ends (rule C10);
//   - a warning of maintenance (rule V14);
//   - the vendor's values, which are settings for the application in the contract (rule C8);
//   - a proof, if the caller asked for one (rule C6).
//
// A dry run grants nothing, so it gets only the first two.
func (s *service) withProof(c *call, body any, outcome *fsmpb.Outcome) (any, error) {
	// Wait for a view that includes this write only for a proof or the vendor's values. The validity may come
	// from an older view, because every renewal sends it again.
	v := s.Node.View()
	if !c.dryRun && (c.wantsProof && !provesRenewal(v, body, outcome) || outcome.GetLease().GetHasValues()) {
		var err error
		if v, err = s.viewAt(c.ctx, outcome.Index); err != nil {
			return nil, missingProofProblem(outcome, err)
		}
	}
	body = withValidity(v, body, outcome.GetLease().GetLease())
	body = s.withMaintenance(v, body, outcome.GetLease().GetLease())
	if c.dryRun {
		return body, nil
	}
	body = withVendorValuesAndHash(c, v, body, outcome.GetLease())
	if !c.wantsProof {
		return body, nil
	}
	return s.encodeWithProof(c, v, body, outcome)
}

// provesRenewal reports whether a response is a renewal that an older view can prove. A node that is catching up over
// a slow line must not let its site's leases expire.
func provesRenewal(v *fsm.View, body any, outcome *fsmpb.Outcome) bool {
	if _, isRenewal := body.(apiv1.Renewed); !isRenewal {
		return false
	}
	_, chain := v.BindingAndChain(v.ProvingContract(outcome))
	return chain != nil
}

// encodeWithProof encodes a response's body, and puts the proof of exactly those bytes into a header.
func (s *service) encodeWithProof(c *call, v *fsm.View, body any, outcome *fsmpb.Outcome) (any, error) {
	text, err := encodeJSON(body)
	if err != nil {
		return nil, err
	}
	proof, err := s.signProof(c, v, v.ProvingContract(outcome), c.requestID, text)
	if err != nil {
		return nil, missingProofProblem(outcome, err)
	}
	if proof != "" {
		c.responseHeader.Set("Licet-Proof", proof)
	}
	return encodedBody{"application/json", text}, nil
}

// withVendorValuesAndHash adds the vendor's values to a body. It also sets Asked to the hash of the request, so that
// the proof covers the request too. lease is nil if the response is not about a lease.
func withVendorValuesAndHash(c *call, v *fsm.View, body any, lease *fsmpb.LeaseStatus) any {
	switch body := body.(type) {
	case apiv1.CheckoutDone:
		if lease.GetHasValues() {
			if values := v.Grant(lease.Lease).Values; len(values) > 0 {
				body.Lease.Values = &values
			}
		}
		body.Asked = c.requestHash
		return body
	case apiv1.Renewed:
		body.Values = vendorValuesAfterMove(v, lease)
		body.Asked = c.requestHash
		return body
	case apiv1.Project:
		body.Asked = c.requestHash
		return body
	}
	return body
}

// withValidity adds to a checkout's or renewal's response when the license ends, and whether it is a trial.
func withValidity(v *fsm.View, body any, lease *fsmpb.LeaseRecord) any {
	stored := v.Validity(lease)
	if stored == nil {
		return body
	}
	validity := &apiv1.Validity{Trial: stored.Trial, Ends: stored.Ends}
	switch body := body.(type) {
	case apiv1.CheckoutDone:
		body.Lease.Validity = validity
		return body
	case apiv1.Renewed:
		body.Validity = validity
		return body
	}
	return body
}

// vendorValuesAfterMove returns the vendor's values for a renewed lease whose seats have moved to another contract, or
// nil for any other lease. An empty map says that the new contract has no values.
func vendorValuesAfterMove(v *fsm.View, renewed *fsmpb.LeaseStatus) *map[string]string {
	// In the outcome of a renewal, HasValues is set only after a move.
	if !renewed.GetHasValues() {
		return nil
	}
	current, refusal := v.Lease(renewed.Lease.Id)
	if refusal != nil {
		return nil
	}
	values := map[string]string{}
	maps.Copy(values, v.Grant(current.Lease).Values)
	return &values
}

// signProof returns the chain of signed documents from the contract's vendor to content, or "" if there is none.
// requestID is empty if content is a document, and not the response to one request.
func (s *service) signProof(c *call, v *fsm.View, contract, requestID string, content []byte) (string, error) {
	return s.signProofUntil(c, v, contract, requestID, content, 0)
}

// signProofUntil is like signProof, for a proof that must stay valid until untilMs. A binding ends with its revision of
// the contract, so such a proof may use the binding of a revision that has not started yet.
func (s *service) signProofUntil(
	c *call, v *fsm.View, contract, requestID string, content []byte, untilMs int64,
) (string, error) {
	binding, chain := v.BindingAndChainUntil(contract, untilMs, c.acceptsProofVersion2())
	if chain == nil {
		return "", nil
	}
	lastLink := &signed.Proof{Request: requestID, Binding: signed.Sum([]byte(binding)), SHA256: signed.Sum(content)}
	document, err := s.Node.Sign(v, lastLink.Sign)
	return strings.Join(append(chain, document), " "), err
}

func missingProofProblem(outcome *fsmpb.Outcome, err error) error {
	return unfinishedf(outcome.GetIndex(), err, "the node can't provide its proof yet")
}

// signBorrow adds the signed documents with which a borrowed seat works offline:
//
//   - the token, which is the signed borrow itself;
//   - the validity, which says when the license ends;
//   - the lock, if the seat is tied to one host;
//   - the token's proof and the grant, which has the vendor's settings for the program, if the contract has a binding.
func (s *service) signBorrow(c *call, outcome *fsmpb.Outcome, borrow *signed.Borrow, lease *apiv1.Lease) error {
	v, err := s.viewAt(c.ctx, outcome.GetIndex())
	if err != nil {
		return err
	}
	record := outcome.GetLease().GetLease()
	contract := v.ProvingContract(outcome)
	grant := v.Grant(record)
	lock := v.BorrowLock(record)
	// The token says which other documents must come with it, so that nobody can leave them out.
	if lock != nil {
		borrow.RequireLock()
		lease.AllLogins = v.LoginsShare(borrow.Pool, borrow.Product)
	}
	if _, chain := v.BindingAndChain(contract); chain != nil && len(grant.Values) > 0 {
		borrow.RequireGrant()
	}
	if lease.Token, err = s.Node.SignBorrow(c.ctx, borrow); err != nil {
		return err
	}
	// Each of the other documents is tied to the token by the token's hash.
	tokenHash := signed.Sum([]byte(lease.Token))
	if validity := v.Validity(record); validity != nil && c.acceptsProofVersion2() {
		validity.SHA256 = tokenHash
		if lease.SignedValidity, err = s.Node.Sign(v, validity.Sign); err != nil {
			return err
		}
	}
	if lock != nil {
		lock.SHA256 = tokenHash
		document, err := s.Node.Sign(v, lock.Sign)
		if err != nil {
			return err
		}
		// The lock shares the field of the validity, because released programs would drop a new field when they
		// store the borrow.
		lease.SignedValidity = strings.TrimSpace(lease.SignedValidity + " " + document)
	}
	lease.Proof, err = s.signProofUntil(c, v, contract, "", []byte(lease.Token), borrow.Expiry.UnixMilli())
	if err != nil || lease.Proof == "" || !c.acceptsProofVersion2() {
		return err
	}
	grant.SHA256 = tokenHash
	document, err := s.Node.Sign(v, grant.Sign)
	lease.Proof += " " + document
	return err
}

// readProofHeaders reads the request headers about proofs, and about keeping a lease through a network partition.
// Later releases have added kinds of documents to proofs, so a client says which version it accepts. Signed documents
// always come with a proof, so every route reads that version.
func (c *call) readProofHeaders(routeHasProofs bool) (err error) {
	c.proofVersion, err = request.ProofVersion(c.Header)
	if err != nil || !routeHasProofs {
		return err
	}
	if c.wantsProof, err = request.BoolHeader(c.Header, "Licet-Prove"); err != nil {
		return err
	}
	if c.acceptsExtension, err = request.BoolHeader(c.Header, "Licet-Ride-Out"); err != nil {
		return err
	}
	if c.resumes, err = readResumeOffer(c.Header); err != nil {
		return err
	}
	c.seenIndex, err = request.SeenIndex(c.Header)
	return err
}

// acceptsProofVersion2 reports whether the caller accepts the documents that version 2 of proofs added: key rotation
// records, and a borrow's grant and validity. Clients that know only version 1 reject key rotation records and grants.
func (c *call) acceptsProofVersion2() bool { return c.proofVersion >= 2 }

// acceptsProofVersion3 reports whether the caller accepts what version 3 added to offline permits: the contract's terms
// (rule I11), and a proof from any of the instance's contracts (rule I8). Clients up to release 0.5.0 don't.
func (c *call) acceptsProofVersion3() bool { return c.proofVersion >= 3 }
