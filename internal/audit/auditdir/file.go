// Package auditdir lists, reads and replaces the files in a node's audit directory. Each file is named after its first
// entry. Functions that read entries also accept the path of a single exported file in place of a directory. Package
// auditfile defines the terms.
package auditdir

import (
	"bufio"
	"crypto/ed25519"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/atomicfile"
	"github.com/licet/licet/internal/audit/auditfile"
	"github.com/licet/licet/internal/input/text"
)

const (
	plainSuffix  = ".jsonl"
	packedSuffix = ".pack"
	// DamagedSuffix is added to the name of a damaged file's copy.
	DamagedSuffix = ".damaged"
	// nameDigits is the length of the entry number with which a file's name begins.
	nameDigits = 20
)

// Directory returns the audit directory within a node's data directory.
func Directory(dataDir string) string { return filepath.Join(dataDir, "audit") }

// File is a plain or packed file of an audit trail.
type File struct {
	Path     string
	FirstSeq uint64
	// Exported is set for a standalone file of exported entries.
	Exported bool
}

// FileName returns the name of the plain file that begins with an entry.
func FileName(first uint64) string { return fmt.Sprintf("%0*d%s", nameDigits, first, plainSuffix) }

// IsPacked reports whether the file was packed when it was listed.
func (f File) IsPacked() bool { return !f.Exported && strings.HasSuffix(f.Path, packedSuffix) }

// PackedPath returns the path that the file has once it is packed.
func (f File) PackedPath() string {
	return strings.TrimSuffix(f.Path, filepath.Ext(f.Path)) + packedSuffix
}

// Size returns the file's size in bytes, or 0 if the file no longer exists.
func (f File) Size() int64 {
	info, err := os.Stat(f.Path)
	if err != nil {
		return 0
	}
	return info.Size()
}

// Open opens the file, or the packed one that has replaced it since it was listed.
func (f File) Open() (source *os.File, packed bool, err error) {
	source, err = os.Open(f.Path)
	if errors.Is(err, fs.ErrNotExist) && !f.Exported {
		source, err = os.Open(f.PackedPath())
		return source, true, err
	}
	return source, f.IsPacked(), err
}

// ReadVersionAndStartTime returns the format version of a node's file and the time of its first entry. Each is 0 if it
// can't be read. cache may be nil.
func (f File) ReadVersionAndStartTime(cache *auditfile.LayoutCache) (version int, ms int64) {
	source, packed, err := f.Open()
	if err != nil {
		return 0, 0
	}
	defer func() { _ = source.Close() }() // it was only read
	if packed {
		if p, err := auditfile.NewPackReader(source, cache); err == nil {
			return p.Version, p.FirstEntryMs
		}
		return 0, 0
	}
	for scanner := auditfile.NewLineScanner(source); scanner.Scan(); {
		record, err := auditfile.SkimLine(scanner.Text)
		switch {
		case err != nil:
			return version, 0
		case record.Header != nil:
			version = record.Header.Version
		case record.Entry != nil:
			return version, record.Entry.WallMs
		}
	}
	return version, 0
}

// HasFiles reports whether a directory holds files of an audit trail.
func HasFiles(dir string) (bool, error) {
	list, _, err := ListFiles(dir)
	return len(list) > 0 && !list[0].Exported, err
}

// ListFiles returns a directory's files in the order of their entries, and separately the copies of damaged files. dir
// may also be the path of one exported file.
func ListFiles(dir string) (list, damaged []File, err error) {
	if info, err := os.Stat(dir); err == nil && info.Mode().IsRegular() {
		first, err := readFirstSeq(dir)
		return []File{{Path: dir, FirstSeq: first, Exported: true}}, nil, err
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, nil, err
	}
	for _, e := range entries {
		digits, _, _ := strings.Cut(e.Name(), ".")
		first, err := strconv.ParseUint(digits, 10, 64)
		if err != nil || len(digits) != nameDigits {
			continue
		}
		f := File{Path: filepath.Join(dir, e.Name()), FirstSeq: first}
		switch e.Name()[len(digits):] {
		case plainSuffix + DamagedSuffix:
			damaged = append(damaged, f)
		case plainSuffix:
			list = append(list, f)
		case packedSuffix:
			// While a file is being packed, both forms exist. ReadDir sorts by name, so the plain form has just been
			// added to the list, and the packed one replaces it.
			if n := len(list); n > 0 && list[n-1].FirstSeq == first {
				list = list[:n-1]
			}
			list = append(list, f)
		}
	}
	return list, damaged, nil
}

