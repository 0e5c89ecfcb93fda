package signed

import (
	"crypto"
	"crypto/ed25519"
	"errors"
	"fmt"
	"strings"
	"time"
)

// CheckpointKind starts every checkpoint of an audit trail.
const CheckpointKind = "licet-checkpoint-v1"

// Checkpoint is what a cluster certifies of its audit trail: which rows there were at a time. Whoever keeps one elsewhere can
// show later that they are still the same.
type Checkpoint struct {
	Cluster string `json:"cluster"`
	// Node signed it.
	Node string `json:"node"`
	// Issued is by that node's clock, UTC, whole seconds.
	Issued time.Time `json:"issued"`
	// Index is that of the last entry in the state, Row the last row.
	Index uint64 `json:"index"`
	Row   uint64 `json:"row"`
	// Chain is the chain after Row, in hex: a hash of all rows up to it.
	Chain string `json:"chain"`
	// Cut says that the node deleted the rows up to Row, as their time was over.
	Cut bool `json:"cut,omitempty"`
}

// Sign returns the checkpoint as a document. It refuses what Validate refuses.
func (c *Checkpoint) Sign(key crypto.Signer) (string, error) {
	return sign(CheckpointKind, key, c)
}

// VerifyCheckpoint returns the content of a checkpoint. Errors wrap ErrMalformed, ErrUnknownKey or
// ErrSignature. Whether the rows are the signed ones is for the caller to see.
func VerifyCheckpoint(document string, keys []ed25519.PublicKey) (*Checkpoint, error) {
	c := new(Checkpoint)
	if _, err := verify(CheckpointKind, document, keys, c); err != nil {
		return nil, err
	}
	return c, nil
}

// ReadCheckpoint returns the content of a checkpoint without verifying it: that the rows do not fit it is a fault also where nobody has the keys.
func ReadCheckpoint(document string) (*Checkpoint, error) {
	text, err := encoding.DecodeString(Payload(document))
	if err != nil || !strings.HasPrefix(document, CheckpointKind+".") {
		return nil, fmt.Errorf("%w: it is no checkpoint", ErrMalformed)
	}
	c := new(Checkpoint)
	return c, decode(text, c)
}

// Validate says everything that is wrong with the content, by field.
func (c *Checkpoint) Validate() error {
	errs := []error{
		CheckName("cluster", c.Cluster), CheckName("node", c.Node), checkTime("issued", c.Issued), checkSum("chain", c.Chain),
	}
	if c.Row == 0 || c.Index == 0 {
		errs = append(errs, errors.New("index, row: they must be at least 1"))
	}
	return errors.Join(errs...)
}
