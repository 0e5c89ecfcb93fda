package auditdir

import (
	"os"
	"path/filepath"
	"slices"

	"github.com/licet/licet/internal/atomicfile"
	"github.com/licet/licet/internal/audit/auditfile"
)

// Extent says which entries a file has.
type Extent struct {
	// Span has the file's first and last number. Gaps are the numbers in between whose entries the file lacks.
	Span auditfile.Gap
	Gaps auditfile.Ranges
}

// Entries returns the numbers of the entries that the file has or has folded.
func (x Extent) Entries() auditfile.Ranges { return auditfile.Union(x.Span).Without(x.Gaps) }

// ReadExtent finds out which entries a file has, without decoding them.
func (f File) ReadExtent() (Extent, error) {
	x := Extent{Span: auditfile.Gap{From: f.FirstSeq, To: f.FirstSeq - 1}}
	source, packed, err := f.Open()
	if err != nil {
		return x, err
	}
	defer func() { _ = source.Close() }() // it was only read
	if packed {
		return x, x.readPacked(source)
	}
	scanner := auditfile.NewLineScanner(source)
	for scanner.Scan() {
		if gap := auditfile.PeekGap(scanner.Text); gap != nil {
			x.add(gap)
		}
		x.Span.To = max(x.Span.To, auditfile.PeekSeq(scanner.Text))
	}
	return x, scanner.Err
}

func (x *Extent) add(gap *auditfile.Gap) {
	x.Gaps = auditfile.Union(append(x.Gaps, *gap)...)
	x.Span.To = max(x.Span.To, gap.To)
}

func (x *Extent) readPacked(source *os.File) error {
	reader, err := auditfile.NewPackReader(source, nil)
	if err != nil {
		return err
	}
	x.Span = auditfile.Gap{From: reader.FirstSeq, To: reader.LastSeq}
	for i, block := range reader.Blocks {
		if block.FilterBytes > 0 { // a block with a gap has no filter
			continue
		}
		records, err := reader.ReadBlock(i)
		if err != nil {
			return err
		}
		for _, record := range records {
			if record.Gap != nil {
				x.add(record.Gap)
			}
		}
	}
	return nil
}

// FindGaps returns the entries that a directory lacks between its first and its last file: those that it records as
// gaps, and those of files that were removed. A damaged file stays for verification to report, and so is no gap.
func FindGaps(dir string) (auditfile.Ranges, error) {
	list, _, err := ListFiles(dir)
	var gaps []auditfile.Gap
	for i, f := range list {
		x, err := f.ReadExtent()
		if auditfile.IsUnreadable(err) {
			continue
		} else if err != nil {
			return nil, err
		}
		gaps = append(gaps, x.Gaps...)
		if i+1 < len(list) {
			gaps = append(gaps, auditfile.Gap{From: x.Span.To + 1, To: list[i+1].FirstSeq - 1})
		}
	}
	return auditfile.Union(gaps...), err
}

// Exchange replaces some closed files of a directory with packed files from elsewhere on the same disk, which it
// moves. The old files may lack entries that the new ones have. Exchange works from the newest entries to the oldest,
// so a crash leaves a gap or an overlap that the same exchange repairs.
func Exchange(dir string, old, packed []File) error {
	replaceMu.Lock()
	defer replaceMu.Unlock()
	sources := map[uint64]string{}
	var starts []uint64
	for _, f := range packed {
		sources[f.FirstSeq] = f.Path
	}
	for _, f := range slices.Concat(old, packed) {
		starts = append(starts, f.FirstSeq)
	}
	slices.Sort(starts)
	for _, first := range slices.Backward(slices.Compact(starts)) {
		plain := File{Path: filepath.Join(dir, FileName(first))}
		var err error
		if sources[first] != "" {
			err = atomicfile.RenameDurably(sources[first], plain.PackedPath())
		} else {
			err = RemoveIfExists(plain.PackedPath())
		}
		if err != nil {
			return err
		}
		if err := RemoveIfExists(plain.Path); err != nil {
			return err
		}
	}
	return atomicfile.SyncDir(dir)
}
