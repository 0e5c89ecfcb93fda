// Package audit keeps the audit trail in files of a node and verifies it.
//
// The state holds the newest rows; here is what it has forgotten. A directory has
// files of JSON lines, named after the first row in them: a header, then rows, and
// gaps where the node never had the rows. Each row holds the hash of all before it,
// so that files can be verified without the node, and those of several nodes against
// each other.
//
// A Packer turns closed files into packed ones, which are compressed and indexed. It
// leaves out heartbeats and repeated refusals; the next row that stays accounts for
// them (trail.Fold). A signed hash of the rows that stay takes the place of the chain there.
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
	suffix, packedSuffix = ".jsonl", ".pack"
	// aside is the ending of a damaged file's copy.
	aside = ".damaged"
	// maxLine is more than any row takes: a Raft entry has 4 MiB at most.
	maxLine = 16 << 20
	// stride is how many bytes are read at once. A binary search for a row stops at this size.
	stride = 64 << 10
)

// Directory is where a node has its files, below its data directory.
func Directory(dataDir string) string { return filepath.Join(dataDir, "audit") }

// file is one file of a directory.
type file struct {
	path  string
	first uint64
	// copied is set for a standalone file of rows that were exported or copied.
	copied bool
}

func fileName(first uint64) string { return fmt.Sprintf("%020d%s", first, suffix) }

func (f file) packed() bool { return !f.copied && strings.HasSuffix(f.path, packedSuffix) }

func (f file) packedPath() string {
	return strings.TrimSuffix(f.path, filepath.Ext(f.path)) + packedSuffix
}

// size is 0 for a file that is gone.
func (f file) size() int64 {
	info, err := os.Stat(f.path)
	if err != nil {
		return 0
	}
	return info.Size()
}

// open opens the file, or the packed one that has replaced it since it was listed.
func (f file) open() (source *os.File, packed bool, err error) {
	source, err = os.Open(f.path)
	if errors.Is(err, fs.ErrNotExist) && !f.copied {
		source, err = os.Open(f.packedPath())
		return source, true, err
	}
	return source, f.packed(), err
}

// begin returns the version of a node's file and the time of its first row; 0 for what it can't tell.
func (f file) begin(known *layouts) (version int, ms int64) {
	source, packed, err := f.open()
	if err != nil {
		return 0, 0
	}
	defer func() { _ = source.Close() }() // it was only read
	if packed {
		if p, err := readPack(source, known); err == nil {
			return p.Version, p.FromMs
		}
		return 0, 0
	}
	for l := newLines(source); l.scan() == nil; {
		switch x, err := skim(l.text); {
		case err != nil:
			return version, 0
		case x.header != nil:
			version = x.header.Version
		case x.row != nil:
			return version, x.row.WallMs
		}
	}
	return version, 0
}

// HasFiles reports whether a directory holds files of an audit trail.
func HasFiles(dir string) (bool, error) {
	list, _, err := files(dir)
	return len(list) > 0 && !list[0].copied, err
}

// files lists a directory's files in the order of their rows, and the copies of damaged ones. In place of a directory it takes a
// file of copied rows.
func files(dir string) (list, damaged []file, err error) {
	if info, err := os.Stat(dir); err == nil && info.Mode().IsRegular() {
		first, err := firstNumber(dir)
		return []file{{path: dir, first: first, copied: true}}, nil, err
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, nil, err
	}
	for _, e := range entries {
		digits, _, _ := strings.Cut(e.Name(), ".")
		first, err := strconv.ParseUint(digits, 10, 64)
		if err != nil || len(digits) != 20 {
			continue
		}
		f := file{path: filepath.Join(dir, e.Name()), first: first}
		switch e.Name()[len(digits):] {
		case suffix + aside:
			damaged = append(damaged, f)
		case suffix:
			list = append(list, f)
		case packedSuffix:
			// Entries are sorted by name. While a file is being replaced, both are there.
			if n := len(list); n > 0 && list[n-1].first == first {
				list = list[:n-1]
			}
			list = append(list, f)
		}
	}
	return list, damaged, nil
}

// read returns the file's text. An exported file may have been saved again, with other line endings or in another
// encoding.
func (f file) read(source io.Reader) io.Reader {
	if f.copied {
		return text.NewReader(source)
	}
	return source
}

