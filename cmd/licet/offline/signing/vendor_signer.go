package signing

import (
	"bytes"
	"cmp"
	"crypto"
	"crypto/aes"
	"crypto/cipher"
	"crypto/ed25519"
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/base64"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
)

// SignerFlags returns the flags that select the vendor's signing key, followed by more.
func SignerFlags(more ...cli.Flag) []cli.Flag {
	return append([]cli.Flag{
		command.StringFlag("key", "`FILE` with the vendor's private key; with --sign-with, the public key"),
		command.StringFlag("sign-with",
			"run `COMMAND` to sign, for a key in a hardware token or a key management service"),
	}, more...)
}

// signerHelp explains SignerFlags.
const signerHelp = "If the key has a password, licet prompts for it or reads it from " +
	command.PasswordVariable + ".\n" +
	"With --sign-with, COMMAND must read the text to sign from standard input, and print the\n" +
	"64-byte Ed25519 signature, either raw or in base64."

// LoadSigner returns the vendor's private key from --key or defaultFile, or a signer that runs --sign-with.
func LoadSigner(s *command.Session, defaultFile string) (crypto.Signer, error) {
	name := cmp.Or(s.String("key"), defaultFile)
	if name == "" {
		return nil, s.Usagef("--key is missing")
	}
	text, err := s.ReadPEM("--key", name)
	if err != nil {
		return nil, err
	}
	switch public, err := signed.ParsePublicKey(text); {
	case s.IsSet("sign-with") && err == nil:
		return commandSigner{s, s.String("sign-with"), public}, nil
	case s.IsSet("sign-with"):
		return nil, s.Usagef("--key: %s: %v; with --sign-with, --key must be the public key", name, err)
	case err == nil:
		return nil, s.Usagef("--key: %s is the public key; pass the private key (vendor.key), or add --sign-with", name)
	}
	if block, _ := pem.Decode(text); block != nil && block.Type == encryptedBlock {
		password, err := s.AskPassword("Password for " + name)
		if err != nil {
			return nil, err
		}
		if text, err = decryptKey(block, password); err != nil {
			return nil, s.Usagef("--key: %s: %v", name, err)
		}
	}
	key, err := signed.ParsePrivateKey(text)
	if err != nil {
		return nil, s.Usagef("--key: %s: %v", name, err)
	}
	return key, nil
}

// commandSigner signs by running an external command, so that licet never sees the private key.
type commandSigner struct {
	session *command.Session
	command string
	public  ed25519.PublicKey
}

// Public returns the public key.
func (k commandSigner) Public() crypto.PublicKey { return k.public }

// Sign passes the message to the command, and verifies the signature that it prints.
func (k commandSigner) Sign(_ io.Reader, message []byte, _ crypto.SignerOpts) ([]byte, error) {
	// The input is a file rather than a pipe, because openssl needs to know its length.
	input, err := os.CreateTemp("", "licet-to-sign-")
	if err != nil {
		return nil, err
	}
	defer func() { _ = errors.Join(input.Close(), os.Remove(input.Name())) }()
	if _, err := input.Write(message); err != nil {
		return nil, err
	}
	if _, err := input.Seek(0, io.SeekStart); err != nil {
		return nil, err
	}
	var out bytes.Buffer
	c := k.session.Shell(k.session.Ctx(), k.command, "")
	c.Stdin = input
	c.Stdout = &out
	c.Stderr = k.session.Err
	if err := c.Run(); err != nil {
		return nil, fmt.Errorf("--sign-with: the command failed: %w", err)
	}
	signature := out.Bytes()
	if len(signature) != ed25519.SignatureSize {
		signature, err = base64.StdEncoding.DecodeString(string(bytes.TrimSpace(signature)))
		if err != nil || len(signature) != ed25519.SignatureSize {
			return nil, fmt.Errorf("--sign-with: the command printed %d bytes, which are not an Ed25519 signature",
				out.Len())
		}
	}
	if !ed25519.Verify(k.public, message, signature) {
		return nil, fmt.Errorf("--sign-with: the signature doesn't match the key %s", signed.KeyID(k.public))
	}
	return signature, nil
}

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
	derivation.Details.Hash = pkix.AlgorithmIdentifier{Algorithm: oidSHA256, Parameters: asn1.NullRawValue}
	aesCipher, err := k.deriveCipher(password)
	if err != nil {
		return nil, err
	}
	// PKCS #7 fills the last block with bytes whose value is their number. The text is encrypted in place.
	padding := aes.BlockSize - len(block.Bytes)%aes.BlockSize
	k.Ciphertext = slices.Concat(block.Bytes, bytes.Repeat([]byte{byte(padding)}, padding))
	cipher.NewCBCEncrypter(aesCipher, encryption.IV).CryptBlocks(k.Ciphertext, k.Ciphertext)
	text, err := asn1.Marshal(k)
	if err != nil {
		return nil, err
	}
	return pem.EncodeToMemory(&pem.Block{Type: encryptedBlock, Bytes: text}), nil
}

