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
//	history  optional: the audit trail and the statistics (history.go), or those files that are in no Store
//
// A frame is a uint32 length and a payload. Numbers are big-endian. The cluster signs the seal with the key that also
// signs license keys. A backup includes that private key only on request. All functions are safe for concurrent use.
package backup

import (
	"bufio"
	"bytes"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"hash"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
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

// The generations that Prune keeps.
const (
	keptNewest = 3
	keptDays   = 7
	keptWeeks  = 5
)

// Stored is a backup in a directory.
type Stored struct {
	signed.BackupHeader
	Path  string
	Bytes int64
}

// Store returns the store that a node keeps beside its backup.
func (s Stored) Store() Store {
	return Store{Dir: filepath.Dir(s.Path), Cluster: s.Cluster, Node: s.Node}
}

// SameWriter reports whether one node of one cluster has written both backups.
func (s Stored) SameWriter(other Stored) bool {
	return s.Cluster == other.Cluster && s.Node == other.Node
}

// FileName returns the file name of a backup in a directory. It holds the cluster's id, so a backup
// never replaces that of another cluster.
func FileName(h signed.BackupHeader) string {
	return h.Created.UTC().Format("20060102T150405Z") + "-" + h.Cluster + "-" + h.Node + ".backup"
}

// Describe reads only the header of the backup in a regular file.
func Describe(path string) (Stored, error) {
	info, err := os.Stat(path)
	if err != nil {
		return Stored{}, err
	}
	if !info.Mode().IsRegular() {
		return Stored{}, fmt.Errorf("%w: it is not a regular file", ErrDamaged)
	}
	f, err := os.Open(path) //nolint:gosec // G304: the operator names it
	if err != nil {
		return Stored{}, err
	}
	s := Stored{Path: path, Bytes: info.Size()}
	_, err = (&frameReader{r: f, checksum: sha256.New()}).readHeader(&s.BackupHeader)
	return s, errors.Join(err, f.Close())
}

// List returns the backups in a directory, the newest first. It skips other files. A directory that
// does not exist has none.
func List(dir string) ([]Stored, error) {
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	var list []Stored
	for _, e := range entries {
		if !strings.HasSuffix(e.Name(), ".backup") {
			continue
		}
		if s, err := Describe(filepath.Join(dir, e.Name())); err == nil {
			list = append(list, s)
		}
	}
	slices.SortStableFunc(list, func(a, b Stored) int { return b.Created.Compare(a.Created) })
	return list, nil
}

// Prune deletes old backups among the selected ones. It keeps the 3 newest backups, the first backup of each of the
// last 7 days, and the first of each of the last 5 weeks. Days and weeks without a backup don't count. Prune ignores
// files that somebody has renamed.
func Prune(dir string, selects func(Stored) bool) error {
	list, err := List(dir)
	list = slices.DeleteFunc(list, func(s Stored) bool {
		return !selects(s) || filepath.Base(s.Path) != FileName(s.BackupHeader)
	})
	kept := map[string]bool{}
	keepFirstOfPeriods := func(period time.Duration, count int) {
		for i, s := range list {
			start := s.Created.Truncate(period)
			// The list has the newest backup first, so list[i+1] is the next older one.
			isFirst := i+1 == len(list) || !list[i+1].Created.Truncate(period).Equal(start)
			if isFirst && count > 0 {
				kept[s.Path] = true
				count--
			}
		}
	}
	keepFirstOfPeriods(time.Second, keptNewest) // with so short a period, each backup is the first of its own
	keepFirstOfPeriods(24*time.Hour, keptDays)
	keepFirstOfPeriods(7*24*time.Hour, keptWeeks)
	for _, s := range list {
		if !kept[s.Path] {
			err = errors.Join(err, os.Remove(s.Path))
		}
	}
	return err
}

// uint32Bytes is the size of the format version, and of the length at the start of each frame.
const uint32Bytes = 4

// Backup is a backup that was read completely, and whose checksum and state digest are correct.
type Backup struct {
	signed.BackupHeader
	// State is the restored state of the cluster.
	State *fsm.State
	// SigningKey is the private half of the state's current signing key; nil if the backup is without it.
	SigningKey ed25519.PrivateKey
	// TokenKey is the key from which the cluster derived its tokens' secrets. Only WriteForRebuild includes it.
	TokenKey []byte
	// Bytes is the length of the file, and StateBytes its length without the history.
	Bytes, StateBytes uint64
	// SHA256 is the checksum of everything before the seal. The seal signs it.
	SHA256 string
	// FileSHA256 is the checksum of the whole file, as sha256sum prints it.
	FileSHA256 string
	// NeedsStore means that the closed files of the history are in a Store, and not in the backup.
	NeedsStore bool

	seal string
}

// Read reads a backup and checks that it is complete. An error comes from r, or wraps ErrDamaged. For a backup of a
// newer build, it wraps ErrNewer or store.ErrSnapshotVersion. Use Verify to check who signed the backup.
func Read(r io.Reader) (*Backup, error) {
	in := &frameReader{r: r, checksum: sha256.New()}
	b, err := in.readState()
	if err != nil {
		return nil, err
	}
	if err := in.checkHistory(b); err != nil {
		return nil, err
	}
	return b, nil
}

// ReadState is like Read, but stops before the history. Bytes and FileSHA256 stay unset.
func ReadState(r io.Reader) (*Backup, error) {
	return (&frameReader{r: r, checksum: sha256.New()}).readState()
}

// checkHistory reads the rest of a backup.
func (in *frameReader) checkHistory(b *Backup) error {
	rest := &io.LimitedReader{R: io.TeeReader(in.r, in.checksum), N: math.MaxInt64} // it only counts
	err := ReadHistory(rest)(func(f HistoryFile) error {
		b.NeedsStore = b.NeedsStore || f.Name == storeMark
		return nil
	})
	b.Bytes = b.StateBytes + uint64(max(math.MaxInt64-rest.N, 0))
	b.FileSHA256 = hex.EncodeToString(in.checksum.Sum(nil))
	return err
}

func (in *frameReader) readState() (*Backup, error) {
	b := new(Backup)
	version, err := in.readHeader(&b.BackupHeader)
	if err != nil {
		return nil, err
	}
	b.State, err = fsm.Restore(in)
	switch {
	case in.err != nil && !errors.Is(in.err, io.EOF):
		return nil, in.err // report the cause, instead of its effect on Restore
	case errors.Is(err, store.ErrSnapshotDamaged):
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	case err != nil:
		return nil, err
	}
	bytesBeforeSeal, err := in.readTrailer(b, version)
	if err != nil {
		return nil, err
	}
	if err := b.checkConsistency(bytesBeforeSeal); err != nil {
		return nil, err
	}
	return b, nil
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

// readTrailer reads what follows the snapshot into b. Its errors contain no key material.
func (in *frameReader) readTrailer(b *Backup, version uint32) (bytesBeforeSeal uint64, err error) {
	if version > versionWithoutKey {
		text, err := in.readFrame()
		if err != nil {
			return 0, err
		}
		if b.SigningKey, err = signed.ParsePrivateKey(text); err != nil {
			return 0, fmt.Errorf("%w: the private key: %w", ErrDamaged, err)
		}
		block, _ := pem.Decode(text) // ParsePrivateKey has found it
		b.TokenKey, _ = hex.DecodeString(block.Headers[tokenKeyHeader])
	}
	b.SHA256 = hex.EncodeToString(in.checksum.Sum(nil))
	bytesBeforeSeal = in.bytesRead
	seal, err := in.readFrame()
	if err != nil {
		return 0, err
	}
	b.seal = string(seal)
	b.StateBytes = in.bytesRead
	return bytesBeforeSeal, nil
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

// maxLoadedBytes is the size of the largest backup that Check loads. A second copy of a larger state
// could take a running node's memory.
const maxLoadedBytes = 32 << 20

// Check verifies that a backup is complete and signed by one of the keys. It also loads the state, unless its size is
// large.
func Check(r io.Reader, size int64, keys []ed25519.PublicKey) error {
	r = bufio.NewReader(r)
	if size <= maxLoadedBytes {
		b, err := Read(r)
		if err != nil {
			return err
		}
		return b.Verify(keys)
	}
	// Only hash the snapshot, without decoding it.
	in := &frameReader{r: r, checksum: sha256.New()}
	b := new(Backup)
	version, err := in.readHeader(&b.BackupHeader)
	if err != nil {
		return err
	}
	if _, err := io.Copy(io.Discard, in); err != nil {
		return err
	}
	if _, err := in.readTrailer(b, version); err != nil {
		return err
	}
	if err := in.checkHistory(b); err != nil {
		return err
	}
	seal, err := signed.VerifyBackupSeal(b.seal, keys)
	switch {
	case err != nil:
		return fmt.Errorf("%w: %w", ErrWrongSigner, err)
	case seal.SHA256 != b.SHA256:
		return fmt.Errorf("%w: its checksum does not match its signature", ErrDamaged)
	}
	return nil
}

// Write writes a backup of a view of the state, and signs it with key. If withKey is set, the backup includes the key.
// The caller sets the header's author and time, and Write fills in the rest.
func Write(w io.Writer, view *fsm.View, header signed.BackupHeader, key ed25519.PrivateKey, withKey bool) error {
	return writeWithHeaders(w, view, header, key, withKey, nil)
}

// tokenKeyHeader is a header of the private key's PEM block, which earlier releases ignore.
const tokenKeyHeader = "Token-Key"

// WriteForRebuild writes a backup again, with the keys from its cluster's recovery file.
func (b *Backup) WriteForRebuild(w io.Writer, key ed25519.PrivateKey, tokenKey []byte) error {
	headers := map[string]string{tokenKeyHeader: hex.EncodeToString(tokenKey)}
	return writeWithHeaders(w, b.State.View(), b.BackupHeader, key, true, headers)
}

func writeWithHeaders(
	w io.Writer, view *fsm.View, header signed.BackupHeader,
	key ed25519.PrivateKey, withKey bool, keyHeaders map[string]string,
) error {
	header.Cluster = view.ClusterID()
	header.Index = view.Index()
	header.Term = view.Term()
	header.Digest = view.Digest().String()
	if err := header.Validate(); err != nil {
		return err
	}
	text, err := json.Marshal(header)
	if err != nil {
		return err
	}
	out := &frameWriter{out: w, checksum: sha256.New()}
	version := uint32(versionWithoutKey)
	if withKey {
		version = Version
	}
	out.writeRaw(binary.BigEndian.AppendUint32([]byte(magic), version))
	out.writeFrame(text)
	if err := view.Snapshot(out); err != nil {
		return err
	}
	out.flush()
	out.writeFrame(nil) // an empty frame ends the snapshot
	if withKey {
		secret, err := signed.EncodePrivateKey(key)
		if err != nil {
			return err
		}
		block, _ := pem.Decode(secret)
		block.Headers = keyHeaders
		out.writeFrame(pem.EncodeToMemory(block))
	}
	seal := signed.BackupSeal{
		BackupHeader: header, Bytes: out.bytesWritten, SHA256: hex.EncodeToString(out.checksum.Sum(nil)),
	}
	document, err := seal.Sign(key)
	if err != nil {
		return err
	}
	out.writeFrame([]byte(document))
	return out.err
}

// frameWriter splits a stream into length-prefixed frames, hashes all that it writes, and remembers the first error.
type frameWriter struct {
	out          io.Writer
	checksum     hash.Hash
	bytesWritten uint64
	pending      []byte
	err          error
}

func (w *frameWriter) Write(b []byte) (int, error) {
	for rest := b; len(rest) > 0; {
		n := min(len(rest), chunkBytes-len(w.pending))
		w.pending = append(w.pending, rest[:n]...)
		rest = rest[n:]
		if len(w.pending) == chunkBytes {
			w.flush()
		}
	}
	if w.err != nil {
		return 0, w.err
	}
	return len(b), nil
}

func (w *frameWriter) flush() {
	if len(w.pending) > 0 {
		w.writeFrame(w.pending)
		w.pending = w.pending[:0]
	}
}

func (w *frameWriter) writeFrame(payload []byte) {
	//nolint:gosec // G115: a frame is far shorter than 2^32 bytes
	w.writeRaw(binary.BigEndian.AppendUint32(nil, uint32(len(payload))))
	w.writeRaw(payload)
}

func (w *frameWriter) writeRaw(b []byte) {
	if w.err != nil {
		return
	}
	w.bytesWritten += uint64(len(b))
	w.checksum.Write(b)
	_, w.err = w.out.Write(b)
}
