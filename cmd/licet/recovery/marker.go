package recovery

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"os"
	"path/filepath"
	"time"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/config"
)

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
