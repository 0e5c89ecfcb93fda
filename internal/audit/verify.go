package audit

import (
	"bytes"
	"cmp"
	"crypto/ed25519"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"slices"

	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/trail"
)

// maxDamage is how many faults are reported for a directory. An altered file could have one on each line.
const maxDamage = 100

// Fault is something that is wrong with files.
type Fault struct {
	// Row is the row that it is about, 0 if that can't be told.
	Row uint64 `json:"row,omitempty"`
	// File and Line are where, if it is at one place.
	File string `json:"file,omitempty"`
	Line int    `json:"line,omitempty"`
	Text string `json:"text"`
}

func (f Fault) String() string {
	if f.File == "" {
		return f.Text
	}
	if f.Line == 0 {
		return f.File + ": " + f.Text
	}
	return fmt.Sprintf("%s, line %d: %s", f.File, f.Line, f.Text)
}

// Report is what one directory was found to hold.
type Report struct {
	Dir  string `json:"dir"`
	Node string `json:"node,omitempty"`
	// First and Last are the first and last row; both are 0 if there is none.
	First uint64 `json:"first"`
	Last  uint64 `json:"last"`
	Rows  uint64 `json:"rows"`
	// Chain is the chain after the last row, in hexadecimal digits.
	Chain string `json:"chain,omitempty"`
	// Gaps are the rows that the node never had, according to its own records.
	Gaps []Gap `json:"gaps,omitempty"`
	// Unfinished is the row in the middle of which the last file ends, 0 if there is none. It is being written, or
	// the node was killed meanwhile; it completes the row when it starts.
	Unfinished uint64 `json:"unfinished,omitempty"`
	// Aside are copies of files that the node found damaged when it started.
	Aside []string `json:"aside,omitempty"`
	// Signed is how far checkpoints certify the rows; nil if none does, or none was to be looked at.
	Signed *Signed `json:"signed,omitempty"`
	// Folded is how many heartbeats and repeated refusals were left out; Rows does not count them.
	// In a node's files, the cluster's keys prove that nothing else was. In a copy, only comparing
	// it with a node's files does.
	Folded uint64 `json:"folded,omitempty"`
	// Erased is how many rows had names taken out. Only the cluster's keys prove what these rows say.
	Erased uint64 `json:"erased,omitempty"`
	// Cut is the last row that the node deleted because its time was over, as a checkpoint says.
	Cut uint64 `json:"cut,omitempty"`
	// Damage is empty if every row follows from the one before.
	Damage []Fault `json:"damage,omitempty"`
	// MoreDamage counts the faults that Damage has no room for.
	MoreDamage int `json:"more_damage,omitempty"`

	// runs are the rows that were seen to follow from each other.
	runs []Gap
	// copied is set for a file of copied rows.
	copied bool
	packs  []sealed
}

// Copied reports whether it is about a file of copied rows.
func (r *Report) Copied() bool { return r.copied }

// Check follows the chain over the files of one directory, also of a node that runs, or over one file of copied rows.
// With keys, it also verifies the seals of erased rows.
func Check(dir string, keys []ed25519.PublicKey) (*Report, error) {
	list, damaged, err := files(dir)
	if err != nil {
		return nil, err
	}
	v := &verifier{Report: Report{Dir: dir}, keys: keys, cut: readCut(dir)}
	for _, f := range damaged {
		v.Aside = append(v.Aside, filepath.Base(f.path))
	}
	for i, f := range list {
		v.copied = f.copied
		err := v.file(f, i == len(list)-1)
		if errors.Is(err, fs.ErrNotExist) && !v.begun {
			v.vanished = true // it was deleted meanwhile to make room
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", f.path, err)
		}
	}
	v.finish()
	return &v.Report, nil
}

// verifier goes through a directory and, unlike a checker, goes on after a fault.
type verifier struct {
	Report
	checker
	begun, vanished bool
	keys            []ed25519.PublicKey
	cut             signed.Checkpoint
	// oldest is what the newest header says the first row of all files is.
	oldest uint64
	// first is where the first file begins.
	first   uint64
	missing []Gap
	at      string
	line    int
}

func (v *verifier) fault(row uint64, format string, args ...any) {
	v.Report.fault(Fault{row, v.at, v.line, fmt.Sprintf(format, args...)})
}

func (v *verifier) file(f file, newest bool) error {
	source, packed, err := f.open()
	if err != nil {
		return err
	}
	defer func() { _ = source.Close() }() // it was only read
	v.at = filepath.Base(source.Name())
	if !v.begun {
		v.begun = true
		v.next, v.first = f.first, f.first
	}
	if packed {
		return v.pack(source, f)
	}
	l := newLines(f.read(source))
	for {
		if err := l.scan(); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return err
		}
		v.line = l.n
		if err := v.take(l, f, newest); err != nil {
			return err
		}
	}
	switch {
	case l.next > 0:
	case newest:
		v.Unfinished = v.next
	default:
		v.fault(f.first, "the file is empty; it should start with entry %d", f.first)
	}
	return nil
}

