package contracts

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"unicode"

	"github.com/licet/licet/accounts"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/names"
	"github.com/licet/licet/sheet"
)

const (
	// maxAccountFile bounds a file of accounts: as many as a sync may have, with long names.
	maxAccountFile = 32 << 20
	// maxWholeFile is up to where a file goes in one request; longer ones are staged.
	maxWholeFile = 128 << 10
	// maxShownRows is how many refused rows a person is shown.
	maxShownRows = 20
	// maxRows is how many an error in JSON names, as those of nodes do.
	maxRows = 1000
)

// readAccounts reads a file of accounts, or says by line what is wrong with it.
func readAccounts(s *command.Session) ([]accounts.Account, error) {
	file, err := s.ReadFile("FILE", s.Args[1], maxAccountFile)
	if err != nil {
		return nil, err
	}
	list, err := accounts.ReadAny(file)
	if err != nil {
		return nil, malformedFile(s.Args[1], err)
	}
	if list.Assumed != "" {
		s.Note("%s: %s", s.Args[1], list.Assumed)
	}
	for i := range list.Accounts {
		list.Accounts[i].Name = names.Person(list.Accounts[i].Name)
	}
	return list.Accounts, nil
}

// malformedFile is what a node would say of such a file, with the file's name.
func malformedFile(name string, err error) error {
	if name == "-" {
		name = "the input"
	}
	e := &client.Error{
		Code: apiv1.CodeBadRequest, Status: http.StatusBadRequest, Detail: fmt.Sprintf("%s: %v", name, err),
		Next: "Correct the file. docs/directories.md has what lists may look like.",
	}
	var faults accounts.Faults
	if errors.As(err, &faults) {
		for _, x := range faults[:min(len(faults), maxRows)] {
			if x.Line > 0 {
				e.Rows = append(e.Rows, apiv1.RejectedRow{Line: uint32(x.Line), Code: apiv1.CodeInvalid}) //nolint:gosec // G115: a length or a place in what is bounded far below 2^32
			}
		}
	}
	return e
}

// stagedOf is a list as it is staged.
func stagedOf(list []accounts.Account) []apiv1.StagedAccount {
	out := make([]apiv1.StagedAccount, len(list))
	for i, a := range list {
		out[i] = apiv1.StagedAccount{Name: a.Name, Area: a.Area, ExternalID: a.ExternalID, Line: uint32(a.Line)} //nolint:gosec // G115: a length or a place in what is bounded far below 2^32
		if a.Blocked {
			blocked := apiv1.AccountStateBlocked
			out[i].State = &blocked
		}
	}
	return out
}

// listedOf is a list as a sync takes it.
func listedOf(list []apiv1.StagedAccount) []apiv1.ListedAccount {
	out := make([]apiv1.ListedAccount, len(list))
	for i, a := range list {
		out[i] = apiv1.ListedAccount{Name: a.Name, Area: a.Area, ExternalID: a.ExternalID}
	}
	return out
}

// withRows adds to a refusal which rows of the list it is about.
func withRows(err error, list []accounts.Account) error {
	var e *client.Error
	if !errors.As(err, &e) || len(e.Rows) == 0 {
		return err
	}
	told := *e
	lines := []string{e.Detail}
	for _, row := range e.Rows[:min(len(e.Rows), maxShownRows)] {
		lines = append(lines, fmt.Sprintf("line %d: %s", row.Line, wrongWith(row, list)))
	}
	if more := len(e.Rows) - maxShownRows; more > 0 {
		lines = append(lines, fmt.Sprintf("and %d more; -o json has them", more))
	}
	told.Detail = strings.Join(lines, "\n")
	return &told
}

// wrongWith says why an account of the list can't be created.
func wrongWith(row apiv1.RejectedRow, list []accounts.Account) string {
	i := slices.IndexFunc(list, func(a accounts.Account) bool { return a.Line == int(row.Line) })
	if i < 0 {
		return string(row.Code)
	}
	a := list[i]
	switch row.Code {
	case apiv1.CodeAreaNotFound:
		return fmt.Sprintf("%s: the instance has no area %s", a.Name, a.Area)
	case apiv1.CodeAccountExists:
		return a.Name + " has an account already"
	case apiv1.CodeAccountTwice:
		return a.Name + " stands further up in the list, too"
	case apiv1.CodeSeatLimitReached:
		return fmt.Sprintf("%s: no seat is free in area %s", a.Name, a.Area)
	}
	return fmt.Sprintf("%s: %s", a.Name, row.Code)
}

// exported is an export of accounts as a file for people: a workbook if it is called like one. In CSV, a mark has Excel see that
// accents are in UTF-8; without accents it is left out, as it is in the output and in the API's answer, which are for programs.
func exported(file string, text []byte) ([]byte, error) {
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
