package auditfile

import (
	"errors"
	"fmt"

	"github.com/licet/licet/fsm/trail"
)

// ChainChecker verifies the hash chain of the audit trail, one line at a time. Each entry stores a hash of its own
// content and of the previous entry's hash.
type ChainChecker struct {
	NextSeq uint64
	// LastHash is the hash of the entry before NextSeq. It is valid only if LastHashKnown is set.
	LastHash      Hash
	LastHashKnown bool
}

// Advance moves past the expected entry, and reports whether the entry matches the chain.
func (c *ChainChecker) Advance(entry *trail.Write) bool {
	if entry.FirstSeq() < entry.Seq {
		// Compaction dropped the preceding entries, and recorded in Fold the hash that they ended with.
		c.LastHash = entry.Fold.PreviousChain
		c.LastHashKnown = true
	}
	matches := !c.LastHashKnown || trail.NextChain(c.LastHash, entry.Proto()) == entry.Chain
	c.NextSeq = entry.Seq + 1
	c.LastHash = entry.Chain
	c.LastHashKnown = true
	return matches
}

// SkipGap advances past a range of entries that the trail records as missing.
func (c *ChainChecker) SkipGap(gap *Gap) {
	c.NextSeq = gap.To + 1
	c.LastHashKnown = gap.HashAfter != nil
	if c.LastHashKnown {
		c.LastHash = *gap.HashAfter
	}
}

// AdvanceLine checks the scanner's current line, and advances past it. The first line of a file must be its header.
// record and err are the results of decoding the line.
func (c *ChainChecker) AdvanceLine(scanner *LineScanner, record Record, err error) error {
	isHeader := record.Header != nil
	isFirstLine := scanner.LineNumber == 1
	switch {
	case !scanner.HasNewline:
		return errors.New("the line is incomplete")
	case err != nil:
		return err
	case isHeader != isFirstLine:
		return errors.New("the header is missing, or is not on the first line")
	case isHeader:
		if record.Header.FirstSeq != c.NextSeq {
			return fmt.Errorf("the header belongs to a file that starts with entry %d", record.Header.FirstSeq)
		}
		c.LastHash = Hash(record.Header.HashBefore)
		c.LastHashKnown = true
	case record.Gap != nil:
		if record.Gap.From != c.NextSeq {
			return fmt.Errorf(
				"found a gap starting at entry %d where entry %d was expected",
				record.Gap.From,
				c.NextSeq,
			)
		}
		c.SkipGap(record.Gap)
	default:
		return c.advancePlainEntry(record.Entry)
	}
	return nil
}

// advancePlainEntry checks an entry of a file that has not been compacted, and advances past it.
func (c *ChainChecker) advancePlainEntry(entry *trail.Write) error {
	if entry.Seq != c.NextSeq {
		return fmt.Errorf("found entry %d where entry %d was expected", entry.Seq, c.NextSeq)
	}
	claimsCompaction := entry.Fold != nil
	if claimsCompaction || !c.Advance(entry) {
		return fmt.Errorf("entry %d does not match the hash chain", entry.Seq)
	}
	return nil
}
