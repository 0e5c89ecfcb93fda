package verify

import (
	"crypto/ed25519"
	"encoding/hex"
	"fmt"
	"slices"
	"time"

	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/audit/auditfile"
)

// TrustAnchors are the trusted keys and checkpoints that prove that an audit trail is the cluster's own. A checkpoint
// is a document in which a node signs the hash chain up to an entry. The chain alone is no proof, because a trail that
// was forged as a whole has a consistent chain too.
type TrustAnchors struct {
	// Keys are the cluster's public signing keys, including replaced ones.
	Keys []ed25519.PublicKey
	// ExternalCheckpoints has checkpoints that were stored outside the audit directories.
	ExternalCheckpoints []string
}

// Certification says up to which entry signed checkpoints certify a directory.
type Certification struct {
	// LastSeq is the last entry that a checkpoint certifies. Node signed that checkpoint at Issued.
	LastSeq uint64    `json:"row"`
	Issued  time.Time `json:"issued"`
	Node    string    `json:"node"`
	// Checkpoints counts the checkpoints that match the entries.
	Checkpoints int `json:"checkpoints"`
}

// checkCheckpoints compares a directory's entries with its own checkpoints, which were read before the entries, and
// with those that were kept elsewhere. Without keys, the checkpoints certify nothing, but a mismatch still shows that
// entries were altered or removed.
func (r *Report) checkCheckpoints(own []string, anchors *TrustAnchors) error {
	for i, document := range slices.Concat(own, anchors.ExternalCheckpoints) {
		isOwn := i < len(own)
		if err := r.checkCheckpoint(document, isOwn, anchors.Keys); err != nil {
			return err
		}
	}
	return nil
}

// parseCheckpoint decodes a checkpoint, and verifies its signature if there are keys.
func parseCheckpoint(document string, keys []ed25519.PublicKey) (*signed.Checkpoint, error) {
	if keys == nil {
		return signed.ReadCheckpoint(document)
	}
	return signed.VerifyCheckpoint(document, keys)
}

// checkCheckpoint records a fault if a checkpoint is invalid or contradicts the entries. own is set for a checkpoint
// from the directory itself.
func (r *Report) checkCheckpoint(document string, own bool, keys []ed25519.PublicKey) error {
	checkpoint, err := parseCheckpoint(document, keys)
	if err != nil {
		r.addFault(Fault{Text: fmt.Sprintf("a checkpoint is invalid: %v", err)})
		return nil
	}
	signedByThisNode := own || checkpoint.Node == r.Node
	switch {
	// The node signed entries that its files lack. An exported file may simply be older than the checkpoint.
	case checkpoint.Row > r.LastSeq && signedByThisNode && !r.exported:
		missing := auditfile.Gap{From: r.LastSeq + 1, To: checkpoint.Row}
		r.addFault(Fault{Seq: checkpoint.Row, Text: fmt.Sprintf(
			"%s missing at the end: the checkpoint of %s covers entries up to %d",
			rangeWithVerb(missing), checkpoint.Issued.Format(time.RFC3339), checkpoint.Row)})
		return nil
	case checkpoint.Row > r.LastSeq || checkpoint.Row < r.FirstSeq:
		return nil // there is no entry to compare with
	}
	return r.compareWithEntry(checkpoint, keys != nil)
}

// compareWithEntry compares a checkpoint with the entry that it names. It records a mismatch as a fault, and a match in
// r.Certification if the signature was verified.
func (r *Report) compareWithEntry(checkpoint *signed.Checkpoint, signatureVerified bool) error {
	if r.contradictsPackedFile(checkpoint) {
		r.addFault(Fault{Seq: checkpoint.Row, Text: fmt.Sprintf(
			"the compacted entries up to entry %d differ from those that the node signed at %s",
			checkpoint.Row, checkpoint.Issued.Format(time.RFC3339))})
		return nil
	}
	chain, known, err := ChainHashAt(r.Dir, checkpoint.Row)
	if err != nil || !known {
		return err
	}
	if hex.EncodeToString(chain[:]) != checkpoint.Chain {
		r.addFault(Fault{Seq: checkpoint.Row, Text: fmt.Sprintf(
			"the entries up to entry %d don't match the checkpoint of %s: "+
				"an entry was altered, and the hash chain after it was recomputed",
			checkpoint.Row, checkpoint.Issued.Format(time.RFC3339))})
		return nil
	}
	if !signatureVerified {
		return nil
	}
	if r.Certification == nil {
		r.Certification = new(Certification)
	}
	r.Certification.Checkpoints++
	if checkpoint.Row >= r.Certification.LastSeq {
		r.Certification.LastSeq = checkpoint.Row
		r.Certification.Issued = checkpoint.Issued
		r.Certification.Node = checkpoint.Node
	}
	return nil
}
