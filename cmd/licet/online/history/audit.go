// Package history has the commands for the audit trail, its live events and the reports computed from it. It also
// has the commands that block a person, and that export or erase their data. It is not a stable API.
package history

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/admin/remote"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// Audit is `licet audit`. The API calls an audit entry a row, and the entry's number its Seq.
func Audit() *cli.Command {
	return command.Group("audit", "search, export and verify the audit trail",
		command.Verb{
			Name:  "list",
			Usage: "list the newest audit entries, or search them",
			Empty: command.Empty{Items: "audit entries"},
			Run:   auditList,
			Flags: command.ViewFlags(
				command.StringFlag("limit", "show at most `N` entries, 1 to 1000 (default: all for a spreadsheet)"),
				command.StringFlag("after", "only entries after entry `N`"),
				command.StringFlag("before", "only entries before entry `N`"),
				command.StringFlag("from", "begin at `TIME`, "+command.FromExamples),
				command.StringFlag("to", "only entries before `TIME`, or up to the end of a day or month"),
				command.ZoneFlag(),
				command.StringFlag("user", "only entries about the seats and named-user licenses of `USER`"),
				command.StringFlag("pool", "only entries about `POOL` and its seats"),
				command.StringFlag("lease", "only entries about lease `N`"),
				command.StringFlag("actor", "only changes made by `ACTOR`"),
				command.StringFlag("kind", "only changes of `KIND`, such as create_instance"),
				command.StringFlag("outcome", "only changes with `OUTCOME`: ok, or a code such as contract_exhausted"),
				command.StringFlag("request-id", "only the change with request `ID`"),
				command.BoolFlag("all", "on a terminal, also show licet's own bookkeeping, as a pipe always gets it"),
				command.BoolFlag("changes", "leave out the requests for seats, and licet's own bookkeeping"),
			),
			About: "Each change has an audit entry that says who requested what, and the outcome. Older entries, which the\n" +
				"cluster no longer keeps in its state, come from the files of the node that responds. A note lists any\n" +
				"entries that this node does not have.",
		}.Command(),
		command.Verb{
			Name: "show", Usage: "show an audit entry, with the reason for a denial",
			Args: []string{"SEQ|REQUEST-ID"}, Flags: command.ReadFlags(), Run: auditShow,
			About: "SEQ is the number of an audit entry. Any other value is treated as a request id.",
		}.Command(),
		auditVerifyVerb().Command(),
		auditExportVerb().Command(),
	)
}

func auditList(s *command.Session) error {
	page, err := readAuditPage(s)
	if err != nil {
		return err
	}
	answer, err := searchAudit(s, page)
	if err != nil {
		return err
	}
	err = s.PrintAnswer(answer, func(p *command.Page, list apiv1.AuditList) {
		ShowAuditList(p, list)
		s.PrintCaveats(p, describeMissingEntries(answer)...)
	})
	if err == nil {
		printAuditNotes(s, answer, page)
	}
	return err
}

func readAuditPage(s *command.Session) (page client.AuditPage, err error) {
	page = client.AuditPage{
		Actor:     s.String("actor"),
		Kind:      s.String("kind"),
		Outcome:   s.String("outcome"),
		RequestID: s.String("request-id"),
		User:      s.String("user"),
		Pool:      s.String("pool"),
	}
	if s.Bool("changes") {
		page.Without = noun.RoutineKinds
	}
	var afterErr, beforeErr, leaseErr, periodErr error
	page.After, afterErr = s.ParseIfSet("after", s.IndexFlag)
	page.Before, beforeErr = s.IDFlag("before")
	page.Lease, leaseErr = s.IDFlag("lease")
	limit, limitErr := s.Number("limit", 1, humanize.MaxSafeInteger)
	const maxLimit = 1 << 30 // keeps the conversion to int from overflowing
	page.Limit = int(min(limit, maxLimit))
	emptyErr := s.CheckNotEmpty("actor", "kind", "outcome", "request-id", "user", "pool")
	page.From, _, periodErr = s.Period()
	return page, cmp.Or(afterErr, beforeErr, leaseErr, limitErr, emptyErr, periodErr)
}

