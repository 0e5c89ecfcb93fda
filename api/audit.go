package api

import (
	"encoding/hex"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/input/names"
)

// This file serves the audit trail. Each entry records one write and has a sequence number. The JSON calls entries
// rows.

// listAudit handles GET /v1/audit. It lists entries of the audit trail, which records every write and its outcome.
func (s *service) listAudit(c *call) (*response, error) {
	after := c.query.Number("after", 0, request.MaxID, 0)
	before := c.query.Number("before", 1, request.MaxID, request.MaxID)
	from := c.query.Time("from", time.Time{})
	forward := c.query.Values.Has("after") || !from.IsZero()
	if forward && c.query.Values.Has("before") {
		c.query.Reject("before", "before: it can't be combined with after or from")
	}
	scan := &auditScan{
		pageSize:       c.query.PageSize(),
		includeRaw:     c.query.Bool("row"),
		filter:         readAuditFilter(c.query),
		includeResults: c.query.Bool("results"),
		subject: subjectFilter{
			pool:            c.query.Text("pool", signed.CheckName),
			user:            names.Key(c.query.Text("user", request.Normalised(plain.CheckLine))),
			lease:           c.query.Number("lease", 1, request.MaxID, 0),
			withoutRenewals: c.query.OneOf("renewals", "true", "false") == "false",
		},
	}
	if kinds := c.query.Text("without", request.CheckWords); kinds != "" {
		scan.filter.excludedKinds = strings.Split(kinds, ",")
	}
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	lastSeq, chainHash, _ := v.Chain()
	s.beginScan(c, v, scan, s.Node.Pacer().Job(c.ctx))
	defer scan.indexSearch.Close()
	if !from.IsZero() {
		// Translate the start time into the number of the last entry before that time.
		earlier, err := auditdir.LastEntryBefore(from.UnixMilli(), lastSeq, v.ClockSetbacks(), scan.readEntries)
		if err != nil {
			return nil, err
		}
		if earlier != nil {
			after = max(after, earlier.Seq)
		}
	}
	s.recordTrailAccess(c, scan.includeRaw)
	if forward {
		err = scan.scanForward(after)
	} else {
		err = scan.scanBackward(before)
	}
	if err != nil {
		return nil, err
	}
	return scan.buildResponse(hex.EncodeToString(chainHash[:]))
}

// getAuditRow handles GET /v1/audit/{seq}. It returns one audit entry, including the reason if the write was
// rejected.
func (s *service) getAuditRow(c *call) (*response, error) {
	seq := c.pathNumber("seq")
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	lastSeq := newestAuditSeq(v)
	if seq > lastSeq {
		return nil, problems.Newf(apiv1.CodeAuditRowNotFound,
			"There is no audit entry %d; the newest is %d.", seq, lastSeq).
			WithFact("last", entryFact(lastSeq))
	}
	entries, err := s.Node.Trail(c.ctx, v, seq-1, 1)
	if err != nil {
		return nil, err
	}
	// After compaction, one entry stands for all entries from its FirstSeq to its Seq.
	compacted := len(entries) > 0 && entries[0].Seq != seq && entries[0].FirstSeq() <= seq
	if compacted {
		p := problems.Newf(apiv1.CodeAuditRowNotFound,
			"Node %s has compacted audit entry %d, because it was a renewal, a ticket keep-alive or a repeated denial.",
			s.Node.ID(), seq)
		p.Next = "Look for the checkout, or for the first and the last of the denials. Those entries are kept."
		return nil, p
	}
	if len(entries) == 0 || entries[0].Seq != seq {
		return nil, problems.Newf(apiv1.CodeAuditRowNotFound,
			"Node %s no longer has audit entry %d. The replicated state starts at entry %d, "+
				"and this node's audit files don't have the one that you requested.", s.Node.ID(), seq, v.OldestWrite())
	}
	s.recordTrailAccess(c, false)
	row, err := convert.AuditEntry(entries[0], v)
	if err != nil {
		return nil, err
	}
	return okResponse(row), nil
}

// newestAuditSeq returns the number of the last audit entry in a view.
func newestAuditSeq(v *fsm.View) uint64 {
	last, _, _ := v.Chain()
	return last
}

// entryFact returns the number of an audit entry as a fact for a problem.
func entryFact(seq uint64) apiv1.Fact {
	return apiv1.Number(int64(seq)) //nolint:gosec // G115: the audit trail never comes near 2^63 entries
}
