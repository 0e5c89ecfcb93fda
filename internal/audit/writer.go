package audit

import (
	"crypto/ed25519"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/atomicfile"
)

// ViewBatch is how many entries are read from a view of the state at once.
const ViewBatch = 512

// Options configure a node's audit directory. All fields except the functions are required.
type Options struct {
	Dir string
	// Node is the node that owns the files.
	Node string
	// FileBytes is the size at which a file is followed by the next one; TotalBytes bounds all files together.
	FileBytes, TotalBytes int64
	// Key returns the key that signs entries whose names were erased before they were written.
	Key func(*fsm.View) ed25519.PrivateKey
	// Seal signs packed files. If it is nil, nothing is packed.
	Seal SealFunc
	// Removed is called with the last entry of the files that were deleted to stay within TotalBytes.
	Removed func(upTo uint64)
	// Broken is called at the end of a gap and for a restored backup, where earlier entries no longer show who has
	// seats.
	Broken func(seq uint64)
}

// MaxUnpackedBytes returns how much space closed files may take before they are packed early.
func (o Options) MaxUnpackedBytes() int64 { return o.TotalBytes / 8 }

// Recovery describes a file that Open repaired.
type Recovery struct {
	// Cut is how many bytes were removed from the end of File.
	Cut  int64
	File string
	// Aside is the path of a copy of the file, if complete entries followed the damage. Reason says why the file was
	// cut.
	Aside  string
	Reason error
}

// Writer copies new audit entries from the state to the newest file of a directory. It starts a new file when one is
// full, and deletes the oldest files at the size limit. It is not safe for concurrent use.
type Writer struct {
	Options
	file *os.File
	// size is the size of the file, including the buffer.
	size   int64
	buffer []byte
	// line is a reusable buffer for the encoder.
	line    []byte
	encoder LineEncoder
	// last is the last entry that is accounted for, chain the chain after it.
	last  uint64
	chain Hash
	// chainChecked is set once an entry of the state has been checked against the chain in the files.
	chainChecked bool
	needsSync    bool
	// version is the format of the current file, and allowedVersion is the newest that the cluster's rules allow.
	version, allowedVersion int
	// day is the day of the file's last entry, counted from 1970, or 0 if the file has none.
	day int64
	// packer makes room when the directory's own Packer is behind.
	packer Packer
}

// Open returns a Writer that continues after the last complete entry in the directory, which it creates if necessary.
// It also returns the repairs that it made after a crash or damage.
func Open(options Options) (*Writer, []Recovery, error) {
	w := &Writer{Options: options, allowedVersion: FirstVersion, packer: Packer{Options: options, tempName: WriterTempName}}
	if err := os.MkdirAll(options.Dir, 0o700); err != nil {
		return nil, nil, err
	}
	list, _, err := ListFiles(options.Dir)
	if err != nil {
		return nil, nil, err
	}
	if err := errors.Join(dropSuperseded(options.Dir, list), RemoveIfExists(filepath.Join(options.Dir, WriterTempName))); err != nil {
		return nil, nil, err
	}
	var repairs []Recovery
	for len(list) > 0 && w.file == nil {
		newest := list[len(list)-1]
		if newest.IsPacked() {
			packed, err := ReadContents(newest.Path)
			if err != nil {
				return nil, repairs, fmt.Errorf("%s: %w; move it elsewhere", newest.Path, err)
			}
			w.last = packed.Last
			w.chain = packed.Chain
			w.allowedVersion = FoldingVersion
			break
		}
		repair, err := w.resumeFile(newest)
		if err != nil {
			return nil, repairs, fmt.Errorf("%s: %w", newest.Path, err)
		}
		if repair.Cut > 0 {
			repairs = append(repairs, repair)
		}
		list = list[:len(list)-1]
	}
	// The entries of a process that was killed may not be on disk yet.
	w.needsSync = w.file != nil
	return w, repairs, dropSnapshots(options.Dir, func(s SeatSnapshot) bool { return s.Row > w.last })
}

