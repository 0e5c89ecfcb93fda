package audit

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"

	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
	"github.com/licet/licet/internal/audit/fold"
)

// This file converts one plain audit file into a packed one, which is compressed and signed. Each line of a plain file
// is a record: the header, an entry, or a gap, which stands for entries that the node never had. Packing drops
// ("folds") routine entries, such as the heartbeats that renew leases. The next entry that is kept says how many were
// folded.

// packJob packs one file. Each entry passes through three stages: checker verifies its hash chain, folder decides
// whether to fold it, and out writes it if it remains. Folded entries are verified too, because the file's signature
// also vouches for them.
type packJob struct {
	checker      auditfile.ChainChecker
	folder       fold.Folder
	out          *auditfile.PackWriter
	checkpointed map[uint64]bool
	yield        func() error
	// pendingEntry is the last entry that was read. An entry can be folded only if another entry follows, which records
	// what was folded before it. So each entry waits here for the next line.
	pendingEntry      *trail.Write
	hashBeforePending auditfile.Hash
	lastRaftIndex     uint64
	encoder           auditfile.LineEncoder
	lineBuffer        []byte
}

// startOutput begins a packed file whose first entry has the number first, and connects the folder to it.
func (j *packJob) startOutput(out io.Writer, first uint64, previous auditfile.Contents) (err error) {
	// The running hash of the kept entries continues from the previous file.
	start := auditfile.Contents{
		KeptHashBefore:       previous.KeptHash,
		KeptHash:             previous.KeptHash,
		LastDiscontinuitySeq: previous.LastDiscontinuitySeq,
	}
	if j.out, err = auditfile.NewPackWriter(out, start); err != nil {
		return err
	}
	j.folder = fold.Folder{Emit: j.writeRecord, NextSeq: first}
	return nil
}

// readPlainFile verifies each line of a plain file, and passes its entries and gaps to the folder.
func (j *packJob) readPlainFile(source io.Reader) error {
	scanner := auditfile.NewLineScanner(source)
	for {
		err := scanner.Scan()
		if errors.Is(err, io.EOF) {
			const mustKeepPending = true // no entry follows that could record it
			return cmp.Or(j.passPendingToFolder(mustKeepPending), j.folder.Flush())
		}
		if err != nil {
			return err
		}
		hashBefore := j.checker.LastHash
		record, decodeErr := j.decodeLine(scanner.Text)
		if err := j.checker.AdvanceLine(scanner, record, decodeErr); err != nil {
			return fmt.Errorf("%w on line %d: %w", auditfile.ErrDamaged, scanner.LineNumber, err)
		}
		if err := j.addVerifiedRecord(record, hashBefore); err != nil {
			return err
		}
	}
}

// addVerifiedRecord passes on the pending entry, and then takes the next record.
func (j *packJob) addVerifiedRecord(record auditfile.Record, hashBefore auditfile.Hash) error {
	mustKeepPending := record.Entry == nil // a header or a gap can't record a folded entry
	if err := cmp.Or(j.passPendingToFolder(mustKeepPending), j.yield()); err != nil {
		return err
	}
	switch {
	case record.Header != nil:
		j.out.Header = *record.Header
	case record.Gap != nil:
		return j.folder.AddGap(record.Gap)
	default:
		j.pendingEntry = record.Entry
		j.hashBeforePending = hashBefore
		j.lastRaftIndex = record.Entry.Index
		if j.out.FirstEntryMs == 0 { // this is the file's first entry
			j.out.FirstEntryMs = record.Entry.WallMs
		}
	}
	return nil
}

// decodeLine is like auditfile.DecodeLine, but much faster for an entry in the form that this build writes. SkimLine
// doesn't detect edits, so its result is used only if encoding the entry again gives the same line.
func (j *packJob) decodeLine(text []byte) (auditfile.Record, error) {
	if record, err := auditfile.SkimLine(text); err == nil && record.Entry != nil {
		j.lineBuffer = j.encoder.Append(j.lineBuffer[:0], record.Entry)
		withoutNewline := j.lineBuffer[:len(j.lineBuffer)-1]
		if bytes.Equal(withoutNewline, text) {
			return record, nil
		}
	}
	return auditfile.DecodeLine(text)
}

// passPendingToFolder passes on the pending entry, if any. If keep is set, the entry is not folded.
func (j *packJob) passPendingToFolder(keep bool) error {
	entry := j.pendingEntry
	if entry == nil {
		return nil
	}
	j.pendingEntry = nil
	// In files of earlier releases, reports need the heartbeats to work out when leases and tickets ended.
	fromEarlierRelease := j.out.Version < auditfile.FoldingVersion
	keep = keep || j.checkpointed[entry.Seq] || fromEarlierRelease
	return j.folder.AddEntry(entry, j.hashBeforePending, keep)
}

// writeRecord adds an entry or a gap that was not folded to the packed file.
func (j *packJob) writeRecord(record auditfile.Record) error {
	if record.Gap != nil || record.Entry.RestoredJSON() != nil {
		j.out.LastDiscontinuitySeq = record.LastSeq()
	}
	j.out.KeptHash = auditfile.NextKeptHash(j.out.KeptHash, record)
	return j.out.Add(record)
}

// signAndClose signs the packed file, and finishes writing it.
func (j *packJob) signAndClose(sign auditdir.SignPackFunc) (err error) {
	hasHeader := j.out.FirstSeq != 0
	hasEntries := j.checker.NextSeq > j.out.FirstSeq
	if !hasHeader || !hasEntries {
		return fmt.Errorf("%w: it has no entries", auditfile.ErrDamaged)
	}
	j.out.LastSeq = j.checker.NextSeq - 1
	j.out.LastHash = j.checker.LastHash
	raftIndex := max(j.lastRaftIndex, 1) // a file that holds only a gap has no index, but a checkpoint needs one
	if j.out.SignedCheckpoint, err = sign(j.out.LastSeq, raftIndex, j.checker.LastHash, j.out.KeptHash); err != nil {
		return err
	}
	if j.out.SignedCheckpoint == "" {
		return errNoSigningKey
	}
	return j.out.Close()
}
