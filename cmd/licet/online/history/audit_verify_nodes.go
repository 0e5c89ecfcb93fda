package history

import (
	"encoding/hex"
	"fmt"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/audit/auditfile"
	"github.com/licet/licet/internal/audit/verify"
)

// This file has the part of `licet audit verify --server` that compares running nodes with each other and with files.
// Each audit entry (a row in the API) has a number, seq, and a chain hash that covers all entries up to it. Two copies
// of the trail therefore agree up to an entry if they have the same hash there.
//
// A node has its recent entries in its replicated state, and the older ones only in its files.

// nodeChain describes the end of the audit trail on one node: the newest entry's number and chain hash.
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
		case n.Problem != "":
			// The node did not respond.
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
	areNewestFiles := report.LastSeq == v.LastSeq
	firstAfterFiles := report.LastSeq + 1
	hasGap := areNewestFiles && firstAfterFiles < node.Oldest
	if hasGap {
		v.Gaps = append(v.Gaps, auditfile.Gap{From: firstAfterFiles, To: node.Oldest - 1})
	}
	fileHash, filesHaveEntry, err := verify.ChainHashAt(report.Dir, seq)
	if err != nil || !filesHaveEntry {
		return err
	}
	nodeHash, nodeHasEntry := node.chainAt(s, seq)
	if nodeHasEntry {
		v.compareHashes(seq, report.Dir, hex.EncodeToString(fileHash[:]), "node "+node.Node, nodeHash)
		return nil
	}
	alreadyExplained := hasGap || node.Problem != ""
	if !alreadyExplained {
		node.Problem = fmt.Sprintf("It can't be compared with %s: the node no longer has entry %d.", report.Dir, seq)
	}
	return nil
}

// unverifiedEndpoints returns the endpoints of the nodes that could not be checked.
func (v *verification) unverifiedEndpoints() (list []string) {
	for _, n := range v.Nodes {
		if n.Problem != "" {
			list = append(list, n.Endpoint)
		}
	}
	return list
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
	isInState := seq >= n.Oldest // only the files are compacted
	if seq == 0 || isInState {
		return seq
	}
	// Ask for the entry itself. If a later one comes back and none is reported missing, the entry was compacted.
	answer, err := n.client.Audit(s.Ctx(), client.AuditPage{After: new(seq - 1), Limit: 1}, client.Stale())
	if err != nil || len(answer.Value.Rows) == 0 {
		return seq
	}
	compacted := answer.Value.Rows[0].Seq != seq && len(answer.Value.Missing) == 0
	if !compacted {
		return seq
	}
	// Ask for the nearest earlier entry.
	answer, err = n.client.Audit(s.Ctx(), client.AuditPage{Before: seq, Limit: 1}, client.Stale())
	if err != nil || len(answer.Value.Rows) == 0 {
		return seq
	}
	return answer.Value.Rows[0].Seq
}
