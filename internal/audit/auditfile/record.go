// Package auditfile encodes and decodes the files of the audit trail.
//
// A plain file has JSON lines: a header, then entries, and gaps where the node never had the entries. An entry is a
// trail.Write, and is called a row in the stored formats. Each entry holds a hash of all entries before it, so files
// can be verified without the node. A packed file is the compressed and indexed form of a closed plain file.
package auditfile

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/licet/licet/fsm/trail"
)

// Version is the newest version of files that this build reads.
const Version = FoldingVersion

const (
	// FirstVersion is the version of exported files, and of a node's files until the cluster adopts rules.Revision4.
	FirstVersion = 1
	// FoldingVersion has the same line format. It says that heartbeats and repeated denials may be dropped ("folded")
	// from the file, and that older files may be packed. Earlier releases refuse this version, because they would
	// overlook packed files.
	FoldingVersion = 2
)

// timeLayout is RFC 3339 in UTC, with milliseconds.
const timeLayout = "2006-01-02T15:04:05.000Z"

// Hash is a value of the hash chain, which covers an entry and all entries before it.
type Hash = [sha256.Size]byte

// Header is the first line of a file.
type Header struct {
	Version int `json:"licet_audit"`
	// Node is the node that wrote the file.
	Node string `json:"node"`
	// FirstSeq is the number of the file's first entry, and HashBefore is the chain hash of the entry before it.
	FirstSeq   uint64  `json:"first"`
	HashBefore HexHash `json:"before"`
	// OldestRetainedSeq is the first entry that the node had in its files when it started this one. It distinguishes a
	// file that somebody removed from one that the node deleted to make room.
	OldestRetainedSeq uint64 `json:"oldest"`
}

// Gap is a range of entries that a node never had, because it installed a snapshot that no longer held them.
// Verification also uses the type for other ranges.
type Gap struct {
	From uint64 `json:"from"`
	To   uint64 `json:"to"`
	// HashAfter is the chain after To, or nil if the writer did not know it.
	HashAfter *Hash `json:"-"`
}

func (g Gap) String() string { return formatRange(g.From, g.To) }

// formatRange names entries in a sentence.
func formatRange(from, to uint64) string {
	if from == to {
		return fmt.Sprintf("entry %d", from)
	}
	return fmt.Sprintf("entries %d to %d", from, to)
}

// gapLine is the JSON form of a gap.
type gapLine struct {
	Gap struct {
		From  uint64   `json:"from"`
		To    uint64   `json:"to"`
		After *HexHash `json:"after,omitempty"`
	} `json:"gap"`
}

// entryLine is the JSON form of an entry. EncodedEntry is the complete entry, and the other fields are for human
// readers. Only exported lines have Chain, DenialFacts and Subject.
type entryLine struct {
	Seq       uint64 `json:"seq"`
	Time      string `json:"time"`
	Index     uint64 `json:"index"`
	Actor     string `json:"actor"`
	RequestID string `json:"request_id"`
	Kind      string `json:"kind"`
	Outcome   string `json:"outcome"`
	// DenialFacts has the details of a denial, Subject is the request, and Chain is the entry's chain hash.
	DenialFacts map[string]any  `json:"facts,omitempty"`
	Subject     json.RawMessage `json:"subject,omitempty"`
	Chain       string          `json:"chain,omitempty"`
	// The next three fields describe the entries that were dropped (folded) before this one; see trail.Fold. Only
	// exported lines have them.
	FoldedEntries  uint64   `json:"folded,omitempty"`
	LastFoldedHash *HexHash `json:"chain_before,omitempty"`
	FoldedRepeats  uint64   `json:"repeats,omitempty"`
	EncodedEntry   []byte   `json:"row"`
}

// HexHash is a Hash that is hexadecimal in JSON.
type HexHash Hash

// MarshalText implements encoding.TextMarshaler.
func (h HexHash) MarshalText() ([]byte, error) { return hex.AppendEncode(nil, h[:]), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (h *HexHash) UnmarshalText(text []byte) error {
	raw, err := hex.DecodeString(string(text))
	if err != nil || len(raw) != len(h) {
		return fmt.Errorf("%.80q is not a hash", text)
	}
	*h = HexHash(raw)
	return nil
}

// Record is a decoded line of an audit file. Exactly one field is set.
type Record struct {
	Header *Header
	Gap    *Gap
	Entry  *trail.Write
}

// LastSeq returns the last entry number that an entry or a gap covers.
func (r Record) LastSeq() uint64 {
	if r.Gap != nil {
		return r.Gap.To
	}
	return r.Entry.Seq
}

// ErrNewerVersion means that a newer version of licet wrote the data.
var ErrNewerVersion = errors.New("it was written by a newer version of licet; use that version")
