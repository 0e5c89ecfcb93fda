// Package datadir has the commands that work on a backup or on a stopped node's data directory: `licet cluster debug`
// and `licet cluster recover`. It is not a stable API.
package datadir

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cluster"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// Some labels in the output have two wordings, as in "seal|signature". A pipe gets the first, and a terminal
// the second.

// Debug is `licet cluster debug`.
func Debug() *cli.Command {
	return command.Group("debug", "inspect a backup or a data directory offline, without changing it",
		command.Verb{
			Name: "backup", Usage: "verify a backup and show what it contains", Args: []string{"FILE"},
			Run: runDebugBackup,
			Flags: []cli.Flag{command.StringFlag("public-key",
				"verify that the backup was signed by a key in `FILE` (from `licet cluster keys --out FILE`)")},
			About: "Exits with status 3 if the backup is damaged, comes from a newer version of licet, or was not\n" +
				"signed by one of the keys in --public-key.",
		}.Command(),
		command.Verb{
			Name:  "data",
			Usage: "show what a stopped node's data directory contains",
			Args:  []string{"DIRECTORY"},
			Run:   runDebugData,
			Flags: []cli.Flag{
				command.StringFlag("last", "show the last `N` entries of the log, up to 1000 (default 10)"),
			},
			About: "Shows the node's identity, the cluster's members, the snapshots, the state and the last log\n" +
				"entries, which may not have been committed. The command changes nothing, and fails if a running\n" +
				"node is using the directory.",
		}.Command(),
	)
}

func runDebugBackup(s *command.Session) error {
	file, err := os.Open(s.Args[0])
	if err != nil {
		return s.Usagef("FILE: %v", command.ShortenPathError(err))
	}
	defer func() { _ = file.Close() }() // it was only read
	b, err := OpenBackup(s, file.Name(), file)
	if err != nil {
		return err
	}
	summary := Describe(s.Args[0], b)
	signature := "intact; pass --public-key to check who signed it"
	if s.IsSet("public-key") { // OpenBackup has checked the signature against these keys
		summary.Seal = "verified"
		signature = "signed by one of the keys in --public-key"
	}
	return s.PrintValue(summary, func(p *command.Page) {
		p.Fields(
			"cluster", b.Cluster,
			"written by", fmt.Sprintf("node %s, version %s", b.Node, b.Version),
			"at", b.Created,
			"index", b.Index,
			"term", b.Term,
			"state's clock", summary.Clock,
			"digest", b.Digest,
			"sha256", b.FileSHA256,
			"seal|signature", signature,
		)
		showCounts(p, summary.Counts)
	})
}

// showTable prints an empty line, and a table with a row for each item.
func showTable[T any](p *command.Page, header []string, items []T, row func(T) []any) {
	var rows [][]any
	for _, item := range items {
		rows = append(rows, row(item))
	}
	p.Line("")
	p.Table(header, rows)
}

func showCounts(p *command.Page, counts []fsm.Count) {
	labels := map[string]string{
		"accounts":   "accounts|named users",
		"notices":    "notices|notifications",
		"audit rows": "audit rows|audit entries",
	}
	showTable(p, []string{"HOLDS|CONTENTS", "NUMBER"}, counts, func(c fsm.Count) []any {
		return []any{p.ChooseWording(cmp.Or(labels[c.Name], c.Name)), c.N}
	})
}

// dataSummary is the output of `licet cluster debug data`. Terms, votes and indexes are Raft's. First and Last are the
// bounds of the log, whereas Index, Digest and Clock describe the state. Left is true if the node has left its cluster.
// Broken has the log entries that this version fails to apply.
type dataSummary struct {
	Directory string            `json:"directory"`
	Node      string            `json:"node"`
	Cluster   string            `json:"cluster,omitempty"`
	Left      bool              `json:"left,omitempty"`
	Term      uint64            `json:"term"`
	VotedTerm uint64            `json:"voted_term,omitempty"`
	VotedFor  string            `json:"voted_for,omitempty"`
	First     uint64            `json:"first_index"`
	Last      uint64            `json:"last_index"`
	LastTerm  uint64            `json:"last_term"`
	Index     uint64            `json:"index"`
	Digest    string            `json:"digest"`
	Clock     time.Time         `json:"clock"`
	Members   []memberSummary   `json:"members"`
	Snapshots []snapshotSummary `json:"snapshots"`
	Counts    []fsm.Count       `json:"counts"`
	Tokens    []tokenSummary    `json:"tokens,omitempty"`
	Entries   []entrySummary    `json:"entries"`
	Broken    []entrySummary    `json:"broken_entries,omitempty"`
	// AtRisk is set only before a recovery.
	AtRisk *apiv1.SeatsAtRisk `json:"at_risk,omitempty"`
}

