package auditfile

import (
	"crypto/sha256"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/licet/licet/fsm/trail"
)

// This file decodes the records in one block of a packed (compacted and compressed) audit file. A record is an audit
// entry, or a gap where entries are missing. Compaction drops routine entries, such as renewals, and counts them in the
// next entry that it keeps.

// packedRecord is an entry or gap that is not decoded yet.
type packedRecord struct {
	tag uint64 // tagEntry or tagGap
	// fold describes what compaction has dropped. OmittedRows counts the dropped entries directly before this one, and
	// PreviousChain is the value of the hash chain after them. Repeats counts the dropped copies of this entry, if it
	// is a denial.
	fold trail.Fold
	data []byte
}

func (e packedRecord) decode() (record Record, err error) {
	switch e.tag {
	case tagGap:
		record.Gap, err = decodeGap(e.data)
		return record, err
	case tagEntry:
		if record.Entry, err = DecodeEntry(e.data); err != nil {
			return record, err
		}
		if e.fold.OmittedRows > 0 || e.fold.Repeats > 0 {
			record.Entry.Fold = new(e.fold)
		}
		// Entries are numbered from 1, so fewer than Seq entries can have been dropped before this one.
		if e.fold.OmittedRows >= record.Entry.Seq {
			return record, ErrDamaged
		}
		return record, nil
	default:
		return record, ErrDamaged
	}
}

// recordParser splits a decompressed block into records. If the data ends early, it returns zeros and sets truncated.
type recordParser struct {
	rest      []byte
	truncated bool
}

// next reads one record: its tag, the fold if it is an entry, and then the size and the bytes of its data.
func (r *recordParser) next() (record packedRecord) {
	record.tag = r.readVarint()
	switch record.tag {
	case tagGap: // a gap has only its data
	case tagEntry:
		record.fold.OmittedRows = r.readVarint()
		record.fold.Repeats = r.readVarint()
		if record.fold.OmittedRows > 0 {
			copy(record.fold.PreviousChain[:], r.readBytes(sha256.Size))
		}
	default:
		r.rest = nil // an unknown tag: the next read sets truncated
	}
	dataSize := r.readVarint()
	record.data = r.readBytes(dataSize)
	return record
}

func (r *recordParser) readVarint() uint64 {
	n, size := protowire.ConsumeVarint(r.rest)
	if size < 0 {
		r.rest = nil
		r.truncated = true
		return 0
	}
	r.rest = r.rest[size:]
	return n
}

func (r *recordParser) readBytes(n uint64) (b []byte) {
	if n > uint64(len(r.rest)) {
		r.rest = nil
		r.truncated = true
		return nil
	}
	b, r.rest = r.rest[:n], r.rest[n:]
	return b
}
