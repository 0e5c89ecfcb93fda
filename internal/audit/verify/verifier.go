package verify

import (
	"bytes"
	"cmp"
	"crypto/ed25519"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"slices"

	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
)

// The audit trail is a series of numbered entries, each with a hash that covers the entry before it: the hash chain.
// A plain file has one record on each line: a header, an entry, or a gap, which stands for entries that the node never
// had. Older files are packed: compressed, signed, and without routine entries such as renewals.

// Check verifies the hash chain of one audit directory or exported file. The node may be running. With keys, it also
// verifies the signatures of packed files and of entries whose names were erased.
func Check(dir string, keys []ed25519.PublicKey) (*Report, error) {
	list, damaged, err := auditdir.ListFiles(dir)
	if err != nil {
		return nil, err
	}
	v := &verifier{Report: Report{Dir: dir}, keys: keys, deletion: auditdir.ReadDeletionCheckpoint(dir)}
	for _, f := range damaged {
		v.DamagedCopies = append(v.DamagedCopies, filepath.Base(f.Path))
	}
	for i, f := range list {
		v.exported = f.Exported
		isNewest := i == len(list)-1
		err := v.checkFile(f, isNewest)
		if errors.Is(err, fs.ErrNotExist) && !v.hasOpenedFile {
			v.oldestFileDeleted = true // it was deleted meanwhile to make room
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", f.Path, err)
		}
	}
	v.finish()
	return &v.Report, nil
}

// verifier fills in a Report while it reads a directory. It records each fault and continues.
type verifier struct {
	Report
	// ChainChecker's last hash is unknown at the start, and after missing or unreadable entries.
	auditfile.ChainChecker
	hasOpenedFile bool
	// oldestFileDeleted is true if the node deleted its oldest file during the check, which is not a fault.
	oldestFileDeleted bool
	keys              []ed25519.PublicKey
	// deletion certifies the deletion of entries at the end of their retention period. Its Cut is false if there
	// was none, and its Row is the last deleted entry.
	deletion signed.Checkpoint
	// expectedStartSeq is the entry with which the directory should begin, according to the newest header.
	expectedStartSeq uint64
	actualStartSeq   uint64
	// missing has the ranges of entries that were skipped without a gap record. They become faults only in finish,
	// because the entries may still turn up out of order.
	missing []auditfile.Gap
	// fileName and line are the current position, for faults.
	fileName string
	line     int
}

func (v *verifier) addFaultf(seq uint64, format string, args ...any) {
	v.Report.addFault(Fault{seq, v.fileName, v.line, fmt.Sprintf(format, args...)})
}

// checkFile checks a packed (compacted) file, or a plain one with a record on each line. The newest file may be empty
// or end within a line, because the node may still be writing it.
func (v *verifier) checkFile(f auditdir.File, newest bool) error {
	source, packed, err := f.Open()
	if err != nil {
		return err
	}
	defer func() { _ = source.Close() }() // it was only read
	v.fileName = filepath.Base(source.Name())
	if !v.hasOpenedFile {
		v.hasOpenedFile = true
		v.NextSeq = f.FirstSeq
		v.actualStartSeq = f.FirstSeq
	}
	if packed {
		return v.checkPacked(source, f)
	}
	scanner := auditfile.NewLineScanner(f.TextReader(source))
	for {
		if err := scanner.Scan(); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return err
		}
		v.line = scanner.LineNumber
		if err := v.checkPlainLine(scanner, f, newest); err != nil {
			return err
		}
	}
	isEmpty := scanner.NextOffset == 0
	switch {
	case isEmpty && newest:
		v.UnfinishedSeq = v.NextSeq
	case isEmpty:
		v.addFaultf(f.FirstSeq, "the file is empty; it should start with entry %d", f.FirstSeq)
	}
	return nil
}

