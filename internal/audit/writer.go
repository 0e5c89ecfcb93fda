// Package audit maintains the audit trail in a node's files. The state machine holds only the newest entries. A Writer
// (writer.go) appends them to files, a Packer (packer.go) compacts closed files, and Erase (erase.go) removes expired
// entries and forgotten names. seat_snapshot.go saves the starting points of reports, and a Splicer (splice.go) fills
// gaps with the entries of other nodes.
//
// Package auditfile has the file formats and defines the terms, auditdir lists and reads the files, and fold decides
// what packing drops. Packages auditindex, verify and export build on those to search, verify and forward the trail.
package audit

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/atomicfile"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
)

// Writer copies new audit entries from the state to the newest file of a directory. It starts a new file when one is
// full, and deletes the oldest files at the size limit. It is not safe for concurrent use.
type Writer struct {
	auditdir.Options
	file *os.File
	// fileSize includes the buffer.
	fileSize   int64
	buffer     []byte
	lineBuffer []byte
	encoder    auditfile.LineEncoder
	lastSeq    uint64
	lastHash   auditfile.Hash
	// chainChecked is set once an entry of the state has been checked against the chain in the files.
	chainChecked bool
	needsSync    bool
	// allowedVersion is the newest file format that the cluster's rules allow.
	fileVersion, allowedVersion int
	// lastEntryDay counts days from 1970. It is 0 if the file has no entries.
	lastEntryDay int64
	// packer makes room when the background Packer is behind.
	packer Packer
}

func dayOf(ms int64) int64 { return ms / (24 * time.Hour).Milliseconds() }

// LastSeq returns the number of the last entry that was written or recorded as part of a gap.
func (w *Writer) LastSeq() uint64 { return w.lastSeq }

// Append writes the entries of a view that the files lack. If the view no longer has some of them, Append records a gap
// and returns it.
func (w *Writer) Append(view *fsm.View) (gap *auditfile.Gap, err error) {
	if view.HasRule(rules.HistoryIsPacked) {
		w.allowedVersion = auditfile.FoldingVersion // all nodes now understand the format that can be compacted
	}
	for {
		entries := view.WritesAfter(w.lastSeq, auditdir.ViewBatchEntries)
		if len(entries) == 0 {
			return gap, w.flush()
		}
		if entries[0].Seq != w.lastSeq+1 {
			_, _, chainAfterGap := view.Chain() // the hash chain before the view's oldest entry
			gap = &auditfile.Gap{From: w.lastSeq + 1, To: entries[0].Seq - 1, HashAfter: &chainAfterGap}
			w.reportDiscontinuity(gap.To)
			// The earlier entries end their file, because those of a rebuilt cluster make way for its backup's.
			if err := w.Rotate(); err != nil {
				return gap, err
			}
			if err := w.appendLine(auditfile.AppendGap(nil, *gap), gap.To, chainAfterGap); err != nil {
				return gap, err
			}
		}
		for _, entry := range entries {
			if entry.Erased() && w.ErasureKey != nil {
				// Names were erased from the entry after it was hashed, so a signature must vouch for its content.
				entry = entry.Sealed(w.ErasureKey(view))
			}
			if err := w.appendEntry(entry); err != nil {
				return gap, err
			}
		}
	}
}

func (w *Writer) appendEntry(entry *trail.Write) error {
	// The state has computed the chain between its entries, so only the first entry needs checking against the files.
	if !w.chainChecked && trail.NextChain(w.lastHash, entry.Proto()) != entry.Chain {
		return fmt.Errorf("the audit trail in %s ends with entry %d, and entry %d of the node's state does not "+
			"follow from it: the files belong to another cluster or were altered; "+
			"move them elsewhere and start the node without them", w.Dir, w.lastSeq, entry.Seq)
	}
	w.chainChecked = true
	if entry.RestoredJSON() != nil {
		w.reportDiscontinuity(entry.Seq)
	}
	// Only closed files are packed, so even a quiet cluster closes one each day. An outdated format ends at once.
	newDay := w.lastEntryDay != 0 && w.lastEntryDay != dayOf(entry.WallMs)
	if w.mayPack() && (newDay || w.fileVersion < w.allowedVersion) {
		if err := w.Rotate(); err != nil {
			return err
		}
	}
	w.lineBuffer = w.encoder.Append(w.lineBuffer[:0], entry)
	err := w.appendLine(w.lineBuffer, entry.Seq, entry.Chain)
	w.lastEntryDay = dayOf(entry.WallMs)
	return err
}

// mayPack reports whether the cluster's rules allow packed files.
func (w *Writer) mayPack() bool { return w.allowedVersion >= auditfile.FoldingVersion }

