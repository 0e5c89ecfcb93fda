// Package backup is the format of backups: one state of a cluster in a file, which can be
// checked without the cluster and restored into one.
//
// A backup is a stream:
//
//	magic    8 bytes "LICETBAK"
//	version  uint32
//	header   frame: JSON of signed.BackupHeader
//	chunk    frame each: bytes of a snapshot of package fsm, as many as it takes
//	end      frame of length 0
//	key      frame, in version 2 alone: the private half of the current signing key, PKCS #8 PEM
//	seal     frame: a signed document (signed.BackupSeal) with the SHA-256 of all before
//
// A frame is a uint32 length and a payload. Numbers are big-endian. The cluster signs the seal with the key that also
// signs license keys. A backup includes that private key only on request. All functions are safe for concurrent use.
package backup

import (
	"errors"
)

const (
	magic = "LICETBAK"
	// Version is the newest version that this build reads; without a key it writes version 1.
	Version           = 2
	versionWithoutKey = 1
	// chunkBytes is how much of a snapshot is in a frame.
	chunkBytes = 256 << 10
	// maxFrameBytes bounds what a damaged length can make a reader allocate.
	maxFrameBytes = 1 << 20
)

// Errors of Read. They are wrapped with what was found.
var (
	// ErrDamaged means that the file is truncated, altered or not a backup.
	ErrDamaged = errors.New("the backup is damaged")
	// ErrNewer says that a newer build wrote the backup.
	ErrNewer = errors.New("the backup was written by a newer version of licet; use that version")
	// ErrWrongSigner says that none of the given keys signed the backup.
	ErrWrongSigner = errors.New("the backup is not signed by this cluster")
)