// TextReader returns the file's text. An exported file may have been saved again, with other line endings or in another
// encoding.
func (f File) TextReader(source io.Reader) io.Reader {
	if f.Exported {
		return text.NewReader(source)
	}
	return source
}

// readFirstSeq returns the number of the first entry of an exported file, or 0 if it is unknown.
func readFirstSeq(path string) (uint64, error) {
	source, err := os.Open(path)
	if err != nil {
		return 0, err
	}
	defer func() { _ = source.Close() }() // it was only read
	scanner := auditfile.NewLineScanner(text.NewReader(source))
	if !scanner.Scan() {
		return 0, scanner.Err
	}
	if record, err := auditfile.DecodeLine(scanner.Text); err == nil {
		switch {
		case record.Header != nil:
			return record.Header.FirstSeq, nil
		case record.Entry != nil:
			return record.Entry.FirstSeq(), nil
		}
	}
	// The start of a damaged line may still have the number.
	seq := auditfile.PeekSeq(scanner.Text)
	if err := text.Check(scanner.Text); err != nil && seq == 0 {
		return 0, fmt.Errorf("%s: %w", path, err)
	}
	return seq, nil
}

// AllowsFolding reports whether the format version of a directory's newest file allows folding.
func AllowsFolding(list []File) bool {
	for _, f := range slices.Backward(list) {
		// The header of the newest file may not be written yet.
		if version, _ := f.ReadVersionAndStartTime(nil); version != 0 {
			return version >= auditfile.FoldingVersion
		}
	}
	return false
}

// ListExcess is like ListFiles, and also returns how many files must be deleted so that a new one fits within
// options.MaxTotalBytes. The damaged copies are to be deleted first, and then the oldest files.
func ListExcess(options Options) (list, damaged []File, excess int, err error) {
	replaceMu.Lock() // no file may be replaced while the sizes are added up
	defer replaceMu.Unlock()
	list, damaged, err = ListFiles(options.Dir)
	all := slices.Concat(damaged, list)
	total := options.MaxFileBytes // room for the new file
	for _, f := range all {
		total += f.Size()
	}
	for excess < len(all) && total > options.MaxTotalBytes {
		total -= all[excess].Size()
		excess++
	}
	return list, damaged, excess, err
}

// FirstEntryCache remembers the first entry of an audit directory. Every report needs that entry, and reading it means
// decompressing a block of a file. The zero value is ready. It is safe for concurrent use.
type FirstEntryCache struct{ cached atomic.Pointer[cachedEntry] }

// cachedEntry is valid as long as its file is unchanged.
type cachedEntry struct {
	file  fs.FileInfo
	entry *trail.Write
}

// Entry returns the directory's first entry, or nil if there is none. Only its fields Seq, WallMs and Fold are set. The
// caller must not change it.
func (c *FirstEntryCache) Entry(dir string) (*trail.Write, error) {
	var file fs.FileInfo
	// An error here only bypasses the cache, and ReadEntries then reports it.
	if files, _, _ := ListFiles(dir); len(files) > 0 {
		file, _ = os.Stat(files[0].Path)
	}
	cached := c.cached.Load()
	if cached != nil && os.SameFile(cached.file, file) && cached.file.ModTime().Equal(file.ModTime()) {
		return cached.entry, nil
	}
	entries, err := ReadEntries(dir, 0, 1)
	if err != nil || len(entries) == 0 {
		return nil, err
	}
	entry := &trail.Write{Seq: entries[0].Seq, WallMs: entries[0].WallMs, Fold: entries[0].Fold}
	if file != nil {
		c.cached.Store(&cachedEntry{file, entry})
	}
	return entry, nil
}

// SignPackFunc returns the signed checkpoint of a packed file, or "" while the node has no key. seq, index and chain
// are the number, the Raft index and the chain hash of the file's last entry, and kept is its auditfile.NextKeptHash.
type SignPackFunc func(seq, index uint64, chain, kept auditfile.Hash) (document string, err error)