// checkPlainLine checks the scanner's current line. It fails only if the line's format is too new to be checked.
func (v *verifier) checkPlainLine(scanner *auditfile.LineScanner, f auditdir.File, newest bool) error {
	record, err := auditfile.DecodeLine(scanner.Text)
	// An editor may have removed an exported file's final newline, so its last line counts if it can be decoded.
	lacksOnlyNewline := f.Exported && err == nil
	stillBeingWritten := newest && !scanner.HasNewline && !lacksOnlyNewline
	switch {
	case errors.Is(err, auditfile.ErrNewerVersion):
		return fmt.Errorf("line %d: %w", scanner.LineNumber, err)
	case f.Exported && len(bytes.TrimSpace(scanner.Text)) == 0: // ignore a blank line
	case stillBeingWritten:
		v.UnfinishedSeq = v.NextSeq
	case err != nil:
		v.reportUnreadable(auditfile.PeekSeq(scanner.Text), err)
	case record.Header != nil:
		v.checkHeader(record.Header, f)
	default:
		v.checkPlainRecord(record, f)
	}
	return nil
}

// checkPlainRecord checks an entry or a gap of a file that is not packed.
func (v *verifier) checkPlainRecord(record auditfile.Record, f auditdir.File) {
	if v.line == 1 && !f.Exported {
		v.addFaultf(f.FirstSeq, "the file has no header; it should start with entry %d", f.FirstSeq)
	}
	switch {
	case record.Gap != nil:
		v.checkGap(record.Gap)
	case record.Entry.Fold != nil && !f.Exported:
		v.reportUnreadable(record.Entry.Seq,
			errors.New("it refers to compacted entries, which only a compacted file can have"))
	default:
		v.checkEntry(record.Entry)
	}
}

// reportUnreadable reports a line that has changed since it was written. seq is the entry number that the line seems
// to have. If that is the expected entry, the check moves past it, so that it isn't also reported as missing.
func (v *verifier) reportUnreadable(seq uint64, err error) {
	if seq == v.NextSeq {
		v.addFaultf(seq, "entry %d is altered: %v", seq, err)
		v.NextSeq++
		v.LastHashKnown = false
		return
	}
	v.addFaultf(seq, "the line can't be read: %v", err)
}

// checkHeader checks that a header belongs to its file, and continues the hash chain of the entries before the file.
func (v *verifier) checkHeader(h *auditfile.Header, f auditdir.File) {
	if h.FirstSeq != f.FirstSeq || v.line > 1 {
		v.addFaultf(h.FirstSeq, "the header belongs to a file that starts with entry %d", h.FirstSeq)
		return
	}
	v.Node = h.Node
	v.expectedStartSeq = h.OldestRetainedSeq
	followsDeletion := v.deletion.Cut && v.deletion.Row+1 == h.FirstSeq
	if followsDeletion && v.deletion.Chain != hex.EncodeToString(h.HashBefore[:]) {
		v.addFaultf(h.FirstSeq, "the file does not continue from the signed record of the deletion of entries up to %d",
			v.deletion.Row)
	}
	v.skipTo(h.FirstSeq)
	hashBeforeFile := auditfile.Hash(h.HashBefore)
	if !v.LastHashKnown {
		v.LastHash = hashBeforeFile
		v.LastHashKnown = true
	} else if v.LastHash != hashBeforeFile {
		v.addFaultf(h.FirstSeq,
			"the file does not continue where the previous file ends: entry %d or the header is altered", h.FirstSeq-1)
	}
}

// skipTo advances to an entry, and records any skipped entries as missing.
func (v *verifier) skipTo(seq uint64) {
	if seq > v.NextSeq {
		v.missing = append(v.missing, auditfile.Gap{From: v.NextSeq, To: seq - 1})
		v.NextSeq = seq
		v.LastHashKnown = false
	}
}

func (v *verifier) checkGap(g *auditfile.Gap) {
	v.skipTo(g.From)
	if g.From < v.NextSeq {
		v.addFaultf(g.From, "a gap starting at entry %d appears after entry %d", g.From, v.NextSeq-1)
		return
	}
	v.Gaps = append(v.Gaps, *g)
	v.SkipGap(g)
}

