package signed

import (
	"crypto"
	"crypto/ed25519"
	"errors"
	"fmt"
	"strings"
	"time"
)

// CheckpointKind is the prefix of an audit checkpoint.
const CheckpointKind = "licet-checkpoint-v1"

// Checkpoint is a signed record of the audit trail up to one entry. Each entry has a hash over itself and all earlier
// entries (the hash chain), so a checkpoint that is stored outside the cluster can later prove that none has changed.
type Checkpoint struct {
	Cluster string `json:"cluster"`
	// Node is the node that signed the checkpoint.
	Node string `json:"node"`
	// Issued is the time on that node's clock, in UTC and whole seconds.
	Issued time.Time `json:"issued"`
	// Index is the position in the Raft log that the checkpoint describes.
	Index uint64 `json:"index"`
	// Row is the number of the last audit entry at that position.
	Row uint64 `json:"row"`
	// Chain is the value of the hash chain after Row, in hex. It covers all audit entries up to Row.
	Chain string `json:"chain"`
	// Cut is true if the node deleted the entries up to Row because their retention period had
	// expired.
	Cut bool `json:"cut,omitempty"`
	// Kept is set only in the checkpoint of a compacted audit file. Compacting drops routine entries, such as renewals,
	// and the hash chain can't be followed across the gaps. So Kept has a hash, in hex, of the entries that remain.
	Kept string `json:"kept,omitempty"`
}

// Sign validates the checkpoint and returns it as a signed document.
func (c *Checkpoint) Sign(key crypto.Signer) (string, error) {
	return sign(CheckpointKind, key, c)
}

// VerifyCheckpoint verifies a checkpoint's signature and returns its content. The caller must check
// that the audit entries match it. Errors wrap ErrMalformed, ErrUnknownKey or ErrSignature.
func VerifyCheckpoint(document string, keys []ed25519.PublicKey) (*Checkpoint, error) {
	c, _, err := verifyAs[Checkpoint](CheckpointKind, document, keys)
	return c, err
}

// ReadCheckpoint returns a checkpoint's content without verifying the signature. It lets a caller that
// has no public keys detect audit entries that don't match the checkpoint.
func ReadCheckpoint(document string) (*Checkpoint, error) {
	text, err := encoding.DecodeString(Payload(document))
	if err != nil || !strings.HasPrefix(document, CheckpointKind+".") {
		return nil, fmt.Errorf("%w: it is not a checkpoint", ErrMalformed)
	}
	c := new(Checkpoint)
	return c, decode(text, c)
}

// Validate returns an error that lists every invalid field.
func (c *Checkpoint) Validate() error {
	var keptErr error
	if c.Kept != "" {
		keptErr = checkHex32("kept", c.Kept)
	}
	return errors.Join(
		CheckName("cluster", c.Cluster),
		CheckName("node", c.Node),
		checkTime("issued", c.Issued),
		checkHex32("chain", c.Chain),
		keptErr,
		errorIf(c.Row == 0 || c.Index == 0, "index, row: they must be at least 1"),
	)
}
