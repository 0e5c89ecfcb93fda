package command

import "strings"

// workbookExtension marks output files that are written as Excel workbooks. CSV is not enough, because the separator
// that Excel expects depends on the user's locale.
const workbookExtension = ".xlsx"

// IsWorkbook reports whether a file name ends in .xlsx.
func IsWorkbook(file string) bool { return strings.HasSuffix(strings.ToLower(file), workbookExtension) }
