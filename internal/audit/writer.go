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

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/atomicfile"
)

// batch is how many rows are taken from the state at once.
const batch = 512

// Options say where a Writer writes and how much. All but the functions are required.
type Options struct {
	Dir string
	// Node is the node that owns the files.
	Node string
	// FileBytes is the size at which a file is followed by the next one; TotalBytes bounds all files together.
	FileBytes, TotalBytes int64
	// Key seals rows whose names the state has erased before they were written.
	Key func(*fsm.View) ed25519.PrivateKey
	// Seal seals packed files. Without it, nothing is packed.
	Seal Seal
	// Removed is called with the last row of the files that were deleted to stay within TotalBytes.
	Removed func(upTo uint64)
	// Broken is called for a row from which earlier rows no longer show who has seats: the end of a gap, or a
	// restored backup.
	Broken func(row uint64)
}

// Recovery is what Open repaired.
type Recovery struct {
	// Cut is how many bytes of unfinished lines were cut off, from File.
	Cut  int64
	File string
	// Aside is the path of a copy of the file, if complete rows followed the damage. Reason says why the file was
	// cut.
	Aside  string
	Reason error
}

// Writer appends rows to the newest file of a directory. Not safe for concurrent use.
type Writer struct {
	Options
	file *os.File
	// size is the file's, with what is still in the buffer.
	size   int64
	buffer []byte
	// line is the memory of the row that is being added, lines what makes it.
	line  []byte
	lines rowLines
	// last is the last row that is accounted for, chain the chain after it.
	last  uint64
	chain Hash
	// follows is set once a row was seen to follow from the one before it.
	follows bool
	dirty   bool
	// version is that of the file, and wanted the one that the cluster's rules allow.
	version, wanted int
	// day is that of the file's last row, counted from 1970; 0 if it has none.
	day int64
	// packer makes room when the directory's own Packer is behind.
	packer Packer
}

// Open continues after the last complete row in the directory, which it creates if necessary. It returns what it had
// to repair.
func Open(o Options) (*Writer, []Recovery, error) {
	w := &Writer{Options: o, wanted: firstVersion, packer: Packer{Options: o, temporary: unfinishedByWriter}}
	if err := os.MkdirAll(o.Dir, 0o700); err != nil {
		return nil, nil, err
	}
	list, _, err := files(o.Dir)
	if err != nil {
		return nil, nil, err
	}
	if err := errors.Join(dropSuperseded(o.Dir, list), remove(filepath.Join(o.Dir, unfinishedByWriter))); err != nil {
		return nil, nil, err
	}
	var repairs []Recovery
	for len(list) > 0 && w.file == nil {
		newest := list[len(list)-1]
		if newest.packed() {
			c, err := readContents(newest.path)
			if err != nil {
				return nil, repairs, fmt.Errorf("%s: %w; move it elsewhere", newest.path, err)
			}
			w.last = c.Last
			w.chain = c.Chain
			w.wanted = foldingVersion
			break
		}
		found, err := w.resume(newest)
		if err != nil {
			return nil, repairs, fmt.Errorf("%s: %w", newest.path, err)
		}
		if found.Cut > 0 {
			repairs = append(repairs, found)
		}
		list = list[:len(list)-1]
	}
	// The rows of a process that was killed may not be on disk yet.
	w.dirty = w.file != nil
	return w, repairs, dropSaves(o.Dir, func(x Save) bool { return x.Row > w.last })
}

// resume opens the newest file for appending after its last complete row. A file with an invalid header is removed,
// so that the one before it becomes the newest.
func (w *Writer) resume(f file) (found Recovery, err error) {
	source, err := os.OpenFile(f.path, os.O_RDWR, 0)
	if err != nil {
		return found, err
	}
	defer func() {
		if w.file != source {
			err = errors.Join(err, source.Close())
		}
	}()
	end, more, reason, err := w.replay(source, f.first)
	if err != nil {
		return found, err
	}
	size := f.size()
	if end == size && end > 0 {
		w.file = source
		w.size = end
		return found, nil
	}
	found = Recovery{Cut: size - end, File: f.path, Reason: reason}
	if more {
		found.Aside = f.path + aside
		if err := copyFile(found.Aside, f.path); err != nil {
			return found, err
		}
	}
	if end == 0 {
		return found, os.Remove(f.path)
	}
	w.file = source
	w.size = end
	return found, source.Truncate(end)
}

// replay reads a file up to the first invalid line, which begins at end. more reports that complete rows follow that
// line, which an interrupted write cannot explain.
func (w *Writer) replay(source io.Reader, first uint64) (end int64, more bool, reason, err error) {
	c := &checker{next: first}
	l := newLines(source)
	for {
		switch err := l.scan(); {
		case errors.Is(err, io.EOF):
			return end, more, reason, nil
		case err != nil:
			return end, more, reason, err
		}
		x, err := decode(l.text)
		if reason != nil {
			if l.whole && err == nil && x.row != nil {
				return end, true, reason, nil
			}
			continue
		}
		reason = c.strict(l, x, err)
		if errors.Is(reason, errNewer) {
			return end, false, reason, reason
		}
		if reason == nil {
			end = l.next
			w.last = c.next - 1
			w.chain = c.chain
			w.note(x)
		}
	}
}

// note records the version and the day of the newest file, which decide when that file ends.
func (w *Writer) note(x line) {
	if x.header != nil {
		w.version = x.header.Version
		w.wanted = x.header.Version
		w.day = 0
	} else if x.row != nil {
		w.day = dayOf(x.row.WallMs)
	}
}

func dayOf(ms int64) int64 { return ms / day.Milliseconds() }

// Last is the number of the last row that is accounted for.
func (w *Writer) Last() uint64 { return w.last }

