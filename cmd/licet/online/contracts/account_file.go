package contracts

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"unicode"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/sheet"
	"github.com/licet/licet/internal/input/accountlist"
	"github.com/licet/licet/internal/input/names"
)

// This file handles the user lists of `licet account`: it reads them from CSV or Excel files, converts them for the
// API, explains rejected rows, and formats exports. An account is a named user of an instance, which a serial number
// identifies.

const (
	// maxUnstagedBytes is the size of the largest list that is sent in one request. A longer list is staged: it is
	// uploaded in parts, and then applied at once.
	maxUnstagedBytes = 128 << 10
	// maxShownRows limits the rejected rows in an error message.
	maxShownRows = 20
)

// columnFlags returns the flags that select the sheet and the columns of a user list.
func columnFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{
			Name:  "name-column",
			Usage: "`COLUMN` of FILE with the user names: its heading, or its number starting at 1",
		},
		&cli.StringFlag{Name: "id-column", Usage: "`COLUMN` of FILE with permanent user ids, or \"none\""},
		&cli.StringFlag{
			Name: "state-column",
			Usage: "`COLUMN[=VALUES]` of FILE with each user's state, or \"none\"; " +
				"VALUES is a comma-separated list of the values that mean active",
		},
		&cli.StringFlag{Name: "sheet", Usage: "`SHEET` of the workbook that contains the list"},
	}
}

// readAccounts reads the user list in FILE. An error names the invalid lines. If area is not empty, all users are
// assigned to it.
func readAccounts(s *command.Session, serial uint64, area string) (*accountlist.List, error) {
	if s.IsSet("area") {
		if err := signed.CheckName("--area", area); err != nil {
			return nil, s.Usagef("%v", err)
		}
	}
	fileName := s.Args[1]
	content, err := s.ReadFile("FILE", fileName, accountlist.MaxFile)
	if err != nil {
		return nil, err
	}
	list, err := accountlist.ReadAny(content, accountlist.Options{
		Area:        area,
		NameColumn:  s.String("name-column"),
		IDColumn:    s.String("id-column"),
		StateColumn: s.String("state-column"),
		Sheet:       s.String("sheet"),
		ListAreas:   func() ([]string, error) { return readInstanceAreas(s, serial) },
		DisplayName: accountlist.Option.Flag,
	})
	var faults accountlist.Faults
	if errors.As(err, &faults) {
		return nil, malformedFileError(fileName, faults)
	} else if err != nil {
		return nil, err
	}
	s.Note("%s: %s", displayFileName(fileName), list.ColumnSummary) // says which columns were read
	for _, note := range list.Notes {
		s.Note("%s: %s", displayFileName(fileName), note)
	}
	for i := range list.Accounts {
		list.Accounts[i].Name = names.Person(list.Accounts[i].Name) // normalises the name
	}
	return list, nil
}

func readInstanceAreas(s *command.Session, serial uint64) ([]string, error) {
	c, err := s.Client()
	if err != nil {
		return nil, err
	}
	defer c.Close()
	a, err := c.InstanceTotals(s.Ctx(), serial)
	if err != nil {
		return nil, err
	}
	return slices.Sorted(maps.Keys(a.Value.Areas)), nil
}

// withColumns adds the columns that were read, and any notes, to a JSON response. The node can't report them,
// because it receives the users and not the file.
func withColumns(answer []byte, list *accountlist.List) []byte {
	var fields map[string]json.RawMessage
	if list == nil || json.Unmarshal(answer, &fields) != nil || fields == nil {
		return answer
	}
	fields["columns"], _ = json.Marshal(list.ColumnSummary) // a string can't fail
	if len(list.Notes) > 0 {
		fields["note"], _ = json.Marshal(strings.Join(list.Notes, "; "))
	}
	encoded, _ := json.Marshal(fields) // every field is valid JSON
	return encoded
}

func displayFileName(file string) string {
	if file == "-" {
		return "the input"
	}
	return file
}