// describeLastEntry says how new a node's data is. Term doesn't, because a node that lags can vote in a later election.
func (d dataSummary) describeLastEntry() string {
	return fmt.Sprintf("term %d, index %d", d.LastTerm, max(d.Last, d.Index))
}

type memberSummary struct {
	ID      string `json:"id"`
	Address string `json:"address"`
	Role    string `json:"role"`
}

type snapshotSummary struct {
	ID    string `json:"id"`
	Index uint64 `json:"index"`
	Term  uint64 `json:"term"`
	Bytes int64  `json:"bytes"`
	Fault string `json:"fault,omitempty"`
}

type entrySummary struct {
	Index    uint64           `json:"index"`
	Term     uint64           `json:"term"`
	Type     string           `json:"type"`
	Time     *time.Time       `json:"time,omitempty"`
	Commands []commandSummary `json:"commands,omitempty"`
}

type commandSummary struct {
	Kind      string `json:"kind"`
	Actor     string `json:"actor,omitempty"`
	RequestID string `json:"request_id,omitempty"`
}

func runDebugData(s *command.Session) error {
	const defaultEntries, maxEntries = 10, 1000
	last := uint64(defaultEntries)
	if s.IsSet("last") {
		var err error
		if last, err = humanize.ParseUint(s.String("last"), 0, maxEntries); err != nil {
			return s.Usagef("--last: %v", err)
		}
	}
	info, err := cluster.Inspect(s.Args[0], int(last)) //nolint:gosec // G115: the flag was checked against a small limit
	if err != nil {
		return inspectionFailure(err,
			"If the node can't read the directory either, empty it, "+
				"start the node and run `licet cluster replace` with the node's id.")
	}
	d := summariseData(s.Args[0], info)
	return s.PrintValue(d, func(p *command.Page) { showData(p, d) })
}

// inspectionFailure adds an exit code and a next step to an error from cluster.Inspect. next is the step for a
// damaged directory.
func inspectionFailure(err error, next string) error {
	switch {
	case errors.Is(err, cluster.ErrInUse):
		return command.Failf(command.ExitRefused, "Stop the node first, or query the running node with `licet status`.",
			"%v", err)
	case errors.Is(err, cluster.ErrNoData):
		return command.Failf(command.ExitUsage,
			"Pass the directory that is set as node.data_dir in the node's configuration.", "%.400s", err.Error())
	}
	return command.Failf(command.ExitInternal, next, "%v", err)
}

func summariseData(dir string, info *cluster.Inspection) dataSummary {
	d := dataSummary{
		Directory: dir,
		Node:      info.Node,
		Cluster:   info.Cluster,
		Left:      info.Left,
		Term:      info.Term,
		VotedTerm: info.VotedTerm,
		VotedFor:  info.VotedFor,
		First:     info.FirstIndex,
		Last:      info.LastIndex,
		LastTerm:  info.LogEnd.Term,
		Index:     info.View.Index(),
		Digest:    info.View.Digest().String(),
		Clock:     info.View.Clock().Wall(),
		Counts:    info.View.Counts(),
		Tokens:    summariseTokens(info.View),
		Entries:   summariseEntries(info.Entries),
		Broken:    summariseEntries(info.BrokenEntries),
	}
	for _, m := range info.Members {
		member := memberSummary{ID: m.ID, Address: m.Address, Role: "non-voter"}
		if m.Voter {
			member.Role = "voter"
		}
		d.Members = append(d.Members, member)
	}
	for _, f := range info.Snapshots {
		d.Snapshots = append(d.Snapshots,
			snapshotSummary{ID: f.ID, Index: f.Index, Term: f.Term, Bytes: f.Bytes, Fault: f.Fault})
	}
	return d
}

func summariseEntries(entries []cluster.InspectedEntry) (list []entrySummary) {
	for _, e := range entries {
		summary := entrySummary{Index: e.Index, Term: e.Term, Type: e.Type}
		if !e.Stamp.IsZero() {
			summary.Time = &e.Stamp
		}
		for _, c := range e.Commands {
			summary.Commands = append(summary.Commands, commandSummary(c))
		}
		list = append(list, summary)
	}
	return list
}

