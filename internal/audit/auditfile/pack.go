package auditfile

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
)

// A packed file is the compressed form of a closed audit file. It holds its blocks, then the Bloom filter of each
// block, then its Contents as JSON, and finally the length and the CRC-32 of that JSON. A block is one Zstandard frame
// of records, each of which begins with one of these tags.
const (
	// tagEntry is followed by the number of preceding entries that packing dropped, the number of repeats of a denial,
	// the hash chain after the dropped entries if there are any, and the length-prefixed entry.
	tagEntry = iota + 1
	// tagGap is followed by the length-prefixed JSON line of a gap.
	tagGap
)

const (
	// A block ends at maxBlockRecords or maxBlockBytes. A search reads whole blocks, and larger ones would compress
	// only a little better.
	maxBlockRecords = 256
	maxBlockBytes   = 256 << 10
	// footerBytes is the size of the length and the checksum at the end of the file.
	footerBytes = 8
)

// ErrDamaged means that a part of a file has changed since it was written.
var ErrDamaged = errors.New("it is damaged")

// Contents describes a packed file.
type Contents struct {
	// Header is the header of the original plain file.
	Header
	LastSeq  uint64  `json:"last"`
	LastHash HexHash `json:"chain"`
	// KeptHashBefore and KeptHash are the hash of kept entries before and after the file; see NextKeptHash.
	KeptHashBefore HexHash `json:"kept_before"`
	KeptHash       HexHash `json:"kept"`
	// SignedCheckpoint is the node's signature of LastSeq, LastHash and KeptHash.
	SignedCheckpoint string `json:"seal"`
	FirstEntryMs     int64  `json:"from_ms"`
	// LastDiscontinuitySeq is the entry number of the last gap or restored backup, in this file or an earlier one.
	LastDiscontinuitySeq uint64      `json:"broken,omitempty"`
	FiltersCRC           uint32      `json:"filters_crc"`
	Blocks               []blockInfo `json:"blocks"`
}

type blockInfo struct {
	LastSeq     uint64 `json:"last"`
	Bytes       uint32 `json:"bytes"`
	FilterBytes uint32 `json:"filter_bytes"`
}

// NextKeptHash extends the hash of kept entries by one record. The hash chain can't be followed across entries that
// packing dropped, so this second hash links the remaining ones, from file to file. It covers an entry's chain value
// rather than its content, so erasing names doesn't change it.
func NextKeptHash(kept HexHash, record Record) HexHash {
	if record.Gap != nil {
		return sha256.Sum256(AppendGap(kept[:], *record.Gap))
	}
	const uint64Bytes = 8
	b := make([]byte, 0, 2*sha256.Size+2*uint64Bytes)
	b = append(b, kept[:]...)
	b = append(b, record.Entry.Chain[:]...)
	b = binary.BigEndian.AppendUint64(b, record.Entry.FirstSeq())
	b = binary.BigEndian.AppendUint64(b, record.Entry.Occurrences())
	return sha256.Sum256(b)
}