// checkEntry checks that an entry is in order and continues the hash chain. An entry also stands for those that packing
// dropped ("folded") just before it: if 7 to 9 were folded, the next entry has FirstSeq 7 and Seq 10.
func (v *verifier) checkEntry(entry *trail.Write) {
	v.skipTo(entry.FirstSeq())
	if entry.Seq < v.NextSeq {
		v.reportOutOfOrder(entry.Seq)
		return
	}
	// Start at v.NextSeq rather than at FirstSeq, because the ranges may overlap in an export that was sent again.
	first := v.NextSeq
	v.addEntryToTotals(entry, first)
	if entry.Erased() && v.keys != nil && !entry.SealedBy(v.keys) {
		v.addFaultf(entry.Seq,
			"entry %d is altered: it claims that names were erased, but no key of the cluster signed the erasure",
			entry.Seq)
	}
	// Verifying needs the preceding hash, which comes from the previous line or is stored with the folded entries.
	// Without that hash, Advance accepts any entry.
	followsFoldedEntries := first < entry.Seq
	verifiable := v.LastHashKnown || followsFoldedEntries
	if !v.Advance(entry) {
		v.addFaultf(entry.Seq, "entry %d is altered: it does not follow from entry %d", entry.Seq, entry.Seq-1)
		return
	}
	if verifiable {
		v.markVerified(first, entry.Seq)
	}
}

// addEntryToTotals updates the report's totals with an entry that stands for the numbers from first to its own.
func (v *verifier) addEntryToTotals(entry *trail.Write, first uint64) {
	v.StoredEntries++
	v.FoldedEntries += entry.Seq - first
	if entry.Erased() {
		v.ErasedEntries++
	}
	if v.FirstSeq == 0 {
		v.FirstSeq = first
	}
	v.LastSeq = entry.Seq
	v.LastHashHex = fmt.Sprintf("%x", entry.Chain)
}

// markVerified adds entries to verifiedRanges, and extends the last range if they follow it directly.
func (v *verifier) markVerified(from, to uint64) {
	if last := len(v.verifiedRanges) - 1; last >= 0 && v.verifiedRanges[last].To == from-1 {
		v.verifiedRanges[last].To = to
		return
	}
	v.verifiedRanges = append(v.verifiedRanges, auditfile.Gap{From: from, To: to})
}

// reportOutOfOrder reports an entry that appears after later ones.
func (v *verifier) reportOutOfOrder(seq uint64) {
	for i, gap := range v.missing {
		if gap.From <= seq && seq <= gap.To {
			stillMissing := subtractRange(gap, auditfile.Gap{From: seq, To: seq})
			v.missing = slices.Replace(v.missing, i, i+1, stillMissing...)
			v.addFaultf(seq, "entry %d is out of order: it appears after entry %d", seq, v.NextSeq-1)
			return
		}
	}
	v.addFaultf(seq, "entry %d appears twice", seq)
}

// subtractRange returns the parts of base that are outside removed.
func subtractRange(base, removed auditfile.Gap) []auditfile.Gap {
	var rest []auditfile.Gap
	if base.From < removed.From {
		rest = append(rest, auditfile.Gap{From: base.From, To: min(base.To, removed.From-1)})
	}
	if base.To > removed.To {
		rest = append(rest, auditfile.Gap{From: max(base.From, removed.To+1), To: base.To})
	}
	return rest
}

// finish reports the missing entries, and sorts the faults.
func (v *verifier) finish() {
	v.fileName = ""
	v.line = 0
	if v.deletion.Cut {
		lastDeleted := v.deletion.Row
		v.LastExpiredSeq = lastDeleted
		v.expectedStartSeq = max(v.expectedStartSeq, lastDeleted+1)
	}
	beginsTooLate := v.expectedStartSeq != 0 && v.expectedStartSeq < v.actualStartSeq
	if beginsTooLate && !v.oldestFileDeleted {
		v.missing = append(v.missing, auditfile.Gap{From: v.expectedStartSeq, To: v.actualStartSeq - 1})
	}
	for _, gap := range v.missing {
		v.addFaultf(gap.From, "%s missing", rangeWithVerb(gap))
	}
	slices.SortStableFunc(v.Faults, func(a, b Fault) int { return cmp.Compare(a.Seq, b.Seq) })
}

// rangeWithVerb begins a sentence: "entry 7 is" or "entries 7 to 9 are".
func rangeWithVerb(g auditfile.Gap) string {
	if g.From == g.To {
		return g.String() + " is"
	}
	return g.String() + " are"
}