// malformedFileError reports the faults of a file in the same form as a node would, and adds the file's name.
func malformedFileError(name string, faults accountlist.Faults) error {
	e := &client.Error{
		Code: apiv1.CodeBadRequest, Status: http.StatusBadRequest,
		Detail: fmt.Sprintf("%s: %v", displayFileName(name), faults),
		Next: "Fix the file, or add the flag that the message names. " +
			"docs/reference/user-lists.md describes the supported formats.",
	}
	for _, x := range faults {
		if x.Line > 0 { // a fault of the whole file has no line
			e.Rows = append(e.Rows, apiv1.RejectedRow{
				Line: uint32(x.Line), //nolint:gosec // G115: the file's size limits line numbers
				Code: apiv1.CodeInvalid,
			})
		}
	}
	return e
}

// toStagedAccounts converts a file's users for an upload in parts.
func toStagedAccounts(list []accountlist.Account) []apiv1.StagedAccount {
	out := make([]apiv1.StagedAccount, len(list))
	for i, account := range list {
		out[i] = apiv1.StagedAccount{
			Name:       account.Name,
			Area:       account.Area,
			ExternalID: account.ExternalID,
			Line:       uint32(account.Line), //nolint:gosec // G115: the file's size limits line numbers
		}
		if account.Blocked {
			blocked := apiv1.AccountStateBlocked
			out[i].State = &blocked
		}
	}
	return out
}

// toListedAccounts converts users for a sync in a single request.
func toListedAccounts(list []apiv1.StagedAccount) []apiv1.ListedAccount {
	out := make([]apiv1.ListedAccount, len(list))
	for i, a := range list {
		out[i] = apiv1.ListedAccount{Name: a.Name, Area: a.Area, ExternalID: a.ExternalID}
	}
	return out
}

// withRejectedRows adds a line for each rejected row to the cluster's error.
func withRejectedRows(err error, list []accountlist.Account) error {
	var e *client.Error
	if !errors.As(err, &e) || len(e.Rows) == 0 {
		return err
	}
	detailed := *e
	lines := []string{e.Detail}
	for _, row := range e.Rows[:min(len(e.Rows), maxShownRows)] {
		lines = append(lines, fmt.Sprintf("line %d: %s", row.Line, explainRejectedRow(row, list)))
	}
	if more := len(e.Rows) - maxShownRows; more > 0 {
		lines = append(lines, fmt.Sprintf("and %d more; use -o json to see them all", more))
	}
	detailed.Detail = strings.Join(lines, "\n")
	return &detailed
}

// explainRejectedRow says why an account of the list can't be created.
func explainRejectedRow(row apiv1.RejectedRow, list []accountlist.Account) string {
	account, found := accountlist.FindByLine(list, int(row.Line))
	if !found {
		return string(row.Code)
	}
	byID := ""
	if account.ExternalID != "" {
		byID = ", by this name or by the permanent id " + account.ExternalID
	}
	switch row.Code {
	case apiv1.CodeAreaNotFound:
		return fmt.Sprintf("%s: the instance has no area %s", account.Name, account.Area)
	case apiv1.CodeAccountExists:
		return account.Name + " already exists" + byID
	case apiv1.CodeAccountTwice:
		return account.Name + " also appears earlier in the list" + byID
	case apiv1.CodeSeatLimitReached:
		return fmt.Sprintf("%s: no seat is free in area %s", account.Name, account.Area)
	}
	return fmt.Sprintf("%s: %s", account.Name, row.Code)
}

// formatExport prepares exported CSV for saving in a file that Excel can open. The result is a workbook if the file's
// name asks for one. Otherwise, non-ASCII text gets a byte-order mark, so that Excel reads it as UTF-8.
func formatExport(file string, text []byte) ([]byte, error) {
	if command.IsWorkbook(file) {
		rows, err := csv.NewReader(bytes.NewReader(text)).ReadAll()
		if err != nil {
			return nil, err
		}
		return sheet.Workbook(rows)
	}
	if bytes.ContainsFunc(text, func(r rune) bool { return r > unicode.MaxASCII }) {
		return append([]byte("\ufeff"), text...), nil
	}
	return text, nil
}
