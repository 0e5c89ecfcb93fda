package signed

import (
	"crypto"
	"crypto/ed25519"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
	"time"
)

// BackupKind is the prefix of a backup's seal.
const BackupKind = "licet-backup-v1"

// BackupHeader identifies the cluster state that a backup contains.
type BackupHeader struct {
	Cluster string `json:"cluster"`
	// Node is the node that wrote the backup, and Version is the version of licet that it ran.
	Node    string `json:"node"`
	Version string `json:"version"`
	// Created is the time on that node's clock, in UTC and whole seconds.
	Created time.Time `json:"created"`
	// Index and Term identify the last log entry in the state.
	Index uint64 `json:"index"`
	Term  uint64 `json:"term"`
	// Digest is the state's digest, in hex.
	Digest string `json:"digest"`
}

// BackupSeal is the cluster's signed description of a backup, stored at the end of the backup file.
type BackupSeal struct {
	BackupHeader
	// Bytes is the length of the file before the seal. SHA256 is the checksum of those bytes, in
	// hex.
	Bytes  uint64 `json:"bytes"`
	SHA256 string `json:"sha256"`
}

// Sign validates the seal and returns it as a signed document.
func (b *BackupSeal) Sign(key crypto.Signer) (string, error) { return sign(BackupKind, key, b) }

// VerifyBackupSeal verifies a seal's signature and returns its content. The caller must check that the
// file matches Bytes and SHA256. Errors wrap ErrMalformed, ErrUnknownKey or ErrSignature.
func VerifyBackupSeal(document string, keys []ed25519.PublicKey) (*BackupSeal, error) {
	b, _, err := verifyAs[BackupSeal](BackupKind, document, keys)
	return b, err
}

// Validate returns an error that lists every invalid field.
func (b *BackupSeal) Validate() error {
	return errors.Join(b.BackupHeader.Validate(), checkHex32("sha256", b.SHA256))
}

// Validate returns an error that lists every invalid field.
func (b *BackupHeader) Validate() error {
	const maxVersionLength = 200
	return errors.Join(
		CheckName("cluster", b.Cluster),
		CheckName("node", b.Node),
		CheckText("version", b.Version, maxVersionLength),
		checkTime("created", b.Created),
		checkHex32("digest", b.Digest),
	)
}

// checkHex32 requires 32 bytes in lower-case hex, which is the form of SHA-256 hashes and public keys.
func checkHex32(field, text string) error {
	if raw, err := hex.DecodeString(text); err != nil || len(raw) != 32 || hex.EncodeToString(raw) != text {
		return fmt.Errorf("%s: %.80q is not 64 lower-case hex digits", field, text)
	}
	return nil
}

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
func (c *Checkpoint) Sign(key crypto.Signer) (string, error) { return sign(CheckpointKind, key, c) }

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
	return errors.Join(
		CheckName("cluster", c.Cluster),
		CheckName("node", c.Node),
		checkTime("issued", c.Issued),
		checkHex32("chain", c.Chain),
		checkOptional(checkHex32, "kept", c.Kept),
		errorIf(c.Row == 0 || c.Index == 0, "index, row: they must be at least 1"),
	)
}

// JoinTokenKind is the prefix of a join token.
const JoinTokenKind = "licet-join-v1" //nolint:gosec // G101: it is the name of a format, no secret

// JoinToken allows one named node to join a cluster until Expiry. The node also needs its certificate.
// The cluster does not store the token.
type JoinToken struct {
	Cluster string `json:"cluster"`
	Node    string `json:"node"`
	// Expiry is in UTC and whole seconds.
	Expiry time.Time `json:"expiry"`
}

// Sign validates the join token and returns it as a signed document.
func (j *JoinToken) Sign(key crypto.Signer) (string, error) { return sign(JoinTokenKind, key, j) }

// VerifyJoinToken verifies a join token and returns its content. The caller must check Expiry.
// Errors wrap ErrMalformed, ErrUnknownKey or ErrSignature.
func VerifyJoinToken(token string, keys []ed25519.PublicKey) (*JoinToken, error) {
	j, _, err := verifyAs[JoinToken](JoinTokenKind, token, keys)
	return j, err
}

// Validate returns an error that lists every invalid field.
func (j *JoinToken) Validate() error {
	return errors.Join(CheckName("cluster", j.Cluster), CheckName("node", j.Node), checkTime("expiry", j.Expiry))
}
