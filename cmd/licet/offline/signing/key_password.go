package signing

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/pem"
	"errors"

	"github.com/licet/licet/cmd/licet/command"
)

const (
	privateBlock = "PRIVATE KEY"
	lockedBlock  = "ENCRYPTED PRIVATE KEY"
	// rounds is what OWASP recommends for PBKDF2 with SHA-256.
	rounds = 600_000
	// maxRounds bounds what a file can have licet compute.
	maxRounds = 20_000_000
	saltBytes = 16
	aesBytes  = 32
)

var (
	oidPBES2  = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 5, 13}
	oidPBKDF2 = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 5, 12}
	oidSHA256 = asn1.ObjectIdentifier{1, 2, 840, 113549, 2, 9}
	oidAES256 = asn1.ObjectIdentifier{2, 16, 840, 1, 101, 3, 4, 1, 42}
)

type lockedKey struct {
	Scheme struct {
		ID      asn1.ObjectIdentifier
		Details struct {
			Derivation struct {
				ID      asn1.ObjectIdentifier
				Details struct {
					Salt   []byte
					Rounds int
					Length int                      `asn1:"optional"`
					Hash   pkix.AlgorithmIdentifier `asn1:"optional"`
				}
			}
			Cipher struct {
				ID     asn1.ObjectIdentifier
				Vector []byte
			}
		}
	}
	Sealed []byte
}

// known reports whether the key is protected as lock does it, and complete.
func (k *lockedKey) known() bool {
	derivation := k.Scheme.Details.Derivation
	sealing := k.Scheme.Details.Cipher
	knownDerivation := derivation.ID.Equal(oidPBKDF2) && derivation.Details.Hash.Algorithm.Equal(oidSHA256)
	scheme := k.Scheme.ID.Equal(oidPBES2) && knownDerivation && sealing.ID.Equal(oidAES256)
	whole := len(sealing.Vector) == aes.BlockSize && len(k.Sealed) > 0 && len(k.Sealed)%aes.BlockSize == 0
	return scheme && whole && derivation.Details.Rounds > 0 && derivation.Details.Rounds <= maxRounds
}

func (k *lockedKey) cipher(password string) (cipher.Block, error) {
	d := k.Scheme.Details.Derivation.Details
	secret, err := pbkdf2.Key(sha256.New, password, d.Salt, d.Rounds, aesBytes)
	if err != nil {
		return nil, err
	}
	return aes.NewCipher(secret)
}

// lock protects a private key in PEM with a password.
func lock(key []byte, password string) ([]byte, error) {
	block, _ := pem.Decode(key)
	var k lockedKey
	k.Scheme.ID = oidPBES2
	derivation := &k.Scheme.Details.Derivation
	sealing := &k.Scheme.Details.Cipher
	derivation.ID, sealing.ID = oidPBKDF2, oidAES256
	derivation.Details.Salt = make([]byte, saltBytes)
	sealing.Vector = make([]byte, aes.BlockSize)
	_, _ = rand.Read(derivation.Details.Salt) // it never fails
	_, _ = rand.Read(sealing.Vector)
	derivation.Details.Rounds = rounds
	derivation.Details.Hash = pkix.AlgorithmIdentifier{
		Algorithm:  oidSHA256,
		Parameters: asn1.NullRawValue,
	}
	aesCipher, err := k.cipher(password)
	if err != nil {
		return nil, err
	}
	k.Sealed = append([]byte(nil), block.Bytes...)
	fill := aes.BlockSize - len(k.Sealed)%aes.BlockSize
	for range fill {
		k.Sealed = append(k.Sealed, byte(fill))
	}
	cipher.NewCBCEncrypter(aesCipher, sealing.Vector).CryptBlocks(k.Sealed, k.Sealed)
	text, err := asn1.Marshal(k)
	if err != nil {
		return nil, err
	}
	return pem.EncodeToMemory(&pem.Block{Type: lockedBlock, Bytes: text}), nil
}

var (
	errLocked = errors.New("the key is encrypted in a format that licet doesn't support; " +
		"re-encrypt it with `openssl pkcs8 -topk8 -v2 aes-256-cbc`")
	errPassword = errors.New("the password is wrong")
)

// unlock is the private key that a password protects.
func unlock(block *pem.Block, password string) ([]byte, error) {
	var k lockedKey
	if rest, err := asn1.Unmarshal(block.Bytes, &k); err != nil || len(rest) > 0 || !k.known() {
		return nil, errLocked
	}
	aesCipher, err := k.cipher(password)
	if err != nil {
		return nil, err
	}
	cipher.NewCBCDecrypter(aesCipher, k.Scheme.Details.Cipher.Vector).CryptBlocks(k.Sealed, k.Sealed)
	var key asn1.RawValue
	fill, err := asn1.Unmarshal(k.Sealed, &key)
	if err != nil || len(fill) == 0 || len(fill) > aes.BlockSize || int(fill[0]) != len(fill) {
		return nil, errPassword
	}
	return pem.EncodeToMemory(&pem.Block{Type: privateBlock, Bytes: key.FullBytes}), nil
}

// unlockKey is the text of a key file, without its password if it has one.
func unlockKey(s *command.Session, name string, text []byte) ([]byte, error) {
	block, _ := pem.Decode(text)
	if block == nil || block.Type != lockedBlock {
		return text, nil
	}
	password, err := s.AskPassword("Password for " + name)
	if err != nil {
		return nil, err
	}
	key, err := unlock(block, password)
	if err != nil {
		return nil, s.Usagef("--key: %s: %v", name, err)
	}
	return key, nil
}
