package history

import (
	"context"
	"encoding/hex"
	"errors"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditfile"
)

// This file reads the entries for `licet audit export` from the cluster, page by page. The API calls an entry a row,
// and its decoded form is a trail.Write. Each entry has a chain hash, which covers all entries up to it. To be
// verifiable, an export also needs the hash that precedes its first entry, and the one at the end of each gap.

// exportPageSize is the number of entries in one request.
const exportPageSize = 1000

// exportCluster exports the cluster's entries whose numbers are greater than after. It stops at the entry that was
// the newest when it began.
func exportCluster(s *command.Session, after uint64, e *exporter) error {
	// Read may call the function again during a network partition. The export then continues from this position.
	position := exportPosition{seq: after}
	_, err := command.Read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.AuditList], error) {
		position.seq = e.seekStart(s.Ctx(), c, position.seq, o)
		position.hash = readChainHash(s, c, position.seq, o)
		newest := uint64(0)
		for {
			query := client.AuditPage{After: &position.seq, Limit: exportPageSize, Whole: true}
			answer, err := c.Audit(s.Ctx(), query, o...)
			if err != nil {
				return nil, err
			}
			if newest == 0 { // this is the first page
				newest = answer.Value.Last
				e.setbacks = toClockSetbacks(answer.Value.ClockSetbacks)
			}
			more, err := e.exportPage(answer, &position, newest)
			if err != nil || !more {
				return answer, err
			}
		}
	})
	return err
}

// exportPosition identifies the entry after which an export from the cluster continues.
type exportPosition struct {
	seq  uint64
	hash *auditfile.Hash // the entry's chain hash, or nil if that is unknown
}

// hashBefore returns the chain hash before an entry, which is known only if the entry directly follows the position.
func (p *exportPosition) hashBefore(entry *trail.Write) *auditfile.Hash {
	if entry.FirstSeq() == p.seq+1 {
		return p.hash
	}
	return nil
}

func toClockSetbacks(list []apiv1.ClockSetback) (setbacks base.ClockSetbacks) {
	for _, x := range list {
		setbacks = append(setbacks, &fsmpb.ClockSetback{Row: x.Row, FromMs: x.From.UnixMilli(), ToMs: x.To.UnixMilli()})
	}
	return setbacks
}

// seekStart skips the entries before --from. It advances the encoder, and returns the number of the last skipped
// entry. If the node can't search by time, it returns after unchanged, and writeEntry filters out the early
// entries.
func (e *exporter) seekStart(ctx context.Context, c *client.Client, after uint64, o []client.ReadOption) uint64 {
	if e.from.IsZero() {
		return after
	}
	a, err := c.Audit(ctx, client.AuditPage{From: e.from, Limit: 1}, o...)
	if err != nil {
		return after
	}
	// Previous is the cursor for paging backwards. It is the number at which this page, and so the period, begins.
	firstInPeriod := a.Value.Previous
	if firstInPeriod <= after+1 {
		return after // there is nothing to skip
	}
	e.encoder.NextSeq = firstInPeriod
	return firstInPeriod - 1
}

// exportPage exports the entries of a page, up to the number newest, and advances position. It reports whether another
// page is needed.
func (e *exporter) exportPage(
	answer *client.Answer[apiv1.AuditList], position *exportPosition, newest uint64,
) (more bool, err error) {
	for i := range answer.Value.Rows {
		row := &answer.Value.Rows[i]
		entry, err := decodeFullEntry(row)
		if err != nil {
			return false, command.Failf(command.ExitInternal,
				"Check that the client and the nodes have compatible versions.",
				"entry %d from node %s: %v", row.Seq, answer.Node, err)
		}
		if entry.Seq > newest {
			return false, nil
		}
		if !e.writeEntry(entry, position.hashBefore(entry)) {
			return false, nil
		}
		*position = exportPosition{seq: entry.Seq, hash: &entry.Chain}
	}
	if answer.Value.Next > position.seq {
		// The next page begins after a gap, so the hash before its first entry is unknown.
		*position = exportPosition{seq: answer.Value.Next}
	}
	hasNextPage := answer.Value.Next != 0
	return hasNextPage && position.seq < newest, nil
}

// readChainHash returns the chain hash of an entry, or nil if the entry is no longer available.
func readChainHash(s *command.Session, c *client.Client, seq uint64, o []client.ReadOption) *auditfile.Hash {
	if seq == 0 {
		return new(auditfile.Hash) // the chain begins with a hash of zeros
	}
	answer, err := c.AuditRow(s.Ctx(), seq, o...)
	if err != nil {
		return nil
	}
	chain, err := hex.DecodeString(answer.Value.Chain)
	if err != nil || len(chain) != len(auditfile.Hash{}) {
		return nil
	}
	return (*auditfile.Hash)(chain)
}

// decodeFullEntry decodes the original bytes of an entry, which the hash chain covers, and checks them against the
// entry's number. If entries before it were compacted ("folded" in the API), it also restores their count and the
// chain hash that precedes the entry.
func decodeFullEntry(row *apiv1.AuditRow) (*trail.Write, error) {
	if len(row.Row) == 0 {
		return nil, errors.New("the node's version is too old to return complete entries")
	}
	entry, err := auditfile.DecodeEntry(row.Row)
	switch {
	case err != nil:
		return nil, err
	case entry.Seq != row.Seq || row.Folded >= entry.Seq:
		return nil, errors.New("its content belongs to a different entry")
	case row.Folded == 0 && row.Repeats == 0:
		return entry, nil
	}
	entry.Fold = &trail.Fold{OmittedRows: row.Folded, Repeats: row.Repeats}
	before, err := hex.DecodeString(row.ChainBefore)
	copy(entry.Fold.PreviousChain[:], before)
	return entry, err
}
