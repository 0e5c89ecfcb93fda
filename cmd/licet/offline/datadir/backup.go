package datadir

import (
	"crypto/ed25519"
	"errors"
	"io"
	"time"

	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/internal/backup"
)

// BackupSummary describes a backup file in the output of commands.
type BackupSummary struct {
	File string `json:"file"`
	signed.BackupHeader
	Bytes  uint64      `json:"bytes"`
	SHA256 string      `json:"sha256"`
	Clock  time.Time   `json:"clock"`
	Counts []fsm.Count `json:"counts"`
	// Seal is "verified" if the signature was checked against --public-key, and "own" if it was checked only against
	// the key in the backup.
	Seal string `json:"seal"`
	// PrivateKey is true if the backup contains the cluster's private signing key.
	PrivateKey bool `json:"private_key,omitempty"`
}

// Describe summarises a backup that was read from the named file.
func Describe(name string, b *backup.Backup) BackupSummary {
	v := b.State.View()
	return BackupSummary{
		File:         name,
		BackupHeader: b.BackupHeader,
		Bytes:        b.Bytes,
		SHA256:       b.SHA256,
		Clock:        v.Clock().Wall(),
		Counts:       v.Counts(),
		Seal:         "own",
		PrivateKey:   b.SigningKey != nil,
	}
}

// OpenBackup reads a complete backup. With --public-key, it also verifies who signed it.
func OpenBackup(s *command.Session, name string, source io.Reader) (*backup.Backup, error) {
	b, err := backup.Read(source)
	switch {
	case errors.Is(err, backup.ErrDamaged), errors.Is(err, backup.ErrNewer), errors.Is(err, store.ErrSnapshotVersion):
		const next = "Use another copy of the backup, or the version of licet that wrote it."
		return nil, command.Failf(command.ExitRefused, next, "%.200s: %v", name, err)
	case err != nil:
		return nil, s.Usagef("%v", command.ShortenPathError(err))
	}
	if !s.IsSet("public-key") {
		return b, nil
	}
	keys, err := readPublicKeys(s, s.String("public-key"))
	if err != nil {
		return nil, err
	}
	if err := b.Verify(keys); err != nil {
		return nil, command.Failf(command.ExitRefused,
			"Do not restore this backup unless you know where it comes from.", "%.200s: %v", name, err)
	}
	return b, nil
}

// readPublicKeys reads one key or several.
func readPublicKeys(s *command.Session, name string) (keys []ed25519.PublicKey, err error) {
	text, err := s.ReadPEM("--public-key", name)
	if err != nil {
		return nil, err
	}
	if keys, err = client.ParsePublicKeys(text); err != nil {
		return nil, s.Usagef("--public-key: %s: %v", name, err)
	}
	return keys, nil
}
