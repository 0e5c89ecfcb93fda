package api

import (
	"maps"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// withProof completes a response about a lease, a ticket or a conversion. It adds the vendor's values
// (rule C8), the validity (rule C10), and a proof if the caller asked for one (rule C6). A dry run grants
// nothing, so it gets only the validity. A contract that the vendor has not bound to this cluster gets no proof.
func (s *service) withProof(c *call, a *answer, o *fsmpb.Outcome) (*answer, error) {
	// The validity alone is not worth waiting for a view that includes this write: each renewal brings it again.
	v := s.Node.View()
	if !c.dryRun && (c.prove || o.GetLease().GetHasValues()) {
		var err error
		if v, err = s.viewAt(c.ctx, o.Index); err != nil {
			return nil, unproven(o, err)
		}
	}
	a.body = withValidity(v, a.body, o.GetLease().GetLease())
	if c.dryRun {
		return a, nil
	}
	a.body = completed(c, v, a.body, o.GetLease())
	if !c.prove {
		return a, nil
	}
	text, err := encode(a.body)
	if err != nil {
		return nil, err
	}
	proof, err := s.prove(c, v, v.ProvingContract(o), c.requestKey, text)
	if err != nil {
		return nil, unproven(o, err)
	}
	if proof != "" {
		c.header.Set("Licet-Proof", proof)
	}
	return &answer{a.status, document{"application/json", text}}, nil
}

// completed adds the vendor's values and the request's hash to a body. lease is nil for a ticket or a
// conversion.
func completed(c *call, v *fsm.View, body any, lease *fsmpb.LeaseStatus) any {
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
		body.Values = valuesAfterMove(v, lease)
		body.Asked = c.requestHash
		return body
	case apiv1.Project:
		body.Asked = c.requestHash
		return body
	}
	return body
}

func withValidity(v *fsm.View, body any, lease *fsmpb.LeaseRecord) any {
	x := v.Validity(lease)
	if x == nil {
		return body
	}
	validity := &apiv1.Validity{Trial: x.Trial, Ends: x.Ends}
	switch body := body.(type) {
	case apiv1.CheckoutDone:
		body.Lease.Validity = validity
	case apiv1.Renewed:
		body.Validity = validity
		return body
	}
	return body
}

// valuesAfterMove returns the vendor's values for a renewed lease whose seats have moved, or nil. An empty set
// says that the new contract has none.
func valuesAfterMove(v *fsm.View, renewed *fsmpb.LeaseStatus) *map[string]string {
	if !renewed.GetHasValues() {
		return nil
	}
	now, ended := v.Lease(renewed.Lease.Id)
	if ended != nil {
		return nil
	}
	values := map[string]string{}
	maps.Copy(values, v.Grant(now.Lease).Values)
	return &values
}

// prove returns the chain of signed documents from the contract's vendor to content. content is the
// response to a request, or a document if request is empty. The result is empty if there is no such
// chain.
func (s *service) prove(c *call, v *fsm.View, contract, request string, content []byte) (string, error) {
	return s.proveUntil(c, v, contract, request, content, 0)
}

// proveUntil is like prove, for content that may outlast the contract's present revision.
func (s *service) proveUntil(c *call, v *fsm.View, contract, request string, content []byte, ms int64) (string, error) {
	binding, origin := v.OriginUntil(contract, ms, c.readsNewProofs())
	if origin == nil {
		return "", nil
	}
	proof, err := s.Node.Sign(v, (&signed.Proof{
		Request: request,
		Binding: signed.Sum([]byte(binding)),
		SHA256:  signed.Sum(content),
	}).Sign)
	return strings.Join(append(origin, proof), " "), err
}

// readsNewProofs reports whether the caller wants the documents that came after the first proofs: a chain of
// statements, and a borrow's grant and validity. The client of b008f8e refuses the first two.
func (c *call) readsNewProofs() bool { return c.proofVersion >= 2 }

// readsNewPermits reports whether the caller accepts a permit with terms (rule I11), and with a proof for another
// contract of the instance (rule I8). Clients up to release 0.5.0 don't.
func (c *call) readsNewPermits() bool { return c.proofVersion >= 3 }

// readProofHeaders reads the request headers about proofs. Signed documents always come with a proof,
// so every route reads the proof version.
func (c *call) readProofHeaders(proves bool) (err error) {
	if c.proofVersion, err = request.ProofVersion(c.Header); err != nil || !proves {
		return err
	}
	if c.prove, err = request.BoolHeader(c.Header, "Licet-Prove"); err != nil {
		return err
	}
	if c.acceptsExtension, err = request.BoolHeader(c.Header, "Licet-Ride-Out"); err != nil {
		return err
	}
	if c.resumes, err = resumptionOf(c.Header); err != nil {
		return err
	}
	c.seen, err = request.SeenIndex(c.Header)
	return err
}

// signBorrow adds the token, the validity and the lock to a borrow, and the proof with its grant if the contract is
// bound to this cluster.
func (s *service) signBorrow(c *call, o *fsmpb.Outcome, b *signed.Borrow, lease *apiv1.Lease) error {
	v, err := s.viewAt(c.ctx, o.GetIndex())
	if err != nil {
		return err
	}
	record := o.GetLease().GetLease()
	contract := v.ProvingContract(o)
	grant := v.Grant(record)
	lock := v.BorrowLock(record)
	if lock != nil {
		b.RequireLock()
		lease.AllLogins = v.LoginsShare(b.Pool, b.Product)
	}
	if _, origin := v.Origin(contract); origin != nil && len(grant.Values) > 0 {
		b.RequireGrant()
	}
	if lease.Token, err = s.Node.SignBorrow(c.ctx, b); err != nil {
		return err
	}
	if validity := v.Validity(record); validity != nil && c.readsNewProofs() {
		validity.SHA256 = signed.Sum([]byte(lease.Token))
		if lease.SignedValidity, err = s.Node.Sign(v, validity.Sign); err != nil {
			return err
		}
	}
	if lock != nil {
		lock.SHA256 = signed.Sum([]byte(lease.Token))
		document, err := s.Node.Sign(v, lock.Sign)
		if err != nil {
			return err
		}
		// Released programs would drop a field of its own when they store the borrow.
		lease.SignedValidity = strings.TrimSpace(lease.SignedValidity + " " + document)
	}
	lease.Proof, err = s.proveUntil(c, v, contract, "", []byte(lease.Token), b.Expiry.UnixMilli())
	if err != nil || lease.Proof == "" || !c.readsNewProofs() {
		return err
	}
	grant.SHA256 = signed.Sum([]byte(lease.Token))
	document, err := s.Node.Sign(v, grant.Sign)
	lease.Proof += " " + document
	return err
}

// unproven returns the problem for a write that succeeded but could not be proven. It reports an
// unknown outcome instead of a failure, and a retry returns the proof.
func unproven(o *fsmpb.Outcome, err error) error {
	p := problems.Newf(apiv1.CodeOutcomeUnknown,
		"The request was applied at index %d, but the node can't provide its proof yet.", o.GetIndex())
	p.Cause = err
	return p
}