// searchAudit reads a page of entries that ends at --to, for which the API has no parameter.
func searchAudit(s *command.Session, page client.AuditPage) (*client.Answer[apiv1.AuditList], error) {
	end, err := firstEntryAfterPeriod(s)
	if err != nil {
		return nil, err
	}
	forward := page.After != nil || !page.From.IsZero()
	if end > 0 && !forward {
		page.Before = min(end, cmp.Or(page.Before, end))
	}
	wantsAll := s.Spreadsheet() && page.Limit == 0
	read := func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.AuditList], error) {
		if s.AtTerminal() {
			return readForTerminal(s, c, page, o)
		}
		if wantsAll {
			return readForSpreadsheet(s, c, page, end, o)
		}
		return c.SearchAudit(s.Ctx(), page, o...)
	}
	answer, err := s.QueryFunc(read).Send()
	if err != nil || end == 0 || wantsAll {
		return answer, err
	}

	dropEntriesFrom(&answer.Value, end)
	answer.Raw, err = json.Marshal(answer.Value) // the JSON output prints Raw
	return answer, err
}

// maxSpreadsheetEntries bounds the memory that a spreadsheet of audit entries takes.
var maxSpreadsheetEntries = 1_000_000

// readForSpreadsheet reads all matching entries before the entry end, unless that is 0, and none that come meanwhile.
func readForSpreadsheet(
	s *command.Session, c *client.Client, page client.AuditPage, end uint64, options []client.ReadOption,
) (*client.Answer[apiv1.AuditList], error) {
	end = min(cmp.Or(end, math.MaxUint64), cmp.Or(page.Before, math.MaxUint64))
	page.After, page.Before, page.Limit = cmp.Or(page.After, new(uint64)), 0, remote.MaxListLimit
	var all apiv1.AuditList
	for {
		answer, err := c.Audit(s.Ctx(), page, options...)
		if err != nil {
			return nil, err
		}

		list := &answer.Value
		end = min(end, list.Last+1)
		dropEntriesFrom(list, end)
		all.Rows = append(all.Rows, list.Rows...)
		all.Missing = append(all.Missing, list.Missing...)
		if len(all.Rows) > maxSpreadsheetEntries {
			return nil, command.Failf(command.ExitUsage,
				"Choose a shorter period with --from and --to, or use `licet audit export`.",
				"more than %d entries match, which is the limit for a spreadsheet", maxSpreadsheetEntries)
		}
		if list.Next <= *page.After {
			list.Rows, list.Missing, list.Previous = all.Rows, all.Missing, 0
			return answer, nil
		}
		page.After, page.From = &list.Next, time.Time{}
	}
}

// dropEntriesFrom makes a list end before the entry end.
func dropEntriesFrom(list *apiv1.AuditList, end uint64) {
	list.Rows = slices.DeleteFunc(list.Rows, func(row apiv1.AuditRow) bool { return row.Seq >= end })
	list.Missing = slices.DeleteFunc(list.Missing, func(gap apiv1.AuditRange) bool { return gap.From >= end })
	if list.Next+1 >= end {
		list.Next = 0
	}
}

// firstEntryAfterPeriod returns the number of the first entry that --to leaves out, or 0 if there is none.
func firstEntryAfterPeriod(s *command.Session) (uint64, error) {
	to, err := s.EndTime("to")
	if err != nil || to.IsZero() {
		return 0, err
	}
	later, err := s.Query1((*client.Client).SearchAudit, client.AuditPage{From: to, Limit: 1}).Send()
	if err != nil || len(later.Value.Rows) == 0 {
		return 0, err
	}
	return later.Value.Rows[0].Seq, nil
}

func describeMissingEntries(a *client.Answer[apiv1.AuditList]) (notes []string) {
	for _, m := range a.Value.Missing {
		notes = append(notes, fmt.Sprintf("node %s does not have entries %d to %d; "+
			"another node may have them, unless they were deleted because of their age", a.Node, m.From, m.To))
	}
	return notes
}

// printAuditNotes says where the entries came from, and how to see more.
func printAuditNotes(s *command.Session, answer *client.Answer[apiv1.AuditList], page client.AuditPage) {
	if len(answer.Value.Rows) == 0 && (page.Kind != "" || page.Outcome != "") {
		s.Note("no entry matches; `licet audit list -o wide` shows how kinds and outcomes are spelled")
	}
	if len(answer.Value.Rows) > 0 && answer.Value.Rows[0].Source == apiv1.AuditSourceFile {
		// Oldest is the first entry that the cluster still keeps in its state.
		s.Note("entries before %d come from the files of node %s", answer.Value.Oldest, answer.Node)
	}
	forward := s.IsSet("after") || s.IsSet("from")
	if answer.Value.Previous > 0 && !forward {
		s.Note("--before %d shows older entries", answer.Value.Previous)
	}
	if answer.Value.Next > 0 && forward {
		s.Note("--after %d shows newer entries", answer.Value.Next)
	}
}

