package audit

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
	"github.com/licet/licet/internal/audit/fold"
)

// Nodes close their files at different entries, and fold different ones. So a node fills a gap with the end of another
// node's packed file, up to that file's last entry, and cuts its own files to fit:
//
//	own      [ 1 … 9, gap 10 … 40, 41 … 90 ]
//	other                 [ 30 … 60 ]
//	result   [ 1 … 9 ] [ gap 10 … 29 ] [ 30 … 60 ] [ 61 … 90 ]

// ErrOtherTrail means that a file's hash chain differs from that of the directory.
var ErrOtherTrail = errors.New("its entries belong to another audit trail")

// Splicer fills the gaps of a directory from other nodes' files. It may run at the same time as the Writer, but not as
// the Packer or Erase.
type Splicer struct {
	auditdir.Options
	// WorkDir is for temporary files. It must be on the directory's disk.
	WorkDir string
	// Verify checks a packed file's entries against its signed checkpoint. The Splicer signs what it has cut, so it
	// must know that the original is genuine.
	Verify func(auditdir.File) error
	// Erasure has the names to erase from the other nodes' files. Its Yield paces all work.
	Erasure Erasure
}

// Splice is a part of another node's file that has been checked, and is ready for Insert.
type Splice struct {
	auditfile.Contents
	LastEntryMs int64
	file        auditdir.File
	gap         auditfile.Gap
}

// Prepare checks another node's packed file, and cuts out the newest part that fills some of the gaps. The part has no
// entry after upTo. Prepare returns nil if there is no such part. It may run at any time.
func (s Splicer) Prepare(other auditdir.File, gaps auditfile.Ranges, upTo uint64) (*Splice, error) {
	extent, err := other.ReadExtent()
	if err != nil {
		return nil, err
	}
	offered := extent.Entries().Within(auditfile.Union(auditfile.Gap{To: upTo}))
	useful := offered.Within(gaps)
	if len(useful) == 0 {
		return nil, nil
	}
	isAroundNewest := func(r auditfile.Gap) bool { return r.To >= useful[len(useful)-1].To }
	part := offered[slices.IndexFunc(offered, isAroundNewest)]
	splice := &Splice{gap: gaps[slices.IndexFunc(gaps, isAroundNewest)]}
	own, _, err := auditdir.ListFiles(s.Dir)
	if err := cmp.Or(err, s.Verify(other)); err != nil {
		return nil, err
	}
	// Files that begin together are replaced whole, because joining them could count some repeats of a denial twice.
	if !slices.ContainsFunc(own, func(f auditdir.File) bool { return f.FirstSeq == part.From }) {
		part.From = max(part.From, splice.gap.From)
	}

	job := newPackJob(other, part, s.Erasure.Yield)
	job.known = chainAt(s.Dir, part.From-1)
	job.eraseNames = (&fileRewriter{Erasure: s.Erasure}).eraseNames
	if splice.file, err = s.cut(other, job); err != nil {
		return nil, err
	}
	splice.Contents, splice.LastEntryMs = job.out.Contents, job.lastEntryMs
	theirs := splice.hashes()
	for seq, hash := range chainAt(s.Dir, part.From-1, splice.LastSeq) {
		if hash != theirs[seq] {
			return nil, fmt.Errorf("%w: the hash chains differ at entry %d", ErrOtherTrail, seq)
		}
	}
	return splice, nil
}

// Range returns the first and the last entry.
func (x *Splice) Range() auditfile.Gap { return auditfile.Gap{From: x.FirstSeq, To: x.LastSeq} }

func (x *Splice) hashes() map[uint64]auditfile.Hash {
	return map[uint64]auditfile.Hash{x.FirstSeq - 1: x.HashBefore, x.LastSeq: x.LastHash}
}

// chainAt returns the chain hashes of those of some entries whose hash a directory knows.
func chainAt(dir string, entries ...uint64) map[uint64]auditfile.Hash {
	known := map[uint64]auditfile.Hash{}
	for _, seq := range entries {
		// A hash that can't be read is unknown, and the signature then decides alone.
		_ = auditdir.Walk(dir, max(seq, 1)-1, func(entry *trail.Write, hashBefore *auditfile.Hash) bool {
			switch {
			case entry.Seq == seq:
				known[seq] = entry.Chain
			case entry.FirstSeq() == seq+1 && hashBefore != nil:
				known[seq] = *hashBefore
			}
			return false
		})
	}
	return known
}

// Insert puts a splice into the directory, with those of the other node's seat snapshots that belong to it. The Writer
// must have closed the files that the splice overlaps.
func (s Splicer) Insert(splice *Splice, snapshots []SeatSnapshot) error {
	for _, snapshot := range snapshots {
		if splice.FirstSeq <= snapshot.Seq+1 && snapshot.Seq <= splice.LastSeq {
			if err := s.Erasure.CopySnapshot(snapshot, s.Dir); err != nil {
				return err
			}
		}
	}
	list, _, err := auditdir.ListFiles(s.Dir)
	if err != nil {
		return err
	}
	var replaced []auditdir.File
	pieces := []auditdir.File{splice.file}
	for i, f := range withoutOpenFile(list) {
		if f.FirstSeq > splice.LastSeq || list[i+1].FirstSeq <= splice.FirstSeq {
			continue
		}
		rest, err := s.cutAround(f, splice)
		if err != nil {
			return fmt.Errorf("%s: %w", f.Path, err)
		}
		replaced = append(replaced, f)
		pieces = append(pieces, rest...)
	}
	return auditdir.Exchange(s.Dir, replaced, pieces)
}