// appendLine buffers the line of an entry or a gap, after starting a new file if the current one is full. last and
// chain are the number and the hash of the last entry that the line covers.
func (w *Writer) appendLine(text []byte, last uint64, chain auditfile.Hash) error {
	// A file without entries takes a line of any length.
	if w.file == nil || w.fileSize+int64(len(text)) > w.MaxFileBytes && w.hasEntries() {
		if err := w.startNextFile(); err != nil {
			return err
		}
	}
	w.buffer = append(w.buffer, text...)
	w.fileSize += int64(len(text))
	w.lastSeq = last
	w.lastHash = chain
	if len(w.buffer) >= auditfile.BufferBytes {
		return w.flush()
	}
	return nil
}

// hasEntries reports whether the file has more than its header. A file is named after its first entry, so a file that
// is named after the next entry has none yet.
func (w *Writer) hasEntries() bool {
	return w.file.Name() != filepath.Join(w.Dir, auditdir.FileName(w.lastSeq+1))
}

// reportDiscontinuity reports a gap or a restored backup at entry seq. Replaying the entries across that point doesn't
// show who holds seats.
func (w *Writer) reportDiscontinuity(seq uint64) {
	if w.OnDiscontinuity != nil {
		w.OnDiscontinuity(seq)
	}
}

// Rotate begins a new file, so that all entries so far are in files that the writer does not touch again.
func (w *Writer) Rotate() error {
	if w.file == nil || !w.hasEntries() {
		return nil
	}
	return w.startNextFile()
}

// startNextFile closes the file and starts the next one. It then deletes the oldest files that exceed MaxTotalBytes.
func (w *Writer) startNextFile() error {
	if w.file != nil {
		if err := errors.Join(w.Sync(), w.file.Close()); err != nil {
			return err
		}
		w.file = nil
	}
	intact, damaged, excess, err := auditdir.ListExcess(w.Options)
	if err == nil && excess > 0 && w.mayPack() {
		// Pack first, so that routine renewals never displace more important entries. All files are closed here, and
		// there is no time for pauses. The node must continue if this fails. The background Packer meets the same
		// error, and reports it.
		_ = w.packer.packDueFiles(intact, func() error { return nil }, func(int) bool { return false })
		intact, damaged, excess, err = auditdir.ListExcess(w.Options)
	}
	if err != nil {
		return err
	}
	// Damaged copies are deleted first, and then the oldest intact files.
	intactToDelete := max(0, excess-len(damaged))
	oldestKept := w.lastSeq + 1
	if intactToDelete < len(intact) {
		oldestKept = intact[intactToDelete].FirstSeq
	}
	// The new file's header names the oldest entry, so it must be on disk before older files are deleted.
	if err := w.createNextFile(oldestKept); err != nil {
		return err
	}
	if intactToDelete > 0 && w.OnDeleted != nil {
		w.OnDeleted(oldestKept - 1)
	}
	for _, f := range append(damaged, intact...)[:excess] {
		if err := f.Delete(); err != nil {
			return err
		}
	}
	return nil
}

// createNextFile creates the file for the next entry, and syncs its header to disk. oldest is the first entry that
// the directory keeps.
func (w *Writer) createNextFile(oldest uint64) (err error) {
	path := filepath.Join(w.Dir, auditdir.FileName(w.lastSeq+1))
	if w.file, err = os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600); err != nil {
		return err
	}
	w.buffer = auditfile.AppendHeader(w.buffer[:0], auditfile.Header{
		Version:           w.allowedVersion,
		Node:              w.Node,
		FirstSeq:          w.lastSeq + 1,
		HashBefore:        auditfile.HexHash(w.lastHash),
		OldestRetainedSeq: oldest,
	})
	w.fileSize = int64(len(w.buffer))
	w.fileVersion = w.allowedVersion
	w.lastEntryDay = 0
	return errors.Join(w.Sync(), atomicfile.SyncDir(w.Dir))
}

func (w *Writer) flush() error {
	if len(w.buffer) == 0 {
		return nil
	}
	w.needsSync = true
	// gofail: var beforeTrailWrite struct{}
	_, err := w.file.WriteAt(w.buffer, w.fileSize-int64(len(w.buffer)))
	w.buffer = w.buffer[:0]
	return err
}

// Sync returns once all entries are on disk.
func (w *Writer) Sync() error {
	if w.file == nil {
		return nil
	}
	if err := w.flush(); err != nil || !w.needsSync {
		return err
	}
	w.needsSync = false
	// gofail: var beforeTrailSync struct{}
	return w.file.Sync()
}

// Close writes what is left and closes the file.
func (w *Writer) Close() error {
	if w.file == nil {
		return nil
	}
	err := errors.Join(w.Sync(), w.file.Close())
	w.file = nil
	return err
}

// Repair describes a file that Open repaired.
type Repair struct {
	TruncatedBytes int64
	File           string
	// DamagedCopyPath has the file as it was. The copy is made only if the truncation removes complete entries.
	DamagedCopyPath string
	Reason          error
}

