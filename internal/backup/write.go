package backup

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"hash"
	"io"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/signed"
)

// Write writes a backup of a view of the state, and signs it with key. If withKey is set, the backup includes the key.
// The caller sets the header's author and time, and Write fills in the rest.
func Write(w io.Writer, view *fsm.View, header signed.BackupHeader, key ed25519.PrivateKey, withKey bool) error {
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
		out.writeFrame(secret)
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
