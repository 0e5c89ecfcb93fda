package backup

import (
	"bufio"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/licet/licet/internal/atomicfile"
)

// storeDir is the subdirectory of a directory of backups that has their closed files.
const storeDir = "history"

// storeMark is an empty file in a backup whose closed files are in a store.
const storeMark = "needs-store"

// timeTolerance allows for file systems that round the time of a file.
const timeTolerance = 2 * time.Second

// Store has one copy of each closed file of the history, for all backups of a directory. It mirrors the node, and so
// follows erasures and the retention period.
type Store struct {
	// Dir is the directory of the backups. Cluster and Node say whose files these are; Node is empty for
	// `licet cluster backup`, which may ask another node each time.
	Dir, Cluster, Node string
}

// path has the owner in the file's name, so that a copy of all files into one directory still works.
func (s Store) path(name string) string { return filepath.Join(s.Dir, storeDir, s.prefix()+name) }

func (s Store) prefix() string { return strings.TrimSuffix(s.Cluster+"-"+s.Node, "-") + "." }

// Paths lists the store's files.
func (s Store) Paths() ([]string, error) { return s.pathsIn(filepath.Join(s.Dir, storeDir)) }

func (s Store) pathsIn(dir string) (paths []string, err error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), s.prefix()) {
			paths = append(paths, filepath.Join(dir, e.Name()))
		}
	}
	return paths, err
}

// found also lists the files that were copied beside the backups.
func (s Store) found() ([]string, error) {
	stored, storeErr := s.Paths()
	beside, err := s.pathsIn(s.Dir)
	return append(stored, beside...), errors.Join(storeErr, err)
}

// Exists reports whether the store has files, or can't be read.
func (s Store) Exists() bool {
	paths, err := s.found()
	return len(paths) > 0 || err != nil
}

// Visit implements History.
func (s Store) Visit(visit func(HistoryFile) error) error {
	paths, err := s.found()
	for _, path := range paths {
		if err == nil {
			err = VisitFile(path, strings.TrimPrefix(filepath.Base(path), s.prefix()), true, visit)
		}
	}
	return err
}

// VisitFile visits the file at a path under a name, unless it has been deleted meanwhile.
func VisitFile(path, name string, isClosed bool, visit func(HistoryFile) error) error {
	file, err := os.Open(path) //nolint:gosec // G304: it is the node's own, or the operator names it
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer func() { _ = file.Close() }() // it was only read
	info, err := file.Stat()
	if err != nil {
		return err
	}
	return visit(HistoryFile{Name: name, Size: info.Size(), ModTime: info.ModTime(), Closed: isClosed, Content: file})
}

// Absorb returns a history without its closed files. While that is visited, the store takes the closed files that are
// new or changed, and at the end it deletes those that the node has deleted.
func (s Store) Absorb(history History) History {
	return func(visit func(HistoryFile) error) error {
		var lacked gaps
		current := map[string]bool{}
		err := history(func(f HistoryFile) error {
			switch {
			case f.Name == GapsFile:
				return json.NewDecoder(f.Content).Decode(&lacked)
			case !f.Closed:
				return visit(f)
			}
			current[s.path(f.Name)] = true
			return s.put(f, lacked.affect(f.Name))
		})
		if err == nil && len(current) > 0 {
			err = visit(HistoryFile{Name: storeMark, Content: strings.NewReader("")})
		}
		if err != nil {
			return err
		}
		paths, err := s.Paths()
		for _, path := range paths {
			name := strings.TrimPrefix(filepath.Base(path), s.prefix())
			if !current[path] && !lacked.affect(name) && entryOf(name) != 0 { // statistics name nobody, and stay
				err = errors.Join(err, os.Remove(path))
			}
		}
		return err
	}
}

// CopyToStore is like Read, and also copies the backup, except that its closed files go to the store that
// `licet cluster backup` keeps in a directory. The result describes the copy.
func CopyToStore(to io.Writer, from io.Reader, dir string) (*Backup, error) {
	out := &frameWriter{out: to, checksum: sha256.New()}
	b, err := ReadState(io.TeeReader(from, unframed{out}))
	if err != nil {
		return nil, err
	}
	rest := bufio.NewReader(from)
	if _, err = rest.Peek(1); err == nil {
		err = WriteHistory(unframed{out}, Store{Dir: dir, Cluster: b.Cluster}.Absorb(ReadHistory(rest)))
	} else if errors.Is(err, io.EOF) {
		err = nil // it has no history
	}
	b.Bytes, b.FileSHA256 = out.bytesWritten, hex.EncodeToString(out.checksum.Sum(nil))
	return b, err
}

// unframed writes through a frameWriter without making frames.
type unframed struct{ *frameWriter }

func (w unframed) Write(b []byte) (int, error) {
	w.writeRaw(b)
	return len(b), w.err
}

// Update is Absorb for a caller that needs no other files.
func (s Store) Update(history History) error {
	return s.Absorb(history)(func(HistoryFile) error { return nil })
}

// put copies a file, unless the store has it already. With keepsOld, any file of that name will do.
func (s Store) put(f HistoryFile, keepsOld bool) error {
	path := s.path(f.Name)
	old, err := os.Stat(path)
	if err == nil && (keepsOld || old.Size() == f.Size && old.ModTime().Sub(f.ModTime).Abs() < timeTolerance) {
		return nil
	}
	// Mkdir fails if the directory of the backups is missing, as on a share that isn't mounted.
	if err := os.Mkdir(filepath.Dir(path), 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	// The name is fixed, so that crashes can't pile up files with names in them.
	temporary := filepath.Join(filepath.Dir(path), "."+s.prefix()+"new")
	defer func() { _ = os.Remove(temporary) }() // after the rename there is nothing to remove
	if err := SaveFile(temporary, f); err != nil {
		return err
	}
	return atomicfile.Rename(temporary, path)
}

// SaveFile writes a file to disk, with its time.
func SaveFile(path string, f HistoryFile) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600) //nolint:gosec // G304: callers choose it
	if err != nil {
		return err
	}
	_, err = io.Copy(file, f.Content)
	return errors.Join(err, file.Sync(), file.Close(), os.Chtimes(path, time.Time{}, f.ModTime))
}

// gaps is the content of the GapsFile.
type gaps []struct{ From, To uint64 }

// affect reports whether a file begins with an entry that the node lacks. A node that has been replaced lacks its
// history for a while, and the store's copy may then be the last one.
func (list gaps) affect(name string) bool {
	seq := entryOf(name)
	for _, gap := range list {
		if gap.From <= seq && seq <= gap.To {
			return true
		}
	}
	return false
}

// entryOf returns the entry in the name of an audit file or a seat snapshot, or else 0.
func entryOf(name string) (seq uint64) {
	if filepath.Ext(name) != ".zip" {
		_, _ = fmt.Sscanf(strings.TrimPrefix(name, "seats-"), "%d", &seq) // it stays 0 without a number
	}
	return seq
}
