// Package auditdir lists, reads and replaces the files in a node's audit directory. Each file is named after its first
// entry. Functions that read entries also accept the path of a single exported file in place of a directory.
package auditdir

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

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

// File is one file of an audit trail: either plain JSON lines, or packed, which is the compressed form that replaces a
// plain file some time after it was closed.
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
	for scanner := auditfile.NewLineScanner(source); scanner.Scan() == nil; {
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
	if err := scanner.Scan(); err != nil {
		if errors.Is(err, io.EOF) {
			err = nil
		}
		return 0, err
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
	return auditfile.PeekSeq(scanner.Text), nil
}

// AllowsFolding reports whether the format version of a directory's newest file allows folding, which means dropping
// heartbeats and repeated denials.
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
