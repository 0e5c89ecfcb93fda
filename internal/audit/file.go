package audit

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/trail"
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

const (
	// MaxLineBytes is more than any line takes, because a Raft entry has at most 4 MiB.
	MaxLineBytes = 16 << 20
	// BufferBytes is how much is read or written at once. A binary search for an entry stops at this size.
	BufferBytes = 64 << 10
)

// Directory returns the audit directory within a node's data directory.
func Directory(dataDir string) string { return filepath.Join(dataDir, "audit") }

// File is one file of an audit trail: either plain JSON lines, or packed.
type File struct {
	Path string
	// First is the number of the file's first entry.
	First uint64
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

// ReadStart returns the format version of a node's file and the time of its first entry. Each is 0 if it can't be read.
// cache may be nil.
func (f File) ReadStart(cache *LayoutCache) (version int, ms int64) {
	source, packed, err := f.Open()
	if err != nil {
		return 0, 0
	}
	defer func() { _ = source.Close() }() // it was only read
	if packed {
		if p, err := NewPackReader(source, cache); err == nil {
			return p.Version, p.FromMs
		}
		return 0, 0
	}
	for scanner := NewLineScanner(source); scanner.Scan() == nil; {
		switch record, err := SkimLine(scanner.Text); {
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
		return []File{{Path: dir, First: first, Exported: true}}, nil, err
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
		f := File{Path: filepath.Join(dir, e.Name()), First: first}
		switch e.Name()[len(digits):] {
		case plainSuffix + DamagedSuffix:
			damaged = append(damaged, f)
		case plainSuffix:
			list = append(list, f)
		case packedSuffix:
			// ReadDir sorts by name. While a file is being packed, both forms exist, and the packed one is used.
			if n := len(list); n > 0 && list[n-1].First == first {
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

// LineScanner reads a file line by line. Unlike bufio.Scanner, it reports offsets and an unfinished last line.
type LineScanner struct {
	source *bufio.Reader
	// Text is the current line without its newline.
	Text []byte
	// Number counts the lines from 1.
	Number int
	// Complete is false for a last line without a newline, which was truncated or is still being written.
	Complete bool
	// NextOffset is where the next line begins.
	NextOffset int64
}

// NewLineScanner returns a scanner that is positioned before the first line.
func NewLineScanner(source io.Reader) *LineScanner {
	return &LineScanner{source: bufio.NewReaderSize(source, BufferBytes)}
}

// Scan advances to the next line. It returns io.EOF if there is none.
func (s *LineScanner) Scan() error {
	s.Text = s.Text[:0]
	s.Number++
	for {
		part, err := s.source.ReadSlice('\n')
		s.Text = append(s.Text, part...)
		s.NextOffset += int64(len(part))
		switch {
		case err == nil:
			s.Text = s.Text[:len(s.Text)-1]
			s.Complete = true
			return nil
		case errors.Is(err, io.EOF) && len(s.Text) > 0:
			s.Complete = false
			return nil
		case !errors.Is(err, bufio.ErrBufferFull):
			return err
		case len(s.Text) > MaxLineBytes:
			return fmt.Errorf("line %d has more than %d bytes", s.Number, MaxLineBytes)
		}
	}
}

// readFirstSeq returns the number of the first entry of an exported file, or 0 if it is unknown.
func readFirstSeq(path string) (uint64, error) {
	source, err := os.Open(path)
	if err != nil {
		return 0, err
	}
	defer func() { _ = source.Close() }() // it was only read
	scanner := NewLineScanner(File{Exported: true}.TextReader(source))
	if err := scanner.Scan(); err != nil {
		if errors.Is(err, io.EOF) {
			err = nil
		}
		return 0, err
	}
	switch record, err := DecodeLine(scanner.Text); {
	case err != nil:
	case record.Header != nil:
		return record.Header.First, nil
	case record.Entry != nil:
		return record.Entry.FirstSeq(), nil
	}
	return PeekSeq(scanner.Text), nil
}

// ReadEntries returns up to limit of the entries that Walk would visit.
func ReadEntries(dir string, after uint64, limit int) ([]*trail.Write, error) {
	var entries []*trail.Write
	if limit <= 0 {
		return nil, nil
	}
	err := Walk(dir, after, func(entry *trail.Write, _ *Hash) bool {
		entries = append(entries, entry)
		return len(entries) < limit
	})
	return entries, err
}

// FirstEntryCache remembers the first entry of a directory, so that not every report unpacks a block for it. The zero value
// is ready. It is safe for concurrent use.
type FirstEntryCache struct{ cached atomic.Pointer[cachedEntry] }

// cachedEntry is valid as long as its file is unchanged.
type cachedEntry struct {
	file  fs.FileInfo
	entry *trail.Write
}

// Row returns the directory's first entry, with only its number, time and fold, or nil if there is none. The caller
// must not change it.
func (c *FirstEntryCache) Row(dir string) (*trail.Write, error) {
	var current cachedEntry
	if list, _, _ := ListFiles(dir); len(list) > 0 { // ReadEntries reports the error below
		current.file, _ = os.Stat(list[0].Path)
		cached := c.cached.Load()
		if cached != nil && os.SameFile(cached.file, current.file) && cached.file.ModTime().Equal(current.file.ModTime()) {
			return cached.entry, nil
		}
	}
	entries, err := ReadEntries(dir, 0, 1)
	if err != nil || len(entries) == 0 {
		return nil, err
	}
	current.entry = &trail.Write{Seq: entries[0].Seq, WallMs: entries[0].WallMs, Fold: entries[0].Fold}
	if current.file != nil {
		c.cached.Store(&current)
	}
	return current.entry, nil
}

// Walk visits the entries of a directory or an exported file whose numbers are greater than after, until visit returns
// false. It skips missing entries and unreadable lines, and may run while the files are written or packed. An entry may
// stand for folded entries before it (see trail.Fold), but never for one up to after. visit also gets the hash chain
// before the entry's FirstSeq, or nil if that is unknown.
func Walk(dir string, after uint64, visit func(w *trail.Write, before *Hash) bool) error {
	list, _, err := ListFiles(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	start := 0
	for i, f := range list {
		if f.First <= after+1 {
			start = i
		}
	}
	w := walker{after: after, visit: visit}
	for _, f := range list[min(start, len(list)):] {
		if err := w.walkFile(f); err != nil && !IsUnreadable(err) {
			return err
		}
		if w.done {
			break
		}
	}
	return nil
}

// Follow is like Walk, for a node's own trail. It takes entries from a view of the state if the view still has them,
// which saves reading and decoding them. view may be nil.
func Follow(dir string, view *fsm.View, after uint64, visit func(*trail.Write) bool) error {
	for view != nil && view.OldestWrite() <= after+1 {
		entries := view.WritesAfter(after, ViewBatch)
		if len(entries) == 0 {
			break
		}
		for _, entry := range entries {
			after = entry.Seq
			if !visit(entry) {
				return nil
			}
		}
	}
	return Walk(dir, after, func(entry *trail.Write, _ *Hash) bool { return visit(entry) })
}

// walker holds the state of one call of Walk.
type walker struct {
	after uint64
	visit func(*trail.Write, *Hash) bool
	done  bool
	// previousLine is the line before the current one. previousEntry is its entry, if that was visited.
	previousLine  []byte
	previousEntry *trail.Write
}

func (w *walker) walkFile(f File) error {
	source, packed, err := f.Open()
	if err != nil {
		return err
	}
	defer func() { _ = source.Close() }() // it was only read
	if packed {
		return w.walkPacked(source)
	}
	return w.walkPlain(source, f)
}

func (w *walker) walkPacked(source *os.File) error {
	reader, err := NewPackReader(source, nil)
	if err != nil {
		return err
	}
	// Start in the block of the preceding entry, which has the hash chain so far.
	first := reader.FindBlock(w.after)
	var before *Hash
	if first == 0 {
		before = (*Hash)(&reader.Before)
	}
	for i := first; i < len(reader.Blocks) && !w.done; i++ {
		records, err := reader.ReadBlock(i)
		if IsUnreadable(err) {
			before = nil
		} else if err != nil {
			return fmt.Errorf("%s: %w", source.Name(), err)
		}
		for _, record := range records {
			if record.Gap != nil {
				before = record.Gap.After
				continue
			}
			if record.Entry.Seq > w.after && !w.done {
				w.visitEntry(record.Entry, before)
			}
			before = &record.Entry.Chain
		}
	}
	return nil
}

// visitEntry visits an entry, without those folded entries that the caller did not ask for.
func (w *walker) visitEntry(entry *trail.Write, before *Hash) {
	if entry.FirstSeq() <= w.after {
		entry.Fold.Rows = entry.Seq - w.after - 1
		before = nil
		if entry.Fold.Rows == 0 {
			before = &entry.Fold.Before
		}
	}
	w.done = !w.visit(entry, before)
}

func (w *walker) walkPlain(source *os.File, f File) error {
	if !f.Exported {
		start, err := findOffset(source, w.after)
		if err != nil {
			return err
		}
		if _, err := source.Seek(start, io.SeekStart); err != nil {
			return err
		}
	}
	for scanner := NewLineScanner(f.TextReader(source)); !w.done; w.previousLine = append(w.previousLine[:0], scanner.Text...) {
		if err := scanner.Scan(); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return fmt.Errorf("%s: %w", f.Path, err)
		}
		if PeekSeq(scanner.Text) <= w.after || !scanner.Complete && !f.Exported {
			continue
		}
		record, err := SkimLine(scanner.Text)
		if err == nil && record.Entry != nil {
			w.visitEntry(record.Entry, w.chainBefore(record.Entry))
		}
		w.previousEntry = record.Entry
	}
	return nil
}

// chainBefore returns the hash chain before an entry according to the previous line, or nil if it is unknown.
func (w *walker) chainBefore(entry *trail.Write) *Hash {
	previous := Record{Entry: w.previousEntry}
	var err error
	if w.previousEntry == nil {
		previous, err = DecodeLine(w.previousLine)
	}
	switch {
	case entry.FirstSeq() == 1:
		return new(Hash)
	case err != nil:
	case previous.Header != nil && previous.Header.First == entry.FirstSeq():
		return (*Hash)(&previous.Header.Before)
	case previous.Gap != nil && previous.Gap.To+1 == entry.FirstSeq():
		return previous.Gap.After
	case previous.Entry != nil && previous.Entry.Seq+1 == entry.FirstSeq():
		return &previous.Entry.Chain
	}
	return nil
}

// findOffset returns the offset of a line at or before the first entry after a number. Entries are in order, so it uses a
// binary search.
func findOffset(source *os.File, after uint64) (int64, error) {
	info, err := source.Stat()
	if err != nil {
		return 0, err
	}
	low := int64(0)
	high := info.Size()
	buffer := make([]byte, BufferBytes)
	for high-low > BufferBytes {
		middle := low + (high-low)/2
		n, err := source.ReadAt(buffer, middle)
		if err != nil && !errors.Is(err, io.EOF) {
			return 0, err
		}
		_, rest, found := bytes.Cut(buffer[:n], []byte{'\n'})
		seqField, _, complete := bytes.Cut(rest, []byte{','})
		// If no line begins within the buffer, continue in the lower half, which is always safe.
		if found && complete && PeekSeq(seqField) <= after {
			low = middle + int64(n-len(rest))
		} else {
			high = middle
		}
	}
	return low, nil
}
