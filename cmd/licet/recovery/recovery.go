// Package recovery reads and writes the recovery file. That password-protected file has the keys and settings which,
// together with a backup, rebuild a cluster after all its machines were lost. It is not a stable API.
package recovery

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/ed25519"
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/licet/licet/cluster"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/config"
	"github.com/licet/licet/fsm/signed"
)

// The file is one PEM block: a salt, and the contents in JSON, sealed with AES-256-GCM. The key
// comes from the password, by PBKDF2 with SHA-256.
const (
	blockType    = command.RecoveryBlockType + " V1"
	saltBytes    = 16
	keyBytes     = 32
	pbkdf2Rounds = 600_000
	maxBytes     = 16 << 20
)

// Contents is what a recovery file holds.
type Contents struct {
	Cluster string `json:"cluster"`
	config.Shared
	// SigningKeys is the content of a node's signing.key.
	SigningKeys []byte `json:"signing_keys"`
}

// Collect collects the contents from a node's configuration and data directory.
func Collect(c config.Config) (*Contents, error) {
	identity, err := cluster.DirectoryOf(c.Node.DataDir)
	switch {
	case err != nil:
		return nil, err
	case identity.Cluster == "" || identity.Left:
		return nil, fmt.Errorf("node %s is not a member of a cluster", c.Node.ID)
	}
	contents := &Contents{Cluster: identity.Cluster}
	if contents.SigningKeys, err = os.ReadFile(cluster.SigningKeyFile(c.Node.DataDir)); err != nil {
		return nil, err
	}
	contents.Shared, err = c.Shared()
	return contents, err
}

// SigningKey returns the private key for a public one, or nil if the file does not have it.
func (c *Contents) SigningKey(public ed25519.PublicKey) ed25519.PrivateKey {
	for block, rest := pem.Decode(c.SigningKeys); block != nil; block, rest = pem.Decode(rest) {
		if key, err := signed.ParsePrivateKey(pem.EncodeToMemory(block)); err == nil && public.Equal(key.Public()) {
			return key
		}
	}
	return nil
}

// TokenKey returns the key from which the cluster derived the secrets of its tokens.
func (c *Contents) TokenKey() ([]byte, error) { return cluster.TokenKeyIn(c.SigningKeys) }

func newCipher(password string, salt []byte) (cipher.AEAD, error) {
	key, err := pbkdf2.Key(sha256.New, password, salt, pbkdf2Rounds, keyBytes)
	if err != nil {
		return nil, err
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}

// Seal returns the file, protected by a password.
func (c *Contents) Seal(password string) ([]byte, error) {
	text, err := json.Marshal(c)
	if err != nil {
		return nil, err
	}
	salt := make([]byte, saltBytes)
	_, _ = rand.Read(salt) // it never fails
	gcm, err := newCipher(password, salt)
	if err != nil {
		return nil, err
	}
	return pem.EncodeToMemory(&pem.Block{
		Type:  blockType,
		Bytes: slices.Concat(salt, gcm.Seal(nil, nil, text, nil)), //nolint:gosec // G407: this cipher draws its own nonce
	}), nil
}

// Open reads the file that --recovery-file names, and asks for its password. It returns nil
// without the flag.
func Open(s *command.Session) (*Contents, error) {
	if !s.IsSet("recovery-file") {
		return nil, nil //nolint:nilnil // the flag is optional
	}
	name := s.String("recovery-file")
	saved, err := s.ReadFile("--recovery-file", name, maxBytes)
	if err != nil {
		return nil, err
	}
	block, _ := pem.Decode(saved)
	if block == nil || block.Type != blockType || len(block.Bytes) < saltBytes {
		return nil, s.Usagef("--recovery-file: %.200s is incomplete, or was not written by "+
			"`licet cluster recovery-file`", name)
	}
	password, err := s.AskPassword("Password for " + command.Sanitise(name))
	if err != nil {
		return nil, err
	}
	contents, err := unseal(block.Bytes, password)
	if err != nil {
		return nil, s.Usagef("--recovery-file: %.200s: %v", name, err)
	}
	return contents, nil
}

func unseal(sealed []byte, password string) (*Contents, error) {
	gcm, err := newCipher(password, sealed[:saltBytes])
	if err != nil {
		return nil, err
	}
	text, err := gcm.Open(nil, nil, sealed[saltBytes:], nil)
	if err != nil {
		return nil, errors.New("the password is wrong, or the file was altered")
	}
	contents := new(Contents)
	return contents, json.Unmarshal(text, contents)
}

// marker records in a node's data directory that a recovery file was written there. It lets the node detect that the
// file is outdated, without access to the file.
type marker struct {
	Written time.Time `json:"written"`
	// Keys is a hash of the keys in the file.
	Keys string `json:"keys"`
}

// MarkerFile returns the path of the marker in a data directory.
func MarkerFile(dataDir string) string { return filepath.Join(dataDir, "recovery-file.json") }

func (c *Contents) hashKeys() string {
	sum := sha256.New()
	secrets := [][]byte{c.SigningKeys, c.Files["tls.ca"], c.Files["tls.ca_key"], c.Files["auth.operator_token_file"]}
	for _, secret := range secrets {
		sum.Write(secret)
	}
	return hex.EncodeToString(sum.Sum(nil))
}

// WriteMarker records in a data directory that a file with these contents was written.
func (c *Contents) WriteMarker(s *command.Session, dataDir string, at time.Time) error {
	text, err := json.Marshal(marker{at.UTC().Truncate(time.Second), c.hashKeys()})
	if err != nil {
		return err
	}
	return s.Save(MarkerFile(dataDir), text, command.SecretMode)
}

// LastWritten returns when a recovery file was last written on this node, or zero. The file is outdated if the signing
// key, the CA or the operator token has changed since.
func LastWritten(c config.Config) (written time.Time, outdated bool) {
	var m marker
	if text, err := os.ReadFile(MarkerFile(c.Node.DataDir)); err != nil || json.Unmarshal(text, &m) != nil {
		return time.Time{}, false
	}
	current, err := Collect(c)
	return m.Written, err == nil && current.hashKeys() != m.Keys
}