// Options configure a node's audit directory. All fields except the functions are required.
type Options struct {
	Dir string
	// Node is the node that owns the files.
	Node string
	// MaxFileBytes is the size at which a file is followed by the next one; MaxTotalBytes bounds all files together.
	MaxFileBytes, MaxTotalBytes int64
	// ErasureKey returns the key that signs entries whose names were erased before they were written.
	ErasureKey func(*fsm.View) ed25519.PrivateKey
	// SignPack signs packed files. If it is nil, nothing is packed.
	SignPack SignPackFunc
	// OnDeleted is called with the last entry of the files that were deleted to stay within MaxTotalBytes.
	OnDeleted func(upTo uint64)
	// OnDiscontinuity is called when earlier entries no longer show who holds seats: with the last entry of a gap in
	// the trail, and with the entry that records the restore of a backup.
	OnDiscontinuity func(seq uint64)
}

// MaxUnpackedBytes returns how much space closed files may take before they are packed early.
func (o Options) MaxUnpackedBytes() int64 { return o.MaxTotalBytes / 8 }

// LastEntryBefore returns the last entry before the time ms, among the entries numbered up to upTo, or nil if there is
// none. It corrects the entries' times for the occasions on which the cluster's clock was set back. The corrected times
// never decrease, which allows a binary search.
func LastEntryBefore(
	ms int64, upTo uint64, setbacks base.ClockSetbacks, read func(after uint64, limit int) ([]*trail.Write, error),
) (last *trail.Write, err error) {
	// The entries that remain to be searched have numbers above low, up to and including high.
	for low, high := uint64(0), upTo; low < high; {
		middle := low + (high-low)/2
		entries, err := read(middle, 1)
		if err != nil {
			return nil, err
		}
		// Numbers can be missing from the trail, so the next entry after middle may lie beyond high.
		if len(entries) > 0 && entries[0].Seq <= high && WithCorrectedTime(entries[0], setbacks).WallMs < ms {
			last = entries[0]
			low = last.Seq
		} else {
			high = middle
		}
	}
	return last, nil
}

// FindSetbacks finds where the cluster's clock was set back, in a directory or an exported file. It reads all entries,
// so callers that have a view of the state should ask the view instead.
func FindSetbacks(path string) (list base.ClockSetbacks, err error) {
	err = Walk(path, 0, func(entry *trail.Write, _ *auditfile.Hash) bool {
		if setback := entry.ClockSetback(); setback != nil {
			list = append(list, setback)
		}
		return true
	})
	return list, err
}

// WithCorrectedTime returns an entry with its corrected time, which never goes back (rule D5). An entry whose time
// was corrected does not fit the trail's hash chain, so it must not be written anywhere.
func WithCorrectedTime(entry *trail.Write, setbacks base.ClockSetbacks) *trail.Write {
	ms := setbacks.CorrectedMs(entry.Seq, entry.WallMs)
	if ms == entry.WallMs {
		return entry
	}
	corrected := *entry
	corrected.WallMs = ms
	return &corrected
}

const (
	// checkpointFile has a directory's checkpoints, one signed document per line. When it is full, it is renamed to
	// olderCheckpointFile.
	checkpointFile      = "checkpoints"
	olderCheckpointFile = "checkpoints.1"
	// maxCheckpointBytes bounds each of the two files. It is enough for about 2,500 checkpoints.
	maxCheckpointBytes = 1 << 20
	// MaxExternalCheckpointBytes bounds a file of checkpoints that was kept elsewhere, in bytes.
	MaxExternalCheckpointBytes = 16 << 20
)

// AppendCheckpoint adds a signed checkpoint to a directory, and syncs it to disk.
func AppendCheckpoint(dir, document string) error {
	replaceMu.Lock()
	defer replaceMu.Unlock()
	path := filepath.Join(dir, checkpointFile)
	if info, err := os.Stat(path); err == nil && info.Size() >= maxCheckpointBytes {
		if err := os.Rename(path, filepath.Join(dir, olderCheckpointFile)); err != nil {
			return err
		}
	}
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	err = writeCheckpointLine(f, document)
	return errors.Join(err, f.Sync(), f.Close(), atomicfile.SyncDir(dir))
}

// writeCheckpointLine writes a document after the file's last complete line. It overwrites a line that a crash left
// unfinished.
func writeCheckpointLine(f *os.File, document string) error {
	text, err := io.ReadAll(io.LimitReader(f, maxCheckpointBytes))
	if err != nil {
		return err
	}
	end := int64(len(auditfile.CompleteLines(text)))
	if err := f.Truncate(end); err != nil {
		return err
	}
	_, err = f.WriteAt([]byte(document+"\n"), end)
	return err
}

