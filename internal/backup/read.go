package backup

import (
	"bufio"
	"bytes"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// A backup begins with a magic string and the format version. The rest consists of frames, each a length and a payload,
// in this order: the header, the chunks of a snapshot of the state, an empty frame, optionally the private signing key,
// and the seal. The seal is a signed document with the checksum of everything before it.

// uint32Bytes is the size of the format version, and of the length at the start of each frame.
const uint32Bytes = 4

// hasKeyFrame reports whether a backup of this format version includes the private signing key.
func hasKeyFrame(version uint32) bool { return version > versionWithoutKey }

// Backup is a backup that was read completely, and whose checksum and state digest are correct.
type Backup struct {
	signed.BackupHeader
	// State is the restored state of the cluster.
	State *fsm.State
	// SigningKey is the private half of the state's current signing key; nil if the backup is without it.
	SigningKey ed25519.PrivateKey
	// Bytes is the length of the file.
	Bytes uint64
	// SHA256 is the checksum of everything before the seal, which is the signed document at the end of the file.
	SHA256 string

	seal string
}

// Read reads a backup and checks that it is complete. An error comes from r, or wraps ErrDamaged. For a backup of a
// newer build, it wraps ErrNewer or store.ErrSnapshotVersion. Use Verify to check who signed the backup.
func Read(r io.Reader) (*Backup, error) {
	in := &frameReader{r: r, checksum: sha256.New()}
	b := new(Backup)
	version, err := in.readHeader(&b.BackupHeader)
	if err != nil {
		return nil, err
	}
	if b.State, err = in.readState(); err != nil {
		return nil, err
	}
	if hasKeyFrame(version) {
		if b.SigningKey, err = in.readSigningKey(); err != nil {
			return nil, err
		}
	}
	b.SHA256 = hex.EncodeToString(in.checksum.Sum(nil))
	bytesBeforeSeal := in.bytesRead
	if b.seal, err = in.readSeal(); err != nil {
		return nil, err
	}
	b.Bytes = in.bytesRead
	if err := b.checkConsistency(bytesBeforeSeal); err != nil {
		return nil, err
	}
	return b, nil
}

// isAtEOF tries to read one more byte, and reports whether the input has ended.
func isAtEOF(r io.Reader) bool {
	n, err := io.ReadFull(r, make([]byte, 1))
	return n == 0 && errors.Is(err, io.EOF)
}

// checkConsistency checks that the header, the state and the seal belong to the same backup.
func (b *Backup) checkConsistency(bytesBeforeSeal uint64) error {
	v := b.State.View()
	if v.ClusterID() != b.Cluster || v.Index() != b.Index || v.Term() != b.Term || v.Digest().String() != b.Digest {
		return fmt.Errorf("%w: its header does not match its contents", ErrDamaged)
	}
	// The backup's own keys show that its parts belong together, but not who wrote it.
	seal, err := signed.VerifyBackupSeal(b.seal, v.SigningKeys())
	if err != nil {
		return fmt.Errorf("%w: the signature: %w", ErrDamaged, err)
	}
	// The first of the state's signing keys is the current one.
	if key := b.SigningKey; key != nil && !v.SigningKeys()[0].Equal(key.Public()) {
		return fmt.Errorf("%w: its private key does not match the signing key in its contents", ErrDamaged)
	}
	if seal.BackupHeader != b.BackupHeader || seal.Bytes != bytesBeforeSeal || seal.SHA256 != b.SHA256 {
		return fmt.Errorf("%w: its checksum or header does not match its signature", ErrDamaged)
	}
	return nil
}

// Verify checks that one of the keys signed the backup. Its error wraps ErrWrongSigner.
func (b *Backup) Verify(keys []ed25519.PublicKey) error {
	if _, err := signed.VerifyBackupSeal(b.seal, keys); err != nil {
		return fmt.Errorf("%w: %w", ErrWrongSigner, err)
	}
	return nil
}

// frameReader reads and hashes the frames of a backup. As an io.Reader, it returns the snapshot, up to the empty frame
// that ends it.
type frameReader struct {
	r           io.Reader
	checksum    hash.Hash
	bytesRead   uint64
	unreadChunk []byte
	// err is the error that has ended Read. It is io.EOF at the end of the snapshot.
	err error
}

func (in *frameReader) Read(p []byte) (int, error) {
	if len(in.unreadChunk) == 0 && in.err == nil {
		in.unreadChunk, in.err = in.readFrame()
		if in.err == nil && len(in.unreadChunk) == 0 {
			in.err = io.EOF
		}
	}
	if in.err != nil {
		return 0, in.err
	}
	n := copy(p, in.unreadChunk)
	in.unreadChunk = in.unreadChunk[n:]
	return n, nil
}

func (in *frameReader) readHeader(into *signed.BackupHeader) (version uint32, err error) {
	head := make([]byte, len(magic)+uint32Bytes)
	if err := in.readFull(head); err != nil {
		return 0, err
	}
	if string(head[:len(magic)]) != magic {
		return 0, fmt.Errorf("%w: it does not start with %s", ErrDamaged, magic)
	}
	version = binary.BigEndian.Uint32(head[len(magic):])
	if version == 0 || version > Version {
		return 0, fmt.Errorf("the format is version %d, and this build reads versions 1 to %d: %w",
			version, Version, ErrNewer)
	}
	text, err := in.readFrame()
	if err != nil {
		return 0, err
	}
	if err := json.Unmarshal(text, into); err != nil {
		return 0, fmt.Errorf("%w: the header: %w", ErrDamaged, err)
	}
	// Decoding ignores some changes, such as unknown fields. Encoding the header again reveals them.
	encoded, err := json.Marshal(into)
	if err == nil && !bytes.Equal(text, encoded) {
		err = errors.New("it is altered")
	}
	if err := errors.Join(err, into.Validate()); err != nil {
		return 0, fmt.Errorf("%w: the header: %w", ErrDamaged, err)
	}
	return version, nil
}

// readState restores the state from the frames of the snapshot.
func (in *frameReader) readState() (*fsm.State, error) {
	state, err := fsm.Restore(in)
	frameUnreadable := in.err != nil && !errors.Is(in.err, io.EOF)
	switch {
	case frameUnreadable:
		return nil, in.err // report the cause, instead of its effect on Restore
	case errors.Is(err, store.ErrSnapshotDamaged):
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return state, err
}

// readSigningKey reads the frame of the private key. Its errors contain no key material.
func (in *frameReader) readSigningKey() (ed25519.PrivateKey, error) {
	text, err := in.readFrame()
	if err != nil {
		return nil, err
	}
	key, err := signed.ParsePrivateKey(text)
	if err != nil {
		return nil, fmt.Errorf("%w: the private key: %w", ErrDamaged, err)
	}
	return key, nil
}

func (in *frameReader) readFrame() ([]byte, error) {
	head := make([]byte, uint32Bytes)
	if err := in.readFull(head); err != nil {
		return nil, err
	}
	size := binary.BigEndian.Uint32(head)
	if size > maxFrameBytes {
		return nil, fmt.Errorf("%w: a frame of %d bytes exceeds the limit of %d", ErrDamaged, size, maxFrameBytes)
	}
	payload := make([]byte, size)
	return payload, in.readFull(payload)
}

func (in *frameReader) readFull(b []byte) error {
	_, err := io.ReadFull(in.r, b)
	switch {
	case errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF):
		return fmt.Errorf("%w: it is truncated", ErrDamaged)
	case err != nil:
		return fmt.Errorf("read backup: %w", err)
	}
	in.bytesRead += uint64(len(b))
	in.checksum.Write(b)
	return nil
}

// readSeal reads the signed document that must end a backup.
func (in *frameReader) readSeal() (string, error) {
	document, err := in.readFrame()
	if err != nil {
		return "", err
	}
	if !isAtEOF(in.r) {
		return "", fmt.Errorf("%w: it has extra data after its signature", ErrDamaged)
	}
	return string(document), nil
}

// maxLoadedBytes is the size of the largest backup that Check loads. A second copy of a larger state
// could take a running node's memory.
const maxLoadedBytes = 32 << 20

// Check verifies that a backup of the given size is complete and signed by one of the keys. It also loads the state,
// unless the backup is large.
func Check(r io.Reader, size int64, keys []ed25519.PublicKey) error {
	r = bufio.NewReader(r)
	if size <= maxLoadedBytes {
		b, err := Read(r)
		if err != nil {
			return err
		}
		return b.Verify(keys)
	}
	return checkWithoutLoading(r, keys)
}

// checkWithoutLoading verifies a backup's checksum and signature. It only hashes the snapshot, and doesn't decode it.
func checkWithoutLoading(r io.Reader, keys []ed25519.PublicKey) error {
	in := &frameReader{r: r, checksum: sha256.New()}
	version, err := in.readHeader(new(signed.BackupHeader))
	if err != nil {
		return err
	}
	if _, err := io.Copy(io.Discard, in); err != nil {
		return err
	}
	if hasKeyFrame(version) {
		if _, err := in.readSigningKey(); err != nil {
			return err
		}
	}
	sum := hex.EncodeToString(in.checksum.Sum(nil))
	document, err := in.readSeal()
	if err != nil {
		return err
	}
	seal, err := signed.VerifyBackupSeal(document, keys)
	switch {
	case err != nil:
		return fmt.Errorf("%w: %w", ErrWrongSigner, err)
	case seal.SHA256 != sum:
		return fmt.Errorf("%w: its checksum does not match its signature", ErrDamaged)
	}
	return nil
}
