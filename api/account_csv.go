package api

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/input/accountlist"
	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/input/text"
)

// This file reads and writes lists of named users (accounts) as CSV. The users belong to an instance, which is one
// installation of an application and is identified by its serial number.

// maxRejectedRows is the maximum number of rejected rows that an error response lists.
const maxRejectedRows = 1000

// maxColumnOptionBytes is the maximum length of a parameter that names a column and its values, in
// bytes.
const maxColumnOptionBytes = 1000

// readListOptions reads the query parameters that control how an account list is parsed.
func (s *service) readListOptions(c *call, serial uint64) (accountlist.Options, error) {
	readColumnOption := func(option accountlist.Option) string {
		return c.query.Text(string(option), checkColumnOptionLength)
	}
	options := accountlist.Options{
		Area:        c.query.Text(string(accountlist.OptionArea), signed.CheckName),
		NameColumn:  readColumnOption(accountlist.OptionName),
		IDColumn:    readColumnOption(accountlist.OptionID),
		StateColumn: readColumnOption(accountlist.OptionState),
		DisplayName: func(option accountlist.Option) string { return "the parameter " + string(option) },
		ListAreas:   func() ([]string, error) { return s.readInstanceAreaNames(c, serial) },
	}
	return options, c.query.Err()
}

func checkColumnOptionLength(field, value string) error {
	if value == "" || len(value) > maxColumnOptionBytes {
		return fmt.Errorf("%s: it has %d bytes, but must have 1 to %d", field, len(value), maxColumnOptionBytes)
	}
	return nil
}

// readInstanceAreaNames returns an instance's areas, which are its categories of users.
func (s *service) readInstanceAreaNames(c *call, serial uint64) (areas []string, err error) {
	v, _, err := s.Node.Read(c.ctx, ReadConsistency{})
	if err != nil {
		return nil, err
	}
	totals, refusal := v.InstanceTotals(serial)
	if refusal != nil {
		return nil, problems.FromRefusal(refusal)
	}
	for _, areaTotals := range totals {
		areas = append(areas, areaTotals.Area)
	}
	return areas, nil
}

// readAccounts parses an account list, and reports which columns it used. Its error lists the
// invalid rows.
func readAccounts(file []byte, options accountlist.Options) ([]*fsmpb.ListedAccount, apiv1.Imported, error) {
	parsed, err := accountlist.Read(file, options)
	if err != nil {
		return nil, apiv1.Imported{}, malformedListProblem(err)
	}
	list := make([]*fsmpb.ListedAccount, len(parsed.Accounts))
	for i, account := range parsed.Accounts {
		list[i] = &fsmpb.ListedAccount{
			Name:       names.Person(account.Name),
			Area:       account.Area,
			Blocked:    account.Blocked,
			ExternalId: account.ExternalID,
			Line:       uint32(account.Line), //nolint:gosec // G115: a body has far fewer than 2^32 lines
		}
	}
	return list, apiv1.Imported{Columns: parsed.ColumnSummary, Note: strings.Join(parsed.Notes, "; ")}, nil
}

// malformedListProblem turns the faults of an account list into an error response that lists the rejected rows. It
// returns any other error unchanged.
func malformedListProblem(err error) error {
	var listFaults accountlist.Faults
	if !errors.As(err, &listFaults) {
		return err
	}
	faults := make([]request.Fault, len(listFaults))
	var rows []apiv1.RejectedRow
	for i, fault := range listFaults {
		faults[i] = request.Fault{Field: "body", Message: fault.String()}
		if fault.Line == 0 {
			continue // the fault is about the whole file
		}
		faults[i].Field = fmt.Sprint("line ", fault.Line)
		if len(rows) < maxRejectedRows {
			line := uint32(fault.Line) //nolint:gosec // G115: a body has far fewer than 2^32 lines
			rows = append(rows, apiv1.RejectedRow{Line: line, Code: apiv1.CodeInvalid})
		}
	}
	err = request.Malformed(faults)
	var p *problems.Problem
	if errors.As(err, &p) {
		p.Rows = rows
	}
	return err
}

// rejectedRows returns the rows that caused an import to be refused.
func rejectedRows(outcome *fsmpb.Outcome) []apiv1.RejectedRow {
	var rows []apiv1.RejectedRow
	for _, r := range outcome.GetImported().GetRejected() {
		rows = append(rows, apiv1.RejectedRow{Line: r.Line, Code: apiv1.Code(r.Code)})
	}
	return rows
}

// exportAccounts streams an instance's accounts as CSV. It reads them from one view, a page at a
// time, to keep memory use low.
func (s *service) exportAccounts(c *call) (*response, error) {
	serial := c.pathNumber("serial")
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	// Check that the instance exists, because an error can't be sent once the stream has begun.
	if _, refusal := v.Accounts(serial, "", 1); refusal != nil {
		return nil, problems.FromRefusal(refusal)
	}
	s.recordAccess(c, trail.AccessAccounts, fmt.Sprint("instance ", serial))
	write := func(w io.Writer) error { return writeAccounts(s.Node.Pacer().Writer(w), v, serial) }
	return c.responseWithETag(v.AccountsRevision(serial), streamedBody{"text/csv; charset=utf-8", write}), nil
}

// writeAccounts writes all accounts of an instance as CSV, with a header line.
func writeAccounts(w io.Writer, v *fsm.View, serial uint64) error {
	out := bufio.NewWriter(w) // Flush returns any write error
	_, _ = out.WriteString(text.FormatCSVRow(accountlist.Columns) + "\r\n")
	for after := ""; ; {
		page, _ := v.Accounts(serial, after, request.MaxPageSize)
		for _, account := range page {
			row := accountlist.Account{Name: account.Name, Area: account.Area, Blocked: !account.Active()}
			_, _ = out.WriteString(text.FormatCSVRow(row.Record()) + "\r\n")
		}
		if len(page) < request.MaxPageSize {
			return out.Flush()
		}
		after = page[len(page)-1].Name
	}
}