// Open returns a Writer that continues after the last complete entry in the directory, which it creates if necessary.
// It also returns the repairs that it made after a crash or damage.
func Open(options auditdir.Options) (*Writer, []Repair, error) {
	w := &Writer{
		Options:        options,
		allowedVersion: auditfile.FirstVersion,
		packer:         Packer{Options: options, tempName: auditdir.WriterTempName},
	}
	if err := os.MkdirAll(options.Dir, 0o700); err != nil {
		return nil, nil, err
	}
	list, _, err := auditdir.ListFiles(options.Dir)
	if err != nil {
		return nil, nil, err
	}
	// Remove what a crash during compaction may have left: a file that was already packed, and a temporary file.
	tempPath := filepath.Join(options.Dir, auditdir.WriterTempName)
	if err := errors.Join(removePlainDuplicates(options.Dir, list), auditdir.RemoveIfExists(tempPath)); err != nil {
		return nil, nil, err
	}
	repairs, err := w.resumeNewestFile(list)
	if err != nil {
		return nil, repairs, err
	}
	// The entries of a process that was killed may not be on disk yet.
	w.needsSync = w.file != nil
	// Delete the snapshots of seats that were taken after the last remaining entry.
	return w, repairs, dropSnapshots(options.Dir, func(s SeatSnapshot) bool { return s.Seq > w.lastSeq })
}

// resumeNewestFile makes the writer continue after the newest usable file of the list.
func (w *Writer) resumeNewestFile(list []auditdir.File) (repairs []Repair, err error) {
	for _, f := range slices.Backward(list) {
		if f.IsPacked() { // the next entry starts a new file
			packed, err := auditfile.ReadContents(f.Path)
			if err != nil {
				return repairs, fmt.Errorf("%s: %w; move it elsewhere", f.Path, err)
			}
			w.lastSeq = packed.LastSeq
			w.lastHash = packed.LastHash
			w.allowedVersion = auditfile.FoldingVersion // the format that introduced packed files
			break
		}
		repair, err := w.resumeFile(f)
		if err != nil {
			return repairs, fmt.Errorf("%s: %w", f.Path, err)
		}
		if repair.TruncatedBytes > 0 {
			repairs = append(repairs, repair)
		}
		if w.file != nil { // otherwise, resumeFile has removed f
			break
		}
	}
	return repairs, nil
}

// resumeFile opens the newest file for appending after its last complete entry. A file with an invalid header is
// removed, so that the one before it becomes the newest.
func (w *Writer) resumeFile(f auditdir.File) (repair Repair, err error) {
	source, err := os.OpenFile(f.Path, os.O_RDWR, 0)
	if err != nil {
		return repair, err
	}
	defer func() {
		if w.file != source {
			err = errors.Join(err, source.Close())
		}
	}()
	scanner := auditfile.NewLineScanner(source)
	fault := w.replayLines(scanner, f.FirstSeq)
	if errors.Is(fault, auditfile.ErrNewerVersion) {
		return repair, fault // a newer version of licet wrote the file, so it must not be repaired
	}
	// A complete entry after the invalid line indicates damage rather than an interrupted write.
	isDamaged := fault != nil && scanForCompleteEntry(scanner)
	if scanner.Err != nil {
		return repair, scanner.Err
	}
	size := f.Size()
	hasHeader := w.fileSize > 0
	if hasHeader && w.fileSize == size {
		w.file = source
		return repair, nil
	}
	repair = Repair{TruncatedBytes: size - w.fileSize, File: f.Path, Reason: fault}
	if isDamaged {
		repair.DamagedCopyPath = f.Path + auditdir.DamagedSuffix
		if err := copyFile(repair.DamagedCopyPath, f.Path); err != nil {
			return repair, err
		}
	}
	if !hasHeader {
		return repair, os.Remove(f.Path)
	}
	w.file = source
	return repair, source.Truncate(w.fileSize)
}

// replayLines advances the writer past the valid lines with which a file begins, and says why the next line is invalid.
func (w *Writer) replayLines(scanner *auditfile.LineScanner, first uint64) (fault error) {
	chain := &auditfile.ChainChecker{NextSeq: first}
	for scanner.Scan() {
		record, decodeErr := auditfile.DecodeLine(scanner.Text)
		if err := chain.AdvanceLine(scanner, record, decodeErr); err != nil {
			return err
		}
		w.fileSize = scanner.NextOffset
		w.lastSeq = chain.NextSeq - 1
		w.lastHash = chain.LastHash
		if record.Header != nil {
			w.fileVersion = record.Header.Version
			w.allowedVersion = record.Header.Version
		} else if record.Entry != nil {
			w.lastEntryDay = dayOf(record.Entry.WallMs)
		}
	}
	return nil
}

func scanForCompleteEntry(scanner *auditfile.LineScanner) (found bool) {
	for scanner.Scan() {
		if record, err := auditfile.DecodeLine(scanner.Text); scanner.HasNewline && err == nil && record.Entry != nil {
			return true
		}
	}
	return false
}

func copyFile(to, from string) error {
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer func() { _ = source.Close() }() // it was only read
	if err := auditdir.RemoveIfExists(to); err != nil {
		return err
	}
	target, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(target, source)
	return errors.Join(err, target.Sync(), target.Close())
}
