package auditfile

import (
	"errors"
	"fmt"

	"github.com/licet/licet/fsm/trail"
)

// ChainChecker verifies the hash chain of the audit trail, one line at a time. Each entry stores a hash of its own
// content and of the previous entry's hash.
type ChainChecker struct {
	// Next is the number of the expected entry.
	Next uint64
	// Head is the hash of the entry before Next. It is valid only if HeadKnown is set.
	Head      Hash
	HeadKnown bool
}

// Advance moves past the expected entry, and reports whether the entry matches the chain.
func (c *ChainChecker) Advance(entry *trail.Write) bool {
	if entry.FirstSeq() < entry.Seq {
		// Compaction dropped the preceding entries, and recorded in Fold the hash that they ended with.
		c.Head = entry.Fold.Before
		c.HeadKnown = true
	}
	matches := !c.HeadKnown || trail.NextChain(c.Head, entry.Proto()) == entry.Chain
	c.Next = entry.Seq + 1
	c.Head = entry.Chain
	c.HeadKnown = true
	return matches
}

// SkipGap advances past a range of entries that the trail records as missing.
func (c *ChainChecker) SkipGap(gap *Gap) {
	c.Next = gap.To + 1
	c.HeadKnown = gap.After != nil
	if c.HeadKnown {
		c.Head = *gap.After
	}
}

// CheckLine checks the scanner's current line, and advances past it. The first line of a file must be its header.
// record and err are the results of decoding the line.
func (c *ChainChecker) CheckLine(scanner *LineScanner, record Record, err error) error {
	isHeader := record.Header != nil
	isFirstLine := scanner.Number == 1
	switch {
	case !scanner.Complete:
		return errors.New("the line is incomplete")
	case err != nil:
		return err
	case isHeader != isFirstLine:
		return errors.New("the header is missing, or is not on the first line")
	case isHeader:
		if record.Header.First != c.Next {
			return fmt.Errorf("the header belongs to a file that starts with entry %d", record.Header.First)
		}
		c.Head = Hash(record.Header.Before)
		c.HeadKnown = true
	case record.Gap != nil:
		if record.Gap.From != c.Next {
			return fmt.Errorf("found a gap starting at entry %d where entry %d was expected", record.Gap.From, c.Next)
		}
		c.SkipGap(record.Gap)
	default:
		return c.checkPlainEntry(record.Entry)
	}
	return nil
}

// checkPlainEntry checks an entry of a file that has not been compacted, and advances past it.
func (c *ChainChecker) checkPlainEntry(entry *trail.Write) error {
	if entry.Seq != c.Next {
		return fmt.Errorf("found entry %d where entry %d was expected", entry.Seq, c.Next)
	}
	claimsCompaction := entry.Fold != nil
	if claimsCompaction || !c.Advance(entry) {
		return fmt.Errorf("entry %d does not match the hash chain", entry.Seq)
	}
	return nil
}
