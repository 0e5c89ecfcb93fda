package accountlist

import (
	"bytes"
	"strings"
)

const xlsxType = "an Excel workbook (.xlsx)"

// fileTypes are the file types that people mistake for lists, recognised by their first bytes. ZIP archives are
// distinguished by the names of the files inside.
var fileTypes = []struct{ prefix, contains, description string }{
	{"PK\x03\x04", "xl/workbook.xml", xlsxType},
	{"PK\x03\x04", "xl/workbook.bin", "a binary Excel workbook (.xlsb)"},
	{"PK\x03\x04", "opendocument.spreadsheet", "a LibreOffice spreadsheet (.ods)"},
	{"PK\x03\x04", "Index/", "a Numbers spreadsheet (.numbers)"},
	{"PK\x03\x04", "", "a ZIP archive or a document other than an Excel workbook"},
	{"\xd0\xcf\x11\xe0", "", "an old (.xls) or password-protected Excel workbook"},
	{"%PDF", "", "a PDF"},
	{"<", "", "HTML or XML (whatever its extension)"},
}

// detectFileType describes the type of a file that is not a text list. It returns "" if the file may be a text list.
func detectFileType(file []byte) string {
	const sniffBytes = 64
	start := string(file[:min(len(file), sniffBytes)])
	start = strings.TrimSpace(strings.TrimPrefix(start, "\ufeff"))
	if first, _, _ := strings.Cut(start, " "); strings.HasPrefix(first, "<") && isAddress(first) {
		return "" // not XML, but an address such as <ann@acme.example>
	}
	for _, kind := range fileTypes {
		if strings.HasPrefix(start, kind.prefix) && bytes.Contains(file, []byte(kind.contains)) {
			return kind.description
		}
	}
	return ""
}

func isWorkbook(file []byte) bool { return detectFileType(file) == xlsxType }
