// Package keyfile reads files with public keys as people save and send them.
package keyfile

import (
	"bytes"
	"crypto/ed25519"
	"encoding/pem"
	"errors"
	"fmt"

	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/input/text"
)

// Parse returns the PEM public keys in a text, which may be indented, quoted or saved in another
// encoding. Its errors never contain key material.
func Parse(content []byte) ([]ed25519.PublicKey, error) {
	var keys []ed25519.PublicKey
	normalised := text.PEM(content)
	if err := text.Check(normalised); err != nil {
		return nil, fmt.Errorf("public key: %w in PEM format", err)
	}
	blocks := bytes.Count(normalised, []byte("-----BEGIN "))
	for block, rest := pem.Decode(normalised); block != nil; block, rest = pem.Decode(rest) {
		key, err := signed.ParsePublicKey(pem.EncodeToMemory(block))
		if err != nil {
			return nil, fmt.Errorf("public key: %w", err)
		}
		keys = append(keys, key)
	}
	if len(keys) < blocks {
		return nil, fmt.Errorf("public key: found %d PEM blocks, but only %d can be read; "+
			"ask for the keys again, as a file", blocks, len(keys))
	}
	if len(keys) == 0 {
		return nil, errors.New("public key: no PEM block \"PUBLIC KEY\" found")
	}
	return keys, nil
}
