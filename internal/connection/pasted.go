package connection

import (
	"cmp"
	"regexp"
	"strings"
	"sync"
	"unicode"
)

var (
	// keyShape matches a token, a connection string, or a license key with its hyphens. The key may have a typing
	// error, or lack so few groups that one could guess them.
	keyShape = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(tokenPrefix + `\d+_[0-9a-f]{64,}|` + regexp.QuoteMeta(linePrefix) + `[\w.-]*\w|` +
			`(?:[[:alnum:]]{5,7}\p{Pd}){7}[[:alnum:]]{5,7}|(?:[[:alnum:]]{6}\p{Pd}){5,}[[:alnum:]]{1,6}`)
	})
	// looseKey matches as many letters and digits as a license key has, however they are grouped.
	looseKey = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^(?:[[:alnum:]][\p{Pd}\p{Z}\p{Cf}\s.>]*){47}[[:alnum:]]`)
	})
)

// FindKey returns the first license key, token or connection string in a text, such as a sentence from an e-mail, or
// else "". It prefers a correct license key to one with a typing error.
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

// FindCredential is ParseCredential for the first license key, token or connection string in a text.
func FindCredential(text string) (id uint64, secret []byte, ok bool) {
	key := cmp.Or(FindKey(text), text)
	if file, err := parseLine(key); err == nil {
		key = file.Token
	}
	return ParseCredential(key)
}

// MaskKeys returns a text without its license keys and tokens.
func MaskKeys(text string) string {
	for key := FindKey(text); key != ""; key = FindKey(text) {
		text = strings.ReplaceAll(text, key, "[key removed]")
	}
	return text
}