// lines reads a file line by line.
type lines struct {
	source *bufio.Reader
	// text is the present line without its end; offset is where it begins, n its number.
	text   []byte
	offset int64
	n      int
	// whole is false for a last line without an end: it was cut off, or is being written.
	whole bool
	next  int64
}

func newLines(source io.Reader) *lines { return &lines{source: bufio.NewReaderSize(source, stride)} }

// scan goes on to the next line; io.EOF says that there is none.
func (l *lines) scan() error {
	l.offset = l.next
	l.text = l.text[:0]
	l.n++
	for {
		part, err := l.source.ReadSlice('\n')
		l.text = append(l.text, part...)
		l.next += int64(len(part))
		switch {
		case err == nil:
			l.text = l.text[:len(l.text)-1]
			l.whole = true
			return nil
		case errors.Is(err, io.EOF) && len(l.text) > 0:
			l.whole = false
			return nil
		case !errors.Is(err, bufio.ErrBufferFull):
			return err
		case len(l.text) > maxLine:
			return fmt.Errorf("line %d has more than %d bytes", l.n, maxLine)
		}
	}
}

// firstNumber is the row with which a file of copied rows begins; 0 if that can't be told.
func firstNumber(path string) (uint64, error) {
	source, err := os.Open(path)
	if err != nil {
		return 0, err
	}
	defer func() { _ = source.Close() }() // it was only read
	l := newLines(file{copied: true}.read(source))
	if err := l.scan(); err != nil {
		if errors.Is(err, io.EOF) {
			err = nil
		}
		return 0, err
	}
	switch x, err := decode(l.text); {
	case err != nil:
	case x.header != nil:
		return x.header.First, nil
	case x.row != nil:
		return x.row.FirstSeq(), nil
	}
	return number(l.text), nil
}

// Rows returns up to limit rows of a directory, or of a file of copied rows, whose numbers come after the given one. Rows that
// are not there, and lines that can't be read, are passed over. It may be called while a Writer works.
func Rows(dir string, after uint64, limit int) ([]*trail.Write, error) {
	var rows []*trail.Write
	if limit <= 0 {
		return nil, nil
	}
	err := Walk(dir, after, func(w *trail.Write, _ *Hash) bool {
		rows = append(rows, w)
		return len(rows) < limit
	})
	return rows, err
}

// Beginning remembers the first row of a directory, so that not every report unpacks a block for it. The zero value
// is ready. It is safe for concurrent use.
type Beginning struct{ kept atomic.Pointer[firstRow] }

type firstRow struct {
	file fs.FileInfo
	row  *trail.Write
}

// Row returns the number, time and fold of the first of Rows, or nil if there is none. The caller must not change it.
func (b *Beginning) Row(dir string) (*trail.Write, error) {
	var now firstRow
	if list, _, _ := files(dir); len(list) > 0 { // Rows reports what is wrong
		now.file, _ = os.Stat(list[0].path)
		if x := b.kept.Load(); x != nil && os.SameFile(x.file, now.file) && x.file.ModTime().Equal(now.file.ModTime()) {
			return x.row, nil
		}
	}
	rows, err := Rows(dir, 0, 1)
	if err != nil || len(rows) == 0 {
		return nil, err
	}
	now.row = (&trail.Write{Seq: rows[0].Seq, WallMs: rows[0].WallMs, Fold: rows[0].Fold})
	if now.file != nil {
		b.kept.Store(&now)
	}
	return now.row, nil
}

