package api

import (
	"maps"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// This file signs responses, so that an application can verify that its license server is genuine. The application
// trusts only its vendor's key. The vendor signs a binding, which ties a contract to this cluster's key, and the
// cluster signs the response. That chain of signed documents is a proof. A contract without a binding has no proofs.

// withProof completes a response about a lease, a queued request or a project. It adds:
//
//   - the validity, which says when the license ends (rule C10);
//   - the vendor's values, which are settings for the application in the contract (rule C8);
//   - a proof, if the caller asked for one (rule C6).
//
// A dry run grants nothing, so it gets only the validity.
func (s *service) withProof(c *call, resp *response, outcome *fsmpb.Outcome) (*response, error) {
	// Wait for a view that includes this write only for a proof or the vendor's values. The validity may come
	// from an older view, because every renewal sends it again.
	v := s.Node.View()
	if !c.dryRun && (c.wantsProof || outcome.GetLease().GetHasValues()) {
		var err error
		if v, err = s.viewAt(c.ctx, outcome.Index); err != nil {
			return nil, missingProofProblem(outcome, err)
		}
	}
	resp.body = withValidity(v, resp.body, outcome.GetLease().GetLease())
	if c.dryRun {
		return resp, nil
	}
	resp.body = withVendorValuesAndHash(c, v, resp.body, outcome.GetLease())
	if !c.wantsProof {
		return resp, nil
	}
	return s.encodeWithProof(c, v, resp, outcome)
}

// encodeWithProof encodes a response's body, and puts the proof of exactly those bytes into a header.
func (s *service) encodeWithProof(c *call, v *fsm.View, resp *response, outcome *fsmpb.Outcome) (*response, error) {
	text, err := encodeJSON(resp.body)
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
	return &response{resp.status, encodedBody{"application/json", text}}, nil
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

// signProof returns the chain of signed documents from the contract's vendor to content. content is the
// response to a request, or a document if requestID is empty. The result is empty if there is no such
// chain.
func (s *service) signProof(c *call, v *fsm.View, contract, requestID string, content []byte) (string, error) {
	const onlyForNow = 0
	return s.signProofUntil(c, v, contract, requestID, content, onlyForNow)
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

// missingProofProblem returns the problem for a write that succeeded but could not be proven. It reports an
// unknown outcome instead of a failure, and a retry returns the proof.
func missingProofProblem(outcome *fsmpb.Outcome, err error) error {
	p := problems.Newf(apiv1.CodeOutcomeUnknown,
		"The request was applied at index %d, but the node can't provide its proof yet.", outcome.GetIndex())
	p.Cause = err
	return p
}
