package trail

import "crypto/sha256"

// Fold describes the audit rows that were left out before a row (a Write) that was kept. To save space, a node leaves
// heartbeats and repeated refusals out of its audit files. Each node does so independently, so a Fold is not part of
// the replicated state or of the row's hash.
type Fold struct {
	// OmittedRows is how many rows directly before this one were left out. If there are any, PreviousChain is the
	// chain value after the last of them.
	OmittedRows   uint64
	PreviousChain [sha256.Size]byte
	// Repeats is how many copies of this refusal were left out since the last one that was kept.
	Repeats uint64
}

// FirstSeq returns the number of the first row that was left out directly before w, or else w's own number.
func (w *Write) FirstSeq() uint64 {
	if w.Fold == nil {
		return w.Seq
	}
	return w.Seq - w.Fold.OmittedRows
}

// Occurrences returns how many requests the row stands for: itself and the repeats that were left out.
func (w *Write) Occurrences() uint64 {
	if w.Fold == nil {
		return 1
	}
	return 1 + w.Fold.Repeats
}
