package audit

import (
	"encoding/hex"
	"errors"
	"os"
	"slices"

	"github.com/licet/licet/fsm/signed"
)

// sealed is what a packed file was found to hold: its rows, and the hash of kept rows after them.
type sealed struct {
	first, last uint64
	kept        hexHash
}

// pack checks each row of a packed file against the chain before it, and all of them against the seal.
func (v *verifier) pack(source *os.File, f file) error {
	v.line = 0
	p, err := readPack(source, nil)
	if errors.Is(err, errDamaged) {
		v.fault(f.first, "the file can't be read; it should start with entry %d", f.first)
		return nil
	} else if err != nil {
		return err
	}
	v.header(&p.header, f)
	if n := len(v.packs) - 1; n >= 0 && v.packs[n].last+1 == p.First && p.KeptBefore != (hexHash{}) && p.KeptBefore != v.packs[n].kept {
		v.fault(p.First, "the file does not continue from the entries in the previous compacted file")
	}
	kept, whole, err := v.blocks(p)
	if err != nil {
		return err
	}
	if _, err := p.filters(); errors.Is(err, errDamaged) {
		v.fault(p.First, "the file's index is damaged")
	} else if err != nil {
		return err
	}
	if whole {
		v.packs = append(v.packs, sealed{p.First, v.next - 1, kept})
		v.seal(p, kept)
	}
	return nil
}

// blocks returns the hash of kept rows after them; whole is false if some could not be read.
func (v *verifier) blocks(p *pack) (kept hexHash, whole bool, err error) {
	kept = p.KeptBefore
	whole = true
	for i := range p.Blocks {
		list, err := p.block(i)
		if errors.Is(err, errDamaged) {
			v.fault(p.span(i).From, "%s altered or damaged", isAre(p.span(i)))
			v.next = max(v.next, p.span(i).To+1)
			v.known = false
			whole = false
		} else if err != nil {
			return kept, false, err
		}
		for _, x := range list {
			kept = nextKept(kept, x)
			if x.gap != nil {
				v.gap(x.gap)
			} else {
				v.row(x.row)
			}
		}
	}
	return kept, whole, nil
}

func (v *verifier) seal(p *pack, kept hexHash) {
	switch c, err := readCheckpoint(p.Seal, v.keys); {
	case err != nil:
		v.fault(p.First, "the file's signature is invalid: %v", err)
	case c.Row != v.next-1 || c.Chain != hex.EncodeToString(v.chain[:]) || c.Kept != hex.EncodeToString(kept[:]):
		v.fault(p.First, "the file's entries don't match its signature: an entry was altered, added or removed")
	}
}

// contradictsSeal reports whether a checkpoint is a seal of this node, and the packed files hold other rows than it
// sealed. So a seal that was kept elsewhere also exposes files that were sealed again.
func (r *Report) contradictsSeal(c *signed.Checkpoint) bool {
	return c.Kept != "" && c.Node == r.Node && slices.ContainsFunc(r.packs, func(p sealed) bool {
		return p.first <= c.Row && c.Row <= p.last && c.Kept != hex.EncodeToString(p.kept[:])
	})
}