func (v *verifier) take(l *lines, f file, newest bool) error {
	x, err := decode(l.text)
	switch {
	case errors.Is(err, errNewer):
		return fmt.Errorf("line %d: %w", l.n, err)
	case f.copied && len(bytes.TrimSpace(l.text)) == 0:
	case !l.whole && newest && (err != nil || !f.copied):
		v.Unfinished = v.next
	case err != nil:
		v.unreadable(number(l.text), err)
	case x.header != nil:
		v.header(x.header, f)
	default:
		v.entry(x, f)
	}
	return nil
}

// entry takes a row or gap of a file that is not packed.
func (v *verifier) entry(x line, f file) {
	if v.line == 1 && !f.copied {
		v.fault(f.first, "the file has no header; it should start with entry %d", f.first)
	}
	switch {
	case x.gap != nil:
		v.gap(x.gap)
	case x.row.Fold != nil && !f.copied:
		v.unreadable(x.row.Seq, errors.New("it refers to compacted entries, which only a compacted file can have"))
	default:
		v.row(x.row)
	}
}

// unreadable reports a line that has changed since it was written.
func (v *verifier) unreadable(row uint64, err error) {
	if row == v.next {
		v.fault(row, "entry %d is altered: %v", row, err)
		v.next = v.next + 1
		v.known = false
		return
	}
	v.fault(row, "the line can't be read: %v", err)
}

func (v *verifier) header(h *header, f file) {
	if h.First != f.first || v.line > 1 {
		v.fault(h.First, "the header belongs to a file that starts with entry %d", h.First)
		return
	}
	v.Node = h.Node
	v.oldest = h.Oldest
	if v.cut.Cut && v.cut.Row+1 == h.First && v.cut.Chain != hex.EncodeToString(h.Before[:]) {
		v.fault(h.First, "the file does not continue from the signed record of the deletion of entries up to %d",
			v.cut.Row)
	}
	v.expect(h.First)
	if v.known && v.chain != Hash(h.Before) {
		v.fault(h.First, "the file does not continue where the previous file ends: entry %d or the header is altered",
			h.First-1)
	}
	if !v.known {
		v.chain = Hash(h.Before)
		v.known = true
	}
}

// expect notes the rows that should have come before a number.
func (v *verifier) expect(n uint64) {
	if n > v.next {
		v.missing = append(v.missing, Gap{From: v.next, To: n - 1})
		v.next = n
		v.known = false
	}
}

func (v *verifier) gap(g *Gap) {
	v.expect(g.From)
	if g.From < v.next {
		v.fault(g.From, "a gap starting at entry %d appears after entry %d", g.From, v.next-1)
		return
	}
	v.Gaps = append(v.Gaps, *g)
	v.skip(g)
}

func (v *verifier) row(w *trail.Write) {
	v.expect(w.FirstSeq())
	if w.Seq < v.next {
		v.late(w.Seq)
		return
	}
	// A copy that was sent again may account for some rows twice.
	first := v.next
	v.Rows++
	v.Folded += w.Seq - first
	if w.Erased() {
		v.Erased++
		if v.keys != nil && !w.SealedBy(v.keys) {
			v.fault(w.Seq,
				"entry %d is altered: it claims that names were erased, but no key of the cluster signed the erasure",
				w.Seq)
		}
	}
	if v.First == 0 {
		v.First = first
	}
	v.Last = w.Seq
	v.Chain = fmt.Sprintf("%x", w.Chain)
	sound := v.known || first < w.Seq
	if !v.follows(w) {
		v.fault(w.Seq, "entry %d is altered: it does not follow from entry %d", w.Seq, w.Seq-1)
		return
	}
	switch end := len(v.runs) - 1; {
	case !sound:
	case end >= 0 && v.runs[end].To == first-1:
		v.runs[end].To = w.Seq
	default:
		v.runs = append(v.runs, Gap{From: first, To: w.Seq})
	}
}

// late reports a row that appears after later ones.
func (v *verifier) late(row uint64) {
	for i, m := range v.missing {
		if m.From <= row && row <= m.To {
			v.missing = slices.Replace(v.missing, i, i+1, without(m, Gap{From: row, To: row})...)
			v.fault(row, "entry %d is out of order: it appears after entry %d", row, v.next-1)
			return
		}
	}
	v.fault(row, "entry %d appears twice", row)
}

// without is what is left of a range when another one is taken out.
func without(from, out Gap) []Gap {
	var rest []Gap
	if from.From < out.From {
		rest = append(rest, Gap{From: from.From, To: min(from.To, out.From-1)})
	}
	if from.To > out.To {
		rest = append(rest, Gap{From: max(from.From, out.To+1), To: from.To})
	}
	return rest
}

func (v *verifier) finish() {
	v.at = ""
	v.line = 0
	if v.cut.Cut {
		v.Cut = v.cut.Row
		v.oldest = max(v.oldest, v.cut.Row+1)
	}
	if v.oldest != 0 && v.oldest < v.first && !v.vanished {
		v.missing = append(v.missing, Gap{From: v.oldest, To: v.first - 1})
	}
	for _, m := range v.missing {
		v.fault(m.From, "%s missing", isAre(m))
	}
	slices.SortStableFunc(v.Damage, func(a, b Fault) int { return cmp.Compare(a.Row, b.Row) })
}

func isAre(g Gap) string {
	if g.From == g.To {
		return g.String() + " is"
	}
	return g.String() + " are"
}
