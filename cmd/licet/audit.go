package main

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/noun"
)

func auditCommand(streams Streams) *cli.Command {
	return group("audit", "the audit trail: every decision, its reason, and proof that nobody altered it",
		verb{
			name: "list", usage: "list the newest decisions, or search for some", run: auditList,
			flags: viewFlags(
				&cli.StringFlag{Name: "limit", Usage: "show at most `N` rows, 1 to 1000"},
				&cli.StringFlag{Name: "after", Usage: "only rows after row `N`"},
				&cli.StringFlag{Name: "before", Usage: "only rows before row `N`"},
				&cli.StringFlag{Name: "from", Usage: "begin at `TIME`: 2026-12-31T18:00:00Z, or 2026-12-31"},
				&cli.StringFlag{Name: "actor", Usage: "only writes of `ACTOR`"},
				&cli.StringFlag{Name: "kind", Usage: "only writes of `KIND`, such as create_instance"},
				&cli.StringFlag{Name: "outcome", Usage: "only writes with `OUTCOME`: ok, or a code such as contract_exhausted"},
				&cli.StringFlag{Name: "request-id", Usage: "only the write with request `ID`"}),
			about: "Each write is a row: who asked for what, and the outcome. If the cluster has forgotten old rows, they come from the\n" +
				"files of the node that answers. A note then says which rows it does not have.",
		}.command(streams),
		verb{
			name: "show", usage: "show a decision, and the reason of a refusal", args: []string{"SEQ|REQUEST-ID"}, flags: readFlags(), run: auditShow,
			about: "SEQ is the number of a row. Everything else is a request id.",
		}.command(streams),
		auditVerifyVerb().command(streams),
		auditExportVerb().command(streams),
	)
}

func auditList(s *session) error {
	wanted, err := s.auditPage()
	if err != nil {
		return err
	}
	a, err := read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.AuditList], error) {
		return c.SearchAudit(s.context(), wanted, o...)
	})
	if err != nil {
		return err
	}
	if err := printAnswer(s, a, func(p *page, x apiv1.AuditList) {
		showAuditList(p, x)
		s.caveats(p, missingRows(a)...)
	}); err != nil {
		return err
	}
	auditNotes(s, a, wanted)
	return nil
}

func (s *session) auditPage() (page client.AuditPage, err error) {
	page = client.AuditPage{Actor: s.String("actor"), Kind: s.String("kind"), Outcome: s.String("outcome"), RequestID: s.String("request-id")}
	numbers := map[string]func(uint64){
		"limit":  func(n uint64) { page.Limit = int(min(n, 1<<30)) },
		"after":  func(n uint64) { page.After = &n },
		"before": func(n uint64) { page.Before = n },
	}
	for _, flag := range slices.Sorted(maps.Keys(numbers)) {
		if !s.IsSet(flag) {
			continue
		}
		least := uint64(1)
		if flag == "after" {
			least = 0
		}
		n, err := noun.Whole(s.String(flag), least, noun.MaxExact)
		if err != nil {
			return page, s.usagef("--%s: %v", flag, err)
		}
		numbers[flag](n)
	}
	for _, flag := range []string{"actor", "kind", "outcome", "request-id"} {
		if s.IsSet(flag) && s.String(flag) == "" {
			return page, s.usagef("--%s is empty", flag)
		}
	}
	if s.IsSet("from") {
		page.From, err = s.timeOf("from", false)
	}
	return page, err
}

func missingRows(a *client.Answer[apiv1.AuditList]) (notes []string) {
	for _, m := range a.Value.Missing {
		notes = append(notes, fmt.Sprintf("node %s does not have the rows %d to %d; unless they were deleted for their age, another node may", a.Node, m.From, m.To))
	}
	return notes
}

// auditNotes says where rows came from, and how to see more.
func auditNotes(s *session, a *client.Answer[apiv1.AuditList], page client.AuditPage) {
	if len(a.Value.Rows) == 0 && page.Kind+page.Outcome != "" {
		s.note("no row fits; `licet audit list` shows how kinds and outcomes are spelled")
	}
	if len(a.Value.Rows) > 0 && a.Value.Rows[0].Source == apiv1.AuditSourceFile {
		s.note("rows before %d come from the files of node %s", a.Value.Oldest, a.Node)
	}
	forward := s.IsSet("after") || s.IsSet("from")
	if a.Value.Previous > 0 && !forward {
		s.note("--before %d shows older rows", a.Value.Previous)
	}
	if a.Value.Next > 0 && forward {
		s.note("--after %d shows newer rows", a.Value.Next)
	}
}

func showAuditList(p *page, x apiv1.AuditList) {
	header := []string{"ROW", "TIME", "ACTOR", "KIND", "SUBJECT", "OUTCOME"}
	if p.sheet || slices.ContainsFunc(x.Rows, func(row apiv1.AuditRow) bool { return row.ActorName != "" }) {
		header = append(header, "TOKEN")
	}
	var rows [][]string
	for _, row := range x.Rows {
		rows = append(rows, []string{noun.Number(row.Seq), noun.When(row.Time), row.Actor, row.Kind, string(row.Subject), row.Outcome, row.ActorName}[:len(header)])
	}
	p.table(header, rows)
}

func auditShow(s *session) error {
	a, err := read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.AuditRow], error) {
		if seq, err := noun.Whole(s.args[0], 1, noun.MaxExact); err == nil {
			return c.AuditRow(s.context(), seq, o...)
		}
		if err := client.CheckRequestID(s.args[0]); err != nil {
			return nil, s.usagef("SEQ|REQUEST-ID: this is neither the number of a row nor a request id: %v", err)
		}
		seq, err := findRequest(s.context(), c, s.args[0], o)
		if err != nil {
			return nil, err
		}
		return c.AuditRow(s.context(), seq, o...)
	})
	if err != nil {
		return err
	}
	return printAnswer(s, a, showAuditRow)
}

// findRequest looks for the newest row with a request id.
func findRequest(ctx context.Context, c *client.Client, id string, o []client.ReadOption) (uint64, error) {
	a, err := c.SearchAudit(ctx, client.AuditPage{RequestID: id, Limit: 1}, o...)
	if err != nil {
		return 0, err
	}
	if len(a.Value.Rows) == 0 {
		said := append([]string{fmt.Sprintf("node %s knows no write with request id %s", a.Node, id)}, missingRows(a)...)
		return 0, failf(exitNotFound, "Ask the other nodes. Each has its own files with old rows.", "%s", strings.Join(said, "; "))
	}
	return a.Value.Rows[0].Seq, nil
}

func showAuditRow(p *page, x apiv1.AuditRow) {
	p.fields("row", noun.Number(x.Seq), "time", noun.When(x.Time), "index", noun.Number(x.Index), "actor", x.Actor, "token", x.ActorName, "request id", x.RequestID,
		"kind", x.Kind, "subject", string(x.Subject), "outcome", x.Outcome, "chain", x.Chain, "source", string(x.Source))
	if x.Detail == "" {
		return
	}
	p.line("")
	p.line("%s", clean(x.Detail))
	for _, name := range slices.Sorted(maps.Keys(x.Facts)) {
		p.line("  %s: %s", clean(name), clean(x.Facts[name].String()))
	}
	p.line("next: %s", clean(x.Next))
}
