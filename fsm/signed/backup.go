package signed

import (
	"crypto"
	"crypto/ed25519"
	"encoding/hex"
	"errors"
	"fmt"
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