// resumeFile opens the newest file for appending after its last complete entry. A file with an invalid header is removed,
// so that the one before it becomes the newest.
func (w *Writer) resumeFile(f File) (repair Recovery, err error) {
	source, err := os.OpenFile(f.Path, os.O_RDWR, 0)
	if err != nil {
		return repair, err
	}
	defer func() {
		if w.file != source {
			err = errors.Join(err, source.Close())
		}
	}()
	end, entriesFollow, reason, err := w.scanValidLines(source, f.First)
	if err != nil {
		return repair, err
	}
	size := f.Size()
	if end == size && end > 0 {
		w.file = source
		w.size = end
		return repair, nil
	}
	repair = Recovery{Cut: size - end, File: f.Path, Reason: reason}
	if entriesFollow {
		repair.Aside = f.Path + DamagedSuffix
		if err := copyFile(repair.Aside, f.Path); err != nil {
			return repair, err
		}
	}
	if end == 0 {
		return repair, os.Remove(f.Path)
	}
	w.file = source
	w.size = end
	return repair, source.Truncate(end)
}

// scanValidLines reads a file up to the first invalid line, which begins at end and is invalid for reason.
// entriesFollow reports that complete entries follow that line, which an interrupted write cannot explain.
func (w *Writer) scanValidLines(source io.Reader, first uint64) (end int64, entriesFollow bool, reason, err error) {
	chain := &ChainChecker{Next: first}
	scanner := NewLineScanner(source)
	for {
		switch err := scanner.Scan(); {
		case errors.Is(err, io.EOF):
			return end, entriesFollow, reason, nil
		case err != nil:
			return end, entriesFollow, reason, err
		}
		record, err := DecodeLine(scanner.Text)
		if reason != nil {
			if scanner.Complete && err == nil && record.Entry != nil {
				return end, true, reason, nil
			}
			continue
		}
		reason = chain.CheckLine(scanner, record, err)
		if errors.Is(reason, ErrNewer) {
			return end, false, reason, reason
		}
		if reason == nil {
			end = scanner.NextOffset
			w.last = chain.Next - 1
			w.chain = chain.Head
			w.trackVersionAndDay(record)
		}
	}
}

// trackVersionAndDay records the version and the day of the newest file, which decide when that file ends.
func (w *Writer) trackVersionAndDay(record Record) {
	if record.Header != nil {
		w.version = record.Header.Version
		w.allowedVersion = record.Header.Version
		w.day = 0
	} else if record.Entry != nil {
		w.day = dayOf(record.Entry.WallMs)
	}
}

func dayOf(ms int64) int64 { return ms / (24 * time.Hour).Milliseconds() }

// Last is the number of the last entry that is accounted for.
func (w *Writer) Last() uint64 { return w.last }

// Append writes the entries of a view that the files lack. If the view no longer has some of them, Append records a gap
// and returns it.
func (w *Writer) Append(view *fsm.View) (gap *Gap, err error) {
	if view.Follows(rules.HistoryIsPacked) {
		w.allowedVersion = FoldingVersion
	}
	for {
		entries := view.WritesAfter(w.last, ViewBatch)
		if len(entries) == 0 {
			return gap, w.flush()
		}
		if entries[0].Seq != w.last+1 {
			_, _, before := view.Chain()
			gap = &Gap{From: w.last + 1, To: entries[0].Seq - 1, After: &before}
			w.reportDiscontinuity(gap.To)
			if err := w.appendLine(AppendGap(nil, *gap), gap.To, before); err != nil {
				return gap, err
			}
		}
		for _, entry := range entries {
			if entry.Erased() && w.Key != nil {
				entry = entry.Sealed(w.Key(view))
			}
			if err := w.appendEntry(entry); err != nil {
				return gap, err
			}
		}
	}
}

func (w *Writer) appendEntry(entry *trail.Write) error {
	// The state has computed the chain between its entries, so only the first entry needs checking against the files.
	if !w.chainChecked && trail.NextChain(w.chain, entry.Proto()) != entry.Chain {
		return fmt.Errorf("the audit trail in %s ends with entry %d, and entry %d of the node's state does not "+
			"follow from it: the files belong to another cluster or were altered; "+
			"move them elsewhere and start the node without them", w.Dir, w.last, entry.Seq)
	}
	w.chainChecked = true
	if entry.RestoredJSON() != nil {
		w.reportDiscontinuity(entry.Seq)
	}
	// Only closed files are packed, so a quiet cluster closes one each day.
	newDay := w.day != 0 && w.day != dayOf(entry.WallMs)
	if w.allowedVersion >= FoldingVersion && (w.version < w.allowedVersion || newDay) {
		if err := w.Rotate(); err != nil {
			return err
		}
	}
	w.line = w.encoder.Append(w.line[:0], entry)
	err := w.appendLine(w.line, entry.Seq, entry.Chain)
	w.day = dayOf(entry.WallMs)
	return err
}

