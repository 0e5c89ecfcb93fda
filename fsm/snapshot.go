package fsm

import (
	"bufio"
	"bytes"
	"crypto/ed25519"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// A snapshot is a stream in this format:
//
//	magic    8 bytes "LICETSNP"
//	version  uint32
//	frame    one SnapshotHeader
//	frame    one Record each, as many as the header says
//
// A frame consists of a uint32 length, a uint32 CRC-32C of the payload, and the protobuf payload.
// Numbers are big-endian. The reader recomputes the state's digest from the records and compares it with the header.
const (
	snapshotMagic = "LICETSNP"
	// SnapshotVersion is the version that this build writes, and the newest that it reads.
	SnapshotVersion = 1
	// MaxRecordBytes is more than any row takes. The largest is a contract with its pending revisions and its backlog.
	MaxRecordBytes = 64 << 20
	// snapshotBufferSize is the size of the read and write buffers.
	snapshotBufferSize = 64 << 10
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Snapshot writes the view to w. The state can go on applying entries meanwhile.
func (v *View) Snapshot(w io.Writer) error {
	// The writer keeps its first error, and Flush returns it.
	out := bufio.NewWriterSize(w, snapshotBufferSize)
	_, _ = out.Write(binary.BigEndian.AppendUint32([]byte(snapshotMagic), SnapshotVersion))
	digest, stored := v.Digest(), v.Fork().storedTables()
	header := &fsmpb.SnapshotHeader{
		Index:   v.LastIndex,
		Term:    v.LastTerm,
		WallMs:  v.Now.WallMs,
		PauseMs: v.Now.PauseMs,
		Digest:  digest[:],
		Records: recordCount(stored),
	}
	var encoder store.Encoder
	writeFrame(out, store.AppendSized(nil, header, header.SizeVT()))
	writeFrame(out, encoder.Record(base.MetaKind, v.Meta))
	writeFrame(out, store.AppendRecord(nil, base.CountersKind, v.Counters.Message()))
	for _, table := range stored {
		table.Scan(func(r store.Row) bool { return writeFrame(out, encoder.Record(table.Kind(), r)) })
	}
	if err := out.Flush(); err != nil {
		return fmt.Errorf("write snapshot: %w", err)
	}
	return nil
}

// recordCount counts the records of a snapshot: one for the meta row, one for the counters, and one for each other row.
func recordCount(stored []store.Stored) uint64 {
	rows := lists.Sum(stored, func(table store.Stored) uint64 {
		return uint64(table.Len()) //nolint:gosec // G115: a count is not negative
	})
	return 2 + rows
}

// writeFrame writes one frame, and reports whether the writer is still without an error.
func writeFrame(w *bufio.Writer, payload []byte) bool {
	size := uint32(len(payload)) //nolint:gosec // G115: a record is far smaller than 4 GiB
	head := binary.BigEndian.AppendUint32(w.AvailableBuffer(), size)
	head = binary.BigEndian.AppendUint32(head, crc32.Checksum(payload, castagnoli))
	_, _ = w.Write(head)
	_, err := w.Write(payload)
	return err == nil
}

// Restore reads a snapshot into a new state. On an error it returns no state, so the caller keeps
// its old one. Errors wrap store.ErrSnapshotVersion, store.ErrSnapshotDamaged or the reader's error.
func Restore(r io.Reader) (*State, error) { return RestoreWith(r, ed25519.Verify) }

// RestoreWith is like Restore, but leaves the signatures of contracts to check.
func RestoreWith(r io.Reader, check signed.SignatureCheck) (*State, error) {
	in := frameReader{r: bufio.NewReaderSize(r, snapshotBufferSize)}
	if err := in.readMagic(); err != nil {
		return nil, err
	}
	header := new(fsmpb.SnapshotHeader)
	if err := in.readFrame(header, headerShape()); err != nil {
		return nil, fmt.Errorf("header: %w", err)
	}
	s := loaderOf(New(), check)
	s.LastIndex, s.LastTerm = header.Index, header.Term
	s.RecountIndex = header.Index // loading rebuilds all counts and indexes
	s.Now = base.Clock{WallMs: header.WallMs, PauseMs: header.PauseMs}
	for n := range header.Records {
		if err := s.loadNextRecord(&in); err != nil {
			return nil, fmt.Errorf("record %d of %d: %w", n+1, header.Records, err)
		}
	}
	s.LoadedRecord = nil // was set by loadNextRecord
	if _, err := in.r.ReadByte(); err != io.EOF {
		return nil, fmt.Errorf("%w: it has extra data after its %d records", store.ErrSnapshotDamaged, header.Records)
	}
	// A second record with the same key overwrites the first, which leaves fewer rows than records.
	if header.Records > recordCount(s.storedTables()) {
		return nil, fmt.Errorf("%w: a record appears twice among its %d", store.ErrSnapshotDamaged, header.Records)
	}
	if err := s.finishLoading(header.Digest); err != nil {
		return nil, err
	}
	return s.State, nil
}

// loader fills a new state with the records of a snapshot.
type loader struct {
	*State
	byKind  map[store.RecordKind]store.Stored
	encoder *store.Encoder // for reload, whose decoded records may refer to its buffer
}

func loaderOf(empty *State, check signed.SignatureCheck) loader {
	s := loader{empty, map[store.RecordKind]store.Stored{}, new(store.Encoder)}
	s.CheckLoadedSignature = check
	for _, table := range s.storedTables() {
		s.byKind[table.Kind()] = table
	}
	return s
}

// loadNextRecord reads one record and adds it to the state.
func (s loader) loadNextRecord(in *frameReader) error {
	record := new(fsmpb.Record)
	if err := in.readFrame(record, recordShape()); err != nil {
		return err
	}
	// Storing a row adds the hash of its encoding to the state's checksum. Supply the bytes that were just read, so
	// that the row needn't be encoded again.
	s.LoadedRecord = in.payload
	return s.load(record)
}

// finishLoading computes the derived data that needs all rows, and checks that the rows have the given digest.
func (s loader) finishLoading(want []byte) error {
	for _, p := range s.PoolTable().Values() {
		if err := s.UseOf(p).CheckCharges(); err != nil {
			return err
		}
		s.queue().RecountLimits(p)
	}
	if err := s.trail().CheckTrail(); err != nil {
		return err
	}
	if digest := s.Digest(); !bytes.Equal(digest[:], want) {
		return fmt.Errorf("%w: its records have digest %s, but its header says %x", store.ErrSnapshotDamaged,
			digest, want)
	}
	return nil
}

// load adds one record to the state. The rows that it refers to must already be loaded.
func (s loader) load(r *fsmpb.Record) error {
	switch k := r.Kind.(type) {
	case nil:
		return fmt.Errorf("a record without a kind: %w", store.ErrSnapshotVersion)
	case *fsmpb.Record_Meta:
		m, err := base.MetaFromRecord(k.Meta)
		if err != nil {
			return store.Damaged(err)
		}
		s.SetMetaAndRules(m)
	case *fsmpb.Record_Counters:
		if err := s.Counters.Load(k.Counters); err != nil {
			return store.Damaged(err)
		}
	default:
		m := r.ProtoReflect()
		field := m.WhichOneof(m.Descriptor().Oneofs().Get(0))
		return s.byKind[field.Number()].Load(m.Get(field).Message().Interface())
	}
	return nil
}

type frameReader struct {
	r *bufio.Reader
	// payload is the payload of the last frame. It is valid until the next frame is read.
	payload []byte
}

// readMagic reads and checks the magic bytes and the version.
func (f *frameReader) readMagic() error {
	head := make([]byte, len(snapshotMagic)+4)
	if _, err := io.ReadFull(f.r, head); err != nil {
		return readError(err)
	}
	if string(head[:len(snapshotMagic)]) != snapshotMagic {
		return fmt.Errorf("%w: it does not start with %s", store.ErrSnapshotDamaged, snapshotMagic)
	}
	if v := binary.BigEndian.Uint32(head[len(snapshotMagic):]); v == 0 || v > SnapshotVersion {
		return fmt.Errorf("the snapshot has format %d, but this version reads 1 to %d: %w",
			v, SnapshotVersion, store.ErrSnapshotVersion)
	}
	return nil
}

// readFrame reads the next frame, and decodes it into a message. wireFormat describes the fields of that message.
func (f *frameReader) readFrame(into fastMessage, wireFormat *shape) error {
	if err := f.readPayload(); err != nil {
		return err
	}
	// Decoding allocates memory for each nested message, so limit their number. Short frames needn't be counted.
	couldHoldTooMany := len(f.payload) > minMessageBytes*maxMessages
	if couldHoldTooMany && wireFormat.countMessages(f.payload, maxNesting) > maxMessages {
		return fmt.Errorf("%w: a frame holds more than %d messages", store.ErrSnapshotDamaged, maxMessages)
	}
	switch err := decodeStrictly(f.payload, into, wireFormat); {
	case errors.Is(err, store.ErrUnknown): // the frame has something that only a newer build knows
		return fmt.Errorf("%w (%w)", store.ErrSnapshotVersion, err)
	case err != nil:
		return store.Damaged(err)
	}
	return nil
}

// readPayload reads the next frame into f.payload, and verifies its length and checksum.
func (f *frameReader) readPayload() error {
	var head [8]byte
	if _, err := io.ReadFull(f.r, head[:]); err != nil {
		return readError(err)
	}
	size := binary.BigEndian.Uint32(head[:4])
	wantSum := binary.BigEndian.Uint32(head[4:])
	if size > MaxRecordBytes {
		return fmt.Errorf("%w: a frame of %d bytes is longer than %d", store.ErrSnapshotDamaged, size, MaxRecordBytes)
	}
	// Read in steps, so that a corrupt length allocates little more than the input has.
	for f.payload = f.payload[:0]; len(f.payload) < int(size); {
		done := len(f.payload)
		step := min(int(size)-done, max(done, snapshotBufferSize))
		f.payload = slices.Grow(f.payload, step)[:done+step]
		if _, err := io.ReadFull(f.r, f.payload[done:]); err != nil {
			return readError(err)
		}
	}
	if crc32.Checksum(f.payload, castagnoli) != wantSum {
		return fmt.Errorf("%w: a checksum does not match", store.ErrSnapshotDamaged)
	}
	return nil
}

// readError wraps an error of the reader. An early end means that the snapshot is damaged.
func readError(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return fmt.Errorf("%w: it is truncated", store.ErrSnapshotDamaged)
	}
	return fmt.Errorf("read snapshot: %w", err)
}