// Append writes the rows of a view that the files lack. Rows that neither has become a gap, which it returns.
func (w *Writer) Append(v *fsm.View) (gap *Gap, err error) {
	if v.Follows(rules.HistoryIsPacked) {
		w.wanted = foldingVersion
	}
	for {
		rows := v.WritesAfter(w.last, batch)
		if len(rows) == 0 {
			return gap, w.flush()
		}
		if rows[0].Seq != w.last+1 {
			_, _, before := v.Chain()
			gap = &Gap{From: w.last + 1, To: rows[0].Seq - 1, after: &before}
			w.broken(gap.To)
			if err := w.add(appendGap(nil, *gap), gap.To, before); err != nil {
				return gap, err
			}
		}
		for _, row := range rows {
			if row.Erased() && w.Key != nil {
				row = row.Sealed(w.Key(v))
			}
			if err := w.row(row); err != nil {
				return gap, err
			}
		}
	}
}

func (w *Writer) row(row *trail.Write) error {
	// The state has computed the chain between its rows, so only the first row needs checking against the files.
	if !w.follows && trail.NextChain(w.chain, row.Proto()) != row.Chain {
		return fmt.Errorf("the audit trail in %s ends with entry %d, and entry %d of the node's state does not "+
			"follow from it: the files belong to another cluster or were altered; "+
			"move them elsewhere and start the node without them", w.Dir, w.last, row.Seq)
	}
	w.follows = true
	if row.RestoredJSON() != nil {
		w.broken(row.Seq)
	}
	// Only closed files are packed, so a quiet cluster closes one each day.
	if w.wanted >= foldingVersion && (w.version < w.wanted || w.day != 0 && w.day != dayOf(row.WallMs)) {
		if err := w.Rotate(); err != nil {
			return err
		}
	}
	w.line = w.lines.append(w.line[:0], row)
	err := w.add(w.line, row.Seq, row.Chain)
	w.day = dayOf(row.WallMs)
	return err
}

// add adds a line, to the next file if this one is full.
func (w *Writer) add(text []byte, last uint64, chain Hash) error {
	if w.file == nil || w.size > 0 && w.size+int64(len(text)) > w.FileBytes && w.hasRows() {
		if err := w.rotate(); err != nil {
			return err
		}
	}
	w.buffer = append(w.buffer, text...)
	w.size += int64(len(text))
	w.last = last
	w.chain = chain
	if len(w.buffer) >= stride {
		return w.flush()
	}
	return nil
}

// hasRows reports whether the file has more than its header. A file without rows takes a row of any length.
func (w *Writer) hasRows() bool { return w.file.Name() != filepath.Join(w.Dir, fileName(w.last+1)) }

func (w *Writer) broken(row uint64) {
	if w.Broken != nil {
		w.Broken(row)
	}
}

// Rotate begins a new file, so that all rows so far are in files that the writer does not touch again.
func (w *Writer) Rotate() error {
	if w.file == nil || !w.hasRows() {
		return nil
	}
	return w.rotate()
}

// rotate closes the file and starts the next one. It then deletes the oldest files that exceed TotalBytes.
func (w *Writer) rotate() error {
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
		oldest = list[deleted].first
	}
	path := filepath.Join(w.Dir, fileName(w.last+1))
	if w.file, err = os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600); err != nil {
		return err
	}
	h := header{Version: w.wanted, Node: w.Node, First: w.last + 1, Before: hexHash(w.chain), Oldest: oldest}
	w.buffer = appendHeader(w.buffer[:0], h)
	w.size = int64(len(w.buffer))
	w.version = w.wanted
	w.day = 0
	// The new file's header names the oldest row, so it must be on disk before older files are deleted.
	if err := errors.Join(w.Sync(), atomicfile.SyncDir(w.Dir)); err != nil {
		return err
	}
	if excess > len(damaged) && w.Removed != nil {
		w.Removed(oldest - 1)
	}
	for _, f := range append(damaged, list...)[:excess] {
		if err := f.delete(); err != nil {
			return err
		}
	}
	return nil
}

// makeRoom lists the files, which are all closed, and says how many must go. It first packs what
// waits for that, so that a burst of heartbeats never pushes decisions out.
func (w *Writer) makeRoom() (list, damaged []file, excess int, err error) {
	if list, damaged, excess, err = w.measure(); err != nil || excess == 0 || w.wanted < foldingVersion {
		return list, damaged, excess, err
	}
	// The node must go on if this fails. The directory's own Packer meets the same error, and reports it.
	_ = w.packer.packWhile(list, func() error { return nil }, func(int) bool { return false })
	return w.measure()
}

// measure lists the files. excess is how many of them, from the first damaged one on, must go so
// that one more fits.
func (w *Writer) measure() (list, damaged []file, excess int, err error) {
	swapping.Lock()
	defer swapping.Unlock()
	list, damaged, err = files(w.Dir)
	all := slices.Concat(damaged, list)
	total := w.FileBytes
	for _, f := range all {
		total += f.size()
	}
	for ; excess < len(all) && total > w.TotalBytes; excess++ {
		total -= all[excess].size()
	}
	return list, damaged, excess, err
}

func (w *Writer) flush() error {
	if len(w.buffer) == 0 {
		return nil
	}
	w.dirty = true
	// gofail: var beforeTrailWrite struct{}
	_, err := w.file.WriteAt(w.buffer, w.size-int64(len(w.buffer)))
	w.buffer = w.buffer[:0]
	return err
}

// Sync returns once all rows are on disk.
func (w *Writer) Sync() error {
	if w.file == nil {
		return nil
	}
	if err := w.flush(); err != nil || !w.dirty {
		return err
	}
	w.dirty = false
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
