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

// A packed file ("compacted" in messages) is a compressed audit file from which heartbeats and repeated denials were
// dropped. Its signed checkpoint has two hashes, both of which continue from file to file. The chain hash covers all
// entries that were ever written. The kept hash covers only the entries that packing has kept, so nobody can remove
// another entry and pretend that packing dropped it.

// packSummary describes a packed file that has been checked: its first and last entry, and the kept hash that the
// verifier has computed at its end.
type packSummary struct {
	firstSeq, lastSeq uint64
	keptHash          auditfile.HexHash
}

// checkPacked checks each entry of a packed file against the hash chain, and all entries against the file's signed
// checkpoint.
func (v *verifier) checkPacked(source *os.File, f auditdir.File) error {
	v.line = 0
	reader, err := auditfile.NewPackReader(source, nil)
	if errors.Is(err, auditfile.ErrDamaged) {
		v.addFaultf(f.FirstSeq, "the file can't be read; it should start with entry %d", f.FirstSeq)
		return nil
	} else if err != nil {
		return err
	}
	v.checkHeader(&reader.Header, f)
	if len(v.packs) > 0 && reader.KeptHashBefore != (auditfile.HexHash{}) {
		previous := v.packs[len(v.packs)-1]
		if previous.lastSeq+1 == reader.FirstSeq && previous.keptHash != reader.KeptHashBefore {
			v.addFaultf(reader.FirstSeq, "the file does not continue from the entries in the previous compacted file")
		}
	}
	kept, complete, err := v.checkBlocks(reader)
	if err != nil {
		return err
	}
	if _, err := reader.ReadFilters(); errors.Is(err, auditfile.ErrDamaged) {
		v.addFaultf(reader.FirstSeq, "the file's index is damaged")
	} else if err != nil {
		return err
	}
	if complete {
		v.packs = append(v.packs, packSummary{reader.FirstSeq, v.NextSeq - 1, kept})
		v.checkPackCheckpoint(reader, kept)
	}
	return nil
}

// checkBlocks checks all records, and returns the hash of kept entries. complete is false if a block is damaged.
func (v *verifier) checkBlocks(reader *auditfile.PackReader) (kept auditfile.HexHash, complete bool, err error) {
	kept = reader.KeptHashBefore
	complete = true
	for i := range reader.Blocks {
		records, err := reader.ReadBlock(i)
		if errors.Is(err, auditfile.ErrDamaged) {
			v.addFaultf(reader.BlockRange(i).From, "%s altered or damaged", rangeWithVerb(reader.BlockRange(i)))
			v.NextSeq = max(v.NextSeq, reader.BlockRange(i).To+1)
			v.LastHashKnown = false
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

// checkPackCheckpoint checks that a file's checkpoint is valid, and signs the last entry and the two hashes that were
// just computed.
func (v *verifier) checkPackCheckpoint(reader *auditfile.PackReader, kept auditfile.HexHash) {
	checkpoint, err := parseCheckpoint(reader.SignedCheckpoint, v.keys)
	if err != nil {
		v.addFaultf(reader.FirstSeq, "the file's signature is invalid: %v", err)
		return
	}
	lastEntryMatches := checkpoint.Row == v.NextSeq-1 && checkpoint.Chain == hex.EncodeToString(v.LastHash[:])
	if !lastEntryMatches || checkpoint.Kept != hex.EncodeToString(kept[:]) {
		v.addFaultf(reader.FirstSeq,
			"the file's entries don't match its signature: an entry was altered, added or removed")
	}
}

// contradictsPackedFile reports whether a checkpoint signs one of this node's packed files, and that file now has
// different entries. A copy of the original checkpoint thus exposes a file that somebody altered and signed again.
func (r *Report) contradictsPackedFile(checkpoint *signed.Checkpoint) bool {
	signsOwnPack := checkpoint.Kept != "" && checkpoint.Node == r.Node
	return signsOwnPack && slices.ContainsFunc(r.packs, func(pack packSummary) bool {
		isInFile := pack.firstSeq <= checkpoint.Row && checkpoint.Row <= pack.lastSeq
		return isInFile && checkpoint.Kept != hex.EncodeToString(pack.keptHash[:])
	})
}