// Walk visits the rows of a directory, or of a file of copied rows, that come after a number, until
// visit returns false. It passes the chain before w.First(), or nil where that is not known; the
// first row accounts for no row up to the number. Rows that are not there, and lines that can't be
// read, are passed over. It may be called while a Writer or a Packer works.
func Walk(dir string, after uint64, visit func(w *trail.Write, before *Hash) bool) error {
	list, _, err := files(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	at := 0
	for i, f := range list {
		if f.first <= after+1 {
			at = i
		}
	}
	w := walk{after: after, visit: visit}
	for _, f := range list[min(at, len(list)):] {
		if err := w.file(f); err != nil && !unreadable(err) {
			return err
		}
		if w.done {
			break
		}
	}
	return nil
}

// Follow is Walk for a node's own trail. It takes the rows from a view of the node if that still has
// them, which saves reading and decoding them. v may be nil.
func Follow(dir string, v *fsm.View, after uint64, visit func(*trail.Write) bool) error {
	for v != nil && v.OldestWrite() <= after+1 {
		rows := v.WritesAfter(after, batch)
		if len(rows) == 0 {
			break
		}
		for _, w := range rows {
			after = w.Seq
			if !visit(w) {
				return nil
			}
		}
	}
	return Walk(dir, after, func(w *trail.Write, _ *Hash) bool { return visit(w) })
}

// walk goes through the files of a directory.
type walk struct {
	after uint64
	visit func(*trail.Write, *Hash) bool
	done  bool
	// text is the line before the present one, row the row in it if it was visited.
	text []byte
	row  *trail.Write
}

func (w *walk) file(f file) error {
	source, packed, err := f.open()
	if err != nil {
		return err
	}
	defer func() { _ = source.Close() }() // it was only read
	if packed {
		return w.pack(source)
	}
	return w.plain(source, f)
}

func (w *walk) pack(source *os.File) error {
	p, err := readPack(source, nil)
	if err != nil {
		return err
	}
	// The block with the row before tells the chain.
	first := p.find(w.after)
	var before *Hash
	if first == 0 {
		before = (*Hash)(&p.Before)
	}
	for i := first; i < len(p.Blocks) && !w.done; i++ {
		list, err := p.block(i)
		if unreadable(err) {
			before = nil
		} else if err != nil {
			return fmt.Errorf("%s: %w", source.Name(), err)
		}
		for _, x := range list {
			if x.gap != nil {
				before = x.gap.after
				continue
			}
			if x.row.Seq > w.after && !w.done {
				w.take(x.row, before)
			}
			before = &x.row.Chain
		}
	}
	return nil
}

// take visits a row, without those folded rows that the caller did not ask for.
func (w *walk) take(row *trail.Write, before *Hash) {
	if row.FirstSeq() <= w.after {
		row.Fold.Rows = row.Seq - w.after - 1
		before = nil
		if row.Fold.Rows == 0 {
			before = &row.Fold.Before
		}
	}
	w.done = !w.visit(row, before)
}

func (w *walk) plain(source *os.File, f file) error {
	if !f.copied {
		start, err := seek(source, w.after)
		if err != nil {
			return err
		}
		if _, err := source.Seek(start, io.SeekStart); err != nil {
			return err
		}
	}
	for l := newLines(f.read(source)); !w.done; w.text = append(w.text[:0], l.text...) {
		if err := l.scan(); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return fmt.Errorf("%s: %w", f.path, err)
		}
		if number(l.text) <= w.after || !l.whole && !f.copied {
			continue
		}
		x, err := skim(l.text)
		if err == nil && x.row != nil {
			w.take(x.row, w.before(x.row))
		}
		w.row = x.row
	}
	return nil
}

// before is the chain before a row, as the line before it tells it.
func (w *walk) before(row *trail.Write) *Hash {
	x := line{row: w.row}
	err := error(nil)
	if w.row == nil {
		x, err = decode(w.text)
	}
	switch {
	case row.FirstSeq() == 1:
		return new(Hash)
	case err != nil:
	case x.header != nil && x.header.First == row.FirstSeq():
		return (*Hash)(&x.header.Before)
	case x.gap != nil && x.gap.To+1 == row.FirstSeq():
		return x.gap.after
	case x.row != nil && x.row.Seq+1 == row.FirstSeq():
		return &x.row.Chain
	}
	return nil
}

// seek returns the offset of a line at or before the first row after a number. Rows are in order, so it uses a
// binary search.
func seek(source *os.File, after uint64) (int64, error) {
	info, err := source.Stat()
	if err != nil {
		return 0, err
	}
	low, high := int64(0), info.Size()
	buffer := make([]byte, stride)
	for high-low > stride {
		middle := low + (high-low)/2
		n, err := source.ReadAt(buffer, middle)
		if err != nil && !errors.Is(err, io.EOF) {
			return 0, err
		}
		_, rest, found := bytes.Cut(buffer[:n], []byte{'\n'})
		first, _, whole := bytes.Cut(rest, []byte{','})
		// Where a line is longer than the buffer, what is before it is read from its beginning.
		if found && whole && number(first) <= after {
			low = middle + int64(n-len(rest))
		} else {
			high = middle
		}
	}
	return low, nil
}
