package person

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"

	"github.com/licet/licet/fsm/plain"
)

// Blocks store names as hashes, so that they still work after a name has been erased (rule R7).

// HashLen is the length of the hash of a login or a domain, in hex digits.
const HashLen = 20

// Digits hashes a text without allocating memory.
func Digits(text string) (digits [HashLen]byte) {
	sum := sha256.Sum256([]byte(text))
	hex.Encode(digits[:], sum[:HashLen/2])
	return digits
}

// Hash returns the hash of a name's login, followed by that of the domain if the name is an address. It ignores case.
func Hash(name string) string {
	login, domain, isAddress := strings.Cut(plain.Lower(name), "@")
	if !isAddress {
		return appendDigits("", login)
	}
	return appendDigits(appendDigits("", login), domain)
}

func appendDigits(hash, text string) string {
	digits := Digits(text)
	return hash + string(digits[:])
}

// LoginHash is Login for a Hash.
func LoginHash(hash string) string { return hash[:min(len(hash), HashLen)] }

// AddressHash is Address for a Hash.
func (d Domain) AddressHash(hash string) string {
	if d == "" || len(hash) > HashLen {
		return hash
	}
	return appendDigits(hash, string(d))
}

// HashesMatch is Matches for two hashes, without a login domain.
func HashesMatch(a, b string) bool { return a == b || a == LoginHash(b) || b == LoginHash(a) }
