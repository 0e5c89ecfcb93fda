package trail

import (
	"strings"
	"unicode/utf8"

	"github.com/licet/licet/fsm/plain"
)

// This file erases people's names from free text, such as an administrator's note. The Eraser has only hashes of the
// names, so it can't search for them. Instead, it looks up every run of words in the text.

// EraseProse replaces each forgotten name in free text with an asterisk, where the name is a whole word. A longer
// placeholder could push the text over its length limit.
func (e *Eraser) EraseProse(text string, at *Location) string {
	for from := 0; from < len(text); from++ {
		if !wordStartsAt(text, from) {
			continue
		}
		// Try the longest candidate first, because a name can have several words.
		for to := min(len(text), from+plain.MaxLine); to > from; to-- {
			if wordEndsAt(text, to) && e.isForgottenText(text[from:to], at) {
				text = text[:from] + "*" + text[to:]
				break
			}
		}
	}
	return text
}

// wordSeparators are the characters that can stand on either side of a name in free text.
const wordSeparators = " ,;:!?()<>[]{}\"'`/=*#|&«»“”„‘’\u00a0\u202f"

// wordStartsAt reports whether a name can start at byte i. That includes a mention such as @ann.
func wordStartsAt(text string, i int) bool {
	before, _ := utf8.DecodeLastRuneInString(text[:i])
	return i == 0 || before == '@' || strings.ContainsRune(wordSeparators, before)
}

// wordEndsAt reports whether a name can end before byte i. A full stop ends a name in "ask ann.", but not in "ann.lee".
func wordEndsAt(text string, i int) bool {
	after, size := utf8.DecodeRuneInString(strings.TrimLeft(text[i:], "."))
	atEnd := size == 0
	return atEnd || strings.ContainsRune(wordSeparators, after)
}
