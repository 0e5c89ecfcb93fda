package audit

import (
	"cmp"
	"crypto/ed25519"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/atomicfile"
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
	SignCut  func(last *trail.Write) (string, error)
	// Setbacks correct the times of rows.
	Setbacks base.ClockSetbacks
	// Names are taken out of the rows that stay, and Key seals these (rule R4).
	Names *trail.Eraser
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
	if err := dropSuperseded(dir, list); err != nil {
		return 0, err
	}
	read := func(after uint64, limit int) ([]*trail.Write, error) { return Rows(dir, after, limit) }
	lastClosed := list[len(list)-1].first - 1
	last, err := LastBefore(e.BeforeMs, lastClosed, e.Setbacks, read)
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
	return cut, errors.Join(err, dropOldSaves(dir), e.inRows(dir), e.inSaves(dir), atomicfile.SyncDir(dir))
}

// cut deletes the rows up to the last one. The checkpoint comes first, so that no row is ever missing without it.
func (e Erasure) cut(dir string, list []file, last *trail.Write) error {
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
			err = e.rewrite(list[i], last, func(w *trail.Write) *trail.Write { return w })
		} else {
			err = list[i].delete()
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (e Erasure) inRows(dir string) error {
	list, _, err := files(dir)
	for i := 0; err == nil && i+1 < len(list) && list[i].first < e.Names.Last(); i++ {
		err = e.rewrite(list[i], nil, e.row)
	}
	return err
}

// row returns a row with its names erased. A row that somebody has altered still fails verification afterwards.
func (e Erasure) row(w *trail.Write) *trail.Write {
	next := e.Names.EraseRow(w)
	if next == w {
		return w
	}
	// Do not seal an erased row whose earlier seal is invalid, because that would make a forgery look genuine.
	if !w.Erased() || w.SealedBy(e.Keys) {
		next = next.Sealed(e.Key)
	}
	next.Fold = w.Fold
	return next
}

// rewriting is the work on one file.
type rewriting struct {
	// cut is the last row that is left out; nil if none is.
	cut     *trail.Write
	change  func(*trail.Write) *trail.Write
	yield   func() error
	changed bool
}

// errUnchanged says that a file can stay as it is.
var errUnchanged = errors.New("nothing has changed")

// rewrite passes the rows of a file through change, and leaves out those up to cut.
func (e Erasure) rewrite(f file, cut *trail.Write, change func(*trail.Write) *trail.Write) error {
	for {
		source, packed, err := f.open()
		if errors.Is(err, fs.ErrNotExist) {
			return nil // it was deleted meanwhile to make room
		} else if err != nil {
			return err
		}
		r := &rewriting{cut: cut, change: change, yield: e.Yield, changed: cut != nil}
		to := file{path: source.Name()}
		pass := r.plain
		if cut != nil {
			to.path = filepath.Join(filepath.Dir(f.path), fileName(cut.Seq+1))
		}
		if packed {
			to.path = to.packedPath()
			pass = r.pack
		}
		err = supersede(source, to.path, unfinished, func(out io.Writer) error {
			if err := pass(source, out); err != nil || r.changed {
				return err
			}
			return cmp.Or(inPlace(source), errUnchanged)
		})
		_ = source.Close() // it was only read
		switch {
		case errors.Is(err, errUnchanged):
			return nil
		case errors.Is(err, errDamaged):
			return f.delete() // what can't be read can't be searched for names
		case !errors.Is(err, fs.ErrNotExist):
			return err
		}
		// The Writer has packed the file meanwhile.
	}
}

// omits reports whether the line of a row is left out.
func (r *rewriting) omits(row uint64) bool { return r.cut != nil && row <= r.cut.Seq }

// header returns a file's header, adjusted to the cut.
func (r *rewriting) header(h header) header {
	if r.cut != nil {
		h.First = r.cut.Seq + 1
		h.Oldest = h.First
		h.Before = r.cut.Chain
	}
	return h
}

func (r *rewriting) row(w *trail.Write) *trail.Write {
	next := r.change(w)
	r.changed = r.changed || next != w
	return next
}

func (r *rewriting) plain(source *os.File, out io.Writer) error {
	var lines rowLines
	for l := newLines(source); ; {
		if err := l.scan(); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		text := ended(l.text)
		switch x, err := skim(l.text); {
		case number(l.text) > 0 && r.omits(number(l.text)):
			continue
		case err != nil:
		case x.header != nil:
			text = appendHeader(nil, r.header(*x.header))
		case x.row != nil:
			if next := r.row(x.row); next != x.row {
				text = lines.append(nil, next)
			}
		}
		_, err := out.Write(text)
		if err := cmp.Or(err, r.yield()); err != nil {
			return err
		}
	}
}

// pack keeps the seal, which neither erasing nor cutting breaks.
func (r *rewriting) pack(source *os.File, out io.Writer) error {
	p, err := readPack(source, nil)
	if err != nil {
		return err
	}
	next, err := newPackWriter(out, p.contents)
	if err != nil {
		return err
	}
	next.header = r.header(p.header)
	for i := range p.Blocks {
		list, err := p.block(i)
		if errors.Is(err, errDamaged) {
			r.changed = true // the block goes, and Verify reports its rows as missing
		} else if err != nil {
			return err
		}
		for _, x := range list {
			if err := cmp.Or(r.entry(x, next), r.yield()); err != nil {
				return err
			}
		}
	}
	return next.close()
}

func (r *rewriting) entry(x line, next *packWriter) error {
	if r.omits(x.last()) {
		next.KeptBefore = nextKept(next.KeptBefore, x)
		next.FromMs = 0
		return nil
	}
	if x.row != nil {
		next.FromMs = cmp.Or(next.FromMs, x.row.WallMs)
		x.row = r.row(x.row)
	}
	return next.put(x)
}
