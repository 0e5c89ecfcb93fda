package verify

import (
	"encoding/hex"
	"errors"
	"os"
	"slices"

	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
)

// packSummary describes a packed file, which is a compressed audit file without heartbeats and repeated denials. first
// and last are its range of entries. kept is the computed hash of the entries that remain, which continues from file to
// file (see auditfile.NextKeptHash).
type packSummary struct {
	first, last uint64
	kept        auditfile.HexHash
}

// checkPacked checks each entry of a packed file against the hash chain, and all entries against the file's seal, which
// is a signed checkpoint.
func (v *verifier) checkPacked(source *os.File, f auditdir.File) error {
	v.line = 0
	reader, err := auditfile.NewPackReader(source, nil)
	if errors.Is(err, auditfile.ErrDamaged) {
		v.addFaultf(f.First, "the file can't be read; it should start with entry %d", f.First)
		return nil
	} else if err != nil {
		return err
	}
	v.checkHeader(&reader.Header, f)
	if len(v.packs) > 0 && reader.KeptBefore != (auditfile.HexHash{}) {
		previous := v.packs[len(v.packs)-1]
		if previous.last+1 == reader.First && previous.kept != reader.KeptBefore {
			v.addFaultf(reader.First, "the file does not continue from the entries in the previous compacted file")
		}
	}
	kept, complete, err := v.checkBlocks(reader)
	if err != nil {
		return err
	}
	if _, err := reader.ReadFilters(); errors.Is(err, auditfile.ErrDamaged) {
		v.addFaultf(reader.First, "the file's index is damaged")
	} else if err != nil {
		return err
	}
	if complete {
		v.packs = append(v.packs, packSummary{reader.First, v.Next - 1, kept})
		v.checkSeal(reader, kept)
	}
	return nil
}

// checkBlocks checks all records, and returns the hash of kept entries. complete is false if a block is damaged.
func (v *verifier) checkBlocks(reader *auditfile.PackReader) (kept auditfile.HexHash, complete bool, err error) {
	kept = reader.KeptBefore
	complete = true
	for i := range reader.Blocks {
		records, err := reader.ReadBlock(i)
		if errors.Is(err, auditfile.ErrDamaged) {
			v.addFaultf(reader.BlockRange(i).From, "%s altered or damaged", rangeWithVerb(reader.BlockRange(i)))
			v.Next = max(v.Next, reader.BlockRange(i).To+1)
			v.HeadKnown = false
			complete = false
		} else if err != nil {
			return kept, false, err
		}
		for _, record := range records {
			kept = auditfile.NextKeptHash(kept, record)
			if record.Gap != nil {
				v.checkGap(record.Gap)
			} else {
				v.checkEntry(record.Entry)
			}
		}
	}
	return kept, complete, nil
}

// checkSeal checks that a file's seal is valid, and signs the last entry and the two hashes that were just computed.
func (v *verifier) checkSeal(reader *auditfile.PackReader, kept auditfile.HexHash) {
	seal, err := parseCheckpoint(reader.Seal, v.keys)
	if err != nil {
		v.addFaultf(reader.First, "the file's signature is invalid: %v", err)
		return
	}
	lastEntryMatches := seal.Row == v.Next-1 && seal.Chain == hex.EncodeToString(v.Head[:])
	if !lastEntryMatches || seal.Kept != hex.EncodeToString(kept[:]) {
		v.addFaultf(reader.First,
			"the file's entries don't match its signature: an entry was altered, added or removed")
	}
}

// contradictsSeal reports whether a checkpoint is the seal of one of this node's packed files, and that file now has
// different entries. A copy of the original seal thus exposes a file that somebody altered and signed again.
func (r *Report) contradictsSeal(checkpoint *signed.Checkpoint) bool {
	isOwnSeal := checkpoint.Kept != "" && checkpoint.Node == r.Node
	return isOwnSeal && slices.ContainsFunc(r.packs, func(pack packSummary) bool {
		isInFile := pack.first <= checkpoint.Row && checkpoint.Row <= pack.last
		return isInFile && checkpoint.Kept != hex.EncodeToString(pack.kept[:])
	})
}
