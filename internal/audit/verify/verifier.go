package verify

import (
	"bytes"
	"cmp"
	"crypto/ed25519"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
)

// Check verifies the hash chain of one audit directory or exported file. The node may be running. With keys, it also
// verifies the signatures of packed files and of entries whose names were erased. Only [All] checks the checkpoints.
func Check(dir string, keys []ed25519.PublicKey) (*Report, error) {
	list, damaged, err := auditdir.ListFiles(dir)
	if err != nil {
		return nil, err
	}
	v := &verifier{Dir: dir, keys: keys, deletion: auditdir.ReadDeletionCheckpoint(dir)}
	v.yield = func() error { return nil }
	for _, f := range damaged {
		v.DamagedCopies = append(v.DamagedCopies, filepath.Base(f.Path))
	}
	for i, f := range list {
		v.exported = f.Exported
		err := v.checkFile(f, i == len(list)-1)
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

// CheckPacked verifies one packed file by itself, and returns its first fault. yield is called between blocks.
func CheckPacked(f auditdir.File, keys []ed25519.PublicKey, yield func() error) error {
	v := &verifier{keys: keys, yield: yield}
	if err := v.checkFile(f, false); err != nil {
		return err
	}
	v.expectedStartSeq = 0 // the files before it are not part of the check
	v.finish()
	if len(v.Faults) > 0 {
		return fmt.Errorf("%w: %s", auditfile.ErrDamaged, v.Faults[0].Text)
	}
	return nil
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
	yield             func() error
	// deletion certifies the deletion of entries at the end of their retention period. Its Cut is false if there
	// was none, and its Row is the last deleted entry.
	deletion signed.Checkpoint
	// expectedStartSeq is the entry with which the directory should begin, according to the newest header.
	expectedStartSeq uint64
	actualStartSeq   uint64
	// missing has the ranges of entries that were skipped without a gap record. They become faults only in finish,
	// because the entries may still turn up out of order.
	missing []auditfile.Gap
}

// checkFile checks a plain or packed file. The newest may be empty or end within a line, while the node writes it.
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
	for scanner.Scan() {
		v.line = scanner.LineNumber
		if err := v.checkPlainLine(scanner, f, newest); err != nil {
			return err
		}
	}
	switch isEmpty := scanner.NextOffset == 0; {
	case scanner.Err != nil:
		return scanner.Err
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
	if !v.LastHashKnown {
		v.LastHash = h.HashBefore
		v.LastHashKnown = true
	} else if v.LastHash != h.HashBefore {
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

// checkEntry checks that an entry is in order and continues the hash chain.
func (v *verifier) checkEntry(entry *trail.Write) {
	v.skipTo(entry.FirstSeq())
	if entry.Seq < v.NextSeq {
		v.reportOutOfOrder(entry.Seq)
		return
	}
	// Start at v.NextSeq rather than at FirstSeq, because the ranges may overlap in an export that was sent again.
	first := v.NextSeq
	v.StoredEntries++
	v.FoldedEntries += entry.Seq - first
	if entry.Erased() {
		v.ErasedEntries++
	}
	v.FirstSeq = cmp.Or(v.FirstSeq, first)
	v.LastSeq = entry.Seq
	v.LastHashHex = fmt.Sprintf("%x", entry.Chain)
	if entry.Erased() && v.keys != nil && !entry.SealedBy(v.keys) {
		v.addFaultf(entry.Seq,
			"entry %d is altered: it claims that names were erased, but no key of the cluster signed the erasure",
			entry.Seq)
	}
	// Verifying needs the preceding hash, which comes from the previous line or is stored with the folded entries.
	// Without that hash, Advance accepts any entry.
	verifiable := v.LastHashKnown || first < entry.Seq
	switch last := len(v.verifiedRanges) - 1; {
	case !v.Advance(entry):
		v.addFaultf(entry.Seq, "entry %d is altered: it does not follow from entry %d", entry.Seq, entry.Seq-1)
	case verifiable && last >= 0 && v.verifiedRanges[last].To == first-1:
		v.verifiedRanges[last].To = entry.Seq
	case verifiable:
		v.verifiedRanges = append(v.verifiedRanges, auditfile.Gap{From: first, To: entry.Seq})
	}
}

// reportOutOfOrder reports an entry that appears after later ones.
func (v *verifier) reportOutOfOrder(seq uint64) {
	for i, gap := range v.missing {
		if gap.From <= seq && seq <= gap.To {
			stillMissing := auditfile.Ranges{gap}.Without(auditfile.Ranges{{From: seq, To: seq}})
			v.missing = slices.Replace(v.missing, i, i+1, stillMissing...)
			v.addFaultf(seq, "entry %d is out of order: it appears after entry %d", seq, v.NextSeq-1)
			return
		}
	}
	v.addFaultf(seq, "entry %d appears twice", seq)
}

// finish reports the missing entries, and sorts the faults.
func (v *verifier) finish() {
	v.fileName = ""
	v.line = 0
	if v.deletion.Cut {
		v.LastExpiredSeq = v.deletion.Row
		v.expectedStartSeq = max(v.expectedStartSeq, v.deletion.Row+1)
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

// TrustAnchors are the trusted keys and checkpoints that prove that an audit trail is the cluster's own. The chain
// alone is no proof, because a trail that was forged as a whole has a consistent chain too.
type TrustAnchors struct {
	// Keys are the cluster's public signing keys, including replaced ones.
	Keys []ed25519.PublicKey
	// ExternalCheckpoints has checkpoints that were stored outside the audit directories.
	ExternalCheckpoints []string
}

// Certification says up to which entry signed checkpoints certify a directory.
type Certification struct {
	// LastSeq is the last entry that a checkpoint certifies. Node signed that checkpoint at Issued.
	LastSeq uint64    `json:"row"`
	Issued  time.Time `json:"issued"`
	Node    string    `json:"node"`
	// Checkpoints counts the checkpoints that match the entries.
	Checkpoints int `json:"checkpoints"`
}

// parseCheckpoint decodes a checkpoint, and verifies its signature if there are keys.
func parseCheckpoint(document string, keys []ed25519.PublicKey) (*signed.Checkpoint, error) {
	if keys == nil {
		return signed.ReadCheckpoint(document)
	}
	return signed.VerifyCheckpoint(document, keys)
}

// checkCheckpoint records a fault if a checkpoint is invalid or contradicts the entries. own is set for a checkpoint
// from the directory itself. Without keys, a checkpoint certifies nothing, but a mismatch still shows that entries were
// altered or removed.
func (r *Report) checkCheckpoint(document string, own bool, keys []ed25519.PublicKey) error {
	checkpoint, err := parseCheckpoint(document, keys)
	if err != nil {
		r.addFaultf(0, "a checkpoint is invalid: %v", err)
		return nil
	}
	signedByThisNode := own || checkpoint.Node == r.Node
	switch {
	// The node signed entries that its files lack. An exported file may simply be older than the checkpoint.
	case checkpoint.Row > r.LastSeq && signedByThisNode && !r.exported:
		missing := auditfile.Gap{From: r.LastSeq + 1, To: checkpoint.Row}
		r.addFaultf(checkpoint.Row, "%s missing at the end: the checkpoint of %s covers entries up to %d",
			rangeWithVerb(missing), checkpoint.Issued.Format(time.RFC3339), checkpoint.Row)
	case checkpoint.Row > r.LastSeq || checkpoint.Row < r.FirstSeq: // there is no entry to compare with
	case r.contradictsPackedFile(checkpoint):
		r.addFaultf(checkpoint.Row, "the compacted entries up to entry %d differ from those that the node signed at %s",
			checkpoint.Row, checkpoint.Issued.Format(time.RFC3339))
	default:
		return r.compareWithEntry(checkpoint, keys != nil)
	}
	return nil
}

// compareWithEntry compares a checkpoint with the entry that it names. It records a mismatch as a fault, and a match in
// r.Certification if the signature was verified.
func (r *Report) compareWithEntry(checkpoint *signed.Checkpoint, signatureVerified bool) error {
	chain, known, err := ChainHashAt(r.Dir, checkpoint.Row)
	if err != nil || !known {
		return err
	}
	if hex.EncodeToString(chain[:]) != checkpoint.Chain {
		r.addFaultf(checkpoint.Row, "the entries up to entry %d don't match the checkpoint of %s: "+
			"an entry was altered, and the hash chain after it was recomputed",
			checkpoint.Row, checkpoint.Issued.Format(time.RFC3339))
		return nil
	}
	if !signatureVerified {
		return nil
	}
	r.Certification = cmp.Or(r.Certification, new(Certification))
	r.Certification.Checkpoints++
	if checkpoint.Row >= r.Certification.LastSeq {
		r.Certification.LastSeq = checkpoint.Row
		r.Certification.Issued = checkpoint.Issued
		r.Certification.Node = checkpoint.Node
	}
	return nil
}

// packSummary describes a packed file that has been checked: its first and last entry, and the hash of the entries
// that packing kept (see auditfile.NextKeptHash).
type packSummary struct {
	firstSeq, lastSeq uint64
	keptHash          auditfile.HexHash
}

// checkPacked checks each entry of a packed file against the hash chain, and all entries against the file's signed
// checkpoint. That also signs the hash of the kept entries, so nobody can remove one and pretend that it was folded.
func (v *verifier) checkPacked(source *os.File, f auditdir.File) error {
	v.line = 0
	reader, err := auditfile.NewPackReader(source, nil)
	if errors.Is(err, auditfile.ErrDamaged) {
		v.addFaultf(f.FirstSeq, "the file can't be read; it should start with entry %d", f.FirstSeq)
		return nil
	} else if err != nil {
		return err
	}
	v.checkHeader(&reader.Header, f)
	if len(v.packs) > 0 && reader.KeptHashBefore != (auditfile.HexHash{}) {
		previous := v.packs[len(v.packs)-1]
		if previous.lastSeq+1 == reader.FirstSeq && previous.keptHash != reader.KeptHashBefore {
			v.addFaultf(reader.FirstSeq, "the file does not continue from the entries in the previous compacted file")
		}
	}
	kept, complete, err := v.checkBlocks(reader)
	if err != nil {
		return err
	}
	if _, err := reader.ReadFilters(); errors.Is(err, auditfile.ErrDamaged) {
		v.addFaultf(reader.FirstSeq, "the file's index is damaged")
	} else if err != nil {
		return err
	}
	if reader.Spliced {
		v.SplicedFiles++
	} else if complete {
		v.packs = append(v.packs, packSummary{reader.FirstSeq, v.NextSeq - 1, kept})
	}
	if complete {
		v.checkPackCheckpoint(reader, kept)
	}
	return nil
}

// checkBlocks checks all records, and returns the hash of kept entries. complete is false if a block is damaged.
func (v *verifier) checkBlocks(reader *auditfile.PackReader) (kept auditfile.HexHash, complete bool, err error) {
	kept = reader.KeptHashBefore
	complete = true
	for i := range reader.Blocks {
		records, err := reader.ReadBlock(i)
		err = cmp.Or(err, v.yield())
		if errors.Is(err, auditfile.ErrDamaged) {
			v.addFaultf(reader.BlockRange(i).From, "%s altered or damaged", rangeWithVerb(reader.BlockRange(i)))
			v.NextSeq = max(v.NextSeq, reader.BlockRange(i).To+1)
			v.LastHashKnown = false
			complete = false
		} else if err != nil {
			return kept, false, err
		}
		for _, record := range records {
			kept = auditfile.NextKeptHash(kept, record)
			if record.Gap != nil {
				v.checkGap(record.Gap)
			} else {
				v.checkEntry(record.Entry)
			}
		}
	}
	return kept, complete, nil
}

// checkPackCheckpoint checks that a file's checkpoint is valid, and signs the last entry and the two hashes that were
// just computed.
func (v *verifier) checkPackCheckpoint(reader *auditfile.PackReader, kept auditfile.HexHash) {
	checkpoint, err := parseCheckpoint(reader.SignedCheckpoint, v.keys)
	if err != nil {
		v.addFaultf(reader.FirstSeq, "the file's signature is invalid: %v", err)
		return
	}
	lastEntryMatches := checkpoint.Row == v.NextSeq-1 && checkpoint.Chain == hex.EncodeToString(v.LastHash[:])
	if !lastEntryMatches || checkpoint.Kept != hex.EncodeToString(kept[:]) {
		v.addFaultf(reader.FirstSeq,
			"the file's entries don't match its signature: an entry was altered, added or removed")
	}
}

// contradictsPackedFile reports whether a checkpoint signs one of this node's packed files, and that file now has
// different entries. A copy of the original checkpoint thus exposes a file that somebody altered and signed again.
func (r *Report) contradictsPackedFile(checkpoint *signed.Checkpoint) bool {
	signsOwnPack := checkpoint.Kept != "" && checkpoint.Node == r.Node
	return signsOwnPack && slices.ContainsFunc(r.packs, func(pack packSummary) bool {
		isInFile := pack.firstSeq <= checkpoint.Row && checkpoint.Row <= pack.lastSeq
		return isInFile && checkpoint.Kept != hex.EncodeToString(pack.keptHash[:])
	})
}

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
	// SplicedFiles counts the files that the node has put together to fill a gap. Each is signed by itself, so its
	// earlier checkpoints don't cover what was folded in them.
	SplicedFiles uint64 `json:"spliced,omitempty"`
	// LastExpiredSeq is the last entry that was deleted at the end of its retention period, according to a checkpoint.
	LastExpiredSeq uint64 `json:"cut,omitempty"`
	// Faults is empty if the hash chain, the headers and the checkpoints all agree.
	Faults []Fault `json:"damage,omitempty"`
	// OmittedFaults counts the faults beyond maxFaults.
	OmittedFaults int `json:"more_damage,omitempty"`

	// verifiedRanges are the ranges of entries whose hash chain is intact.
	verifiedRanges []auditfile.Gap
	exported       bool
	packs          []packSummary
	// fileName and line are the verifier's current position, for faults.
	fileName string
	line     int
}

// IsExported reports whether an exported file was verified, rather than a directory.
func (r *Report) IsExported() bool { return r.exported }

func (r *Report) addFaultf(seq uint64, format string, args ...any) {
	if len(r.Faults) == maxFaults {
		r.OmittedFaults++
		return
	}
	r.Faults = append(r.Faults, Fault{seq, r.fileName, r.line, fmt.Sprintf(format, args...)})
}
