package trail

import (
	"bufio"
	"cmp"
	"crypto/ed25519"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/signed"
)

// cutFile has the signed checkpoint of the last row that was deleted because its time was over.
const cutFile = "cut"

// readCut is empty if there is none that can be read. The rows before the first file are missing then.
func readCut(dir string) signed.Checkpoint {
	text, _ := os.ReadFile(filepath.Join(dir, cutFile))
	if c, err := signed.ReadCheckpoint(strings.TrimSpace(string(text))); err == nil {
		return *c
	}
	return signed.Checkpoint{}
}

// Erasure says what Erase takes out of a directory.
type Erasure struct {
	// BeforeMs is the time before which rows are deleted (rule R3). SignCut certifies the last of them.
	BeforeMs int64
	SignCut  func(last *fsm.Write) (string, error)
	// Names are taken out of the rows that stay, and Key seals these (rule R4).
	Names *fsm.Eraser
	Key   ed25519.PrivateKey
	// Keys may have sealed rows before.
	Keys []ed25519.PublicKey
	// Yield is called between rows. Its error ends the work.
	Yield func() error
}

// Erase rewrites the files of a directory but the newest, while its Writer goes on, and returns the last row that it
// deleted. After an error or a crash, another call completes the work.
func Erase(dir string, e Erasure) (cut uint64, err error) {
	list, damaged, err := files(dir)
	if err != nil || len(list) == 0 {
		return 0, err
	}
	last, err := LastBefore(e.BeforeMs, list[len(list)-1].first-1, func(after uint64, limit int) ([]*fsm.Write, error) { return Rows(dir, after, limit) })
	if last != nil {
		cut, err = last.Seq, e.cut(dir, list, last)
	}
	if err != nil {
		return 0, err
	}
	for _, f := range damaged {
		// What can't be read can't be searched for names.
		if f.first <= max(cut, e.Names.Last()) {
			err = errors.Join(err, remove(f.path))
		}
	}
	return cut, errors.Join(err, dropOldSaves(dir), e.inRows(dir), e.inSaves(dir), syncDir(dir))
}

// cut deletes the rows up to the last one. The checkpoint comes first, so that no row is ever missing without it.
func (e Erasure) cut(dir string, list []file, last *fsm.Write) error {
	document, err := e.SignCut(last)
	if err != nil {
		return err
	}
	if err := replace(filepath.Join(dir, cutFile), func(w io.Writer) error {
		_, err := io.WriteString(w, document+"\n")
		return err
	}); err != nil {
		return err
	}
	for i := 0; i+1 < len(list) && list[i].first <= last.Seq; i++ {
		if list[i+1].first > last.Seq+1 {
			err = e.rewrite(list[i], filepath.Join(dir, fileName(last.Seq+1)), func(text []byte) []byte { return behind(last, text) })
		}
		if err == nil {
			err = remove(list[i].path)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// behind is what becomes of a line in a file that begins after a row.
func behind(last *fsm.Write, text []byte) []byte {
	switch n := number(text); {
	case n > last.Seq:
		return ended(text)
	case n > 0:
		return nil
	}
	h, err := decodeHeader(text)
	if err != nil {
		return ended(text)
	}
	return (&Copy{Node: h.Node}).Header(nil, last.Seq+1, last.Chain)
}

func (e Erasure) inRows(dir string) error {
	list, _, err := files(dir)
	var lines rowLines
	for i := 0; err == nil && i+1 < len(list) && list[i].first < e.Names.Last(); i++ {
		err = e.rewrite(list[i], list[i].path, func(text []byte) []byte {
			if next := e.row(text); next != nil {
				return lines.append(nil, next)
			}
			return ended(text)
		})
	}
	return err
}

// row is what a line's row becomes; nil if it stays. A row that somebody altered does not fit the chain afterwards either.
func (e Erasure) row(text []byte) *fsm.Write {
	x, err := skim(text)
	if err != nil || x.row == nil {
		return nil
	}
	next := e.Names.Row(x.row)
	if next == x.row {
		return nil
	}
	// A new seal must not vouch for what no seal vouched for.
	if x.row.Erased() && !x.row.SealedBy(e.Keys) {
		return next
	}
	return next.Sealed(e.Key)
}

// rewrite passes each line of a file through change.
func (e Erasure) rewrite(f file, to string, change func(text []byte) []byte) error {
	err := replace(to, func(w io.Writer) error {
		source, err := os.Open(f.path)
		if err != nil {
			return err
		}
		defer func() { _ = source.Close() }() // it was only read
		for l := newLines(source); ; {
			if err := l.scan(); errors.Is(err, io.EOF) {
				_, err = os.Stat(f.path)
				return err
			} else if err != nil {
				return err
			}
			_, err := w.Write(change(l.text))
			if err := cmp.Or(err, e.Yield()); err != nil {
				return err
			}
		}
	})
	if errors.Is(err, fs.ErrNotExist) {
		return nil // it gave way to the bound meanwhile
	}
	return err
}

// replace puts a file in place whole or not at all. One goroutine at a time calls it for a directory, so the next
// call overwrites what a crash left.
func replace(path string, write func(io.Writer) error) error {
	next := filepath.Join(filepath.Dir(path), unfinished)
	f, err := os.OpenFile(next, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	w := bufio.NewWriterSize(f, stride)
	if err := errors.Join(write(w), w.Flush(), f.Sync(), f.Close()); err != nil {
		return errors.Join(err, remove(next))
	}
	return errors.Join(os.Rename(next, path), syncDir(filepath.Dir(path)))
}

// unfinished is the file that replace writes.
const unfinished = "unfinished"

func remove(path string) error {
	if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
