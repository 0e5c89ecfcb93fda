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
	"fmt"
	"os"

	"golang.org/x/term"

	"github.com/licet/licet/cmd/licet/command"
)

const (
	passwordVariable = "LICET_KEY_PASSWORD" //nolint:gosec // G101: it is where the password is, not the password.
	privateBlock     = "PRIVATE KEY"
	lockedBlock      = "ENCRYPTED PRIVATE KEY"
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
	derivation, sealing := k.Scheme.Details.Derivation, k.Scheme.Details.Cipher
	scheme := k.Scheme.ID.Equal(oidPBES2) && derivation.ID.Equal(oidPBKDF2) && derivation.Details.Hash.Algorithm.Equal(oidSHA256) && sealing.ID.Equal(oidAES256)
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
	derivation, sealing := &k.Scheme.Details.Derivation, &k.Scheme.Details.Cipher
	derivation.ID, sealing.ID = oidPBKDF2, oidAES256
	derivation.Details.Salt, sealing.Vector = make([]byte, saltBytes), make([]byte, aes.BlockSize)
	_, _ = rand.Read(derivation.Details.Salt) // it never fails
	_, _ = rand.Read(sealing.Vector)
	derivation.Details.Rounds, derivation.Details.Hash = rounds, pkix.AlgorithmIdentifier{Algorithm: oidSHA256, Parameters: asn1.NullRawValue}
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
	errLocked   = errors.New("it is protected in a way that licet does not know: `openssl pkcs8 -topk8 -v2 aes-256-cbc` writes it anew")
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
	password, err := askPassword(s, "Password of "+name)
	if err != nil {
		return nil, err
	}
	key, err := unlock(block, password)
	if err != nil {
		return nil, s.Usagef("--key: %s: %v", name, err)
	}
	return key, nil
}

// newPassword is a password for a new key, typed twice.
func newPassword(s *command.Session) (string, error) {
	password, err := askPassword(s, "New password")
	if err != nil || s.Getenv(passwordVariable) != "" {
		return password, err
	}
	if again, err := askPassword(s, "The same again"); err != nil || again != password {
		return "", errors.Join(err, s.Usagef("the two passwords differ"))
	}
	return password, nil
}

// askPassword is the one in the environment, or what somebody types.
func askPassword(s *command.Session, what string) (string, error) {
	if given := s.Getenv(passwordVariable); given != "" {
		return given, nil
	}
	keys, ok := s.In.(*os.File)
	if !ok || !term.IsTerminal(int(keys.Fd())) {
		return "", command.Usagef("Run the command in a terminal, or put the password into "+passwordVariable+".", "%s: a password is needed, and nobody can type it here", s.Name())
	}
	before, err := term.GetState(int(keys.Fd()))
	if err != nil {
		return "", err
	}
	fmt.Fprintf(s.Err, "%s: ", what)
	typed := make(chan string, 1)
	go func() {
		text, _ := term.ReadPassword(int(keys.Fd())) // Without an answer it is empty.
		typed <- string(text)
	}()
	var password string
	select {
	case password = <-typed:
	case <-s.Ctx().Done(): // Ctrl-C: the terminal shows again what is typed.
		_ = term.Restore(int(keys.Fd()), before)
		return "", command.Failf(command.ExitInternal, "", "%s: interrupted", s.Name())
	}
	fmt.Fprintln(s.Err)
	if password == "" {
		return "", s.Usagef("the password is empty")
	}
	return password, nil
}
