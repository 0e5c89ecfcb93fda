package api

import (
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// A program verifies a borrowed seat offline, from documents that this file signs. If the vendor has tied the contract
// to this cluster's key (a binding), they include a proof: a chain of signatures that starts at the vendor's key.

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
	_, chain := v.BindingAndChain(contract)
	hasBinding := chain != nil
	if hasBinding && len(grant.Values) > 0 {
		borrow.RequireGrant()
	}
	if lease.Token, err = s.Node.SignBorrow(c.ctx, borrow); err != nil {
		return err
	}
	// Each of the other documents is tied to the token by the token's hash.
	if validity := v.Validity(record); validity != nil && c.acceptsProofVersion2() {
		validity.SHA256 = signed.Sum([]byte(lease.Token))
		if lease.SignedValidity, err = s.Node.Sign(v, validity.Sign); err != nil {
			return err
		}
	}
	if lock != nil {
		if err := s.addSignedLock(v, lock, lease); err != nil {
			return err
		}
	}
	const noRequestID = ""
	lease.Proof, err = s.signProofUntil(c, v, contract, noRequestID, []byte(lease.Token), borrow.Expiry.UnixMilli())
	if err != nil {
		return err
	}
	if lease.Proof == "" || !c.acceptsProofVersion2() {
		return nil
	}
	return s.addSignedGrant(v, grant, lease)
}

// addSignedGrant signs a grant, and appends it to the proof of a borrow.
func (s *service) addSignedGrant(v *fsm.View, grant *signed.Grant, lease *apiv1.Lease) error {
	grant.SHA256 = signed.Sum([]byte(lease.Token))
	document, err := s.Node.Sign(v, grant.Sign)
	lease.Proof += " " + document
	return err
}

// addSignedLock signs a lock, and adds it to a borrow that already has its token.
func (s *service) addSignedLock(v *fsm.View, lock *signed.Lock, lease *apiv1.Lease) error {
	lock.SHA256 = signed.Sum([]byte(lease.Token))
	document, err := s.Node.Sign(v, lock.Sign)
	if err != nil {
		return err
	}
	// The lock shares the field of the validity, because released programs would drop a new field when they
	// store the borrow.
	lease.SignedValidity = strings.TrimSpace(lease.SignedValidity + " " + document)
	return nil
}