// appendLine buffers a line, after starting a new file if the current one is full.
func (w *Writer) appendLine(text []byte, last uint64, chain Hash) error {
	if w.file == nil || w.size > 0 && w.size+int64(len(text)) > w.FileBytes && w.hasEntries() {
		if err := w.startNextFile(); err != nil {
			return err
		}
	}
	w.buffer = append(w.buffer, text...)
	w.size += int64(len(text))
	w.last = last
	w.chain = chain
	if len(w.buffer) >= BufferBytes {
		return w.flush()
	}
	return nil
}

// hasEntries reports whether the file has more than its header. A file without entries takes an entry of any length.
func (w *Writer) hasEntries() bool { return w.file.Name() != filepath.Join(w.Dir, FileName(w.last+1)) }

func (w *Writer) reportDiscontinuity(seq uint64) {
	if w.Broken != nil {
		w.Broken(seq)
	}
}

// Rotate begins a new file, so that all entries so far are in files that the writer does not touch again.
func (w *Writer) Rotate() error {
	if w.file == nil || !w.hasEntries() {
		return nil
	}
	return w.startNextFile()
}

// startNextFile closes the file and starts the next one. It then deletes the oldest files that exceed TotalBytes.
func (w *Writer) startNextFile() error {
	if w.file != nil {
		if err := errors.Join(w.Sync(), w.file.Close()); err != nil {
			return err
		}
		w.file = nil
	}
	list, damaged, excess, err := w.makeRoom()
	if err != nil {
		return err
	}
	oldest := w.last + 1
	// Damaged copies are deleted first.
	deleted := max(0, excess-len(damaged))
	if deleted < len(list) {
		oldest = list[deleted].First
	}
	path := filepath.Join(w.Dir, FileName(w.last+1))
	if w.file, err = os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600); err != nil {
		return err
	}
	h := Header{Version: w.allowedVersion, Node: w.Node, First: w.last + 1, Before: HexHash(w.chain), Oldest: oldest}
	w.buffer = AppendHeader(w.buffer[:0], h)
	w.size = int64(len(w.buffer))
	w.version = w.allowedVersion
	w.day = 0
	// The new file's header names the oldest entry, so it must be on disk before older files are deleted.
	if err := errors.Join(w.Sync(), atomicfile.SyncDir(w.Dir)); err != nil {
		return err
	}
	if excess > len(damaged) && w.Removed != nil {
		w.Removed(oldest - 1)
	}
	for _, f := range append(damaged, list...)[:excess] {
		if err := f.Delete(); err != nil {
			return err
		}
	}
	return nil
}

// makeRoom is like auditdir.ListExcess, but packs files first if space is short, so that a burst of heartbeats never
// displaces other entries. All files must be closed.
func (w *Writer) makeRoom() (list, damaged []File, excess int, err error) {
	list, damaged, excess, err = ListExcess(w.Options)
	if err != nil || excess == 0 || w.allowedVersion < FoldingVersion {
		return list, damaged, excess, err
	}
	noYield := func() error { return nil }
	neverDue := func(int) bool { return false }
	// The node must continue if this fails. The background Packer meets the same error, and reports it.
	_ = w.packer.packWhile(list, noYield, neverDue)
	return ListExcess(w.Options)
}

// ListExcess is like ListFiles, and also returns how many files must be deleted so that a new one fits. The count
// begins with the damaged copies, followed by the oldest files.
func ListExcess(options Options) (list, damaged []File, excess int, err error) {
	replaceMu.Lock()
	defer replaceMu.Unlock()
	list, damaged, err = ListFiles(options.Dir)
	all := slices.Concat(damaged, list)
	total := options.FileBytes
	for _, f := range all {
		total += f.Size()
	}
	for ; excess < len(all) && total > options.TotalBytes; excess++ {
		total -= all[excess].Size()
	}
	return list, damaged, excess, err
}

func (w *Writer) flush() error {
	if len(w.buffer) == 0 {
		return nil
	}
	w.needsSync = true
	// gofail: var beforeTrailWrite struct{}
	_, err := w.file.WriteAt(w.buffer, w.size-int64(len(w.buffer)))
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

func copyFile(to, from string) error {
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer func() { _ = source.Close() }() // it was only read
	if err := os.Remove(to); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	target, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(target, source)
	return errors.Join(err, target.Sync(), target.Close())
}
