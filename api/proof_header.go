package api

import (
	"github.com/licet/licet/api/internal/request"
)

// A proof is a chain of signed documents, with which an application verifies that a response comes from a genuine
// license server. Later releases have added kinds of documents, so a client says which version of proofs it accepts.

// readProofHeaders reads the request headers about proofs, and about keeping a lease through a network partition.
// Signed documents always come with a proof, so every route reads the proof version.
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
	if c.resumes, err = readResumption(c.Header); err != nil {
		return err
	}
	c.seenIndex, err = request.SeenIndex(c.Header)
	return err
}

// acceptsProofVersion2 reports whether the caller accepts the documents that version 2 of proofs added: key rotation
// records, and a borrow's grant and validity. Clients that know only version 1 reject key rotation records and grants.
func (c *call) acceptsProofVersion2() bool { return c.proofVersion >= 2 }

// acceptsProofVersion3 reports whether the caller accepts what version 3 added to offline permits, with which
// applications check logins: the contract's terms (rule I11), and a proof from any of the instance's contracts (rule
// I8). Clients up to release 0.5.0 don't.
func (c *call) acceptsProofVersion3() bool { return c.proofVersion >= 3 }
