package accountlist

import (
	"strings"
)

// unreadableCell stands for a cell whose displayed text licet can't work out. That is an error only in a column
// that licet uses, which is not known yet. So the stored value and the reason are packed into the cell's string, each
// after an unreadableMark. storedValue and unreadableReason unpack them.
func unreadableCell(stored, reason string) string {
	return unreadableMark + stored + unreadableMark + reason
}

// unreadableMark is invalid UTF-8, so it can't occur in a file's text.
const unreadableMark = "\xff"

func isUnreadable(cell string) bool { return strings.HasPrefix(cell, unreadableMark) }

func unreadableReason(cell string) string {
	secondMark := strings.LastIndex(cell, unreadableMark)
	return cell[secondMark+len(unreadableMark):]
}

// storedValue returns the raw value of an unreadable cell, and any other cell unchanged.
func storedValue(cell string) string {
	if !isUnreadable(cell) {
		return cell
	}
	return cell[len(unreadableMark):strings.LastIndex(cell, unreadableMark)]
}