func showData(p *command.Page, data dataSummary) {
	left := ""
	if data.Left {
		left = "the node left its cluster"
	}
	voted := ""
	if data.VotedFor != "" {
		voted = fmt.Sprintf("in term %d for %s", data.VotedTerm, data.VotedFor)
	}
	p.Fields(
		"node", data.Node,
		"cluster", data.Cluster,
		"left", left,
		"term", data.Term,
		"voted", voted,
		"log", fmt.Sprintf("entries %d to %d", data.First, data.Last),
		"last entry", noun.Prose(data.describeLastEntry()),
		"state", fmt.Sprintf("at index %d", data.Index),
		"digest", data.Digest,
		"state's clock", data.Clock,
	)
	showTable(p, []string{"MEMBER", "ROLE", "ADDRESS"}, data.Members, func(m memberSummary) []any {
		return []any{m.ID, m.Role, m.Address}
	})
	showTable(p, []string{"SNAPSHOT", "INDEX", "SIZE", "STATE"}, data.Snapshots, func(s snapshotSummary) []any {
		state := cmp.Or(s.Fault, p.ChooseWording("whole|intact"))
		return []any{s.ID, s.Index, command.FormatMebibytes(s.Bytes), state}
	})
	showCounts(p, data.Counts)
	if len(data.Tokens) > 0 {
		showTable(p, []string{"TOKEN", "NAME", "ROLE", "SCOPE", "CREATED", "EXPIRES"}, data.Tokens, tokenSummary.row)
	}
	showTable(p, []string{"ENTRY", "TERM", "TIME", "WHAT"}, data.Entries, func(e entrySummary) []any {
		return []any{e.Index, e.Term, noun.ValueOr(e.Time, nil), describeEntry(e)}
	})
	showBrokenEntries(p, data,
		"Entry %d (%s) triggers a bug in this version of licet. `licet cluster recover` skips it.")
}

// showBrokenEntries prints a line for each log entry that this version fails to apply. format takes the entry's index
// and description.
func showBrokenEntries(p *command.Page, d dataSummary, format string) {
	for _, e := range d.Broken {
		p.Line(format, e.Index, describeEntry(e))
	}
}

// describeEntry lists the first commands of a log entry, or returns its type if it has none.
func describeEntry(e entrySummary) string {
	if len(e.Commands) == 0 {
		return e.Type
	}
	const maxCommands = 3
	var list []string
	for _, c := range e.Commands[:min(maxCommands, len(e.Commands))] {
		text := c.Kind
		if c.Actor != "" {
			text += " by " + c.Actor + " (" + c.RequestID + ")"
		}
		list = append(list, text)
	}
	if n := len(e.Commands) - maxCommands; n > 0 {
		list = append(list, fmt.Sprintf("and %d more", n))
	}
	return strings.Join(list, ", ")
}

// tokenSummary describes an API token in `licet cluster debug data`. It omits the token's hash.
type tokenSummary struct {
	ID      uint64     `json:"id"`
	Name    string     `json:"name"`
	Role    roles.Role `json:"role"`
	Scope   string     `json:"scope,omitempty"`
	Created time.Time  `json:"created"`
	// Expires is nil if the token never expires.
	Expires *time.Time `json:"expires,omitempty"`
}

const maxShownTokens = 100

func summariseTokens(v *fsm.View) (list []tokenSummary) {
	for _, token := range v.Tokens(0, maxShownTokens) {
		summary := tokenSummary{
			ID:   token.ID,
			Name: token.Name,
			Role: token.Role,
			Scope: noun.TokenScope(apiv1.Token{
				Vendor:   token.Scope.Vendor,
				Site:     token.Scope.Site,
				Instance: token.Scope.Instance,
				Pools:    token.Scope.Pools,
				User:     token.Scope.User,
			}),
			Created: time.UnixMilli(token.CreatedMs).UTC(),
		}
		if token.ExpiryMs != 0 {
			summary.Expires = new(time.UnixMilli(token.ExpiryMs).UTC())
		}
		list = append(list, summary)
	}
	return list
}

func (t tokenSummary) row() []any {
	return []any{t.ID, t.Name, string(t.Role), t.Scope, t.Created, noun.ValueOr(t.Expires, humanize.Never)}
}