// decryptKey decrypts a private key, and returns it as PEM.
func decryptKey(block *pem.Block, password string) ([]byte, error) {
	var k encryptedKey
	if rest, err := asn1.Unmarshal(block.Bytes, &k); err != nil || len(rest) > 0 || !k.isSupported() {
		return nil, errors.New("the key is encrypted in a format that licet doesn't support; " +
			"re-encrypt it with `openssl pkcs8 -topk8 -v2 aes-256-cbc`")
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
		return nil, errors.New("the password is wrong")
	}
	return pem.EncodeToMemory(&pem.Block{Type: privateBlock, Bytes: key.FullBytes}), nil
}

// endorseVerb is `licet vendor endorse`, which signs a key rotation record (signed.Statement) offline.
func endorseVerb() command.Verb {
	return command.Verb{
		Name: "endorse", Usage: "sign a key rotation record that adds, revokes or replaces a vendor key",
		Run: runEndorse,
		Flags: SignerFlags(
			command.StringFlag("adds", "`FILE` with the public key to add"),
			command.StringFlag("name", "`NAME` of the added key"),
			command.BoolFlag("spare", "the added key is your spare: it ranks before --key, and the record never expires"),
			command.StringFlag("limits", "`FILE` that limits what the added key can sign"),
			command.StringFlag("revokes", "`ID` of the key to revoke; with --adds, the new key replaces it"),
			command.StringFlag("cluster", "`ID` of the only cluster that may accept the record (default: any)"),
			command.StringFlag("days", "number of `DAYS` the record is valid, 1 to 366 (default 30)"),
			command.StringFlag("out", "write the record to `FILE`"),
		),
		About: "A key can revoke itself and the keys listed after it in `licet contract vendor key list`. A new key\n" +
			"goes to the end of that list, or takes the position of the key that it replaces.\n\n" +
			"Apply the record to a cluster with `licet contract vendor key apply`. Programs that have your vendor\n" +
			"key (--key) built in then accept the added key too.\n\n" + limitsHelp + "\n\n" + signerHelp,
	}
}

const limitsHelp = `You can limit a key, for example a reseller's. A limited key can sign only contracts, and only
within its limits. The --limits file looks like this:

  customers: [Acme SA]     # as named in the contracts (default: any customer)
  users: {primary: 50}     # maximum named users per area, in each contract
  products: {editor: 100}  # maximum seats per product, in each contract
  until: 2027-12-31        # latest expiry of a contract, including its grace period

License terms can't get around the limits: each product counts as the number of sessions that
its seats or units allow, and a limited key can't sign custom values.`

func runEndorse(s *command.Session) error {
	key, err := LoadSigner(s, "")
	if err != nil {
		return err
	}
	record, err := recordFromFlags(s)
	if err != nil {
		return err
	}
	record.Cluster = s.String("cluster")
	if err := limitKey(s, record); err != nil {
		return err
	}
	document, err := record.Sign(key)
	if err != nil {
		return s.Usagef("%s", singleLine(err))
	}
	if s.IsSet("out") {
		return s.Save(s.String("out"), []byte(document+"\n"), command.PublicMode)
	}
	return s.Write([]byte(document + "\n"))
}

// recordFromFlags returns a key rotation record with the keys and the dates that the flags ask for.
func recordFromFlags(s *command.Session) (*signed.Statement, error) {
	days, err := s.ScaledFlag("days", noun.InDays, 1, signed.MaxStatementDays)
	if err != nil {
		return nil, err
	}
	var added ed25519.PublicKey
	if s.IsSet("adds") {
		if added, err = readPublicKeys(s, "adds", signed.ParsePublicKey); err != nil {
			return nil, err
		}
	}

	if s.Bool("spare") {
		if added == nil || slices.ContainsFunc([]string{"name", "revokes", "limits", "days"}, s.IsSet) {
			return nil, s.Usagef("--spare needs --adds, and can't be combined with --name, --revokes, --limits or --days")
		}
		return signed.SpareStatement(added), nil
	}

	const defaultDays = 30
	now := time.Now().UTC().Truncate(time.Second)
	return &signed.Statement{
		Adds:    hex.EncodeToString(added),
		Name:    s.String("name"),
		Revokes: s.String("revokes"),
		Issued:  now,
		Expiry:  now.AddDate(0, 0, int(cmp.Or(days, defaultDays))),
	}, nil
}

// limitKey gives the added key the limits that the flags ask for.
func limitKey(s *command.Session, record *signed.Statement) error {
	if !s.IsSet("limits") {
		return nil
	}
	name := s.String("limits")
	text, err := s.ReadFile("--limits", name, command.MaxYAMLSize)
	if err != nil {
		return err
	}
	// A forgotten value must not lift a limit.
	format := command.YAMLFormat[signed.Limits]{Description: "a key", RejectBlanks: true}
	if record.Limits, err = format.Read(name, text); err != nil {
		return command.Usagef("Fix the limits file; `licet help vendor endorse` shows the format.", "%v", err)
	}
	return nil
}