// ShowAuditList shows audit entries as a table.
func ShowAuditList(p *command.Page, list apiv1.AuditList) {
	if p.AtTerminal() {
		showSentences(p, list.Rows)
		return
	}
	if p.Short {
		showShortAudit(p, list)
		return
	}
	header := []string{"ROW|ENTRY", "TIME", "ACTOR", "KIND", "SUBJECT", "OUTCOME", "TOKEN", "WHAT HAPPENED"}
	var rows [][]any
	for _, row := range list.Rows {
		rows = append(rows, []any{
			row.Seq,
			row.Time,
			noun.Actor(row),
			row.Kind,
			string(row.Subject),
			row.Outcome,
			noun.ActorToken(row),
			noun.SummariseEntry(row, humanize.FormatTime),
		})
	}
	for _, optional := range []string{"TOKEN", "WHAT HAPPENED"} {
		column := slices.Index(header, optional)
		if !p.Spreadsheet && !slices.ContainsFunc(rows, func(row []any) bool { return row[column] != "" }) {
			header[column] = "" // hides the column
		}
	}
	p.Table(header, rows)
}

// showShortAudit prints the narrow table of -o short. An entry's subject appears only if it has no summary.
func showShortAudit(p *command.Page, list apiv1.AuditList) {
	var rows [][]any
	for _, row := range list.Rows {
		summary := humanize.JoinNonEmpty(": ", noun.ChangedObject(row),
			cmp.Or(noun.SummariseEntry(row, humanize.FormatTime), string(row.Subject)))
		rows = append(rows, []any{
			row.Seq, row.Time,
			noun.Actor(row), row.Kind, row.Outcome, summary,
		})
	}
	p.Table([]string{"ENTRY", "TIME", "ACTOR", "KIND", "OUTCOME", "WHAT HAPPENED"}, rows)
}

func auditShow(s *command.Session) error {
	read := func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.AuditRow], error) {
		id := s.Args[0]
		if seq, err := humanize.ParseUint(id, 1, humanize.MaxSafeInteger); err == nil {
			return c.AuditRow(s.Ctx(), seq, o...)
		}
		if err := client.CheckRequestID(id); err != nil {
			return nil, s.Usagef("SEQ|REQUEST-ID: this is neither an entry number nor a request id: %v", err)
		}
		newest, err := c.SearchAudit(s.Ctx(), client.AuditPage{RequestID: id, Limit: 1}, o...)
		if err != nil {
			return nil, err
		}
		if len(newest.Value.Rows) == 0 {
			reasons := []string{fmt.Sprintf("node %s has no audit entry with request id %s", newest.Node, id)}
			reasons = append(reasons, describeMissingEntries(newest)...)
			return nil, command.Failf(command.ExitNotFound,
				"Try the other nodes, because each keeps its own files of older entries.",
				"%s", strings.Join(reasons, "; "))
		}
		return c.AuditRow(s.Ctx(), newest.Value.Rows[0].Seq, o...)
	}
	return s.QueryFunc(read).Print(showAuditEntry)
}

func showAuditEntry(p *command.Page, entry apiv1.AuditRow) {
	if p.AtTerminal() {
		p.SafeLine("%s\n", string(sentenceOf(entry)))
	}
	p.Fields(
		"row|entry", entry.Seq,
		"time", entry.Time,
		"index", entry.Index,
		"actor", noun.Actor(entry),
		"token", noun.ActorToken(entry),
		"request id", entry.RequestID,
		"kind", noun.Words(entry.Kind),
		"subject|subject|", string(entry.Subject),
		"outcome", noun.Words(entry.Outcome),
		"repeats", noun.RepeatedDenials(entry),
		"chain|chain hash", entry.Chain,
		"source", string(entry.Source),
	)
	if entry.Detail == "" { // only a denial has one
		showEntryEffects(p, entry)
		return
	}
	p.SafeLine("\n%s", entry.Detail)
	for _, name := range slices.Sorted(maps.Keys(entry.Facts)) {
		p.SafeLine("  %s: %s", name, entry.Facts[name].String())
	}
	p.SafeLine("next: %s", entry.Next)
}

