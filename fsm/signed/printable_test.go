package signed

import (
	"testing"
	"unicode"
)

// D1: the table gives the answers of the released builds, whichever Unicode this Go has.
func TestPrintableIsUnicode15(t *testing.T) {
	count := 0
	for r := range unicode.MaxRune + 1 {
		if printable(r) {
			count++
		}
		if printable(r) && !unicode.IsPrint(r) { // later versions of Unicode only add characters
			t.Fatalf("%U counts as printable", r)
		}
	}
	if count != 148_998 {
		t.Errorf("%d characters are printable", count)
	}
	// U+1F6DC came with Unicode 15.0, and U+2FFC with 15.1.
	for local, valid := range map[string]bool{"zoë": true, "\U0001F6DC": true, "\u2ffc": false, "a b": false, "a\u00a0b": false} {
		if err := CheckEmail("email", local+"@example.com"); (err == nil) != valid {
			t.Errorf("CheckEmail with the local part %+q = %v, want valid: %t", local, err, valid)
		}
	}
}
