package connection

import (
	"regexp"
	"strings"
	"sync"
	"unicode"
)

var (
	// keyShape matches a token, or a license key with its hyphens, even with a typing error.
	keyShape = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(tokenPrefix + `\d+_[0-9a-f]{64,}|(?:[[:alnum:]]{5,7}\p{Pd}){7}[[:alnum:]]{5,7}`)
	})
	// looseKey matches as many letters and digits as a license key has, however they are grouped.
	looseKey = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^(?:[[:alnum:]][\p{Pd}\p{Z}\p{Cf}\s.>]*){47}[[:alnum:]]`)
	})
)

// FindKey returns the first license key or token in a text, such as a sentence from an e-mail, or else "". It prefers
// a correct license key to one with a typing error.
func FindKey(text string) string {
	isInWord := false
	for i, r := range text {
		wasInWord := isInWord
		isInWord = unicode.IsLetter(r) || unicode.IsDigit(r)
		if wasInWord || !isInWord || len(text)-i < keyLength {
			continue
		}

		key := looseKey().FindString(text[i:])
		if _, err := ParseLicenseKey(key); err == nil {
			return key
		}
	}
	return keyShape().FindString(text)
}

// MaskKeys returns a text without its license keys and tokens.
func MaskKeys(text string) string {
	for key := FindKey(text); key != ""; key = FindKey(text) {
		text = strings.ReplaceAll(text, key, "[key removed]")
	}
	return text
}
