package audit

import (
	"errors"
	"fmt"

	"github.com/licet/licet/fsm/trail"
)

// checker follows the chain over the lines of files.
type checker struct {
	// next is the expected row. If known is set, chain is the chain before it.
	next  uint64
	chain Hash
	known bool
}

// follows reports whether a row with the expected number fits the chain, and advances past it.
func (c *checker) follows(w *trail.Write) bool {
	if w.FirstSeq() < w.Seq {
		c.chain = w.Fold.Before
		c.known = true
	}
	fits := !c.known || trail.NextChain(c.chain, w.Proto()) == w.Chain
	c.next = w.Seq + 1
	c.chain = w.Chain
	c.known = true
	return fits
}

// skip advances past a gap.
func (c *checker) skip(g *Gap) {
	c.next = g.To + 1
	c.known = g.after != nil
	if c.known {
		c.chain = *g.after
	}
}

// strict checks the next line of a file, whose first line must be a header. x and err are the results of decoding
// the line.
func (c *checker) strict(l *lines, x line, err error) error {
	switch {
	case !l.whole:
		return errors.New("the line is incomplete")
	case err != nil:
		return err
	case (x.header != nil) != (l.n == 1):
		return errors.New("the header is missing, or is not on the first line")
	case x.header != nil:
		if x.header.First != c.next {
			return fmt.Errorf("the header belongs to a file that starts with entry %d", x.header.First)
		}
		c.chain = Hash(x.header.Before)
		c.known = true
	case x.gap != nil:
		if x.gap.From != c.next {
			return fmt.Errorf("found a gap starting at entry %d where entry %d was expected", x.gap.From, c.next)
		}
		c.skip(x.gap)
	case x.row.Seq != c.next:
		return fmt.Errorf("found entry %d where entry %d was expected", x.row.Seq, c.next)
	case x.row.Fold != nil || !c.follows(x.row):
		return fmt.Errorf("entry %d does not match the hash chain", x.row.Seq)
	}
	return nil
}
