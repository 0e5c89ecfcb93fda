package api

import (
	"bufio"
	"errors"
	"fmt"
	"io"

	"github.com/licet/licet/accounts"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/names"
	"github.com/licet/licet/text"
)

// maxRows is how many refused rows a problem names.
const maxRows = 1000

// readAccounts reads a list as text, and reports all rows that are no accounts.
func readAccounts(file []byte) ([]*fsmpb.ListedAccount, error) {
	read, err := accounts.Read(file)
	if err != nil {
		return nil, malformedList(err)
	}
	list := make([]*fsmpb.ListedAccount, len(read.Accounts))
	for i, a := range read.Accounts {
		list[i] = &fsmpb.ListedAccount{Name: names.Person(a.Name), Area: a.Area, Blocked: a.Blocked, ExternalId: a.ExternalID, Line: uint32(a.Line)} //nolint:gosec // G115: a length or a place in what is bounded far below 2^32
	}
	return list, nil
}

// malformedList is the problem that names what is wrong with a list, by line.
func malformedList(err error) error {
	var wrong accounts.Faults
	if !errors.As(err, &wrong) {
		return err
	}
	faults := make([]fault, len(wrong))
	var rows []apiv1.RejectedRow
	for i, x := range wrong {
		faults[i] = fault{"body", x.String()}
		if x.Line == 0 {
			continue
		}
		faults[i].field = fmt.Sprint("line ", x.Line)
		if len(rows) < maxRows {
			rows = append(rows, apiv1.RejectedRow{Line: uint32(x.Line), Code: apiv1.CodeInvalid}) //nolint:gosec // G115: a length or a place in what is bounded far below 2^32
		}
	}
	err = malformed(faults)
	var p *problem
	if errors.As(err, &p) {
		p.rows = rows
	}
	return err
}

// rejectedRows are the rows that a refused import names.
func rejectedRows(o *fsmpb.Outcome) []apiv1.RejectedRow {
	var rows []apiv1.RejectedRow
	for _, r := range o.GetImported().GetRejected() {
		rows = append(rows, apiv1.RejectedRow{Line: r.Line, Code: apiv1.Code(r.Code)})
	}
	return rows
}

// exportAccounts writes one state of the instance, page by page, so that it takes no memory.
func (s *service) exportAccounts(c *call) (*answer, error) {
	n, err := serial(c)
	if err != nil {
		return nil, err
	}
	v, err := s.view(c)
	if err != nil {
		return nil, err
	}
	if _, refused := v.Accounts(n, "", 1); refused != nil {
		return nil, refusal(refused)
	}
	s.noteAccess(c, fsm.AccessAccounts, fmt.Sprint("instance ", n))
	return ok(stream{"text/csv; charset=utf-8", func(w io.Writer) error { return writeAccounts(s.Node.Pacer().Writer(w), v, n) }}), nil
}

func writeAccounts(w io.Writer, v *fsm.View, serial uint64) error {
	out := bufio.NewWriter(w) // it keeps an error for its end
	_, _ = out.WriteString(text.Row(accounts.Columns) + "\r\n")
	for after := ""; ; {
		page, _ := v.Accounts(serial, after, maxLimit)
		for _, a := range page {
			row := accounts.Account{Name: a.Name, Area: a.Area, Blocked: !a.Active()}
			_, _ = out.WriteString(text.Row(row.Record()) + "\r\n")
		}
		if len(page) < maxLimit {
			return out.Flush()
		}
		after = page[len(page)-1].Name
	}
}
