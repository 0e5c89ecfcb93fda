package command

import "strings"

// workbookEnd is how files are called that are written as workbooks of Excel. A CSV file opens there as it should in some
// languages only, since they differ in separators.
const workbookEnd = ".xlsx"

// IsWorkbook reports whether a file is called like a workbook.
func IsWorkbook(file string) bool { return strings.HasSuffix(strings.ToLower(file), workbookEnd) }