// cutAround returns the parts of one of the directory's own files that remain beside a splice. What remains of the gap
// gets a file of its own, which is quick to cut again.
func (s Splicer) cutAround(own auditdir.File, splice *Splice) (pieces []auditdir.File, err error) {
	extent, err := own.ReadExtent()
	if err == nil && own.IsPacked() {
		err = s.Verify(own)
	}
	if err != nil {
		return nil, err
	}
	rest := auditfile.Union(extent.Span).Without(auditfile.Union(splice.Range()))
	gap := auditfile.Union(splice.gap)
	for _, part := range slices.Concat(rest.Without(gap), rest.Within(gap)) {
		job := newPackJob(own, part, s.Erasure.Yield)
		job.known = splice.hashes()
		piece, err := s.cut(own, job)
		if err != nil {
			return nil, err
		}
		pieces = append(pieces, piece)
	}
	return pieces, nil
}

// cut writes a job's part of a file to a temporary packed file.
func (s Splicer) cut(f auditdir.File, job *packJob) (auditdir.File, error) {
	path := filepath.Join(s.WorkDir, fmt.Sprint("piece-", job.part.From, ".pack"))
	err := auditdir.Replace(path, func(out io.Writer) error { return job.packPart(out, f, s.SignPack) })
	return auditdir.File{Path: path, FirstSeq: job.part.From}, err
}

// PackPart writes the entries of a plain file up to the number upTo as a signed packed file. The file may be open.
func PackPart(out io.Writer, f auditdir.File, upTo uint64, sign auditdir.SignPackFunc, yield func() error) error {
	return newPackJob(f, auditfile.Gap{From: f.FirstSeq, To: upTo}, yield).packPart(out, f, sign)
}

func newPackJob(f auditdir.File, part auditfile.Gap, yield func() error) *packJob {
	job := &packJob{
		checker: auditfile.ChainChecker{NextSeq: f.FirstSeq}, yield: yield, part: part,
		checkpointed: map[uint64]bool{},
	}
	job.folder = fold.Folder{Emit: job.writeRecord, NextSeq: part.From}
	return job
}

func (j *packJob) packPart(out io.Writer, f auditdir.File, sign auditdir.SignPackFunc) error {
	source, packed, err := f.Open()
	if err != nil {
		return err
	}
	defer func() { _ = source.Close() }() // it was only read
	if j.out, err = auditfile.NewPackWriter(out, auditfile.Contents{Spliced: true}); err != nil {
		return err
	}
	if packed {
		err = j.readPackedFile(source)
	} else {
		err = j.readPlainFile(source)
	}
	if err != nil {
		return err
	}
	return j.signAndClose(sign)
}

// readPackedFile copies the job's part of a packed file. It ends early if the part's last entries were folded.
func (j *packJob) readPackedFile(source *os.File) error {
	reader, err := auditfile.NewPackReader(source, nil)
	if err != nil {
		return err
	}
	j.setHeader(reader.Header)
	for i := reader.FindBlock(j.part.From - 1); i < len(reader.Blocks) && reader.BlockRange(i).From <= j.part.To; i++ {
		records, err := reader.ReadBlock(i)
		if err != nil {
			return err
		}
		for _, record := range records {
			if err := cmp.Or(j.copyRecord(record), j.yield()); err != nil {
				return err
			}
		}
	}
	return nil
}

func (j *packJob) copyRecord(record auditfile.Record) error {
	record, isInPart := j.clip(record)
	if !isInPart {
		return nil
	}
	if record.Entry != nil && j.eraseNames != nil {
		record.Entry = j.eraseNames(record.Entry)
	}
	return j.writeRecord(record)
}

// setHeader starts the packed file from the header of its source.
func (j *packJob) setHeader(h auditfile.Header) {
	if h.FirstSeq != j.part.From {
		h.FirstSeq = j.part.From
		h.HashBefore = j.known[h.FirstSeq-1] // unless clip finds it in the source
	}
	j.out.Header = h
}

// clip limits a record to the job's part, and reports whether anything is left.
func (j *packJob) clip(record auditfile.Record) (auditfile.Record, bool) {
	gap, entry := record.Gap, record.Entry
	if hash := record.HashAfter(); hash != nil && record.LastSeq()+1 == j.part.From {
		j.out.HashBefore = *hash
	}
	if entry != nil {
		if entry.Seq >= j.part.From && entry.FirstSeq() < j.part.From {
			entry.Fold.OmittedRows = entry.Seq - j.part.From
			if entry.Seq == j.part.From {
				j.out.HashBefore = entry.Fold.PreviousChain
			}
		}
		return record, j.part.From <= entry.Seq && entry.Seq <= j.part.To
	}
	clipped := &auditfile.Gap{From: max(gap.From, j.part.From), To: min(gap.To, j.part.To)}
	if hash, isKnown := j.known[clipped.To]; isKnown {
		clipped.HashAfter = &hash
	} else if clipped.To == gap.To {
		clipped.HashAfter = gap.HashAfter
	}
	return auditfile.Record{Gap: clipped}, clipped.From <= clipped.To
}