// showEntryEffects lists the fields and the seats that an entry has changed.
func showEntryEffects(p *command.Page, entry apiv1.AuditRow) {
	var changes, seats [][]any
	described := newNarrator().NewEntry(entry)
	for _, c := range entry.Changes {
		changes = append(changes, []any{c.Field, c.Before, c.After, noun.Prose(described.Describe(c))})
	}
	for _, seat := range entry.Seats {
		seats = append(seats, []any{
			noun.LeaseOrTicket(seat),
			seat.User,
			seat.Client,
			seat.Pool,
			seat.Product,
			seat.CostCentre,
			fmt.Sprintf("%+d", seat.Seats),
			noun.Prose(noun.SeatEvent(seat, humanize.FormatTime)),
		})
	}
	if len(changes) > 0 {
		p.Line("")
		p.Table([]string{"CHANGED|FIELD|", "BEFORE|BEFORE|", "AFTER|AFTER|", "||CHANGES"}, changes)
	}
	if len(seats) > 0 {
		p.Line("")
		p.Table([]string{
			"SEAT", "USER", "CLIENT|HOST?", "POOL", "PRODUCT?", "COST CENTRE?", "IN USE?", "WHAT HAPPENED!",
		}, seats)
	}
	if omitted := entry.SeatsOmitted + entry.ChangesOmitted; omitted > 0 {
		p.Line("\n%s did not fit into the audit entry.", humanize.Plural(omitted, "more change"))
	}
}

// Events is `licet audit events`.
func Events() *cli.Command {
	return command.Verb{
		Name:  "events",
		Usage: "show audit entries as they happen",
		Run:   showEvents,
		Flags: []cli.Flag{
			command.StringFlag("pool", "only events of `POOL`"),
			command.StringFlag("user", "only events about the seats of `USER`"),
			command.StringFlag("ticket", "only ticket `N`"),
			command.StringFlag("actor", "only changes made by `ACTOR`"),
			command.StringFlag("kind", "only changes of `KIND`, such as create_instance"),
			command.StringFlag("outcome", "only changes with `OUTCOME`: ok, or a code such as pool_full"),
			command.StringFlag("since", "begin after event `N`, 0 for the first (default: now)"),
		},
		About: "Each event is an entry of `licet audit list`. You get every event once and in order, even if nodes fail.\n" +
			"Press Ctrl-C to stop.\n" +
			"With -o json, each line is one event; docs/reference/events.md explains the fields.",
	}.Command()
}

func showEvents(s *command.Session) error {
	filter := client.EventFilter{
		Pool:    s.String("pool"),
		User:    s.String("user"),
		Actor:   s.String("actor"),
		Kind:    s.String("kind"),
		Outcome: s.String("outcome"),
	}
	var ticketErr, sinceErr error
	filter.Ticket, ticketErr = s.IDFlag("ticket")
	filter.After, sinceErr = s.ParseIfSet("since", s.IndexFlag)
	if err := cmp.Or(s.CheckNotEmpty("pool", "user", "actor", "kind", "outcome"), ticketErr, sinceErr); err != nil {
		return err
	}
	c, err := s.Client()
	if err != nil {
		return err
	}
	for entry, err := range c.Events(s.Ctx(), filter) {
		if err != nil {
			return err
		}
		// The columns have fixed widths, because later events are not known yet.
		err = s.PrintValue(entry, func(p *command.Page) {
			if p.AtTerminal() {
				label := fmt.Sprintf("%-8d %s  ", entry.Seq, p.Clock(entry.Time))
				p.Labelled(label, "", string(sentenceOf(entry)))
				return
			}
			p.SafeLine("%-8d %s  %-18s %-12s %s",
				entry.Seq, humanize.FormatTime(entry.Time), entry.Event, entry.Actor, summariseEvent(entry))
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// summariseEvent returns the reason for a denial, or else the request and the number of what was granted.
// If there was no request, or the audit trail doesn't keep it, the summary is the result.
func summariseEvent(entry apiv1.AuditRow) string {
	var result struct {
		Lease  struct{ ID string } `json:"lease"`
		Ticket struct{ ID string } `json:"ticket"`
	}
	if entry.Event == "checkout_granted" || entry.Event == "checkout_queued" {
		// If a later version's result can't be decoded, the summary has only the request.
		_ = json.Unmarshal(entry.Result, &result)
	}
	// Detail is the reason for a denial, and Subject is the request as JSON.
	switch {
	case entry.Detail != "":
		return entry.Detail
	case result.Lease.ID != "":
		return "lease " + result.Lease.ID + " " + string(entry.Subject)
	case result.Ticket.ID != "":
		return "ticket " + result.Ticket.ID + " " + string(entry.Subject)
	case len(entry.Subject) <= len("{}"):
		return string(entry.Result)
	}
	return string(entry.Subject)
}
