package history

import (
	"cmp"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
	"github.com/licet/licet/internal/audit/verify"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

func auditVerifyVerb() command.Verb {
	return command.Verb{
		Name:  "verify",
		Usage: "check that nobody altered the audit trail",
		Run:   auditVerify,
		Flags: []cli.Flag{
			command.RepeatedFlag("dir",
				"data `DIRECTORY` of a node, or a copy of its audit directory; repeat the flag to compare several"),
			command.RepeatedFlag("file",
				"`FILE` with exported or copied entries; repeat the flag for consecutive files"),
			command.StringFlag("public-key",
				"check the nodes' signatures, with the keys in `FILE` (`licet cluster keys --out FILE`)"),
			command.StringFlag("checkpoints", "also check `FILE`, a copy of audit/checkpoints that you kept elsewhere"),
			command.BoolFlag("server", "also compare with the nodes in --endpoints"),
		},
		About: "Every audit entry contains a hash of all entries before it. The command follows this hash chain through the\n" +
			"files of nodes (--dir), which may keep running, or through exported files and continuous copies (--file).\n" +
			"It lists every entry that is altered, missing or out of order.\n" +
			"Somebody with write access to the files could also build a new chain, or remove the newest entries. To detect\n" +
			"this, each node signs its chain every hour and when it stops, and stores the signature in audit/checkpoints.\n" +
			"--public-key checks these signatures. Somebody who controls a node can sign too, so keep copies of the\n" +
			"checkpoints elsewhere. --server detects entries that were removed from the end.\n" +
			"To verify a copy from syslog, write only the text of each message into the file, without duplicates.\n" +
			"Exit codes:\n" +
			"  0  intact (in a pipe and in JSON: whole): the chain has no damage and no gaps\n" +
			"  3  damaged: an entry is altered, missing, repeated, out of order, or differs between nodes or from a checkpoint\n" +
			"  4  incomplete: no damage, but a node skipped entries by installing a snapshot, or the last entry is unfinished\n" +
			"  6  unverified: no damage, but a node in --endpoints did not respond\n" +
			"After a crash, a node rewrites an unfinished last entry automatically. If there is more damage, it first saves\n" +
			"a copy of the file with the suffix .damaged.",
	}
}

// verification is the result of `licet audit verify`, and also its JSON output.
type verification struct {
	State string `json:"state"`
	// Summary has the result for the files, with one report for each --dir or --file.
	*verify.Summary
	// Nodes has each node's newest entry. It is set only with --server.
	Nodes []nodeChain `json:"nodes,omitempty"`
	// checkpointsChecked is true if the files were compared with checkpoints.
	checkpointsChecked bool
}

func auditVerify(s *command.Session) error {
	if len(s.StringSlice("dir"))+len(s.StringSlice("file")) == 0 && !s.Bool("server") {
		return s.Usagef("--dir, --file or --server is missing")
	}
	paths, err := pathsToVerify(s)
	if err != nil {
		return err
	}
	anchors, err := readKeysAndCheckpoints(s)
	if err != nil {
		return err
	}
	summary, err := verify.All(paths, anchors)
	if err != nil {
		return command.Failf(command.ExitInternal, "", "the files can't be verified: %v", command.ShortenPathError(err))
	}
	result := verification{Summary: summary, checkpointsChecked: anchors != nil}
	if s.Bool("server") {
		if result.Nodes, err = readNodeChains(s); err != nil {
			return err
		}
		if err := result.compareChains(s); err != nil {
			return err
		}
	}
	return reportVerification(s, &result)
}

// pathsToVerify returns the audit directories of --dir, followed by the files of --file.
func pathsToVerify(s *command.Session) ([]string, error) {
	var paths []string
	for _, dir := range s.StringSlice("dir") {
		found, err := findAuditDirectory(dir)
		if err != nil {
			return nil, s.Usagef("--dir: %v", command.ShortenPathError(err))
		}
		paths = append(paths, found)
	}
	for _, file := range s.StringSlice("file") {
		info, err := os.Stat(file)
		if err == nil && !info.Mode().IsRegular() {
			err = fmt.Errorf("%s is not a regular file", file)
		}
		if err != nil {
			return nil, s.Usagef("--file: %v", command.ShortenPathError(err))
		}
		paths = append(paths, file)
	}
	return paths, nil
}

// readKeysAndCheckpoints reads the public keys and the checkpoints to verify the files against. It returns nil without
// --public-key.
func readKeysAndCheckpoints(s *command.Session) (*verify.TrustAnchors, error) {
	keyFile := s.String("public-key")
	checkpointFile := s.String("checkpoints")
	switch {
	case keyFile == "" && checkpointFile != "":
		return nil, s.Usagef("--checkpoints requires --public-key")
	case keyFile == "":
		return nil, nil
	case len(s.StringSlice("dir"))+len(s.StringSlice("file")) == 0:
		return nil, s.Usagef("--public-key requires --dir or --file, because it checks files against checkpoints")
	}
	text, err := s.ReadPEM("--public-key", keyFile)
	if err != nil {
		return nil, err
	}
	anchors := new(verify.TrustAnchors)
	if anchors.Keys, err = client.ParsePublicKeys(text); err != nil {
		return nil, s.Usagef("--public-key: %s: %v", keyFile, err)
	}
	if checkpointFile == "" {
		return anchors, nil
	}
	text, err = s.ReadFile("--checkpoints", checkpointFile, auditdir.MaxExternalCheckpointBytes)
	if err != nil {
		return nil, err
	}
	anchors.ExternalCheckpoints = auditdir.SplitCheckpoints(string(text))
	if len(anchors.ExternalCheckpoints) == 0 {
		return nil, s.Usagef("--checkpoints: %s is empty", checkpointFile)
	}
	return anchors, nil
}

// findAuditDirectory returns the directory with the audit files. dir is a node's data directory, or the audit
// directory itself.
func findAuditDirectory(dir string) (string, error) {
	subdirectory := auditdir.Directory(dir)
	info, err := os.Stat(subdirectory)
	if err == nil && info.IsDir() {
		return subdirectory, nil
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrInvalid) {
		return "", err
	}
	// Check that dir is a readable directory, because HasFiles returns no clear error if it is a file.
	if _, err := os.ReadDir(dir); err != nil {
		return dir, err
	}
	found, err := auditdir.HasFiles(dir)
	if err == nil && !found {
		err = fmt.Errorf("%s contains no audit trail files", dir)
	}
	return dir, err
}

// nodeChain describes the end of the audit trail on one node: the newest entry's number and chain hash. That hash
// covers all entries up to it, so two copies of the trail agree up to an entry if they have the same hash there.
type nodeChain struct {
	Endpoint string `json:"endpoint"`
	Node     string `json:"node,omitempty"`
	Last     uint64 `json:"last"`
	Chain    string `json:"chain,omitempty"`
	// Oldest is the oldest entry in the node's state. Earlier entries are only in its files.
	Oldest  uint64 `json:"oldest"`
	Problem string `json:"problem,omitempty"`

	client *client.Client
}

// readNodeChains asks each node for the end of its own audit trail. It fails if no node responds.
func readNodeChains(s *command.Session) ([]nodeChain, error) {
	cluster, err := s.Connect(nil)
	if err != nil {
		return nil, err
	}
	var list []nodeChain
	var lastErr error
	answered := false
	for _, endpoint := range s.NodeEndpoints(cluster) {
		c, err := cluster.At(endpoint)
		if err != nil {
			return nil, s.Usagef("%v", err)
		}
		chain := nodeChain{Endpoint: endpoint, client: c}
		if answer, err := c.Audit(s.Ctx(), client.AuditPage{Limit: 1}, client.Stale()); err != nil {
			chain.Problem = err.Error()
			lastErr = err
		} else {
			chain.Node = answer.Node
			chain.Last = answer.Value.Last
			chain.Chain = answer.Value.Chain
			chain.Oldest = answer.Value.Oldest
			answered = true
		}
		list = append(list, chain)
	}
	if !answered {
		return nil, lastErr
	}
	return list, nil
}

// compareChains compares the files and the other nodes with the first node that responded, each at the last entry
// that both have.
func (v *verification) compareChains(s *command.Session) error {
	var first *nodeChain // the loop sets it, because readNodeChains fails unless a node responds
	for i := range v.Nodes {
		n := &v.Nodes[i]
		switch {
		case n.Problem != "": // the node did not respond
		case first == nil:
			first = n
		default:
			v.compareNodes(s, first, n)
		}
	}
	for _, r := range v.Reports {
		if err := v.compareFiles(s, first, r); err != nil {
			return err
		}
	}
	return nil
}

// compareNodes compares the chain hashes of two nodes at the newest entry that both still have.
func (v *verification) compareNodes(s *command.Session, first, other *nodeChain) {
	seq := min(first.Last, other.Last)
	seq = first.lastUncompacted(s, seq)
	seq = other.lastUncompacted(s, seq)
	if seq == 0 {
		return
	}
	firstHash, firstKnown := first.chainAt(s, seq)
	otherHash, otherKnown := other.chainAt(s, seq)
	switch {
	case firstKnown && otherKnown:
		v.compareHashes(seq, "node "+first.Node, firstHash, "node "+other.Node, otherHash)
	case first.Problem == "" && other.Problem == "":
		// Both nodes have responded, but one of them lacks the entry.
		other.Problem = fmt.Sprintf("It can't be compared with node %s: "+
			"entry %d, the newest on one of the two nodes, is no longer on the other.", first.Node, seq)
	}
}

// compareFiles compares verified files with a node, at the newest entry that both have. It also records a gap if the
// newest files end before the node's state begins.
func (v *verification) compareFiles(s *command.Session, node *nodeChain, report *verify.Report) error {
	seq := node.lastUncompacted(s, min(node.Last, report.LastSeq))
	if seq == 0 {
		return nil
	}
	firstAfterFiles := report.LastSeq + 1
	hasGap := report.LastSeq == v.LastSeq && firstAfterFiles < node.Oldest
	if hasGap {
		v.Gaps = append(v.Gaps, auditfile.Gap{From: firstAfterFiles, To: node.Oldest - 1})
	}
	fileHash, filesHaveEntry, err := verify.ChainHashAt(report.Dir, seq)
	if err != nil || !filesHaveEntry {
		return err
	}
	if nodeHash, nodeHasEntry := node.chainAt(s, seq); nodeHasEntry {
		v.compareHashes(seq, report.Dir, hex.EncodeToString(fileHash[:]), "node "+node.Node, nodeHash)
	} else if !hasGap && node.Problem == "" { // either would explain it
		node.Problem = fmt.Sprintf("It can't be compared with %s: the node no longer has entry %d.", report.Dir, seq)
	}
	return nil
}

// compareHashes records a conflict if two sources have different chain hashes for an entry.
func (v *verification) compareHashes(seq uint64, sourceA, chainA, sourceB, chainB string) {
	if chainA != chainB {
		text := fmt.Sprintf("%s and %s have different entries up to entry %d: their chain hashes are %.16s… and %.16s…",
			sourceA, sourceB, seq, chainA, chainB)
		v.Conflicts = append(v.Conflicts, verify.Fault{Seq: seq, Text: text})
	}
}

// chainAt returns the node's chain hash for an entry. The result is false if the node no longer has the entry, or
// if the request fails, which also sets n.Problem.
func (n *nodeChain) chainAt(s *command.Session, seq uint64) (string, bool) {
	if seq == n.Last {
		return n.Chain, true
	}
	answer, err := n.client.AuditRow(s.Ctx(), seq, client.Stale())
	if err != nil {
		if client.CodeOf(err) != apiv1.CodeAuditRowNotFound {
			n.Problem = err.Error()
		}
		return "", false
	}
	return answer.Value.Chain, true
}

// lastUncompacted returns the number of the last entry up to seq that the node has not removed by compaction, which
// drops heartbeats and repeated denials from its files. If the node can't tell, the result is seq.
func (n *nodeChain) lastUncompacted(s *command.Session, seq uint64) uint64 {
	if seq == 0 || seq >= n.Oldest { // only the files are compacted
		return seq
	}
	// Ask for the entry itself. If a later one comes back and none is reported missing, the entry was compacted.
	answer, err := n.client.Audit(s.Ctx(), client.AuditPage{After: new(seq - 1), Limit: 1}, client.Stale())
	if err != nil || len(answer.Value.Rows) == 0 || answer.Value.Rows[0].Seq == seq || len(answer.Value.Missing) > 0 {
		return seq
	}
	// Ask for the nearest earlier entry.
	answer, err = n.client.Audit(s.Ctx(), client.AuditPage{Before: seq, Limit: 1}, client.Stale())
	if err != nil || len(answer.Value.Rows) == 0 {
		return seq
	}
	return answer.Value.Rows[0].Seq
}

// reportVerification prints the result. Unless the audit trail is intact, it returns an error with the exit
// status.
func reportVerification(s *command.Session, v *verification) error {
	v.State = "whole"
	var failure error
	var unverified []string
	for _, n := range v.Nodes {
		if n.Problem != "" {
			unverified = append(unverified, n.Endpoint)
		}
	}
	switch {
	case v.Damaged():
		v.State = "damaged"
		failure = command.Failf(command.ExitRefused,
			"Keep a copy of the files. To see which entries are correct, add the other nodes' directories with --dir.",
			"the audit trail is damaged")
	case len(unverified) > 0:
		v.State = "unverified"
		failure = command.Failf(command.ExitUnreachable,
			"Try again when those nodes respond, or choose nodes with --endpoints.",
			"the verification is incomplete: %s could not be checked", strings.Join(unverified, ", "))
	case v.Incomplete():
		v.State = "incomplete"
		failure = command.Failf(command.ExitNotFound,
			"Add the other nodes' directories with --dir. They fill the gaps if they have the missing entries.",
			"the audit trail has no damage, but some entries are missing")
	}
	return cmp.Or(s.PrintValue(v, func(p *command.Page) { showVerification(p, v) }), failure)
}

func showVerification(p *command.Page, v *verification) {
	var rows [][]any
	for _, report := range v.Reports {
		rows = append(rows, []any{
			report.Dir,
			report.Node,
			report.FirstSeq,
			report.LastSeq,
			report.StoredEntries,
			len(report.Gaps),
			len(report.Faults) + report.OmittedFaults,
		})
	}
	if len(rows) > 0 {
		p.Table([]string{"FILES", "NODE", "FIRST", "LAST", "ROWS|ENTRIES", "GAPS!", "DAMAGE!"}, rows)
	}
	var nodes [][]any
	for _, n := range v.Nodes {
		nodes = append(nodes, []any{n.Endpoint, n.Node, n.Last, n.Chain, noun.Prose(n.Problem)})
	}
	if len(nodes) > 0 {
		p.Table([]string{"ENDPOINT", "NODE", "LAST", "CHAIN|CHAIN HASH?", "PROBLEM!"}, nodes)
	}
	showVerificationFindings(p, v)
	state := v.State
	if state == "whole" {
		state = p.ChooseWording("whole|intact")
	}
	p.Line("%s", state)
}

// showVerificationFindings prints the findings for each directory or file, and then those from comparing them.
func showVerificationFindings(p *command.Page, v *verification) {
	for _, report := range v.Reports {
		showReport(p, report)
		if !v.checkpointsChecked && (report.ErasedEntries > 0 || report.LastExpiredSeq > 0) {
			p.SafeLine("note: %s: use --public-key to prove that the cluster itself deleted entries or erased names",
				report.Dir)
		}
		showCompacted(p, report, v.checkpointsChecked)
		if c := report.Certification; v.checkpointsChecked && c == nil {
			p.SafeLine("note: %s: no checkpoint covers its entries", report.Dir)
		} else if v.checkpointsChecked {
			p.Line("signed: %s: up to entry %d, by node %s at %s (checkpoints: %d)",
				command.Sanitise(report.Dir), c.LastSeq, c.Node, humanize.FormatTime(c.Issued), c.Checkpoints)
		}
	}
	for _, c := range v.Conflicts {
		p.SafeLine("damage: %s", c.String())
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
	p.SafeLine("note: %s: heartbeats and repeated denials were compacted (%s)%s",
		report.Dir, formatEntryCount(report.FoldedEntries), proof)
}

func formatEntryCount(n uint64) string {
	if n == 1 {
		return "1 entry"
	}
	return humanize.FormatUint(n) + " entries"
}

// showReport lists the damage, gaps and deletions in one directory or file.
func showReport(p *command.Page, report *verify.Report) {
	for _, f := range report.Faults {
		p.SafeLine("damage: %s: %s", report.Dir, f.String())
	}
	if report.OmittedFaults > 0 {
		p.SafeLine("damage: %s: %d more", report.Dir, report.OmittedFaults)
	}
	for _, g := range report.Gaps {
		p.SafeLine("gap: %s: the node never had the %s", report.Dir, g)
	}
	if report.LastExpiredSeq > 0 {
		p.SafeLine("note: %s: entries up to %d were deleted at the end of their retention period",
			report.Dir, report.LastExpiredSeq)
	}
	if report.SplicedFiles > 0 {
		p.SafeLine("note: %s: the node has filled a gap, and signed %s for that", report.Dir,
			humanize.Plural(report.SplicedFiles, "file"))
	}
	if report.ErasedEntries > 0 {
		p.SafeLine("note: %s: names were erased from %s", report.Dir, formatEntryCount(report.ErasedEntries))
	}
	if report.UnfinishedSeq > 0 {
		p.SafeLine("note: %s: entry %d is unfinished; the node completes it when it resumes writing",
			report.Dir, report.UnfinishedSeq)
	}
	for _, name := range report.DamagedCopies {
		p.SafeLine("note: %s: %s is a copy of a file that was damaged when the node started", report.Dir, name)
	}
}
