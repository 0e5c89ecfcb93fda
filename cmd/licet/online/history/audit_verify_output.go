package history

import (
	"strings"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/audit/verify"
	"github.com/licet/licet/internal/humanize"
)

// This file prints the result of `licet audit verify`. A checkpoint is a node's signature of the audit trail up to an
// entry.

// reportVerification prints the result. Unless the audit trail is intact, it returns an error with the exit
// status.
func reportVerification(s *command.Session, v *verification) error {
	v.State = "whole"
	switch {
	case v.Damaged():
		v.State = "damaged"
	case len(v.unverifiedEndpoints()) > 0:
		v.State = "unverified"
	case v.Incomplete():
		v.State = "incomplete"
	}
	if err := s.PrintValue(v, func(p *command.Page) { showVerification(p, v) }); err != nil {
		return err
	}
	switch v.State {
	case "damaged":
		return command.Failf(command.ExitRefused,
			"Keep a copy of the files. To see which entries are correct, add the other nodes' directories with --dir.",
			"the audit trail is damaged")
	case "unverified":
		return command.Failf(command.ExitUnreachable,
			"Try again when those nodes respond, or choose nodes with --endpoints.",
			"the verification is incomplete: %s could not be checked", strings.Join(v.unverifiedEndpoints(), ", "))
	case "incomplete":
		return command.Failf(command.ExitNotFound,
			"Add the other nodes' directories with --dir. They fill the gaps if they have the missing entries.",
			"the audit trail has no damage, but some entries are missing")
	}
	return nil
}

// showVerification prints the result as text. In a wording such as "ROWS|ENTRIES", scripts get the left side and
// people the right.
func showVerification(p *command.Page, v *verification) {
	showVerifiedFilesTable(p, v)
	showNodeChainTable(p, v)
	showVerificationFindings(p, v)
	state := v.State
	if state == "whole" {
		state = p.ChooseWording("whole|intact")
	}
	p.Line("%s", state)
}

func showVerifiedFilesTable(p *command.Page, v *verification) {
	var rows [][]string
	for _, report := range v.Reports {
		damaged := uint64(len(report.Faults) + report.OmittedFaults) //nolint:gosec // G115: a count or a length is not negative
		rows = append(rows, []string{
			report.Dir,
			report.Node,
			humanize.FormatUint(report.FirstSeq),
			humanize.FormatUint(report.LastSeq),
			humanize.FormatUint(report.StoredEntries),
			humanize.FormatUint(uint64(len(report.Gaps))),
			humanize.FormatUint(damaged),
		})
	}
	if len(rows) > 0 {
		p.Table([]string{"FILES", "NODE", "FIRST", "LAST", "ROWS|ENTRIES", "GAPS", "DAMAGE"}, rows)
	}
}

func showNodeChainTable(p *command.Page, v *verification) {
	var rows [][]string
	for _, n := range v.Nodes {
		rows = append(rows, []string{n.Endpoint, n.Node, humanize.FormatUint(n.Last), n.Chain, n.Problem})
	}
	if len(rows) > 0 {
		p.Table([]string{"ENDPOINT", "NODE", "LAST", "CHAIN|CHAIN HASH", "PROBLEM"}, rows)
	}
}

// showVerificationFindings prints the findings for each directory or file, and then those from comparing them.
func showVerificationFindings(p *command.Page, v *verification) {
	for _, report := range v.Reports {
		showReport(p, report)
		hasErasedNames := report.ErasedEntries > 0
		hasDeletedEntries := report.LastExpiredSeq > 0
		if !v.checkpointsChecked && (hasErasedNames || hasDeletedEntries) {
			p.Line("note: %s: use --public-key to prove that the cluster itself deleted entries or erased names",
				command.Sanitise(report.Dir))
		}
		showCompacted(p, report, v.checkpointsChecked)
		if v.checkpointsChecked {
			showSigned(p, report)
		}
	}
	for _, c := range v.Conflicts {
		p.Line("damage: %s", command.Sanitise(c.String()))
	}
	for _, g := range v.Gaps {
		p.Line("gap: %s are in none of the files", g)
	}
}

// showCompacted notes how many entries compaction has removed (FoldedEntries).
func showCompacted(p *command.Page, report *verify.Report, checkpointsChecked bool) {
	if report.FoldedEntries == 0 {
		return
	}
	proof := ""
	if report.IsExported() {
		proof = "; a checkpoint proves nothing about earlier entries, so compare the copy with a node's files (--dir)"
	} else if !checkpointsChecked {
		proof = "; use --public-key to prove that the cluster itself compacted them"
	}
	p.Line("note: %s: heartbeats and repeated denials were compacted (%s)%s",
		command.Sanitise(report.Dir), formatEntryCount(report.FoldedEntries), proof)
}

// formatEntryCount returns "1 entry" or "N entries".
func formatEntryCount(n uint64) string {
	if n == 1 {
		return "1 entry"
	}
	return humanize.FormatUint(n) + " entries"
}

// showSigned says up to which entry a node's signed checkpoint covers the files.
func showSigned(p *command.Page, r *verify.Report) {
	if r.Certification == nil {
		p.Line("note: %s: no checkpoint covers its entries", command.Sanitise(r.Dir))
		return
	}
	p.Line("signed: %s: up to entry %d, by node %s at %s (checkpoints: %d)",
		command.Sanitise(r.Dir), r.Certification.LastSeq, r.Certification.Node,
		humanize.FormatTime(r.Certification.Issued),
		r.Certification.Checkpoints)
}

// showReport lists the damage, gaps and deletions in one directory or file.
func showReport(p *command.Page, report *verify.Report) {
	for _, f := range report.Faults {
		p.Line("damage: %s: %s", command.Sanitise(report.Dir), command.Sanitise(f.String()))
	}
	if report.OmittedFaults > 0 {
		p.Line("damage: %s: %d more", command.Sanitise(report.Dir), report.OmittedFaults)
	}
	for _, g := range report.Gaps {
		p.Line("gap: %s: the node never had the %s", command.Sanitise(report.Dir), g)
	}
	if report.LastExpiredSeq > 0 {
		p.Line("note: %s: entries up to %d were deleted at the end of their retention period",
			command.Sanitise(report.Dir),
			report.LastExpiredSeq)
	}
	if report.ErasedEntries > 0 {
		p.Line(
			"note: %s: names were erased from %s",
			command.Sanitise(report.Dir),
			formatEntryCount(report.ErasedEntries),
		)
	}
	if report.UnfinishedSeq > 0 {
		p.Line("note: %s: entry %d is unfinished; the node completes it when it resumes writing",
			command.Sanitise(report.Dir), report.UnfinishedSeq)
	}
	for _, name := range report.DamagedCopies {
		p.Line("note: %s: %s is a copy of a file that was damaged when the node started", command.Sanitise(report.Dir),
			command.Sanitise(name))
	}
}
