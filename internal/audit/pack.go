package audit

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/trail"
)

const (
	// heartbeatRetention is how long a closed file keeps its heartbeats, so that running copies and
	// readers of events can catch up.
	heartbeatRetention = time.Hour
	// plainShare says that closed files may take an eighth of the room before they are packed.
	plainShare = 8
)

// errUnsealed says that the node has no signing key yet.
var errUnsealed = errors.New("there is no key to sign it with")

// Seal signs a checkpoint of a row, with the chain after it and the hash of the rows that were
// kept. Index is that of the row's log entry. The document is empty while the node has no key.
type Seal func(row, index uint64, chain, kept Hash) (document string, err error)

// Packer turns the closed files of a directory into packed ones: it folds heartbeats and repeated
// refusals, compresses the rest, and seals it. It works beside the directory's Writer, but not
// beside Erase or SaveSeats. Not safe for concurrent use.
type Packer struct {
	// Options are those of the Writer.
	Options
	// damaged has the files that failed their check. They stay as they are, for Verify to report.
	damaged map[uint64]bool
	// temporary is the name under which a file is written.
	temporary string
}

// Pack packs the files that were closed an hour before a time, and more if they take too much room.
// It does nothing until the cluster has adopted rules that earlier releases lack, because these
// cannot read packed files. An error of yield ends the work.
func (p *Packer) Pack(nowMs int64, yield func() error) error {
	list, _, err := files(p.Dir)
	if err != nil || len(list) < 2 || !folds(list) {
		return err
	}
	return p.packWhile(list[:len(list)-1], yield, func(i int) bool {
		_, closedMs := list[i+1].begin(nil)
		// After the clock was set back, the file seems to be closed in the future.
		return closedMs != 0 && max(nowMs-closedMs, closedMs-nowMs) >= heartbeatRetention.Milliseconds()
	})
}

// packWhile packs closed files, the oldest first, while they are due or take too much room.
func (p *Packer) packWhile(closed []file, yield func() error, due func(i int) bool) error {
	waits := func(f file) bool { return !f.packed() && !p.damaged[f.first] }
	var plain int64
	for _, f := range closed {
		if waits(f) {
			plain += f.size()
		}
	}
	for i, f := range closed {
		if !waits(f) {
			continue
		}
		if p.Seal == nil || plain <= p.TotalBytes/plainShare && !due(i) {
			break
		}
		plain -= f.size()
		var before contents
		if i > 0 {
			// Without the file before, the hash of kept rows begins anew.
			before, _ = readContents(closed[i-1].packedPath())
		}
		switch err := p.pack(f, before, yield); {
		case errors.Is(err, errUnsealed):
			return nil
		case errors.Is(err, fs.ErrNotExist): // it was packed, erased or deleted meanwhile
		case errors.Is(err, errDamaged):
			if p.damaged == nil {
				p.damaged = map[uint64]bool{}
			}
			p.damaged[f.first] = true
			return fmt.Errorf("%s was not compacted, because %w; check it with `licet audit verify`", f.path, err)
		case err != nil:
			return err
		}
	}
	return nil
}

func (p *Packer) pack(f file, before contents, yield func() error) error {
	source, err := os.Open(f.path)
	if err != nil {
		return err
	}
	defer func() { _ = source.Close() }() // it was only read
	job := &packing{check: checker{next: f.first}, yield: yield}
	if job.signed, err = signedRows(p.Dir); err != nil {
		return err
	}
	if err := supersede(source, f.packedPath(), cmp.Or(p.temporary, unfinished), func(out io.Writer) (err error) {
		start := contents{KeptBefore: before.Kept, Kept: before.Kept, Broken: before.Broken}
		if job.out, err = newPackWriter(out, start); err != nil {
			return err
		}
		job.folder = folder{put: job.put, next: f.first}
		if err := job.read(source); err != nil {
			return err
		}
		return job.seal(p.Seal)
	}); err != nil {
		return err
	}
	return errors.Join(AppendCheckpoint(p.Dir, job.out.Seal), thinSaves(p.Dir, &job.out.contents))
}

