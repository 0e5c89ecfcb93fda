package accountlist

import (
	"bytes"
	"strings"
)

const workbook = "an Excel workbook (.xlsx)"

// kinds are the file types that people mistake for lists, recognised by their first bytes. ZIP archives are
// distinguished by the names of the files inside.
var kinds = []struct{ start, within, what string }{
	{"PK\x03\x04", "xl/workbook.xml", workbook},
	{"PK\x03\x04", "xl/workbook.bin", "a binary Excel workbook (.xlsb)"},
	{"PK\x03\x04", "opendocument.spreadsheet", "a LibreOffice spreadsheet (.ods)"},
	{"PK\x03\x04", "Index/", "a Numbers spreadsheet (.numbers)"},
	{"PK\x03\x04", "", "a ZIP archive or a document other than an Excel workbook"},
	{"\xd0\xcf\x11\xe0", "", "an old (.xls) or password-protected Excel workbook"},
	{"%PDF", "", "a PDF"},
	{"<", "", "HTML or XML (whatever its extension)"},
}

// kindOf says what a file is that is no text of rows; empty if it may be one.
func kindOf(file []byte) string {
	start := strings.TrimSpace(strings.TrimPrefix(string(file[:min(len(file), 64)]), "\ufeff"))
	if first, _, _ := strings.Cut(start, " "); strings.HasPrefix(first, "<") && isAddress(first) {
		return "" // a mail's recipient
	}
	for _, kind := range kinds {
		if strings.HasPrefix(start, kind.start) && bytes.Contains(file, []byte(kind.within)) {
			return kind.what
		}
	}
	return ""
}

func isWorkbook(file []byte) bool { return kindOf(file) == workbook }
