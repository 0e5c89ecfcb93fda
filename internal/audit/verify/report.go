package verify

import (
	"fmt"

	"github.com/licet/licet/internal/audit/auditfile"
)

// maxFaults is how many faults are reported for a directory. An altered file could have one on each line.
const maxFaults = 100

// Fault is a sign that audit files were altered or damaged.
type Fault struct {
	// Seq is the number of the affected entry, or 0 if it is unknown.
	Seq uint64 `json:"row,omitempty"`
	// File and Line locate the fault, if it has a single location.
	File string `json:"file,omitempty"`
	Line int    `json:"line,omitempty"`
	Text string `json:"text"`
}

func (f Fault) String() string {
	if f.File == "" {
		return f.Text
	}
	if f.Line == 0 {
		return f.File + ": " + f.Text
	}
	return fmt.Sprintf("%s, line %d: %s", f.File, f.Line, f.Text)
}

// Report is the result of verifying one audit directory or exported file.
type Report struct {
	Dir  string `json:"dir"`
	Node string `json:"node,omitempty"`
	// FirstSeq and LastSeq are 0 if there are no entries.
	FirstSeq      uint64 `json:"first"`
	LastSeq       uint64 `json:"last"`
	StoredEntries uint64 `json:"rows"`
	LastHashHex   string `json:"chain,omitempty"`
	// Gaps are the entries that the node never had, according to its own records.
	Gaps []auditfile.Gap `json:"gaps,omitempty"`
	// UnfinishedSeq is the number of a partly written entry at the end of the last file, or 0. Either the node is still
	// writing the entry, or the node was killed and will complete the entry at its next start.
	UnfinishedSeq uint64 `json:"unfinished,omitempty"`
	// DamagedCopies lists the copies of files that the node found damaged when it started.
	DamagedCopies []string `json:"aside,omitempty"`
	// Certification says how far checkpoints certify the entries. It is nil if no checkpoint's signature was verified.
	Certification *Certification `json:"signed,omitempty"`
	// FoldedEntries counts the heartbeats and repeated denials that packing dropped. In a node's files, signatures
	// prove that nothing else was dropped. For an exported file, only a comparison with a node's files proves it.
	FoldedEntries uint64 `json:"folded,omitempty"`
	// ErasedEntries is how many entries had names taken out. Only the cluster's keys prove what these entries say.
	ErasedEntries uint64 `json:"erased,omitempty"`
	// LastExpiredSeq is the last entry that was deleted at the end of its retention period, according to a checkpoint.
	LastExpiredSeq uint64 `json:"cut,omitempty"`
	// Faults is empty if every entry follows from the one before.
	Faults []Fault `json:"damage,omitempty"`
	// OmittedFaults counts the faults beyond maxFaults.
	OmittedFaults int `json:"more_damage,omitempty"`

	// verifiedRanges are the ranges of entries whose hash chain is intact.
	verifiedRanges []auditfile.Gap
	exported       bool
	packs          []packSummary
}

// IsExported reports whether an exported file was verified, rather than a directory.
func (r *Report) IsExported() bool { return r.exported }

func (r *Report) addFault(f Fault) {
	if len(r.Faults) == maxFaults {
		r.OmittedFaults++
		return
	}
	r.Faults = append(r.Faults, f)
}
