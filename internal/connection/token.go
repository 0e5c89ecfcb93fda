package connection

import (
	"encoding/binary"
	"encoding/hex"
	"hash/crc32"
	"strconv"
	"strings"
)

// TokenSecretBytes is the length of a token's secret, in bytes. The bytes are random, so a fast hash is
// enough: nobody can try 2^256 values.
const TokenSecretBytes = 32

const tokenPrefix = "licet_"

// TokenText formats a token as licet_ID_SECRET. SECRET is the secret in hex, followed by a CRC-32
// of all the text before it. The prefix and checksum let secret scanners recognise real tokens.
func TokenText(id uint64, secret []byte) string {
	const capacity = 112 // enough for the longest token
	text := append(make([]byte, 0, capacity), tokenPrefix...)
	text = strconv.AppendUint(text, id, 10)
	text = hex.AppendEncode(append(text, '_'), secret)
	sum := binary.BigEndian.AppendUint32(nil, crc32.ChecksumIEEE(text))
	return string(hex.AppendEncode(text, sum))
}

// ParseToken parses a token's text, and returns false if it is malformed. It accepts only the exact
// form that TokenText returns.
func ParseToken(text string) (id uint64, secret []byte, ok bool) {
	number, secretHex, _ := strings.Cut(strings.TrimPrefix(text, tokenPrefix), "_")
	// Parse errors can be ignored, because a malformed token fails the comparison with TokenText below.
	id, _ = strconv.ParseUint(number, 10, 64)
	secret, _ = hex.DecodeString(secretHex)
	if id == 0 || len(secret) != TokenSecretBytes+crc32.Size || TokenText(id, secret[:TokenSecretBytes]) != text {
		return 0, nil, false
	}
	return id, secret[:TokenSecretBytes], true
}
