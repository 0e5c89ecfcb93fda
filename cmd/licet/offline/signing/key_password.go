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
	privateBlock   = "PRIVATE KEY"
	encryptedBlock = "ENCRYPTED PRIVATE KEY"
	// rounds is what OWASP recommends for PBKDF2 with SHA-256.
	rounds = 600_000
	// maxRounds limits the work that a crafted key file can cause.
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

// encryptedKey is the ASN.1 structure of a password-protected vendor key: PKCS #8 with PBES2 (RFC 8018), as OpenSSL
// writes it. licet supports only PBKDF2 with SHA-256, and AES-256-CBC.
type encryptedKey struct {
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
				ID asn1.ObjectIdentifier
				IV []byte
			}
		}
	}
	Ciphertext []byte
}

// isSupported reports whether the key uses the algorithms of encryptKey, with parameters that are safe to decrypt
// with.
func (k *encryptedKey) isSupported() bool {
	derivation := k.Scheme.Details.Derivation
	encryption := k.Scheme.Details.Cipher
	knownDerivation := derivation.ID.Equal(oidPBKDF2) && derivation.Details.Hash.Algorithm.Equal(oidSHA256)
	knownScheme := k.Scheme.ID.Equal(oidPBES2) && knownDerivation && encryption.ID.Equal(oidAES256)
	complete := len(encryption.IV) == aes.BlockSize && len(k.Ciphertext) > 0 && len(k.Ciphertext)%aes.BlockSize == 0
	return knownScheme && complete && derivation.Details.Rounds > 0 && derivation.Details.Rounds <= maxRounds
}

func (k *encryptedKey) deriveCipher(password string) (cipher.Block, error) {
	d := k.Scheme.Details.Derivation.Details
	secret, err := pbkdf2.Key(sha256.New, password, d.Salt, d.Rounds, aesBytes)
	if err != nil {
		return nil, err
	}
	return aes.NewCipher(secret)
}

// encryptKey protects a private key in PEM with a password.
func encryptKey(key []byte, password string) ([]byte, error) {
	block, _ := pem.Decode(key)
	var k encryptedKey
	k.Scheme.ID = oidPBES2
	derivation := &k.Scheme.Details.Derivation
	encryption := &k.Scheme.Details.Cipher
	derivation.ID = oidPBKDF2
	encryption.ID = oidAES256
	derivation.Details.Salt = make([]byte, saltBytes)
	encryption.IV = make([]byte, aes.BlockSize)
	_, _ = rand.Read(derivation.Details.Salt) // it never fails
	_, _ = rand.Read(encryption.IV)
	derivation.Details.Rounds = rounds
	derivation.Details.Hash = pkix.AlgorithmIdentifier{
		Algorithm:  oidSHA256,
		Parameters: asn1.NullRawValue,
	}
	aesCipher, err := k.deriveCipher(password)
	if err != nil {
		return nil, err
	}
	k.Ciphertext = withPKCS7Padding(block.Bytes) // it is encrypted in place
	cipher.NewCBCEncrypter(aesCipher, encryption.IV).CryptBlocks(k.Ciphertext, k.Ciphertext)
	text, err := asn1.Marshal(k)
	if err != nil {
		return nil, err
	}
	return pem.EncodeToMemory(&pem.Block{Type: encryptedBlock, Bytes: text}), nil
}

// withPKCS7Padding returns a copy of data that fills whole AES blocks. Each added byte has the padding's length as its
// value.
func withPKCS7Padding(data []byte) []byte {
	padded := append([]byte(nil), data...)
	length := aes.BlockSize - len(data)%aes.BlockSize
	for range length {
		padded = append(padded, byte(length))
	}
	return padded
}

var (
	errUnsupportedEncryption = errors.New("the key is encrypted in a format that licet doesn't support; " +
		"re-encrypt it with `openssl pkcs8 -topk8 -v2 aes-256-cbc`")
	errPassword = errors.New("the password is wrong")
)

// decryptKey decrypts a private key, and returns it as PEM.
func decryptKey(block *pem.Block, password string) ([]byte, error) {
	var k encryptedKey
	if rest, err := asn1.Unmarshal(block.Bytes, &k); err != nil || len(rest) > 0 || !k.isSupported() {
		return nil, errUnsupportedEncryption
	}
	aesCipher, err := k.deriveCipher(password)
	if err != nil {
		return nil, err
	}
	plaintext := k.Ciphertext // it is decrypted in place
	cipher.NewCBCDecrypter(aesCipher, k.Scheme.Details.Cipher.IV).CryptBlocks(plaintext, k.Ciphertext)
	// CBC has no authentication, so a wrong password shows only as invalid ASN.1 or padding.
	var key asn1.RawValue
	padding, err := asn1.Unmarshal(plaintext, &key) // the bytes after the key are the padding
	validPadding := len(padding) > 0 && len(padding) <= aes.BlockSize && int(padding[0]) == len(padding)
	if err != nil || !validPadding {
		return nil, errPassword
	}
	return pem.EncodeToMemory(&pem.Block{Type: privateBlock, Bytes: key.FullBytes}), nil
}

// decryptKeyFile returns the unencrypted PEM of a key file. It asks for the password if the file is encrypted.
func decryptKeyFile(s *command.Session, name string, text []byte) ([]byte, error) {
	block, _ := pem.Decode(text)
	if block == nil || block.Type != encryptedBlock {
		return text, nil
	}
	password, err := s.AskPassword("Password for " + name)
	if err != nil {
		return nil, err
	}
	key, err := decryptKey(block, password)
	if err != nil {
		return nil, s.Usagef("--key: %s: %v", name, err)
	}
	return key, nil
}