// signedRows are the rows that the directory's checkpoints name. They are never folded.
func signedRows(dir string) (map[uint64]bool, error) {
	list, err := checkpoints(dir)
	rows := make(map[uint64]bool, len(list))
	for _, document := range list {
		if c, err := signed.ReadCheckpoint(document); err == nil {
			rows[c.Row] = true
		}
	}
	return rows, err
}

// packing is the work on one file. It follows the chain over every row, because the seal vouches
// for what is folded.
type packing struct {
	check  checker
	folder folder
	out    *packWriter
	signed map[uint64]bool
	yield  func() error
	// held is the last row that was read, and before the chain before it. Whether it can be folded
	// depends on the next line: only a row can account for it.
	held   *trail.Write
	before Hash
	// index is the log entry of the last row.
	index uint64
	lines rowLines
	text  []byte
}

func (j *packing) read(source io.Reader) error {
	for l := newLines(source); ; {
		if err := l.scan(); errors.Is(err, io.EOF) {
			return cmp.Or(j.release(true), j.folder.flush())
		} else if err != nil {
			return err
		}
		before := j.check.chain
		x, err := j.decode(l.text)
		if err = j.check.strict(l, x, err); err != nil {
			return fmt.Errorf("%w on line %d: %w", errDamaged, l.n, err)
		}
		if err := cmp.Or(j.release(x.row == nil), j.yield()); err != nil {
			return err
		}
		switch {
		case x.header != nil:
			j.out.header = *x.header
		case x.gap != nil:
			if err := j.folder.gap(x.gap); err != nil {
				return err
			}
		default:
			j.held = x.row
			j.before = before
			j.index = x.row.Index
			j.out.FromMs = cmp.Or(j.out.FromMs, x.row.WallMs)
		}
	}
}

// decode is like the package's decode, but much faster for a row in the form that this build writes.
func (j *packing) decode(text []byte) (line, error) {
	if x, err := skim(text); err == nil && x.row != nil {
		j.text = j.lines.append(j.text[:0], x.row)
		if bytes.Equal(j.text[:len(j.text)-1], text) {
			return x, nil
		}
	}
	return decode(text)
}

func (j *packing) release(keep bool) error {
	w := j.held
	if w == nil {
		return nil
	}
	j.held = nil
	// Reports work out from the heartbeats of earlier releases when leases and tickets ended.
	return j.folder.row(w, j.before, keep || j.signed[w.Seq] || j.out.Version < foldingVersion)
}

func (j *packing) put(x line) error {
	if x.gap != nil || x.row.RestoredJSON() != nil {
		j.out.Broken = x.last()
	}
	j.out.Kept = nextKept(j.out.Kept, x)
	return j.out.put(x)
}

func (j *packing) seal(sign Seal) (err error) {
	if j.check.next <= j.out.First || j.out.First == 0 {
		return fmt.Errorf("%w: it has no entries", errDamaged)
	}
	j.out.Last, j.out.Chain = j.check.next-1, j.check.chain
	// A file that holds only a gap has no log entry, but a checkpoint must name one.
	if j.out.Seal, err = sign(j.out.Last, max(j.index, 1), j.check.chain, j.out.Kept); err != nil {
		return err
	}
	if j.out.Seal == "" {
		return errUnsealed
	}
	return j.out.close()
}

// folds reports whether the newest of a directory's files was begun under rules that allow folding.
func folds(list []file) bool {
	for _, f := range slices.Backward(list) {
		// The header of the newest file may not be written yet.
		if version, _ := f.begin(nil); version != 0 {
			return version >= foldingVersion
		}
	}
	return false
}

// dropSuperseded removes the plain files that a crash left beside their packed ones.
func dropSuperseded(dir string, list []file) (err error) {
	for _, f := range list {
		if f.packed() {
			err = errors.Join(err, remove(filepath.Join(dir, fileName(f.first))))
		}
	}
	return err
}
