package person

import (
	"crypto/sha256"
	"encoding/hex"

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
	n := NoDomain.Parse(plain.Lower(name))
	if !n.hasDomain {
		return appendDigits("", n.login)
	}
	return appendDigits(appendDigits("", n.login), n.domain)
}

func appendDigits(hash, text string) string {
	digits := Digits(text)
	return hash + string(digits[:])
}

// LoginHash is Login for a Hash.
func LoginHash(hash string) string { return hash[:min(len(hash), HashLen)] }

// ParseHash is Parse for a Hash. Compare the result only with other parsed hashes.
func (d Domain) ParseHash(hash string) Name {
	login := LoginHash(hash)
	domain := hash[len(login):]
	if domain == "" && d != "" {
		domain = appendDigits("", string(d))
	}
	return Name{login: login, domain: domain, hasDomain: domain != ""}
}