// ReadCheckpoints reads a directory's own checkpoints.
func ReadCheckpoints(dir string) (list []string, err error) {
	for _, name := range []string{DeletionCheckpointFile, olderCheckpointFile, checkpointFile} {
		text, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		list = append(list, SplitCheckpoints(string(auditfile.CompleteLines(text)))...)
	}
	return list, nil
}

// MoveCheckpoints moves a directory's checkpoints to another one.
func MoveCheckpoints(dir, to string) (err error) {
	replaceMu.Lock()
	defer replaceMu.Unlock()
	for _, name := range []string{DeletionCheckpointFile, olderCheckpointFile, checkpointFile} {
		if moveErr := os.Rename(filepath.Join(dir, name), filepath.Join(to, name)); !os.IsNotExist(moveErr) {
			err = errors.Join(err, moveErr)
		}
	}
	return err
}

// SplitCheckpoints splits the text of a checkpoint file into its documents, one for each line.
func SplitCheckpoints(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return r == '\n' || r == '\r' })
}

// DeletionCheckpointFile holds the signed checkpoint of the last entry that was deleted at the end of its retention
// period.
const DeletionCheckpointFile = "cut"

// ReadDeletionCheckpoint returns the checkpoint in DeletionCheckpointFile. If it can't be read, the result is empty,
// and verification reports the deleted entries as missing.
func ReadDeletionCheckpoint(dir string) signed.Checkpoint {
	text, _ := os.ReadFile(filepath.Join(dir, DeletionCheckpointFile))
	if c, err := signed.ReadCheckpoint(strings.TrimSpace(string(text))); err == nil {
		return *c
	}
	return signed.Checkpoint{}
}

// An audit file is replaced by writing a temporary file and renaming it. A temporary file that a crash leaves behind
// may hold personal data that must be erased. Its name is therefore fixed, so that it is overwritten or removed later.
const (
	// TempName is used by background maintenance: packing, erasing names, and saving snapshots of seats.
	TempName = "unfinished"
	// WriterTempName is used by audit.Writer, which may pack a file at the same time.
	WriterTempName = "unfinished-by-writer"
)

// replaceMu is held while the writer or background maintenance replaces or deletes a closed file.
var replaceMu sync.Mutex

// Replace creates or replaces a file atomically and durably.
func Replace(path string, write func(io.Writer) error) error {
	tempPath := filepath.Join(filepath.Dir(path), TempName)
	if err := writeAndSync(tempPath, write); err != nil {
		return err
	}
	return atomicfile.RenameDurably(tempPath, path)
}

// Supersede puts a new file in the place of an open one, under the same path or another. If the
// old one was replaced or deleted meanwhile, it changes nothing and returns fs.ErrNotExist.
func Supersede(old *os.File, path, tempName string, write func(io.Writer) error) error {
	tempPath := filepath.Join(filepath.Dir(path), tempName)
	if err := writeAndSync(tempPath, write); err != nil {
		return err
	}
	replaceMu.Lock()
	defer replaceMu.Unlock()
	if err := CheckNotReplaced(old); err != nil {
		return errors.Join(err, RemoveIfExists(tempPath))
	}
	if err := atomicfile.RenameDurably(tempPath, path); err != nil || old.Name() == path {
		return err
	}
	return RemoveIfExists(old.Name())
}

// CheckNotReplaced returns fs.ErrNotExist if an open file has been replaced or deleted.
func CheckNotReplaced(f *os.File) error {
	opened, err := f.Stat()
	if err != nil {
		return err
	}
	named, err := os.Stat(f.Name())
	if err == nil && !os.SameFile(opened, named) {
		return fs.ErrNotExist
	}
	return err
}

// writeAndSync writes a file to disk, and removes it if that fails.
func writeAndSync(path string, write func(io.Writer) error) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	w := bufio.NewWriterSize(f, auditfile.BufferBytes)
	if err = write(w); err == nil {
		err = errors.Join(w.Flush(), f.Sync())
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return errors.Join(err, RemoveIfExists(path))
	}
	return nil
}

// Delete removes the file, even if it has been packed since it was listed.
func (f File) Delete() error {
	replaceMu.Lock()
	defer replaceMu.Unlock()
	if filepath.Ext(f.Path) == plainSuffix {
		return errors.Join(RemoveIfExists(f.Path), RemoveIfExists(f.PackedPath()))
	}
	return RemoveIfExists(f.Path)
}

// RemoveIfExists is like os.Remove, but a missing file is not an error.
func RemoveIfExists(path string) error {
	if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
