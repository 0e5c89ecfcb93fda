package main

import (
	"bytes"
	"encoding/csv"
	"strings"
	"unicode"

	"github.com/licet/licet/sheet"
)

// workbookEnd is how files are called that are written as workbooks of Excel. A CSV file opens there as it should in some
// languages only, since they differ in separators.
const workbookEnd = ".xlsx"

func isWorkbook(file string) bool { return strings.HasSuffix(strings.ToLower(file), workbookEnd) }

// exported is an export of accounts as a file for people: a workbook if it is called like one. In CSV, a mark has Excel see that
// accents are in UTF-8; without accents it is left out, as it is in the output and in the API's answer, which are for programs.
func exported(file string, text []byte) ([]byte, error) {
	if isWorkbook(file) {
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
